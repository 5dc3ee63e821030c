//! The check of workers that are killed while they process the jobs of clients.

use crate::experiments::experiment::moments::{Moments, Stop};
use crate::experiments::experiment::turn::Turn;
use gauntlet_findings::findings;
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_histories::checkers::job_runs::InterruptedJobs;
use gauntlet_histories::history::History;
use gauntlet_model::contract::objective::Pipeline;
use gauntlet_recording::{Check, CheckResult, Subject, check_kinds};
use serde::{Deserialize, Serialize};

check_kinds! {
    INTERRUPTED_RUNS_REPEATED = "interrupted-runs-repeated", "a job is run again after its worker is killed";
}

findings! {
    JobsInterrupted { jobs: InterruptedJobs } = "jobs-interrupted"
        => interrupted_jobs(jobs)
        => "{finding}";
    NoWorkerHit = "no-worker-hit" => "the fault hits none of the `workers` of a pipeline";
    RunsNotReported = "runs-not-reported"
        => "the status of jobs has no `runs`, which would show that a kill interrupted one";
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
    let inputs: Vec<InterruptedRuns> =
        pipelines.into_iter().map(|pipeline| InterruptedRuns::new(turn, pipeline)).collect();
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

#[derive(Serialize, Deserialize)]
pub struct InterruptedRuns {
    check: Check,
    pub client: String,
    kills: Vec<TimeWindow>,
    done_state: String,
}

impl InterruptedRuns {
    /// Collects all kills of the pipeline's workers so far.
    fn new(turn: &Turn<'_>, pipeline: &Pipeline) -> Self {
        let ctx = turn.experiment.ctx;
        let of_objective = ctx.overlay_contract().contract.objectives.jobs.as_ref().map(|jobs| &jobs.promise);
        let promise = of_objective.or(pipeline.promise.as_ref()).map_or(&turn.settings.promise, |promise| promise);
        Self {
            check: ctx.check(INTERRUPTED_RUNS_REPEATED, promise).about(Subject::client(pipeline.name.as_str())),
            client: pipeline.name.value.clone(),
            kills: turn.experiment.faults(),
            done_state: pipeline.done_state.clone(),
        }
    }

    /// `None` if the system does not report runs.
    fn jobs(&self, history: Option<&History>) -> Option<InterruptedJobs> {
        let mut jobs = InterruptedJobs::default();
        jobs.add_history(history?, &self.kills, &self.done_state).then_some(jobs)
    }

    pub fn check(&self, history: Option<&History>) -> CheckResult {
        match self.jobs(history) {
            Some(jobs) => self.check.with_outcome(jobs.outcome(), JobsInterrupted { jobs }),
            None => self.check.skipped(RunsNotReported),
        }
    }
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
