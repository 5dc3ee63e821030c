//! Checks that clients are no longer routed to a lost node's pods once the cluster has detected the loss. Until then
//! some requests must fail. Afterwards Services exclude these pods, unless they publish not-ready addresses.

use crate::clients::client::SERVICES;
use crate::clients::{Fleet, Histories, now_us};
use crate::experiments::placement::pods::{is_behind, node_of};
use gauntlet_checks::answers::why_late;
use gauntlet_checks::judge::FEW_REQUESTS_FAIL;
use gauntlet_checks::slowness::failed_requests;
use gauntlet_cluster::ready;
use gauntlet_cluster::view::Snapshot;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::built_in_check;
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_histories::history::{Attempt, History, OperationGroup};
use gauntlet_manifests::endpoint::Endpoint;
use gauntlet_model::Situation;
use gauntlet_recording::timeline::typical_failure;
use gauntlet_recording::{Check, CheckResult, Subject};
use k8s_openapi::api::core::v1::Pod;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;
use std::time::Duration;

/// The shortest time in which a cluster detects a lost node. A Service whose objective allows it to be unavailable for
/// this long is not checked, because it may legitimately still be down.
const NOTICED_AFTER: Duration = Duration::from_secs(40);

/// Time for endpoint changes to reach other nodes and for in-flight requests to time out, in microseconds.
const PROPAGATION_US: u64 = 5_000_000;

/// How many responses to wait for from each Service after the loss is detected. This is about 15 s of traffic.
const ANSWERS: u64 = 300;

/// The timeout for those responses. A Service with all of its pods on the lost node does not respond until the node is
/// back.
const ANSWERS_WITHIN: Duration = Duration::from_secs(20);

/// The percentage of requests that may fail as noise. It is low enough to detect a Service that still routes to one
/// lost pod out of six.
const FAILED_PERCENT: u64 = 15;

/// A percentage is meaningful only if one worker of the client has sent at least this many requests.
const MIN_REQUESTS: u64 = 25;

/// The clients' requests after the cluster detected the loss.
pub struct AfterNotice {
    /// The endpoints that had ready pods on other nodes.
    endpoints: Vec<Endpoint>,
    window: TimeWindow,
}

impl AfterNotice {
    /// Keeps the load running for a while, if there is a Service to which the check applies.
    pub async fn observe(ctx: &ScenarioContext, fleet: &Fleet<'_>, nodes: &[String]) -> Self {
        let from_us = now_us() + PROPAGATION_US;
        let mut endpoints = spread_endpoints(fleet.endpoints(), ctx.deployed_objects(), &ctx.view().snapshot(), nodes);
        // Leave out headless Services, because DNS may still return the lost pods.
        endpoints.retain(|endpoint| !endpoint.is_headless);
        if !endpoints.is_empty()
            && let Err(error) = fleet.progress_of(|name| name == SERVICES, ANSWERS, ANSWERS_WITHIN).await
        {
            ctx.note(format!("whether clients are still sent to lost pods is not checked: {error}"));
            endpoints.clear();
        }
        Self { endpoints, window: TimeWindow { from_us, to_us: now_us() } }
    }

    /// For each Service that had a ready pod throughout, checks that hardly any request failed.
    pub fn check(&self, ctx: &ScenarioContext, histories: &Histories, situation: &Situation) {
        let kept_a_pod =
            |endpoint| ctx.longest_without_pods(endpoint, self.window).is_some_and(|gap| gap.to_us == gap.from_us);
        for endpoint in self.endpoints.iter().filter(|endpoint| kept_a_pod(endpoint)) {
            let objective = ctx.overlay_contract().serving(endpoint);
            let may_be_unavailable = objective
                .and_then(|objective| objective.unavailable_at_most)
                .is_some_and(|limit| limit.0 >= NOTICED_AFTER);
            if may_be_unavailable {
                continue;
            }
            let promise = objective
                .and_then(|objective| objective.promise.as_ref())
                .map_or(built_in_check::SERVES.id, |promise| promise.as_str());
            let check =
                ctx.check(FEW_REQUESTS_FAIL, promise).when(situation.clone()).about(Subject::client(&endpoint.name));
            let rate = endpoint.requests_per_second;
            histories.check(ctx, LostPodsAvoided { check, client: SERVICES.to_owned(), window: self.window, rate });
        }
    }
}

