//! One backup cycle: write the test dataset, back it up, lose it, restore it and compare.

use super::dataset::TestDataset;
use super::records::RecordsBefore;
use super::restore;
use super::section::Backup;
use super::settling::settled;
use super::take::{self, BACKUP_JOB, Target};
use super::wipe::Wipe;
use gauntlet_chaos::Fault;
use gauntlet_chaos::volumes::LoseVolumes;
use gauntlet_clients::checks::SERVED_AFTER_FAULT;
use gauntlet_clients::{Client, ClientsStalled, Fleet, Load, checks};
use gauntlet_cluster::jobs::Ended;
use gauntlet_cluster::volumes;
use gauntlet_core::checks::input::{Dataset, Read};
use gauntlet_core::checks::step::StepResult;
use gauntlet_core::dataset::Snapshot;
use gauntlet_core::dataset::comparison::DatasetCompared;
use gauntlet_core::event::Phase;
use gauntlet_core::{
    Check, CheckKind, Control, Error, Finding, Metric, Outcome, Proof, Situation, check_kinds, findings, names,
};
use gauntlet_engine::ScenarioContext;
use std::time::{Duration, Instant};

/// The volumes of a store were lost.
const VOLUMES_LOST: Situation =
    Situation::unplanned("volumes-lost", "after the volumes were lost", "after the volumes were lost");

check_kinds! {
    BACKUP_FILES = "backup-files", "the backup's files are complete",
        "the backup of {subject} left no complete set of files: {finding}";
    pub DATA_RESTORED = "data-restored", "everything acknowledged before the backup is restored{after}",
        "{subject} was not restored completely{after}: {finding}";
    LOG_ARCHIVED = "log-archived", "the write-ahead log of {subject} is archived",
        "the write-ahead log of {subject} is not archived: {finding}";
    RESTORE_WORKS = "restore-works", "the documented restore works{after}",
        "the documented restore of {subject} failed{after}: {finding}";
}

findings! {
    pub NoCompleteBackup = "no-complete-backup" => "there is no complete backup to restore from";
}

/// Successful operations per client that show that it is working.
const MIN_SUCCESSES: u64 = 20;

const MIN_SUCCESSES_WITHIN: Duration = Duration::from_secs(60);

/// Offsets to the cycle number, so that the test dataset differs before and after the recovery target time.
const BEFORE_MOMENT: u32 = 10;

const AFTER_MOMENT: u32 = 20;

/// How the data is lost.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Loss {
    /// Deleted through the store.
    Deletion,
    /// Gone with the volumes.
    Volumes,
}

impl Loss {
    /// The form used in object names.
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

    fn restore_time(self) -> &'static str {
        match self {
            Self::Deletion => names::RESTORE_TIME_AFTER_DELETION,
            Self::Volumes => names::RESTORE_TIME_AFTER_VOLUME_LOSS,
        }
    }
}

/// The parameters of one cycle.
pub struct BackupCycle<'a> {
    pub ctx: &'a ScenarioContext,
    pub target: Target<'a>,
    pub dataset: &'a TestDataset<'a>,
    pub number: u32,
    pub loss: Loss,
}

/// A backup that was taken.
struct Taken {
    /// Its job reported success.
    succeeded: bool,
    /// The timestamp in its file names, if all files are present.
    time: Option<String>,
    /// Whether the data stayed unchanged and clients saw no errors before the fault.
    control: Control,
}

