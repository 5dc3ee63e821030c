//! `release.migrate`: the deployment replaces another overlay by the steps in the contract, keeping the data of that
//! overlay's stores.

use super::moved_data::MovedData;
use super::old_pods::{self, SERVED_BY_RELEASE};
use async_trait::async_trait;
use gauntlet_backups::steps::{Procedure, StepFailed};
use gauntlet_chaos::fault::FaultContext;
use gauntlet_chaos::replace::{NothingToHeal, PodsGone};
use gauntlet_chaos::upgrade::WorkloadsUpgraded;
use gauntlet_chaos::{Disturbance, Fault};
use gauntlet_clients::{Load, SERVED, start_all};
use gauntlet_cluster::startup::{WorkloadRef, workloads};
use gauntlet_core::checks::kinds::STEADY_STATE;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::migration::Migration;
use gauntlet_core::contract::store::RestoreStep;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::finding::AsExpected;
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::{Check, Error, Finding, Info, Proof, Situation, check_kinds, findings};
use gauntlet_engine::release::Release;
use gauntlet_engine::{Plan, Scenario, ScenarioContext};
use kube::ResourceExt;
use std::collections::BTreeSet;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

check_kinds! {
    DATA_MIGRATED = "data-migrated", "the new {subject} has everything that the old one held",
        "the new {subject} differs from the old one: {finding}";
    MIGRATION_WORKS = "migration-works", "every step of the migration works", "the migration failed: {finding}";
}

findings! {
    NoMigrationFrom { overlay: String } = "no-migration-from"
        => format!("the contract has no `migrations` from `{overlay}` to this overlay");
    NoMigrationsPromised = "no-migrations-promised" => "the contract has no `migrations` to this overlay";
}

/// Successful operations of pipeline clients that show that jobs are being processed.
const MIN_SUCCESSES: u64 = 20;

const MIN_SUCCESSES_WITHIN: Duration = Duration::from_secs(60);

pub struct ReleaseMigrate;

impl Scenario for ReleaseMigrate {
    fn info(&self) -> Info {
        Info {
            name: "release.migrate",
            summary: "the old overlay is replaced by the documented steps: its data is migrated, \
                      none of its pods still serves",
            cluster: ClusterNeed::PreviousRelease,
            deadline: HumanDuration::from_secs(2400),
            migrates: true,
            expected: HumanDuration::from_secs(240),
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        deployment.migrations().next().ok_or(NoMigrationsPromised)?;
        Ok(vec![Plan::new(|ctx| self.run(ctx)).judges(deployment.migrations().map(|migration| &migration.promise))])
    }
}

impl ReleaseMigrate {
    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let release = ctx.next_release()?.clone();
        let before = ctx.before_release();
        let Some(migration) = migration(before.deployment(), ctx.deployment()) else {
            let overlay = before.deployment().overlay_name.to_owned();
            ctx.inapplicable(NoMigrationFrom { overlay });
            return Ok(());
        };
        ctx.prepare_release(&release).await?;
        let Some((control, fleet)) = Box::pin(start_all(ctx, Load::every_ms(100), vec![])).await? else {
            return Ok(());
        };
        let data = MovedData::fill(&before, ctx.deployment()).await?;
        let check = |name| ctx.check(name, migration.promise.as_str()).when(Situation::Upgraded);
        let steps = Steps::new(ctx, migration, &release);
        let ended = steps.ended.clone();
        fleet.enter(Situation::Upgraded, vec![]);
        let observe = async {
            let is_steady =
                matches!(ended.get(), Some(Ok(()))) && ctx.check_release(&release, &check(STEADY_STATE)).await?;
            if is_steady {
                fleet.await_services(SERVED).await?;
                fleet.await_writers(MIN_SUCCESSES, MIN_SUCCESSES_WITHIN).await?;
                data.check(ctx, &check(DATA_MIGRATED)).await?;
            }
            Ok(is_steady)
        };
        let observed = ctx.with_fault(steps, &control, observe).await?;
        if let Some(ended) = ended.get() {
            ctx.record(match ended {
                Ok(()) => check(MIGRATION_WORKS).held(AsExpected),
                Err(finding) => check(MIGRATION_WORKS).broken(finding.clone()),
            });
        }
        let is_steady = observed.as_ref().is_some_and(|it| it.seen);
        fleet.finish_after_recovery(is_steady).await?;
        if observed.is_some() {
            ctx.record(served_by_release(ctx, before.deployment(), &release, &check(SERVED_BY_RELEASE)));
        }
        Ok(())
    }
}

/// The documented migration from one overlay to another of the same contract.
fn migration<'a>(before: Deployment<'_>, after: Deployment<'a>) -> Option<&'a Migration> {
    let is_same = before.contract.name.value == after.contract.name.value;
    after.migrations().find(|migration| is_same && migration.from.value == before.overlay_name)
}

