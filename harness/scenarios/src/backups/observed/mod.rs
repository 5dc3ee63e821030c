//! `backup.jobs`: runs the CronJobs that the contract does not describe, and inspects what they write to volumes and
//! buckets. Files that restore into an empty server count as a backup, whatever the Job's name and command.
//!
//! - `candidate`: what a CronJob's manifest suggests about its purpose
//! - `suspension`: suspends CronJobs on clusters that can reach real buckets
//! - `trial`: runs the Jobs of one CronJob; `volumes`, `files`, `dates`: the files that those Jobs have written
//! - `source`: a store that a CronJob may back up; `databases`: the databases that the application uses
//! - `pod`, `empty_server`: the pod in which a dump is restored; `restores`: restores all dumps of a store
//! - `pairing`: matches each restored database with its original
//! - `no_backup`: a Job that has left no backup; `job_failure`: a Job that has failed
//! - `backups`: all of this, as the steps of the [procedure](crate::backups::procedure)

mod backups;
mod candidate;
mod databases;
mod dates;
mod empty_server;
mod files;
mod job_failure;
mod no_backup;
mod pairing;
mod pod;
mod restores;
mod source;
mod suspension;
mod trial;
mod volumes;

pub use suspension::suspend_schedules;

use super::procedure;
use super::section::Backup;
use backups::Observed;
use candidate::Candidate;
use gauntlet_cluster::host::programs::Tool;
use gauntlet_engine::{Plan, Scenario, ScenarioContext};
use gauntlet_findings::{Error, Finding, built_in_check, findings};
use gauntlet_model::Capability;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::workload::{WorkloadEntry, WorkloadKind};
use gauntlet_recording::Info;
use gauntlet_stores::driver::survey;

findings! {
    NoUnlistedCronJob = "no-unlisted-cron-job"
        => "this overlay has no CronJob other than those under `backups`";
    NoJobLeftBackup = "no-job-left-backup" => "no CronJob has left a backup of a store";
}

pub struct BackupJobs;

impl Scenario for BackupJobs {
    fn info(&self) -> Info {
        Info {
            name: "backup.jobs",
            summary: "runs backup CronJobs, and checks that dumps restore and Jobs fail while the store is down",
            needs: &[Capability::CrashContainer, Capability::RestoreData],
            needs_contract: false,
            may_reach_outside: true,
            ..Info::USUAL
        }
    }

    fn tools(&self) -> &'static [Tool] {
        &[Tool::S3Server]
    }

    fn awaits_answers(&self, deployment: OverlayContract<'_>) -> bool {
        survey::may_appear(deployment) && cron_jobs(deployment).next().is_some()
    }

    fn plan<'a>(&'a self, deployment: OverlayContract<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        if unlisted(deployment).next().is_none() {
            return Err(NoUnlistedCronJob.into());
        }
        Ok(vec![Plan::new(run).judges(deployment.promises_of(&[built_in_check::DUMPS]))])
    }
}

fn cron_jobs(deployment: OverlayContract<'_>) -> impl Iterator<Item = &WorkloadEntry> {
    deployment.workloads().filter(|workload| workload.kind == WorkloadKind::CronJob)
}

/// The CronJobs that neither take nor restore one of the contract's `backups`.
fn unlisted(deployment: OverlayContract<'_>) -> impl Iterator<Item = &WorkloadEntry> {
    cron_jobs(deployment)
        .filter(move |cron_job| !deployment.entries::<Backup>().any(|backup| backup.runs(&cron_job.name)))
}

/// The active CronJobs that the contract lists as backups, or that are named like backups.
pub fn active_backups(ctx: &ScenarioContext) -> Vec<&WorkloadEntry> {
    let is_listed = |name: &str| ctx.overlay_contract().entries::<Backup>().any(|backup| backup.workload.value == name);
    let candidates = cron_jobs(ctx.overlay_contract()).filter_map(|cron_job| Candidate::new(ctx, cron_job));
    let backups = candidates.filter(|candidate| candidate.is_named_like_backup || is_listed(candidate.name()));
    backups.filter(|candidate| !candidate.is_suspended).map(|candidate| candidate.workload).collect()
}

async fn run(ctx: &ScenarioContext) -> Result<(), Error> {
    ctx.without_fault();
    let mut candidates: Vec<_> =
        unlisted(ctx.overlay_contract()).filter_map(|cron_job| Candidate::new(ctx, cron_job)).collect();
    // Run backups first: other Jobs may prune, verify or upload their files.
    candidates.sort_by_key(|candidate| !candidate.is_named_like_backup);
    let mut observed = Observed::new(ctx);
    let tested = async {
        observed.open(candidates).await?;
        procedure::run(ctx, &mut observed).await
    };
    let tested = tested.await;
    tested.and(observed.close().await)?;
    if ctx.results().is_empty() {
        ctx.inapplicable(NoJobLeftBackup);
    }
    Ok(())
}
