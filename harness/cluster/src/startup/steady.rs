//! Decides from a snapshot whether workloads are in their steady state, and describes what is missing.

use super::problems::WorkloadRef;
use crate::ready::pod_problem;
use crate::view::Snapshot;
use k8s_openapi::api::core::v1::{Container, Pod};
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt;
use std::time::Duration;

/// How long a container without a readiness probe has to run before it counts as steady. Kubernetes counts such a
/// container as ready at once, even if it is about to exit.
const RUNS_FOR: Duration = Duration::from_secs(5);

/// The conditions that keep these workloads from their steady state; empty once it is reached. `now` is compared with
/// the times that the cluster reports.
pub fn unmet_conditions(workloads: &[WorkloadRef], snapshot: &Snapshot, now: Timestamp) -> Vec<String> {
    let unready = workloads.iter().filter(|workload| workload.is_unready(snapshot));
    let unready_descriptions: Vec<String> = unready.map(|workload| describe_unready(workload, snapshot)).collect();
    if !unready_descriptions.is_empty() {
        return unready_descriptions;
    }
    let long_running = workloads.iter().filter(|workload| workload.is_serving() || workload.is_undecided(snapshot));
    long_running.flat_map(|workload| workload.pods(snapshot)).filter_map(|pod| just_started(pod, now)).collect()
}

/// Describes a container that has no readiness probe and has run for less than [`RUNS_FOR`], if the pod has one.
fn just_started(pod: &Pod, now: Timestamp) -> Option<String> {
    let statuses = pod.status.as_ref()?.container_statuses.as_ref()?;
    let is_young = |container: &&Container| {
        let status = statuses.iter().find(|status| status.name == container.name);
        let started = status.and_then(|status| status.state.as_ref()?.running.as_ref()?.started_at.as_ref());
        // With clock skew the start time may be in the future; then the age is unknown.
        let age = started.and_then(|started| Duration::try_from(now.duration_since(started.0)).ok());
        container.readiness_probe.is_none() && age.is_some_and(|age| age < RUNS_FOR)
    };
    let young = pod.spec.as_ref()?.containers.iter().find(is_young)?;
    Some(format!("{}: {} has just started and has no readiness probe", pod.name_any(), young.name))
}

