//! Determines which deliberate delays may explain why a workload does not start. The embedded cluster adds such delays
//! to behave like a real cluster, for example slow image pulls and cached DNS answers.

use super::DNS_CACHED_FOR;
use super::admission::{first_start, gave_up_early, may_be_too_early};
use super::problems::Problem;
use crate::provider::Cluster;
use crate::ready::{last_termination, statuses};
use crate::view::Snapshot;
use gauntlet_checks::startup::{Delay, DelayKind, StartupCause};
use gauntlet_findings::duration::micros;
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::api::networking::v1::NetworkPolicy;
use kube::ResourceExt;
use std::time::Duration;

/// Returns the simulated delays that may have caused this problem. `policies` are the NetworkPolicies from
/// [`super::late_policies`].
pub async fn met_delays(
    cluster: &dyn Cluster,
    problem: &Problem,
    snapshot: &Snapshot,
    policies: &[NetworkPolicy],
) -> Vec<Delay> {
    let Some(pod) = &problem.pod else { return vec![] };
    let namespace = &problem.workload.namespace;
    let mut delays = cluster.met_delays(namespace, pod).await;
    let mut delays_of_other_pods = Vec::new();
    for other in overtaken(problem, snapshot) {
        delays_of_other_pods.extend(cluster.met_delays(namespace, &other).await);
    }
    let slower = slower_start(&delays, delays_of_other_pods);
    let is_too_early = may_be_too_early(problem, snapshot, policies);
    let pod_and_container = problem.pod_in(snapshot).zip(problem.container.as_deref());
    let retried_for = pod_and_container.and_then(|(pod, container)| retried_for(pod, container)).unwrap_or_default();
    delays.retain(|delay| may_cause(delay, &problem.cause, is_too_early, retried_for));
    delays.extend(slower);
    delays
}

/// Whether a delay may explain this failure:
/// - A slow image pull may explain a workload that is not ready, if it took at least a quarter of the wait.
/// - A stale DNS answer may explain a failure, unless the failure went on for longer than answers are cached.
/// - Traffic that NetworkPolicies did not allow yet may explain a container that exited at once (`is_too_early`).
/// - A pod's own start delay is too short to explain a missed deadline.
fn may_cause(delay: &Delay, cause: &StartupCause, is_too_early: bool, retried_for: Duration) -> bool {
    match (delay.kind, cause) {
        (DelayKind::ImagePull, StartupCause::NotReady { after_us, .. }) => delay.us >= after_us / 4,
        (DelayKind::DnsCache, StartupCause::NotReady { after_us, .. }) => *after_us <= micros(DNS_CACHED_FOR),
        (DelayKind::DnsCache, StartupCause::CrashLoop { .. } | StartupCause::JobFailed { .. }) => {
            retried_for <= DNS_CACHED_FOR
        }
        (DelayKind::PolicyAdmission, _) => is_too_early,
        _ => false,
    }
}

/// The time from the pod's creation to the last failed attempt of a container that was restarted.
fn retried_for(pod: &Pod, container: &str) -> Option<Duration> {
    let status = statuses(pod).find(|status| status.name == container && status.restart_count > 0)?;
    let end = last_termination(status)?;
    Duration::try_from(end.started_at.as_ref()?.0.duration_since(pod.metadata.creation_timestamp.as_ref()?.0)).ok()
}

/// If the problem's container failed at once, returns the names of the pods that started just after its pod. The
/// container may have failed because it expected those pods to be running.
fn overtaken(problem: &Problem, snapshot: &Snapshot) -> Vec<String> {
    let Some(pod) = gave_up_early(problem, snapshot) else { return vec![] };
    snapshot.pods.iter().filter(|other| overtook(pod, other)).map(|other| other.name_any()).collect()
}

