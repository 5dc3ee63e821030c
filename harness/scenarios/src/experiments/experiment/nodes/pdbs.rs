//! Checks that PDBs protect the pods that survive a node outage, so that a drain cannot make the outage worse.

use crate::experiments::eviction::pdbs::allowed;
use crate::experiments::placement::pods::node_of;
use futures::future::try_join_all;
use gauntlet_checks::pdbs::{Answer, FurtherEviction, PDB_PROTECTS_REST};
use gauntlet_cluster::nodes::{self, Eviction};
use gauntlet_cluster::ready::{is_finished, is_ready, pods_of};
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::Error;
use gauntlet_model::Situation;
use gauntlet_model::contract::object::{Disruption, Pdb};
use gauntlet_recording::Subject;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use std::sync::Arc;
use std::time::Duration;

/// How long the controllers may take to count the pods of an unreachable node as unhealthy.
const COUNTED_WITHIN: Duration = Duration::from_secs(30);

/// Checks each promised PDB that the loss of these nodes has used up: the API must refuse a further eviction.
///
/// # Errors
/// The request for an eviction failed.
pub async fn check_used_up(ctx: &ScenarioContext, lost: &[String], situation: &Situation) -> Result<(), Error> {
    let checks: Vec<_> = ctx.overlay_contract().pdbs().map(|pdb| check(ctx, pdb, lost, situation)).collect();
    try_join_all(checks).await.map(drop)
}

async fn check(ctx: &ScenarioContext, pdb: Pdb<'_>, lost: &[String], situation: &Situation) -> Result<(), Error> {
    let workload = pdb.workload;
    let namespace = workload.namespace.as_str();
    let name = workload.name.as_str();
    // Tries a dry-run eviction of a surviving pod. Yields `None` if there is no pod that the promised PDB has to
    // protect.
    let answer = async || match protected(&pods_of(workload, &ctx.view().snapshot()), lost, pdb.allows) {
        Some(pod) => Ok::<_, Error>(Some((nodes::evict_in_dry_run(ctx.access(), namespace, &pod).await?, pod))),
        None => Ok(None),
    };
    let is_decided = async || match answer().await.map_err(|error| error.message)? {
        Some((Eviction::Refused { .. }, _)) => Ok(true),
        Some((_, pod)) => Err(format!("the eviction of {pod} is not refused")),
        None => Ok(false),
    };
    let check = ctx.check(PDB_PROTECTS_REST, pdb.promise.as_str());
    let check = check.about(Subject::workload(name)).when(situation.clone());
    let what = format!("the PDB of {name} to count lost pods");
    let answer = match ctx.poll_until(&what, COUNTED_WITHIN, is_decided).await {
        Ok(true) => Answer::Refused,
        Ok(false) => {
            ctx.note(format!("{name}: the outage left no ready pod that its PDB has to protect"));
            return Ok(());
        }
        Err(late) if matches!(answer().await?, Some((Eviction::Granted, _))) => Answer::Granted(late.finding(None)),
        Err(late) => Answer::None(late.finding(None)),
    };
    ctx.check_input(FurtherEviction { check, answer });
    Ok(())
}

/// A ready pod outside of the lost nodes, if the promised PDB allows no further eviction.
fn protected(pods: &[Arc<Pod>], lost: &[String], allows: Disruption) -> Option<String> {
    let wanted: Vec<_> =
        pods.iter().filter(|pod| pod.metadata.deletion_timestamp.is_none() && !is_finished(pod)).collect();
    let is_left = |pod: &Pod| is_ready(pod) && node_of(pod).is_some_and(|node| !lost.contains(node));
    let left: Vec<_> = wanted.iter().filter(|pod| is_left(pod)).collect();
    let [all, missing] = [wanted.len(), wanted.len() - left.len()].map(|pods| u32::try_from(pods).unwrap_or(u32::MAX));
    left.first().filter(|_| missing >= allowed(allows, all)).map(|pod| pod.name_any())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_pod_is_protected_once_the_lost_ones_use_up_the_pdb() {
        let pod = |node: &&str| {
            let pod = json!({"metadata": {"name": node}, "spec": {"nodeName": node, "containers": []},
                "status": {"conditions": [{"type": "Ready", "status": "True"}]}});
            Arc::new(serde_json::from_value(pod).unwrap())
        };
        for (nodes, allows, expected) in [
            (&["lost", "a", "b"][..], Disruption::MinAvailable(2), Some("a")),
            (&["lost", "a", "b"], Disruption::MaxUnavailable(1), Some("a")),
            (&["lost", "a", "b"], Disruption::MinAvailable(1), None),
            (&["lost", "a", "b", "c"], Disruption::MinAvailable(2), None),
            (&["a", "b"], Disruption::MaxUnavailable(1), None),
            (&["lost"], Disruption::MinAvailable(1), None),
        ] {
            let pods: Vec<Arc<Pod>> = nodes.iter().map(pod).collect();
            assert_eq!(protected(&pods, &["lost".to_owned()], allows).as_deref(), expected, "{nodes:?} {allows:?}");
        }
    }
}
