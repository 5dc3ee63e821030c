//! The begin of a drain while a member on another node is down. Its budget then has to hold the others back.

use super::attempt;
use super::floor::Floor;
use crate::driver::watch;
use crate::eviction::budgets::selects;
use gauntlet_chaos::hold::HoldContainer;
use gauntlet_cluster::nodes::{self, DrainOutcome};
use gauntlet_cluster::ready::{is_ready, pods_of};
use gauntlet_cluster::view::Snapshot;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::workload::{WorkloadEntry, WorkloadKind};
use gauntlet_core::{Control, Error, Situation, findings};
use gauntlet_engine::ScenarioContext;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use std::sync::Arc;
use std::time::Duration;

findings! {
    pub NoMemberWasDown { why: String } = "no-member-was-down"
        => format!("not tested: a drain that begins while a member is down, since {why}");
}

pub(super) const MEMBER_DOWN: Situation = Situation::unplanned(
    "drained-with-member-down",
    "during a drain that began with a member down",
    "after a drain that began with a member down",
);

/// How long a node may take to report that a pod with a dead container is not ready.
const UNREADY_WITHIN: Duration = Duration::from_secs(30);

/// A member, and the node of another one.
#[derive(Clone)]
pub(super) struct MemberDown {
    pod: Arc<Pod>,
    container: String,
    pub node: String,
}

/// The StatefulSets with several pods, which are taken for members even without a driver.
pub(super) fn replicated_sets(deployment: Deployment<'_>) -> Vec<&WorkloadEntry> {
    deployment.workloads().filter(|it| it.kind == WorkloadKind::StatefulSet && deployment.replicas(it) > 1).collect()
}

impl MemberDown {
    /// Chooses a member, and spares the primaries that are known, whose loss is the subject of other scenarios.
    /// `None` if nothing has members, or a remark says why none can be down.
    ///
    /// # Errors
    /// A store has no workload.
    pub async fn choose(ctx: &ScenarioContext, floors: &[Floor<'_>]) -> Result<Option<Self>, Error> {
        let snapshot = ctx.view().snapshot();
        let groups = groups(ctx.deployment(), floors, &snapshot);
        if groups.is_empty() {
            return Ok(None);
        }
        if !ctx.cluster().capabilities().contains(&HoldContainer::NEEDS) {
            ctx.remark(NoMemberWasDown { why: "this cluster cannot keep a container down".to_owned() });
            return Ok(None);
        }
        let mut all: Vec<Self> =
            groups.iter().flat_map(|it| candidates(it, ctx.cluster().workers(), &snapshot)).collect();
        let primaries = watch::primaries(ctx).await?;
        all.retain(|member| !primaries.contains(&member.pod.name_any()));
        if all.is_empty() {
            ctx.remark(NoMemberWasDown { why: "the members are not on two nodes that may be disturbed".to_owned() });
        }
        Ok(ctx.choose("member-down", &all, |it| it.pod.name_any()).cloned())
    }

    /// Keeps the member down until an eviction from the cordoned node is refused, or the node is empty.
    ///
    /// # Errors
    /// The fault could not be injected or healed, or the API failed.
    pub async fn begin_drain(&self, ctx: &ScenarioContext, control: &Control, within: Duration) -> Result<(), Error> {
        let name = self.pod.name_any();
        let node = &self.node;
        let hold = HoldContainer::new(self.pod.namespace().unwrap_or_default(), &name, &self.container);
        let evictions = async {
            if let Err(why) = self.await_absence(ctx).await {
                ctx.remark(NoMemberWasDown { why });
                return Ok(());
            }
            ctx.note(match nodes::empty(ctx.access(), ctx.view(), node, within, |_| true, ctx.progress()).await? {
                DrainOutcome::Empty(_) => format!("no budget has held the drain of {node} while {name} was down"),
                DrainOutcome::Late { left } => format!("the drain of {node} waits while {name} is down: {left}"),
            });
            Ok(())
        };
        ctx.with_fault(hold, control, Box::pin(evictions)).await.map(drop)
    }

    /// No budget can protect a quorum before Kubernetes knows that the member is down.
    async fn await_absence(&self, ctx: &ScenarioContext) -> Result<(), String> {
        let name = self.pod.name_any();
        let is_unready = |now: &Snapshot| match now.pods.iter().any(|it| it.uid() == self.pod.uid() && is_ready(it)) {
            true => Err(format!("{name} still counted as ready")),
            false => Ok(()),
        };
        let what = format!("{name} to be unready");
        ctx.view().wait_for(&what, UNREADY_WITHIN, ctx.progress(), is_unready).await.map_err(|late| late.last_seen)?;
        attempt::await_count(ctx, std::slice::from_ref(&self.pod)).await
    }
}

/// The workloads of each quorum that can spare the fewest members, or else each StatefulSet with a budget.
/// The pods of a Deployment that is no store are no members: any other one can take their place.
fn groups<'a>(deployment: Deployment<'a>, floors: &[Floor<'a>], snapshot: &Snapshot) -> Vec<Vec<&'a WorkloadEntry>> {
    let has_members = |it: &&WorkloadEntry| {
        it.kind == WorkloadKind::StatefulSet || deployment.stores().any(|store| store.involves(&it.name))
    };
    let of_members = || floors.iter().filter(|floor| floor.spare() > 0 && floor.workloads.iter().any(has_members));
    if let Some(fewest) = of_members().map(Floor::spare).min() {
        return of_members().filter(|floor| floor.spare() == fewest).map(|floor| floor.workloads.clone()).collect();
    }
    let has_budget = |pod: &Arc<Pod>| snapshot.budgets.iter().any(|budget| selects(budget, pod));
    let sets = replicated_sets(deployment).into_iter();
    sets.filter(|it| pods_of(it, snapshot).iter().any(has_budget)).map(|it| vec![it]).collect()
}

/// Each ready member on one of the `workers`, with the first other worker that has a member.
fn candidates(workloads: &[&WorkloadEntry], workers: &[String], snapshot: &Snapshot) -> Vec<MemberDown> {
    let mut placed = Vec::new();
    for workload in workloads {
        for pod in pods_of(workload, snapshot).into_iter().filter(|pod| is_ready(pod)) {
            let Some(spec) = &pod.spec else { continue };
            let main =
                spec.containers.iter().find(|it| it.name == workload.main_container()).or(spec.containers.first());
            let node = spec.node_name.clone().filter(|node| workers.contains(node));
            placed.extend(main.zip(node).map(|(main, node)| (pod.clone(), main.name.clone(), node)));
        }
    }
    placed.sort_by_key(|(pod, ..)| pod.name_any());
    let candidates = placed.iter().filter_map(|(pod, container, own)| {
        let (.., node) = placed.iter().find(|(.., node)| node != own)?;
        Some(MemberDown { pod: pod.clone(), container: container.clone(), node: node.clone() })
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
        let nats = contract.deployment(None).unwrap().workload("cordum-nats").unwrap();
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
            assert_eq!(found.into_iter().map(|it| it.node).collect::<String>(), drained, "{placed}");
        }
    }
}
