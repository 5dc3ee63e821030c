//! The checks of an outage of the API server.

use crate::clients::{StatedLimits, checks};
use crate::experiments::experiment::moments::{Moments, Stop};
use crate::experiments::experiment::turn::Turn;
use gauntlet_cluster::ready::is_ready;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::{built_in_check, findings};
use gauntlet_model::contract::objective::Pipeline;

findings! {
    ReplacedBeforeOutage { workload: String } = "replaced-before-outage" => format!(
        "not tested whether controllers catch up once the API server is back: the deleted pod of {workload} was \
         replaced before the API server went down"
    );
}

/// The share of jobs that may be late or fail: the deleted pod may have been working on some.
const INTERRUPTED_JOBS_PERCENT: u64 = 5;

/// The limits that require each pipeline to keep accepting jobs.
pub fn limits(ctx: &ScenarioContext) -> Vec<StatedLimits> {
    let limit = |pipeline: &Pipeline| {
        let promise = pipeline.promise.as_ref().map_or(built_in_check::ANSWERS.id, |promise| promise.as_str());
        StatedLimits::unavailability(&pipeline.name, promise, pipeline.done_within.0.max(checks::SHORTEST_LIMIT))
    };
    ctx.overlay_contract().pipelines().map(limit).collect()
}

pub async fn jobs_done(turn: &Turn<'_>, moments: Moments<'_>) -> Result<(), Stop> {
    moments.healed().await?;
    let situation = turn.settings.situation.clone();
    turn.experiment
        .judge_later(move |ctx, histories| checks::jobs_done(ctx, histories, &situation, INTERRUPTED_JOBS_PERCENT));
    Ok(())
}

/// Adds a remark for each workload whose killed pod was replaced before the outage. The steady-state check shows that
/// controllers catch up only if a pod was still missing.
pub async fn controllers_catch_up(turn: &Turn<'_>, moments: Moments<'_>) -> Result<(), Stop> {
    let workloads = turn.workloads()?;
    moments.injected().await?;
    // The API server is down, so the cached view still shows the state from just before the outage.
    let snapshot = turn.experiment.ctx.view().snapshot();
    let is_complete = |workload: &WorkloadRef| {
        let ready = workload.pods(&snapshot).filter(|pod| is_ready(pod)).count();
        workload.counts(&snapshot).is_some_and(|(_, wanted)| i32::try_from(ready).is_ok_and(|ready| ready >= wanted))
    };
    for workload in workloads.into_iter().filter(is_complete) {
        turn.experiment.ctx.remark(ReplacedBeforeOutage { workload: workload.name });
    }
    Ok(())
}
