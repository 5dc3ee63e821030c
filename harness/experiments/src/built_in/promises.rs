//! Whether a deployment has anything for a built-in experiment, and which of its promises that judges.

use crate::calls;
use crate::certificate::section::Renewal;
use crate::drain::floor;
use crate::experiment::checks::drains;
use crate::experiment::placeholders::{NoWorkersPromised, NothingWrites};
use crate::lasting_pods::has_lasting_pods;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::reference::Ref;
use gauntlet_core::contract::store::Store;
use gauntlet_core::contract::workload::WorkloadKind;
use gauntlet_core::expectation::{self, Expectation};
use gauntlet_core::{Finding, findings};
use gauntlet_stores::driver;

findings! {
    NoQuorumToKeep = "no-quorum-to-keep" => "it has no quorum and no disruption budget";
    NoDurableStore = "no-durable-store" => "this overlay has no store that has to write to disk";
    NoDeployment = "no-deployment" => "it has no Deployment";
    NoReplicatedWorkload = "no-replicated-workload" => "no workload has several replicas";
}

/// The ids of the promises, or why the scenario is skipped.
pub type Promises<'a> = Result<Vec<&'a str>, Finding>;

fn ids<'a>(promises: impl IntoIterator<Item = &'a Ref>) -> Vec<&'a str> {
    promises.into_iter().map(|promise| promise.as_str()).collect()
}

/// Those that list one of these expectations.
pub fn listing<'a>(deployment: Deployment<'a>, expectations: &[Expectation]) -> Promises<'a> {
    has_lasting_pods(deployment).map(|()| deployment.promises_of(expectations))
}

pub fn of_calls(deployment: Deployment<'_>, expectation: Expectation) -> Promises<'_> {
    calls::may_have_dependencies(deployment, expectation).map(|()| calls::promises(deployment, expectation))
}

pub fn dns_outage(deployment: Deployment<'_>) -> Promises<'_> {
    has_lasting_pods(deployment).map(|()| calls::promises(deployment, expectation::OUTLASTS_DNS))
}

pub fn release_restart(deployment: Deployment<'_>) -> Promises<'_> {
    let listed = listing(deployment, &[expectation::RESTARTS, expectation::SERVES, expectation::STOPS])?;
    let quorums = deployment.quorums().filter(|quorum| quorum.during_rollouts).map(|quorum| &quorum.promise);
    let rollouts = deployment.endpoints().flat_map(|endpoint| &endpoint.rollouts).map(|rollouts| &rollouts.promise);
    Ok([listed, ids(quorums.chain(rollouts))].concat())
}

pub fn release_rollback(deployment: Deployment<'_>) -> Promises<'_> {
    deployment.workloads().find(|workload| workload.kind == WorkloadKind::Deployment).ok_or(NoDeployment)?;
    listing(deployment, &[expectation::ROLLS_BACK])
}

pub fn drain_quorum(deployment: Deployment<'_>) -> Promises<'_> {
    has_lasting_pods(deployment)?;
    let has_quorum = deployment.quorums().next().is_some() || !floor::stores(deployment).is_empty();
    let has_budget = deployment.budgets().next().is_some() || deployment.contract.has_budgets;
    if !has_quorum && !has_budget {
        return Err(NoQuorumToKeep.into());
    }
    let objective = drains::objective(deployment).map(|drain| &drain.promise);
    Ok(ids(deployment.quorums().map(|quorum| &quorum.promise).chain(objective)))
}

pub fn store_power_loss(deployment: Deployment<'_>) -> Promises<'_> {
    let on_disk = || deployment.listed_stores().filter(|store| driver::for_store(store).synced_within().is_some());
    on_disk().next().ok_or(NoDurableStore)?;
    Ok(ids(on_disk().filter_map(Store::durability)))
}

pub fn worker_loss(deployment: Deployment<'_>) -> Promises<'_> {
    let pipelines = || deployment.pipelines().filter(|pipeline| !pipeline.workers.is_empty());
    pipelines().next().ok_or(NoWorkersPromised)?;
    let objective = deployment.contract.objectives.jobs.as_ref().map(|jobs| &jobs.promise);
    Ok(ids(pipelines().flat_map(|pipeline| &pipeline.promise).chain(objective)))
}

pub fn certificate_renewal(deployment: Deployment<'_>) -> Promises<'_> {
    let of_procedures = ids(deployment.entries::<Renewal>().map(|entry| &entry.promise));
    Ok(if of_procedures.is_empty() {
        deployment.promises_of(&[expectation::RENEWS_CERTIFICATES])
    } else {
        of_procedures
    })
}

pub fn disk_full(deployment: Deployment<'_>) -> Promises<'_> {
    if deployment.stores().all(|store| store.is_cache()) && deployment.records().next().is_none() {
        return Err(NothingWrites.into());
    }
    Ok(calls::promises(deployment, expectation::OUTLASTS_FULL_VOLUME))
}

pub fn zone_loss(deployment: Deployment<'_>) -> Promises<'_> {
    let mut serving = deployment.workloads().filter(|workload| workload.kind.is_serving());
    serving.find(|workload| deployment.replicas(workload) > 1).ok_or(NoReplicatedWorkload)?;
    let quorums = deployment.quorums().filter(|quorum| quorum.after_zone_loss).map(|quorum| &quorum.promise);
    Ok([ids(quorums), deployment.promises_of(&[expectation::SPREADS])].concat())
}
