//! The control, and the checks of histories that scenarios add to those of the judge.

use super::client::{Client, PAUSE_OF_REQUESTS_MS, SERVICES};
use super::fleet::Histories;
use super::now_us;
use crate::driver;
use crate::driver::client::CONSUMER;
use gauntlet_cluster::view::Snapshot;
use gauntlet_core::checks::CheckInput;
use gauntlet_core::checks::findings::FailedRequests;
use gauntlet_core::checks::input::{self, LoadClient, LoadControl, NeedsQuorum, Refusals};
use gauntlet_core::checks::judge::JOBS_DONE;
use gauntlet_core::checks::recovery::FAILED_WITHOUT_FAULT_PERCENT;
use gauntlet_core::contract::objective::CLIENTS_WAIT;
use gauntlet_core::duration::micros;
use gauntlet_core::finding::{AsExpected, RequestFailed};
use gauntlet_core::manifests::endpoint::Endpoint;
use gauntlet_core::manifests::{Manifest, Manifests};
use gauntlet_core::timeline::typical_failure;
use gauntlet_core::words::milliseconds;
use gauntlet_core::{Check, Control, Finding, Proof, Situation, Subject, expectation};
use gauntlet_core::{check_kinds, findings};
use gauntlet_engine::ScenarioContext;
use gauntlet_histories::checkers::jobs::JobsNotDone;
use gauntlet_histories::checkers::jobs::{not_done, refusal};
use gauntlet_histories::checkers::{Shortfall, TimeWindow};
use gauntlet_histories::history::{Attempt, History, OperationGroup};
use gauntlet_lint::NoIngressAllowed;
use std::time::Duration;

check_kinds! {
    pub SERVED_AFTER_FAULT = "served-again", "{clients} served again in time{after}";
    pub SERVICE_ANSWERS = "service-answers", "the Service {subject} answers{during}",
        "the Service {subject} does not answer: {finding}";
}

findings! {
    NoSuchService = "no-such-service" => "the manifests have no such Service";
    NoAddress { host: String } = "no-address" => format!("no controller has published an address for {host}");
    BusyMachine { every_us: u64, intended_us: u64 } = "busy-machine" => {
        let every = milliseconds(*every_us);
        let intended = milliseconds(*intended_us);
        format!(
            "the machine was too busy for a verdict: the client sent a request every {every} instead of \
             every {intended}"
        )
    };
    pub LossNotJudged { store: String, is_cache: bool } = "loss-not-judged" => match is_cache {
        true => format!("{store} has no volume claim, so it is taken for a cache: lost writes are not judged"),
        false => format!("{store} does not write to disk in time for this fault, so lost writes are not judged"),
    };
    NoClients = "no-clients" => "the deployment has nothing that clients could use: only pods are watched";
}

/// Whether every accepted job has ended once and in the promised state, without a time limit.
/// Results have the situation of `check`.
pub fn jobs_done_after(ctx: &ScenarioContext, histories: &Histories, check: &Check) -> bool {
    let mut are_done = !histories.is_broken;
    for pipeline in ctx.deployment().pipelines() {
        let client = pipeline.name.value.clone();
        let check = check.named("jobs").about(Subject::client(&client));
        let seen = histories.get(&client).and_then(|it| not_done(it, &pipeline.done_state, pipeline.done_within.0));
        if let Some(finding) = seen.filter(|it| it.read::<JobsNotDone>().is_some_and(|it| !it.states.is_empty())) {
            ctx.record(check.named(JOBS_DONE).broken(finding));
            are_done = false;
        }
    }
    are_done
}

/// Checks that jobs were accepted and completed as promised without a fault. Other checks accept any final state, so a
/// system that refuses every job would pass them.
pub fn jobs_done_without_fault(ctx: &ScenarioContext, histories: &Histories) {
    jobs_done(ctx, histories, &Situation::NoFault, 0);
}

