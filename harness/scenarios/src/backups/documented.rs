//! Tests a backup whose restore steps are documented in the contract. Clients use the store while the backup is taken.
//! Then the store loses its data, and the documented steps restore the data into the same store. The test has two
//! rounds: the first deletes the data with the store's own commands, and the second destroys the store's volumes.

use super::comparison::{DATA_RESTORED, Restored, is_restored};
use super::incomplete::{attempt, named_like_backups};
use super::procedure::{Backups, Round};
use super::records;
use super::section::Backup;
use super::settling::settled;
use super::steps;
use super::take::{self, BACKUP_JOB, Target};
use crate::clients::checks::{self, SERVED_AFTER_FAULT};
use crate::clients::{Client, ClientsStalled, Fleet, Load};
use async_trait::async_trait;
use gauntlet_checks::backup_survival::Listing;
use gauntlet_checks::incomplete_backups::{IncompleteBackup, JobEnd, LeftFiles};
use gauntlet_checks::input::Read;
use gauntlet_checks::step::StepResult;
use gauntlet_cluster::jobs::Ended;
use gauntlet_cluster::volumes;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::procedures::volumes::LoseVolumes;
use gauntlet_faults::procedures::wipe::Wipe;
use gauntlet_findings::duration::micros;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_model::Situation;
use gauntlet_model::contract::store::Store;
use gauntlet_recording::CheckResult;
use gauntlet_recording::dataset::Snapshot;
use gauntlet_recording::dataset::comparison::DatasetCompared;
use gauntlet_recording::inventory::backed_up::OtherBackup;
use gauntlet_recording::{Check, CheckKind, Control, Metric, Proof, check_kinds, names};
use gauntlet_stores::dataset::TestDataset;
use gauntlet_stores::driver::Members;
use gauntlet_stores::inventory::{self, READ_WITHIN};
use serde_json::Value;
use std::time::{Duration, Instant};

/// The volumes of a store were lost.
const VOLUMES_LOST: Situation =
    Situation::unplanned("volumes-lost", "after the volumes were lost", "after the volumes were lost");

check_kinds! {
    BACKUP_FILES = "backup-files", "the backup's files are complete",
        "the backup of {subject} left no complete set of files: {finding}";
    LOG_ARCHIVED = "log-archived", "the write-ahead log of {subject} is archived",
        "the write-ahead log of {subject} is not archived: {finding}";
    RESTORE_WORKS = "restore-works", "the documented restore works{after}",
        "the documented restore of {subject} failed{after}: {finding}";
}

findings! {
    pub NoCompleteBackup = "no-complete-backup" => "there is no complete backup to restore from";
}

/// How many operations of each client must succeed to show that the client works.
const MIN_SUCCESSES: u64 = 20;

const MIN_SUCCESSES_WITHIN: Duration = Duration::from_secs(60);

/// A point-in-time recovery is tested with two more versions (cycles) of the test dataset: one is written before the
/// recovery target time, and one after it. These offsets are added to the round's cycle number to number them.
const BEFORE_MOMENT: u32 = 10;

const AFTER_MOMENT: u32 = 20;

/// How the data is lost.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Loss {
    /// The data is deleted with the store's own commands.
    Deletion,
    /// The store's volumes are destroyed.
    Volumes,
}

impl Loss {
    fn of(round: Round) -> Self {
        if round == Round::First { Self::Deletion } else { Self::Volumes }
    }

    /// The number of the version (cycle) of the test dataset that is written before this loss.
    fn cycle(self) -> u32 {
        if self == Self::Deletion { 1 } else { 2 }
    }

    /// The word for this loss in the names of Jobs.
    fn word(self) -> &'static str {
        match self {
            Self::Deletion => "deletion",
            Self::Volumes => "volumes",
        }
    }

    fn situation(self) -> Situation {
        match self {
            Self::Deletion => Situation::DataDeleted,
            Self::Volumes => VOLUMES_LOST,
        }
    }

    /// The name of the metric for the duration of the restore.
    fn restore_time(self) -> &'static str {
        match self {
            Self::Deletion => names::RESTORE_TIME_AFTER_DELETION,
            Self::Volumes => names::RESTORE_TIME_AFTER_VOLUME_LOSS,
        }
    }
}

/// The test of one entry of the contract's `backups`.
pub struct Documented<'a> {
    ctx: &'a ScenarioContext,
    target: Target<'a>,
    dataset: &'a TestDataset<'a>,
    /// Whether the backup's Job mounts a PVC with the store's data, and so may work while the servers are down.
    mounts_data: bool,
    loss: Loss,
    /// The clients that have written records, if the contract has any.
    records: Option<Fleet<'a>>,
    taken: Option<Taken>,
}

