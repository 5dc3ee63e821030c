//! Reduces the cluster's objects to the states that checks read.

use gauntlet_checks::experiment::recording::{ClusterState, PodState, WorkloadState};
use gauntlet_cluster::clock::now_us;
use gauntlet_cluster::node_loss::{self, ZONE};
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::{ready, running};
use gauntlet_engine::ScenarioContext;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use std::sync::Arc;

pub(super) fn current(ctx: &ScenarioContext) -> ClusterState {
    let snapshot = ctx.view().snapshot();
    let state = |workload: &WorkloadRef| WorkloadState {
        kind: workload.kind.clone(),
        namespace: workload.namespace.clone(),
        name: workload.name.clone(),
        is_serving: workload.is_serving(),
        wanted: workload.counts(&snapshot).and_then(|(_, wanted)| usize::try_from(wanted).ok()),
        pods: workload.pods(&snapshot).map(|pod| of_pod(pod)).collect(),
    };
    let workloads = ctx.current_workloads().iter().map(state).map(Arc::new).collect();
    let nodes = snapshot.nodes.iter().map(|node| node.name_any());
    let unreachable = nodes.filter(|node| node_loss::is_noticed(&snapshot, node)).collect();
    ClusterState { at_us: now_us(), workloads, unreachable }
}

fn of_pod(pod: &Pod) -> PodState {
    let volumes = || pod.spec.iter().flat_map(|spec| spec.volumes.iter().flatten());
    let has_pvc = volumes().any(|volume| volume.persistent_volume_claim.is_some());
    PodState {
        name: pod.name_any(),
        uid: pod.uid().unwrap_or_default(),
        labels: pod.labels().clone(),
        node: ready::node_of(pod).cloned(),
        is_ready: ready::is_ready(pod),
        is_terminating: pod.metadata.deletion_timestamp.is_some(),
        is_finished: ready::is_finished(pod),
        has_started: ready::statuses(pod).any(|container| container.container_id.is_some()),
        problem: ready::pod_problem(pod),
        containers: ready::statuses(pod).map(|status| (status.name.clone(), running::instance(status))).collect(),
        has_pvc,
        can_move: node_loss::is_given_up(pod) && !has_pvc && volumes().all(|volume| volume.ephemeral.is_none()),
        wants_zones: wants_zones(pod),
    }
}

/// Whether a pod requires or prefers spreading over zones.
fn wants_zones(pod: &Pod) -> bool {
    let Some(spec) = &pod.spec else { return false };
    let mut constraints = spec.topology_spread_constraints.iter().flatten();
    let pod_anti_affinity = spec.affinity.as_ref().and_then(|affinity| affinity.pod_anti_affinity.as_ref());
    let required = pod_anti_affinity
        .iter()
        .flat_map(|anti_affinity| anti_affinity.required_during_scheduling_ignored_during_execution.iter().flatten());
    let preferred = pod_anti_affinity
        .iter()
        .flat_map(|anti_affinity| anti_affinity.preferred_during_scheduling_ignored_during_execution.iter().flatten());
    let mut terms = required.chain(preferred.map(|weighted| &weighted.pod_affinity_term));
    constraints.any(|constraint| constraint.topology_key == ZONE) || terms.any(|term| term.topology_key == ZONE)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn state(mut spec: Value) -> PodState {
        spec["containers"] = json!([]);
        of_pod(&serde_json::from_value(json!({"spec": spec})).unwrap())
    }

    #[test]
    fn a_constraint_or_an_anti_affinity_asks_for_zones() {
        let constraint = |key: &str| {
            let constraint = json!({"maxSkew": 1, "topologyKey": key, "whenUnsatisfiable": "ScheduleAnyway"});
            json!({"topologySpreadConstraints": [constraint]})
        };
        let preferred = json!({"preferredDuringSchedulingIgnoredDuringExecution": [
            {"weight": 1, "podAffinityTerm": {"topologyKey": ZONE}}]});
        assert!(state(constraint(ZONE)).wants_zones);
        assert!(state(json!({"affinity": {"podAntiAffinity": preferred}})).wants_zones);
        assert!(!state(constraint("kubernetes.io/hostname")).wants_zones);
    }

    #[test]
    fn only_an_evictable_pod_without_volumes_can_move() {
        assert!(state(json!({})).can_move);
        assert!(!state(json!({"volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": "c"}}]})).can_move);
        assert!(!state(json!({"tolerations": [{"operator": "Exists"}]})).can_move);
    }
}