/// Checks that jobs were accepted, and that at most `tolerated_percent` of them were late or ended in another state
/// than promised. Records only a broken result.
pub fn jobs_done(ctx: &ScenarioContext, histories: &Histories, situation: &Situation, tolerated_percent: u64) {
    for pipeline in ctx.deployment().pipelines() {
        let Some(history) = histories.get(&pipeline.name.value) else { continue };
        let url = pipeline.submit.target().1.to_owned();
        let refused = refusal(history).map(|answer| Finding::from(RequestFailed { url, message: answer.to_owned() }));
        let is_refused = refused.is_some();
        let found = refused.or_else(|| not_done(history, &pipeline.done_state, pipeline.done_within.0));
        let Some(finding) = found.filter(|finding| !is_tolerated(finding, tolerated_percent)) else { continue };
        let promise = pipeline.promise.as_ref().map_or(expectation::ANSWERS.id, |promise| promise.as_str());
        let check = ctx.check(JOBS_DONE, promise).when(situation.clone());
        let result = check.about(Subject::client(&pipeline.name.value)).broken(finding).at(now_us() / 1000);
        ctx.record(if is_refused { ctx.unless_starved(result) } else { result });
    }
}

fn is_tolerated(finding: &Finding, percent: u64) -> bool {
    finding.read::<JobsNotDone>().is_some_and(|it| (it.late + it.states.values().sum::<u64>()) * 100 <= it.of * percent)
}

/// Checks that no request of a group succeeded while there was no quorum for it.
pub fn needs_quorum(
    ctx: &ScenarioContext,
    histories: &Histories,
    client: &str,
    check: Check,
    (window, group): (TimeWindow, OperationGroup),
) {
    histories.check(ctx, CheckInput::NeedsQuorum(NeedsQuorum { check, client: client.to_owned(), group, window }));
}

/// Checks that no publish of a client was acknowledged while there was no quorum for it.
pub fn refusals(ctx: &ScenarioContext, histories: &Histories, client: &str, check: Check, window: TimeWindow) {
    let client = client.to_owned();
    let stream = histories.stream.clone();
    histories.check(ctx, CheckInput::Refusals(Refusals { check, client, stream, window }));
}

/// A window in which a client had to be served.
pub struct Served<'a> {
    pub client: &'a str,
    /// The groups of operations that count, or all operations.
    pub groups: Option<Vec<OperationGroup>>,
    pub window: TimeWindow,
    pub limit: Duration,
    /// The metric that records the longest unavailability.
    pub metric: Option<&'a str>,
}

/// Checks that a client was never without success for longer than is allowed.
pub fn served(ctx: &ScenarioContext, histories: &Histories, check: Check, served: Served<'_>) {
    let is_pipeline = ctx.deployment().pipelines().any(|pipeline| pipeline.name.value == served.client);
    let stores = ctx.deployment().stores().map(|store| store.name.value.clone());
    let input = input::Unavailability {
        check,
        client: served.client.to_owned(),
        groups: served.groups,
        window: served.window,
        excused: vec![],
        limit_us: micros(served.limit),
        metric: served.metric.map(str::to_owned),
        pods: ctx.pod_addresses(),
        depends_on: if is_pipeline { stores.collect() } else { vec![] },
    };
    histories.check(ctx, CheckInput::Unavailability(input));
}

/// The default unavailability limit of a Service if the contract sets none. Scenarios allow at least this.
pub const SHORTEST_LIMIT: Duration = Duration::from_secs(5);

/// Evaluates the control: whether the same clients, without a fault, saw nothing that could be blamed on one.
pub fn control(ctx: &ScenarioContext, histories: &Histories) -> Control {
    let mut clients =
        [Client::for_data(ctx.deployment()), Client::pinned(ctx.deployment()), vec![Client::Services]].concat();
    clients.retain(|client| histories.get(client.name()).is_some());
    if clients.is_empty() {
        return Proof::Shown(NoClients.into()).into();
    }
    let input = LoadControl {
        clients: clients.into_iter().map(load_client).collect(),
        pause_us: micros(pause(ctx)),
        stream: histories.stream.clone(),
        consumer: CONSUMER.to_owned(),
    };
    histories.check(ctx, CheckInput::Control(input)).control.unwrap_or_default()
}

