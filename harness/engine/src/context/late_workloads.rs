//! Checks late workloads: those that controllers create after the deployment has come up.

use super::ScenarioContext;
use crate::controllers::{self, Controllers, CreatedByControllers};
use crate::release::Created;
use crate::startup::{self, StartupFailure};
use gauntlet_checks::findings::NoLongerReady;
use gauntlet_checks::kinds::{JOB_ENDS, STAYS_READY};
use gauntlet_cluster::access::RUN_LABEL;
use gauntlet_cluster::apply::name_of;
use gauntlet_cluster::startup::{WorkloadRef, workloads};
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{not_yet, ready};
use gauntlet_findings::error::WithContext;
use gauntlet_findings::finding::AsExpected;
use gauntlet_findings::{Error, built_in_check, findings};
use gauntlet_manifests::{Manifest, custom};
use gauntlet_model::Situation;
use gauntlet_recording::{CheckResult, Subject};
use k8s_openapi::api::core::v1::{Event, Pod};
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use serde_json::Value;
use std::sync::Arc;
use std::time::Duration;

findings! {
    DeletedJobFailed { reason: String } = "deleted-job-failed" => format!("it failed ({reason}), and was deleted");
    CreatedLate = "created-late"
        => "a controller created it after the deployment was up, so only its startup is checked";
}

/// The Event reasons with which Kubernetes reports a failed Job.
const JOB_FAILURES: [&str; 3] = ["BackoffLimitExceeded", "DeadlineExceeded", "PodFailurePolicy"];

/// How long the containers of a late workload must run before it passes, since some fail only after a while.
const MIN_AGE: Duration = Duration::from_secs(30);

impl ScenarioContext {
    /// Checks the late workloads; call this at the end of a scenario. If that scenario is [`startup::SCENARIO`], the
    /// late workloads are added to the deployed release.
    ///
    /// # Errors
    /// The cluster or the harness prevents a workload from starting.
    pub(crate) async fn check_late_workloads(&self) -> Result<(), Error> {
        if self.is_uninstalled() || self.results().iter().any(CheckResult::is_failed) {
            return Ok(());
        }
        let objects = match self.await_late_workloads().await {
            Ok(objects) => objects,
            Err(StartupFailure::Error(error)) => return Err(error),
            Err(StartupFailure::Failed(results)) => {
                results.into_iter().for_each(|result| self.record(result));
                return Ok(());
            }
        };
        self.check_deleted_jobs().await?;
        let late = controllers::long_running(&objects);
        let before = self.view().snapshot();
        for workload in &late {
            self.check_stays_ready(workload, &before).await;
            if !self.info.disturbs_nothing {
                self.record_gap(Subject::workload(&workload.name), CreatedLate.into());
            }
        }
        if self.info.name == startup::SCENARIO && !late.is_empty() {
            self.remark(CreatedByControllers { workloads: controllers::names(late) });
            let earlier = &self.release.created;
            let created = Created { objects: [earlier.objects.clone(), objects].concat(), ..Created::clone(earlier) };
            let mut release = self.release.with_created(created);
            release.system.resolved_images.extend(self.cluster().late_images().await?);
            self.upgraded.get_or_init(|| Arc::new(release));
        }
        Ok(())
    }

    async fn await_late_workloads(&self) -> Result<Vec<Value>, StartupFailure> {
        let Some(search) = &self.release.search else { return Ok(vec![]) };
        let known: Vec<String> = self.release.created.objects.iter().map(name_of).collect();
        let is_wanted = |object: &Value| {
            // Only the startup scenario checks all created objects. Other scenarios ignore two kinds: objects that the
            // scenario itself may have created through kubectl or Helm, and workloads such as Jobs, which the
            // scenario's faults may have made fail.
            let may_be_from_scenario =
                object["metadata"]["labels"][RUN_LABEL].is_string() && !custom::has_custom_owner(object);
            let is_judged =
                self.info.name == startup::SCENARIO || !(may_be_from_scenario || custom::is_transient(object));
            is_judged && !known.contains(&name_of(object))
        };
        let namespaces = self.release.namespaces();
        let controllers = Controllers {
            start: self.start(self.deployed_release(), &namespaces),
            search,
            applied: Manifest::rendered(&[&self.release.objects[..], &self.deployed_release().objects].concat()),
            resources: vec![],
            awaits_ends: false,
            is_wanted: &is_wanted,
        };
        if workloads(&controllers.objects().await?).is_empty() {
            return Ok(vec![]);
        }
        Ok(Box::pin(controllers.finish(self.progress())).await?.objects)
    }