/// A backup that was taken.
struct Taken {
    /// Whether the backup's Job reported success.
    succeeded: bool,
    /// The timestamp in its file names, if all files are present.
    time: Option<String>,
    /// Whether the data stayed unchanged and clients saw no errors before the fault.
    control: Control,
    /// The test dataset that the restore has to bring back.
    expected: Snapshot,
    /// The entry of the contract, with its recovery target if it needs one.
    backup: Backup,
}

#[async_trait]
impl<'a> Backups<'a> for Documented<'a> {
    fn stores(&self) -> Vec<&'a Store> {
        vec![self.target.store]
    }

    fn check(&self, _: &Store, kind: CheckKind) -> Check {
        self.target.check(self.ctx, kind)
    }

    async fn write_test_data(&mut self, round: Round) -> Result<(), Error> {
        self.loss = Loss::of(round);
        let filled = self.dataset.fill(self.loss.cycle()).await?;
        self.ctx.note(format!("test dataset: {filled}"));
        self.records = records::write(self.ctx, &format!("records-{}", self.loss.cycle())).await?;
        Ok(())
    }

    async fn take(&mut self, round: Round) -> Result<bool, Error> {
        let mut taken = self.take_under_load().await?;
        if self.target.backup.is_to_moment() && !self.prepare_recovery_target(&mut taken).await? {
            return Ok(false);
        }
        self.taken = Some(taken);
        // Take a newer backup only in the first round, so that the second round tests restoring the newest one.
        if self.target.backup.retains_older && round == Round::First { self.take_newer().await } else { Ok(true) }
    }

    fn needs_servers(&self, _: &Store) -> bool {
        !self.mounts_data && self.time().is_some()
    }

    async fn take_without_servers(&self, _: &Store, check: &Check) -> Result<bool, Error> {
        let (ended, entries) = attempt(self.ctx, self.target, &format!("gauntlet-{}-outage", self.ctx.slug)).await?;
        let end = match ended {
            Some(ended) if ended.succeeded => JobEnd::Succeeded,
            Some(ended) => JobEnd::Failed { message: ended.why },
            None => JobEnd::Running { after_us: micros(self.target.backup.within.0) },
        };
        let names = named_like_backups(&self.target.patterns(), &entries).into_iter().collect();
        let input = IncompleteBackup { check: check.clone(), end, files: LeftFiles::Listed { names } };
        Ok(!self.ctx.check_input(input).results.iter().any(CheckResult::is_failed))
    }

    /// Lists the files of the last backup, and identifies each only by its path and size. The restore that follows
    /// shows whether their content is unchanged too.
    async fn list(&self) -> Result<Listing, Error> {
        let entries = take::list(self.ctx, self.target).await?.into_iter();
        let last_backup_files =
            entries.filter(|entry| !entry.directory && self.time().is_some_and(|time| entry.path.contains(time)));
        let needed =
            last_backup_files.map(|entry| (format!("{} bytes in {}", entry.size, entry.path), entry.path)).collect();
        Ok(Listing { needed, ..Listing::default() })
    }

    async fn restore(&mut self, _: Round) -> Result<Option<Vec<Restored<'a>>>, Error> {
        let Self { ctx, target, .. } = *self;
        let Some(taken) = &self.taken else { return Ok(None) };
        if !self.lose_data(&taken.control).await? || !self.follow_steps(taken).await? {
            return Ok(None);
        }
        let read = settled(ctx, self.dataset, &taken.expected).await;
        let is_unreadable = matches!(read, Read::Unreadable { .. });
        let has_test_data = is_restored(ctx, self.after_loss(DATA_RESTORED), read);
        // The data cannot be read. Record a check of the steady state, whose failure may explain why.
        if is_unreadable {
            self.is_steady().await;
            return Ok(None);
        }
        let is_other =
            |other: &Target<'_>| std::ptr::eq(other.store, target.store) && !std::ptr::eq(other.backup, target.backup);
        let has_other = Target::all(ctx.overlay_contract()).any(|other| is_other(&other));
        Ok(Some(vec![Restored {
            store: target.store,
            check: self.after_loss(DATA_RESTORED),
            // Read the inventory without samples of rows, because the running application is already changing the
            // restored rows.
            inventory: inventory::read(ctx, target.store, READ_WITHIN).await,
            other_backup: if has_other { OtherBackup::Documented } else { OtherBackup::None },
            has_test_data,
        }]))
    }

    async fn conclude(&mut self) -> Result<bool, Error> {
        if !self.is_steady().await || !self.check_served().await? {
            return Ok(false);
        }
        if let Some(records) = self.records.take() {
            records.finish().await?;
        }
        Ok(true)
    }
}

