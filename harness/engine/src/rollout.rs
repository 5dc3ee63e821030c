//! Waits for a rollout, and fails early when a new pod is permanently unschedulable or cannot get its volume.

use crate::context::InspectionContext;
use gauntlet_checks::kinds::STEADY_STATE;
use gauntlet_checks::startup::{NotStarted, StartupCause};
use gauntlet_cluster::ready::is_ready;
use gauntlet_cluster::startup::{Existing, Problem, WorkloadRef, problems};
use gauntlet_cluster::view::Snapshot;
use gauntlet_recording::{Check, Subject};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout_at};

/// Time for controllers and the scheduler to free capacity before a pod counts as stuck.
const STUCK_AFTER: Duration = Duration::from_secs(30);

/// A pod counts as stuck if two polls, this far apart, find its volume in use by a ready pod on another node.
const VOLUMES_READ_EVERY: Duration = Duration::from_secs(10);

impl InspectionContext {
    /// Like [`Self::check_steady_state`], after a rollout was triggered. An unschedulable pod fails the check early
    /// only on simulated clusters, because real clusters may add nodes.
    pub async fn check_rollout(&self, check: &Check, within: Duration) -> bool {
        let Problem { workload, pod, cause, .. } = tokio::select! {
            is_steady = self.check_steady_state(check, within) => return is_steady,
            problem = self.await_stuck(), if self.cluster().is_simulated() => problem,
            problem = self.await_volume_in_use() => problem,
        };
        let finding = NotStarted { pod, ..NotStarted::new(cause) };
        self.check_step(&check.named(STEADY_STATE).about(Subject::workload(workload.name)), Err(finding.into()))
    }

    async fn await_volume_in_use(&self) -> Problem {
        let namespaces = self.workloads.iter().map(|workload| workload.namespace.clone()).collect();
        let mut waiting_pod = None;
        loop {
            sleep(VOLUMES_READ_EVERY).await;
            let existing = Existing::read(self.access(), &namespaces).await;
            let found = problems(&self.workloads, &self.view().snapshot(), &existing);
            match found.into_iter().find(|problem| matches!(problem.cause, StartupCause::VolumeInUse { .. })) {
                Some(problem) if problem.pod == waiting_pod => return problem,
                problem => waiting_pod = problem.and_then(|problem| problem.pod),
            }
        }
    }

    async fn await_stuck(&self) -> Problem {
        let mut changes = self.view().changes();
        let mut since = None;
        loop {
            changes.mark_unchanged();
            let snapshot = self.view().snapshot();
            let serving = self.workloads.iter().filter(|workload| workload.is_serving());
            let pods = serving.flat_map(|workload| workload.pods(&snapshot).map(move |pod| (workload, &**pod)));
            let stuck = unscheduled(&pods.collect::<Vec<_>>());
            since = stuck.as_ref().map(|_| since.unwrap_or_else(Instant::now));
            let until = since.unwrap_or_else(Instant::now) + STUCK_AFTER + longest_min_ready(&snapshot);
            match (timeout_at(until, changes.changed()).await, stuck) {
                (Err(_), Some(stuck)) => return stuck,
                // The view has closed, which also ends the wait for the steady state.
                (Ok(Err(_)), _) => std::future::pending().await,
                _ => {}
            }
        }
    }
}

/// Finds an unschedulable pod. Returns `None` while any other pod is starting or terminating, because capacity may then
/// be freed soon. Each pod is paired with its workload.
fn unscheduled(pods: &[(&WorkloadRef, &Pod)]) -> Option<Problem> {
    let unscheduled_pod = |(workload, pod): &(&WorkloadRef, &Pod)| {
        let mut conditions = pod.status.iter().flat_map(|status| status.conditions.iter().flatten());
        let refused = conditions.find(|condition| {
            condition.type_ == "PodScheduled" && condition.reason.as_deref() == Some("Unschedulable")
        })?;
        let cause = StartupCause::NotScheduled { message: refused.message.clone().unwrap_or_default() };
        Some(Problem { workload: WorkloadRef::clone(workload), pod: Some(pod.name_any()), container: None, cause })
    };
    let unready: Option<Vec<Problem>> = pods.iter().filter(|(_, pod)| !is_ready(pod)).map(unscheduled_pod).collect();
    unready?.into_iter().next()
}

/// The largest `minReadySeconds`: a rollout can pause this long with all pods ready.
fn longest_min_ready(snapshot: &Snapshot) -> Duration {
    let deployments = snapshot.deployments.iter().filter_map(|deployment| deployment.spec.as_ref()?.min_ready_seconds);
    let stateful_sets =
        snapshot.stateful_sets.iter().filter_map(|stateful_set| stateful_set.spec.as_ref()?.min_ready_seconds);
    let daemon_sets = snapshot.daemon_sets.iter().filter_map(|daemon_set| daemon_set.spec.as_ref()?.min_ready_seconds);
    let seconds = deployments.chain(stateful_sets).chain(daemon_sets).max().unwrap_or(0);
    Duration::from_secs(seconds.unsigned_abs().into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_pod_is_stuck_only_while_no_other_starts_or_terminates() {
        // `r`eady, `s`tarting, `l`eaving, `u`nschedulable
        let pod = |state: char| -> Pod {
            let condition = match state {
                'u' => json!({"type": "PodScheduled", "status": "False", "reason": "Unschedulable"}),
                _ => json!({"type": "Ready", "status": if state == 's' { "False" } else { "True" }}),
            };
            let metadata =
                json!({"name": state, "deletionTimestamp": (state == 'l').then_some("2026-01-01T00:00:00Z")});
            serde_json::from_value(json!({"metadata": metadata, "status": {"conditions": [condition]}})).unwrap()
        };
        let web = WorkloadRef::new("Deployment", "shop", "web");
        for (states, is_stuck) in [("rru", true), ("ruu", true), ("rsu", false), ("rlu", false), ("rr", false)] {
            let pods: Vec<Pod> = states.chars().map(pod).collect();
            let pods: Vec<(&WorkloadRef, &Pod)> = pods.iter().map(|pod| (&web, pod)).collect();
            assert_eq!(unscheduled(&pods).is_some(), is_stuck, "{states}");
        }
    }
}
