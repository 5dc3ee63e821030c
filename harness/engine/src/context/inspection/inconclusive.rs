//! Detects failures that the deployment did not cause: an overloaded machine, or values that Gauntlet generated.

use super::InspectionContext;
use crate::evidence::Evidence;
use crate::startup::{Start, StartupFailure};
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_findings::{Finding, Outcome};
use gauntlet_recording::{Check, CheckResult};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

/// The number of failing pods whose logs are read. Further ones mostly fail alike.
const EXAMINED_PODS: usize = 8;

impl InspectionContext {
    /// Changes a failed result to inconclusive in two cases: the only problem of these pods is that their probes timed
    /// out on an overloaded machine, or the failure follows a minute of extreme CPU pressure and may be one of
    /// time. If the result stays failed and a container was killed, the reason for the kill is added to the result.
    pub async fn unless_overloaded(
        &self,
        result: CheckResult,
        namespace: &str,
        pods: &BTreeSet<String>,
    ) -> CheckResult {
        if !result.is_failed() || pods.is_empty() {
            return result;
        }
        let snapshot = self.view().snapshot();
        let is_named_pod =
            |pod: &&Arc<Pod>| pod.namespace().as_deref() == Some(namespace) && pods.contains(&pod.name_any());
        let present: Vec<Arc<Pod>> = snapshot.pods.iter().filter(is_named_pod).cloned().collect();
        // The cause cannot be determined for a deleted pod.
        if present.len() < pods.len() {
            return result;
        }
        let evidence = self.evidence(&present).await;
        match self.grading.processors.why_late(self.access(), namespace, &present, self.noticed.begun).await {
            Some(finding) => CheckResult { outcome: Outcome::Inconclusive, finding, ..result },
            None => self.grading.processors.unless_pods_starved(evidence.explained(result)),
        }
    }

    /// The most telling evidence of these pods: the first that rules out slowness, or else the first of a kill.
    pub(super) async fn evidence(&self, pods: &[Arc<Pod>]) -> Evidence {
        let mut found = Evidence::default();
        for pod in pods.iter().take(EXAMINED_PODS) {
            let evidence = Evidence::of_pod(self.access(), &self.redactor, pod, self.noticed.begun).await;
            if !evidence.symptoms.may_be_slowness() {
                return evidence;
            }
            if found.kill.is_none() {
                found = evidence;
            }
        }
        found
    }

    /// Changes the outcome to inconclusive if the check has failed after a minute of extreme CPU pressure on this
    /// machine.
    pub fn unless_starved(&self, result: CheckResult) -> CheckResult {
        if result.is_failed() { self.grading.processors.unless_pods_starved(result) } else { result }
    }

    /// Returns the result for a Job that has not succeeded `within` the limit. Normally the result is a failure, with
    /// the cause and the Job's log. It is inconclusive if the Job might succeed with its real image and Secrets, or
    /// with access to hosts outside the cluster.
    pub async fn judge_failed_job(&self, check: &Check, job: &WorkloadRef, within: Duration) -> CheckResult {
        let namespaces = BTreeSet::from([job.namespace.clone()]);
        let start = Start { workloads: std::slice::from_ref(job), ..self.start(&self.release, &namespaces) };
        match start.explain(self.overlay_contract(), within, &self.grading.processors).await {
            StartupFailure::Error(error) => check.inconclusive(error),
            StartupFailure::Failed(results) => match results.into_iter().next() {
                Some(result) if result.is_failed() => check.failed(result.finding),
                Some(result) => check.inconclusive(result.finding),
                None => check.inconclusive(Finding::quote(format!("the job {} succeeded late", job.name))),
            },
        }
    }
}
