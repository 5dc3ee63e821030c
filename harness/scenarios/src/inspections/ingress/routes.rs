//! `ingress.routes`: requests every route of every Ingress. The requests go through the deployment's own controller if
//! it has one, and otherwise through an nginx that Gauntlet runs in place of the cluster's controller. A pod must
//! answer, and WebSockets must stay open where the contract says so. Certificates and annotations must work as
//! configured.

use super::answers::{self, OtherStatus, SilentRoutes, silent};
use super::kinds::{ROUTES_ANSWER, SLOW_RESPONSE_ARRIVES, WEBSOCKET_STAYS};
use super::nginx::configuration;
use super::promises::NoSilence;
use super::proxy::Proxy;
use super::table::{Owner, Route, is_about, routes, subject};
use super::termination::Termination;
use super::timeouts::IDLE;
use super::{affinity, credentials, results, settings, traefik};
use crate::clients::probe_endpoints;
use gauntlet_cluster::host::programs::Tool;
use gauntlet_engine::{InspectionContext, Plan, Scenario};
use gauntlet_findings::duration::HumanDuration;
use gauntlet_findings::finding::RequestFailed;
use gauntlet_findings::{Error, Finding, built_in_check, findings};
use gauntlet_manifests::endpoint::Endpoint;
use gauntlet_model::Situation;
use gauntlet_model::contract::{OverlayContract, policy};
use gauntlet_recording::event::Phase;
use gauntlet_recording::{Check, CheckKind, Info, Subject};
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

findings! {
    ResponseNotDelayed { url: String } = "response-not-delayed"
        => format!("{url} did not delay its response: only a stub does so on request");
    RoutesLeadOutside { urls: Vec<String> } = "routes-lead-outside"
        => format!("routes not tested, since no pods of the deployment are behind their Services: {}", urls.join(", "));
    pub NoIngress = "no-ingress" => "it has no Ingress";
    NoIngressToService = "no-ingress-to-service" => "no Ingress leads to a Service of the deployment";
}

/// No test of an idle connection starts after this much time has passed, so that the scenario meets its deadline.
const IDLE_TEST_BEGINS_WITHIN: Duration = Duration::from_secs(300);

pub struct IngressRoutes;

impl Scenario for IngressRoutes {
    fn info(&self) -> Info {
        Info {
            name: "ingress.routes",
            summary: "sends a request to every Ingress route, and checks that a pod answers",
            deadline: HumanDuration::from_secs(600),
            needs_contract: false,
            disturbs_nothing: true,
            expected: HumanDuration::from_secs(20),
            ..Info::USUAL
        }
    }

    fn tools(&self) -> &'static [Tool] {
        &[Tool::IngressProxy]
    }

    fn plan<'a>(&'a self, deployment: OverlayContract<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let has_route = deployment.ingresses().next().is_some() || traefik::has_route(deployment);
        if !has_route && !deployment.expects(&built_in_check::INGRESS_ROUTES) {
            return Err(NoIngress.into());
        }
        let traefik_entries =
            deployment.objects().filter(|entry| ["IngressRoute", "Middleware"].contains(&entry.kind.as_str()));
        let promises =
            deployment.ingresses().flat_map(|entry| &entry.promise).chain(traefik_entries.map(|entry| &entry.promise));
        Ok(vec![
            Plan::inspection(run)
                .judges(promises)
                .judges(deployment.promises_of(&[built_in_check::INGRESS_ROUTES, built_in_check::INGRESS_SETTINGS])),
        ])
    }
}

