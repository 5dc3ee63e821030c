//! Reads logs while a deployment starts. The logs of crashing containers are shown to the user without waiting for the
//! verdict. The logs of starting workloads are scanned for signs of progress.

use super::Start;
use crate::evidence::Evidence;
use gauntlet_cluster::Progress;
use gauntlet_cluster::exec::{self, ContainerRef};
use gauntlet_cluster::startup::{Startup, WorkloadRef};
use gauntlet_cluster::view::Snapshot;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::Instant;

/// The time from a first crash until its log is shown. Many healthy programs are up by their second attempt.
const SHOWN_AFTER: Duration = Duration::from_secs(20);

/// The interval between two reads of the logs.
const READ_EVERY: Duration = Duration::from_secs(5);

/// The number of log lines fetched per read.
const LINES: i64 = 5;

/// Remembers which workloads have crashed, whose logs were shown, and when the logs were last read for progress.
#[derive(Default)]
pub(crate) struct StartLogs {
    first_crashes: BTreeMap<WorkloadRef, Instant>,
    shown: BTreeSet<WorkloadRef>,
    progress_read: Option<Instant>,
}

impl StartLogs {
    /// Shows the last log lines of each workload that has crashed and is still not up, once.
    pub async fn show_crashes(&mut self, start: &Start<'_>, snapshot: &Snapshot, progress: &dyn Progress) {
        for workload in start.workloads.iter().filter(|workload| workload.is_pending(snapshot)) {
            let Some(crash) = workload.last_crash(snapshot) else { continue };
            let first = self.first_crashes.entry(workload.clone()).or_insert_with(Instant::now);
            if first.elapsed() < SHOWN_AFTER || !self.shown.insert(workload.clone()) {
                continue;
            }
            let evidence = Evidence::of_problem(start.cluster.access(), snapshot, start.redactor, &crash).await;
            let ended = match evidence.killed_by_probe() {
                Some(kill) => format!("was killed by its {} probe", kill.probe),
                None => "has crashed".to_owned(),
            };
            let lines = evidence.log;
            let log =
                if lines.is_empty() { " has no log".to_owned() } else { format!(" wrote:\n  {}", lines.join("\n  ")) };
            let place = [crash.pod, crash.container].into_iter().flatten().collect::<Vec<String>>().join("/");
            progress.note(&format!("{} {ended} and is not up yet; {place}{log}", workload.name));
        }
    }

    /// Passes the ends of the logs of starting workloads to `startup`.
    pub async fn read_progress(&mut self, start: &Start<'_>, snapshot: &Snapshot, startup: &mut Startup) {
        if self.progress_read.is_some_and(|at| at.elapsed() < READ_EVERY) {
            return;
        }
        self.progress_read = Some(Instant::now());
        for workload in start.workloads {
            let Some((pod, container)) = workload.working(snapshot) else { continue };
            let place = ContainerRef { namespace: &workload.namespace, pod: &pod, container: &container };
            // `false` selects the current instance of the container, not the previous one.
            match exec::logs(start.cluster.access(), place, false, Some(LINES)).await {
                Ok(tail) => startup.read_log(Instant::now(), workload, &tail),
                // If the log cannot be read, the workload gets the same timeout as a workload that logs nothing.
                Err(error) => tracing::debug!(%error, "the log of {place} cannot be read"),
            }
        }
    }
}
