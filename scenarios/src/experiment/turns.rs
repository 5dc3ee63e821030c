//! Repeats a step whose target is `each` pod of a workload.

use super::stage::Stage;
use super::victims::{self, Victim};
use crate::schedule::{Step, Target};
use gauntlet_core::Error;
use kube::ResourceExt;

/// The steps to take, each with the index of the written step that it stands for.
///
/// # Errors
/// A step names a workload that the deployment lacks, or that has no pod.
pub(super) async fn in_turn(stage: &Stage<'_>, steps: &[Step]) -> Result<Vec<(usize, Step)>, Error> {
    let mut turns = Vec::new();
    for (index, step) in steps.iter().enumerate() {
        let Some(workload) = step.repeated_for() else {
            turns.push((index, step.clone()));
            continue;
        };
        for victim in order(stage, workload).await? {
            let mut turn = step.clone();
            let target = Target::Pod(format!("{}/{}", victim.workload.namespace, victim.pod.name_any()));
            if let Some(targets) = turn.faults[0].value.fault.pods_mut() {
                *targets = target.into();
            }
            turns.push((index, turn));
        }
    }
    Ok(turns)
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