async fn run(ctx: &InspectionContext) -> Result<(), Error> {
    let has_results = traefik::judge(ctx).await?;
    let (external, mut routes): (Vec<Route>, Vec<Route>) =
        routes(ctx.deployed_objects()).into_iter().partition(|route| route.leads_out);
    record_absent(ctx, &[external.as_slice(), &routes].concat());
    if !has_results
        && external.is_empty()
        && routes.is_empty()
        && ctx.overlay_contract().expects(&built_in_check::INGRESS_ROUTES)
    {
        ctx.record_absent(ctx.check(ROUTES_ANSWER, built_in_check::INGRESS_ROUTES.id), NoIngressToService);
    }
    if !external.is_empty() {
        let urls: Vec<String> = external.iter().map(Route::url).collect();
        ctx.remark(RoutesLeadOutside { urls });
    }
    let has_results = through_own_controller(ctx, &mut routes).await? || has_results;
    if routes.is_empty() {
        if !has_results {
            ctx.inapplicable(NoIngressToService);
        }
        return Ok(());
    }
    ctx.without_fault();
    ctx.phase(Phase::Observe);
    settings::certificates(ctx).await;
    credentials::deny_without(ctx, &mut routes).await;
    affinity::find_pods(&mut routes, ctx.deployed_objects(), &ctx.view().snapshot().pods);
    let began = Instant::now();
    let ingresses: BTreeSet<Owner<'_>> = routes.iter().map(Route::owner).collect();
    let termination = Termination::load(ctx).await?;
    let tls = termination.settings(ctx.deployed_objects());
    let proxy = match Proxy::start(ctx, configuration(&routes, &tls), termination.keys()).await? {
        Ok(proxy) => proxy,
        Err(complaint) => {
            for ingress in ingresses {
                ctx.record(check(ctx, ingress, ROUTES_ANSWER).failed(complaint.clone()));
            }
            return Ok(());
        }
    };
    for ingress in ingresses {
        let ingress_routes: Vec<&Route> = routes.iter().filter(|route| route.owner() == ingress).collect();
        let mistakes: BTreeMap<String, Finding> =
            ingress_routes.iter().filter_map(|route| Some((route.url(), route.backend.clone().err()?))).collect();
        let last_seen = silent(ctx, &proxy, &ingress_routes).await;
        let is_silent = |url: &String| mistakes.contains_key(url) || last_seen.contains_key(url);
        let answering = ingress_routes.iter().copied().filter(|route| !is_silent(&route.url()));
        let answering: Vec<&Route> = answering.collect();
        let check = check(ctx, ingress, ROUTES_ANSWER);
        results::record(
            ctx,
            ingress,
            answers::judge(ctx, &check, &ingress_routes, SilentRoutes { mistakes, last_seen }),
        );
        if let Some(result) = termination.judge(ctx, &proxy, ingress, &ingress_routes).await {
            results::record(ctx, ingress, result);
        }
        let (has_websocket, ()) = tokio::join!(
            stays_open(ctx, &proxy, ingress, &ingress_routes),
            slow_responses(ctx, &proxy, ingress, &answering)
        );
        let why_not_idle = match has_websocket {
            true => Some(NoSilence::WebsocketPromised),
            false => (began.elapsed() > IDLE_TEST_BEGINS_WITHIN).then_some(NoSilence::NoTimeLeft),
        };
        settings::annotations(ctx, &proxy, ingress, &answering, why_not_idle).await;
    }
    proxy.remove().await
}

/// Requests the routes that the deployment's own controller serves, and removes them from `routes`. Returns whether
/// there were any. Routes without a valid backend remain in `routes`, so that they are reported as usual.
async fn through_own_controller(ctx: &InspectionContext, routes: &mut Vec<Route>) -> Result<bool, Error> {
    let controller_endpoints: Vec<Endpoint> =
        ctx.endpoints.iter().filter(|endpoint| endpoint.entrance.is_some()).cloned().collect();
    if controller_endpoints.is_empty() {
        return Ok(false);
    }
    let covers_route = |endpoint: &Endpoint, route: &Route| {
        endpoint.namespace == route.namespace
            && endpoint.entrance.as_ref().is_some_and(|entrance| entrance.ingress == route.ingress)
    };
    routes.retain(|route| {
        route.backend.is_err() || !controller_endpoints.iter().any(|endpoint| covers_route(endpoint, route))
    });
    ctx.without_fault();
    ctx.phase(Phase::Observe);
    probe_endpoints(&ctx.with_endpoints(controller_endpoints)).await.map(|()| true)
}