/// The pause that the control tolerates: half of the shortest unavailability limit, so that a busy machine's short
/// pauses do not count.
fn pause(ctx: &ScenarioContext) -> Duration {
    let objectives = ctx.endpoints.iter().filter_map(|endpoint| ctx.deployment().serving(endpoint));
    let promised = objectives.filter_map(|objective| objective.unavailable_at_most).map(|limit| limit.0);
    promised.fold(SHORTEST_LIMIT, Duration::min) / 2
}

fn load_client(client: Client<'_>) -> LoadClient {
    let has_replicas = client.store().is_some_and(|store| driver::for_store(store).confirms_by_replica());
    LoadClient { name: client.name().to_owned(), model: client.model(), has_replicas }
}

/// Number of final requests that decide whether a Service responds: programs without a readiness probe may still be
/// starting during the first.
const LAST: usize = 50;

/// Whether a responding Service failed at first: without a readiness probe, its pods are ready before they listen.
pub fn began_late(histories: &Histories, answering: &[Endpoint]) -> bool {
    let Some(history) = histories.get(SERVICES) else { return false };
    let first = |endpoint: &Endpoint| history.attempts.iter().find(|attempt| is_request_to(endpoint)(attempt));
    // An early request may be answered late, once the program listens.
    let is_late =
        |attempt: &Attempt| attempt.completed.is_none_or(|at| at.mono_us >= attempt.invoked.mono_us + LATE_US);
    answering.iter().filter_map(first).any(|attempt| !attempt.is_ok() || is_late(attempt))
}

/// Checks that each Service responded without a fault, and returns those that did. A Service that exists only in the
/// contract is unknown: the contract may be wrong.
pub fn services_answer(ctx: &ScenarioContext, histories: &Histories) -> Vec<Endpoint> {
    let is_there = |name: &str| {
        let mut services = ctx.deployed_objects().iter().filter(|object| object["kind"] == "Service");
        services.any(|service| service["metadata"]["name"] == name)
    };
    for objective in ctx.deployment().endpoints() {
        let Some(name) = objective.service().filter(|name| !is_there(name)) else { continue };
        let promise = objective.promise.as_ref().map_or(expectation::ANSWERS.id, |promise| promise.as_str());
        let check = ctx.check(SERVICE_ANSWERS, promise).when(Situation::NoFault).about(Subject::client(name));
        ctx.record(check.unknown(NoSuchService));
    }
    // Otherwise their promise would hold because its other endpoints answer.
    for endpoint in ctx.endpoints_without_address.iter() {
        let check = ctx.check(SERVICE_ANSWERS, promise_to_answer(ctx, endpoint)).when(Situation::NoFault);
        let why = Finding::from(NoAddress { host: endpoint.host().to_owned() });
        ctx.record(check.about(Subject::client(&endpoint.name)).not_judged(why));
    }
    let Some(history) = histories.get(SERVICES) else { return vec![] };
    let snapshot = ctx.view().snapshot();
    let stayed = ctx.endpoints.iter().filter(|endpoint| !is_gone(endpoint, &snapshot));
    let manifests = Manifest::rendered(ctx.deployed_objects());
    let closed = gauntlet_lint::closed_ports(&Manifests::new(&manifests));
    let closed_port = |endpoint: &Endpoint| {
        let is_its =
            |service: &Manifest| (service.namespace(), service.name()) == (&endpoint.namespace, &endpoint.service);
        let port = endpoint.port().filter(|_| !endpoint.is_outside());
        port.filter(|port| closed.iter().any(|(service, closed)| is_its(service) && closed == port))
    };
    stayed.filter(|endpoint| answers(ctx, history, endpoint, closed_port(endpoint))).cloned().collect()
}

