//! Takes a backup with a Job created from the documented CronJob, and lists its files on the PVC.

use super::names;
use super::section::Backup;
use crate::backups::job_end::await_end;
use gauntlet_checks::cron_jobs::Setting;
use gauntlet_checks::startup::{Delay, delayed};
use gauntlet_cluster::agent_pod;
use gauntlet_cluster::jobs::{self, Ended};
use gauntlet_cluster::pvcs::{MOUNT, Pvc};
use gauntlet_cluster::startup::{self, Existing, late_policies, may_be_too_early, met_delays, problems};
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::duration::micros;
use gauntlet_findings::error::WithContext;
use gauntlet_findings::finding::TimedOut;
use gauntlet_findings::{Error, Finding, findings, words};
use gauntlet_model::Situation;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::store::Store;
use gauntlet_model::contract::workload::WorkloadEntry;
use gauntlet_recording::{Check, CheckKind, Subject, check_kinds};
use gauntlet_stores::driver;
use k8s_openapi::api::batch::v1::CronJob;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::time::Duration;

check_kinds! {
    pub BACKUP_JOB = "backup-job", "the backup Job succeeds{during}", "the backup of {subject} failed: {finding}";
    pub BACKUP_NOT_SUSPENDED = "backup-not-suspended", "the backup schedule is not suspended",
        "the backup schedule of {subject} is suspended: {finding}";
    BACKUP_SCHEDULE = "backup-schedule", "the backup runs on the promised schedule",
        "the backup of {subject} does not run on the promised schedule: {finding}";
}

findings! {
    BackupFiles { time: Option<String>, expected: Vec<String>, found: Vec<String> } = "backup-files" => {
        let found = if found.is_empty() { "no files at all".to_owned() } else { words::list(found) };
        format!("no complete set of {} from the time of the job; found {found}", words::list(expected))
    };
    JobFailedEarly { job: String } = "job-failed-early" => format!(
            "the job {job} failed within seconds, and NetworkPolicies can take up to 1.2 s to allow a new pod's \
             traffic, as on real clusters; run it with --ideal to see whether that was the cause"
        );
    JobDelayed { job: String, delays: Vec<Delay> } = "job-delayed"
        => format!("the job {job} failed: {}", delayed(delays));
}

/// A file or directory on the PVC.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct Entry {
    pub path: String,
    pub directory: bool,
    pub size: u64,
}

/// A backup, and its store and CronJob in the contract.
#[derive(Clone, Copy)]
pub struct Target<'a> {
    pub backup: &'a Backup,
    pub store: &'a Store,
    /// The CronJob.
    pub workload: &'a WorkloadEntry,
}

impl<'a> Target<'a> {
    /// All backups of the deployment.
    pub fn all(deployment: OverlayContract<'a>) -> impl Iterator<Item = Self> {
        deployment.entries::<Backup>().filter_map(move |backup| {
            let store = deployment.store(&backup.store.value)?;
            Some(Self { backup, store, workload: deployment.workload(&backup.workload.value)? })
        })
    }

    pub fn namespace(&self) -> &'a str {
        &self.workload.namespace.value
    }

    /// A check about the store under the backup's promise, or under the backup's name if the contract names none.
    pub fn check(&self, ctx: &ScenarioContext, name: CheckKind) -> Check {
        let promise = self.backup.promise.as_ref().map_or(self.backup.name.value.as_str(), |promise| promise.as_str());
        ctx.check(name, promise).about(Subject::store(&self.store.name.value))
    }

    /// The path patterns of all files that one backup writes.
    pub fn patterns(&self) -> Vec<String> {
        let streams = driver::for_store(self.store).test_data().streams();
        names::stream_patterns(&self.backup.files, streams)
    }

    /// # Errors
    /// The cluster has no such CronJob, or does not answer.
    pub async fn cron_job(&self, ctx: &ScenarioContext) -> Result<CronJob, Error> {
        let name = &self.workload.name.value;
        let found = jobs::cron_job(ctx.access(), self.namespace(), name).await?;
        found.ok_or_else(|| Error::harness(format!("there is no CronJob {name}")))
    }

    /// The PVC, accessed with the security context of the backup's pods.
    pub async fn pvc(&self, ctx: &ScenarioContext) -> Result<Pvc, Error> {
        let cron_job = self.cron_job(ctx).await?;
        let security = cron_job.spec.job_template.spec.and_then(|job| job.template.spec?.security_context);
        Ok(Pvc {
            namespace: self.namespace().to_owned(),
            pvc: self.backup.pvc.clone(),
            image: ctx.cluster().agent_image().to_owned(),
            run: ctx.run.clone(),
            security: security.map_or_else(agent_pod::security, |security| json!(security)),
            node: None,
        })
    }
}

