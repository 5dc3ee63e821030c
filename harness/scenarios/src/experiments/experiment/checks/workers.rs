//! The check of workers that are killed while they process the jobs of clients.

use crate::experiments::experiment::moments::{Moments, Stop};
use crate::experiments::experiment::turn::Turn;
use gauntlet_checks::interrupted_jobs::{INTERRUPTED_RUNS_REPEATED, InterruptedRuns};
use gauntlet_findings::findings;
use gauntlet_model::contract::objective::Pipeline;
use gauntlet_recording::Subject;

findings! {
    NoWorkerHit = "no-worker-hit" => "the fault hits none of the `workers` of a pipeline";
}

/// The minimum number of kills. Jobs are short, so a single kill interrupts few of them.
const FEWEST_KILLS: u8 = 3;

/// How many client operations must succeed after a kill, so that the workers are busy with jobs again before the next
/// kill.
const MIN_SUCCESSES: u64 = 50;

/// Checks that an interrupted job is run again. The step is repeated until a kill has interrupted a job.
pub async fn interrupted_runs_repeated(turn: &Turn<'_>, moments: Moments<'_>) -> Result<(), Stop> {
    let ctx = turn.experiment.ctx;
    let workloads = turn.workloads()?;
    let is_hit = |name: &str| workloads.iter().any(|workload| workload.name == name);
    let pipelines: Vec<&Pipeline> = ctx
        .overlay_contract()
        .pipelines()
        .filter(|pipeline| pipeline.workers.iter().any(|name| is_hit(name)))
        .collect();
    if pipelines.is_empty() {
        ctx.record(turn.check(INTERRUPTED_RUNS_REPEATED).inconclusive(NoWorkerHit));
    }
    let has_recovered = moments.recovered().await?;
    let inputs: Vec<InterruptedRuns> = pipelines.into_iter().map(|pipeline| kills_so_far(turn, pipeline)).collect();
    if has_recovered && !turn.is_last_attempt() {
        let is_client = |client: &str| inputs.iter().any(|input| input.client == client);
        turn.experiment.fleet.await_service_of(is_client, MIN_SUCCESSES, turn.settings.recovers_within).await?;
        let histories = turn.experiment.fleet.peek().await?;
        let mut jobs = inputs.iter().filter_map(|input| input.jobs(histories.get(input.client.as_str())));
        if turn.attempt < FEWEST_KILLS || jobs.any(|jobs| jobs.repeated + jobs.skipped == 0) {
            moments.ask_again();
            return Ok(());
        }
    }
    for input in inputs {
        turn.experiment.judge_later(move |ctx, histories| drop(histories.check(ctx, input)));
    }
    Ok(())
}

/// Collects all kills of the pipeline's workers so far.
fn kills_so_far(turn: &Turn<'_>, pipeline: &Pipeline) -> InterruptedRuns {
    let ctx = turn.experiment.ctx;
    let of_objective = ctx.overlay_contract().contract.objectives.jobs.as_ref().map(|jobs| &jobs.promise);
    let promise = of_objective.or(pipeline.promise.as_ref()).map_or(&turn.settings.promise, |promise| promise);
    InterruptedRuns {
        check: ctx.check(INTERRUPTED_RUNS_REPEATED, promise).about(Subject::client(pipeline.name.as_str())),
        client: pipeline.name.value.clone(),
        kills: turn.experiment.faults(),
        done_state: pipeline.done_state.clone(),
    }
}
