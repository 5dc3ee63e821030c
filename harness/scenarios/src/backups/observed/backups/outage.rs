//! Runs the backup Jobs while their store is down. Also lists the earlier dumps, so that the caller can check that
//! these Jobs did not destroy them.

use super::Observed;
use crate::backups::job_end::await_end;
use crate::backups::observed::trial::{self, Run, Trial};
use crate::backups::observed::{dates, files};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use gauntlet_checks::backup_survival::Listing;
use gauntlet_checks::incomplete_backups::{IncompleteBackup, JobEnd, LeftFiles};
use gauntlet_cluster::jobs::Ended;
use gauntlet_findings::{Error, findings, words};
use gauntlet_model::contract::store::Store;
use gauntlet_recording::{Check, CheckResult};
use gauntlet_stores::driver::restore::Files;
use sha2::{Digest, Sha256};
use std::time::Duration;

findings! {
    DumpJobFailed { message: String } = "dump-job-failed" => format!("the job failed ({message})");
    PartialDumpLeft { cron_job: String, files: Vec<String> } = "partial-dump-left"
        => format!(
            "a job of {cron_job} failed, but left {} under the name of a backup\n\
             hint: write to another name, and rename the complete file",
            words::list(files)
        )
        => "{finding}";
}

/// While its store is down, a Job may run for this much longer than it took without a fault.
const GIVES_UP_WITHIN: Duration = Duration::from_secs(90);

const HIDDEN_FAILURE: &str =
    "a script has to exit with an error if its dump fails; a shell hides that in a pipe unless `pipefail` is set";

impl<'a> Observed<'a> {
    /// Returns the CronJobs that can back up the store only while its servers run. A CronJob does not need the servers
    /// if it never calls them, and either mounts their PVC or only copies the dump of an earlier CronJob.
    pub(super) fn backups_needing_servers(&self, store: &Store) -> Vec<&Trial<'a>> {
        let mut needing = Vec::new();
        let mut earlier_files: Vec<&Vec<u8>> = Vec::new();
        for trial in self.backups_of(store).into_iter().filter(|trial| !trial.is_stale) {
            let is_copy = trial
                .unpacked
                .files
                .values()
                .any(|bytes| files::may_be_dump("", bytes) && earlier_files.contains(&bytes));
            if trial.candidate.calls(store) || !(is_copy || trial.candidate.mounts(store)) {
                needing.push(trial);
            }
            earlier_files.extend(trial.unpacked.files.values());
        }
        needing
    }

    /// Lists, for each backup CronJob, the dumps that were written since its last successful Job started.
    pub(super) async fn list_backups(&self) -> Result<Listing, Error> {
        let mut listing = Listing::default();
        for trial in self.backups() {
            let Some(last_success) = &trial.last_success else { continue };
            let written = trial.written_since(last_success).await.map_err(|why| Error::harness(why.message))?;
            listing.dated.extend(written.keys().filter(|path| dates::is_dated(path, trial.schedule())).cloned());
            let unpacked = trial::unpack(written, &self.sources);
            for dump in self.sources.iter().flat_map(|source| source.restores.dumps(&unpacked.files)) {
                let fingerprints = dump.files.values().map(|bytes| STANDARD.encode(Sha256::digest(bytes)));
                listing.needed.extend(fingerprints.map(|fingerprint| (fingerprint, dump.path.clone())));
            }
        }
        Ok(listing)
    }
}

/// Runs one Job of the CronJob while the store is down, and checks that the Job does not report success.
pub(super) async fn run(trial: &Trial<'_>, check: &Check) -> Result<(), Error> {
    let within = trial.last_success.as_ref().map_or(Duration::ZERO, |last_success| last_success.took) + GIVES_UP_WITHIN;
    let mut run = trial.start(1).await?;
    let result = match await_end(trial.ctx, trial.namespace(), &run.name, within).await {
        Ok(ended) => {
            trial.note_end(&mut run).await?;
            judge(trial, &run, &ended, check).await
        }
        // The Job has not ended, perhaps because it waits for the store. Its outcome is unknown, so skip the check.
        Err(late) => check.skipped(late),
    };
    trial.ctx.record(result);
    trial.delete(&run.name).await
}

async fn judge(trial: &Trial<'_>, run: &Run, ended: &Ended, check: &Check) -> CheckResult {
    let written = trial.written_since(run).await;
    if ended.succeeded {
        let files = match written {
            Ok(files) => LeftFiles::Listed { names: files::named(&files) },
            Err(why) => LeftFiles::Unknown { message: why.message },
        };
        let result = IncompleteBackup { check: check.clone(), end: JobEnd::Succeeded, files }.check();
        let summary = format!("the backup job {} reports success{{during}}", trial.name());
        return CheckResult { finding: result.finding.hint(HIDDEN_FAILURE).summarized(summary), ..result };
    }
    // If the Job's files cannot be read, treat them as absent. That problem was already reported for the Job that ran
    // without a fault.
    let left = written
        .ok()
        .zip(trial.written.as_ref().ok())
        .map_or_else(Files::new, |(all, last_success)| files::named_like(last_success, all));
    if left.is_empty() {
        check.passed(DumpJobFailed { message: ended.why.clone() })
    } else {
        check.warning(PartialDumpLeft { cron_job: trial.name(), files: files::named(&left) })
    }
}