/// Describes an unready workload: how many of its pods are ready, and why the others are not.
fn describe_unready(workload: &WorkloadRef, snapshot: &Snapshot) -> String {
    let name = format!("{} {}", workload.kind.to_lowercase(), workload.name);
    let awaited = workload.awaited_containers(snapshot).into_iter().map(|container| format!("{container} still runs"));
    let mut problems: Vec<String> = awaited.collect();
    if problems.is_empty() {
        problems = workload.pods(snapshot).filter_map(|pod| pod_problem(pod)).collect();
    }
    problems.truncate(3);
    problems.extend(workload.replica_failure(snapshot));
    let detail = if problems.is_empty() { String::new() } else { format!(" ({})", problems.join("; ")) };
    if workload.kind == "Job" {
        return format!("{name} not complete{detail}");
    }
    let Some((ready, wanted)) = workload.counts(snapshot) else {
        return format!("{name} not {}", if workload.kind == "Pod" { "ready" } else { "seen" });
    };
    format!("{name} {ready}/{wanted} ready{detail}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ready::now;
    use crate::startup::fixtures::{container, replica, status};
    use serde_json::{Value, json};
    use std::sync::Arc;

    fn deployment_of(name: &str, wanted: i32, ready: i32, observed: i64) -> Value {
        json!({
            "metadata": {"name": name, "namespace": "shop", "generation": 2},
            "spec": {"replicas": wanted, "selector": {}, "template": {}},
            "status": {
                "observedGeneration": observed,
                "replicas": wanted,
                "updatedReplicas": wanted,
                "readyReplicas": ready,
            },
        })
    }

    fn ready_pod(name: &str) -> Arc<Pod> {
        replica(name, "cordum-api-gateway", "5d", Value::Null, status(None, true, &[]))
    }

    fn lack_of_gateway(object: Value) -> Option<String> {
        let gateway = WorkloadRef::new("Deployment", "shop", "cordum-api-gateway");
        let deployments = vec![Arc::new(serde_json::from_value(object).unwrap())];
        let snapshot = Snapshot { deployments, pods: vec![ready_pod("a"), ready_pod("b")], ..Snapshot::default() };
        unmet_conditions(&[gateway], &snapshot, now()).pop()
    }

    #[test]
    fn a_workload_is_ready_when_all_promised_replicas_are() {
        assert_eq!(lack_of_gateway(deployment_of("cordum-api-gateway", 2, 2, 2)), None);
        let half = lack_of_gateway(deployment_of("cordum-api-gateway", 2, 1, 2));
        assert_eq!(half.as_deref(), Some("deployment cordum-api-gateway 1/2 ready"));
    }

    #[test]
    fn a_deployment_that_lacks_pods_names_the_ready_ones_and_the_refusal() {
        let mut object = deployment_of("cordum-api-gateway", 2, 2, 2);
        object["spec"]["replicas"] = 7.into();
        object["status"]["conditions"] = json!([{
            "type": "ReplicaFailure",
            "status": "True",
            "reason": "FailedCreate",
            "message": "exceeded quota",
        }]);
        let expected = "deployment cordum-api-gateway 2/7 ready (exceeded quota)";
        assert_eq!(lack_of_gateway(object).as_deref(), Some(expected));
    }

    #[test]
    fn a_status_of_an_older_generation_counts_for_nothing() {
        let stale = lack_of_gateway(deployment_of("cordum-api-gateway", 2, 2, 1));
        assert_eq!(stale.as_deref(), Some("deployment cordum-api-gateway 0/2 ready"));
    }

    #[test]
    fn a_container_without_a_readiness_probe_has_to_run_for_a_while() {
        let pod = |probe: Value| {
            let running = container(json!({"running": {"startedAt": "2026-01-01T00:00:10Z"}}), false);
            let spec = json!({"containers": [{"name": "main", "readinessProbe": probe}]});
            replica("worker-0", "worker", "5d", spec, status(None, false, &[running]))
        };
        let at = |time: &str| time.parse::<Timestamp>().unwrap();
        for (probe, now, expected) in [
            (json!(null), "2026-01-01T00:00:12Z", true),
            (json!({"tcpSocket": {"port": 1}}), "2026-01-01T00:00:12Z", false),
            (json!(null), "2026-01-01T00:00:16Z", false),
            (json!(null), "2026-01-01T00:00:02Z", false),
        ] {
            assert_eq!(just_started(&pod(probe.clone()), at(now)).is_some(), expected, "{probe} {now}");
        }
    }

    #[test]
    fn an_empty_namespace_lacks_everything() {
        let workloads = [("StatefulSet", "redis"), ("Job", "redis-init"), ("DaemonSet", "agent"), ("Pod", "debug")];
        let workloads = workloads.map(|(kind, name)| WorkloadRef::new(kind, "shop", name));
        let lacks = unmet_conditions(&workloads, &Snapshot::default(), now());
        let expected = [
            "statefulset redis not seen",
            "job redis-init not complete",
            "daemonset agent not seen",
            "pod debug not ready",
        ];
        assert_eq!(lacks, expected);
    }

    #[test]
    fn a_daemon_set_that_its_controller_has_not_seen_is_not_ready() {
        for (observed, expected) in [(None, 1), (Some(1), 0)] {
            let status = json!({
                "observedGeneration": observed,
                "currentNumberScheduled": 0,
                "desiredNumberScheduled": 0,
                "numberMisscheduled": 0,
                "numberReady": 0,
            });
            let object = json!({"metadata": {"name": "agent", "namespace": "shop", "generation": 1}, "status": status});
            let set = Arc::new(serde_json::from_value(object).unwrap());
            let snapshot = Snapshot { daemon_sets: vec![set], ..Snapshot::default() };
            let lacks = unmet_conditions(&[WorkloadRef::new("DaemonSet", "shop", "agent")], &snapshot, now());
            assert_eq!(lacks.len(), expected, "{lacks:?}");
        }
    }
}
