//! `release.migration`: a release's database migrations are killed in the middle of a step, under load. The old pods
//! must keep serving, nothing may be lost, and a rerun must complete the migrations.

use crate::experiment::faults::releases;
use crate::experiment::{Experiment, Observer, Stage};
use crate::schedule::{Fault, Step};
use async_trait::async_trait;
use gauntlet_chaos::database_migration::{DatabaseMigration, End};
use gauntlet_cluster::view::Snapshot;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::workload::JobPart;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::finding::AsExpected;
use gauntlet_core::{Error, Finding, Info, Situation, Subject, check_kinds, expectation, findings};
use gauntlet_engine::{Plan, Scenario, ScenarioContext};
use serde_json::Value;
use std::time::Duration;

/// A release's database migration was killed before it completed.
const MIGRATION_INTERRUPTED: Situation =
    Situation::planned("migration-interrupted", "while a migration is interrupted", "after an interrupted migration");

check_kinds! {
    MIGRATION_COMPLETES = "migration-completes", "an interrupted migration by {subject} is completed by another run";
}

findings! {
    NoDatabaseMigrationPromised = "no-database-migration-promised"
        => "the contract names no image that migrates a database";
    NoDatabaseMigration = "no-database-migration" => "no job and no init container of a Deployment migrates a database";
}

pub struct ReleaseMigration;

/// Why there is no migration to interrupt. If one is promised and none can be among the manifests,
/// the promise is broken.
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
            deadline: HumanDuration::from_secs(1800),
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let mut parts = deployment.contract.images.iter().flat_map(|image| &image.jobs);
        if !parts.any(JobPart::ends) && !deployment.expects(&expectation::MIGRATES) {
            return Err(NoDatabaseMigrationPromised.into());
        }
        Ok(vec![Plan::new(|ctx| self.run(ctx)).judges(deployment.promises_of(&[expectation::MIGRATES]))])
    }
}

impl ReleaseMigration {
    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let faults = releases::interrupted_migrations(ctx);
        if faults.is_empty() {
            ctx.inapplicable(without_migration(ctx));
            return Ok(());
        }
        let migrations: Vec<(String, DatabaseMigration)> =
            faults.iter().map(|fault| (fault.workload().to_owned(), fault.migration().clone())).collect();
        let steps = [Step::new([Fault::InterruptMigrations])];
        Experiment::new(expectation::MIGRATES.id, MIGRATION_INTERRUPTED, steps)
            .run(ctx, &mut Interruption { migrations })
            .await
    }
}

struct Interruption {
    /// Each with the name of its workload.
    migrations: Vec<(String, DatabaseMigration)>,
}

#[async_trait]
impl Observer for Interruption {
    async fn during(&mut self, stage: &Stage<'_>, _: usize) -> Result<bool, Error> {
        for (workload, migration) in &self.migrations {
            check_completed(stage.ctx, workload, migration, stage.ctx.deployment().contract.steady_state.within.0)
                .await;
        }
        stage.await_service().await.map(|()| true)
    }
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
