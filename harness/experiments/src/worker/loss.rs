//! `worker.loss`: the workers that process clients' jobs are killed under load, several times. No job may be lost,
//! finish twice or be rerun needlessly, and the history must show that a run was interrupted and repeated.

use crate::clients::Load;
use crate::experiment::victims::name_in;
use crate::experiment::{Experiment, Observer, Stage, Terms};
use crate::schedule::{Fault, Step, Target};
use async_trait::async_trait;
use gauntlet_chaos::hold::HoldContainer;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::objective::Pipeline;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::{Error, Finding, Info, Situation, Subject, check_kinds, expectation, findings};
use gauntlet_engine::{Plan, Scenario, ScenarioContext, any_of};
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_histories::checkers::job_runs::InterruptedJobs;

/// Processes that do the work of clients were killed.
const WORKERS_KILLED: Situation =
    Situation::unplanned("workers-killed", "while workers are killed", "after the loss of workers");

check_kinds! {
    INTERRUPTED_RUNS_REPEATED = "interrupted-runs-repeated", "a run that a kill interrupts is repeated";
}

findings! {
    JobsInterrupted { jobs: gauntlet_histories::checkers::job_runs::InterruptedJobs } = "jobs-interrupted"
        => interrupted_jobs(jobs)
        => "{finding}";
    RunsNotReported = "runs-not-reported"
        => "the status of jobs has no `runs`, which would show that a kill interrupted one";
    NoWorkersPromised = "no-workers-promised" => "the contract names no workers that process clients' jobs";
}

/// Number of kills in a series. Jobs are short, so a single kill may not interrupt one.
const LOSSES: usize = 3;

/// The most series of kills. Only the history at the end of a series shows whether it interrupted a run.
const SERIES: usize = 3;

/// Successful operations per job client that show that processing has resumed.
const MIN_SUCCESSES: u64 = 50;

pub struct WorkerLoss;

impl Scenario for WorkerLoss {
    fn info(&self) -> Info {
        Info {
            name: "worker.loss",
            summary: "workers are killed under load: every accepted job finishes once, and is rerun only after a kill",
            needs: &[HoldContainer::NEEDS],
            // A real kubelet delays nine restarts by 20 minutes in all.
            deadline: HumanDuration::from_secs(2400),
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let plans = deployment.pipelines().filter(|pipeline| !pipeline.workers.is_empty()).map(|pipeline| {
            let plan = Plan::new(move |ctx| self.run(ctx, pipeline)).about(Subject::client(&pipeline.name.value));
            plan.judges(&pipeline.promise).judges(deployment.contract.objectives.jobs.iter().map(|jobs| &jobs.promise))
        });
        any_of(plans, NoWorkersPromised)
    }
}

impl WorkerLoss {
    async fn run(&self, ctx: &ScenarioContext, pipeline: &Pipeline) -> Result<(), Error> {
        let deployment = ctx.deployment();
        let client = pipeline.name.value.as_str();
        let promise = promise(deployment, pipeline);
        let check = ctx.check(INTERRUPTED_RUNS_REPEATED, promise).about(Subject::client(client));
        let experiment = Experiment::new(expectation::REPLACES.id, WORKERS_KILLED, vec![kill(ctx, pipeline); LOSSES]);
        let mut interrupted = InterruptedJobs::default();
        for series in 1..=SERIES {
            let Some(stage) = Stage::start_series(ctx, series, Load::every_ms(20), vec![]).await? else {
                return Ok(());
            };
            let record = experiment.run_on(stage, &mut Submissions(client)).await?;
            // Without these, the result is already inconclusive.
            let Some(history) = record.histories.get(client).filter(|_| !record.steps.is_empty()) else {
                return Ok(());
            };
            let kills: Vec<TimeWindow> =
                record.steps.iter().map(|it| TimeWindow { from_us: it.injected_us, to_us: it.healed_us }).collect();
            if !interrupted.add_history(history, &kills, &pipeline.done_state) {
                ctx.record(check.not_judged(RunsNotReported));
                return Ok(());
            }
            if !record.has_recovered || !interrupted.needs_more() || series == SERIES {
                break;
            }
            ctx.note("no run was interrupted and repeated so far: the workers are killed again");
        }
        ctx.record(check.with_outcome(interrupted.outcome(), JobsInterrupted { jobs: interrupted }));
        Ok(())
    }
}

fn promise<'a>(deployment: Deployment<'a>, pipeline: &'a Pipeline) -> &'a str {
    let of_objective = deployment.contract.objectives.jobs.as_ref().map(|jobs| &jobs.promise);
    of_objective.or(pipeline.promise.as_ref()).map_or(expectation::REPLACES.id, |promise| promise.as_str())
}

/// Kills the containers of all workers, which start again at once.
fn kill(ctx: &ScenarioContext, pipeline: &Pipeline) -> Step {
    let workers = pipeline.workers.iter().filter_map(|name| ctx.deployment().workload(name));
    Step::new([Fault::Hold(workers.map(|it| Target::All(name_in(ctx, &it.namespace, &it.name))).collect())])
}

/// Lets the client with this name submit jobs between two kills, so that the workers have some.
struct Submissions<'a>(&'a str);

#[async_trait]
impl Observer for Submissions<'_> {
    async fn before(&mut self, stage: &Stage<'_>, step: usize, _: &mut Terms) -> Result<bool, Error> {
        let within = stage.ctx.deployment().contract.steady_state.within.0;
        if step > 0 {
            stage.fleet.await_service_of(|client| client == self.0, MIN_SUCCESSES, within).await?;
        }
        Ok(true)
    }
}

fn interrupted_jobs(interrupted: &gauntlet_histories::checkers::job_runs::InterruptedJobs) -> String {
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
