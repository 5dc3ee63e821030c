//! Chooses a member to keep down while the node of another member is drained. The PDB must then block the eviction of
//! the other members.

use super::attempt;
use super::floor::Floor;
use crate::experiments::eviction::pdbs::selects;
use gauntlet_cluster::not_yet;
use gauntlet_cluster::poll::NotYet;
use gauntlet_cluster::ready::{is_ready, node_of, pods_of};
use gauntlet_cluster::view::Snapshot;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::{Error, findings};
use gauntlet_model::Capability;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::workload::{WorkloadEntry, WorkloadKind};
use gauntlet_stores::driver::watch;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use std::sync::Arc;

findings! {
    NoMemberWasDown { why: String } = "no-member-was-down"
        => format!("not tested: a drain that begins while a member is down, since {why}");
}

/// The member to keep down, and the node to drain, on which another member runs.
#[derive(Clone)]
pub struct MemberDown {
    /// `NAMESPACE/NAME`
    pub pod: String,
    pub node: String,
}

/// The StatefulSets with several pods. Their pods are assumed to be members of a replicated application, even if
/// Gauntlet has no store driver for that application.
pub fn replicated_sets(deployment: OverlayContract<'_>) -> Vec<&WorkloadEntry> {
    deployment
        .workloads()
        .filter(|workload| workload.kind == WorkloadKind::StatefulSet && deployment.replicas(workload) > 1)
        .collect()
}

impl MemberDown {
    /// Chooses the member to keep down. A known primary is never chosen, since other scenarios test its loss. Returns
    /// `None` if no workload has members, or if no member can be kept down. In the second case, a remark says why.
    ///
    /// # Errors
    /// A store has no workload.
    pub async fn choose(ctx: &ScenarioContext, floors: &[Floor<'_>]) -> Result<Option<Self>, Error> {
        let snapshot = ctx.view().snapshot();
        let groups = groups(ctx.overlay_contract(), floors, &snapshot);
        if groups.is_empty() {
            return Ok(None);
        }
        if !ctx.cluster().capabilities().contains(&Capability::CrashContainer) {
            ctx.remark(NoMemberWasDown { why: "this cluster cannot keep a container down".to_owned() });
            return Ok(None);
        }
        let mut all: Vec<Self> =
            groups.iter().flat_map(|group| candidates(group, ctx.cluster().workers(), &snapshot)).collect();
        let primaries = watch::primaries(ctx).await?;
        all.retain(|member| !primaries.iter().any(|primary| member.pod.ends_with(&format!("/{primary}"))));
        if all.is_empty() {
            ctx.remark(NoMemberWasDown { why: "the members are not on two nodes that may be disturbed".to_owned() });
        }
        Ok(ctx.choose("member-down", &all, |member| member.pod.clone()).cloned())
    }
}

/// Waits until Kubernetes knows that these pods are down. No PDB can protect a quorum before that.
///
/// # Errors
/// Kubernetes did not notice in time.
pub async fn await_absence(ctx: &ScenarioContext, pods: &[Arc<Pod>]) -> Result<(), NotYet> {
    let snapshot = ctx.view().snapshot();
    if let Some(pod) = snapshot.pods.iter().find(|now| is_ready(now) && pods.iter().any(|pod| pod.uid() == now.uid())) {
        return Err(not_yet!("{} still counts as ready", pod.name_any()));
    }
    attempt::await_count(ctx, pods).await
}

/// The groups of workloads from which the member is chosen: one group for each of the quorums that can spare the fewest
/// members. Without such quorums, each StatefulSet with a PDB is a group. The pods of a Deployment that is not a store
/// do not count as members, because they are interchangeable.
fn groups<'a>(
    deployment: OverlayContract<'a>,
    floors: &[Floor<'a>],
    snapshot: &Snapshot,
) -> Vec<Vec<&'a WorkloadEntry>> {
    let has_members = |entry: &&WorkloadEntry| {
        entry.kind == WorkloadKind::StatefulSet || deployment.stores().any(|store| store.involves(&entry.name))
    };
    let of_members = || floors.iter().filter(|floor| floor.spare() > 0 && floor.workloads.iter().any(has_members));
    if let Some(fewest) = of_members().map(Floor::spare).min() {
        return of_members().filter(|floor| floor.spare() == fewest).map(|floor| floor.workloads.clone()).collect();
    }
    let has_pdb = |pod: &Arc<Pod>| snapshot.pdbs.iter().any(|pdb| selects(pdb, pod));
    let sets = replicated_sets(deployment).into_iter();
    sets.filter(|set| pods_of(set, snapshot).iter().any(has_pdb)).map(|set| vec![set]).collect()
}

/// Pairs each ready member on the worker nodes with a node to drain: the first other worker node that has a member.
fn candidates(workloads: &[&WorkloadEntry], workers: &[String], snapshot: &Snapshot) -> Vec<MemberDown> {
    let ready = workloads.iter().flat_map(|workload| pods_of(workload, snapshot)).filter(|pod| is_ready(pod));
    let pod_and_node =
        |pod: Arc<Pod>| Some((format!("{}/{}", pod.namespace()?, pod.name_any()), node_of(&pod)?.clone()));
    let mut placed: Vec<(String, String)> =
        ready.filter_map(pod_and_node).filter(|(_, node)| workers.contains(node)).collect();
    placed.sort();
    let candidates = placed.iter().filter_map(|(pod, own_node)| {
        let (_, node) = placed.iter().find(|(_, node)| node != own_node)?;
        Some(MemberDown { pod: pod.clone(), node: node.clone() })
    });
    candidates.collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn the_drained_node_has_another_member_and_not_the_one_that_is_down() {
        let contract = crate::systems::load("cordum").unwrap().contract;
        let nats = contract.for_overlay(None).unwrap().workload("cordum-nats").unwrap();
        let pod = |(n, node): (usize, char)| {
            let pod = json!({
                "metadata": {"name": format!("n-{n}"), "namespace": "cordum", "labels": nats.labels},
                "spec": {"nodeName": node, "containers": [{"name": "nats"}]},
                "status": {"conditions": [{"type": "Ready", "status": "True"}]},
            });
            Arc::new(serde_json::from_value(pod).unwrap())
        };
        for (placed, drained) in [("abc", "baa"), ("aab", "bba"), ("aaa", ""), ("axx", "")] {
            let snapshot = Snapshot { pods: placed.chars().enumerate().map(pod).collect(), ..Snapshot::default() };
            let found = candidates(&[nats], &["a", "b", "c"].map(str::to_owned), &snapshot);
            assert_eq!(found.into_iter().map(|candidate| candidate.node).collect::<String>(), drained, "{placed}");
        }
    }
}
