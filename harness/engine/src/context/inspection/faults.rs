//! The faults of a scenario so far. Client histories are checked against them. Only a `ScenarioContext` adds faults.

use super::InspectionContext;
use super::intervals::Intervals;
use gauntlet_cluster::clock::now_us;
use gauntlet_faults::Disturbance;
use gauntlet_recording::interval::FaultInterval;
use parking_lot::{Mutex, MutexGuard};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

#[derive(Clone, Default)]
pub(crate) struct Faults {
    /// Set once a fault or an action of this plan has affected the system.
    pub is_disturbed: Arc<AtomicBool>,
    /// Set once Helm has removed the deployment.
    pub is_uninstalled: Arc<AtomicBool>,
    /// The faults that this plan has injected.
    pub injected: Arc<Mutex<Vec<Arc<dyn Disturbance>>>>,
    /// The faults of all plans of the scenario.
    intervals: Arc<Mutex<Intervals>>,
}

impl InspectionContext {
    pub(crate) fn intervals(&self) -> MutexGuard<'_, Intervals> {
        self.faults.intervals.lock()
    }

    /// The intervals of the scenario's faults so far. Intervals that are still open end at the current time.
    pub fn fault_intervals(&self) -> Vec<FaultInterval> {
        self.intervals().until(now_us())
    }

    /// Copies each fault's interval into that fault's record in the scenario's observations.
    pub(crate) fn record_intervals(&self) {
        let intervals = self.fault_intervals();
        self.observe(|observations| {
            for (record, interval) in observations.faults.iter_mut().zip(intervals) {
                record.interval = Some(interval);
            }
        });
    }
}
