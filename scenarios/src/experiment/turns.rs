//! Replaces the placeholders among the targets by names. A step for `each` pod or node is repeated.

use super::nodes::most_disruptive_with;
use super::stage::Stage;
use super::victims::{self, Victim};
use crate::driver::placement::Placement;
use crate::schedule::{EACH_NODE, Step, Target};
use gauntlet_core::Error;
use kube::ResourceExt;

/// The steps to take, each with the index of the written step that it stands for. `stores` are those that have to fail
/// over when a node is lost.
///
/// # Errors
/// A placeholder stands for nothing.
pub(super) async fn in_turn(
    stage: &Stage<'_>,
    steps: &[Step],
    stores: &[Placement<'_>],
) -> Result<Vec<(usize, Step)>, Error> {
    let mut turns = Vec::new();
    for (index, step) in steps.iter().enumerate() {
        let Some(placeholder) = step.placeholder() else {
            turns.push((index, step.clone()));
            continue;
        };
        for target in targets(stage, placeholder, stores).await? {
            let mut turn = step.clone();
            if let Some(targets) = turn.faults[0].value.fault.pods_mut() {
                *targets = target.into();
            }
            turns.push((index, turn));
        }
    }
    Ok(turns)
}

async fn targets(stage: &Stage<'_>, placeholder: &Target, stores: &[Placement<'_>]) -> Result<Vec<Target>, Error> {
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

/// The primaries first, and then as the seed chooses. A workload whose roles are not known has no primary.
async fn order(stage: &Stage<'_>, name: &str) -> Result<Vec<Victim>, Error> {
    let ctx = stage.ctx;
    let workload = victims::workload(ctx, name)?;
    let primaries = victims::primaries(stage, &workload).await.unwrap_or_default();
    let pods = victims::members(ctx, &workload).into_iter().flat_map(|member| victims::pods(ctx, &member));
    let mut pods: Vec<(usize, Victim)> = pods.enumerate().collect();
    if pods.is_empty() {
        return Err(Error::harness(format!("{name} has no pod")));
    }
    pods.sort_by_key(|(place, it)| (!primaries.contains(&it.pod.name_any()), ctx.seed.derive(&place.to_string()).0));
    Ok(pods.into_iter().map(|(_, victim)| victim).collect())
}
