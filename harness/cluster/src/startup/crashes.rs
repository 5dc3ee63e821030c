//! Finds containers that have crashed. This covers containers that the kubelet restarts, and those of Jobs that retry
//! in a new pod.

use super::problems::{Problem, WorkloadRef, has_succeeded};
use crate::ready::{is_finished, last_termination, statuses};
use crate::view::Snapshot;
use gauntlet_checks::startup::StartupCause;
use kube::ResourceExt;

impl WorkloadRef {
    /// The container of the workload's pods that most recently exited with an error, even if it is running again.
    pub fn last_crash(&self, snapshot: &Snapshot) -> Option<Problem> {
        let containers = self.pods(snapshot).flat_map(|pod| statuses(pod).map(move |status| (pod, status)));
        let ends = containers.filter_map(|(pod, status)| {
            let end = last_termination(status)?;
            (end.exit_code != 0).then_some((pod, status, end))
        });
        let (pod, status, end) = ends.max_by_key(|(.., end)| end.finished_at.as_ref().map(|at| at.0))?;
        let cause = StartupCause::CrashLoop { restarts: status.restart_count, exit_code: Some(end.exit_code) };
        Some(Problem { workload: self.clone(), pod: Some(pod.name_any()), container: Some(status.name.clone()), cause })
    }
}

/// Returns a crash problem for each Job whose pods have all failed, and that will retry in a new pod. Each pod after
/// the first counts as a restart.
pub fn retried_jobs(workloads: &[WorkloadRef], snapshot: &Snapshot) -> Vec<Problem> {
    let is_retried = |job: &&WorkloadRef| {
        !job.is_serving()
            && job.is_unready(snapshot)
            && !job.has_failed(snapshot)
            && job.pods(snapshot).all(|pod| is_finished(pod) && !has_succeeded(pod))
    };
    let crash = |job: &WorkloadRef| {
        let mut crash = job.last_crash(snapshot)?;
        if let StartupCause::CrashLoop { restarts, .. } = &mut crash.cause {
            *restarts = i32::try_from(job.pods(snapshot).count() - 1).unwrap_or(i32::MAX);
        }
        Some(crash)
    };
    workloads.iter().filter(is_retried).filter_map(crash).collect()
}
