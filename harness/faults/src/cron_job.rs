//! Starts a Job from a CronJob now, as `kubectl create job --from` does. Healing removes the Job, finished or not.

use crate::disturbance::Disturbance;
use crate::fault::{Fault, FaultContext};
use crate::replace::SHOWS_WITHIN;
use async_trait::async_trait;
use gauntlet_cluster::ready::{is_running, pod_problem, statuses};
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{Cluster, jobs};
use gauntlet_findings::{Error, findings};
use gauntlet_model::Capability;
use gauntlet_recording::Proof;
use k8s_openapi::api::core::v1::{ContainerStatus, Pod};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

findings! {
    JobBegun { job: String } = "cron-job-begun" => format!("the job {job} has started");
    JobRemoved { job: String } = "cron-job-removed" => format!("the job {job} is removed");
}

/// How long the Job may take to start, including the time to pull its image.
const STARTS_WITHIN: Duration = Duration::from_secs(180);

/// Starts one Job from a CronJob.
pub struct StartCronJob {
    started: CronJobStarted,
    run: String,
}

impl StartCronJob {
    pub const NEEDS: Capability = Capability::RestoreData;

    /// `run` is the id with which the Job is labelled.
    pub fn new(namespace: String, cron_job: String, run: String) -> Self {
        // A CronJob's name has at most 52 characters, which leaves room for a suffix of 11.
        let job = format!("{cron_job}-{:08x}", rand::random::<u32>());
        Self { started: CronJobStarted { namespace, cron_job, job }, run }
    }

    /// The name that the Job has or will have.
    pub fn job(&self) -> String {
        self.started.job.clone()
    }

    fn workload(&self) -> WorkloadRef {
        WorkloadRef::new("Job", &self.started.namespace, self.job())
    }

    fn has_begun(&self, snapshot: &Snapshot) -> Result<(), String> {
        let job = self.workload();
        if job.pods(snapshot).flat_map(|pod| statuses(pod)).any(has_run) {
            return Ok(());
        }
        let problem = job.pods(snapshot).find_map(|pod| pod_problem(pod));
        jobs::ended(snapshot, &job.namespace, &job.name).map(drop).map_err(|state| problem.unwrap_or(state))
    }

    fn is_removed(&self, snapshot: &Snapshot) -> Result<(), String> {
        let job = self.workload();
        let is_left = job.exists(snapshot) || job.pods(snapshot).any(|pod| pod.metadata.deletion_timestamp.is_none());
        if is_left { Err("it or one of its pods is still there".to_owned()) } else { Ok(()) }
    }
}

fn has_run(container: &ContainerStatus) -> bool {
    let mut states = container.state.iter().chain(&container.last_state);
    is_running(container) || states.any(|state| state.terminated.is_some())
}

#[async_trait]
impl Fault for StartCronJob {
    fn disturbance(&self) -> Arc<dyn Disturbance> {
        Arc::new(self.started.clone())
    }

    async fn act(&mut self, fault_context: &FaultContext) -> Result<(), Error> {
        let CronJobStarted { namespace, cron_job, job } = &self.started;
        let access = fault_context.cluster.access();
        let found = jobs::cron_job(access, namespace, cron_job).await?;
        let found = found.ok_or_else(|| Error::input(format!("there is no CronJob {namespace}/{cron_job}")))?;
        jobs::create(access, namespace, jobs::from_template(&found, job, &self.run, &BTreeMap::new())).await
    }

    async fn took_effect(&self, fault_context: &FaultContext) -> Proof {
        let what = format!("the job {} to start", self.job());
        fault_context.prove(&what, STARTS_WITHIN, |now| self.has_begun(now), JobBegun { job: self.job() }.into()).await
    }

    async fn is_healed(&self, fault_context: &FaultContext) -> Proof {
        let what = format!("the job {} to be removed", self.job());
        let shown = JobRemoved { job: self.job() }.into();
        fault_context.prove(&what, SHOWS_WITHIN, |now| self.is_removed(now), shown).await
    }
}

/// A Job was created from the CronJob.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct CronJobStarted {
    pub namespace: String,
    pub cron_job: String,
    pub job: String,
}

#[async_trait]
impl Disturbance for CronJobStarted {
    fn name() -> &'static str {
        "start-cron-job"
    }

    fn description(&self) -> String {
        format!("start the CronJob {}/{}", self.namespace, self.cron_job)
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        jobs::delete(cluster.access(), &self.namespace, &self.job).await
    }

    fn may_end(&self, _: &Pod) -> bool {
        false
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_job_has_begun_once_a_container_of_its_own_pod_has() {
        let fault = StartCronJob::new("ns".into(), "nightly".into(), "run".into());
        for (job, state, expected) in [
            (fault.job(), json!({"waiting": {"reason": "ErrImagePull"}}), false),
            (fault.job(), json!({"running": {}}), true),
            (fault.job(), json!({"terminated": {"exitCode": 1}}), true),
            ("nightly-1".to_owned(), json!({"running": {}}), false),
        ] {
            let pod = json!({"metadata": {"namespace": "ns", "ownerReferences": [{"kind": "Job", "name": job}]},
                "status": {"containerStatuses": [{"state": state}]}});
            let pods = vec![Arc::new(serde_json::from_value(pod).unwrap())];
            assert_eq!(fault.has_begun(&Snapshot { pods, ..Snapshot::default() }).is_ok(), expected, "{job} {state}");
        }
    }
}
