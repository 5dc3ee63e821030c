//! `start-cron-job`: starts a Job from a CronJob, as `kubectl create job --from` does. Healing removes the Job,
//! finished or not.

use crate::disturbance::{FaultContext, Proven};
use crate::kind::{Hits, Injection, Kind, Properties, Site, Work};
use crate::pods::SHOWS_WITHIN;
use crate::{Disturbance, victims};
use async_trait::async_trait;
use gauntlet_cluster::poll::NotYet;
use gauntlet_cluster::ready::{is_running, pod_problem, statuses};
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{Cluster, jobs, not_yet};
use gauntlet_findings::{Error, findings};
use gauntlet_model::Capability;
use k8s_openapi::api::core::v1::{ContainerStatus, Pod};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

findings! {
    JobBegun { job: String } = "cron-job-begun" => format!("the job {job} has started");
    JobRemoved { job: String } = "cron-job-removed" => format!("the job {job} is removed");
}

/// How long the Job may take to start, including the time to pull its image.
const STARTS_WITHIN: Duration = Duration::from_secs(180);

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct StartCronJob(pub String);

#[async_trait]
impl Kind for StartCronJob {
    fn properties(&self) -> Properties {
        Properties::new(Hits::Other).at_once().needs(Capability::RestoreData)
    }

    fn workloads(&self) -> Vec<&str> {
        vec![&self.0]
    }

    async fn prepare(&self, site: Site<'_>) -> Result<Injection, Error> {
        let WorkloadRef { namespace, name, .. } = victims::workload(site.ctx, &self.0)?;
        // A CronJob's name has at most 52 characters, which leaves room for a suffix of 11.
        let job = format!("{name}-{:08x}", rand::random::<u32>());
        let work = Work::Job { namespace: namespace.clone(), name: job.clone() };
        Ok(Injection::of([CreateJob { namespace, cron_job: name, job, run: site.ctx.run.clone() }]).then(work))
    }
}

/// Starts one Job from a CronJob.
#[derive(Debug, Serialize, Deserialize)]
pub struct CreateJob {
    namespace: String,
    cron_job: String,
    job: String,
    /// The id with which the Job is labelled.
    #[serde(skip)]
    run: String,
}

impl CreateJob {
    fn workload(&self) -> WorkloadRef {
        WorkloadRef::new("Job", &self.namespace, &self.job)
    }

    fn has_begun(&self, snapshot: &Snapshot) -> Result<(), NotYet> {
        let job = self.workload();
        if job.pods(snapshot).flat_map(|pod| statuses(pod)).any(has_run) {
            return Ok(());
        }
        let problem = job.pods(snapshot).find_map(|pod| pod_problem(pod));
        jobs::ended(snapshot, &job.namespace, &job.name).map(drop).map_err(|state| problem.map_or(state, NotYet))
    }

    fn is_removed(&self, snapshot: &Snapshot) -> Result<(), NotYet> {
        let job = self.workload();
        let is_left = job.exists(snapshot) || job.pods(snapshot).any(|pod| pod.metadata.deletion_timestamp.is_none());
        if is_left { Err(not_yet!("it or one of its pods is still there")) } else { Ok(()) }
    }
}

fn has_run(container: &ContainerStatus) -> bool {
    let mut states = container.state.iter().chain(&container.last_state);
    is_running(container) || states.any(|state| state.terminated.is_some())
}

#[async_trait]
impl Disturbance for CreateJob {
    fn description(&self) -> String {
        format!("start the CronJob {}/{}", self.namespace, self.cron_job)
    }

    async fn inject(&self, ctx: &FaultContext) -> Result<(), Error> {
        let Self { namespace, cron_job, job, .. } = self;
        let access = ctx.cluster.access();
        let found = jobs::cron_job(access, namespace, cron_job).await?;
        let found = found.ok_or_else(|| Error::input(format!("there is no CronJob {namespace}/{cron_job}")))?;
        jobs::create(access, namespace, jobs::from_template(&found, job, &self.run, &BTreeMap::new())).await
    }

    async fn took_effect(&self, ctx: &FaultContext) -> Proven {
        let what = format!("the job {} to start", self.job);
        ctx.prove(&what, STARTS_WITHIN, |now| self.has_begun(now), JobBegun { job: self.job.clone() }).await
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        jobs::delete(cluster.access(), &self.namespace, &self.job).await
    }

    async fn is_healed(&self, ctx: &FaultContext) -> Proven {
        let what = format!("the job {} to be removed", self.job);
        let shown = JobRemoved { job: self.job.clone() };
        ctx.prove(&what, SHOWS_WITHIN, |now| self.is_removed(now), shown).await
    }

    fn may_end(&self, _: &Pod) -> bool {
        false
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use std::sync::Arc;

    #[test]
    fn a_job_has_begun_once_a_container_of_its_own_pod_has() {
        let fault = CreateJob {
            namespace: "ns".into(),
            cron_job: "nightly".into(),
            job: "nightly-ab".into(),
            run: "run".into(),
        };
        for (job, state, expected) in [
            (fault.job.clone(), json!({"waiting": {"reason": "ErrImagePull"}}), false),
            (fault.job.clone(), json!({"running": {}}), true),
            (fault.job.clone(), json!({"terminated": {"exitCode": 1}}), true),
            ("nightly-1".to_owned(), json!({"running": {}}), false),
        ] {
            let pod = json!({"metadata": {"namespace": "ns", "ownerReferences": [{"kind": "Job", "name": job}]},
                "status": {"containerStatuses": [{"state": state}]}});
            let pods = vec![Arc::new(serde_json::from_value(pod).unwrap())];
            assert_eq!(fault.has_begun(&Snapshot { pods, ..Snapshot::default() }).is_ok(), expected, "{job} {state}");
        }
    }
}
