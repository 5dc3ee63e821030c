//! Sends requests to the routes of IngressRoutes. The requests go through a Traefik that Gauntlet starts, with the same
//! namespace and labels as the deployment's Traefik. A pod must answer on each route, and CORS and rate limit
//! middlewares must behave as intended.
//!
//! - `instance`: the deployment's Traefik
//! - `table`: the routing table built from its custom resources
//! - `intended`: the intended behaviour of middlewares

mod instance;
mod intended;
mod table;

use super::answers::{self, SilentRoutes, silent};
use super::kinds::{CORS_AS_SET, RATE_LIMITED, ROUTES_ANSWER};
use super::proxy::Proxy;
use super::results::qualified;
use super::settings::{answers_preflights, limits};
use super::table::{Owner, Route, subject};
use super::{cors, rate::Limit};
use crate::clients::component_pod::PodIdentity;
use gauntlet_engine::InspectionContext;
use gauntlet_findings::built_in_check::BuiltInCheck;
use gauntlet_findings::finding::RequestFailed;
use gauntlet_findings::{Error, Finding, Outcome, built_in_check, findings};
use gauntlet_manifests::selector::selects;
use gauntlet_manifests::{Manifest, Manifests, list};
use gauntlet_model::Situation;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::object::ObjectFields;
use gauntlet_recording::event::Phase;
use gauntlet_recording::{Check, CheckKind, CheckResult, Subject};
use instance::Instance;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use table::{Rule, RuleStatus, UntestedRoute};

findings! {
    MiddlewareLimitUntested { middleware: String, per_second: u32 } = "middleware-limit-untested" => format!(
            "skipped: the limit of the Middleware {middleware}, since one client cannot distinguish {per_second} \
             requests per second from a lower limit"
        );
    MiddlewaresLeftOut { kinds: Vec<String> } = "middlewares-left-out" => format!(
            "routes were requested without these Traefik middlewares, which are not tested: {}",
            kinds.join(", ")
        );
    RouteNotRequested { ingress_route: String, reason: UntestedRoute } = "route-not-requested"
        => format!("not requested: a route of the IngressRoute {ingress_route}, since {reason}");
}

const ROUTE: &str = "IngressRoute";
const MIDDLEWARE: &str = "Middleware";

/// Whether a contract promises an IngressRoute.
pub fn has_route(deployment: OverlayContract<'_>) -> bool {
    !promised(deployment, ROUTE, None).is_empty()
}

/// The contract's entries for objects of a kind, optionally filtered by namespace and name.
fn promised<'a>(deployment: OverlayContract<'a>, kind: &str, object: Option<(&str, &str)>) -> Vec<&'a ObjectFields> {
    let is_about_object = |fields: &&ObjectFields| {
        let matches_object = |(namespace, name): (&str, &str)| {
            fields.name.as_deref().is_none_or(|stated| stated == name)
                && fields.namespace.as_ref().is_none_or(|stated| stated.value == namespace)
        };
        fields.kind.value == kind && !fields.absent && object.is_none_or(matches_object)
    };
    deployment.objects().filter(is_about_object).collect()
}

/// Judges all IngressRoutes. Returns whether there were any to request.
pub async fn judge(ctx: &InspectionContext) -> Result<bool, Error> {
    let rendered = ctx.rendered_objects().await?;
    let objects = Manifest::rendered(rendered);
    let manifests = Manifests::new(&objects);
    let pods = ctx.view().snapshot().pods;
    let instance = Instance::from_manifests(&manifests);
    let table = table::read(&manifests, &instance, &|namespace, selector| is_running(&pods, namespace, selector));
    let routes = table.requested();
    remark_on_untested(ctx, &table.rules);
    if routes.is_empty() {
        return Ok(false);
    }
    ctx.without_fault();
    ctx.phase(Phase::Observe);
    if !table.left_out.is_empty() {
        ctx.remark(MiddlewaresLeftOut { kinds: table.left_out.iter().cloned().collect() });
    }
    let identity = PodIdentity { namespace: instance.namespace, labels: instance.labels };
    let proxy = match Proxy::start_traefik(ctx, identity, table.settings()).await {
        Ok(proxy) => proxy,
        Err(why) => {
            for owner in routes.into_keys() {
                let check = check(ctx, owner, &subject(rendered, ROUTE, owner));
                ctx.record(check.inconclusive(Finding::quote(&why.message)));
            }
            return Ok(true);
        }
    };
    for (owner, rules) in routes {
        let subject = subject(rendered, ROUTE, owner);
        IngressRoute { ctx, proxy: &proxy, manifests: &manifests, owner, subject, rules }.judge().await;
    }
    proxy.remove().await?;
    Ok(true)
}

fn is_running(pods: &[Arc<Pod>], namespace: &str, selector: &Value) -> bool {
    pods.iter().any(|pod| pod.namespace().as_deref() == Some(namespace) && selects(selector, pod.labels()))
}

fn remark_on_untested(ctx: &InspectionContext, rules: &[Rule]) {
    for rule in rules {
        if let RuleStatus::Untested(why) = &rule.status {
            ctx.remark(RouteNotRequested { ingress_route: rule.route.ingress.clone(), reason: why.clone() });
        }
    }
}

