//! `disk.full`: the volumes of a workload are full, then have room again. Writes must fail with an error,
//! nothing that was acknowledged may be lost, and the workload must serve again by itself.

mod writes;

use crate::calls;
use crate::clients::{Load, now_us};
use crate::driver::survey::may_appear;
use crate::experiment::faults::volumes;
use crate::experiment::victims::name_of;
use crate::experiment::{Experiment, Observer, Stage, Terms};
use crate::schedule::{Fault, Step, Target};
use async_trait::async_trait;
use gauntlet_chaos::full_volume::VolumesFull;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_core::contract::Deployment;
use gauntlet_core::expectation::OUTLASTS_FULL_VOLUME;
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::{Error, Finding, Info, Situation, Subject, check_kinds, findings};
use gauntlet_engine::{Plan, Scenario, ScenarioContext};
use std::time::Duration;
use writes::Failures;

check_kinds! {
    WRITES_FAIL = "writes-fail-with-error", "writes fail with an error{during}", "writes hang{during}: {finding}";
}

findings! {
    NothingWrites = "nothing-writes" => "no client writes to a workload that has a volume claim";
    NoWriteFailed = "no-write-failed" => "no write failed, so none may have needed more room";
    WritesFailed { errors: usize, timeouts: usize, example: Option<String> } = "writes-failed"
        => format!(
            "{errors} got an error, {timeouts} no answer in time{}",
            example.as_ref().map_or(String::new(), |it| format!(": {it}"))
        );
}

/// Stores write into room that they have reserved before they need more.
const FAIL_WITHIN: Duration = Duration::from_secs(45);

/// How many errors show that writes fail.
const ERRORS: usize = 10;

pub struct DiskFull;

impl Scenario for DiskFull {
    fn info(&self) -> Info {
        Info {
            name: "disk.full",
            summary: "a store's volume is full, then has room: writes fail with an error, nothing is lost, \
                      and it serves again",
            needs: &[VolumesFull::NEEDS],
            cluster: ClusterNeed::SeparateVolumes,
            needs_contract: false,
            takes_long: true,
            is_optional: true,
            ..Info::USUAL
        }
    }

    fn awaits_answers(&self, deployment: Deployment<'_>) -> bool {
        may_appear(deployment)
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        if deployment.stores().all(|store| store.is_cache()) && deployment.records().next().is_none() {
            return Err(NothingWrites.into());
        }
        Ok(vec![Plan::new(run).judges(calls::promises(deployment, OUTLASTS_FULL_VOLUME))])
    }
}

async fn run(ctx: &ScenarioContext) -> Result<(), Error> {
    let mut workloads = Vec::new();
    // Records may be kept on any volume.
    let has_records = ctx.deployment().records().next().is_some();
    for workload in ctx.workloads.iter().filter(|it| it.is_serving() && (has_records || is_store(ctx, it))) {
        if !volumes::provisioned(ctx, workload).await?.is_empty() {
            workloads.push(workload.clone());
        }
    }
    if workloads.is_empty() {
        ctx.inapplicable(NothingWrites);
        return Ok(());
    }
    let fill = |workload: &WorkloadRef| Fault::FillVolumesOf(Target::All(name_of(ctx, workload)).into());
    let steps: Vec<Step> = workloads.iter().map(|it| Step::new([fill(it)])).collect();
    let experiment = Experiment::new(OUTLASTS_FULL_VOLUME.id, situation(&workloads[0]), steps);
    experiment.with_load(Load::every_ms(20)).run(ctx, &mut Full { workloads }).await
}

fn is_store(ctx: &ScenarioContext, workload: &WorkloadRef) -> bool {
    ctx.deployment().stores().any(|store| !store.is_cache() && store.runs_in(&workload.name))
}

struct Full {
    /// One for each step.
    workloads: Vec<WorkloadRef>,
}

fn situation(workload: &WorkloadRef) -> Situation {
    let volumes = format!("the volumes of {}", workload.name);
    Situation::described("volumes-full", format!("while {volumes} are full"), format!("after {volumes} were full"))
}

#[async_trait]
impl Observer for Full {
    async fn before(&mut self, _: &Stage<'_>, step: usize, terms: &mut Terms) -> Result<bool, Error> {
        terms.situation = situation(&self.workloads[step]);
        Ok(true)
    }

    async fn during(&mut self, stage: &Stage<'_>, step: usize) -> Result<bool, Error> {
        let ctx = stage.ctx;
        let workload = &self.workloads[step];
        let since_us = now_us();
        // The clients of other stores say nothing of this one.
        let is_other = |name: &str| ctx.deployment().store(name).is_some_and(|store| !store.runs_in(&workload.name));
        let failures = async || {
            let histories = stage.fleet.peek().await?;
            Ok::<_, Error>(Failures::from_histories(
                histories.iter().filter(|(name, _)| !is_other(name)).map(|(_, it)| it),
                since_us,
            ))
        };
        let look = async || match failures().await {
            Ok(failures) if failures.errors < ERRORS => Err(format!("{} errors", failures.errors)),
            _ => Ok(()),
        };
        // Whatever has failed by then is judged.
        let _ = ctx.poll_until("writes to fail", FAIL_WITHIN, look).await;
        let Failures { errors, timeouts, example } = failures().await?;
        let check = ctx
            .check(WRITES_FAIL, OUTLASTS_FULL_VOLUME.id)
            .about(Subject::workload(&workload.name))
            .when(situation(workload));
        ctx.record(match (errors, timeouts) {
            (0, 0) if is_store(ctx, workload) => check.unknown(NoWriteFailed),
            (0, 0) => check.not_judged(NoWriteFailed),
            _ if errors < ERRORS && timeouts > errors => check.broken(WritesFailed { errors, timeouts, example }),
            _ => check.held(WritesFailed { errors, timeouts, example }),
        });
        Ok(true)
    }
}