/// Pairs the CronJob's `schedule` and `suspend` with the values that the contract promises. `check` must have the
/// store as its subject.
pub fn settings(check: &Check, backup: &Backup, cron_job: &CronJob) -> [Setting; 2] {
    let spec = json!(cron_job.spec);
    let setting =
        |name, expected, found| Setting { check: check.named(name).when(Situation::NoFault), expected, found };
    let is_suspended = json!(spec["suspend"].as_bool().unwrap_or(false));
    let schedule = setting(BACKUP_SCHEDULE, json!(backup.schedule), spec["schedule"].clone());
    [schedule, setting(BACKUP_NOT_SUSPENDED, json!(false), is_suspended)]
}

/// Builds a Job with this name from the backup's CronJob, without creating it.
///
/// # Errors
/// The cluster has no such CronJob, or does not answer.
pub async fn job(ctx: &ScenarioContext, target: Target<'_>, name: &str) -> Result<Value, Error> {
    let cron_job = target.cron_job(ctx).await?;
    Ok(jobs::from_template(&cron_job, name, &ctx.run, &BTreeMap::new()))
}

/// Runs a Job of the backup to its end; `None` when it did not end in time.
pub async fn run(ctx: &ScenarioContext, target: Target<'_>, name: &str, job: Value) -> Result<Option<Ended>, Error> {
    jobs::create(ctx.access(), target.namespace(), job).await?;
    Ok(await_end(ctx, target.namespace(), name, target.backup.within.0).await.ok())
}

/// If the cluster had delays that may explain why a Job failed, adds a remark that names them. For example, a
/// NetworkPolicy may have taken a moment to allow the traffic of the Job's new pod.
pub async fn remark_on_delays(ctx: &ScenarioContext, namespace: &str, name: &str) {
    let snapshot = ctx.view().snapshot();
    let policies = late_policies(ctx.cluster()).await;
    let failed = problems(&[startup::WorkloadRef::new("Job", namespace, name)], &snapshot, &Existing::default());
    let mut delays = Vec::new();
    for problem in &failed {
        delays.extend(met_delays(ctx.cluster(), problem, &snapshot, &policies).await);
    }
    if !delays.is_empty() {
        ctx.remark(JobDelayed { job: name.to_owned(), delays });
    } else if failed.iter().any(|problem| may_be_too_early(problem, &snapshot, &policies)) {
        ctx.remark(JobFailedEarly { job: name.to_owned() });
    }
}

/// Lists all files and directories on the backup's PVC.
pub async fn list(ctx: &ScenarioContext, target: Target<'_>) -> Result<Vec<Entry>, Error> {
    let pvc = target.pvc(ctx).await?;
    let listed = pvc.run_dataset_command(ctx.access(), &["files", MOUNT]).await?;
    serde_json::from_str(&listed).with_context(|| "the PVC's list cannot be read")
}

/// Checks that a backup's Job succeeded. `ended` is `None` if the Job did not end `within` its time limit.
///
/// # Errors
/// The job failed or timed out.
pub fn succeeded(ended: Option<&Ended>, within: Duration) -> Result<(), Finding> {
    match ended {
        Some(ended) if ended.succeeded => Ok(()),
        Some(ended) => Err(Finding::quote(&ended.why)),
        None => Err(TimedOut { after_us: micros(within), limit_us: None, last_seen: None }.into()),
    }
}