impl BackupCycle<'_> {
    /// Runs the whole cycle. Returns whether everything was restored.
    ///
    /// # Errors
    /// A harness error.
    pub async fn run(&self) -> Result<bool, Error> {
        let Self { ctx, dataset, .. } = self;
        ctx.phase(Phase::Control);
        let filled = dataset.fill(self.number).await?;
        ctx.note(format!("test dataset: {filled}"));
        let records = RecordsBefore::write(ctx, &format!("records-{}", self.number)).await?;
        let fleet =
            Fleet::writing(ctx, &format!("load-{}", self.number), Load::USUAL, Client::for_data(ctx.deployment()))
                .await?;
        if !fleet.progress(MIN_SUCCESSES, MIN_SUCCESSES_WITHIN).await? {
            return Err(Error::harness("the clients make no progress before the backup"));
        }
        let before = dataset.read().await?;
        ctx.note(format!("acknowledged before the backup: {}", before.summary()));
        let Taken { succeeded, time, control } = self.take(fleet, &before).await?;
        let Some((backup, before)) = self.prepare_recovery_target(before).await? else { return Ok(false) };
        // Only in the first cycle, so that the second one covers the restore of the newest backup.
        if self.target.backup.retains_older && self.loss == Loss::Deletion && !self.take_newer().await? {
            return Ok(false);
        }
        let lost = match self.loss {
            Loss::Deletion => {
                let store = self.target.store.name.value.clone();
                self.lose(Wipe { store, dataset }, control).await?
            }
            Loss::Volumes => self.lose(self.volumes().await?, control).await?,
        };
        if !lost {
            return Ok(false);
        }
        let is_restored = self.restore(backup.as_ref(), time.as_deref(), succeeded, &before).await?;
        if is_restored {
            records.check().await?;
        }
        Ok(is_restored)
    }

    /// For point-in-time recovery: changes the data, notes the recovery target time, and changes the data again.
    /// Returns the backup with that target and the data expected after the restore; `None` if the log is not archived.
    async fn prepare_recovery_target(&self, before: Snapshot) -> Result<Option<(Option<Backup>, Snapshot)>, Error> {
        let Self { ctx, target, dataset, number, .. } = self;
        if !target.backup.is_to_moment() {
            return Ok(Some((None, before)));
        }
        dataset.fill(number + BEFORE_MOMENT).await?;
        let before = dataset.read().await?;
        let moment = dataset.moment(target.backup.within.0).await?;
        dataset.fill(number + AFTER_MOMENT).await?;
        // The changes that must not be restored have to be archived too.
        let later = dataset.moment(target.backup.within.0).await?;
        let check = target.check(ctx, LOG_ARCHIVED).when(Situation::NoFault);
        if !ctx.check_step(&check, moment.unarchived.or(later.unarchived).map_or(Ok(()), Err)) {
            return Ok(None);
        }
        Ok(Some((Some(target.backup.to_moment(&moment.time)), before)))
    }

    /// Takes a backup after the recovery target, which must not replace the earlier one.
    /// Returns whether it is complete.
    async fn take_newer(&self) -> Result<bool, Error> {
        let ctx = self.ctx;
        let target = self.target;
        let job = format!("gauntlet-{}-newer", ctx.slug());
        let ended = take::run(ctx, target, &job, take::job(ctx, target, &job).await?).await?;
        Ok(self.check_taken(ended.as_ref()).await?.is_some())
    }

    /// A check in the situation after the data loss.
    fn check(&self, name: CheckKind) -> Check {
        self.target.check(self.ctx, name).when(self.loss.situation())
    }

    /// Takes the backup while clients work.
    async fn take(&self, fleet: Fleet<'_>, before: &Snapshot) -> Result<Taken, Error> {
        let ctx = self.ctx;
        let target = self.target;
        let job = format!("gauntlet-{}-{}", ctx.slug(), self.loss.word());
        let ended = take::run(ctx, target, &job, take::job(ctx, target, &job).await?).await?;
        if ended.as_ref().is_some_and(|ended| !ended.succeeded) {
            take::remark_on_delays(ctx, target.namespace(), &job).await;
        }
        let worked = fleet.progress(MIN_SUCCESSES, MIN_SUCCESSES_WITHIN).await?;
        let histories = fleet.finish().await?;
        let load = match worked {
            true => checks::control(ctx, &histories),
            false => Proof::Missing(ClientsStalled { operations: MIN_SUCCESSES, is_after_backup: true }.into()).into(),
        };
        let control = if load.is_clean() { unchanged(self.dataset, before).await.unwrap_or(load) } else { load };
        let time = self.check_taken(ended.as_ref()).await?;
        Ok(Taken { succeeded: ended.is_some_and(|ended| ended.succeeded), time, control })
    }

    /// Checks the backup's job and its files. Returns the timestamp in their names, if all are present.
    async fn check_taken(&self, ended: Option<&Ended>) -> Result<Option<String>, Error> {
        let ctx = self.ctx;
        let target = self.target;
        let check = target.check(ctx, BACKUP_JOB);
        ctx.check_step(&check, take::succeeded(ended, target.backup.within.0).map(drop));
        let Some(ended) = ended else { return Ok(None) };
        let patterns = target.patterns();
        let entries = take::list(ctx, target).await?;
        let time = take::files(&patterns, &entries, ended);
        ctx.check_step(&check.named(BACKUP_FILES), time.clone().map(drop));
        Ok(time.ok())
    }

    async fn volumes(&self) -> Result<LoseVolumes, Error> {
        let name = &self.target.store.workload.value;
        let namespace = self.target.namespace();
        let replicas = volumes::replicas(self.ctx.access(), namespace, name).await?;
        Ok(LoseVolumes::new(namespace, name, replicas))
    }

    /// Injects the data loss and heals it at once, leaving an empty store. Returns whether it took effect.
    async fn lose<F: Fault>(&self, fault: F, control: Control) -> Result<bool, Error> {
        Ok(self.ctx.with_fault(fault, &control, async { Ok(()) }).await?.is_some())
    }

    /// Restores as documented, and compares. Returns whether everything was restored.
    async fn restore(
        &self,
        backup: Option<&Backup>,
        time: Option<&str>,
        backup_succeeded: bool,
        before: &Snapshot,
    ) -> Result<bool, Error> {
        let ctx = self.ctx;
        let started = Instant::now();
        let target = Target { backup: backup.unwrap_or(self.target.backup), ..self.target };
        let check = self.check(RESTORE_WORKS);
        let restored = match time {
            Some(time) => restore::restore(ctx, target, time, self.loss.word()).await?,
            None => Err(NoCompleteBackup.into()),
        };
        let works = restored.is_ok();
        let took = Metric::seconds(self.loss.restore_time(), started.elapsed().as_secs_f64());
        ctx.check_input(restore_result(&check, restored, backup_succeeded, took));
        if !works {
            return Ok(false);
        }
        let read = settled(ctx, self.dataset, before).await;
        let is_unreadable = matches!(read, Read::Unreadable { .. });
        let is_back = is_restored(ctx, self.check(DATA_RESTORED), read);
        // Missing data may be why the system is not steady, so stop. Unreadable data may be caused by an unsteady
        // system, so go on.
        if !is_back && !is_unreadable {
            return Ok(false);
        }
        let is_steady = ctx.check_steady_state(&Check { subject: None, ..check }, target.backup.within.0).await;
        Ok(is_steady && is_back && self.check_served().await?)
    }

    /// Whether clients work again: readable data does not prove that writes succeed or that jobs are processed.
    async fn check_served(&self) -> Result<bool, Error> {
        let ctx = self.ctx;
        let check = self.check(SERVED_AFTER_FAULT);
        let fleet =
            Fleet::writing(ctx, &format!("after-{}", self.number), Load::USUAL, Client::for_data(ctx.deployment()))
                .await?;
        fleet.enter(self.loss.situation(), vec![]);
        let served = fleet.await_progress(|_| true, MIN_SUCCESSES, MIN_SUCCESSES_WITHIN).await?;
        let is_served = ctx.check_step(&check, served.map_err(|late| late.finding(None)));
        let histories = fleet.finish().await?;
        Ok(is_served && checks::jobs_done_after(ctx, &histories, &check))
    }
}

