//! Runs the Jobs without a fault, and collects what they leave.

use super::Observed;
use crate::backups::archive::Unpacked;
use crate::backups::bucket::Rejection;
use crate::backups::comparison::DATA_RESTORED;
use crate::backups::observed::no_backup::BACKUP_NOT_EMPTY;
use crate::backups::observed::source::Source;
use crate::backups::observed::trial::{self, Run, Trial, UPLOADED};
use crate::backups::take::BACKUP_JOB;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_stores::driver::restore::Files;

findings! {
    NoDumpUploaded { cron_job: String } = "no-dump-uploaded"
        => format!("{cron_job} left no dump that Gauntlet recognises in its bucket; the one on its volume is restored")
        => "{finding}";
    NoSecondDump { cron_job: String } = "no-second-dump"
        => format!("a second Job of {cron_job} on the same day took no backup, so later backups were not tested");
}

impl Observed<'_> {
    /// Runs every CronJob. A CronJob that fails is run again after the others, since it may need their files.
    pub(super) async fn run_all(&mut self) -> Result<(), Error> {
        let mut failed = Vec::new();
        let mut last_with_files = None;
        for (index, trial) in self.trials.iter_mut().enumerate() {
            match trial.run().await? {
                Ok(run) => collect(trial.written_since(&run).await, trial, run, &self.sources),
                Err(run) => failed.push((index, run)),
            }
            last_with_files = if trial.unpacked.files.is_empty() { last_with_files } else { Some(index) };
        }
        for (index, run) in failed {
            let trial = &mut self.trials[index];
            // Retry only if a later CronJob has left files, which this one may need.
            match if Some(index) < last_with_files { trial.run().await? } else { Err(run) } {
                Ok(run) => collect(trial.written_since(&run).await, trial, run, &self.sources),
                Err(run) => trial.judge_failure(&run).await,
            }
        }
        Ok(())
    }

    /// Runs the backup CronJobs a second time. Their files are renamed to earlier dates, as if the first Jobs had run
    /// two days ago and the second Jobs one day ago. Otherwise each Job would find a backup from the same day, which a
    /// daily schedule never produces.
    pub(super) async fn run_backups_again(&mut self) -> Result<(), Error> {
        for other in self.trials.iter_mut().filter(|trial| trial.saves.is_empty()) {
            other.unpacked = Unpacked::default();
        }
        for trial in self.backups() {
            trial.backdate(2).await;
        }
        for trial in self.trials.iter_mut().filter(|trial| !trial.saves.is_empty()) {
            match trial.run().await? {
                Ok(run) => match trial.written_since(&run).await {
                    Ok(files) if files.is_empty() => not_repeated(trial),
                    written => collect(written, trial, run, &self.sources),
                },
                Err(_) if trial.has_dated_files() => not_repeated(trial),
                Err(run) => trial.judge_failure(&run).await,
            }
        }
        for trial in self.backups() {
            if !trial.is_stale {
                trial.backdate(1).await;
            }
        }
        Ok(())
    }
}

/// Handles a CronJob whose second Job took no backup. If its file names have a date, the Job may deliberately refuse to
/// take two backups in one day, so the check is skipped. Otherwise it is possible that the CronJob works only once, and
/// it is reported as untested.
fn not_repeated(trial: &mut Trial<'_>) {
    trial.is_stale = true;
    let why = NoSecondDump { cron_job: trial.name() };
    if trial.has_dated_files() {
        trial.ctx.record(trial.check(DATA_RESTORED).skipped(why))
    } else {
        trial.cannot_test(why)
    }
}

/// Stores and unpacks the files that a successful Job has `written`, and reports a rejected or missing upload.
fn collect(written: Result<Files, Finding>, trial: &mut Trial<'_>, run: Run, sources: &[Source<'_>]) {
    trial.written = written;
    trial.unpacked = trial::unpack(trial.written.clone().unwrap_or_default(), sources);
    let has_dump = |files: &Files| sources.iter().any(|source| !source.restores.dumps(files).is_empty());
    let mut uploads = trial.unpacked.files.clone();
    uploads.retain(|path, _| path.starts_with(UPLOADED));
    if has_dump(&uploads) {
        // Restore only the uploaded files, so that a good copy on a volume cannot hide a bad upload.
        trial.unpacked.files = uploads;
    } else if let Some(Rejection::WrongKey(why)) = &run.rejection {
        trial.ctx.check_step(&trial.check(BACKUP_JOB), Err(why.clone()));
    } else if trial.last_success.is_none() && trial.bucket.has_server() && has_dump(&trial.unpacked.files) {
        trial.ctx.record(trial.check(BACKUP_NOT_EMPTY).warning(NoDumpUploaded { cron_job: trial.name() }));
    }
    trial.last_success = Some(run);
}
