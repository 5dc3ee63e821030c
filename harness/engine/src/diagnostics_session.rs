//! Collects the diagnostics of one scenario: during a fault, after the scenario, and (for logs) just before a pod is
//! deleted. All of these share one size limit.

use crate::diagnostics::Collector;
use crate::directory::Directory;
use gauntlet_cluster::diagnostics::{Bounds, discard_logs, keep_logs};
use gauntlet_cluster::{Access, Cluster};
use k8s_openapi::api::core::v1::Pod;
use parking_lot::Mutex;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

/// The maximum time by which collecting diagnostics prolongs a fault.
const DURING_A_FAULT: Duration = Duration::from_secs(20);

const LOGS_WITHIN: Duration = Duration::from_secs(10);

/// The directory for logs of pods deleted during the scenario.
const DELETED_POD_LOGS: &str = "logs/gone";

pub(crate) struct DiagnosticsSession {
    scenario: String,
    directory: PathBuf,
    collector: Collector,
    reasons: Mutex<Reasons>,
    budget: Mutex<ByteBudget>,
}

/// The number of bytes that the remaining collections may write in total.
struct ByteBudget(usize);

impl ByteBudget {
    /// The bounds of a collection that may use `1 / part` of the remaining bytes.
    fn bounds(&self, total: Bounds, part: usize) -> Bounds {
        let all = self.0 / part;
        Bounds { all, file: total.file.min(all), ..total }
    }

    fn take(&mut self, bytes: usize) {
        self.0 = self.0.saturating_sub(bytes);
    }
}

/// Tracks whether diagnostics must be collected before a fault is healed, while the cause of a failure is still
/// visible.
#[derive(Debug, Default, Clone, PartialEq, Eq)]
struct Reasons {
    /// Whether a failure is suspected, and no diagnostics have been collected since.
    suspicion: bool,
    collected: usize,
}

impl Reasons {
    /// If a collection is due, returns the name of a new directory for it.
    fn take(&mut self) -> Option<String> {
        self.suspicion.then(|| self.next())
    }

    fn next(&mut self) -> String {
        let collected = self.collected + 1;
        *self = Self { suspicion: false, collected };
        if collected == 1 { "during-the-fault".to_owned() } else { format!("during-the-fault-{collected}") }
    }
}

impl DiagnosticsSession {
    pub fn new(scenario: &str, collector: Collector) -> Self {
        let budget = Mutex::new(ByteBudget(collector.bounds().all));
        let directory = Directory::diagnostics(scenario);
        Self { scenario: scenario.to_owned(), directory, collector, reasons: Mutex::default(), budget }
    }

    /// Marks a suspected failure, so that diagnostics are collected before the next fault is healed.
    pub fn suspect(&self) {
        self.reasons.lock().suspicion = true;
    }

    /// Collects diagnostics before a fault is healed, if a collection is due.
    pub async fn before_healing(&self, cluster: &dyn Cluster) {
        let part = self.reasons.lock().take();
        if let Some(part) = part {
            self.during(cluster, &part).await;
        }
    }

    /// Collects diagnostics when the scenario aborts with a fault still active.
    pub async fn collect_on_abort(&self, cluster: &dyn Cluster) {
        let part = self.reasons.lock().next();
        self.during(cluster, &part).await;
    }

    async fn during(&self, cluster: &dyn Cluster, part: &str) {
        // Leave half of the budget for later collections.
        let bounds = Bounds { within: DURING_A_FAULT, ..self.bounds(2) };
        self.collect(cluster, &self.directory.join(part), bounds).await;
    }

    /// Collects diagnostics after the scenario; `pods` are the pods at its end. Returns the directory of all
    /// collections.
    pub async fn collect_after_scenario(&self, cluster: &dyn Cluster, pods: &[Arc<Pod>]) -> String {
        let gone = self.collector.path(&self.directory.join(DELETED_POD_LOGS));
        pods.iter().filter(|pod| pod.metadata.deletion_timestamp.is_none()).for_each(|pod| discard_logs(pod, &gone));
        self.collect(cluster, &self.directory, self.bounds(1)).await;
        self.directory.display().to_string()
    }

    async fn collect(&self, cluster: &dyn Cluster, directory: &Path, bounds: Bounds) {
        let taken = self.collector.collect(cluster, directory, Some(&self.scenario), bounds).await;
        self.budget.lock().take(taken);
    }

    /// Bounds for `1 / part` of the remaining budget.
    fn bounds(&self, part: usize) -> Bounds {
        self.budget.lock().bounds(self.collector.bounds(), part)
    }

    /// Saves the logs of a pod that is about to be deleted.
    pub async fn save_pod_logs(&self, access: &Access, pod: &Pod) {
        let directory = self.collector.path(&self.directory.join(DELETED_POD_LOGS));
        let budget = self.bounds(8).file;
        // Use a timeout, because the request for logs hangs if the pod's node is down.
        let taken =
            tokio::time::timeout(LOGS_WITHIN, keep_logs(access, pod, &directory, self.collector.redactor(), budget))
                .await;
        self.budget.lock().take(taken.unwrap_or(0));
    }

    /// After a successful scenario, removes the logs of deleted pods, which were saved in case it failed. Returns the
    /// scenario's diagnostics directory if diagnostics were collected during a fault.
    pub fn forget(&self) -> Option<String> {
        let directory = self.collector.path(&self.directory);
        // Errors are expected: a directory may not exist, or may hold other files and must stay.
        let _ = std::fs::remove_dir_all(directory.join(DELETED_POD_LOGS));
        let _ = std::fs::remove_dir(directory.join("logs"));
        let _ = std::fs::remove_dir(&directory);
        (self.reasons.lock().collected > 0).then(|| self.directory.display().to_string())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The collections that these steps trigger. `s`: a failure is suspected, `h`: a fault is healed.
    fn collected(steps: &str) -> Vec<String> {
        let mut reasons = Reasons::default();
        let mut collected = Vec::new();
        for step in steps.chars() {
            match step {
                's' => reasons.suspicion = true,
                _ => collected.extend(reasons.take()),
            }
        }
        collected
    }

    #[test]
    fn all_collections_together_stay_within_the_bound_of_one() {
        let bounds = Bounds::from_total_bytes(1_000_000);
        let mut budget = ByteBudget(bounds.all);
        let mut taken = 0;
        for part in [2, 2, 8, 1] {
            let some = budget.bounds(bounds, part).all;
            assert!(some > 0);
            budget.take(some);
            taken += some;
        }
        assert_eq!(taken, bounds.all);
        assert_eq!(budget.bounds(bounds, 1).file, 0);
    }

    #[test]
    fn suspected_failure_is_collected_once_before_healing() {
        let first = "during-the-fault";
        let second = "during-the-fault-2";
        for (steps, expected) in [
            ("h", &[][..]),
            ("sh", &[first]),
            ("shsh", &[first, second]),
            // Two faults, healed one after the other.
            ("shh", &[first]),
        ] {
            assert_eq!(collected(steps), expected, "{steps}");
        }
    }
}
