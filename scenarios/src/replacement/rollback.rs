//! `release.rollback`: bad releases are rolled out and rolled back in turn: three whose pods do not start, one that
//! starts, and one whose database migration fails halfway. Quorums that the contract promises during rollouts must stay ready.

use super::database_migration::release_name;
use super::{SERVED, SERVED_WITHIN, keeping_quorums};
use crate::workload::{Fleet, Writers, checks, now_us, start_asking};
use gauntlet_chaos::database_migration::{DatabaseMigration, FailingMigration};
use gauntlet_chaos::release::{Defect, FailingRelease, Release};
use gauntlet_chaos::rollout_history;
use gauntlet_cluster::startup::Workload;
use gauntlet_core::checkers::TimeWindow;
use gauntlet_core::checks::kinds::STEADY_STATE;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::workload::WorkloadKind;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::finding::AsExpected;
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::{Control, Error, Finding, Info, Situation, Subject, check_kinds, expectation, findings};
use gauntlet_engine::{Scenario, ScenarioContext};
use k8s_openapi::api::apps::v1;
use kube::ResourceExt;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

check_kinds! {
    ROLLBACK_POSSIBLE = "rollback-possible", "a bad release of {subject} can be rolled back";
}

findings! {
    NoDeployment = "no-deployment" => "it has no Deployment";
    NoRollingDeployment = "no-rolling-deployment" => "no Deployment keeps old pods while a release starts";
}

/// How long a Service with several pods may be unavailable. The old pods keep running, so this only allows for a busy
/// machine.
const LIMIT: Duration = checks::SHORTEST_LIMIT;

pub struct ReleaseRollback;

impl Scenario for ReleaseRollback {
    fn info(&self) -> Info {
        Info {
            name: "release.rollback",
            summary: "a release does not start: the old pods go on serving, and a rollback restores everything without loss",
            needs: &[],
            cluster: ClusterNeed::Shared,
            deadline: HumanDuration::from_secs(1800),
        }
    }

    fn applies(&self, deployment: Deployment<'_>) -> Result<(), Finding> {
        let mut workloads = deployment.workloads();
        let has_one = workloads.any(|workload| workload.kind == WorkloadKind::Deployment);
        has_one.then_some(()).ok_or(Finding::from(NoDeployment))
    }

    fn needs_contract(&self) -> bool {
        false
    }

    fn takes_long(&self) -> bool {
        true
    }

    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let snapshot = ctx.view().snapshot();
        let is_of_system = |deployment: &v1::Deployment| {
            let (namespace, name) = (deployment.namespace().unwrap_or_default(), deployment.name_any());
            // An operator would undo the release by itself.
            deployment.owner_references().is_empty()
                && ctx.workloads.contains(&Workload::new("Deployment", namespace, name))
        };
        let deployments = snapshot.deployments.iter().filter(|deployment| is_of_system(deployment));
        let (released, others): (Vec<_>, Vec<_>) = deployments.partition(|deployment| keeps_old_pods(deployment));
        for other in others {
            ctx.note(format!("Deployment {} is left as it is: a release of it stops its only pod", other.name_any()));
        }
        if released.is_empty() {
            ctx.inapplicable(NoRollingDeployment);
            return Ok(());
        }
        let names: Vec<String> = released.iter().map(|deployment| deployment.name_any()).collect();
        keeping_quorums(ctx, &names, release_each_defect(ctx, &released)).await
    }
}

/// Rolls out a release with each defect in turn and rolls it back, under load.
async fn release_each_defect(ctx: &ScenarioContext, released: &[&Arc<v1::Deployment>]) -> Result<(), Error> {
    let others = OnceLock::new();
    let Some((ctx, control, fleet)) = start_asking(ctx, &others).await? else { return Ok(()) };
    let (control, writers) = Writers::start(ctx, &others, control).await?;
    let from_us = now_us();
    let (mut is_steady, mut goes_on) = (None, true);
    for defect in Defect::ALL {
        let releases: Vec<Release> = released.iter().filter_map(|it| Release::of(it, defect)).collect();
        if defect == Defect::Image && is_refused(ctx, &releases).await? {
            continue;
        }
        let observe = async {
            // The release fails at once: with fewer answers, one failed request would be more than a percent.
            fleet.await_service(2 * SERVED, SERVED_WITHIN).await?;
            roll_back(ctx, releases.iter().map(|it| (it.namespace.as_str(), it.deployment.as_str())).collect()).await
        };
        let observed = ctx.with_fault(FailingRelease::new(defect, releases.clone()), &control, observe).await?;
        if observed.is_some() {
            is_steady = Some(check_restored(ctx).await);
        }
        goes_on = observed.is_some() && is_steady == Some(true);
        if !goes_on {
            break;
        }
    }
    if goes_on && release_failing_migrations(ctx, released, &control, &fleet).await? {
        is_steady = Some(check_restored(ctx).await);
    }
    let window = TimeWindow { from_us, to_us: now_us() };
    let histories = fleet.finish_after_recovery(is_steady == Some(true)).await?;
    if is_steady.is_some() {
        checks::services_served(ctx, &histories, &Situation::ReleaseFailed, window, LIMIT);
    }
    Writers::conclude(writers, is_steady).await
}

