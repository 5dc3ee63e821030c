//! The Jobs that are made from a CronJob, and what they write.

use super::candidate::{Candidate, Evidence, NoDump};
use super::source::Source;
use super::volumes;
use crate::bucket::Bucket;
use crate::take::{self, BACKUP_JOB};
use gauntlet_clients::now_us;
use gauntlet_cluster::images;
use gauntlet_cluster::jobs::{self, Ended};
use gauntlet_cluster::startup::{self, Existing, problems};
use gauntlet_cluster::view::Snapshot;
use gauntlet_core::contract::store::five_minutes;
use gauntlet_core::startup::StartupCause;
use gauntlet_core::{Check, CheckKind, CheckResult, Error, Finding, Situation, Subject, expectation, findings, words};
use gauntlet_engine::ScenarioContext;
use gauntlet_stores::driver::restore::Files;
use gauntlet_stores::driver::{self, Members};
use k8s_openapi::api::batch::v1::CronJob;
use kube::ResourceExt;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::time::Duration;

findings! {
    pub DumpSucceeded { cron_job: String } = "dump-succeeded"
        => format!("a job of {cron_job} succeeded without a fault");
    FailedBesideStandIn { seen: Finding } = "failed-beside-stand-in"
        => format!("the job failed, but may need a program for which a stand-in runs: {seen}");
    PartsSupplied { store: String, parts: Vec<String> } = "parts-supplied" => format!(
        "Gauntlet created {} in {store} because its backup asks for them; with stand-ins, nothing shows whether \
         the application has others",
        words::list(parts)
    );
}

/// The most attempts of a job without a fault, after the first.
pub const RETRIES: i32 = 2;

/// How the paths of objects in a bucket begin.
pub const UPLOADED: &str = "s3://";

/// A script ends at the first part that it misses, so each may take a job.
const MAX_REHEARSALS: usize = 12;

pub struct Trial<'a> {
    pub ctx: &'a ScenarioContext,
    pub candidate: Candidate<'a>,
    pub cron_job: CronJob,
    pub bucket: Bucket<'a>,
}

impl<'a> Trial<'a> {
    pub async fn open(ctx: &'a ScenarioContext, candidate: Candidate<'a>) -> Result<Self, Error> {
        let namespace = candidate.workload.namespace.as_str();
        let name = candidate.workload.name.as_str();
        let cron_job = jobs::cron_job(ctx.access(), namespace, name).await?;
        let cron_job = cron_job.ok_or_else(|| Error::harness(format!("there is no CronJob {namespace}/{name}")))?;
        let bucket = Bucket::open(ctx, namespace, &cron_job).await?;
        Ok(Self { ctx, candidate, cron_job, bucket })
    }

    pub async fn close(self) -> Result<(), Error> {
        self.bucket.close().await
    }

    pub fn name(&self) -> String {
        self.cron_job.name_any()
    }

