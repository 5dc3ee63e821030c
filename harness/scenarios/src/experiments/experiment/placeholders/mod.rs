//! Expands a step with a placeholder into turns: copies of the step with real names. Workloads and other objects are
//! resolved before the clients start. Pods, nodes and calls are resolved when their step is due, since earlier steps
//! and the clients change them.
//!
//! - `workloads`, `pods`, `nodes`, `objects`, `dependencies`: the placeholders that stand for each of these

//! - `batches`: how many workloads lose pods at once

mod batches;
mod dependencies;
mod nodes;
mod objects;
mod pods;

mod workloads;

pub use workloads::NoWorkersPromised;

use super::running::RunningExperiment;
use crate::experiments::schedule::{Placeholder, Step};
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::Fault;
use gauntlet_faults::kinds::fail_migrations::failing_migrations;
use gauntlet_findings::{Error, Finding, findings};

findings! {
    NoMigration = "no-migration" => "no Job or init container migrates a database";
}

/// The steps that a written step expands to, or why the deployment has nothing for it. The list may be empty if results
/// or remarks already give the reason.
type Turns = Result<Vec<Step>, Finding>;

/// A step that is still to be taken.
#[derive(Clone)]
pub(super) struct Pending {
    /// The index of the written step.
    pub index: usize,
    /// The placeholder of the written step.
    pub placeholder: Option<Placeholder>,
    pub step: Step,
    /// The attempt of the step, counted from 1.
    pub attempt: u8,
}

/// Expands the placeholders that can be resolved before the clients start. If no step remains, the scenario is skipped.
pub(super) async fn at_start(ctx: &ScenarioContext, written: Vec<(usize, Step)>) -> Result<Vec<Pending>, Error> {
    ctx.view().complete().await;
    let mut pending = Vec::new();
    let mut reasons = Vec::new();
    let reapplies =
        written.iter().flat_map(|(_, step)| &step.faults).any(|timed| matches!(timed.fault, Fault::Reapply));
    for (index, step) in written {
        let placeholder = step.placeholder();
        match turns_at_start(ctx, &step, reapplies).await? {
            Ok(turns) => pending.extend(turns.into_iter().map(|step| Pending {
                index,
                placeholder: placeholder.clone(),
                step,
                attempt: 1,
            })),
            Err(why) => {
                ctx.note(format!("step {} is not taken: {why}", index + 1));
                reasons.push(why);
            }
        }
    }
    match reasons.into_iter().next() {
        _ if !pending.is_empty() => {}
        Some(why) => ctx.inapplicable(why),
        None => ctx.without_fault(),
    }
    Ok(pending)
}

async fn turns_at_start(ctx: &ScenarioContext, step: &Step, reapplies: bool) -> Result<Turns, Error> {
    let is_migration = !step.checks.is_empty()
        && step.faults.first().is_some_and(|timed| matches!(timed.fault, Fault::FailMigrations));
    Ok(match step.placeholder() {
        Some(Placeholder::Workloads(set)) => workloads::turns(ctx, step, set, reapplies).await?,
        Some(Placeholder::AllObjects) => {
            objects::faults(ctx, step).await?.map(|all| vec![step.with_faults_in_place(&all)])
        }
        Some(Placeholder::EachObject) => objects::faults(ctx, step)
            .await?
            .map(|all| all.chunks(1).map(|one| step.with_faults_in_place(one)).collect()),
        Some(Placeholder::Dependencies) => dependencies::may_have_any(ctx, step).await?.map(|()| vec![step.clone()]),
        None if is_migration && failing_migrations(ctx).is_empty() => Err(NoMigration.into()),
        _ => Ok(vec![step.clone()]),
    })
}

/// Expands a placeholder that [`at_start`] left unresolved. Called just before the step runs.
///
/// # Errors
/// The placeholder resolves to nothing, although the deployment has objects of that kind.
pub(super) async fn when_due(experiment: &RunningExperiment<'_>, pending: Pending) -> Result<Vec<Pending>, Error> {
    let step = &pending.step;
    let turns = match step.placeholder() {
        Some(Placeholder::EachPod(workload)) => pods::each(experiment, step, &workload).await?,
        Some(Placeholder::Replicas(set)) => pods::replicas(experiment.ctx, step, set).await?,
        Some(Placeholder::MemberAndNode) => nodes::beside_member(experiment, step).await?,
        Some(Placeholder::BusiestNode) => nodes::busiest(experiment.ctx, step).await?,
        Some(Placeholder::BusiestZone) => nodes::busiest_zone(experiment.ctx, step)?,
        Some(Placeholder::AllNodes) => vec![nodes::on(step, experiment.ctx.cluster().workers())],
        Some(Placeholder::EachNode) => nodes::each(step, experiment.ctx.cluster().workers().to_vec())?,
        Some(Placeholder::EachQuorumNode) => nodes::each(step, nodes::with_quorums(experiment))?,
        Some(Placeholder::Dependencies) => dependencies::groups(experiment.ctx, step).await?,
        other => return Err(Error::harness(format!("{other:?} was not replaced before the clients started"))),
    };
    Ok(turns.into_iter().map(|step| Pending { step, ..pending.clone() }).collect())
}