impl<'a> Documented<'a> {
    /// # Errors
    /// The cluster has no such CronJob, or does not answer.
    pub async fn new(
        ctx: &'a ScenarioContext,
        target: Target<'a>,
        dataset: &'a TestDataset<'a>,
    ) -> Result<Self, Error> {
        let job = take::job(ctx, target, "any").await?;
        let members = Members::new(ctx, target.store)?;
        let is_data = |volume: &Value| {
            volume["persistentVolumeClaim"]["claimName"] != target.backup.pvc && members.mounts(volume)
        };
        let mounts_data = gauntlet_manifests::list(&job["spec"]["template"]["spec"], "volumes").any(is_data);
        Ok(Self { ctx, target, dataset, mounts_data, loss: Loss::Deletion, records: None, taken: None })
    }

    /// The timestamp in the names of the last backup's files, if all are present.
    fn time(&self) -> Option<&str> {
        self.taken.as_ref()?.time.as_deref()
    }

    /// A check in the situation after the data loss.
    fn after_loss(&self, kind: CheckKind) -> Check {
        self.target.check(self.ctx, kind).when(self.loss.situation())
    }

    async fn take_under_load(&self) -> Result<Taken, Error> {
        let Self { ctx, target, dataset, loss, .. } = *self;
        let part = format!("load-{}", loss.cycle());
        let fleet = Fleet::writing(ctx, &part, Load::USUAL, Client::for_data(ctx.overlay_contract())).await?;
        if !fleet.progress(MIN_SUCCESSES, MIN_SUCCESSES_WITHIN).await? {
            return Err(Error::harness("the clients make no progress before the backup"));
        }
        let expected = dataset.read().await?;
        ctx.note(format!("acknowledged before the backup: {}", expected.summary()));
        let job = format!("gauntlet-{}-{}", ctx.slug, loss.word());
        let ended = take::run(ctx, target, &job, take::job(ctx, target, &job).await?).await?;
        if ended.as_ref().is_some_and(|ended| !ended.succeeded) {
            take::remark_on_delays(ctx, target.namespace(), &job).await;
        }
        let has_progressed = fleet.progress(MIN_SUCCESSES, MIN_SUCCESSES_WITHIN).await?;
        let histories = fleet.finish().await?;
        let load = match has_progressed {
            true => checks::control(ctx, &histories),
            false => Proof::Missing(ClientsStalled { operations: MIN_SUCCESSES, is_after_backup: true }.into()).into(),
        };
        let control = if load.is_clean() { unchanged(dataset, &expected).await.unwrap_or(load) } else { load };
        let time = self.check_taken(ended.as_ref()).await?;
        let succeeded = ended.is_some_and(|ended| ended.succeeded);
        Ok(Taken { succeeded, time, control, expected, backup: target.backup.clone() })
    }

    /// Prepares a point-in-time recovery: changes the data, notes the time as the recovery target, and changes the data
    /// again. Returns whether the store has archived its write-ahead log for both changes.
    async fn prepare_recovery_target(&self, taken: &mut Taken) -> Result<bool, Error> {
        let Self { ctx, target, dataset, loss, .. } = *self;
        dataset.fill(loss.cycle() + BEFORE_MOMENT).await?;
        taken.expected = dataset.read().await?;
        let moment = dataset.moment(target.backup.within.0).await?;
        taken.backup = target.backup.to_moment(&moment.time);
        dataset.fill(loss.cycle() + AFTER_MOMENT).await?;
        // Wait until the later changes are archived too. Otherwise a restore that ignores the target time would pass.
        let later = dataset.moment(target.backup.within.0).await?;
        let check = target.check(ctx, LOG_ARCHIVED).when(Situation::NoFault);
        Ok(ctx.check_step(&check, moment.unarchived.or(later.unarchived).map_or(Ok(()), Err)))
    }

    /// Takes another backup after the recovery target time, to test that it does not replace the earlier backup.
    /// Returns whether the new backup is complete.
    async fn take_newer(&self) -> Result<bool, Error> {
        let Self { ctx, target, .. } = *self;
        let job = format!("gauntlet-{}-newer", ctx.slug);
        let ended = take::run(ctx, target, &job, take::job(ctx, target, &job).await?).await?;
        Ok(self.check_taken(ended.as_ref()).await?.is_some())
    }

    /// Checks the backup's job and its files. Returns the timestamp in their names, if all are present.
    async fn check_taken(&self, ended: Option<&Ended>) -> Result<Option<String>, Error> {
        let Self { ctx, target, .. } = *self;
        let check = target.check(ctx, BACKUP_JOB);
        ctx.check_step(&check, take::succeeded(ended, target.backup.within.0));
        let Some(ended) = ended else { return Ok(None) };
        let patterns = target.patterns();
        let entries = take::list(ctx, target).await?;
        let time = take::files(&patterns, &entries, ended);
        ctx.check_step(&check.named(BACKUP_FILES), time.clone().map(drop));
        Ok(time.ok())
    }

