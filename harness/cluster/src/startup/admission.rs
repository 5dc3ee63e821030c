//! Decides whether a container may have failed because its traffic was still blocked. On some clusters, NetworkPolicies
//! start to allow a new pod's traffic (they *admit* the pod) only some time after the pod has started.

use super::problems::Problem;
use crate::provider::Cluster;
use crate::ready::{last_termination, statuses};
use crate::view::Snapshot;
use gauntlet_checks::startup::StartupCause;
use gauntlet_manifests::selector::matches;
use gauntlet_model::connections::policies::NAMESPACE_NAME_LABEL;
use k8s_openapi::api::core::v1::{ContainerState, Pod};
use k8s_openapi::api::networking::v1::{NetworkPolicy, NetworkPolicyPeer};
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use std::collections::BTreeMap;
use std::time::Duration;

/// A container that exits within this time after its pod has started may have exited because its traffic was still
/// blocked. This is longer than NetworkPolicies take to allow a new pod's traffic, plus the time that a program takes
/// to make its first connection.
const EARLY: Duration = Duration::from_secs(5);

/// Exit codes of containers that could not be started, or were terminated by SIGKILL or SIGTERM.
const EXTERNAL_EXIT_CODES: [i32; 3] = [128, 137, 143];

/// Returns all NetworkPolicies if this cluster starts to allow a new pod's traffic only after a delay. Otherwise
/// returns an empty list.
pub async fn late_policies(cluster: &dyn Cluster) -> Vec<NetworkPolicy> {
    if !cluster.admits_late() {
        return vec![];
    }
    let policies: Api<NetworkPolicy> = Api::all(cluster.access().client.clone());
    match policies.list(&ListParams::default()).await {
        Ok(list) => list.items,
        Err(error) => {
            tracing::debug!(%error, "network policies cannot be listed");
            vec![]
        }
    }
}

/// Whether the problem's container exited by itself so soon that one of `policies` may not have allowed its pod's
/// traffic yet.
pub fn may_be_too_early(problem: &Problem, snapshot: &Snapshot, policies: &[NetworkPolicy]) -> bool {
    gave_up_early(problem, snapshot).is_some_and(|pod| policies.iter().any(|policy| concerns(policy, pod)))
}

/// The problem's pod, if the problem is a crash or a failed job, and the container exited right after the pod started.
pub(super) fn gave_up_early<'a>(problem: &Problem, snapshot: &'a Snapshot) -> Option<&'a Pod> {
    let has_failed = problem.is_crash() || matches!(problem.cause, StartupCause::JobFailed { .. });
    let container = problem.container.as_ref().filter(|_| has_failed)?;
    problem.pod_in(snapshot).filter(|pod| failed_early(pod, container))
}

/// Whether the container exited with an error within [`EARLY`] of the start of the pod's first container. Init
/// containers count as first, because after slow init containers the policies already allow the pod's traffic.
fn failed_early(pod: &Pod, container: &str) -> bool {
    let Some(first_start) = first_start(pod) else { return false };
    // Only the first two attempts count. The back-off before the third is longer than policies take to allow a new
    // pod's traffic.
    let Some(status) = statuses(pod).find(|status| status.name == container && status.restart_count <= 1) else {
        return false;
    };
    last_termination(status).is_some_and(|end| {
        let after = end.finished_at.as_ref().and_then(|at| Duration::try_from(at.0.duration_since(first_start)).ok());
        end.exit_code != 0 && !EXTERNAL_EXIT_CODES.contains(&end.exit_code) && after.is_some_and(|after| after <= EARLY)
    })
}

/// The earliest known start of one of the pod's containers.
pub(super) fn first_start(pod: &Pod) -> Option<Timestamp> {
    let states = statuses(pod).flat_map(|status| [&status.state, &status.last_state].into_iter().flatten());
    states.filter_map(started_at).min()
}

fn started_at(state: &ContainerState) -> Option<Timestamp> {
    let running = state.running.as_ref().and_then(|running| running.started_at.as_ref());
    running.or_else(|| state.terminated.as_ref()?.started_at.as_ref()).map(|at| at.0)
}

