//! `backup.jobs`: a CronJob that runs a store's dump program, and that no contract lists as a backup, is run twice.
//! It must leave a dump, and must fail while the store is down. One that is only named like a backup must succeed.
//!
//! - `script`: what a CronJob runs
//! - `files`: what it has written

mod files;
mod script;

use super::damaged::INCOMPLETE_BACKUP_REPORTED;
use super::faulty::checks::{at_most_one_retry, incomplete};
use super::section::Backup;
use super::take::{BACKUP_JOB, Entry};
use crate::driver;
use crate::job_end::await_end;
use files::BACKUP_NOT_EMPTY;
use gauntlet_chaos::hold::HoldContainer;
use gauntlet_cluster::jobs::{self, Ended};
use gauntlet_cluster::startup::{self, Existing, problems};
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{images, ready};
use gauntlet_core::checks::kinds::STEADY_STATE;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::store::five_minutes;
use gauntlet_core::contract::workload::{WorkloadEntry, WorkloadKind};
use gauntlet_core::event::Phase;
use gauntlet_core::manifests::image::without_tag;
use gauntlet_core::manifests::{Manifest, Manifests};
use gauntlet_core::startup::StartupCause;
use gauntlet_core::{
    Capability, Check, CheckKind, CheckResult, Control, Error, Finding, Info, Situation, Subject, expectation,
    findings, words,
};
use gauntlet_engine::confirmed::Unusable;
use gauntlet_engine::{Plan, Scenario, ScenarioContext, any_of};
use k8s_openapi::api::batch::v1::CronJob;
use kube::ResourceExt;
use script::Script;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

findings! {
    NoUnlistedCronJob = "no-unlisted-cron-job"
        => "this overlay has no CronJob that may be a backup, beside those under `backups`";
    NoDump { cron_job: String } = "no-dump"
        => format!("the CronJob {cron_job} names no dump program of the deployment's stores");
    CronJobSuspended { cron_job: String } = "cron-job-suspended" => format!("the CronJob {cron_job} is suspended");
    DumpByStandIn { cron_job: String } = "dump-by-stand-in" => format!("a stand-in runs in the CronJob {cron_job}");
    DumpSucceeded { cron_job: String } = "dump-succeeded" => format!("a job of {cron_job} succeeded without a fault");
    FailedBesideStandIn { seen: Finding } = "failed-beside-stand-in"
        => format!("the job failed, but may need a program for which a stand-in runs: {seen}");
    DumpJobFailed { message: String } = "dump-job-failed" => format!("the job failed ({message})");
    PartialDumpLeft { cron_job: String, files: Vec<String> } = "partial-dump-left"
        => format!(
            "a job of {cron_job} failed, but left {} under the name of a backup\n\
             hint: write to another name, and rename the complete file",
            words::list(files)
        )
        => "{finding}";
    MayDumpElsewhere = "may-dump-elsewhere"
        => "the job succeeded, but it names no Service of the store and may have saved another one";
}

/// Programs with which a job may send its dump elsewhere.
const UPLOADS: &[&str] = &[
    "aws",
    "az",
    "azcopy",
    "b2",
    "borg",
    "curl",
    "gcloud",
    "git",
    "gsutil",
    "kopia",
    "kubectl",
    "lftp",
    "mc",
    "pg_restore",
    "python",
    "python3",
    "rclone",
    "restic",
    "rsync",
    "s3cmd",
    "s5cmd",
    "scp",
    "sftp",
    "ssh",
    "wget",
];

/// Attempts of the job without a fault, after the first: a new pod may meet the delays of the cluster.
const RETRIES: i32 = 2;

/// How much longer than without a fault the job may take to give up.
const GIVES_UP_WITHIN: Duration = Duration::from_secs(90);

const HIDDEN_FAILURE: &str =
    "a shell reports only the result of its last command, also in a pipe: begin the script with `set -euo pipefail`";

pub struct BackupJobs;

impl Scenario for BackupJobs {
    fn info(&self) -> Info {
        Info {
            name: "backup.jobs",
            summary: "CronJobs that dump a store are run: they leave a dump, and fail while the store is down",
            needs: &[HoldContainer::NEEDS, Capability::RestoreData],
            needs_contract: false,
            may_reach_outside: true,
            ..Info::USUAL
        }
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let is_listed = |name: &str| deployment.entries::<Backup>().any(|backup| backup.runs(name));
        let cron_jobs =
            deployment.workloads().filter(|it| it.kind == WorkloadKind::CronJob && !is_listed(&it.name.value));
        let cron_jobs = cron_jobs.filter(|it| deployment.stores().next().is_some() || is_named_backup(it));
        let plans = cron_jobs.map(|workload| {
            let plan = Plan::new(move |ctx| run(ctx, workload)).about(Subject::workload(&workload.name.value));
            plan.judges(deployment.promises_of(&[expectation::DUMPS]))
        });
        any_of(plans, NoUnlistedCronJob)
    }
}

fn is_named_backup(cron_job: &WorkloadEntry) -> bool {
    cron_job.name.value.contains("backup") && !cron_job.name.value.contains("restore")
}

