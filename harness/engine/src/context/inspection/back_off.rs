//! Waits for a recovery without counting the restart back-off that faults have caused. A container that exits while its
//! database is down may wait in `CrashLoopBackOff` for minutes after the database is back, and no manifest can change
//! that.

use super::InspectionContext;
use super::intervals::{Intervals, OPEN};
use gauntlet_cluster::clock::now_us;
use gauntlet_cluster::poll::{NotYet, TimedOut};
use gauntlet_cluster::ready::{is_finished, statuses};
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_findings::words::seconds;
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_recording::interval::workload_key;
use k8s_openapi::api::core::v1::ContainerStatus;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::ResourceExt;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

const SECOND_US: u64 = 1_000_000;

/// A kubelet's longest back-off.
const MAX_BACK_OFF_US: u64 = 300 * SECOND_US;

/// A container that has exited and is waiting to be restarted, with the start and end of its last execution.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Exit {
    /// The [`workload_key`] of the container's workload.
    workload: String,
    pod: String,
    started_us: u64,
    ended_us: u64,
}

impl Exit {
    /// Returns how much of the back-off `waited` does not count against the recovery. If a fault explains the exit,
    /// that is the part after the fault's end, and otherwise nothing. A fault explains the exit if one of the
    /// `hindrances`, the windows in which faults could make this container exit, overlaps the container's last
    /// execution.
    fn tolerated_us(&self, waited: TimeWindow, hindrances: &[TimeWindow]) -> u64 {
        // Timestamps in the API have a resolution of one second.
        let overlapping = hindrances
            .iter()
            .filter(|hindrance| hindrance.from_us < self.ended_us + SECOND_US && self.started_us <= hindrance.to_us);
        let Some(fault_end_us) = overlapping.map(|hindrance| hindrance.to_us).max() else { return 0 };
        waited.to_us.saturating_sub(waited.from_us.max(fault_end_us)).min(MAX_BACK_OFF_US)
    }
}

/// Returns the times at which the container last started and exited, or `None` unless it is waiting for a restart.
fn last_run(status: &ContainerStatus) -> Option<(u64, u64)> {
    let state = status.state.as_ref()?;
    let run = match state.waiting.as_ref().and_then(|waiting| waiting.reason.as_deref()) {
        Some("CrashLoopBackOff") => status.last_state.as_ref()?.terminated.as_ref()?,
        _ => state.terminated.as_ref().filter(|run| run.exit_code != 0)?,
    };
    // A container that could not be started has the year 1970 as its start.
    let us = |time: Option<&Time>| u64::try_from(time?.0.as_microsecond()).ok().filter(|us| *us > 0);
    let ended_us = us(run.finished_at.as_ref())?;
    Some((us(run.started_at.as_ref()).unwrap_or(ended_us), ended_us))
}

fn exits(workloads: &[WorkloadRef], snapshot: &Snapshot) -> Vec<Exit> {
    let mut exits = Vec::new();
    for workload in workloads.iter().filter(|workload| workload.is_serving()) {
        for pod in workload.pods(snapshot).filter(|pod| pod.metadata.deletion_timestamp.is_none() && !is_finished(pod))
        {
            for (started_us, ended_us) in statuses(pod).filter_map(last_run) {
                let workload = workload_key(&workload.namespace, &workload.name);
                exits.push(Exit { workload, pod: pod.name_any(), started_us, ended_us });
            }
        }
    }
    exits
}

/// The window in which each container was seen in back-off. The window is open while the container still waits.
#[derive(Default)]
struct BackOffs(BTreeMap<Exit, TimeWindow>);

impl BackOffs {
    fn observe(&mut self, waiting: Vec<Exit>, at_us: u64) {
        self.0.values_mut().for_each(|waited| waited.to_us = waited.to_us.min(at_us));
        for exit in waiting {
            self.0.entry(exit).or_insert(TimeWindow { from_us: at_us, to_us: OPEN }).to_us = OPEN;
        }
    }

    /// The longest tolerated back-off so far, and the name of its pod.
    fn tolerated(&self, intervals: &Intervals, now_us: u64) -> Option<(u64, &str)> {
        let each = self.0.iter().map(|(exit, waited)| {
            let so_far = TimeWindow { to_us: waited.to_us.min(now_us), ..*waited };
            (exit.tolerated_us(so_far, &intervals.hindrances(&exit.workload)), exit.pod.as_str())
        });
        each.max().filter(|(us, _)| *us >= SECOND_US)
    }
}

impl InspectionContext {
    /// Waits until `condition` holds. The time limit `within` is extended if a container that a fault made exit is
    /// still in back-off after the fault has ended. The extension is the longest such remaining back-off.
    ///
    /// # Errors
    /// The extended limit has passed.
    pub async fn await_recovery<T: Send>(
        &self,
        what: &str,
        within: Duration,
        mut condition: impl FnMut(&Snapshot) -> Result<T, NotYet> + Send,
    ) -> Result<T, TimedOut<NotYet>> {
        let began = Instant::now();
        let workloads = self.current_workloads();
        let mut back_offs = BackOffs::default();
        let mut limit = within;
        loop {
            let look = |snapshot: &Snapshot| {
                back_offs.observe(exits(&workloads, snapshot), now_us());
                condition(snapshot)
            };
            let waited = self.view().wait_for(what, limit.saturating_sub(began.elapsed()), self.progress(), look).await;
            let (tolerated_us, pod) = back_offs.tolerated(&self.intervals(), now_us()).unwrap_or_default();
            let extended = within + Duration::from_secs(tolerated_us.div_ceil(SECOND_US));
            if waited.is_err() && extended > limit {
                limit = extended;
                continue;
            }
            if limit > within {
                self.note(format!("not counted: {} of back-off that the fault caused in {pod}", seconds(tolerated_us)));
            }
            return waited.map_err(|late| late.in_all(limit));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_back_off_that_outlasts_the_fault_of_its_run_is_tolerated() {
        let window = |from: u64, to: u64| TimeWindow { from_us: from * SECOND_US, to_us: to.saturating_mul(SECOND_US) };
        for (case, run, waited, fault, expected) in [
            ("exited under the fault", window(15, 16), window(20, 56), window(10, 20), 36),
            ("gave up after it", window(19, 22), window(22, 32), window(10, 20), 10),
            ("its database came back late", window(15, 16), window(20, 56), window(10, 50), 6),
            ("started after the fault", window(21, 22), window(22, 62), window(10, 20), 0),
            ("exited before it", window(1, 2), window(20, 42), window(10, 20), 0),
            ("the fault lasts", window(15, 16), window(20, 56), window(10, OPEN), 0),
            ("never restarted", window(15, 16), window(20, 900), window(10, 20), 300),
        ] {
            let exit = Exit { workload: "a".into(), pod: "a".into(), started_us: run.from_us, ended_us: run.to_us };
            assert_eq!(exit.tolerated_us(waited, &[fault]), expected * SECOND_US, "{case}");
        }
    }
}