/// The overlay to deploy first for a scenario that starts from a previous release: a migration's source overlay, or the
/// deployment's own for an upgrade.
pub fn overlay_before<'a>(scenario: &str, deployment: Deployment<'a>) -> &'a str {
    let migration = deployment.migrations().next().filter(|_| scenario == ReleaseMigrate.info().name);
    migration.map_or(deployment.overlay_name, |migration| migration.from.as_str())
}

/// Checks that no pod of a workload that only the old overlay has still backs a Service.
fn served_by_release(
    ctx: &ScenarioContext,
    before: Deployment<'_>,
    release: &Release,
    check: &Check,
) -> gauntlet_core::CheckResult {
    let mut old = workloads(ctx.deployed_objects());
    let new = workloads(&release.objects);
    old.retain(|old| must_be_removed(before, ctx.deployment(), old, &new));
    old_pods::judge(check, &old, &release.objects, &ctx.view().snapshot())
}

/// Whether a workload of the old overlay must be removed. One that the contract lists only there must be, even if the
/// new manifests include it by mistake.
fn must_be_removed(before: Deployment<'_>, after: Deployment<'_>, old: &WorkloadRef, new: &[WorkloadRef]) -> bool {
    match (before.workload(&old.name), after.workload(&old.name)) {
        (Some(_), None) => true,
        (_, Some(_)) => false,
        (None, None) => !new.contains(old),
    }
}

/// The migration steps as a fault. There is nothing to heal: the cluster is deleted afterwards.
struct Steps<'a> {
    procedure: Procedure<'a>,
    steps: &'a [RestoreStep],
    workloads: Vec<String>,
    /// Uids of the pods that ran before.
    pods: BTreeSet<String>,
    /// The result of the steps.
    ended: Arc<OnceLock<Result<(), Finding>>>,
}

impl<'a> Steps<'a> {
    fn new(ctx: &'a ScenarioContext, migration: &'a Migration, release: &Release) -> Self {
        let snapshot = ctx.view().snapshot();
        let pods = ctx.workloads.iter().flat_map(|workload| workload.pods(&snapshot)).filter_map(|pod| pod.uid());
        let name = "migration";
        let namespace = migration.namespace.as_str();
        let within = migration.within.0;
        Self {
            procedure: Procedure { ctx, name, namespace, within, time: "", part: "step" },
            steps: &migration.steps,
            workloads: release.workloads.iter().map(|workload| workload.name.clone()).collect(),
            pods: pods.collect(),
            ended: Arc::default(),
        }
    }
}

#[async_trait]
impl Fault for Steps<'_> {
    fn disturbance(&self) -> Arc<dyn Disturbance> {
        Arc::new(WorkloadsUpgraded { workloads: self.workloads.clone() })
    }

    async fn act(&mut self, _: &FaultContext) -> Result<(), Error> {
        let ended = self.procedure.take(self.steps).await?;
        // `act` runs only once.
        let _ = self.ended.set(ended);
        Ok(())
    }

    async fn took_effect(&self, fault_context: &FaultContext) -> Proof {
        if let Some(Err(_)) = self.ended.get() {
            return Proof::Shown(StepFailed.into());
        }
        let there: BTreeSet<String> = fault_context.view.snapshot().pods.iter().filter_map(|pod| pod.uid()).collect();
        match self.pods.difference(&there).count() {
            0 => Proof::Missing(PodsGone { gone: 0, of: self.pods.len() }.into()),
            gone => Proof::Shown(PodsGone { gone, of: self.pods.len() }.into()),
        }
    }

    async fn is_healed(&self, _: &FaultContext) -> Proof {
        Proof::Shown(NothingToHeal.into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::systems;

    #[test]
    fn workloads_only_in_the_old_overlay_must_be_removed() {
        let contract = systems::load("cordum").unwrap().contract;
        let before = contract.deployment(Some("base")).unwrap();
        let after = contract.deployment(None).unwrap();
        let deployment = |name: &str| WorkloadRef::new("Deployment", "cordum", name);
        // The manifests of production still have the old Redis.
        let new = [deployment("redis"), deployment("debug")];
        for (name, expected) in
            [("redis", true), ("nats", true), ("cordum-scheduler", false), ("debug", false), ("x", true)]
        {
            assert_eq!(must_be_removed(before, after, &deployment(name), &new), expected, "{name}");
        }
    }

    #[test]
    fn a_migration_starts_from_its_source_overlay() {
        let contract = systems::load("cordum").unwrap().contract;
        let after = contract.deployment(None).unwrap();
        assert_eq!(overlay_before("release.migrate", after), "base");
        assert_eq!(overlay_before("release.upgrade", after), "production");
        assert!(migration(contract.deployment(Some("base")).unwrap(), after).is_some());
        assert!(migration(contract.deployment(Some("local")).unwrap(), after).is_none());
    }
}
