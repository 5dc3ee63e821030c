//! Replaces the placeholders among the targets by names. A step for `each` pod or node is repeated.

use super::nodes::most_disruptive_with;
use super::stage::Stage;
use super::victims::{self, Victim};
use crate::driver::placement::Placement;
use crate::schedule::{EACH_NODE, Step, Target};
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_core::Error;
use gauntlet_engine::ScenarioContext;
use kube::ResourceExt;

/// The steps to take, each with the index of the written step that it stands for.
///
/// # Errors
/// A step names a workload that the deployment lacks.
pub(super) fn in_turn(ctx: &ScenarioContext, steps: &[Step]) -> Result<Vec<(usize, Step)>, Error> {
    let mut turns = Vec::new();
    for (index, step) in steps.iter().enumerate() {
        let count = match step.placeholder() {
            Some(Target::Each(name)) => pods(ctx, &victims::workload(ctx, name)?).len(),
            Some(Target::Node(name)) if name == EACH_NODE => ctx.cluster().workers().len(),
            _ => 1,
        };
        turns.extend(vec![(index, step.clone()); count.max(1)]);
    }
    Ok(turns)
}

/// The step with this target in place of its placeholder.
pub(super) fn aimed_at(step: &Step, target: Target) -> Step {
    let mut aimed = step.clone();
    if let Some(targets) = aimed.faults.first_mut().and_then(|timed| timed.value.fault.pods_mut()) {
        *targets = target.into();
    }
    aimed
}

/// What a placeholder stands for now, in the order of the turns. `stores` have to fail over when a node is lost.
///
/// # Errors
/// It stands for nothing.
pub(super) async fn targets(
    stage: &Stage<'_>,
    placeholder: &Target,
    stores: &[Placement<'_>],
) -> Result<Vec<Target>, Error> {
    let workers = stage.ctx.cluster().workers();
    let nodes: Vec<Vec<String>> = workers.iter().map(|node| vec![node.clone()]).collect();
    let chosen = match placeholder {
        Target::Each(workload) => {
            let pod = |victim: Victim| Target::Pod(format!("{}/{}", victim.workload.namespace, victim.pod.name_any()));
            return Ok(order(stage, workload).await?.into_iter().map(pod).collect());
        }
        Target::Node(name) if name == EACH_NODE => Some(workers).filter(|workers| !workers.is_empty()),
        _ => most_disruptive_with(stage.ctx, &nodes, stores),
    };
    let chosen = chosen.ok_or_else(|| Error::harness("no node that may be disturbed runs pods of the deployment"))?;
    Ok(chosen.iter().cloned().map(Target::Node).collect())
}

/// The pods of a workload, and of the other workloads of its store.
fn pods(ctx: &ScenarioContext, workload: &WorkloadRef) -> Vec<Victim> {
    victims::members(ctx, workload).iter().flat_map(|member| victims::pods(ctx, member)).collect()
}

/// The primaries first, and then as the seed chooses. A workload whose roles are not known has no primary.
async fn order(stage: &Stage<'_>, name: &str) -> Result<Vec<Victim>, Error> {
    let ctx = stage.ctx;
    let workload = victims::workload(ctx, name)?;
    let primaries = victims::primaries(stage, &workload).await.unwrap_or_default();
    let mut pods: Vec<(usize, Victim)> = pods(ctx, &workload).into_iter().enumerate().collect();
    if pods.is_empty() {
        return Err(Error::harness(format!("{name} has no pod")));
    }
    pods.sort_by_key(|(place, it)| (!primaries.contains(&it.pod.name_any()), ctx.seed.derive(&place.to_string()).0));
    Ok(pods.into_iter().map(|(_, victim)| victim).collect())
}
