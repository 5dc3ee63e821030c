//! The steps of the contract by which the deployment replaces another overlay.

use async_trait::async_trait;
use gauntlet_backups::steps::{Procedure, StepFailed};
use gauntlet_chaos::fault::FaultContext;
use gauntlet_chaos::replace::{NothingToHeal, PodsGone};
use gauntlet_chaos::upgrade::WorkloadsUpgraded;
use gauntlet_chaos::{Disturbance, Fault};
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::migration::Migration;
use gauntlet_core::{Error, Finding, Info, Outcome, Proof, Situation, check_kinds, findings};
use gauntlet_engine::ScenarioContext;
use kube::ResourceExt;
use std::collections::BTreeSet;
use std::sync::Arc;

check_kinds! {
    MIGRATION_WORKS = "migration-works", "every step of the migration works", "the migration failed: {finding}";
}

findings! {
    pub NoMigrationFrom { overlay: String } = "no-migration-from"
        => format!("the contract has no `migrations` from `{overlay}` to this overlay");
}

/// The documented migration from the previous release.
///
/// # Errors
/// The contract has none.
pub fn documented(ctx: &ScenarioContext) -> Result<&Migration, NoMigrationFrom> {
    let before = ctx.before_release();
    let overlay = before.deployment().overlay_name.to_owned();
    migration(before.deployment(), ctx.deployment()).ok_or(NoMigrationFrom { overlay })
}

/// Whether a step of the migration has failed.
pub fn has_failed(ctx: &ScenarioContext) -> bool {
    ctx.results().iter().any(|result| result.check.is(MIGRATION_WORKS) && result.seen_outcome() != Outcome::Held)
}

/// The documented migration from one overlay to another of the same contract.
fn migration<'a>(before: Deployment<'_>, after: Deployment<'a>) -> Option<&'a Migration> {
    let is_same = before.contract.name.value == after.contract.name.value;
    after.migrations().find(|migration| is_same && migration.from.value == before.overlay_name)
}

/// The overlay to deploy first for a scenario that starts from a previous release: a migration's source overlay, or the
/// deployment's own for an upgrade.
pub fn overlay_before<'a>(scenario: &Info, deployment: Deployment<'a>) -> &'a str {
    let migration = deployment.migrations().next().filter(|_| scenario.migrates);
    migration.map_or(deployment.overlay_name, |migration| migration.from.as_str())
}

/// Whether a workload of the old overlay must be removed. One that the contract lists only there must be, even if the
/// new manifests include it by mistake.
pub fn must_be_removed(before: Deployment<'_>, after: Deployment<'_>, old: &WorkloadRef, new: &[WorkloadRef]) -> bool {
    match (before.workload(&old.name), after.workload(&old.name)) {
        (Some(_), None) => true,
        (_, Some(_)) => false,
        (None, None) => !new.contains(old),
    }
}

/// The steps as a fault. There is nothing to heal: the cluster is deleted afterwards.
pub struct MigrationSteps {
    ctx: ScenarioContext,
    migration: Migration,
    workloads: Vec<String>,
    /// Uids of the pods that ran before.
    pods: BTreeSet<String>,
}

impl MigrationSteps {
    /// # Errors
    /// The run has no previous release, or the contract no migration from that.
    pub fn new(ctx: &ScenarioContext) -> Result<Self, Error> {
        let snapshot = ctx.view().snapshot();
        let pods = ctx.workloads.iter().flat_map(|workload| workload.pods(&snapshot)).filter_map(|pod| pod.uid());
        Ok(Self {
            ctx: ctx.clone(),
            migration: documented(ctx).map_err(|why| Error::input(Finding::from(why).to_string()))?.clone(),
            workloads: ctx.next_release()?.workloads.iter().map(|workload| workload.name.clone()).collect(),
            pods: pods.collect(),
        })
    }
}

#[async_trait]
impl Fault for MigrationSteps {
    fn disturbance(&self) -> Arc<dyn Disturbance> {
        Arc::new(WorkloadsUpgraded { workloads: self.workloads.clone() })
    }

    async fn act(&mut self, _: &FaultContext) -> Result<(), Error> {
        let Self { ctx, migration, .. } = &*self;
        let namespace = migration.namespace.as_str();
        let within = migration.within.0;
        let procedure = Procedure { ctx, name: "migration", namespace, within, time: "", part: "step" };
        let check = ctx.check(MIGRATION_WORKS, migration.promise.as_str()).when(Situation::Upgraded);
        ctx.check_step(&check, procedure.take(&migration.steps).await?);
        Ok(())
    }

    async fn took_effect(&self, fault_context: &FaultContext) -> Proof {
        if has_failed(&self.ctx) {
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
        assert_eq!(overlay_before(&Info { migrates: true, ..Info::USUAL }, after), "base");
        assert_eq!(overlay_before(&Info::USUAL, after), "production");
        assert!(migration(contract.deployment(Some("base")).unwrap(), after).is_some());
        assert!(migration(contract.deployment(Some("local")).unwrap(), after).is_none());
    }
}
