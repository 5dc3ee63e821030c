//! Decides which CronJobs are run, and says why the others are not.

use super::Observed;
use crate::backups::observed::candidate::Candidate;
use crate::backups::observed::source::Source;
use crate::backups::observed::trial::Trial;
use crate::backups::observed::volumes;
use crate::backups::take::BACKUP_JOB;
use gauntlet_findings::{Error, built_in_check, findings};
use gauntlet_model::{Capability, Situation};
use gauntlet_recording::Subject;
use gauntlet_stores::driver;

findings! {
    KeepsNoFiles = "keeps-no-files"
        => "the CronJob is not run, since it has neither a bucket nor a volume that outlasts its pod";
    DumpByStub { cron_job: String } = "dump-by-stub" => format!("a stub runs in the CronJob {cron_job}");
    CronJobNotRun { cron_job: String } = "cron-job-not-run"
        => format!("the CronJob {cron_job} is not run on this cluster unless you ask for it: --only backup.jobs");
}

impl<'a> Observed<'a> {
    /// Prepares the CronJobs that can be run, and the stores that they may back up.
    pub async fn open(&mut self, candidates: Vec<Candidate<'a>>) -> Result<(), Error> {
        for candidate in candidates {
            if candidate.is_suspended {
                self.suspended.extend(candidate.is_named_like_backup.then_some(candidate));
            } else if self.may_run(&candidate) {
                self.add(Trial::open(self.ctx, candidate).await?).await?;
            }
        }
        let with_data = self.ctx.overlay_contract().stores().filter(|store| driver::has_data(store));
        for store in with_data.filter(|_| !self.trials.is_empty()) {
            let source = Source::open(self.ctx, store).await?;
            for trial in &self.trials {
                trial.supply(&source).await?;
            }
            self.sources.push(source);
        }
        Ok(())
    }

    /// Whether the CronJob's Jobs may be run. If not, reports why.
    fn may_run(&self, candidate: &Candidate<'_>) -> bool {
        let ctx = self.ctx;
        let cron_job = candidate.name().to_owned();
        // A CronJob that is not a backup may have side effects, such as sending invoices. Run such CronJobs only if
        // pods cannot reach outside the cluster, or if the user has asked for this scenario by name.
        let may_run_any = ctx.is_named || ctx.cluster().capabilities().contains(&Capability::DivertHosts);
        if candidate.has_stub && candidate.is_named_like_backup {
            let check = ctx.check(BACKUP_JOB, built_in_check::DUMPS.id).about(Subject::store(&cron_job));
            ctx.record(check.when(Situation::NoFault).skipped(DumpByStub { cron_job }));
        } else if candidate.has_stub {
            ctx.note(format!("the CronJob {cron_job} is not run, since a stub replaces its image"));
        } else if !may_run_any && !candidate.is_named_like_backup {
            ctx.remark(CronJobNotRun { cron_job });
        } else {
            return true;
        }
        false
    }

    /// Keeps the trial if its Jobs can be tested. Otherwise reports why not, and closes it.
    async fn add(&mut self, trial: Trial<'a>) -> Result<(), Error> {
        let can_keep_files = volumes::can_keep_files(&trial.candidate.pod) || trial.bucket.may_be_used();
        match trial.bucket.why_not_runnable.clone() {
            Some(why) if trial.candidate.is_named_like_backup => trial.cannot_test(why),
            Some(why) => self.ctx.record_gap(Subject::workload(trial.name()), why),
            None if !can_keep_files && !trial.candidate.is_named_like_backup => {
                self.ctx.record_gap(Subject::workload(trial.name()), KeepsNoFiles.into());
            }
            None => {
                self.trials.push(trial);
                return Ok(());
            }
        }
        trial.close().await
    }
}
