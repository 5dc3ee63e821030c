//! `backup.jobs`: runs the CronJobs that may be backups and that no contract lists as such. What they leave is restored
//! into an empty server, and they must fail while their store is down.
//!
//! - `script`, `candidate`: what the manifests say of a CronJob
//! - `trial`: its Jobs; `volumes`, `files`: what they have written
//! - `source`: a store that it may save; `databases`: those that the application uses
//! - `pod`, `empty_server`: where a dump is restored; `comparison`: what it is compared with
//! - `round`: one backup and its restore; `outage`: a backup without its store
//! - `omissions`: what all CronJobs of a store leave out; `suspension`: schedules on clusters that reach real buckets

mod candidate;
mod comparison;
mod databases;
mod empty_server;
mod files;
mod omissions;
mod outage;
mod pod;
mod round;
mod script;
mod source;
mod suspension;
mod trial;
mod volumes;

pub use suspension::suspend_schedules;

use super::section::Backup;
use super::take::{BACKUP_JOB, BACKUP_NOT_SUSPENDED};
use candidate::{Candidate, Evidence, NoDump, is_named_backup};
use futures::future::try_join_all;
use gauntlet_chaos::hold::HoldContainer;
use gauntlet_cluster::host::programs::Tool;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::workload::{WorkloadEntry, WorkloadKind};
use gauntlet_core::event::Phase;
use gauntlet_core::{Capability, Error, Finding, Info, Situation, Subject, expectation, findings};
use gauntlet_engine::{Plan, Scenario, ScenarioContext, any_of};
use gauntlet_stores::driver::survey;
use round::Round;
use source::Source;
use trial::Trial;

findings! {
    NoUnlistedCronJob = "no-unlisted-cron-job"
        => "this overlay has no CronJob that may be a backup, beside those under `backups`";
    CronJobSuspended { cron_job: String } = "cron-job-suspended" => format!("the CronJob {cron_job} is suspended")
        => "{finding}";
    DumpByStandIn { cron_job: String } = "dump-by-stand-in" => format!("a stand-in runs in the CronJob {cron_job}");
}

pub struct BackupJobs;

impl Scenario for BackupJobs {
    fn info(&self) -> Info {
        Info {
            name: "backup.jobs",
            summary: "backup CronJobs are run: their dumps are restored, and they fail while the store is down",
            needs: &[HoldContainer::NEEDS, Capability::RestoreData],
            needs_contract: false,
            may_reach_outside: true,
            ..Info::USUAL
        }
    }

    fn tools(&self) -> &'static [Tool] {
        &[Tool::S3Server]
    }

    fn awaits_answers(&self, deployment: Deployment<'_>) -> bool {
        survey::may_appear(deployment) && deployment.workloads().any(|it| it.kind == WorkloadKind::CronJob)
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let is_listed = |name: &str| deployment.entries::<Backup>().any(|backup| backup.runs(name));
        let cron_jobs =
            deployment.workloads().filter(|it| it.kind == WorkloadKind::CronJob && !is_listed(&it.name.value));
        let cron_jobs = cron_jobs.filter(|it| deployment.stores().next().is_some() || is_named_backup(&it.name.value));
        let plans = cron_jobs.map(|workload| {
            let plan = Plan::new(move |ctx| run(ctx, workload)).about(Subject::workload(&workload.name.value));
            plan.judges(deployment.promises_of(&[expectation::DUMPS]))
        });
        any_of(plans, NoUnlistedCronJob)
    }
}

/// The CronJobs that are backups by their programs or names, and that are not suspended.
pub fn active_backups(ctx: &ScenarioContext) -> Vec<&WorkloadEntry> {
    let cron_jobs = ctx.deployment().workloads().filter(|it| it.kind == WorkloadKind::CronJob);
    let candidates = cron_jobs.filter_map(|workload| Candidate::new(ctx, workload));
    candidates.filter(|it| it.evidence != Evidence::Access && !it.is_suspended).map(|it| it.workload).collect()
}

async fn run(ctx: &ScenarioContext, workload: &WorkloadEntry) -> Result<(), Error> {
    let cron_job = workload.name.value.clone();
    // A job that only has access to a store may as well send invoices.
    let may_try_any = ctx.is_named || ctx.cluster().capabilities().contains(&Capability::DivertHosts);
    match Candidate::new(ctx, workload).filter(|it| may_try_any || it.evidence != Evidence::Access) {
        None => ctx.inapplicable(NoDump { cron_job }),
        Some(it) if it.is_suspended && it.evidence == Evidence::Program && it.siblings.is_empty() => {
            let check = ctx.check(BACKUP_NOT_SUSPENDED, expectation::DUMPS.id).about(it.subject());
            ctx.without_fault();
            ctx.record(check.when(Situation::NoFault).warning(CronJobSuspended { cron_job: cron_job.clone() }));
            ctx.cannot_test(Subject::workload(&cron_job), CronJobSuspended { cron_job });
        }
        Some(it) if it.is_suspended => ctx.inapplicable(CronJobSuspended { cron_job }),
        Some(it) if it.is_stand_in && it.is_of_store() => {
            ctx.without_fault();
            let check = ctx.check(BACKUP_JOB, expectation::DUMPS.id).about(it.subject());
            ctx.record(check.when(Situation::NoFault).not_judged(DumpByStandIn { cron_job }));
        }
        Some(it) if it.is_stand_in => ctx.inapplicable(DumpByStandIn { cron_job }),
        Some(candidate) => {
            let trial = Trial::open(ctx, candidate).await?;
            let tried = back_up(&trial).await;
            tried.and(trial.close().await)?;
        }
    }
    Ok(())
}

async fn back_up(trial: &Trial<'_>) -> Result<(), Error> {
    let ctx = trial.ctx;
    if let Some(why) = trial.bucket.refusal() {
        if trial.candidate.evidence != Evidence::Access {
            trial.cannot_test(why.clone());
        }
        ctx.inapplicable(why);
        return Ok(());
    }
    ctx.phase(Phase::Control);
    ctx.without_fault();
    let opened: Vec<_> = trial.candidate.stores.iter().map(|store| Source::open(ctx, store)).collect();
    let sources: Vec<Source<'_>> = try_join_all(opened).await?.into_iter().flatten().collect();
    for source in &sources {
        trial.supply(source).await?;
    }
    let Some(first) = (Round { trial, sources: &sources, is_first: true }).run().await? else { return Ok(()) };
    // Only a second backup shows a job that hands out its first dump again.
    if first.is_restored {
        let second = Round { trial, sources: &sources, is_first: false }.run().await?;
        // A job that takes no second backup shows nothing during an outage either.
        if second.is_none_or(|it| it.files.is_empty()) {
            return Ok(());
        }
    }
    outage::back_up_without_servers(trial, &first).await
}