/// The check that the routes of an IngressRoute answer.
fn check(ctx: &InspectionContext, route: Owner<'_>, subject: &Subject) -> Check {
    let promise = promise_of(ctx, ROUTE, route, built_in_check::INGRESS_ROUTES);
    ctx.check(ROUTES_ANSWER, promise).when(Situation::NoFault).about(subject.clone())
}

/// The id of the contract's promise for an object, or else that of the built-in check.
fn promise_of<'a>(ctx: &'a InspectionContext, kind: &str, object: Owner<'_>, built_in: BuiltInCheck) -> &'a str {
    promised(ctx.overlay_contract(), kind, Some(object)).first().map_or(built_in.id, |entry| entry.promise.as_str())
}

struct IngressRoute<'a> {
    ctx: &'a InspectionContext,
    proxy: &'a Proxy<'a>,
    manifests: &'a Manifests<'a>,
    owner: Owner<'a>,
    subject: Subject,
    rules: Vec<&'a Rule>,
}

impl IngressRoute<'_> {
    async fn judge(&self) {
        let rule_routes: Vec<&Route> = self.rules.iter().map(|rule| &rule.route).collect();
        let mut last_seen = silent(self.ctx, self.proxy, &rule_routes).await;
        for rule in &self.rules {
            // For a refused rule, Traefik's response only says that the route does not exist. Report the reason for the
            // refusal instead.
            if let RuleStatus::Refused(why) = &rule.status
                && let Some(seen) = last_seen.get_mut(&rule.route.url())
            {
                seen.clone_from(why);
            }
        }
        let answering: Vec<&Route> =
            rule_routes.iter().copied().filter(|route| !last_seen.contains_key(&route.url())).collect();
        let check = check(self.ctx, self.owner, &self.subject);
        let silent = SilentRoutes { mistakes: BTreeMap::new(), last_seen };
        self.record(answers::judge(self.ctx, &check, &rule_routes, silent));
        if let Some(first) = answering.first() {
            for (namespace, name) in self.middlewares() {
                self.middleware(&namespace, &name, first, &answering).await;
            }
        }
    }

    /// Records a result. The check is recorded as skipped instead if the route has a setting that Gauntlet's Traefik
    /// omits and that could change the result.
    fn record(&self, result: CheckResult) {
        let settings = self.rules.iter().flat_map(|rule| rule.unimplemented.clone());
        self.ctx.record(qualified(result, "the deployment's Traefik", settings));
    }

    /// The namespaces and names of the route's middlewares: those deployed and those in the contract.
    fn middlewares(&self) -> BTreeSet<(String, String)> {
        let entries = promised(self.ctx.overlay_contract(), ROUTE, Some(self.owner));
        let rules = entries
            .into_iter()
            .flat_map(|entry| [&entry.has, &entry.exactly])
            .flat_map(|fields| list(&fields["spec"], "routes"));
        let listed = rules.flat_map(|rule| table::middlewares_of(self.owner.0, rule));
        let deployed = self.rules.iter().flat_map(|rule| &rule.middlewares).cloned();
        listed.chain(deployed).collect()
    }

    async fn middleware(&self, namespace: &str, name: &str, first: &Route, answering: &[&Route]) {
        let entries = promised(self.ctx.overlay_contract(), MIDDLEWARE, Some((namespace, name)));
        let entries = entries.into_iter().flat_map(|entry| [&entry.has, &entry.exactly]);
        let promised = entries.map(|fields| &fields["spec"]).find(|spec| spec.is_object()).unwrap_or(&Value::Null);
        let deployed = self.manifests.find(MIDDLEWARE, namespace, name);
        let deployed = deployed.map_or(&Value::Null, |manifest| &manifest.object["spec"]);
        let promise = promise_of(self.ctx, MIDDLEWARE, (namespace, name), built_in_check::INGRESS_SETTINGS);
        let check =
            |kind: CheckKind| self.ctx.check(kind, promise).when(Situation::NoFault).about(self.subject.clone());
        let wanted = intended::cors(promised, deployed);
        let preflights = cors::preflights(&wanted);
        if !preflights.is_empty() {
            let check = check(CORS_AS_SET);
            self.record(answers_preflights(self.proxy, &check, &wanted, &preflights, answering).await);
        }
        match intended::limit(promised, deployed) {
            Some(limit) if limit.can_be_exceeded() && limit.has_room() && limit.rate > 0 => {
                self.rate(&check(RATE_LIMITED), limit, &first.url()).await;
            }
            Some(Limit { rate, .. }) => {
                self.ctx.remark(MiddlewareLimitUntested { middleware: name.to_owned(), per_second: rate })
            }
            None => {}
        }
    }

    /// Checks a rate limit by exceeding it twice. The first burst uses up the burst allowance, so that the second one
    /// tests the per-second rate. There is no pause between them, because Traefik forgets a client that is idle for a
    /// second or two.
    async fn rate(&self, check: &Check, limit: Limit, url: &str) {
        let first = limits(self.ctx, self.proxy, check, limit, url).await;
        if first.outcome != Outcome::Passed {
            return self.record(first);
        }
        self.record(match self.proxy.burst(url, limit.above()).await.map(|sent| limit.judge(&sent)) {
            Ok((Outcome::Failed, finding)) => check.failed(finding),
            Ok(_) => first,
            Err(why) => check.inconclusive(RequestFailed { url: url.to_owned(), message: why.to_string() }),
        });
    }
}
