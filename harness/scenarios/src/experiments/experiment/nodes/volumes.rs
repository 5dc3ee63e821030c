//! Checks volumes that the contract says are bound to their node. When the node is lost, their pods must not run
//! anywhere else, even after an administrator has force-deleted them.

use crate::experiments::placement::pods::{bound_pods, node_of};
use futures::future::try_join_all;
use gauntlet_checks::volumes::{Replacement, Scheduled};
use gauntlet_cluster::node_loss;
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::volumes::pvcs_of;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::Error;
use gauntlet_model::Situation;
use gauntlet_recording::{CheckKind, Subject};
use gauntlet_stores::volumes::section::VolumePromise;
use gauntlet_stores::volumes::{VOLUMES_BOUND_TO_NODE, is_scheduled};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use std::sync::Arc;
use std::time::Duration;

/// How long a controller may take to create a replacement, and the scheduler to decide on it.
const DECIDED_WITHIN: Duration = Duration::from_secs(60);

/// Force-deletes the pods with node-bound volumes on the `lost` nodes, and checks that the volumes keep the replacement
/// pods off other nodes. The nodes must be stopped: on a running node, the old pod would go on writing to the volume.
///
/// # Errors
/// A pod could not be deleted.
pub async fn check_bound(ctx: &ScenarioContext, lost: &[String], situation: &Situation) -> Result<(), Error> {
    let before = ctx.view().snapshot();
    let mut pods = bound_pods(ctx.overlay_contract(), &before);
    let is_promised = !pods.is_empty();
    pods.retain(|(.., pod)| node_of(pod).is_some_and(|node| lost.contains(node)));
    if is_promised && pods.is_empty() {
        ctx.note("the lost node has none of the volumes that are bound to a node");
    }
    let judge = async |(promised, pvc, pod): &(&VolumePromise, String, Arc<Pod>)| {
        let kind =
            CheckKind { title: "the volume {subject} keeps its pod from other nodes{during}", ..VOLUMES_BOUND_TO_NODE };
        let check = ctx.check(kind, promised.promise.as_str());
        let check = check.about(Subject::object(pvc.as_str())).when(situation.clone());
        ctx.note(format!("force-deleting {}, which has the volume of {pvc}", pod.name_any()));
        node_loss::force_delete(ctx.access(), pod).await?;
        let what = format!("the scheduler to decide on the replacement of {}", pod.name_any());
        let look = |snapshot: &Snapshot| replacement(&before, snapshot, pod, pvc, lost);
        let decision = ctx.view().wait_for(&what, DECIDED_WITHIN, ctx.progress(), look).await;
        ctx.check_input(Scheduled { check, decision: decision.map_err(|late| late.finding(None)) });
        Ok::<_, Error>(())
    };
    try_join_all(pods.iter().map(judge)).await.map(drop)
}

/// Finds the scheduler's decision on the replacement pod. Pods that are already in `before` are other replicas, and are
/// ignored. The error describes the state while there is no decision yet.
fn replacement(
    before: &Snapshot,
    snapshot: &Snapshot,
    old: &Pod,
    pvc: &str,
    lost: &[String],
) -> Result<Replacement, String> {
    let is_new = |pod: &&Arc<Pod>| {
        before.pods.iter().all(|known| known.uid() != pod.uid())
            && pod.owner_references() == old.owner_references()
            && pvcs_of(pod).iter().any(|name| name == pvc)
    };
    let new = snapshot.pods.iter().filter(is_new).max_by_key(|pod| pod.creation_timestamp()).ok_or("there is none")?;
    let mut conditions = new.status.iter().flat_map(|status| status.conditions.iter().flatten());
    match (node_of(new), is_scheduled(new)) {
        (Some(node), _) if !lost.contains(node) => Ok(Replacement::Moved(node.clone())),
        (Some(node), _) => Ok(Replacement::KeptOtherwise(format!("its replacement tolerates the lost node {node}"))),
        (None, Ok(_)) => Ok(Replacement::KeptByVolume),
        (None, Err(why)) if conditions.any(|condition| condition.type_ == "PodScheduled") => {
            Ok(Replacement::KeptOtherwise(format!("its replacement has no node for another reason: {why}")))
        }
        (None, Err(_)) => Err("it is pending".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn pod(pvc: &str, node: Option<&str>, message: &str) -> Arc<Pod> {
        let volumes = json!([{"name": "data", "persistentVolumeClaim": {"claimName": pvc}}]);
        let conditions = json!([{"type": "PodScheduled", "status": "False", "message": message}]);
        let spec = json!({"nodeName": node, "containers": [], "volumes": volumes});
        Arc::new(serde_json::from_value(json!({"spec": spec, "status": {"conditions": conditions}})).unwrap())
    }

    #[test]
    fn only_a_replacement_that_its_volume_keeps_pending_shows_that_the_volume_is_bound() {
        let mut old = Pod::clone(&pod("data", Some("lost"), ""));
        old.metadata.uid = Some("old".to_owned());
        let mut other_replica = old.clone();
        other_replica.metadata.uid = Some("other".to_owned());
        let before = Snapshot { pods: vec![Arc::new(old.clone()), Arc::new(other_replica)], ..Snapshot::default() };
        let conflict = "2 node(s) had volume node affinity conflict";
        for (new, expected) in [
            (pod("data", None, conflict), "Ok(KeptByVolume"),
            (pod("data", Some("b"), ""), "Ok(Moved"),
            (pod("data", Some("lost"), ""), "Ok(KeptOtherwise"),
            (pod("data", None, "2 Insufficient cpu"), "Ok(KeptOtherwise"),
            (pod("logs", None, conflict), "Err"),
        ] {
            let snapshot = Snapshot { pods: [before.pods.clone(), vec![new]].concat(), ..Snapshot::default() };
            let found = format!("{:?}", replacement(&before, &snapshot, &old, "data", &["lost".to_owned()]));
            assert!(found.starts_with(expected), "{found} in place of {expected}");
        }
    }
}