    /// Fails a check for each Job that failed and was then deleted by its controller, so that only Events still show
    /// it. This is done only in the startup scenario of a new cluster, because later a fault could have made the Job
    /// fail.
    async fn check_deleted_jobs(&self) -> Result<(), Error> {
        if self.info.name != startup::SCENARIO || self.release.search.is_none() || self.earlier_runs > 0 {
            return Ok(());
        }
        let job_events = ListParams::default().fields("involvedObject.kind=Job");
        let events = Api::<Event>::all(self.access().client.clone()).list(&job_events).await;
        let events = events.with_context(|| "cannot list the Events of Jobs")?;
        let job = |event: &Event| {
            WorkloadRef::new(
                "Job",
                event.namespace().unwrap_or_default(),
                event.involved_object.name.clone().unwrap_or_default(),
            )
        };
        let applied = Manifest::rendered(&self.release.objects);
        for event in &events {
            let Some(reason) = event.reason.clone().filter(|reason| JOB_FAILURES.contains(&reason.as_str())) else {
                continue;
            };
            let failed = job(event);
            let belongs_to_other_user =
                self.access().is_shared && !self.release.namespaces().contains(&failed.namespace);
            let is_from_cron_job = applied.iter().any(|manifest| is_scheduled_by(&failed, manifest));
            let has_completed_later =
                events.iter().any(|event| event.reason.as_deref() == Some("Completed") && job(event) == failed);
            if !(belongs_to_other_user
                || is_from_cron_job
                || has_completed_later
                || failed.exists(&self.view().snapshot()))
            {
                let check = self.check(JOB_ENDS, built_in_check::STARTS.id).when(Situation::NoFault);
                self.record(check.about(Subject::workload(&failed.name)).failed(DeletedJobFailed { reason }));
            }
        }
        Ok(())
    }

    /// Watches the pods that were ready in `before`, until their containers have run for [`MIN_AGE`].
    async fn check_stays_ready(&self, workload: &WorkloadRef, before: &Snapshot) {
        let restarts = |pod: &Pod| ready::statuses(pod).map(|status| status.restart_count).sum::<i32>();
        let failed = |snapshot: &Snapshot| -> Vec<String> {
            let staying = workload.pods(snapshot).filter(|pod| pod.metadata.deletion_timestamp.is_none());
            let has_failed = |pod: &&Arc<Pod>| {
                let earlier = workload.pods(before).find(|old| old.uid() == pod.uid());
                earlier.is_some_and(|earlier| !ready::is_ready(pod) || restarts(pod) > restarts(earlier))
            };
            staying.filter(has_failed).map(|pod| ready::named_with_end(pod)).collect()
        };
        let is_decided = |snapshot: &Snapshot| match failed(snapshot) {
            pods if pods.is_empty() && workload.pods(before).any(|pod| is_young(pod)) => Err(not_yet!("it is new")),
            pods => Ok(pods),
        };
        let what = format!("{} to stay ready", workload.name);
        // Treat a timeout as success: nothing has failed for `MIN_AGE`, even if the node's clock still makes the
        // containers look younger than that.
        let pods = self.view().wait_for(&what, MIN_AGE, self.progress(), is_decided).await.unwrap_or_default();
        let check = self.check(STAYS_READY, built_in_check::STAYS_READY.id).when(Situation::NoFault);
        let check = check.about(Subject::workload(&workload.name));
        if !pods.is_empty() {
            self.record(check.failed(NoLongerReady { pods }));
        } else if self.info.name == startup::SCENARIO {
            self.record(check.passed(AsExpected));
        }
    }
}

/// Whether `manifest` is the CronJob that created `job`. Kubernetes names such a Job after its CronJob and its
/// scheduled time in minutes, for example `backup-29411520`.
fn is_scheduled_by(job: &WorkloadRef, manifest: &Manifest) -> bool {
    let Some((cron_job, minutes)) = job.name.rsplit_once('-') else { return false };
    manifest.kind() == "CronJob"
        && manifest.name() == cron_job
        && manifest.stated_namespace().is_none_or(|namespace| namespace == job.namespace)
        && minutes.parse::<u64>().is_ok()
}

fn is_young(pod: &Pod) -> bool {
    let mut starts =
        ready::statuses(pod).filter_map(|status| status.state.as_ref()?.running.as_ref()?.started_at.as_ref());
    starts.any(|start| Duration::try_from(ready::now().duration_since(start.0)).unwrap_or_default() < MIN_AGE)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_job_does_not_belong_to_a_cron_job_that_only_has_a_similar_name() {
        let cron_job = json!({"kind": "CronJob", "metadata": {"name": "backup", "namespace": "shop"}});
        let manifests = Manifest::rendered(&[cron_job]);
        for (namespace, name, expected) in [
            ("shop", "backup-29411520", true),
            ("shop", "backup-setup", false),
            ("shop", "backups-29411520", false),
            ("blog", "backup-29411520", false),
        ] {
            let job = WorkloadRef::new("Job", namespace, name);
            assert_eq!(is_scheduled_by(&job, &manifests[0]), expected, "{namespace}/{name}");
        }
    }
}
