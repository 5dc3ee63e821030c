//! A database whose contract names no backup: saved, emptied and restored by its own programs.
//! Damaged copies of the backup are tried before the intact one, and must be refused.

use super::cycle::{DATA_RESTORED, is_restored};
use super::damaged::{RestoredDamaged, check_name, refused};
use super::dataset::TestDataset;
use super::programs::ServerPrograms;
use super::records::RecordsBefore;
use super::settling::settled;
use super::wipe::Wipe;
use gauntlet_clients::{Client, Fleet, Load, checks};
use gauntlet_core::contract::store::Store;
use gauntlet_core::dataset::Snapshot;
use gauntlet_core::dataset::damage::Damage;
use gauntlet_core::dataset::tables::TablesDump;
use gauntlet_core::event::Phase;
use gauntlet_core::finding::AsExpected;
use gauntlet_core::{
    Check, CheckKind, Control, Error, Finding, Metric, Situation, Subject, check_kinds, expectation, findings, names,
};
use gauntlet_engine::ScenarioContext;
use gauntlet_stores::driver::Members;
use gauntlet_stores::driver::test_data::DumpPrograms;
use std::time::{Duration, Instant};

check_kinds! {
    BACKUP_RESTORES = "backup-restores", "{subject} is restored from its backup{after}",
        "{subject} was not restored from a backup that reported success: {finding}";
    BACKUP_TAKEN = "backup-taken", "{subject} can be backed up", "{subject} cannot be backed up: {finding}";
}

findings! {
    ChangedDuringBackup { relations: usize } = "changed-during-backup"
        => format!("{relations} tables and sequences changed during the backup and are not compared");
}

/// Successes per client and kind of operation: more than the checkers need.
const MIN_SUCCESSES: u64 = 50;

const MIN_SUCCESSES_WITHIN: Duration = Duration::from_secs(60);

/// # Errors
/// A harness error.
pub async fn run(ctx: &ScenarioContext, store: &Store, own: DumpPrograms<'_>) -> Result<(), Error> {
    let dataset = TestDataset::open(ctx, store).await?.with_everything();
    let programs = ServerPrograms::find(Members::new(ctx, store)?, own).await?;
    let tried = DatabaseTrial { ctx, store, dataset, programs: &programs, refuses: own.refuses }.run().await;
    programs.clean_up().await;
    tried
}

struct DatabaseTrial<'a> {
    ctx: &'a ScenarioContext,
    store: &'a Store,
    dataset: TestDataset<'a>,
    programs: &'a ServerPrograms<'a>,
    refuses: &'a [Damage],
}

impl DatabaseTrial<'_> {
    async fn run(&self) -> Result<(), Error> {
        let ctx = self.ctx;
        ctx.phase(Phase::Control);
        let control = self.control().await?;
        let records = RecordsBefore::write(ctx, "records").await?;
        let Some((bytes, before)) = self.back_up().await? else { return Ok(()) };
        let fault = Wipe { store: self.store.name.value.clone(), dataset: &self.dataset };
        if ctx.with_fault(fault, &control, async { Ok(()) }).await?.is_some()
            && self.restore(bytes, &Snapshot::Tables(before)).await?
        {
            records.check().await?;
        }
        Ok(())
    }

    fn check(&self, name: CheckKind) -> Check {
        let check = self.ctx.check(name, expectation::BACKS_UP.id).when(Situation::DataDeleted);
        check.about(Subject::store(&self.store.name.value))
    }

    /// Runs the clients without a fault. They finish before the backup, so that the compared data does not change.
    async fn control(&self) -> Result<Control, Error> {
        let fleet =
            Fleet::writing(self.ctx, "control", Load::every_ms(20), Client::for_data(self.ctx.deployment())).await?;
        if !fleet.progress(MIN_SUCCESSES, MIN_SUCCESSES_WITHIN).await? {
            return Err(Error::harness("the clients make no progress before the backup"));
        }
        Ok(checks::control(self.ctx, &fleet.finish().await?))
    }

    async fn read(&self) -> Result<TablesDump, Error> {
        match self.dataset.read().await? {
            Snapshot::Tables(tables) => Ok(tables),
            _ => Err(Error::harness("only a store of tables is backed up with its own programs")),
        }
    }

    /// Returns the size of the backup and the data that did not change while it was taken; `None` if the backup failed.
    async fn back_up(&self) -> Result<Option<(u64, TablesDump)>, Error> {
        let ctx = self.ctx;
        let filled = self.dataset.fill(1).await?;
        ctx.note(format!("with the test dataset: {filled}"));
        let first = self.read().await?;
        let check = self.check(BACKUP_TAKEN).when(Situation::NoFault);
        let bytes = match self.programs.back_up().await? {
            Ok(bytes) => bytes,
            Err(finding) => {
                ctx.record(check.broken(finding));
                return Ok(None);
            }
        };
        ctx.record(check.held(AsExpected));
        let before = first.unchanged_in(&self.read().await?);
        if before.dataset_len() < first.dataset_len() {
            return Err(Error::harness("the test dataset changed during the backup, though only Gauntlet writes it"));
        }
        let changing = first.relations.len() - before.relations.len();
        if changing > 0 {
            ctx.remark(ChangedDuringBackup { relations: changing });
        }
        Ok(Some((bytes, before)))
    }

    /// Returns whether everything is restored, and the system is steady.
    async fn restore(&self, bytes: u64, before: &Snapshot) -> Result<bool, Error> {
        let ctx = self.ctx;
        let mut damaged = Vec::new();
        for &damage in self.refuses {
            damaged.push((damage, self.programs.restore(bytes, Some(damage)).await?));
        }
        let check = self.check(BACKUP_RESTORES);
        let started = Instant::now();
        let restored = self.programs.restore(bytes, None).await?;
        let is_restorable = restored.is_ok();
        ctx.record(match restored {
            Ok(()) => {
                let time = Metric::seconds(names::RESTORE_TIME_AFTER_DELETION, started.elapsed().as_secs_f64());
                check.held(AsExpected).with(time)
            }
            Err(finding) => check.broken(finding),
        });
        for (damage, tried) in damaged {
            let file = if damage == Damage::LastByte { "the backup's compressed data" } else { "the backup" };
            let accepted = Finding::from(RestoredDamaged { file: file.to_owned(), damage });
            ctx.record(refused(&check.named(check_name(damage)), tried, accepted, is_restorable));
        }
        if !is_restorable {
            return Ok(false);
        }
        let read = settled(ctx, &self.dataset, before).await;
        let within = ctx.deployment().contract.steady_state.within.0;
        Ok(is_restored(ctx, check.named(DATA_RESTORED), read)
            && ctx.check_steady_state(&Check { subject: None, ..check }, within).await)
    }
}