/// Whether the endpoint is a pod that has since been deleted, by an autoscaler or a rollout.
fn is_gone(endpoint: &Endpoint, snapshot: &Snapshot) -> bool {
    let Some(address) = endpoint.address.as_ref().filter(|_| !endpoint.is_outside()) else { return false };
    let mut staying = snapshot.pods.iter().filter(|pod| pod.metadata.deletion_timestamp.is_none());
    !staying.any(|pod| pod.status.as_ref().and_then(|status| status.pod_ip.as_ref()) == Some(address))
}

/// The promise that the endpoint answers. An objective's promise applies if the objective names a URL.
pub(super) fn promise_to_answer<'a>(ctx: &'a ScenarioContext, endpoint: &'a Endpoint) -> &'a str {
    let objective = ctx.deployment().serving(endpoint).filter(|objective| objective.url.is_some());
    let promise = objective.and_then(|it| it.promise.as_ref()).map(|it| it.as_str());
    promise.or(endpoint.promise.as_deref()).unwrap_or(expectation::ANSWERS.id)
}

/// On a `closed_port`, only a policy of the run admits its clients, so that their answers do not show
/// that others get any.
fn answers(ctx: &ScenarioContext, history: &History, endpoint: &Endpoint, closed_port: Option<u64>) -> bool {
    let check = ctx.check(SERVICE_ANSWERS, promise_to_answer(ctx, endpoint)).when(Situation::NoFault);
    let check = check.about(Subject::client(&endpoint.name));
    if let Some(why) = &endpoint.denied {
        // Proxies answer for hosts that they do not serve, too.
        ctx.record(check.broken(RequestFailed { url: endpoint.url.clone(), message: why.clone() }));
        return false;
    }
    let is_of_it = is_request_to(endpoint);
    // The client may still be running: requests in flight have neither succeeded nor failed.
    let ended = || history.attempts.iter().rev().filter(|attempt| attempt.completed.is_some());
    let attempts = || ended().filter(|attempt| is_of_it(attempt)).take(LAST);
    let all = attempts().count() as u64;
    let failed = attempts().filter(|attempt| !attempt.is_ok()).count() as u64;
    let answers = failed < all && failed * 100 <= all * FAILED_WITHOUT_FAULT_PERCENT;
    ctx.record(if let Some(port) = closed_port.filter(|_| answers) {
        // A port may be closed on purpose, or opened by a policy that is deployed elsewhere, unless it is promised.
        let closed = Finding::from(NoIngressAllowed { ports: vec![port.to_string()] });
        if endpoint.is_from_contract { check.broken(closed) } else { check.not_judged(closed) }
    } else if answers {
        check.held(AsExpected)
    } else if let Some(slowness) = why_late(attempts().collect(), endpoint) {
        check.unknown(slowness)
    } else if failed < all {
        let limit_percent = FAILED_WITHOUT_FAULT_PERCENT as f64;
        let finding = Finding::from(FailedRequests { failed, of: all, limit_percent, in_short_bursts: false });
        check.broken(finding.example(typical_failure(attempts())))
    } else if let Some(error) = attempts().find_map(|attempt| attempt.error.clone()) {
        check.broken(RequestFailed { url: endpoint.url.clone(), message: error })
    } else {
        check.unknown(Shortfall::NoHistory { client: endpoint.name.clone() })
    });
    answers
}

/// Minimum number of requests to compute a request rate.
const MIN_REQUESTS: usize = 10;

/// Maximum ratio of a client's actual request interval to the configured one. Beyond it, results only reflect machine
/// load.
const SLOWER_AT_MOST: u64 = 2;

/// A busy machine can explain responses later than this, and timeouts, but not refused connections.
const LATE_US: u64 = 1_000_000;

/// An inconclusive finding if all failed requests were only delayed by a busy machine.
pub fn why_late(attempts: Vec<&Attempt>, endpoint: &Endpoint) -> Option<Finding> {
    let took = |attempt: &Attempt| Some(attempt.completed?.mono_us.saturating_sub(attempt.invoked.mono_us));
    let failed: Vec<&Attempt> = attempts.iter().copied().filter(|attempt| !attempt.is_ok()).collect();
    let all_waited = failed.iter().all(|attempt| took(attempt).is_none_or(|us| us >= LATE_US));
    let begun_us: Vec<u64> = attempts.iter().map(|attempt| attempt.invoked.mono_us).collect();
    let failed_us = failed.iter().map(|attempt| attempt.invoked.mono_us);
    all_waited.then(|| slowness(&begun_us, failed_us, endpoint))?
}