/// Rolls out migrations that fail halfway, and undoes them: a Deployment is rolled back, and a Job is deleted. Returns
/// whether there were any, and they failed.
async fn release_failing_migrations(
    ctx: &ScenarioContext,
    released: &[&Arc<v1::Deployment>],
    control: &Control,
    fleet: &Fleet<'_>,
) -> Result<bool, Error> {
    let is_released = |(namespace, name): (&str, &str)| {
        released.iter().any(|it| it.name_any() == name && it.namespace().as_deref() == Some(namespace))
    };
    let mut faults = FailingMigration::all(ctx.deployed_objects(), &ctx.run, &release_name(ctx));
    faults.retain(|fault| deployment_of(fault.migration()).is_none_or(is_released));
    if faults.is_empty() {
        return Ok(false);
    }
    let migrations: Vec<DatabaseMigration> = faults.iter().map(|fault| fault.migration().clone()).collect();
    let deployments = migrations.iter().filter_map(deployment_of).collect();
    let observe = async {
        fleet.await_service(2 * SERVED, SERVED_WITHIN).await?;
        roll_back(ctx, deployments).await
    };
    Ok(ctx.with_faults(faults, control, observe).await?.is_some())
}

/// The namespace and name of the Deployment whose init container migrates.
fn deployment_of(migration: &DatabaseMigration) -> Option<(&str, &str)> {
    match migration {
        DatabaseMigration::InitContainer { namespace, deployment, .. } => Some((namespace, deployment)),
        DatabaseMigration::Job { .. } => None,
    }
}

/// Checks that the system is back in its steady state after a rollback.
async fn check_restored(ctx: &ScenarioContext) -> bool {
    let check = ctx.check(STEADY_STATE, expectation::ROLLS_BACK.id).when(Situation::ReleaseFailed);
    ctx.check_steady_state(&check, ctx.deployment().contract.steady_state.within.0).await
}

/// Whether admission refuses one of the releases, so that it cannot be rolled out. Notes the reason.
async fn is_refused(ctx: &ScenarioContext, releases: &[Release]) -> Result<bool, Error> {
    for release in releases {
        if let Some(message) = release.refusal(ctx.access()).await? {
            ctx.note(format!("no release with a bad image is tried, since the API refuses it: {message}"));
            return Ok(true);
        }
    }
    Ok(false)
}

/// Rolls back the Deployments with these namespaces and names as an operator would, and checks that each allows it.
async fn roll_back(ctx: &ScenarioContext, deployments: Vec<(&str, &str)>) -> Result<(), Error> {
    for (namespace, name) in deployments {
        let check = ctx.check(ROLLBACK_POSSIBLE, expectation::ROLLS_BACK.id);
        let check = check.about(Subject::workload(name));
        ctx.record(match rollout_history::roll_back(ctx.access(), namespace, name).await? {
            None => check.held(AsExpected),
            Some(why) => check.broken(why),
        });
    }
    Ok(())
}

/// Whether the previous release's pods are expected to keep serving. A single replica with `Recreate` is exempt, since
/// two pods usually cannot share its volume; so is a Deployment owned by an operator, which would revert it.
fn keeps_old_pods(deployment: &v1::Deployment) -> bool {
    let Some(spec) = &deployment.spec else { return false };
    let recreates = spec.strategy.as_ref().is_some_and(|strategy| strategy.type_.as_deref() == Some("Recreate"));
    let replicas = spec.replicas.unwrap_or(1);
    let is_rolled = spec.paused != Some(true) && deployment.owner_references().is_empty();
    is_rolled && replicas > 0 && (replicas > 1 || !recreates)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn single_replica_with_recreate_is_skipped() {
        for (replicas, strategy, paused, expected) in [
            (1, "RollingUpdate", false, true),
            (1, "Recreate", false, false),
            // Several replicas exist so that one stays available.
            (3, "Recreate", false, true),
            (3, "RollingUpdate", true, false),
            (0, "RollingUpdate", false, false),
        ] {
            let spec = json!({"replicas": replicas, "strategy": {"type": strategy}, "paused": paused, "selector": {},
                "template": {}});
            let deployment = serde_json::from_value(json!({"spec": spec})).unwrap();
            assert_eq!(keeps_old_pods(&deployment), expected, "{replicas} {strategy} {paused}");
        }
    }
}
