//! A *trial* is the test of one CronJob. It creates Jobs from the CronJob, runs them, and collects the files that they
//! write.

use super::candidate::Candidate;
use super::source::Source;
use super::{dates, job_failure, volumes};
use crate::backups::archive::{self, Unpacked};
use crate::backups::bucket::{Bucket, Objects, Rejection};
use crate::backups::take::{self, BACKUP_JOB};
use gauntlet_checks::startup::StartupCause;
use gauntlet_cluster::clock::now_us;
use gauntlet_cluster::images;
use gauntlet_cluster::jobs::{self, Ended};
use gauntlet_cluster::poll::NotYet;
use gauntlet_cluster::startup::{self, Existing, problems};
use gauntlet_cluster::view::Snapshot;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::{Error, Finding, built_in_check, findings, words};
use gauntlet_manifests::{Manifest, Manifests};
use gauntlet_model::Situation;
use gauntlet_model::connections::failed;
use gauntlet_model::contract::store::{Store, five_minutes};
use gauntlet_recording::{Check, CheckKind, CheckResult, Subject};
use gauntlet_stores::driver::restore::Files;
use gauntlet_stores::driver::{self, Members};
use k8s_openapi::api::batch::v1::CronJob;
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::jiff::tz::TimeZone;
use k8s_openapi::jiff::{Span, Timestamp};
use kube::ResourceExt;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

findings! {
    FailedBesideStub { seen: Finding } = "failed-beside-stub"
        => format!("the job failed, but may need a program for which a stub runs: {seen}");
    PartsSupplied { store: String, parts: Vec<String> } = "parts-supplied" => format!(
        "Gauntlet created {} in {store} because the backup job expects them; with stubs, Gauntlet cannot tell whether \
         the application has others",
        words::list(parts)
    );
}

/// How often a Job may retry when no fault is injected.
const RETRIES: i32 = 2;

/// The path prefix of objects in a bucket.
pub const UPLOADED: &str = "s3://";

/// The maximum number of Jobs that are run to learn which objects, such as streams, a backup script expects. A script
/// exits at the first missing object, so each Job may reveal only one.
const MAX_REHEARSALS: usize = 12;

/// One CronJob under test.
pub struct Trial<'a> {
    pub ctx: &'a ScenarioContext,
    pub candidate: Candidate<'a>,
    cron_job: CronJob,
    pub bucket: Bucket<'a>,
    /// The last Job that succeeded without a fault.
    pub last_success: Option<Run>,
    /// The files that the last successful Job has written, or the reason why they could not be read.
    pub written: Result<Files, Finding>,
    /// The files of `written` after decompression and extraction.
    pub unpacked: Unpacked,
    /// The names of the stores that the CronJob has backed up.
    pub saves: BTreeSet<String>,
    /// Whether the second Job took no backup, so that the first backup is still the latest.
    pub is_stale: bool,
    /// The names of the Jobs that ran without a fault. They are kept until the end, for their logs.
    jobs: Vec<String>,
}

/// One Job that was created from the CronJob.
pub struct Run {
    pub name: String,
    /// The objects in the buckets before the Job began.
    objects: Objects,
    /// The Job's last pod, once the Job has ended.
    pod: Option<Arc<Pod>>,
    pub took: Duration,
    /// Why Gauntlet's S3 server rejected a request of the Job, if it did.
    pub rejection: Option<Rejection>,
}

impl<'a> Trial<'a> {
    pub async fn open(ctx: &'a ScenarioContext, candidate: Candidate<'a>) -> Result<Self, Error> {
        let namespace = candidate.workload.namespace.as_str();
        let name = candidate.name();
        let cron_job = jobs::cron_job(ctx.access(), namespace, name).await?;
        let cron_job = cron_job.ok_or_else(|| Error::harness(format!("there is no CronJob {namespace}/{name}")))?;
        Ok(Self {
            ctx,
            candidate,
            bucket: Bucket::open(ctx, namespace, &cron_job).await?,
            cron_job,
            last_success: None,
            written: Ok(Files::new()),
            unpacked: Unpacked::default(),
            saves: BTreeSet::new(),
            is_stale: false,
            jobs: vec![],
        })
    }

