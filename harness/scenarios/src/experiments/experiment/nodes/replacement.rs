//! Checks that the pods of an unresponsive node are replaced on other nodes. On a frozen or partitioned node the old
//! pods are still alive, so once the node is back, both the old pods and their replacements might keep running.

use crate::experiments::placement::pods::node_of;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{node_loss, ready};
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::Error;
use gauntlet_recording::{Check, check_kinds};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use std::sync::Arc;
use std::time::Duration;

check_kinds! {
    pub NONE_LEFT_OVER = "none-left-over", "all evicted pods terminate{after}",
        "evicted pods did not terminate{after}: {finding}";
    pub REPLACED_ELSEWHERE = "replaced-elsewhere", "evicted pods are replaced on other nodes{during}",
        "not all evicted pods were replaced on other nodes: {finding}";
}

/// Evicts the pods on these nodes, as the cluster would after five minutes, and checks that they are replaced.
pub async fn replace_elsewhere(
    ctx: &ScenarioContext,
    nodes: &[String],
    check: Check,
    within: Duration,
) -> Result<(), Error> {
    let pods = on_nodes(&ctx.workloads, &ctx.view().snapshot(), nodes);
    let pods_to_evict: Vec<Arc<Pod>> = pods.iter().filter(|pod| node_loss::is_given_up(pod)).cloned().collect();
    let movable = movable(&ctx.workloads, &ctx.view().snapshot(), nodes);
    node_loss::give_up(ctx.access(), &pods_to_evict).await?;
    let unmet = |snapshot: &Snapshot| unplaced(&movable, snapshot, nodes);
    ctx.check_until(check, "replacements for evicted pods", within, unmet).await;
    Ok(())
}

/// The pods of these workloads that run on these nodes.
fn on_nodes(workloads: &[WorkloadRef], snapshot: &Snapshot, nodes: &[String]) -> Vec<Arc<Pod>> {
    let pods = workloads.iter().flat_map(|workload| workload.pods(snapshot));
    pods.filter(|pod| node_of(pod).is_some_and(|node| nodes.contains(node))).cloned().collect()
}

/// The workloads whose pods can be replaced on other nodes while the old pods' state is unknown. StatefulSets wait for
/// the old pods to terminate, and volumes may be bound to their node.
fn movable(workloads: &[WorkloadRef], snapshot: &Snapshot, nodes: &[String]) -> Vec<WorkloadRef> {
    let has_pvc = |pod: &Arc<Pod>| {
        let volumes = pod.spec.iter().flat_map(|spec| spec.volumes.iter().flatten());
        volumes.into_iter().any(|volume| volume.persistent_volume_claim.is_some() || volume.ephemeral.is_some())
    };
    let can_move = |workload: &&WorkloadRef| {
        let pods = on_nodes(std::slice::from_ref(workload), snapshot, nodes);
        workload.kind == "Deployment" && pods.iter().all(|pod| node_loss::is_given_up(pod) && !has_pvc(pod))
    };
    workloads.iter().filter(can_move).cloned().collect()
}

/// The workloads with too few pods scheduled on nodes other than `lost`. Readiness is not required: their dependencies
/// may have been lost with the nodes.
fn unplaced(workloads: &[WorkloadRef], snapshot: &Snapshot, lost: &[String]) -> Vec<String> {
    let lacks = |workload: &WorkloadRef| {
        let stays = |pod: &&Arc<Pod>| pod.metadata.deletion_timestamp.is_none() && !ready::is_finished(pod);
        let (placed, waiting): (Vec<_>, Vec<_>) = workload
            .pods(snapshot)
            .filter(stays)
            .partition(|pod| node_of(pod).is_some_and(|node| !lost.contains(node)));
        let wanted = usize::try_from(workload.counts(snapshot)?.1).unwrap_or_default();
        let why =
            waiting.first().and_then(|pod| ready::pod_problem(pod)).map_or(String::new(), |why| format!(" ({why})"));
        (placed.len() < wanted).then(|| format!("{} of {wanted} pods of {}{why}", placed.len(), workload.name))
    };
    workloads.iter().filter_map(lacks).collect()
}

