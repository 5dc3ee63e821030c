//! Does the [`Work`] that follows the injection of some faults.

use crate::backups::job_end::await_end;
use crate::experiments::drain::exhaustion::exhaust_pdbs;
use crate::experiments::eviction::{DRAIN_COMPLETES, empty_node, spare_node};
use crate::experiments::experiment::running::RunningExperiment;
use crate::experiments::experiment::step_settings::{MEMBER_DOWN, StepSettings};
use crate::experiments::fault::Work;
use gauntlet_checks::disruption::EVICTED_PODS_RETURN;
use gauntlet_cluster::nodes::{self, DrainOutcome};
use gauntlet_findings::Error;
use gauntlet_model::Situation;
use gauntlet_recording::Check;

impl Work {
    /// Evicts the pods of the drained nodes until a PDB refuses an eviction.
    pub(super) async fn until_refused(
        &self,
        experiment: &RunningExperiment<'_>,
        settings: &StepSettings,
    ) -> Result<(), Error> {
        let Self::Evictions(nodes) = self else { return Ok(()) };
        let ctx = experiment.ctx;
        for node in nodes {
            experiment.quorums.began(Situation::NodeDrained(node.clone()));
            let drained =
                nodes::empty(ctx.access(), ctx.view(), node, settings.drains_within, |_| true, ctx.progress());
            ctx.note(match drained.await? {
                DrainOutcome::Empty(_) => format!("no PDB has held the drain of {node}"),
                DrainOutcome::Late { left } => format!("the drain of {node} waits: {left}"),
            });
        }
        Ok(())
    }

    /// Does the work to its end, and returns `false` if a check fails. Results count for the same promise as `steady`,
    /// the step's steady-state check.
    pub(super) async fn complete(
        self,
        experiment: &RunningExperiment<'_>,
        settings: &StepSettings,
        steady: &Check,
    ) -> Result<bool, Error> {
        let ctx = experiment.ctx;
        match self {
            Self::Evictions(nodes) => {
                for node in &nodes {
                    if !drain(experiment, settings, node).await? {
                        return Ok(false);
                    }
                }
            }
            Self::Exhaustion => return exhaust(experiment).await,
            Self::Release => return ctx.check_release(ctx.deployed_release(), steady).await,
            Self::Upgrade => {
                ctx.adopt_next_release()?;
                let before = ctx.view().snapshot();
                let is_up = ctx.check_release(ctx.next_release()?, steady).await?;
                spare_node::check_rollouts(ctx, &before);
                return Ok(is_up);
            }
            Self::Job { namespace, name } => {
                let within = ctx.overlay_contract().contract.steady_state.within.0;
                ctx.note(match await_end(ctx, &namespace, &name, within).await {
                    Ok(end) => format!("the job {name} has {}", if end.succeeded { "succeeded" } else { "failed" }),
                    Err(error) => error.message,
                });
            }
        }
        Ok(true)
    }
}

async fn drain(experiment: &RunningExperiment<'_>, settings: &StepSettings, node: &str) -> Result<bool, Error> {
    let RunningExperiment { ctx, quorums, .. } = experiment;
    let lost_before = quorums.lost_quorum();
    quorums.began(Situation::NodeDrained(node.to_owned()));
    let check = ctx.check(DRAIN_COMPLETES, &settings.promise);
    let check = if settings.situation == MEMBER_DOWN { check.when(MEMBER_DOWN) } else { check };
    let is_empty = empty_node(ctx, node, settings.drains_within, &check).await?;
    if let Some(lost) = quorums.lost_quorum().filter(|lost| Some(lost) != lost_before.as_ref()) {
        ctx.suspect(lost);
    }
    Ok(is_empty)
}

/// Evicts pods until every PDB refuses, and returns whether the evicted pods have come back. Unlike other faults, this
/// one needs no proof of its effect: the API's answers show that the pods were evicted.
async fn exhaust(experiment: &RunningExperiment<'_>) -> Result<bool, Error> {
    Box::pin(exhaust_pdbs(experiment.ctx, &experiment.quorums)).await?;
    let mut returns = experiment.ctx.results();
    returns.retain(|result| result.check.is(EVICTED_PODS_RETURN));
    if !returns.is_empty() && experiment.control.is_clean() {
        experiment.ctx.without_fault();
    }
    Ok(!returns.iter().any(|result| result.is_failed()))
}