    /// Removes the trial's S3 server, and its Jobs unless diagnostics need their logs.
    pub async fn close(&self) -> Result<(), Error> {
        let has_failed = self.ctx.results().iter().any(CheckResult::is_failed);
        for job in self.jobs.iter().filter(|_| !has_failed) {
            self.delete(job).await?;
        }
        self.bucket.close().await
    }

    pub fn name(&self) -> String {
        self.cron_job.name_any()
    }

    pub fn namespace(&self) -> &'a str {
        self.candidate.workload.namespace.as_str()
    }

    pub fn schedule(&self) -> &str {
        &self.cron_job.spec.schedule
    }

    /// A check whose subject is the CronJob's related stores, or the CronJob itself if it has none.
    pub fn check(&self, kind: CheckKind) -> Check {
        let stores: Vec<String> = self.candidate.stores().iter().map(|store| store.name.value.clone()).collect();
        let subject = Subject::store(if stores.is_empty() { self.name() } else { words::list(&stores) });
        self.ctx.check(kind, built_in_check::DUMPS.id).about(subject).when(Situation::NoFault)
    }

    /// Whether the CronJob is named like a backup of this store, and its name mentions none of the stores that it has
    /// actually backed up. An example is a CronJob `orders-backup` that dumps only the store `users`.
    pub fn is_meant_only_for(&self, store: &Store) -> bool {
        let name = format!("-{}-", self.name());
        let name_contains = |store: &str| name.contains(&format!("-{store}-"));
        self.candidate.is_named_like_backup
            && name_contains(&store.name)
            && !self.saves.iter().any(|saved| name_contains(saved))
    }

    pub fn cannot_test(&self, why: impl Into<Finding>) {
        self.ctx.cannot_test(Subject::workload(self.name()), why);
    }

    /// Runs a Job to its end without a fault. The inner result is `Ok` if the Job succeeded, and `Err` otherwise.
    pub async fn run(&mut self) -> Result<Result<Run, Run>, Error> {
        let began = Instant::now();
        let mut run = self.start(RETRIES).await?;
        self.jobs.push(run.name.clone());
        let has_succeeded = self.succeeds(&run.name).await;
        run.took = began.elapsed();
        self.note_end(&mut run).await?;
        match self.ctx.recent_calls().await {
            Ok(calls) => self.candidate.note_calls(&calls),
            Err(error) => self.ctx.note(error.message),
        }
        Ok(if has_succeeded { Ok(run) } else { Err(run) })
    }

    /// Creates a Job with at most `retries` retries.
    pub async fn start(&self, retries: i32) -> Result<Run, Error> {
        static STARTED: AtomicU32 = AtomicU32::new(1);
        // Gauntlet attributes a pod's network calls to the workload whose name the pod's name begins with. So the Job's
        // name must begin with the CronJob's name, which is shortened to fit the limit of 63 characters.
        let name = format!("{:.50}-gauntlet-{}", self.name(), STARTED.fetch_add(1, Ordering::Relaxed));
        let mut job = jobs::from_template(&self.cron_job, &name, &self.ctx.run, &BTreeMap::new());
        let spec = &mut job["spec"];
        spec["backoffLimit"] = json!(spec["backoffLimit"].as_i64().unwrap_or(i64::MAX).min(retries.into()));
        // With `OnFailure`, Kubernetes deletes the pod and its log once `backoffLimit` is reached. There are two ways
        // to keep the log. A Job with the usual `RETRIES` gets a higher limit, so that the function `success` stops
        // waiting before Kubernetes gives up. A Job with fewer retries gets `Never`, under which failed pods remain.
        if spec["template"]["spec"]["restartPolicy"] == "OnFailure" {
            match retries {
                RETRIES => spec["backoffLimit"] = json!(RETRIES + 2),
                _ => spec["template"]["spec"]["restartPolicy"] = json!("Never"),
            }
        }
        let objects = self.bucket.prepare(&mut job).await?;
        // Wait for the next second: Kubernetes timestamps are in whole seconds, and an earlier Job's files must be
        // older than this Job.
        tokio::time::sleep(Duration::from_micros(1_000_000 - now_us() % 1_000_000)).await;
        jobs::create(self.ctx.access(), self.namespace(), job).await?;
        Ok(Run { name, objects, pod: None, took: Duration::ZERO, rejection: None })
    }

    async fn succeeds(&self, job: &str) -> bool {
        let ctx = self.ctx;
        let workload = startup::WorkloadRef::new("Job", self.namespace(), job);
        let what = format!("the job {job} to end");
        let has_ended = |snapshot: &Snapshot| success(&workload, snapshot);
        matches!(ctx.view().wait_for(&what, five_minutes().0, ctx.progress(), has_ended).await, Ok(Some(_)))
    }

    /// Fills in the `pod` and the `rejection` of a run whose Job has ended.
    pub async fn note_end(&self, run: &mut Run) -> Result<(), Error> {
        let snapshot = self.ctx.view().snapshot();
        let workload = startup::WorkloadRef::new("Job", self.namespace(), &run.name);
        run.pod = workload.pods(&snapshot).max_by_key(|pod| pod.creation_timestamp()).cloned();
        run.rejection = self.bucket.last_rejection().await?;
        Ok(())
    }

    pub async fn delete(&self, job: &str) -> Result<(), Error> {
        jobs::delete(self.ctx.access(), self.namespace(), job).await
    }

    /// Fetches the files that were written to the Job's volumes since its last pod was created, and the objects that
    /// were uploaded since the Job began. If there are none, looks on the volumes of the stores' sidecars.
    pub async fn written_since(&self, run: &Run) -> Result<Files, Finding> {
        let pod = run.pod.as_ref().ok_or_else(|| Finding::quote(format!("the pods of {} are gone", run.name)))?;
        let since = pod.creation_timestamp().map_or(0, |created| created.0.as_second());
        let stores = self.candidate.stores().into_iter().map(|store| Members::new(self.ctx, store));
        let stores: Vec<Members<'_>> = stores.collect::<Result<_, _>>()?;
        let mut files = volumes::of_job(self.ctx, pod, &stores, since).await?;
        match self.bucket.written(&run.objects).await {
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

    /// Whether a file of the last backup has a timestamp in its name, so that the next scheduled Job would use another
    /// name.
    pub fn has_dated_files(&self) -> bool {
        self.written.iter().flatten().any(|(path, _)| dates::is_dated(path, self.schedule()))
    }

    /// Moves the date in the file names of the last backup `days` into the past. See [`dates`].
    pub async fn backdate(&self, days: i64) {
        let today = Timestamp::now().to_zoned(TimeZone::UTC).date();
        let paths = self.written.iter().flatten().map(|(path, _)| path.as_str());
        let paths = paths.filter(|path| !path.starts_with(UPLOADED) && dates::is_dated(path, self.schedule()));
        let names = dates::backdated(paths, today, today.saturating_sub(Span::new().days(days)));
        let Some(pod) = self.last_success.as_ref().and_then(|run| run.pod.as_ref()).filter(|_| !names.is_empty())
        else {
            return;
        };
        self.ctx.note(match volumes::rename(self.ctx, pod, &names).await {
            Ok(()) => format!("the backup of {} now has an earlier date: {}", self.name(), words::lines(&names)),
            Err(error) => format!("the backup of {} keeps today's date: {}", self.name(), error.message),
        });
    }

    fn has_stubs(&self) -> bool {
        let is_stub =
            |container: &Value| images::is_substitute(container, &self.ctx.overlay_contract().contract.images);
        self.ctx.deployed_objects().iter().flat_map(images::containers).any(is_stub)
    }

    /// Creates the objects, such as streams, that the backup Job expects in a store. Normally the application creates
    /// them, so this is done only if stubs run in place of the application.
    pub async fn supply(&self, source: &Source<'_>) -> Result<(), Error> {
        let is_candidate_store = self.candidate.stores().iter().any(|store| store.name.value == source.name());
        if !(source.restores.supplies_parts() && is_candidate_store && self.has_stubs()) {
            return Ok(());
        }
        let mut parts = source.supply(&["--begin"]).await?;
        for _ in 0..MAX_REHEARSALS {
            let job = self.start(0).await?.name;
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

    /// Whether the Job may have failed only because a stub replaces the application: it may call the application, or
    /// need the databases and streams that the application would create.
    fn may_miss_application(&self) -> bool {
        let stores = self.candidate.stores();
        let mut kinds = stores.iter().map(|store| driver::for_store(store).restores());
        let has_named_parts = kinds.any(|kind| kind.databases().is_some() || kind.supplies_parts());
        self.has_stubs() && (stores.is_empty() || has_named_parts || self.candidate.calls_others())
    }

    /// Whether one of the CronJob's Jobs was seen to fail to connect to an address from its own settings.
    async fn has_failed_call(&self) -> bool {
        let Ok(calls) = self.ctx.recent_calls().await else { return false };
        let all = Manifest::rendered(&[self.ctx.deployed_objects(), self.ctx.left_out()].concat());
        let failures = failed::declared_calls(&Manifests::new(&all), &calls);
        failures.iter().any(|(caller, _)| caller.kind == "CronJob" && caller.name == self.name())
    }

    /// Records the result of a Job that failed without a fault. The failure is only a warning if two things hold:
    /// nothing suggests that the Job is a backup, and the Job may have failed only because a new deployment has no data
    /// for it.
    pub async fn judge_failure(&self, run: &Run) {
        let ctx = self.ctx;
        let is_backup = self.candidate.is_named_like_backup || !self.saves.is_empty();
        let fails = format!("the CronJob {} fails", self.name());
        let mut check = self.check(BACKUP_JOB);
        if !is_backup {
            check.failure = Some(format!("{fails}: {{finding}}").into());
        }
        if let Some(Rejection::WrongKey(why)) = &run.rejection {
            ctx.check_step(&check, Err(why.clone()));
            return;
        }
        let workload = startup::WorkloadRef::new("Job", self.namespace(), &run.name);
        let mut result = match self.bucket.why_inconclusive(&run.name, run.rejection.as_ref()).await {
            Some(reason) => check.inconclusive(reason),
            None => ctx.judge_failed_job(&check, &workload, five_minutes().0).await,
        };
        if self.may_miss_application() {
            ctx.record(check.skipped(FailedBesideStub { seen: result.finding }));
        } else if result.is_failed() {
            take::remark_on_delays(ctx, self.namespace(), &run.name).await;
            result.finding = result.finding.hint(&format!("{} was made from the CronJob {}", run.name, self.name()));
            if is_backup || job_failure::is_independent_of_data(&result.finding) || self.has_failed_call().await {
                ctx.record(result);
            } else {
                let summary = format!("{fails}, and may need data that a new deployment lacks: {{finding}}");
                ctx.record(check.warning(result.finding.summarized(summary)));
            }
        } else if is_backup {
            self.cannot_test(result.finding);
        } else {
            ctx.record(check.skipped(result.finding));
        }
    }
}

/// Decompresses the files and extracts archives. A dump of one of the `sources` that was split into parts is joined.
pub fn unpack(files: Files, sources: &[Source<'_>]) -> Unpacked {
    let is_dump = |bytes: &[u8]| {
        let opening = [(String::new(), bytes[..bytes.len().min(4096)].to_vec())].into();
        sources.iter().any(|source| !source.restores.dumps(&opening).is_empty())
    };
    archive::unpack(files, &is_dump)
}

/// Returns how a Job ended if it succeeded, or `None` once it is certain to fail. While neither is known, the error
/// describes the Job's state.
fn success(job: &startup::WorkloadRef, snapshot: &Snapshot) -> Result<Option<Ended>, NotYet> {
    let problems = problems(std::slice::from_ref(job), snapshot, &Existing::default());
    let is_stuck = problems.iter().any(|problem| match &problem.cause {
        StartupCause::CrashLoop { restarts, .. } => *restarts >= RETRIES,
        StartupCause::Image { reason, .. } => reason != "ErrImagePull",
        cause => matches!(cause, StartupCause::ContainerNotCreated { .. }),
    });
    if is_stuck {
        return Ok(None);
    }
    jobs::ended(snapshot, &job.namespace, &job.name).map(|ended| ended.succeeded.then_some(ended))
}