/// Whether `other` was created no later than `pod`, but has a start time one second after that of `pod`. The simulated
/// start delays of nodes differ by less than a second, and timestamps have whole seconds, so those delays cannot
/// explain a larger gap.
fn overtook(pod: &Pod, other: &Pod) -> bool {
    let created = |pod: &Pod| pod.metadata.creation_timestamp.as_ref().map(|at| at.0);
    let started = |pod: &Pod| first_start(pod).map(|at| at.as_second());
    let is_next = started(pod).is_some_and(|second| started(other) == Some(second + 1));
    is_next && other.metadata.namespace == pod.metadata.namespace && created(other) <= created(pod)
}

/// The longest start delay of other pods, if it exceeds the pod's own.
fn slower_start(pod_delays: &[Delay], delays_of_other_pods: Vec<Delay>) -> Option<Delay> {
    let pod_delay = pod_delays.iter().find(|delay| delay.kind == DelayKind::PodStart)?;
    let slower =
        delays_of_other_pods.into_iter().filter(|delay| delay.kind == DelayKind::PodStart && delay.us > pod_delay.us);
    slower.max_by_key(|delay| delay.us)
}

#[cfg(test)]
mod tests {
    use super::*;
    use DelayKind::{DnsCache, ImagePull, PodStart, PolicyAdmission};
    use serde_json::json;

    #[test]
    fn only_delays_that_fit_the_failure_may_be_its_cause() {
        let message = String::new;
        let unready = |seconds: u64| StartupCause::NotReady { after_us: seconds * 1_000_000, message: message() };
        let crash = || StartupCause::CrashLoop { restarts: 2, exit_code: Some(1) };
        for (cause, is_too_early, retried_for, expected) in [
            (unready(10), false, 0, vec![ImagePull, DnsCache]),
            (unready(60), false, 0, vec![]),
            (crash(), false, 11, vec![DnsCache]),
            (crash(), false, 70, vec![]),
            (StartupCause::JobFailed { message: message() }, false, 0, vec![DnsCache]),
            (StartupCause::JobFailed { message: message() }, true, 0, vec![DnsCache, PolicyAdmission]),
            (StartupCause::NotScheduled { message: message() }, false, 0, vec![]),
        ] {
            let mut found = vec![ImagePull, DnsCache, PolicyAdmission, PodStart];
            let delay = |kind| Delay { kind, of: String::new(), us: 3_000_000 };
            found.retain(|kind| may_cause(&delay(*kind), &cause, is_too_early, Duration::from_secs(retried_for)));
            assert_eq!(found, expected, "{cause:?} {retried_for}");
        }
    }

    fn pod(namespace: &str, created: u8, started: u8) -> Pod {
        let time = |second: u8| format!("2026-01-01T00:00:{second:02}Z");
        let state = json!({"running": {"startedAt": time(started)}});
        let status = json!({"name": "c", "image": "", "imageID": "", "ready": true, "restartCount": 0, "state": state});
        let metadata = json!({"namespace": namespace, "creationTimestamp": time(created)});
        serde_json::from_value(json!({"metadata": metadata, "status": {"containerStatuses": [status]}})).unwrap()
    }

    #[test]
    fn a_pod_overtakes_one_that_is_no_younger_and_starts_just_after_it() {
        for (namespace, created, started, expected) in [
            ("shop", 10, 12, true),
            ("shop", 9, 12, true),
            ("shop", 11, 12, false),
            ("shop", 10, 11, false),
            ("shop", 10, 15, false),
            ("other", 10, 12, false),
        ] {
            let other = pod(namespace, created, started);
            assert_eq!(overtook(&pod("shop", 10, 11), &other), expected, "{namespace} {created} {started}");
        }
    }

    #[test]
    fn only_the_start_delay_of_a_slower_node_is_named() {
        let delay = |kind, us| Delay { kind, of: "db-0".to_owned(), us };
        let delays_of_other_pods = || vec![delay(PodStart, 600), delay(PodStart, 900), delay(ImagePull, 2000)];
        assert_eq!(slower_start(&[delay(PodStart, 400)], delays_of_other_pods()), Some(delay(PodStart, 900)));
        assert_eq!(slower_start(&[delay(PodStart, 900)], delays_of_other_pods()), None);
        assert_eq!(slower_start(&[], delays_of_other_pods()), None);
    }
}