/// Records a failure for each Ingress that the contract promises, but that has no route in the deployment.
fn record_absent(ctx: &InspectionContext, routes: &[Route]) {
    // A contract entry may match an Ingress with a different name. But if a route already has an entry under its own
    // Ingress's name, it must not also satisfy the entry for a missing Ingress.
    let is_described = |route: &Route| {
        let entries = ctx.overlay_contract().ingresses().filter(|entry| entry.name.value == route.ingress);
        let entries = entries.filter(|entry| entry.host.is_none() || entry.host == route.host);
        entries.flat_map(|entry| &entry.routes).any(|described| described.path == route.path)
    };
    let absent = ctx.overlay_contract().ingresses().filter(|entry| {
        let mut candidates = routes.iter().filter(|route| route.ingress == entry.name.value || !is_described(route));
        !candidates.any(|candidate| is_about(entry, ctx.deployed_objects(), (&candidate.namespace, &candidate.ingress)))
    });
    let promised: BTreeSet<_> =
        absent.filter_map(|entry| Some((entry.name.as_str(), entry.promise.as_ref()?.as_str()))).collect();
    for (name, promise) in promised {
        let check = ctx.check(ROUTES_ANSWER, promise).about(Subject::object(name));
        ctx.record_absent(check, NoIngressToService);
    }
}

fn check(ctx: &InspectionContext, ingress: Owner<'_>, name: CheckKind) -> Check {
    let promised = results::entries(ctx, ingress).first().copied();
    let promise = promised.and_then(|ingress| ingress.promise.as_ref());
    let check = ctx.check(name, promise.map_or(built_in_check::INGRESS_ROUTES.id, |promise| promise.as_str()));
    check.when(Situation::NoFault).about(subject(ctx.deployed_objects(), "Ingress", ingress))
}

/// Those of `routes` whose entry in the contract satisfies `is_wanted`.
fn promised_routes<'r>(
    ctx: &InspectionContext,
    ingress: Owner<'_>,
    routes: &[&'r Route],
    is_wanted: fn(&policy::Route) -> bool,
) -> Vec<&'r Route> {
    let entries = results::entries(ctx, ingress).into_iter().flat_map(|ingress| &ingress.routes);
    let wanted = entries.filter(|entry| is_wanted(entry));
    wanted.filter_map(|entry| routes.iter().copied().find(|route| route.path == entry.path)).collect()
}

/// Checks that idle WebSockets stay open on the contract's WebSocket routes. Returns whether there were any.
async fn stays_open(ctx: &InspectionContext, proxy: &Proxy<'_>, ingress: Owner<'_>, routes: &[&Route]) -> bool {
    let promised = promised_routes(ctx, ingress, routes, |route| route.websocket);
    for route in &promised {
        let check = check(ctx, ingress, WEBSOCKET_STAYS);
        let url = route.url();
        let result = match proxy.request(&url, Some(IDLE)).await {
            Ok(answer) if answer.status == 101 => check.passed(Finding::took(Duration::from_secs(IDLE), None)),
            Ok(answer) => check.failed(OtherStatus { url, status: answer.status }),
            Err(why) => check.failed(RequestFailed { url, message: why.to_string() }),
        };
        results::record(ctx, ingress, result);
    }
    !promised.is_empty()
}

/// Checks that nginx waits for a delayed response on the routes where the contract says that responses may be slow.
async fn slow_responses(ctx: &InspectionContext, proxy: &Proxy<'_>, ingress: Owner<'_>, routes: &[&Route]) {
    for route in promised_routes(ctx, ingress, routes, |route| route.slow_responses) {
        let check = check(ctx, ingress, SLOW_RESPONSE_ARRIVES);
        let url = route.url();
        let result = match proxy.request_with_delay(&url, IDLE).await {
            Ok(answer) if !answer.is_from_pod() => check.failed(OtherStatus { url, status: answer.status }),
            Ok(answer) if answer.is_delayed => check.passed(Finding::took(Duration::from_secs(IDLE), None)),
            Ok(_) => check.skipped(ResponseNotDelayed { url }),
            Err(why) => check.inconclusive(RequestFailed { url, message: why.to_string() }),
        };
        results::record(ctx, ingress, result);
    }
}