/// The result of a restore. Its duration is comparable across runs only if it worked and the backup's job had
/// succeeded: otherwise the backup may be partial.
fn restore_result(check: &Check, restored: Result<(), Finding>, backup_succeeded: bool, took: Metric) -> StepResult {
    StepResult { took: backup_succeeded.then_some(took), ..StepResult::new(check.clone(), restored.err()) }
}

/// Compares the data before any loss; `None` if it is unchanged.
async fn unchanged(dataset: &TestDataset<'_>, before: &Snapshot) -> Option<Control> {
    match Read::new(before, dataset.dump().await).compare() {
        Err(text) => Some(Proof::Missing(Finding::quote(text)).into()),
        Ok(comparison) if comparison.is_same() => None,
        Ok(comparison) => Some(Control::NotClean { client: None, finding: DatasetCompared { comparison }.into() }),
    }
}

/// Checks that the data read equals the data before the loss, and returns whether it does.
pub fn is_restored(ctx: &ScenarioContext, check: Check, read: Read) -> bool {
    let checked = ctx.check_input(Dataset { check, read });
    checked.results.iter().all(|result| result.outcome == Outcome::Held)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_restore_that_works_from_a_backup_whose_job_succeeded_gives_a_metric() {
        let check = Check::new("backup.redis", RESTORE_WORKS, "redis.backup");
        for (restored, backup_succeeded, outcome, metrics) in [
            (Ok(()), true, Outcome::Held, 1),
            (Ok(()), false, Outcome::Held, 0),
            (Err(NoCompleteBackup.into()), true, Outcome::Broken, 0),
            (Err(NoCompleteBackup.into()), false, Outcome::Broken, 0),
        ] {
            let took = Metric::seconds(names::RESTORE_TIME_AFTER_DELETION, 9.0);
            let result = restore_result(&check, restored, backup_succeeded, took).check();
            assert_eq!((result.outcome, result.metrics.len()), (outcome, metrics), "{result:?}");
        }
    }
}