async fn run(ctx: &ScenarioContext, workload: &WorkloadEntry) -> Result<(), Error> {
    let namespace = workload.namespace.as_str();
    let name = workload.name.as_str();
    let cron_job = jobs::cron_job(ctx.access(), namespace, name).await?;
    let cron_job = cron_job.ok_or_else(|| Error::harness(format!("there is no CronJob {namespace}/{name}")))?;
    match Trial::new(ctx, workload, cron_job) {
        Err(why) => ctx.inapplicable(why),
        Ok(trial) => {
            let begun = Instant::now();
            if let Some(good) = trial.control().await? {
                trial.outage(&good, begun.elapsed() + GIVES_UP_WITHIN).await?;
            }
        }
    }
    Ok(())
}

/// A CronJob, and the stores whose dump program it runs.
struct Trial<'a> {
    ctx: &'a ScenarioContext,
    namespace: &'a str,
    cron_job: CronJob,
    /// The names of the stores, in words; without any, that of the CronJob.
    stores: String,
    /// Their workloads, and others with the same image: replicas may have a workload of their own.
    servers: Vec<&'a WorkloadEntry>,
    names_server: bool,
    may_upload: bool,
}

impl<'a> Trial<'a> {
    /// The error is the reason why the CronJob is not tried.
    fn new(ctx: &'a ScenarioContext, workload: &'a WorkloadEntry, cron_job: CronJob) -> Result<Self, Finding> {
        let deployment = ctx.deployment();
        let rendered = Manifest::rendered(ctx.deployed_objects());
        let manifests = Manifests::new(&rendered);
        let name = || workload.name.value.clone();
        let deployed = |of: &WorkloadEntry| {
            let place = (of.kind.as_str(), of.namespace.as_str(), of.name.as_str());
            let mut all = manifests.workloads.iter().chain(manifests.unusable.iter().map(|(it, _)| it));
            all.find(|it| (it.kind, it.namespace, it.name) == place)
        };
        let job = deployed(workload).ok_or_else(|| NoDump { cron_job: name() })?;
        if cron_job.spec.suspend == Some(true) {
            return Err(CronJobSuspended { cron_job: name() }.into());
        }
        if job.all_containers().any(|it| images::is_substitute(it, &deployment.contract.images)) {
            return Err(DumpByStandIn { cron_job: name() }.into());
        }
        let script = Script::from_job(&manifests, job);
        // No client is needed to take a server away from its backup.
        let running = ctx.unusable_stores().iter().filter(|(_, why)| matches!(why, Unusable::Untestable(_)));
        let stores = deployment.stores().chain(running.map(|(store, _)| store));
        let stores: Vec<_> = stores.filter(|it| script.runs_any(driver::for_store(it).dump_commands())).collect();
        let image = |of: &WorkloadEntry| {
            let main = deployed(of)?.containers().find(|it| it["name"] == of.main_container());
            Some(without_tag(main.or(deployed(of)?.containers().next())?["image"].as_str()?))
        };
        let of_stores: Vec<&str> =
            stores.iter().filter_map(|it| image(deployment.workload(&it.workload.value)?)).collect();
        let is_server =
            |it: &&WorkloadEntry| it.kind.is_serving() && image(it).is_some_and(|own| of_stores.contains(&own));
        let servers: Vec<&WorkloadEntry> = deployment.workloads().filter(is_server).collect();
        if servers.is_empty() && !is_named_backup(workload) {
            return Err(NoDump { cron_job: name() }.into());
        }
        let services = servers.iter().filter_map(|it| deployed(it)).flat_map(|it| manifests.services(it));
        let names_server = services.map(Manifest::name).any(|service| script.mentions(service));
        let has_other_image = images::names(&job.manifest.object).any(|it| !of_stores.contains(&without_tag(it)));
        let stores = words::list(&stores.iter().map(|it| it.name.value.clone()).collect::<Vec<String>>());
        let stores = if servers.is_empty() { name() } else { stores };
        let may_upload = has_other_image || script.runs_any(UPLOADS);
        Ok(Self { ctx, namespace: workload.namespace.as_str(), cron_job, stores, servers, names_server, may_upload })
    }

    fn check(&self, kind: CheckKind, situation: Situation) -> Check {
        self.ctx.check(kind, expectation::DUMPS.id).about(Subject::store(&self.stores)).when(situation)
    }

    /// The name and the manifest of a Job.
    fn job(&self, part: &str) -> (String, Value) {
        let name = format!("gauntlet-{}-{part}", self.ctx.slug());
        let job = jobs::from_template(&self.cron_job, &name, &self.ctx.run, &BTreeMap::new());
        (name, job)
    }

