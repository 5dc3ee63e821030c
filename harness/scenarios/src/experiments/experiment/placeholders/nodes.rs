//! The placeholders that stand for nodes.

use crate::experiments::drain::member_down::MemberDown;
use crate::experiments::eviction::pdbs;
use crate::experiments::experiment::running::RunningExperiment;
use crate::experiments::placement::{most_disruptive, shards};
use crate::experiments::schedule::Step;
use gauntlet_checks::experiment::quorums;
use gauntlet_checks::experiment::zones::{self, TooFewZones};
use gauntlet_cluster::node_loss;
use gauntlet_cluster::nodes::pods_to_evict;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::target::Target;
use gauntlet_findings::Error;

pub fn on(step: &Step, nodes: &[String]) -> Step {
    step.with_targets(|_| nodes.iter().cloned().map(Target::Node).collect())
}

fn no_node() -> Error {
    Error::harness("no node that may be disturbed runs pods of the deployment")
}

pub fn each(step: &Step, nodes: Vec<String>) -> Result<Vec<Step>, Error> {
    if nodes.is_empty() { Err(no_node()) } else { Ok(nodes.chunks(1).map(|node| on(step, node)).collect()) }
}

pub async fn busiest(ctx: &ScenarioContext, step: &Step) -> Result<Vec<Step>, Error> {
    let nodes: Vec<Vec<String>> = ctx.cluster().workers().iter().map(|node| vec![node.clone()]).collect();
    let stores = shards::all(ctx).await?;
    Ok(vec![on(step, most_disruptive(ctx, &nodes, &stores).ok_or_else(no_node)?)])
}

pub fn busiest_zone(ctx: &ScenarioContext, step: &Step) -> Result<Vec<Step>, Error> {
    let groups = zones::groups(&node_loss::zones(&ctx.view().snapshot(), ctx.cluster().workers()));
    if groups.is_empty() {
        ctx.inapplicable(TooFewZones);
        return Ok(vec![]);
    }
    let nodes = most_disruptive(ctx, &groups, &[]);
    Ok(vec![on(step, nodes.ok_or_else(|| Error::harness("no zone with several nodes runs pods of the deployment"))?)])
}

/// The nodes to drain. If the contract has limits for drains, these are all nodes. Otherwise they are the nodes with a
/// quorum member or with a pod that its PDB blocks, or else the fullest node.
pub fn with_quorums(experiment: &RunningExperiment<'_>) -> Vec<String> {
    let ctx = experiment.ctx;
    let snapshot = ctx.view().snapshot();
    let members: Vec<_> = experiment.floors.iter().flat_map(|floor| floor.pods(&snapshot)).collect();
    let pods_on = |node: &str| pods_to_evict(&snapshot.pods, node);
    let matters = |node: &&String| {
        quorums::objective(ctx.overlay_contract()).is_some()
            || pods_on(node).iter().any(|pod| members.contains(pod) || pdbs::never_grant(&snapshot, pod))
    };
    let workers = ctx.cluster().workers();
    let chosen: Vec<String> = workers.iter().filter(matters).cloned().collect();
    let fullest = workers.iter().max_by_key(|node| pods_on(node).len());
    if chosen.is_empty() { Vec::from_iter(fullest.cloned()) } else { chosen }
}

/// The step with a quorum member to keep down, and the node of another member to drain.
pub async fn beside_member(experiment: &RunningExperiment<'_>, step: &Step) -> Result<Vec<Step>, Error> {
    let member = MemberDown::choose(experiment.ctx, &experiment.floors).await?;
    let resolve = |member: &MemberDown, target: &Target| match target {
        Target::Node(_) => vec![Target::Node(member.node.clone())],
        _ => vec![Target::Pod(member.pod.clone())],
    };
    Ok(Vec::from_iter(member.map(|member| step.with_targets(|target| resolve(&member, target)))))
}