/// An inconclusive finding if the client fell behind its request rate, overall or after each failed request:
/// it was starved of CPU, and so were the servers.
fn slowness(begun_us: &[u64], failed_us: impl Iterator<Item = u64>, endpoint: &Endpoint) -> Option<Finding> {
    // Two workers share the requests. Without responses, too many are in flight to exceed the default rate.
    let usual_us = PAUSE_OF_REQUESTS_MS * 1000 / 2;
    let asked_us = endpoint.requests_per_second.and_then(|rate| 1_000_000_u64.checked_div(rate.into()));
    let intended_us = asked_us.unwrap_or(usual_us).max(usual_us);
    let last_us = *begun_us.iter().max()?;
    let interval_us = |from_us: u64, to_us: u64| {
        let requests = begun_us.iter().filter(|at_us| (from_us..to_us).contains(at_us)).count();
        (to_us - from_us) / requests.max(1) as u64
    };
    let overall_us = interval_us(*begun_us.iter().min()?, last_us);
    let in_flight_us = failed_us.map(|at_us| interval_us(at_us, last_us.min(at_us + micros(CLIENTS_WAIT.0)))).min()?;
    let every_us = overall_us.max(in_flight_us);
    let is_slow = begun_us.len() >= MIN_REQUESTS && every_us > intended_us * SLOWER_AT_MOST;
    is_slow.then(|| BusyMachine { every_us, intended_us }.into())
}

/// Selects the requests to an endpoint.
pub fn is_request_to(endpoint: &Endpoint) -> impl Fn(&Attempt) -> bool {
    let group = OperationGroup::Service(endpoint.name.clone());
    move |attempt| attempt.group.as_ref() == Some(&group)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lagging_client_indicates_a_busy_machine() {
        let asked = |rate: u32| Endpoint { requests_per_second: Some(rate), ..Endpoint::default() };
        let usual = Endpoint::default();
        let rare = asked(5);
        let often = asked(100);
        for (endpoint, every_ms, requests, is_slow) in [
            (&usual, 50, 50, false),
            (&usual, 90, 50, false),
            (&usual, 300, 50, true),
            (&usual, 300, 5, false),
            (&rare, 300, 50, false),
            (&rare, 600, 50, true),
            (&often, 50, 50, false),
        ] {
            let times: Vec<u64> = (0..requests).map(|request| request * every_ms * 1000).collect();
            let found = slowness(&times, [0].into_iter(), endpoint);
            assert_eq!(found.is_some(), is_slow, "{every_ms} ms, {requests} requests");
        }
    }

    #[test]
    fn a_stall_of_the_client_explains_only_the_requests_that_were_in_flight() {
        let is_sent = |ms: &u64| !(10_000..16_000).contains(ms) || ms.is_multiple_of(500);
        let times: Vec<u64> = (0..40_000).step_by(50).filter(is_sent).map(|ms| ms * 1000).collect();
        for (failed_ms, is_explained) in [([9_900, 12_000], true), ([12_000, 30_000], false), ([39_950; 2], false)] {
            let found = slowness(&times, failed_ms.into_iter().map(|ms| ms * 1000), &Endpoint::default());
            assert_eq!(found.is_some(), is_explained, "{failed_ms:?}");
        }
    }

    #[test]
    fn late_and_failed_jobs_share_one_tolerance() {
        for (late, failed, percent, expected) in [(1, 0, 0, false), (3, 2, 5, true), (3, 3, 5, false)] {
            let finding =
                Finding::from(JobsNotDone { of: 100, states: [("failed".into(), failed)].into(), late, limit_us: 1 });
            assert_eq!(is_tolerated(&finding, percent), expected, "{late} {failed} {percent}");
        }
    }
}
