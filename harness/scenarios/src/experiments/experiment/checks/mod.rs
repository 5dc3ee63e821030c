//! The checks that an experiment file can name, grouped by the kind of fault. Each check is one function that follows
//! the [moments](super::moments) of its step or experiment. The checks of stores and of lost nodes are in the sibling
//! modules `store` and `nodes`.

mod api;
mod autoscalers;
pub mod certificates;
pub(crate) mod disk;
mod dns;
pub mod drains;
pub mod helm;
pub(crate) mod outages;
pub mod power_loss;
pub(crate) mod pvcs;
pub(crate) mod reapply;
mod rollouts;
pub(crate) mod slow;
pub mod termination;
mod upgrade;
pub(crate) mod workers;
pub mod zones;

use super::moments::{Moments, Running};
use super::running::RunningExperiment;
use super::turn::Turn;
use crate::clients::StatedLimits;
use crate::experiments::schedule::{ExperimentCheck, Precondition, Schedule, Step, StepCheck};
use futures::FutureExt;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::Error;

/// Runs the preconditions that need neither clients nor a store, and returns whether the faults can follow.
pub(super) async fn before(ctx: &ScenarioContext, entry: &Schedule) -> Result<bool, Error> {
    for check in &entry.before {
        let is_met = match check.value {
            Precondition::ReleaseAccepted => upgrade::release_accepted(ctx, &entry.promise).await?,
            Precondition::SpreadOverZones => zones::spread_over_zones(ctx).await?,
            Precondition::HelmTestsPass => helm::tests_pass(ctx).await?,
            _ => true,
        };
        if !is_met {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Runs the check that must wait until the clients have stopped.
pub(super) async fn after(ctx: &ScenarioContext, entry: &Schedule) -> Result<(), Error> {
    if entry.has(ExperimentCheck::HelmUninstalls) { helm::uninstalls(ctx).await } else { Ok(()) }
}

/// Starts a check that lasts for the whole experiment. `hit` has the names of the workloads that the steps target.
pub(super) fn of_experiment<'a>(
    check: ExperimentCheck,
    experiment: &'a RunningExperiment<'_>,
    hit: &'a [&str],
    moments: Moments<'a>,
) -> Running<'a> {
    let ctx = experiment.ctx;
    match check {
        ExperimentCheck::QuorumKept => drains::quorum_kept(experiment, moments).boxed(),
        ExperimentCheck::DrainObjective => drains::requests_not_interrupted(experiment, moments).boxed(),
        ExperimentCheck::QuorumDuringRollout => rollouts::quorum_during_rollout(ctx, hit, moments).boxed(),
        ExperimentCheck::NeedsNoSpareNode => rollouts::needs_no_spare_node(ctx, moments).boxed(),
        ExperimentCheck::GracefulShutdown => termination::graceful_shutdown(ctx, moments).boxed(),
        ExperimentCheck::PvcUsed => pvcs::pvc_used(ctx, moments).boxed(),
        ExperimentCheck::DataKept => reapply::data_kept(ctx, moments).boxed(),
        // This check runs in `after`.
        ExperimentCheck::HelmUninstalls => async { Ok(()) }.boxed(),
    }
}

pub(super) fn of_step<'a>(check: StepCheck, turn: &'a Turn<'_>, moments: Moments<'a>) -> Running<'a> {
    match check {
        StepCheck::SyncedWritesKept => power_loss::synced_writes_kept(turn, moments).boxed(),
        StepCheck::InterruptedRunsRepeated => workers::interrupted_runs_repeated(turn, moments).boxed(),
        StepCheck::JobsDone => api::jobs_done(turn, moments).boxed(),
        StepCheck::ControllersCatchUp => api::controllers_catch_up(turn, moments).boxed(),
        StepCheck::NewPodsStart => dns::new_pods_start(turn, moments).boxed(),
        StepCheck::StoresHaveOnePrimary => dns::stores_have_one_primary(turn, moments).boxed(),
        StepCheck::CallerNotRestarted => outages::caller_not_restarted(turn, moments).boxed(),
        StepCheck::SpeedReturns => slow::speed_returns(turn, moments).boxed(),
        StepCheck::RequestsEnd => slow::requests_end(turn, moments).boxed(),
        StepCheck::WritesFailWithError => disk::writes_fail_with_error(turn, moments).boxed(),
        StepCheck::RollbackPossible => rollouts::rollback_possible(turn, moments).boxed(),
        StepCheck::NothingChanges => reapply::nothing_changes(turn, moments).boxed(),
        StepCheck::ReleaseStarts => reapply::release_starts(turn, moments).boxed(),
        StepCheck::ReleaseInEffect => upgrade::release_in_effect(turn, moments).boxed(),
        StepCheck::NewCertificateServed => certificates::new_certificate_served(turn, moments).boxed(),
        StepCheck::ScalesOut => autoscalers::scales_out(turn, moments).boxed(),
        StepCheck::ScalesIn => autoscalers::scales_in(turn, moments).boxed(),
        StepCheck::Thresholds => autoscalers::keeps_thresholds(turn, moments).boxed(),
        // The checks of a store or of lost nodes share their samples, and run together.
        _ => async { Ok(()) }.boxed(),
    }
}

/// The limits for clients that the checks of a step impose, in addition to the judge's own limits.
pub(super) fn limits(ctx: &ScenarioContext, step: &Step, promise: &str) -> Vec<StatedLimits> {
    let of_check = |check: StepCheck| match check {
        StepCheck::JobsDone => api::limits(ctx),
        StepCheck::NewCertificateServed => certificates::limits(ctx, promise),
        _ => vec![],
    };
    step.checks.iter().flat_map(|check| of_check(check.value)).collect()
}
