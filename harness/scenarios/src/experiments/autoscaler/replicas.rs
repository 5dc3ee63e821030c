//! A workload's desired replica count over time.

use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::{Snapshot, View};
use std::convert::Infallible;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;
use tokio::time::Instant;

/// The desired replicas of a workload, since the history was begun.
pub struct ReplicaHistory {
    workload: WorkloadRef,
    began: Instant,
    steps: Mutex<Vec<(Duration, u32)>>,
}

impl ReplicaHistory {
    pub fn begin(workload: WorkloadRef) -> Self {
        Self { workload, began: Instant::now(), steps: Mutex::default() }
    }

    /// The time since the history began.
    pub fn now(&self) -> Duration {
        self.began.elapsed()
    }

    /// Records every change of the desired replicas, until the future is dropped.
    pub async fn follow(&self, view: &View) -> Infallible {
        let mut changes = view.changes();
        loop {
            self.note(&view.snapshot());
            if changes.changed().await.is_err() {
                return std::future::pending().await;
            }
        }
    }

    /// Notes the desired replicas and returns them; `None` while the workload's controller has not seen
    /// the latest change.
    pub fn note(&self, snapshot: &Snapshot) -> Option<u32> {
        let wanted = self.workload.counts(snapshot).and_then(|(_, wanted)| u32::try_from(wanted).ok())?;
        let mut steps = self.steps.lock().unwrap_or_else(PoisonError::into_inner);
        if steps.last().is_none_or(|(_, last)| *last != wanted) {
            steps.push((self.now(), wanted));
        }
        Some(wanted)
    }

    /// Each number of replicas, with the time at which it was first seen.
    pub fn steps(&self) -> Vec<(Duration, u32)> {
        self.steps.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }
}