/// The requests to the Service that is the subject of the check, after the cluster has detected the loss.
#[derive(Serialize, Deserialize)]
pub struct LostPodsAvoided {
    check: Check,
    pub client: String,
    window: TimeWindow,
    /// Requests per second, unless it is the usual rate.
    rate: Option<u32>,
}

impl LostPodsAvoided {
    pub fn check(&self, history: Option<&History>) -> Option<CheckResult> {
        let group = Some(OperationGroup::Service(self.check.subject_name().to_owned()));
        let is_selected = |attempt: &&Attempt| attempt.group == group && self.window.contains(attempt.invoked.wall_us);
        let of_all_workers: Vec<&Attempt> = history?.attempts.iter().filter(is_selected).collect();
        let attempts = of_worst_worker(of_all_workers.iter().copied());
        let of = attempts.len() as u64;
        let failed = attempts.iter().filter(|attempt| !attempt.is_ok()).count() as u64;
        let is_too_much = is_too_much(failed, of)?;
        let finding = failed_requests(&attempts, FAILED_PERCENT);
        let median_failure = attempts.iter().filter(|attempt| !attempt.is_ok()).nth(failed as usize / 2);
        let median_failure_us = median_failure.map_or(0, |attempt| attempt.invoked.wall_us);
        let example = typical_failure(attempts.iter().copied());
        Some(match why_late(of_all_workers, self.rate).filter(|_| is_too_much) {
            Some(slowness) => self.check.inconclusive(slowness),
            None if is_too_much => self.check.failed(finding.example(example)).at(median_failure_us / 1000),
            None => self.check.passed(finding),
        })
    }
}

/// The requests of the client's worker that had the most failures. Workers are not added up: a worker that reuses its
/// connections stays with a pod that answers, and would halve the failure rate that new connections see.
fn of_worst_worker<'a>(attempts: impl Iterator<Item = &'a Attempt>) -> Vec<&'a Attempt> {
    let mut workers: BTreeMap<u32, Vec<&Attempt>> = BTreeMap::new();
    for attempt in attempts {
        workers.entry(attempt.process).or_default().push(attempt);
    }
    let failures = |attempts: &Vec<&Attempt>| attempts.iter().filter(|attempt| !attempt.is_ok()).count();
    workers.into_values().max_by_key(failures).unwrap_or_default()
}

/// Whether more requests failed than noise explains; `None` if there were too few.
fn is_too_much(failed: u64, of: u64) -> Option<bool> {
    (of >= MIN_REQUESTS).then_some(failed * 100 > of * FAILED_PERCENT)
}

