//! Empties a node through the Eviction API.
//!
//! - [`pdbs`]: which PDBs select and block which pods
//! - `spare_node`: drains and rollouts that need the node which Gauntlet has added

pub mod pdbs;
pub(crate) mod spare_node;

use gauntlet_checks::disruption::{Drain, DrainResult};
use gauntlet_cluster::clock::now_us;
use gauntlet_cluster::nodes::{DrainOutcome, empty, pods_to_evict};
use gauntlet_cluster::view::Snapshot;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::Error;
use gauntlet_manifests::Manifest;
use gauntlet_recording::{Check, Subject, check_kinds};
use k8s_openapi::api::core::v1::Pod;
use std::sync::Arc;
use std::time::Duration;

check_kinds! {
    pub DRAIN_COMPLETES = "drain-completes", "draining {subject} completes", "{subject} cannot be drained: {finding}";
}

/// Evicts the pods of a cordoned node. Records and returns whether the node was empty in time. If the manifests show
/// that a PDB will never allow the drain, gives up at the first refusal instead of waiting for the timeout.
pub(crate) async fn empty_node(
    ctx: &ScenarioContext,
    node: &str,
    within: Duration,
    check: &Check,
) -> Result<bool, Error> {
    let from_us = now_us();
    let before = ctx.view().snapshot();
    let manifests = Manifest::rendered(ctx.rendered_objects().await?);
    let forbidding = pdbs::forbidding(&manifests);
    let is_hopeless = |snapshot: &Snapshot| pdbs::is_forbidden(snapshot, &settled_on(ctx, snapshot, node), &forbidding);
    let result = match empty(ctx.access(), ctx.view(), node, within, is_hopeless, ctx.progress()).await? {
        DrainOutcome::Empty(drained) => {
            spare_node::check_drain(ctx, node, &before);
            DrainResult::Empty { evicted: drained.evicted.len(), refusals: drained.refusals }
        }
        DrainOutcome::Late { left } => {
            let snapshot = ctx.view().snapshot();
            let blocking = pdbs::blocking(&snapshot, &settled_on(ctx, &snapshot, node));
            blocking.map_or(DrainResult::NotEmpty { left }, |pdb| DrainResult::Blocked { pdb })
        }
    };
    let is_empty = matches!(result, DrainResult::Empty { .. });
    let check = check.clone().about(Subject::Node(node.to_owned()));
    let limit_us = within.as_micros() as u64;
    ctx.check_input(Drain { check, limit_us, from_us, to_us: now_us(), result });
    Ok(is_empty)
}

/// The pods that a drain still has to evict from the node. Pods of workloads that lack replicas are left out, because
/// their PDB may allow evictions once the missing pods exist.
fn settled_on(ctx: &ScenarioContext, snapshot: &Snapshot, node: &str) -> Vec<Arc<Pod>> {
    let incomplete = || ctx.workloads.iter().filter(|workload| workload.shortfall(snapshot).is_some());
    let mut pods = pods_to_evict(&snapshot.pods, node);
    pods.retain(|pod| !incomplete().any(|workload| workload.pods(snapshot).any(|member| member == pod)));
    pods
}
