//! Decides whether a built-in experiment applies to a deployment, and which promises it tests in addition to those in
//! the index.

use crate::experiments::certificate::section::Renewal;
use crate::experiments::drain::floor;
use crate::experiments::experiment::placeholders::NoWorkersPromised;
use crate::experiments::long_running_pods::has_long_running_pods;
use crate::experiments::replacement::helm::NoChart;
use crate::experiments::schedule::{Placeholder, Schedule, WorkloadSet};
use crate::experiments::{autoscaler, calls};
use gauntlet_checks::experiment::quorums;
use gauntlet_faults::Fault;
use gauntlet_faults::kinds::fill_volumes::NothingWrites;
use gauntlet_findings::{Finding, built_in_check, findings};
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::reference::Ref;
use gauntlet_model::contract::store::Store;
use gauntlet_model::contract::workload::WorkloadKind;
use gauntlet_stores::driver;

findings! {
    NoQuorumToKeep = "no-quorum-to-keep" => "it has no quorum and no PDB";
    NoDurableStore = "no-durable-store" => "this overlay has no store that has to write to disk";
    NoDeployment = "no-deployment" => "no workload is a Deployment";
    NoReplicatedWorkload = "no-replicated-workload" => "no workload has several replicas";
}

/// The ids of the promises, or why the scenario is skipped.
type Promises<'a> = Result<Vec<&'a str>, Finding>;

fn ids<'a>(promises: impl IntoIterator<Item = &'a Ref>) -> Vec<&'a str> {
    promises.into_iter().map(|promise| promise.as_str()).collect()
}

/// The ids of the promises that the experiment tests. They are determined by the first fault and the placeholder of the
/// experiment's first step.
pub fn of<'a>(deployment: OverlayContract<'a>, entry: &Schedule) -> Promises<'a> {
    let Some(step) = entry.steps.first() else { return Ok(vec![]) };
    let of_records = || calls::of_records(deployment);
    match (&step.faults[0].fault, step.placeholder()) {
        (Fault::Calls(_), _) => calls::may_have_dependencies(deployment, &entry.promise).map(|()| of_records()),
        (Fault::DnsOutage, _) => has_long_running_pods(deployment).map(|()| of_records()),
        (Fault::CpuLoad(_), _) => autoscaler::promises(deployment, built_in_check::SCALES, "scaleUp"),
        (Fault::ModerateCpuLoad(_), _) => autoscaler::promises(deployment, built_in_check::SCALES_DOWN, "scaleDown"),
        (Fault::RenewCertificate(_), _) => Ok(ids(deployment.entries::<Renewal>().map(|entry| &entry.promise))),
        (Fault::FillVolumesOf(_), _) => has_writers(deployment).map(|()| of_records()),
        _ if entry.uses_helm() => {
            if deployment.overlay.has_chart {
                Ok(vec![])
            } else {
                Err(NoChart.into())
            }
        }
        (Fault::ExhaustPdbs, _) => of_quorums(deployment),
        (Fault::BadRelease(_), _) => {
            deployment.workloads().find(|workload| workload.kind == WorkloadKind::Deployment).ok_or(NoDeployment)?;
            Ok(vec![])
        }
        (_, Some(Placeholder::Workloads(WorkloadSet::DurableStores))) => of_durable_stores(deployment),
        (_, Some(Placeholder::Workloads(WorkloadSet::Workers))) => of_workers(deployment),
        (_, Some(Placeholder::BusiestZone)) => of_zones(deployment),
        (Fault::Restart(_), _) => of_rollouts(deployment),
        _ => has_long_running_pods(deployment).map(|()| vec![]),
    }
}

fn of_rollouts(deployment: OverlayContract<'_>) -> Promises<'_> {
    has_long_running_pods(deployment)?;
    let quorums = deployment.quorums().filter(|quorum| quorum.during_rollouts).map(|quorum| &quorum.promise);
    let rollouts = deployment.endpoints().flat_map(|endpoint| &endpoint.rollouts).map(|rollouts| &rollouts.promise);
    Ok(ids(quorums.chain(rollouts)))
}

fn of_quorums(deployment: OverlayContract<'_>) -> Promises<'_> {
    has_long_running_pods(deployment)?;
    let has_quorum = deployment.quorums().next().is_some() || !floor::stores(deployment).is_empty();
    let has_pdb = deployment.pdbs().next().is_some() || deployment.contract.has_pdbs;
    if !has_quorum && !has_pdb {
        return Err(NoQuorumToKeep.into());
    }
    let objective = quorums::objective(deployment).map(|drain| &drain.promise);
    Ok(ids(deployment.quorums().map(|quorum| &quorum.promise).chain(objective)))
}

fn of_durable_stores(deployment: OverlayContract<'_>) -> Promises<'_> {
    let on_disk = || deployment.listed_stores().filter(|store| driver::for_store(store).synced_within().is_some());
    on_disk().next().ok_or(NoDurableStore)?;
    Ok(ids(on_disk().filter_map(Store::durability)))
}

fn of_workers(deployment: OverlayContract<'_>) -> Promises<'_> {
    let pipelines = || deployment.pipelines().filter(|pipeline| !pipeline.workers.is_empty());
    pipelines().next().ok_or(NoWorkersPromised)?;
    let objective = deployment.contract.objectives.jobs.as_ref().map(|jobs| &jobs.promise);
    Ok(ids(pipelines().flat_map(|pipeline| &pipeline.promise).chain(objective)))
}

fn has_writers(deployment: OverlayContract<'_>) -> Result<(), Finding> {
    let has_one = deployment.stores().any(|store| !store.is_cache()) || deployment.records().next().is_some();
    if has_one { Ok(()) } else { Err(NothingWrites.into()) }
}

fn of_zones(deployment: OverlayContract<'_>) -> Promises<'_> {
    let mut serving = deployment.workloads().filter(|workload| workload.kind.is_serving());
    serving.find(|workload| deployment.replicas(workload) > 1).ok_or(NoReplicatedWorkload)?;
    let quorums = deployment.quorums().filter(|quorum| quorum.after_zone_loss).map(|quorum| &quorum.promise);
    Ok(ids(quorums))
}
