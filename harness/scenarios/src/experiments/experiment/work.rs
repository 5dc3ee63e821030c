//! Does the [`Work`] that follows the injection of some faults.

use crate::backups::job_end::await_end;
use crate::clients::SERVED;
use crate::experiments::drain::exhaustion::exhaust_pdbs;
use crate::experiments::eviction::{DRAIN_COMPLETES, empty_node, spare_node};
use crate::experiments::experiment::running::RunningExperiment;
use crate::experiments::experiment::stage::Stage;
use crate::experiments::replacement::immutable;
use gauntlet_checks::disruption::EVICTED_PODS_RETURN;
use gauntlet_checks::experiment::releases::NEEDS_NO_SPARE_NODE;
use gauntlet_checks::experiment::terms::{MEMBER_DOWN, Terms};
use gauntlet_checks::kinds::MANIFESTS_ACCEPTED;
use gauntlet_cluster::nodes::{self, DrainOutcome};
use gauntlet_faults::kind::Work;
use gauntlet_findings::Error;
use gauntlet_findings::built_in_check::RESTARTS;
use gauntlet_model::Situation;
use gauntlet_recording::{Check, Subject};

/// Evicts the pods of the drained nodes until a PDB refuses an eviction.
pub(super) async fn until_refused(work: &Work, experiment: &RunningExperiment<'_>, terms: &Terms) -> Result<(), Error> {
    let Work::Evictions(nodes) = work else { return Ok(()) };
    let ctx = experiment.ctx;
    for node in nodes {
        experiment.recorder.evicting(Situation::NodeDrained(node.clone()));
        let drained = nodes::empty(ctx.access(), ctx.view(), node, terms.drains_within, |_| true, ctx.progress());
        ctx.note(match drained.await? {
            DrainOutcome::Empty(_) => format!("no PDB has held the drain of {node}"),
            DrainOutcome::Late { left } => format!("the drain of {node} waits: {left}"),
        });
    }
    Ok(())
}

/// Does the work to its end, and returns `false` if a check fails. Results count for the same promise as `steady`,
/// the step's steady-state check.
pub(super) async fn complete(work: Work, stage: Stage<'_>, terms: &Terms, steady: &Check) -> Result<bool, Error> {
    let experiment = stage.experiment;
    let ctx = experiment.ctx;
    match work {
        Work::Evictions(nodes) => {
            for node in &nodes {
                if !drain(experiment, terms, node).await? {
                    return Ok(false);
                }
            }
        }
        Work::Exhaustion => return exhaust(experiment).await,
        Work::Release => return ctx.check_release(ctx.deployed_release(), steady).await,
        Work::Upgrade => return Box::pin(upgrade(stage, steady)).await,
        Work::Job { namespace, name } => {
            let within = ctx.overlay_contract().contract.steady_state.within.0;
            ctx.note(match await_end(ctx, &namespace, &name, within).await {
                Ok(end) => format!("the job {name} has {}", if end.succeeded { "succeeded" } else { "failed" }),
                Err(error) => error.message,
            });
        }
    }
    Ok(true)
}

/// Waits until the next release is up, and returns whether it is.
async fn upgrade(stage: Stage<'_>, steady: &Check) -> Result<bool, Error> {
    let ctx = stage.experiment.ctx;
    let previous = ctx.deployed_objects().to_vec();
    ctx.adopt_next_release()?;
    let before = ctx.view().snapshot();
    let is_up = ctx.check_release(ctx.next_release()?, steady).await?;
    stage.observe(|observed| observed.is_release_up = is_up);
    for (workload, finding) in spare_node::rollouts(ctx, &before) {
        ctx.record(ctx.check(NEEDS_NO_SPARE_NODE, RESTARTS.id).about(Subject::workload(workload)).warning(finding));
    }
    let accepted = steady.named(MANIFESTS_ACCEPTED);
    if is_up {
        ctx.check_step(&accepted, Ok(()));
        stage.experiment.fleet.await_services(SERVED).await?;
    } else {
        immutable::report(ctx, &accepted, &previous).await?;
    }
    Ok(is_up)
}

async fn drain(experiment: &RunningExperiment<'_>, terms: &Terms, node: &str) -> Result<bool, Error> {
    let RunningExperiment { ctx, recorder, .. } = experiment;
    let lost_before = recorder.lost_quorum();
    recorder.evicting(Situation::NodeDrained(node.to_owned()));
    let check = ctx.check(DRAIN_COMPLETES, &terms.promise);
    let check = if terms.situation == MEMBER_DOWN { check.when(MEMBER_DOWN) } else { check };
    let is_empty = empty_node(ctx, node, terms.drains_within, &check).await?;
    if let Some(lost) = recorder.lost_quorum().filter(|lost| Some(lost) != lost_before.as_ref()) {
        ctx.suspect(lost);
    }
    Ok(is_empty)
}

/// Evicts pods until every PDB refuses, and returns whether the evicted pods have come back. Unlike other faults, this
/// one needs no proof of its effect: the API's answers show that the pods were evicted.
async fn exhaust(experiment: &RunningExperiment<'_>) -> Result<bool, Error> {
    Box::pin(exhaust_pdbs(experiment.ctx, &experiment.floors, &experiment.recorder)).await?;
    let mut returns = experiment.ctx.results();
    returns.retain(|result| result.check.is(EVICTED_PODS_RETURN));
    if !returns.is_empty() && experiment.control.is_clean() {
        experiment.ctx.without_fault();
    }
    Ok(!returns.iter().any(|result| result.is_failed()))
}
