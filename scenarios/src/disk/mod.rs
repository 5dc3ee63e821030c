//! `disk.full`: the volumes of a workload are full, then have room again. Writes must fail with an error,
//! nothing that was acknowledged may be lost, and the workload must serve again by itself.

mod writes;

use crate::clients::{Load, now_us};
use crate::dependency::calls;
use crate::experiment::{self, Clients, Experiment, Faults, Observed, Stage};
use gauntlet_chaos::full_volume::VolumesFull;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_core::contract::Deployment;
use gauntlet_core::error::WithContext;
use gauntlet_core::expectation::OUTLASTS_FULL_VOLUME;
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::{Error, Finding, Info, Situation, Subject, check_kinds, findings};
use gauntlet_engine::{Plan, Scenario, ScenarioContext};
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::Api;
use std::collections::BTreeMap;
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

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        if deployment.stores().all(|store| store.is_cache()) && deployment.records().next().is_none() {
            return Err(NothingWrites.into());
        }
        Ok(vec![Plan::new(run).judges(calls::promises(deployment, OUTLASTS_FULL_VOLUME))])
    }
}

async fn run(ctx: &ScenarioContext) -> Result<(), Error> {
    let mut steps = Vec::new();
    // Records may be kept on any volume.
    let has_records = ctx.deployment().records().next().is_some();
    for workload in ctx.workloads.iter().filter(|it| it.is_serving() && (has_records || is_store(ctx, it))) {
        let volumes = volumes(ctx, workload).await?;
        steps.extend((!volumes.is_empty()).then(|| (workload.clone(), VolumesFull { volumes })));
    }
    if steps.is_empty() {
        ctx.inapplicable(NothingWrites);
        return Ok(());
    }
    experiment::run(ctx, Full { steps }).await
}

fn is_store(ctx: &ScenarioContext, workload: &WorkloadRef) -> bool {
    ctx.deployment().stores().any(|store| !store.is_cache() && store.workload.value == workload.name)
}

/// The provisioned volumes of all pods of a workload, by their claims. Replicas fill up together.
async fn volumes(ctx: &ScenarioContext, workload: &WorkloadRef) -> Result<BTreeMap<String, String>, Error> {
    let snapshot = ctx.view().snapshot();
    let mounted = workload.pods(&snapshot).filter_map(|pod| pod.spec.as_ref()?.volumes.as_ref()).flatten();
    let claims: Vec<String> =
        mounted.filter_map(|it| Some(it.persistent_volume_claim.as_ref()?.claim_name.clone())).collect();
    let api = Api::<PersistentVolumeClaim>::namespaced(ctx.access().client.clone(), &workload.namespace);
    let mut volumes = BTreeMap::new();
    for name in claims {
        let claim = api.get(&name).await.with_context(|| format!("cannot read the claim {name}"))?;
        // The name that provisioners give; a volume of the manifests is a folder of its node.
        let provisioned = format!("pvc-{}", claim.metadata.uid.unwrap_or_default());
        volumes.extend(
            claim.spec.and_then(|spec| spec.volume_name).filter(|it| *it == provisioned).map(|volume| (name, volume)),
        );
    }
    Ok(volumes)
}

struct Full {
    steps: Vec<(WorkloadRef, VolumesFull)>,
}

fn situation(workload: &WorkloadRef) -> Situation {
    let volumes = format!("the volumes of {}", workload.name);
    Situation::described("volumes-full", format!("while {volumes} are full"), format!("after {volumes} were full"))
}

impl Experiment for Full {
    type Seen = ();

    fn clients(&self) -> Clients {
        Clients::All(Load::every_ms(20))
    }

    async fn prepare(&mut self, _: &Stage<'_>) -> Result<usize, Error> {
        Ok(self.steps.len())
    }

    async fn faults(&mut self, _: &Stage<'_>, step: usize) -> Result<Faults, Error> {
        Ok(experiment::faults([self.steps[step].1.clone()]))
    }

    fn situation(&self, step: usize) -> Situation {
        situation(&self.steps[step].0)
    }

    async fn observe(&mut self, on: &Stage<'_>, step: usize) -> Result<(), Error> {
        let ctx = on.ctx;
        let workload = &self.steps[step].0;
        let since_us = now_us();
        // The clients of other stores say nothing of this one.
        let is_other =
            |name: &str| ctx.deployment().store(name).is_some_and(|store| store.workload.value != workload.name);
        let failures = async || {
            let histories = on.peek().await?;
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
        Ok(())
    }

    async fn recover(&mut self, on: &mut Stage<'_>, step: usize, _: &Observed<()>) -> Result<bool, Error> {
        // The back-off of a server that exits grows with the fault.
        let within = on.ctx.deployment().contract.steady_state.within.0 + FAIL_WITHIN;
        on.check_recovery(OUTLASTS_FULL_VOLUME.id, &situation(&self.steps[step].0), within).await
    }
}
