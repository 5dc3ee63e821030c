//! Which of the delays that a cluster has on purpose may be why a workload does not start.

use super::admission::{failed_early, first_start, may_be_too_early};
use super::problems::Problem;
use crate::provider::Cluster;
use crate::ready::find;
use crate::view::Snapshot;
use gauntlet_core::finding::{Delay, DelayKind, StartupCause};
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::api::networking::v1::NetworkPolicy;
use kube::ResourceExt;

/// The delays that may be the cause of this problem. `policies` are those that admit pods late.
pub async fn met_delays(
    cluster: &dyn Cluster,
    problem: &Problem,
    snapshot: &Snapshot,
    policies: &[NetworkPolicy],
) -> Vec<Delay> {
    let Some(pod) = &problem.pod else { return vec![] };
    let namespace = &problem.workload.namespace;
    let mut met = cluster.met_delays(namespace, pod).await;
    let mut of_others = Vec::new();
    for other in overtaken(problem, snapshot) {
        of_others.extend(cluster.met_delays(namespace, &other).await);
    }
    let slower = slower_start(&met, of_others);
    let is_too_early = may_be_too_early(problem, snapshot, policies);
    met.retain(|delay| may_cause(delay.kind, &problem.cause, is_too_early));
    met.extend(slower);
    met
}

/// A stale DNS answer or a late admission can make a program fail; a slow image pull only delays it. A pod's own start
/// delay is too short to explain a missed deadline.
fn may_cause(delay: DelayKind, cause: &StartupCause, is_too_early: bool) -> bool {
    let is_late = matches!(cause, StartupCause::NotReady { .. });
    let has_failed = matches!(cause, StartupCause::CrashLoop { .. } | StartupCause::JobFailed { .. });
    match delay {
        DelayKind::ImagePull => is_late,
        DelayKind::DnsCache => is_late || has_failed,
        DelayKind::PolicyAdmission => is_too_early,
        DelayKind::PodStart => false,
    }
}

/// If the problem's container failed at once, the pods of its namespace that it may have expected to be running.
fn overtaken(problem: &Problem, snapshot: &Snapshot) -> Vec<String> {
    let (Some(pod), Some(container)) = (&problem.pod, &problem.container) else { return vec![] };
    let pod = find(&snapshot.pods, (&problem.workload.namespace, pod));
    let Some(pod) = pod.filter(|pod| failed_early(pod, container)) else { return vec![] };
    snapshot.pods.iter().filter(|other| overtook(pod, other)).map(|other| other.name_any()).collect()
}

/// Whether `other` was created no later than `pod`, and first started in the next second: timestamps have whole
/// seconds, and nodes differ by less than one.
fn overtook(pod: &Pod, other: &Pod) -> bool {
    let created = |pod: &Pod| pod.metadata.creation_timestamp.as_ref().map(|at| at.0);
    let started = |pod: &Pod| first_start(pod).map(|at| at.as_second());
    let is_next = started(pod).is_some_and(|second| started(other) == Some(second + 1));
    is_next && other.metadata.namespace == pod.metadata.namespace && created(other) <= created(pod)
}

/// The longest start delay of other pods, if it exceeds the pod's own.
fn slower_start(own: &[Delay], of_others: Vec<Delay>) -> Option<Delay> {
    let own = own.iter().find(|delay| delay.kind == DelayKind::PodStart)?;
    let slower = of_others.into_iter().filter(|delay| delay.kind == DelayKind::PodStart && delay.us > own.us);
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
        for (cause, is_too_early, expected) in [
            (StartupCause::NotReady { after_us: 1, message: message() }, false, vec![ImagePull, DnsCache]),
            (StartupCause::CrashLoop { restarts: 2, exit_code: Some(1) }, false, vec![DnsCache]),
            (StartupCause::JobFailed { message: message() }, false, vec![DnsCache]),
            (StartupCause::JobFailed { message: message() }, true, vec![DnsCache, PolicyAdmission]),
            (StartupCause::NotScheduled { message: message() }, false, vec![]),
        ] {
            let mut found = vec![ImagePull, DnsCache, PolicyAdmission, PodStart];
            found.retain(|delay| may_cause(*delay, &cause, is_too_early));
            assert_eq!(found, expected, "{cause:?}");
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
        let of_others = || vec![delay(PodStart, 600), delay(PodStart, 900), delay(ImagePull, 2000)];
        assert_eq!(slower_start(&[delay(PodStart, 400)], of_others()), Some(delay(PodStart, 900)));
        assert_eq!(slower_start(&[delay(PodStart, 900)], of_others()), None);
        assert_eq!(slower_start(&[], of_others()), None);
    }
}
