//! The actions that delete the pods of lost nodes.

use crate::experiments::experiment::stage::{Stage, nothing};
use crate::experiments::placement::pods::{bound_pods, node_of};
use futures::future::try_join_all;
use gauntlet_checks::experiment::recording::ForcedPod;
use gauntlet_checks::experiment::{Reader, nodes};
use gauntlet_checks::volumes::Replacement;
use gauntlet_cluster::clock::now_us;
use gauntlet_cluster::poll::NotYet;
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::volumes::pvcs_of;
use gauntlet_cluster::{node_loss, not_yet};
use gauntlet_findings::Error;
use gauntlet_stores::volumes::is_scheduled;
use gauntlet_stores::volumes::section::VolumePromise;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use std::sync::Arc;
use std::time::Duration;

/// How long a controller may take to create a replacement, and the scheduler to decide on it.
const DECIDED_WITHIN: Duration = Duration::from_secs(60);

/// Evicts the pods of the lost nodes, as the cluster would after five minutes, and waits until their replacements have
/// other nodes.
pub(super) async fn evict(stage: Stage<'_>) -> Result<(), Error> {
    let ctx = stage.experiment.ctx;
    let lost = stage.lost_nodes();
    let snapshot = ctx.view().snapshot();
    let is_evicted =
        |pod: &&Arc<Pod>| node_of(pod).is_some_and(|node| lost.contains(node)) && node_loss::is_given_up(pod);
    let pods: Vec<_> =
        ctx.workloads.iter().flat_map(|workload| workload.pods(&snapshot)).filter(is_evicted).cloned().collect();
    let evicted_us = now_us();
    stage.observe(|observed| observed.evicted_us = Some(evicted_us));
    node_loss::give_up(ctx.access(), &pods).await?;
    let are_placed = |reader: &Reader<'_>| {
        nothing(&nodes::unplaced(
            reader.recording.state_at(evicted_us),
            reader.recording.state_at(reader.now_us),
            &lost,
        ))
    };
    let within = ctx.overlay_contract().contract.steady_state.within.0;
    if stage.within("replacements for evicted pods", within, are_placed).await.is_none() {
        ctx.suspect("not all evicted pods have replacements on other nodes");
    }
    Ok(())
}

/// Force-deletes the pods of the lost nodes whose volumes the contract binds to their node, and waits until the
/// scheduler has decided on their replacements.
pub(super) async fn force_delete(stage: Stage<'_>) -> Result<(), Error> {
    let ctx = stage.experiment.ctx;
    let lost = stage.lost_nodes();
    let before = ctx.view().snapshot();
    let mut pods = bound_pods(ctx.overlay_contract(), &before);
    pods.retain(|(.., pod)| node_of(pod).is_some_and(|node| lost.contains(node)));
    let delete = async |(promised, pvc, pod): &(&VolumePromise, String, Arc<Pod>)| {
        ctx.note(format!("force-deleting {}, which has the volume of {pvc}", pod.name_any()));
        node_loss::force_delete(ctx.access(), pod).await?;
        let what = format!("the scheduler to decide on the replacement of {}", pod.name_any());
        let look = |snapshot: &Snapshot| replacement(&before, snapshot, pod, pvc, &lost);
        let decision = ctx.view().wait_for(&what, DECIDED_WITHIN, ctx.progress(), look).await;
        let decision = decision.map_err(|late| late.finding(None));
        Ok::<_, Error>(ForcedPod { promise: promised.promise.value.clone(), pvc: pvc.clone(), decision })
    };
    let deletions: Vec<_> = pods.iter().map(delete).collect();
    let forced = try_join_all(deletions).await?;
    stage.observe(|observed| observed.forced.extend(forced));
    Ok(())
}

/// Finds the scheduler's decision on the replacement pod. Pods that are already in `before` are other replicas, and are
/// ignored. The error describes the state while there is no decision yet.
fn replacement(
    before: &Snapshot,
    snapshot: &Snapshot,
    old: &Pod,
    pvc: &str,
    lost: &[String],
) -> Result<Replacement, NotYet> {
    let is_new = |pod: &&Arc<Pod>| {
        before.pods.iter().all(|known| known.uid() != pod.uid())
            && pod.owner_references() == old.owner_references()
            && pvcs_of(pod).iter().any(|name| name == pvc)
    };
    let newest = snapshot.pods.iter().filter(is_new).max_by_key(|pod| pod.creation_timestamp());
    let new = newest.ok_or_else(|| not_yet!("there is none"))?;
    let mut conditions = new.status.iter().flat_map(|status| status.conditions.iter().flatten());
    match (node_of(new), is_scheduled(new)) {
        (Some(node), _) if !lost.contains(node) => Ok(Replacement::Moved(node.clone())),
        (Some(node), _) => Ok(Replacement::KeptOtherwise(format!("its replacement tolerates the lost node {node}"))),
        (None, Ok(_)) => Ok(Replacement::KeptByVolume),
        (None, Err(why)) if conditions.any(|condition| condition.type_ == "PodScheduled") => {
            Ok(Replacement::KeptOtherwise(format!("its replacement has no node for another reason: {why}")))
        }
        (None, Err(_)) => Err(not_yet!("it is pending")),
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