/// Finds the complete set of files that the Job has written, and returns the timestamp in their names. A set is
/// complete if every pattern matches a non-empty file with the same timestamp. That timestamp must lie between the
/// Job's start and end.
///
/// # Errors
/// There is no such set.
pub fn files(patterns: &[String], entries: &[Entry], ended: &Ended) -> Result<String, Finding> {
    let from = names::compact(&ended.started);
    let to = names::compact(&ended.ended);
    let found: Vec<Vec<&str>> = patterns.iter().map(|pattern| times(pattern, entries)).collect();
    let is_complete = |time: &&&str| found.iter().all(|times| times.contains(*time));
    let mut complete = found.iter().flatten().filter(is_complete);
    let time = complete.find(|time| from.as_str() <= **time && **time <= to.as_str());
    time.map(|time| (*time).to_owned()).ok_or_else(|| {
        Finding::from(BackupFiles {
            time: None,
            expected: patterns.to_vec(),
            found: entries.iter().map(|entry| format!("{} ({} bytes)", entry.path, entry.size)).collect(),
        })
    })
}

/// The timestamps in the paths of all non-empty entries that match the pattern.
fn times<'a>(pattern: &str, entries: &'a [Entry]) -> Vec<&'a str> {
    let filled = entries.iter().filter(|entry| entry.size > 0);
    filled.filter_map(|entry| names::time_in(pattern, &entry.path)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(path: &str, size: u64) -> Entry {
        Entry { path: path.into(), directory: false, size }
    }

    fn ended() -> Ended {
        let time = |time: &str| time.to_owned();
        Ended {
            succeeded: true,
            why: String::new(),
            started: time("2026-02-13T12:00:00Z"),
            ended: time("2026-02-13T12:00:09Z"),
        }
    }

    #[test]
    fn files_of_this_very_job_must_all_be_there_and_not_empty() {
        let patterns = ["n-{time}/A.s".to_owned(), "n-{time}/B.s".to_owned()];
        let now = "n-20260213T120003Z";
        let before = "n-20260213T110003Z";
        for (a, b, size, is_there) in [
            (now, now, 1, true),
            (now, now, 0, false),
            (now, before, 1, false),
            (before, before, 1, false),
            ("n-20260213T210003Z", "n-20260213T210003Z", 1, false),
        ] {
            let entries = [entry(&format!("{a}/A.s"), 1), entry(&format!("{b}/B.s"), size)];
            assert_eq!(files(&patterns, &entries, &ended()).is_ok(), is_there, "{entries:?}");
        }
        let none = Finding::from(BackupFiles { time: None, expected: patterns.to_vec(), found: vec![] });
        assert_eq!(files(&patterns, &[], &ended()), Err(none));
    }

    #[test]
    fn every_promise_about_the_cron_job_is_compared() {
        let contract = crate::systems::load("cordum").unwrap().contract;
        let backup = contract.for_overlay(None).unwrap().entries::<Backup>().next().unwrap();
        let promised = json!({"schedule": "0 * * * *", "jobTemplate": {}});
        let broken = |change: Value| {
            let mut spec = promised.clone();
            spec.as_object_mut().unwrap().extend(change.as_object().unwrap().clone());
            let cron_job: CronJob = serde_json::from_value(json!({"metadata": {}, "spec": spec})).unwrap();
            let check = Check::new("s", "cron-job", "p");
            let results = settings(&check, backup, &cron_job).map(|setting| setting.check());
            // The checks must not be tied to a fault. Otherwise a wrong schedule would be reported only if the scenario
            // later proved that its fault, the deletion of the data, took effect.
            assert!(results.iter().all(|result| result.check.situation == Some(Situation::NoFault)));
            results.iter().filter(|result| result.is_failed()).count()
        };
        assert_eq!(broken(json!({})), 0);
        for change in [json!({"schedule": "0 0 * * *"}), json!({"suspend": true})] {
            assert_eq!(broken(change.clone()), 1, "{change}");
        }
    }
}
