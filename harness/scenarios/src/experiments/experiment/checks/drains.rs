//! The checks of evictions and drains.

use crate::experiments::drain::floor::QUORUM_KEPT;
use crate::experiments::experiment::moments::{Moments, Stop};
use crate::experiments::experiment::running::RunningExperiment;
use crate::experiments::experiment::step_settings::DRAINED;
use gauntlet_checks::input::Interruptions;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::objective::Drain;
use gauntlet_recording::{Subject, check_kinds};

check_kinds! {
    REQUESTS_NOT_INTERRUPTED = "requests-not-interrupted",
        "pods of {subject} finish in-flight requests before they terminate";
}

/// What the contract promises of drains in this overlay.
pub fn objective(deployment: OverlayContract<'_>) -> Option<&Drain> {
    deployment.contract.objectives.drain.as_ref().filter(|drain| deployment.is_promised(&drain.promise))
}

pub(super) async fn quorum_kept(experiment: &RunningExperiment<'_>, moments: Moments<'_>) -> Result<(), Stop> {
    experiment.quorums.beside(experiment.ctx.view(), moments.recovered()).await?;
    experiment.quorums.check(experiment.ctx, QUORUM_KEPT);
    Ok(())
}

/// Checks that drains do not interrupt requests. The objective's other limits are applied through each drain's step
/// settings.
pub(super) async fn requests_not_interrupted(
    experiment: &RunningExperiment<'_>,
    moments: Moments<'_>,
) -> Result<(), Stop> {
    let ctx = experiment.ctx;
    moments.recovered().await?;
    let Some((drain, window)) = objective(ctx.overlay_contract()).zip(experiment.fleet.window_of(&DRAINED)) else {
        return Ok(());
    };
    for allowed in &drain.unavailable_at_most {
        let Some(limit) = allowed.interrupted_at_most else { continue };
        let client = allowed.of.value.clone();
        let check = ctx.check(REQUESTS_NOT_INTERRUPTED, drain.promise.as_str()).about(Subject::client(&client));
        experiment.judge_later(move |ctx, histories| {
            if histories.get(&client).is_some() {
                histories.check(ctx, Interruptions { check, client, window, limit });
            }
        });
    }
    Ok(())
}