    /// Injects the data loss and heals it at once, leaving an empty store. Returns whether it took effect.
    async fn lose_data(&self, control: &Control) -> Result<bool, Error> {
        let Self { ctx, target, .. } = *self;
        let lost = if self.loss == Loss::Deletion {
            ctx.with_fault(Wipe::new(ctx, target.store), control, async { Ok(()) }).await?
        } else {
            let name = &target.store.workload.value;
            let replicas = volumes::replicas(ctx.access(), target.namespace(), name).await?;
            ctx.with_fault(LoseVolumes::new(target.namespace(), name, replicas), control, async { Ok(()) }).await?
        };
        Ok(lost.is_some())
    }

    /// Restores as documented. Returns whether every step has worked.
    async fn follow_steps(&self, taken: &Taken) -> Result<bool, Error> {
        let started = Instant::now();
        let target = Target { backup: &taken.backup, ..self.target };
        let restored = match &taken.time {
            Some(time) => steps::restore(self.ctx, target, time, self.loss.word()).await?,
            None => Err(NoCompleteBackup.into()),
        };
        let has_worked = restored.is_ok();
        let took = Metric::seconds(self.loss.restore_time(), started.elapsed().as_secs_f64());
        self.ctx.check_input(restore_result(&self.after_loss(RESTORE_WORKS), restored, taken.succeeded, took));
        Ok(has_worked)
    }

    async fn is_steady(&self) -> bool {
        let check = Check { subject: None, ..self.after_loss(RESTORE_WORKS) };
        self.ctx.check_steady_state(&check, self.target.backup.within.0).await
    }

    /// Checks that clients work again after the restore. Readable data alone does not prove that the application
    /// accepts writes or processes its queued jobs.
    async fn check_served(&self) -> Result<bool, Error> {
        let ctx = self.ctx;
        let check = self.after_loss(SERVED_AFTER_FAULT);
        let part = format!("after-{}", self.loss.cycle());
        let fleet = Fleet::writing(ctx, &part, Load::USUAL, Client::for_data(ctx.overlay_contract())).await?;
        fleet.enter(self.loss.situation(), vec![]);
        let served = fleet.await_progress(|_| true, MIN_SUCCESSES, MIN_SUCCESSES_WITHIN).await?;
        let is_served = ctx.check_step(&check, served.map_err(|late| late.finding(None)));
        let histories = fleet.finish().await?;
        Ok(is_served && checks::jobs_done_after(ctx, &histories, &check))
    }
}

/// Builds the result of a restore. The duration is reported only if the backup's Job had succeeded. Otherwise the
/// backup may be partial, and the duration would not be comparable across runs.
fn restore_result(check: &Check, restored: Result<(), Finding>, backup_succeeded: bool, took: Metric) -> StepResult {
    StepResult { took: backup_succeeded.then_some(took), ..StepResult::new(check.clone(), restored.err()) }
}

/// Checks, before any data is lost, that the test dataset still equals `before`. Returns `None` if it does. Otherwise
/// returns a `Control` which says that the data was already different or unreadable without a fault.
async fn unchanged(dataset: &TestDataset<'_>, before: &Snapshot) -> Option<Control> {
    match Read::new(before, dataset.dump().await.map_err(|why| why.to_string())).compare() {
        Err(text) => Some(Proof::Missing(Finding::quote(text)).into()),
        Ok(comparison) if comparison.is_same() => None,
        Ok(comparison) => Some(Control::NotClean { client: None, finding: DatasetCompared { comparison }.into() }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_findings::Outcome;

    #[test]
    fn only_a_restore_that_works_from_a_backup_whose_job_succeeded_gives_a_metric() {
        let check = Check::new("backup.redis", RESTORE_WORKS, "redis.backup");
        for (restored, backup_succeeded, outcome, metrics) in [
            (Ok(()), true, Outcome::Passed, 1),
            (Ok(()), false, Outcome::Passed, 0),
            (Err(NoCompleteBackup.into()), true, Outcome::Failed, 0),
            (Err(NoCompleteBackup.into()), false, Outcome::Failed, 0),
        ] {
            let took = Metric::seconds(names::RESTORE_TIME_AFTER_DELETION, 9.0);
            let result = restore_result(&check, restored, backup_succeeded, took).check();
            assert_eq!((result.outcome, result.metrics.len()), (outcome, metrics), "{result:?}");
        }
    }
}
