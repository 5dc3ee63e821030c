//! Runs the steps of a restore. Only steps in the contract are run.

use crate::backups::job_end::await_end;
use crate::backups::names::fill;
use crate::backups::take::Target;
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{jobs, not_yet, ready};
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_model::contract::store::RestoreStep;
use gauntlet_model::contract::workload::WorkloadKind;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use kube::api::{Api, DeleteParams};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

findings! {
    pub RestoreFailed { step: usize, of: usize, action: String, message: String } = "restore-failed"
        => format!("step {step} of {of} ({action}): {message}");
}

/// The settings that all steps of one restore share.
#[derive(Clone, Copy)]
struct Procedure<'a> {
    ctx: &'a ScenarioContext,
    namespace: &'a str,
    /// How long each step may take.
    within: Duration,
    /// The time of the backup that `{time}` stands for.
    time: &'a str,
}

/// Why a step did not complete: it failed, or Gauntlet could not run it.
enum Stopped {
    Failed(String),
    Error(Error),
}

impl From<Error> for Stopped {
    fn from(error: Error) -> Self {
        Self::Error(error)
    }
}

fn describe(step: &RestoreStep) -> String {
    match step {
        RestoreStep::DeletePod { pod } => format!("delete {pod}"),
        RestoreStep::AwaitReady { workload } => format!("await {workload}"),
        RestoreStep::RerunJob { job } => format!("run {job} again"),
        RestoreStep::RunJob { from, .. } => format!("run a job from {from}"),
    }
}

/// Runs the restore steps, in order, for the backup taken at `time`. The inner error describes the first step that
/// failed. `part` goes into the names of Jobs, to distinguish the Jobs of different restores.
///
/// # Errors
/// Gauntlet could not run a step.
pub async fn restore(
    ctx: &ScenarioContext,
    target: Target<'_>,
    time: &str,
    part: &str,
) -> Result<Result<(), Finding>, Error> {
    let procedure = Procedure { ctx, namespace: target.namespace(), within: target.backup.within.0, time };
    let of = target.backup.restore.len();
    for (number, step) in target.backup.restore.iter().enumerate() {
        let position = number + 1;
        let action = describe(step);
        ctx.note(format!("restore, step {position} of {of}: {action}"));
        let taken = match step {
            RestoreStep::DeletePod { pod } => procedure.delete_pod(pod).await,
            RestoreStep::AwaitReady { workload } => procedure.await_ready(workload).await,
            RestoreStep::RerunJob { job } => procedure.rerun(job).await,
            RestoreStep::RunJob { from, env } => {
                procedure.run_job(&format!("gauntlet-{}-{part}-{number}", ctx.slug), from, env).await
            }
        };
        match taken {
            Ok(()) => {}
            Err(Stopped::Failed(message)) => {
                return Ok(Err(RestoreFailed { step: position, of, action, message }.into()));
            }
            Err(Stopped::Error(error)) => return Err(error),
        }
    }
    Ok(Ok(()))
}

impl Procedure<'_> {
    async fn rerun(self, job: &str) -> Result<(), Stopped> {
        let access = self.ctx.access();
        let Some(new_job) = jobs::rerunnable(access, self.namespace, job).await? else {
            return Err(Stopped::Failed("there is no such job".to_owned()));
        };
        jobs::delete(access, self.namespace, job).await?;
        self.await_gone(job).await?;
        jobs::create(access, self.namespace, new_job).await?;
        self.await_success(job).await
    }

    async fn run_job(self, job: &str, from: &str, env: &BTreeMap<String, String>) -> Result<(), Stopped> {
        let access = self.ctx.access();
        let Some(template) = jobs::cron_job(access, self.namespace, from).await? else {
            return Err(Stopped::Failed("there is no such CronJob".to_owned()));
        };
        let env: BTreeMap<String, String> =
            env.iter().map(|(name, value)| (name.clone(), fill(value, self.time))).collect();
        jobs::create(access, self.namespace, jobs::from_template(&template, job, &self.ctx.run, &env)).await?;
        self.await_success(job).await
    }

    async fn await_success(self, job: &str) -> Result<(), Stopped> {
        match await_end(self.ctx, self.namespace, job, self.within).await {
            Ok(ended) if ended.succeeded => Ok(()),
            Ok(ended) => Err(Stopped::Failed(format!("the job failed: {}", ended.why))),
            Err(late) => Err(Stopped::Failed(late.message)),
        }
    }

    async fn await_gone(self, job: &str) -> Result<(), Error> {
        let gone = |snapshot: &Snapshot| match ready::find(&snapshot.jobs, (self.namespace, job)) {
            Some(_) => Err(not_yet!("it still exists")),
            None => Ok(()),
        };
        let ctx = self.ctx;
        let what = format!("the job {job} to be gone");
        ctx.view().until(&what, Duration::from_secs(60), ctx.progress(), gone).await
    }

    async fn await_ready(self, name: &str) -> Result<(), Stopped> {
        let ctx = self.ctx;
        let Some(workload) = ctx.overlay_contract().workload(name) else {
            return Err(Stopped::Failed("this overlay has no such workload".to_owned()));
        };
        if workload.kind == WorkloadKind::Job {
            return self.await_success(name).await;
        }
        let wanted = ctx.overlay_contract().replicas(workload) as usize;
        let all_ready = |snapshot: &Snapshot| {
            let pods = ready::pods_of(workload, snapshot);
            let up = pods.iter().filter(|pod| ready::is_ready(pod)).count();
            let errors: Vec<String> = pods.iter().filter_map(|pod| ready::pod_problem(pod)).take(3).collect();
            if up >= wanted { Ok(()) } else { Err(not_yet!("{up}/{wanted} ready ({})", errors.join("; "))) }
        };
        let waited = ctx.view().until(&format!("{name} to be ready"), self.within, ctx.progress(), all_ready).await;
        waited.map_err(|late| Stopped::Failed(late.message))
    }

    async fn delete_pod(self, pod: &str) -> Result<(), Stopped> {
        let ctx = self.ctx;
        let uid = ctx.view().snapshot().pod(self.namespace, pod).and_then(|found| found.uid());
        let api: Api<Pod> = Api::namespaced(ctx.access().client.clone(), self.namespace);
        let deleted = api.delete(pod, &DeleteParams::default()).await;
        drop(deleted.map_err(|error| Stopped::Failed(gauntlet_cluster::access::error_message(&error)))?);
        // The watch cache lags behind the API server. Wait until it shows the deletion, or the next step would mistake
        // the old pod for its replacement.
        let leaves = |snapshot: &Snapshot| {
            let stays = |pod: &Arc<Pod>| pod.uid() == uid && pod.metadata.deletion_timestamp.is_none();
            if snapshot.pods.iter().any(stays) { Err(not_yet!("it is not terminating")) } else { Ok(()) }
        };
        let left =
            ctx.view().until(&format!("{pod} to be deleted"), Duration::from_secs(60), ctx.progress(), leaves).await;
        left.map_err(Stopped::Error)
    }
}
