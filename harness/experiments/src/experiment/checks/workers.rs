//! The check of workers that are killed while they process the jobs of clients.

use crate::experiment::moments::{Moments, Stop};
use crate::experiment::turn::Turn;
use gauntlet_core::contract::objective::Pipeline;
use gauntlet_core::{Subject, check_kinds, findings};
use gauntlet_engine::ScenarioContext;
use gauntlet_histories::checkers::job_runs::InterruptedJobs;
use gauntlet_histories::history::History;

check_kinds! {
    INTERRUPTED_RUNS_REPEATED = "interrupted-runs-repeated", "a run that a kill interrupts is repeated";
}

findings! {
    JobsInterrupted { jobs: InterruptedJobs } = "jobs-interrupted"
        => interrupted_jobs(jobs)
        => "{finding}";
    RunsNotReported = "runs-not-reported"
        => "the status of jobs has no `runs`, which would show that a kill interrupted one";
}

/// Jobs are short, so that a single kill meets few of them.
const FEWEST_KILLS: u8 = 3;

/// Successful operations of the client after a kill, so that the workers have jobs again.
const MIN_SUCCESSES: u64 = 50;

/// Asks for further kills until one has interrupted a run, which was then repeated.
pub async fn interrupted_runs_repeated(turn: &Turn<'_>, moments: Moments<'_>) -> Result<(), Stop> {
    let ctx = turn.stage.ctx;
    let workloads = turn.workloads()?;
    let is_hit = |name: &str| workloads.iter().any(|workload| workload.name == name);
    let pipelines: Vec<&Pipeline> =
        ctx.deployment().pipelines().filter(|pipeline| pipeline.workers.iter().any(|name| is_hit(name))).collect();
    if moments.recovered().await? && !turn.is_last_attempt() {
        let is_client = |client: &str| pipelines.iter().any(|pipeline| pipeline.name.value == client);
        turn.stage.fleet.await_service_of(is_client, MIN_SUCCESSES, turn.terms.recovers_within).await?;
        let histories = turn.stage.fleet.peek().await?;
        let needs_more = |pipeline: &&Pipeline| {
            let jobs = histories.get(pipeline.name.as_str()).and_then(|history| interrupted(ctx, pipeline, history));
            jobs.is_some_and(|jobs| jobs.repeated + jobs.skipped == 0)
        };
        if turn.attempt < FEWEST_KILLS || pipelines.iter().any(needs_more) {
            moments.ask_again();
            return Ok(());
        }
    }
    let of_objective = ctx.deployment().contract.objectives.jobs.as_ref().map(|jobs| &jobs.promise);
    for pipeline in pipelines.into_iter().cloned() {
        let promise = of_objective.or(pipeline.promise.as_ref()).map_or(&turn.terms.promise, |promise| promise);
        let check = ctx.check(INTERRUPTED_RUNS_REPEATED, promise).about(Subject::client(pipeline.name.as_str()));
        turn.stage.judge_later(move |ctx, histories| {
            ctx.record(match histories.get(&pipeline.name).and_then(|history| interrupted(ctx, &pipeline, history)) {
                Some(jobs) => check.with_outcome(jobs.outcome(), JobsInterrupted { jobs }),
                None => check.not_judged(RunsNotReported),
            });
        });
    }
    Ok(())
}

/// The jobs that the faults so far have interrupted. `None` if the system does not report runs.
fn interrupted(ctx: &ScenarioContext, pipeline: &Pipeline, history: &History) -> Option<InterruptedJobs> {
    let kills: Vec<_> = ctx.fault_intervals().iter().map(|fault| fault.window).collect();
    let mut jobs = InterruptedJobs::default();
    jobs.add_history(history, &kills, &pipeline.done_state).then_some(jobs)
}

fn interrupted_jobs(interrupted: &InterruptedJobs) -> String {
    let groups = [
        (interrupted.repeated, "ran again"),
        (interrupted.failed, "failed without another run"),
        (interrupted.skipped, "reported success without another run"),
        (interrupted.unfinished, "did not finish"),
    ];
    let parts: Vec<String> = groups.iter().filter(|(n, _)| *n > 0).map(|(n, what)| format!("{n} {what}")).collect();
    if parts.is_empty() {
        return "no kill interrupted a run".to_owned();
    }
    format!("of the jobs that a kill interrupted, {}", parts.join(", "))
}