    /// Runs the job without a fault, and returns the files that it is known to have written.
    /// `None` if the trial ends here.
    async fn control(&self) -> Result<Option<Vec<Entry>>, Error> {
        let ctx = self.ctx;
        let (name, mut job) = self.job("control");
        let within = five_minutes().0;
        let spec = job["spec"]["template"]["spec"].clone();
        let workload = startup::WorkloadRef::new("Job", self.namespace, &name);
        ctx.phase(Phase::Control);
        // A pod that is restarted in place is deleted, with its log, once it reaches the limit.
        job["spec"]["backoffLimit"] = json!(if spec["restartPolicy"] == "OnFailure" { RETRIES + 2 } else { RETRIES });
        jobs::create(ctx.access(), self.namespace, job).await?;
        let what = format!("the job {name} to end");
        let ended = ctx.view().wait_for(&what, within, ctx.progress(), |snapshot| success(&workload, snapshot)).await;
        let check = self.check(BACKUP_JOB, Situation::NoFault);
        let Ok(Some(ended)) = ended else {
            let result = ctx.judge_failed_job(&check, &workload, within).await;
            let is_substitute = |it: &Value| images::is_substitute(it, &ctx.deployment().contract.images);
            if ctx.deployed_objects().iter().flat_map(images::containers).any(is_substitute) {
                ctx.record(check.not_judged(FailedBesideStandIn { seen: result.finding }));
            } else if result.is_broken() {
                ctx.record(result);
            } else {
                ctx.cannot_test(Subject::workload(self.cron_job.name_any()), result.finding.clone());
                ctx.inapplicable(result.finding);
            }
            return jobs::delete(ctx.access(), self.namespace, &name).await.map(|()| None);
        };
        ctx.record(check.held(DumpSucceeded { cron_job: self.cron_job.name_any() }));
        let check = check.named(BACKUP_NOT_EMPTY);
        let written = files::written(ctx, self.namespace, &spec, &ended).await;
        let result = match &written {
            Ok(written) => files::judge(&check, written, self.may_upload),
            Err(why) => check.not_judged(why.clone()),
        };
        let is_clean = !result.is_broken();
        ctx.record(result);
        jobs::delete(ctx.access(), self.namespace, &name).await.map(|()| is_clean.then(|| written.unwrap_or_default()))
    }

    /// Runs the job while all servers are down.
    async fn outage(&self, good: &[Entry], within: Duration) -> Result<(), Error> {
        let ctx = self.ctx;
        let (name, job) = self.job("outage");
        let check = self.check(INCOMPLETE_BACKUP_REPORTED, Situation::PodDown(self.stores.clone()));
        if self.servers.is_empty() {
            ctx.without_fault();
            ctx.record(check.when(Situation::NoFault).not_judged(NoDump { cron_job: self.cron_job.name_any() }));
            return Ok(());
        }
        let observe = async {
            jobs::create(ctx.access(), self.namespace, at_most_one_retry(job.clone())).await?;
            ctx.record(match await_end(ctx, self.namespace, &name, within).await {
                Ok(ended) if ended.succeeded => self.judge_success(&check, &job, &ended, within).await,
                Ok(ended) => self.judge_failure(&check, &job, &ended, good).await,
                // It may be waiting for the store, and may still report success.
                Err(late) => check.not_judged(late),
            });
            jobs::delete(ctx.access(), self.namespace, &name).await
        };
        let control = Control::Clean { finding: DumpSucceeded { cron_job: self.cron_job.name_any() }.into() };
        if ctx.with_faults(self.holds(), &control, observe).await?.is_some() {
            ctx.check_steady_state(&check.named(STEADY_STATE), ctx.deployment().contract.steady_state.within.0).await;
        }
        Ok(())
    }

    fn holds(&self) -> Vec<HoldContainer> {
        let mut holds = Vec::new();
        for server in &self.servers {
            for pod in ready::pods_of(server, &self.ctx.view().snapshot()).iter().filter(|pod| ready::is_ready(pod)) {
                let names = pod.spec.iter().flat_map(|spec| &spec.containers).map(|it| it.name.as_str());
                let main = names.min_by_key(|name| *name != server.main_container());
                holds.extend(main.map(|name| HoldContainer::new(&server.namespace.value, pod.name_any(), name)));
            }
        }
        holds
    }

    async fn judge_failure(&self, check: &Check, job: &Value, ended: &Ended, good: &[Entry]) -> CheckResult {
        let written = files::written(self.ctx, self.namespace, &job["spec"]["template"]["spec"], ended).await;
        match written.map(|all| files::named(&files::named_like(good, all))) {
            Ok(left) if !left.is_empty() => {
                check.warning(PartialDumpLeft { cron_job: self.cron_job.name_any(), files: left.into_iter().collect() })
            }
            // The control has reported files that cannot be listed.
            _ => check.held(DumpJobFailed { message: ended.why.clone() }),
        }
    }

    async fn judge_success(&self, check: &Check, job: &Value, ended: &Ended, within: Duration) -> CheckResult {
        let written = files::written(self.ctx, self.namespace, &job["spec"]["template"]["spec"], ended).await;
        if !self.names_server && !written.as_deref().is_ok_and(files::are_empty) {
            return check.warning(MayDumpElsewhere);
        }
        let result =
            incomplete(check, Some(ended), written.map(|it| files::named(&it)).map_err(|why| why.message), within);
        let summary = format!("the backup job {} reports success{{during}}", self.cron_job.name_any());
        CheckResult { finding: result.finding.hint(HIDDEN_FAILURE).summarized(summary), ..result }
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