    pub fn namespace(&self) -> &'a str {
        self.candidate.workload.namespace.as_str()
    }

    pub fn check(&self, kind: CheckKind) -> Check {
        self.ctx.check(kind, expectation::DUMPS.id).about(self.candidate.subject()).when(Situation::NoFault)
    }

    pub fn cannot_test(&self, why: impl Into<Finding>) {
        self.ctx.cannot_test(Subject::workload(self.name()), why);
    }

    pub fn members(&self) -> Result<Vec<Members<'a>>, Error> {
        self.candidate.stores.iter().map(|store| Members::new(self.ctx, store)).collect()
    }

    /// Creates a Job with at most so many retries, and returns its name.
    pub async fn start(&self, part: &str, retries: i32) -> Result<String, Error> {
        let name = format!("gauntlet-{}-{part}", self.ctx.slug());
        let mut job = jobs::from_template(&self.cron_job, &name, &self.ctx.run, &BTreeMap::new());
        let spec = &mut job["spec"];
        spec["backoffLimit"] = json!(spec["backoffLimit"].as_i64().unwrap_or(i64::MAX).min(retries.into()));
        // A pod that is restarted in place is deleted, with its log, once it reaches the limit.
        if spec["template"]["spec"]["restartPolicy"] == "OnFailure" {
            match retries {
                RETRIES => spec["backoffLimit"] = json!(RETRIES + 2),
                _ => spec["template"]["spec"]["restartPolicy"] = json!("Never"),
            }
        }
        self.bucket.prepare(&mut job).await?;
        // Kubernetes has times in whole seconds, and the files of an earlier job must be older than this one.
        tokio::time::sleep(Duration::from_micros(1_000_000 - now_us() % 1_000_000)).await;
        jobs::create(self.ctx.access(), self.namespace(), job).await.map(|()| name)
    }

    pub async fn succeeds(&self, job: &str) -> bool {
        let ctx = self.ctx;
        let workload = startup::WorkloadRef::new("Job", self.namespace(), job);
        let what = format!("the job {job} to end");
        let ended = ctx.view().wait_for(&what, five_minutes().0, ctx.progress(), |it| success(&workload, it)).await;
        matches!(ended, Ok(Some(_)))
    }

    pub async fn delete(&self, job: &str) -> Result<(), Error> {
        jobs::delete(self.ctx.access(), self.namespace(), job).await
    }

    /// What the last pod of a Job has written to volumes, and what the Job has uploaded.
    pub async fn written(&self, job: &str) -> Result<Files, Finding> {
        let snapshot = self.ctx.view().snapshot();
        let workload = startup::WorkloadRef::new("Job", self.namespace(), job);
        let pods =
            workload.pods(&snapshot).filter_map(|pod| Some((pod.creation_timestamp()?.0.as_second(), pod.clone())));
        let last = pods.max_by_key(|(created, _)| *created);
        let (since, pod) = last.ok_or_else(|| Finding::quote(format!("the pods of {job} are gone")))?;
        let stores = self.members()?;
        let mut files = volumes::of_job(self.ctx, &pod, &stores, since).await?;
        match self.bucket.written().await {
            Ok(objects) => files.extend(objects.into_iter().map(|(path, bytes)| (format!("{UPLOADED}{path}"), bytes))),
            Err(why) if files.is_empty() => return Err(why),
            Err(why) => self.ctx.remark(why),
        }
        if files.is_empty() {
            for members in &stores {
                files.extend(volumes::of_sidecars(members, since).await?);
            }
        }
        Ok(files)
    }

    fn has_stand_ins(&self) -> bool {
        let is_substitute = |it: &Value| images::is_substitute(it, &self.ctx.deployment().contract.images);
        self.ctx.deployed_objects().iter().flat_map(images::containers).any(is_substitute)
    }

    /// Where stand-ins run in place of the application, creates the parts of a store that the job asks for in vain.
    pub async fn supply(&self, source: &Source<'_>) -> Result<(), Error> {
        if !(source.restores.supplies_parts() && self.candidate.is_of_store() && self.has_stand_ins()) {
            return Ok(());
        }
        let mut parts = source.supply(&["--begin"]).await?;
        for _ in 0..MAX_REHEARSALS {
            let job = self.start(&format!("try-{:x}", now_us() / 1000), 0).await?;
            self.succeeds(&job).await;
            self.delete(&job).await?;
            let created = source.supply(&[]).await?;
            if created.is_empty() {
                break;
            }
            parts.extend(created);
        }
        if !parts.is_empty() {
            self.ctx.remark(PartsSupplied { store: source.name().to_owned(), parts });
        }
        Ok(())
    }

    /// Whether the job may need a program that does not run, or the databases and streams that it would create.
    fn may_miss_application(&self) -> bool {
        let Candidate { evidence, calls_stand_in, stores, .. } = &self.candidate;
        let mut kinds = stores.iter().filter_map(|it| driver::for_store(it).restores());
        let names_parts = kinds.any(|it| it.databases().is_some() || it.supplies_parts());
        self.has_stand_ins() && (*evidence != Evidence::Program || *calls_stand_in || names_parts)
    }

    /// Judges a Job that has not succeeded without a fault.
    pub async fn judge_failure(&self, job: &str) {
        let ctx = self.ctx;
        if self.candidate.evidence == Evidence::Access {
            return ctx.inapplicable(NoDump { cron_job: self.name() });
        }
        if let Some(excuse) = self.bucket.excuse(job).await {
            return self.cannot_test(excuse);
        }
        let check = self.check(BACKUP_JOB);
        let workload = startup::WorkloadRef::new("Job", self.namespace(), job);
        let result = ctx.judge_failed_job(&check, &workload, five_minutes().0).await;
        if self.may_miss_application() {
            ctx.record(check.not_judged(FailedBesideStandIn { seen: result.finding }));
        } else if result.is_broken() {
            take::remark_on_delays(ctx, self.namespace(), job).await;
            let hint = format!("{job} was made from the CronJob {}", self.name());
            ctx.record(CheckResult { finding: result.finding.hint(&hint), ..result });
        } else {
            self.cannot_test(result.finding);
        }
    }
}

/// The end of a job that has succeeded, or `None` once it is certain to fail. The error is its present state.
fn success(job: &startup::WorkloadRef, snapshot: &Snapshot) -> Result<Option<Ended>, String> {
    let is_stuck =
        problems(std::slice::from_ref(job), snapshot, &Existing::default()).iter().any(|it| match &it.cause {
            StartupCause::CrashLoop { restarts, .. } => *restarts >= RETRIES,
            StartupCause::Image { reason, .. } => reason != "ErrImagePull",
            cause => matches!(cause, StartupCause::ContainerNotCreated { .. }),
        });
    if is_stuck {
        return Ok(None);
    }
    jobs::ended(snapshot, &job.namespace, &job.name).map(|ended| ended.succeeded.then_some(ended))
}