/// Pods that should have terminated, and workloads with more pods than desired.
pub fn left_over(workloads: &[WorkloadRef], snapshot: &Snapshot) -> Vec<String> {
    let of_workload = |workload: &WorkloadRef| {
        // A pod whose containers have exited may still be waiting for its deletion to finish.
        if let Some(pod) = workload.pods(snapshot).find(|pod| pod.metadata.deletion_timestamp.is_some()) {
            return Some(format!("{} is still terminating", pod.name_any()));
        }
        let wanted = usize::try_from(workload.counts(snapshot)?.1).unwrap_or_default();
        let is_counted = matches!(workload.kind.as_str(), "Deployment" | "StatefulSet");
        let name = &workload.name;
        let count = workload.pods(snapshot).filter(|pod| !ready::is_finished(pod)).count();
        (is_counted && count > wanted).then(|| format!("{name} has {count} pods instead of {wanted}"))
    };
    workloads.iter().filter_map(of_workload).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use k8s_openapi::api::apps::v1::Deployment;
    use serde_json::{Value, json};

    fn pod(name: &str, node: &str, change: impl Fn(&mut Value)) -> Arc<Pod> {
        let mut pod = json!({
            "metadata": {"namespace": "ns", "name": name, "labels": {"pod-template-hash": "1"}, "ownerReferences": [
                {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "api-1", "uid": "u", "controller": true}]},
            "spec": {"nodeName": node, "containers": []},
        });
        change(&mut pod);
        Arc::new(serde_json::from_value(pod).unwrap())
    }

    fn snapshot(pods: Vec<Arc<Pod>>) -> Snapshot {
        let deployment: Deployment = serde_json::from_value(json!({
            "metadata": {"namespace": "ns", "name": "api"},
            "spec": {"replicas": 1, "selector": {}, "template": {}}, "status": {},
        }))
        .unwrap();
        Snapshot { pods, deployments: vec![Arc::new(deployment)], ..Snapshot::default() }
    }

    #[test]
    fn an_evicted_pod_and_its_replacement_must_not_both_remain() {
        let workloads = [WorkloadRef::new("Deployment", "ns", "api")];
        let plain = |_: &mut Value| {};
        let ending = |pod: &mut Value| pod["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z".into();
        let ended = |pod: &mut Value| pod["status"] = json!({"phase": "Failed"});
        let held = |pod: &mut Value| {
            ending(pod);
            ended(pod);
        };
        for (pods, expected) in [
            (vec![pod("a", "n1", plain)], vec![]),
            (vec![pod("a", "n1", plain), pod("b", "n2", ended)], vec![]),
            (vec![pod("a", "n1", plain), pod("b", "n2", plain)], vec!["api has 2 pods instead of 1"]),
            (vec![pod("a", "n1", plain), pod("b", "n2", ending)], vec!["b is still terminating"]),
            (vec![pod("a", "n1", plain), pod("b", "n2", held)], vec!["b is still terminating"]),
        ] {
            assert_eq!(left_over(&workloads, &snapshot(pods)), expected);
        }
    }

    #[test]
    fn a_pod_is_placed_once_scheduled_on_a_healthy_node() {
        let workloads = [WorkloadRef::new("Deployment", "ns", "api")];
        let plain = |_: &mut Value| {};
        let ending = |pod: &mut Value| pod["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z".into();
        let nowhere = |pod: &mut Value| {
            pod["spec"]["nodeName"] = Value::Null;
            let message = "0/3 nodes are available";
            pod["status"] = json!({"conditions": [{"type": "PodScheduled", "status": "False", "message": message}]});
        };
        for (pods, expected) in [
            (vec![pod("a", "n1", ending), pod("b", "n2", plain)], vec![]),
            (vec![pod("a", "n1", ending), pod("b", "n1", plain)], vec!["0 of 1 pods of api (b: no status yet)"]),
            (vec![pod("b", "", nowhere)], vec!["0 of 1 pods of api (b: 0/3 nodes are available)"]),
        ] {
            assert_eq!(unplaced(&workloads, &snapshot(pods), &["n1".to_owned()]), expected);
        }
    }

    #[test]
    fn only_evictable_pods_without_volumes_have_to_move() {
        let workloads = [WorkloadRef::new("Deployment", "ns", "api"), WorkloadRef::new("StatefulSet", "ns", "db")];
        let pvc = |pod: &mut Value| {
            pod["spec"]["volumes"] = json!([{"name": "v", "persistentVolumeClaim": {"claimName": "c"}}]);
        };
        let stubborn = |pod: &mut Value| pod["spec"]["tolerations"] = json!([{"operator": "Exists"}]);
        for (pod, moves) in [
            (pod("a", "n1", |_| {}), true),
            (pod("a", "n1", pvc), false),
            (pod("a", "n2", pvc), true),
            (pod("a", "n1", stubborn), false),
        ] {
            let movable = movable(&workloads, &snapshot(vec![pod.clone()]), &["n1".to_owned()]);
            assert_eq!(movable, if moves { &workloads[..1] } else { &[] }, "{pod:?}");
        }
    }
}
