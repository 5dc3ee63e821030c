//! Causes of a failure that are not the system's: an overloaded machine, and values that Gauntlet invented.

use super::ScenarioContext;
use gauntlet_cluster::startup::Problem;
use gauntlet_cluster::view::Snapshot;
use gauntlet_core::{CheckResult, Outcome};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use std::collections::BTreeSet;
use std::sync::Arc;

impl ScenarioContext {
    /// Changes the outcome to unknown if the check is broken only because these pods' probes timed out on an overloaded
    /// machine since the scenario began, or after a minute of extreme pressure.
    pub async fn unless_overloaded(
        &self,
        result: CheckResult,
        namespace: &str,
        pods: &BTreeSet<String>,
    ) -> CheckResult {
        if !result.is_broken() || pods.is_empty() {
            return result;
        }
        let snapshot = self.view().snapshot();
        let is_its = |pod: &&Arc<Pod>| pod.namespace().as_deref() == Some(namespace) && pods.contains(&pod.name_any());
        let present: Vec<Arc<Pod>> = snapshot.pods.iter().filter(is_its).cloned().collect();
        // The cause cannot be determined for a deleted pod.
        if present.len() < pods.len() {
            return result;
        }
        match self.processors.why_late(self.access(), namespace, &present, self.begun).await {
            Some(finding) => CheckResult { outcome: Outcome::Unknown, finding, ..result },
            None => self.processors.unless_pods_starved(result),
        }
    }

    /// The values that Gauntlet invented and that may be the cause of a problem: see [`crate::invented::unless_invented`].
    pub fn invented_values(&self, problem: &Problem, snapshot: &Snapshot) -> Vec<String> {
        self.release.system.invented_values(problem, snapshot)
    }
}
