//! Evaluates the *control*: the period before the first fault, in which clients must succeed. Also provides optional
//! checks of client histories that a scenario can run. They are in addition to the *judge* (`checks/src/judge/`),
//! which checks every history for outages and lost data.

use super::client::{Client, SERVICES};
use super::fleet::Histories;
use gauntlet_checks::answers::{Answers, LATE_US};
use gauntlet_checks::input::{LoadClient, LoadControl};
use gauntlet_checks::jobs_done::JobsDone;
use gauntlet_checks::judge::JOBS_DONE;
pub use gauntlet_checks::kinds::SERVICE_ANSWERS;
use gauntlet_cluster::clock::now_us;
use gauntlet_cluster::view::Snapshot;
use gauntlet_engine::InspectionContext;
use gauntlet_findings::duration::micros;
use gauntlet_findings::finding::RequestFailed;
use gauntlet_findings::{Finding, Outcome, built_in_check, findings};
use gauntlet_histories::checkers::jobs::{JobsNotDone, not_done};
use gauntlet_histories::history::{Attempt, OperationGroup};
use gauntlet_manifests::endpoint::Endpoint;
use gauntlet_manifests::{Manifest, Manifests};
use gauntlet_model::Situation;
use gauntlet_model::lint::NoIngressAllowed;
use gauntlet_recording::{Check, Control, Proof, Subject};
use gauntlet_stores::driver;
use gauntlet_stores::driver::client::CONSUMER;
use std::time::Duration;

pub use gauntlet_checks::experiment::store::clients::SERVED_AFTER_FAULT;
pub use gauntlet_checks::experiment::terms::SHORTEST_LIMIT;

findings! {
    NoSuchService = "no-such-service" => "the manifests have no such Service";
    NoAddress { host: String } = "no-address" => format!("no controller has published an address for {host}");
    pub LossNotJudged { store: String, is_cache: bool } = "loss-not-judged" => match is_cache {
        true => format!("{store} has no PVC, so it is treated as a cache: lost writes are not checked"),
        false => format!("{store} does not write to disk soon enough to survive this fault, so lost writes are not \
                          checked"),
    };
    NoClients = "no-clients" => "the deployment has nothing that clients could use: only pods are watched";
}

/// Checks that every finished job has the final state that the contract promises, however long the job took. For each
/// pipeline with jobs in another state, records a failed result with the same situation as `check`. Returns `false` if
/// there is such a pipeline, or if the judge has already failed the histories.
pub fn jobs_done_after(ctx: &InspectionContext, histories: &Histories, check: &Check) -> bool {
    let mut are_done = !histories.is_failed;
    for pipeline in ctx.overlay_contract().pipelines() {
        let client = pipeline.name.value.clone();
        let check = check.named("jobs").about(Subject::client(&client));
        let jobs_not_done =
            histories.get(&client).and_then(|history| not_done(history, &pipeline.done_state, pipeline.done_within.0));
        if let Some(finding) = jobs_not_done
            .filter(|finding| finding.read::<JobsNotDone>().is_some_and(|not_done| !not_done.states.is_empty()))
        {
            ctx.record(check.named(JOBS_DONE).failed(finding));
            are_done = false;
        }
    }
    are_done
}

/// Checks that, without a fault, jobs were accepted and reached the promised state in time. This check is needed
/// because the other checks accept any final state, so a system that refuses every job would pass them.
pub fn jobs_done_without_fault(ctx: &InspectionContext, histories: &Histories) {
    for pipeline in ctx.overlay_contract().pipelines() {
        let promise = pipeline.promise.as_ref().map_or(built_in_check::ANSWERS.id, |promise| promise.as_str());
        let input = JobsDone::new(ctx.check(JOBS_DONE, promise).when(Situation::NoFault), pipeline, 0);
        for result in histories.judge(ctx, &input) {
            let result = result.at(now_us() / 1000);
            ctx.record(if result.finding.is::<RequestFailed>() { ctx.unless_starved(result) } else { result });
        }
    }
}

/// Evaluates the control. The control is clean if, before the first fault, the clients saw no problem that could be
/// mistaken for the effect of a fault.
pub fn control(ctx: &InspectionContext, histories: &Histories) -> Control {
    let mut clients =
        [Client::for_data(ctx.overlay_contract()), Client::pinned(ctx.overlay_contract()), vec![Client::Services]]
            .concat();
    clients.retain(|client| histories.get(client.name()).is_some());
    if clients.is_empty() {
        return Proof::Shown(NoClients.into()).into();
    }
    let input = LoadControl {
        clients: clients.into_iter().map(|client| load_client(client, &histories.stream)).collect(),
        pause_us: micros(pause(ctx)),
        consumer: CONSUMER.to_owned(),
    };
    histories.check(ctx, input).control.unwrap_or_default()
}

/// The longest time without a success that the control tolerates. It is half of the shortest unavailability limit, so
/// that short stalls of a busy machine do not fail the control.
fn pause(ctx: &InspectionContext) -> Duration {
    let objectives = ctx.endpoints.iter().filter_map(|endpoint| ctx.overlay_contract().serving(endpoint));
    let promised_limits = objectives.filter_map(|objective| objective.unavailable_at_most).map(|limit| limit.0);
    promised_limits.fold(SHORTEST_LIMIT, Duration::min) / 2
}

fn load_client(client: Client<'_>, fleet_stream: &str) -> LoadClient {
    let has_replicas = client.store().is_some_and(|store| driver::for_store(store).confirms_by_replica());
    LoadClient {
        name: client.name().to_owned(),
        model: client.model(),
        has_replicas,
        stream: client.identifier(fleet_stream),
    }
}

