//! `backup.postgres`: the data of a PostgreSQL is backed up, deleted and restored, and every table compared by digests. The
//! contract says how; where it names no backup, PostgreSQL's own programs do it in the pod of the server. Damaged
//! backups must be refused.
//!
//! - [`dataset`]: the test dataset, and digests of all tables
//! - [`outage`]: the documented backup while the servers are down
//! - [`programs`]: `pg_dump` and `pg_restore` in the server's pod
//! - [`trial`]: backup and restore with those programs

pub mod dataset;
pub mod outage;
pub mod programs;
pub mod trial;

use super::damaged::{detectable, restore_damaged};
use super::dataset::TestDataset;
use super::take::Target;
use super::trip::backup_and_restore;
use crate::members::{NoStore, NoWorkload};
use crate::workload::Client;
use crate::workload::tool::Tool;
use dataset::PostgresDataset;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::store::{Backup, Store, StoreKind};
use gauntlet_core::contract::workload::Workload;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::{Capability, Error, Finding, Info};
use gauntlet_engine::{Scenario, ScenarioContext};
use programs::ServerPrograms;
use trial::DatabaseTrial;

/// The cycle of the test dataset that is written after the recovery target of damaged backups.
const LAST_CYCLE: u32 = 3;

pub struct BackupPostgres;

/// How a database is backed up and restored.
#[derive(Clone, Copy)]
pub enum Procedure<'a> {
    /// As the contract says.
    Documented(Target<'a>),
    /// The contract names no backup: use the server's own programs, in a pod of that workload.
    OwnPrograms(&'a Store, &'a Workload),
}

impl<'a> Procedure<'a> {
    /// The procedure for the first database with a documented backup, or else for the first database.
    ///
    /// # Errors
    /// Why there is nothing to back up.
    pub fn of(deployment: Deployment<'a>) -> Result<Self, Finding> {
        if let Some(target) = Target::find(deployment, is_postgres) {
            return Ok(Self::Documented(target));
        }
        let store = deployment.stores().find(|store| is_postgres(&store.kind));
        let store = store.ok_or(Finding::from(NoStore { store_type: "PostgreSQL" }))?;
        let workload = deployment.workload(&store.workload.value);
        let workload = workload.ok_or_else(|| Finding::from(NoWorkload { store: store.name.value.clone() }))?;
        Ok(Self::OwnPrograms(store, workload))
    }
}

fn is_postgres(kind: &StoreKind) -> bool {
    matches!(kind, StoreKind::Postgres { .. })
}

impl Scenario for BackupPostgres {
    fn info(&self) -> Info {
        Info {
            name: "backup.postgres",
            summary: "a database is backed up, its data deleted, and restored: every table has the same rows again",
            needs: &[Capability::RestoreData],
            // A restore that fails leaves the database empty.
            cluster: ClusterNeed::Own,
            deadline: HumanDuration::from_secs(1500),
        }
    }

    fn applies(&self, deployment: Deployment<'_>) -> Result<(), Finding> {
        Procedure::of(deployment).map(drop)
    }

    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let procedure = Procedure::of(ctx.deployment()).map_err(|_| Error::harness("no PostgreSQL to back up"))?;
        let is_to_moment = matches!(procedure, Procedure::Documented(target) if target.backup.is_to_moment());
        if !is_to_moment {
            ctx.note("recovery to a point in time is not applicable: the contract has no `{until}` in a restore");
        }
        match procedure {
            Procedure::Documented(target) => {
                let tool = Tool::client(ctx, &Client::Postgres(target.store)).await?;
                let dataset = PostgresDataset { tool, everything: false };
                if backup_and_restore(ctx, target, &dataset).await?
                    && outage::back_up_without_servers(ctx, target).await?
                {
                    let backup = with_recovery_target(target.backup, &dataset).await?;
                    restore_damaged(ctx, Target { backup: &backup, ..target }, &detectable(&backup.files)).await?;
                }
                Ok(())
            }
            Procedure::OwnPrograms(store, workload) => {
                let tool = Tool::client(ctx, &Client::Postgres(store)).await?;
                let programs = ServerPrograms::find(ctx, store, workload).await?;
                let dataset = PostgresDataset { tool, everything: true };
                let tried = DatabaseTrial { ctx, store, dataset, programs: &programs }.run().await;
                programs.clean_up().await;
                tried
            }
        }
    }
}

/// The backup with the present as its recovery target, if it needs one. Recovery ends only at a later commit in the
/// archived log, so one is written.
async fn with_recovery_target(backup: &Backup, dataset: &PostgresDataset<'_>) -> Result<Backup, Error> {
    if !backup.is_to_moment() {
        return Ok(backup.clone());
    }
    let moment = dataset.moment(backup.within.0).await?;
    dataset.fill(LAST_CYCLE).await?;
    // If this is not archived, the intact backup is not restored either, and no refusal counts.
    dataset.moment(backup.within.0).await?;
    Ok(backup.to_moment(&moment.time))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::systems;
    use gauntlet_core::contract::store::RestoreStep;

    fn load(system: &str) -> gauntlet_core::Contract {
        systems::load(system).unwrap().contract
    }

    fn procedure(contract: &gauntlet_core::Contract) -> String {
        match Procedure::of(contract.deployment(None).unwrap()) {
            Ok(Procedure::Documented(target)) => format!("by {}", target.workload.name.value),
            Ok(Procedure::OwnPrograms(store, _)) => format!("by the programs of {}", store.name.value),
            Err(cause) => format!("{cause:?}"),
        }
    }

    #[test]
    fn a_documented_backup_is_used_and_otherwise_the_servers_own_programs() {
        assert_eq!(procedure(&load("gorax")), "by the programs of postgres");
        let mut contract = load("cordum");
        assert_eq!(procedure(&contract), "NoStore { store_type: Postgres }");
        // The same contract, if what it backs up were a PostgreSQL.
        let (store, workload) = (contract.backups[0].store.value.clone(), contract.backups[0].workload.value.clone());
        for found in contract.stores.iter_mut().filter(|found| found.name.value == store) {
            found.kind = StoreKind::Postgres { database: "d".into(), user: "u".into() };
        }
        assert_eq!(procedure(&contract), format!("by {workload}"));
    }

    #[test]
    fn the_single_server_of_the_ledger_is_recovered_to_a_moment() {
        let contract = load("ledger");
        let Ok(Procedure::Documented(target)) = Procedure::of(contract.deployment(Some("single")).unwrap()) else {
            panic!("its backup is documented");
        };
        assert!(target.backup.is_to_moment());
    }

    #[test]
    fn only_a_restore_with_until_promises_point_in_time_recovery() {
        let mut backup = load("cordum").backups[0].clone();
        assert!(!backup.is_to_moment());
        let command = |moment: &str| vec!["recover".to_owned(), format!("--until={moment}")];
        backup.restore = vec![RestoreStep::Exec { pod: "p".into(), command: command("{until}") }];
        assert!(backup.is_to_moment());
        let restore = backup.to_moment("2026-02-13 12:00:00+00").restore;
        assert_eq!(restore, [RestoreStep::Exec { pod: "p".into(), command: command("2026-02-13 12:00:00+00") }]);
    }
}