/// The Services with pods on these nodes and ready ones elsewhere. Excludes headless Services, whose clients pick pods
/// from possibly cached DNS answers, and external endpoints, which have their own proxy.
fn spread_endpoints(endpoints: &[Endpoint], objects: &[Value], snapshot: &Snapshot, nodes: &[String]) -> Vec<Endpoint> {
    let is_lost = |pod: &Pod| node_of(pod).is_some_and(|node| nodes.contains(node));
    let is_headless = |endpoint: &Endpoint| {
        let mut services = objects.iter().filter(|object| object["kind"] == "Service");
        services.any(|service| {
            service["metadata"]["name"] == endpoint.service.as_str() && service["spec"]["clusterIP"] == "None"
        })
    };
    let is_spread = |endpoint: &&Endpoint| {
        let pods = || snapshot.pods.iter().filter(|pod| is_behind(endpoint, pod));
        let is_service = endpoint.address.is_none() && !endpoint.is_outside() && !is_headless(endpoint);
        is_service
            && endpoint.replicas > 1
            && pods().any(|pod| is_lost(pod))
            && pods().any(|pod| !is_lost(pod) && ready::is_ready(pod))
    };
    endpoints.iter().filter(is_spread).cloned().collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_histories::checkers::testing;
    use gauntlet_histories::history::{Operation, Outcome, Reply};
    use serde_json::json;
    use std::sync::Arc;

    #[test]
    fn one_lost_pod_of_six_still_in_use_exceeds_the_limit() {
        for (failed, of, expected) in [
            (0, 300, Some(false)),
            (45, 300, Some(false)),
            (50, 300, Some(true)),
            (150, 300, Some(true)),
            (12, 24, None),
            (0, 0, None),
        ] {
            assert_eq!(is_too_much(failed, of), expected, "{failed} of {of}");
        }
    }

    #[test]
    fn timeouts_are_blamed_on_the_machine_only_if_all_workers_together_fell_behind() {
        for (every_us, reply, expected) in [
            (51_000, None, gauntlet_findings::Outcome::Failed),
            (300_000, None, gauntlet_findings::Outcome::Inconclusive),
            (300_000, Some(Reply::WrongAnswer), gauntlet_findings::Outcome::Failed),
        ] {
            let request = |index: u64| {
                let begin_us = index * every_us;
                let outcome = if index.is_multiple_of(6) { Outcome::Unknown } else { Outcome::Ok };
                let probe = Operation::HttpProbe { target: "http://web/".to_owned() };
                Attempt {
                    process: u32::from(index.is_multiple_of(2)),
                    group: Some(OperationGroup::Service("web".to_owned())),
                    ..testing::attempt(
                        probe,
                        begin_us,
                        Some(begin_us + 3_000_000),
                        outcome,
                        reply.clone().filter(|_| outcome != Outcome::Ok),
                    )
                }
            };
            let history = History { attempts: (0..300).map(request).collect(), observations: vec![] };
            let avoided = LostPodsAvoided {
                check: Check::new("node.loss", "few-requests-fail", "serves").about(Subject::client("web")),
                client: SERVICES.to_owned(),
                window: TimeWindow { from_us: 0, to_us: u64::MAX },
                rate: None,
            };
            let result = avoided.check(Some(&history)).unwrap();
            assert_eq!(result.outcome, expected, "{every_us}");
            assert_eq!(gauntlet_checks::slowness::may_explain(&result), reply.is_none());
        }
    }

    #[test]
    fn only_services_with_ready_pods_on_other_nodes_are_checked() {
        let pod = |(node, status): &(&str, &str)| -> Arc<Pod> {
            let pod = json!({
                "metadata": {"namespace": "shop", "name": node, "labels": {"app": "web"}},
                "spec": {"nodeName": node, "containers": []},
                "status": {"conditions": [{"type": "Ready", "status": status}]},
            });
            Arc::new(serde_json::from_value(pod).unwrap())
        };
        let service = |address: &str| {
            let metadata = json!({"name": "web", "namespace": "shop"});
            let spec = json!({"clusterIP": address});
            json!({"kind": "Service", "metadata": metadata, "spec": spec})
        };
        let of_service = Endpoint {
            name: "web".into(),
            service: "web".into(),
            namespace: "shop".into(),
            url: "http://web.shop.svc:80".into(),
            labels: [("app".to_owned(), "web".to_owned())].into(),
            replicas: 2,
            ..Endpoint::default()
        };
        let single = Endpoint { replicas: 1, ..of_service.clone() };
        let outside = Endpoint { url: "https://shop.example/".into(), ..of_service.clone() };
        let both = &[("n1", "False"), ("n2", "True")][..];
        for (endpoint, address, pods, expected) in [
            (&of_service, "10.0.0.1", both, true),
            (&of_service, "None", both, false),
            (&single, "10.0.0.1", both, false),
            (&outside, "10.0.0.1", both, false),
            (&of_service, "10.0.0.1", &[("n2", "True"), ("n3", "True")], false),
            (&of_service, "10.0.0.1", &[("n1", "False"), ("n2", "False")], false),
        ] {
            let snapshot = Snapshot { pods: pods.iter().map(pod).collect(), ..Snapshot::default() };
            let found =
                spread_endpoints(std::slice::from_ref(endpoint), &[service(address)], &snapshot, &["n1".to_owned()]);
            assert_eq!(!found.is_empty(), expected, "{} {address} {pods:?}", endpoint.url);
        }
    }
}
