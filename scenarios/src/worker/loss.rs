//! `worker.loss`: the workers that process clients' jobs are killed under load, several times. No job may be lost,
//! finish twice or be rerun needlessly, and the history must show that a run was interrupted and repeated.

use crate::clients::{Fleet, Load, start_load};
use gauntlet_chaos::hold::HoldContainer;
use gauntlet_cluster::ready::{is_ready, pods_of};
use gauntlet_core::checks::kinds::STEADY_STATE;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::objective::Pipeline;
use gauntlet_core::contract::workload::WorkloadEntry;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::{Control, Error, Finding, Info, Situation, Subject, check_kinds, expectation, findings};
use gauntlet_engine::{Plan, Scenario, ScenarioContext, any_of};
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_histories::checkers::job_runs::InterruptedJobs;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;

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
        let load = Load::every_ms(20);
        let (control, mut fleet) = start_load(ctx, load).await?;
        let mut interrupted = InterruptedJobs::default();
        for series in 1..=SERIES {
            fleet.enter(WORKERS_KILLED);
            let (faults, is_steady) = kill_workers(ctx, pipeline, &control, &fleet).await?;
            let histories = fleet.finish_after_recovery(is_steady).await?;
            // Without these, the result is already inconclusive.
            let Some(faults) = faults else { return Ok(()) };
            let Some(history) = histories.get(client) else { return Ok(()) };
            if !interrupted.add_history(history, &faults, &pipeline.done_state) {
                ctx.record(check.not_judged(RunsNotReported));
                return Ok(());
            }
            if !is_steady || !interrupted.needs_more() || series == SERIES {
                break;
            }
            ctx.note("no run was interrupted and repeated so far: the workers are killed again");
            fleet = Fleet::start(ctx, &format!("fault-{}", series + 1), load).await?;
            fleet
                .await_service_of(|name| name == client, MIN_SUCCESSES, deployment.contract.steady_state.within.0)
                .await?;
            fleet.survey().await?;
        }
        ctx.record(check.with_outcome(interrupted.outcome(), JobsInterrupted { jobs: interrupted }));
        Ok(())
    }
}

fn promise<'a>(deployment: Deployment<'a>, pipeline: &'a Pipeline) -> &'a str {
    let of_objective = deployment.contract.objectives.jobs.as_ref().map(|jobs| &jobs.promise);
    of_objective.or(pipeline.promise.as_ref()).map_or(expectation::REPLACES.id, |promise| promise.as_str())
}

/// Runs one series of kills. Returns their windows, and whether the system recovered from each. The windows are unknown
/// after a kill without proof of its effect, which may still have interrupted jobs.
async fn kill_workers(
    ctx: &ScenarioContext,
    pipeline: &Pipeline,
    control: &Control,
    fleet: &Fleet<'_>,
) -> Result<(Option<Vec<TimeWindow>>, bool), Error> {
    let deployment = ctx.deployment();
    let workers: Vec<&WorkloadEntry> =
        pipeline.workers.iter().filter_map(|it| deployment.workload(it.as_str())).collect();
    let within = deployment.contract.steady_state.within.0;
    let mut faults = vec![];
    for _ in 0..LOSSES {
        let snapshot = ctx.view().snapshot();
        let victims = workers.iter().flat_map(|workload| {
            let pods = pods_of(workload, &snapshot).into_iter().filter(|pod| is_ready(pod));
            pods.filter_map(|pod| kill(workload, &pod)).collect::<Vec<HoldContainer>>()
        });
        let killed = ctx.with_faults(victims.collect(), control, async { Ok(()) }).await?;
        let Some(killed) = killed else { return Ok((None, false)) };
        faults.push(TimeWindow { from_us: killed.injected_us, to_us: killed.healed_us });
        let check = ctx.check(STEADY_STATE, expectation::REPLACES.id).when(WORKERS_KILLED);
        if !ctx.check_steady_state(&check, within).await {
            return Ok((Some(faults), false));
        }
        if !fleet.progress_of(|client| client == pipeline.name.value, MIN_SUCCESSES, within).await? {
            ctx.suspect("too few jobs are accepted: the workers are not killed again");
            break;
        }
    }
    Ok((Some(faults), true))
}

/// Kills the container of a pod that does the work.
fn kill(workload: &WorkloadEntry, pod: &Pod) -> Option<HoldContainer> {
    let first = || Some(pod.spec.as_ref()?.containers.first()?.name.clone());
    let container = workload.container.clone().or_else(first)?;
    Some(HoldContainer::new(workload.namespace.as_str(), pod.name_any(), container))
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
