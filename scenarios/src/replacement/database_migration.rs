//! `release.migration`: a release's database migrations are killed in the middle of a step, under load. The old pods
//! must keep serving, nothing may be lost, and a rerun must complete the migrations.

use super::{SERVED, SERVED_WITHIN};
use crate::workload::{Writers, checks, start_asking};
use gauntlet_chaos::database_migration::{DatabaseMigration, End, InterruptedMigration};
use gauntlet_cluster::view::Snapshot;
use gauntlet_core::checkers::TimeWindow;
use gauntlet_core::checks::kinds::STEADY_STATE;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::workload::JobPart;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::finding::AsExpected;
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::{Error, Finding, Info, Situation, Subject, check_kinds, expectation, findings};
use gauntlet_engine::{Scenario, ScenarioContext};
use serde_json::Value;
use std::sync::OnceLock;
use std::time::Duration;

check_kinds! {
    MIGRATION_COMPLETES = "migration-completes", "an interrupted migration by {subject} is completed by another run";
}

findings! {
    NoDatabaseMigrationPromised = "no-database-migration-promised"
        => "the contract names no image that migrates a database";
    NoDatabaseMigration = "no-database-migration" => "no job and no init container of a Deployment migrates a database";
}

/// As for a restart: where init containers migrate, pods are replaced one after the other.
const LIMIT: Duration = checks::SHORTEST_LIMIT;

pub struct ReleaseMigration;

/// Why there is no migration to interrupt. If one is promised and none can be among the manifests, the promise is broken.
fn without_migration(ctx: &ScenarioContext) -> Finding {
    let is_named = ctx.deployment().contract.images.iter().flat_map(|image| &image.jobs).any(JobPart::ends);
    let may_migrate = |it: &Value| it["kind"] == "Job" || it.pointer("/spec/template/spec/initContainers/0").is_some();
    if !is_named && ctx.deployed_objects().iter().any(may_migrate) {
        return Finding::from(NoDatabaseMigrationPromised);
    }
    if ctx.deployment().expects(&expectation::MIGRATES) {
        ctx.record_absent(ctx.check(MIGRATION_COMPLETES, expectation::MIGRATES.id), NoDatabaseMigration);
    }
    Finding::from(NoDatabaseMigration)
}

impl Scenario for ReleaseMigration {
    fn info(&self) -> Info {
        Info {
            name: "release.migration",
            summary: "a database migration is killed half way: the old pods serve, another run completes it",
            needs: &[],
            cluster: ClusterNeed::Shared,
            deadline: HumanDuration::from_secs(1800),
        }
    }

    fn applies(&self, deployment: Deployment<'_>) -> Result<(), Finding> {
        let mut parts = deployment.contract.images.iter().flat_map(|image| &image.jobs);
        let migrates = parts.any(JobPart::ends) || deployment.expects(&expectation::MIGRATES);
        migrates.then_some(()).ok_or(Finding::from(NoDatabaseMigrationPromised))
    }

    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let faults = InterruptedMigration::all(ctx.deployed_objects(), &ctx.run, &release_name(ctx));
        if faults.is_empty() {
            ctx.inapplicable(without_migration(ctx));
            return Ok(());
        }
        let migrations: Vec<(String, DatabaseMigration)> =
            faults.iter().map(|fault| (fault.workload().to_owned(), fault.migration().clone())).collect();
        let others = OnceLock::new();
        let Some((ctx, control, fleet)) = start_asking(ctx, &others).await? else { return Ok(()) };
        let (control, writers) = Writers::start(ctx, &others, control).await?;
        let within = ctx.deployment().contract.steady_state.within.0;
        let observe = async {
            for (workload, migration) in &migrations {
                check_completed(ctx, workload, migration, within).await;
            }
            fleet.await_service(SERVED, SERVED_WITHIN).await
        };
        let observed = ctx.with_faults(faults, &control, observe).await?;
        let Some(observed) = observed else {
            fleet.finish().await?;
            return Writers::conclude(writers, None).await;
        };
        let situation = Situation::MigrationInterrupted;
        let check = ctx.check(STEADY_STATE, expectation::MIGRATES.id).when(situation.clone());
        let is_steady = ctx.check_steady_state(&check, within).await;
        let histories = fleet.finish_after_recovery(is_steady).await?;
        let window = TimeWindow { from_us: observed.injected_us, to_us: observed.observed_us };
        checks::services_served(ctx, &histories, &situation, window, LIMIT);
        Writers::conclude(writers, Some(is_steady)).await
    }
}

/// A release that is new to the database, which earlier scenarios and runs may have used.
pub(super) fn release_name(ctx: &ScenarioContext) -> String {
    format!("{}-{}", ctx.slug(), ctx.run.rsplit('-').next().unwrap_or_default())
}

/// Checks that a rerun completes the killed migration.
async fn check_completed(ctx: &ScenarioContext, workload: &str, migration: &DatabaseMigration, within: Duration) {
    let check = ctx.check(MIGRATION_COMPLETES, expectation::MIGRATES.id).about(Subject::workload(workload));
    let end = |snapshot: &Snapshot| migration.end(snapshot);
    let ended = ctx.view().wait_for("another run to complete the migration", within, ctx.progress(), end).await;
    ctx.record(match ended {
        Ok(End::Complete) => check.held(AsExpected),
        Ok(End::GivenUp(why)) => check.broken(Finding::quote(why)),
        Err(late) => check.broken(late.finding(None)),
    });
}