/// Whether a Service that now responds failed its first requests. That happens to pods without a readiness probe, which
/// count as ready before they listen.
pub fn began_late(histories: &Histories, answering: &[Endpoint]) -> bool {
    let Some(history) = histories.get(SERVICES) else { return false };
    let first_request = |endpoint: &Endpoint| {
        let group = Some(OperationGroup::Service(endpoint.name.clone()));
        history.attempts.iter().find(|attempt| attempt.group == group)
    };
    // A request that was sent before the program listened may also succeed after a long delay, instead of failing.
    let is_late =
        |attempt: &Attempt| attempt.completed.is_none_or(|at| at.mono_us >= attempt.invoked.mono_us + LATE_US);
    answering.iter().filter_map(first_request).any(|attempt| !attempt.is_ok() || is_late(attempt))
}

/// Checks that each Service responded without a fault, and returns those that did. The check of a Service that exists
/// only in the contract is inconclusive, since the contract may be wrong.
pub fn services_answer(ctx: &InspectionContext, histories: &Histories) -> Vec<Endpoint> {
    let is_deployed = |name: &str| {
        let mut services = ctx.deployed_objects().iter().filter(|object| object["kind"] == "Service");
        services.any(|service| service["metadata"]["name"] == name)
    };
    for objective in ctx.overlay_contract().endpoints() {
        let Some(name) = objective.service().filter(|name| !is_deployed(name)) else { continue };
        let promise = objective.promise.as_ref().map_or(built_in_check::ANSWERS.id, |promise| promise.as_str());
        let check = ctx.check(SERVICE_ANSWERS, promise).when(Situation::NoFault).about(Subject::client(name));
        ctx.record(check.inconclusive(NoSuchService));
    }
    // Record endpoints without an address as skipped. Otherwise their promise would pass just because its other
    // endpoints respond.
    for endpoint in ctx.endpoints_without_address.iter() {
        let check = ctx.check(SERVICE_ANSWERS, promise_to_answer(ctx, endpoint)).when(Situation::NoFault);
        let why = Finding::from(NoAddress { host: endpoint.host().to_owned() });
        ctx.record(check.about(Subject::client(&endpoint.name)).skipped(why));
    }
    if histories.get(SERVICES).is_none() {
        return vec![];
    }
    let snapshot = ctx.view().snapshot();
    let existing = ctx.endpoints.iter().filter(|endpoint| !is_gone(endpoint, &snapshot));
    let manifests = Manifest::rendered(ctx.deployed_objects());
    let closed = gauntlet_model::lint::closed_ports(&Manifests::new(&manifests));
    let closed_port = |endpoint: &Endpoint| {
        let is_endpoint_service =
            |service: &Manifest| (service.namespace(), service.name()) == (&endpoint.namespace, &endpoint.service);
        let port = endpoint.port().filter(|_| !endpoint.is_outside());
        port.filter(|port| closed.iter().any(|(service, closed)| is_endpoint_service(service) && closed == port))
    };
    existing.filter(|endpoint| answers(ctx, histories, endpoint, closed_port(endpoint))).cloned().collect()
}

/// Whether the endpoint is a pod that has since been deleted, by an autoscaler or a rollout.
fn is_gone(endpoint: &Endpoint, snapshot: &Snapshot) -> bool {
    let Some(address) = endpoint.address.as_ref().filter(|_| !endpoint.is_outside()) else { return false };
    let mut not_terminating = snapshot.pods.iter().filter(|pod| pod.metadata.deletion_timestamp.is_none());
    !not_terminating.any(|pod| pod.status.as_ref().and_then(|status| status.pod_ip.as_ref()) == Some(address))
}

/// Returns the id of the promise under which the endpoint must respond. If the contract has a serving objective with a
/// URL for the endpoint, the promise of that objective takes precedence.
pub(super) fn promise_to_answer<'a>(ctx: &'a InspectionContext, endpoint: &'a Endpoint) -> &'a str {
    let objective = ctx.overlay_contract().serving(endpoint).filter(|objective| objective.url.is_some());
    let promise = objective.and_then(|objective| objective.promise.as_ref()).map(|promise| promise.as_str());
    promise.or(endpoint.promise.as_deref()).unwrap_or(built_in_check::ANSWERS.id)
}

/// Checks that the endpoint responds. `closed_port` is set if the deployment's NetworkPolicies allow no traffic to the
/// endpoint's port. Gauntlet's client gets through only because Gauntlet adds its own policy, so a response does not
/// show that real clients get one.
fn answers(ctx: &InspectionContext, histories: &Histories, endpoint: &Endpoint, closed_port: Option<u64>) -> bool {
    let check = ctx.check(SERVICE_ANSWERS, promise_to_answer(ctx, endpoint)).when(Situation::NoFault);
    let check = check.about(Subject::client(&endpoint.name));
    if let Some(why) = &endpoint.denied {
        // The ingress controller has rejected this host. It would still respond, for example with a 404, so a response
        // would prove nothing.
        ctx.record(check.failed(RequestFailed { url: endpoint.url.clone(), message: why.clone() }));
        return false;
    }
    // A closed port fails the check only if the contract lists the endpoint. Other ports may be closed on purpose, or
    // opened by a policy that is deployed elsewhere.
    let outcome = if endpoint.is_from_contract { Outcome::Failed } else { Outcome::Skipped };
    let input = Answers {
        check,
        client: SERVICES.to_owned(),
        endpoint: endpoint.name.clone(),
        url: endpoint.url.clone(),
        requests_per_second: endpoint.requests_per_second,
        closed: closed_port.map(|port| (outcome, NoIngressAllowed { ports: vec![port.to_string()] }.into())),
    };
    let is_answered = input.is_answered(histories.get(SERVICES));
    histories.check(ctx, input);
    is_answered
}