/// Whether the policy selects the pod, or has an ingress rule that allows traffic from the pod by its labels.
fn concerns(policy: &NetworkPolicy, pod: &Pod) -> bool {
    let Some(spec) = &policy.spec else { return false };
    let is_in_same_namespace = policy.namespace() == pod.namespace();
    let is_selected =
        is_in_same_namespace && spec.pod_selector.as_ref().is_none_or(|selector| matches(selector, pod.labels()));
    let mut peers = spec.ingress.iter().flatten().flat_map(|rule| rule.from.iter().flatten());
    is_selected || peers.any(|peer| is_peer(peer, pod, is_in_same_namespace))
}

fn is_peer(peer: &NetworkPolicyPeer, pod: &Pod, is_in_same_namespace: bool) -> bool {
    // An `ipBlock` rule matches addresses and not pods, so it applies to a new pod without delay.
    if peer.ip_block.is_some() {
        return false;
    }
    let name = BTreeMap::from([(NAMESPACE_NAME_LABEL.to_owned(), pod.namespace().unwrap_or_default())]);
    peer.namespace_selector.as_ref().map_or(is_in_same_namespace, |selector| matches(selector, &name))
        && peer.pod_selector.as_ref().is_none_or(|selector| matches(selector, pod.labels()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::startup::WorkloadRef;
    use serde_json::{Value, json};
    use std::sync::Arc;

    /// Calls `may_be_too_early` for `policy` and a pod labelled `app: migrate`, whose container exited with `exit_code`
    /// after `seconds`.
    fn is_early(exit_code: i32, seconds: u32, restarts: i32, policy: &Value) -> bool {
        let end = json!({"exitCode": exit_code, "startedAt": "2026-01-01T00:00:00Z",
            "finishedAt": format!("2026-01-01T00:00:{seconds:02}Z")});
        let status = json!({"name": "main", "image": "", "imageID": "", "ready": false, "restartCount": restarts,
            "state": {"terminated": end}});
        let pod = json!({"metadata": {"name": "migrate", "namespace": "shop", "labels": {"app": "migrate"}},
            "status": {"containerStatuses": [status]}});
        let snapshot = Snapshot { pods: vec![Arc::new(serde_json::from_value(pod).unwrap())], ..Snapshot::default() };
        let policy = json!({"metadata": {"name": "p", "namespace": "shop"}, "spec": policy});
        let pod = Some("migrate".to_owned());
        let container = Some("main".to_owned());
        let cause = StartupCause::JobFailed { message: String::new() };
        let problem = Problem { workload: WorkloadRef::new("Job", "shop", "migrate"), pod, container, cause };
        may_be_too_early(&problem, &snapshot, &[serde_json::from_value(policy).unwrap()])
    }

    #[test]
    fn only_a_container_that_gave_up_at_once_may_have_been_too_early() {
        let all = json!({"podSelector": {}});
        for (exit_code, seconds, restarts, expected) in [
            (1, 1, 0, true),
            (1, 5, 1, true),
            (0, 1, 0, false),
            (137, 1, 0, false),
            (143, 1, 0, false),
            (1, 6, 0, false),
            (1, 1, 2, false),
        ] {
            assert_eq!(is_early(exit_code, seconds, restarts, &all), expected, "{exit_code} {seconds} {restarts}");
        }
    }

    #[test]
    fn a_policy_concerns_the_pods_that_it_selects_and_those_that_it_lets_in() {
        let migrate = json!({"matchLabels": {"app": "migrate"}});
        let db = json!({"matchLabels": {"app": "db"}});
        let elsewhere = json!({"matchLabels": {"kubernetes.io/metadata.name": "other"}});
        let admits = |peer: Value| json!({"podSelector": db, "ingress": [{"from": [peer]}]});
        for (policy, expected) in [
            (json!({"podSelector": migrate}), true),
            (json!({"podSelector": db}), false),
            (admits(json!({"podSelector": migrate})), true),
            (admits(json!({"podSelector": db})), false),
            (admits(json!({"namespaceSelector": {}})), true),
            (admits(json!({"namespaceSelector": elsewhere, "podSelector": migrate})), false),
            (admits(json!({"ipBlock": {"cidr": "10.0.0.0/8"}})), false),
        ] {
            assert_eq!(is_early(1, 1, 0, &policy), expected, "{policy}");
        }
    }
}
