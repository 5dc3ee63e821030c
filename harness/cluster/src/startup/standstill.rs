//! Tracks whether any workload still makes progress. As long as one does, a failing program may just be waiting for it.
//!
//! Only lasting changes count as progress: a pod that became ready and then crashed has made none.

use super::STILL_FOR;
use super::job_log::JobLog;
use super::problems::{Problem, WorkloadRef, has_succeeded};
use crate::ready::{is_finished, is_ready, is_running, statuses};
use crate::view::Snapshot;
use k8s_openapi::api::core::v1::{ContainerStatus, Pod, Probe};
use kube::ResourceExt;
use std::collections::{HashMap, HashSet};
use std::time::Duration;
use tokio::time::Instant;

/// The parts of a pod's status that change while the pod makes progress.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct PodState {
    name: String,
    is_ready: bool,
    containers: Vec<ContainerProgress>,
}

/// The parts of a container's status that change while the container makes progress.
#[derive(Debug, Clone, PartialEq, Eq)]
struct ContainerProgress {
    is_running: bool,
    restarts: i32,
}

/// A milestone in the start of a workload.
#[derive(Debug, PartialEq, Eq, Hash)]
enum Step {
    /// The workload is up, or the job has completed.
    Up,
    /// The named pod has succeeded, or is ready and belongs to a long-running workload.
    Pod(String),
    /// An init container has completed. The fields are the names of the pod and of the container.
    Initialized(String, String),
}

/// The observations of one workload.
#[derive(Debug, Default)]
struct WorkloadProgress {
    /// The time at which each step was reached. A step is removed if it no longer holds, for example if the pod is no
    /// longer ready.
    reached: HashMap<Step, Instant>,
    /// The current restart count of each container, and the time at which that count was first seen. The key is the
    /// names of the pod and of the container.
    attempts: HashMap<(String, String), (i32, Instant)>,
    /// The start time of the latest failed attempt of any container that crashes repeatedly. An attempt is one start of
    /// a container.
    failed_attempt: Option<Instant>,
    /// The state of the workload's pods, and when it last changed.
    state: Option<(Vec<PodState>, Instant)>,
    log: JobLog,
}

/// Follows the progress of workloads.
#[derive(Debug, Default)]
pub(super) struct ProgressTracker {
    pub is_simulated: bool,
    /// Whether the deployment runs programs that may be slow to start, even on a simulated cluster.
    pub has_unknown_programs: bool,
    /// How long a running job may show no sign of work.
    job_quiet_for: Duration,
    /// Until this time, programs may fail because of the cluster's delays.
    pub tolerated_until: Option<Instant>,
    workloads: HashMap<WorkloadRef, WorkloadProgress>,
    begun: Option<Instant>,
}

impl ProgressTracker {
    pub fn new(is_simulated: bool, job_quiet_for: Duration) -> Self {
        Self { is_simulated, job_quiet_for, ..Self::default() }
    }

    pub fn observe(&mut self, now: Instant, workloads: &[WorkloadRef], snapshot: &Snapshot) {
        self.begun.get_or_insert(now);
        for workload in workloads {
            let tracked = self.workloads.entry(workload.clone()).or_default();
            let steps = steps(workload, snapshot);
            tracked.reached.retain(|step, _| steps.contains(step));
            for step in steps {
                tracked.reached.entry(step).or_insert(now);
            }
            for (pod, status) in workload.pods(snapshot).flat_map(|pod| statuses(pod).map(move |status| (pod, status)))
            {
                let current = (status.restart_count, now);
                let attempt = tracked.attempts.entry((pod.name_any(), status.name.clone())).or_insert(current);
                if attempt.0 != status.restart_count {
                    *attempt = current;
                }
            }
            let state: Vec<PodState> = workload.pods(snapshot).map(|pod| pod_state(pod)).collect();
            if tracked.state.as_ref().is_none_or(|(before, _)| *before != state) {
                tracked.state = Some((state, now));
            }
        }
    }

    pub fn read_log(&mut self, now: Instant, job: &WorkloadRef, tail: &str) {
        self.workloads.entry(job.clone()).or_default().log.read(now, tail);
    }

    /// Records that the problem's container, which crashes repeatedly, has also crashed in its current attempt.
    pub fn note_crash(&mut self, problem: &Problem) {
        let tracked = self.workloads.entry(problem.workload.clone()).or_default();
        let attempt = problem.pod.clone().zip(problem.container.clone()).and_then(|key| tracked.attempts.get(&key));
        tracked.failed_attempt = tracked.failed_attempt.max(attempt.map(|(_, begun)| *begun));
    }

    /// Returns the last time at which any workload made progress.
    pub fn progress(&self) -> Option<Instant> {
        let reached = self.workloads.values().flat_map(|tracked| tracked.reached.values().copied());
        reached.chain(self.begun).chain(self.tolerated_until).max()
    }

    /// Whether a container of the workload has crashed again in an attempt that began after `moment`.
    pub fn has_failed_after(&self, workload: &WorkloadRef, moment: Option<Instant>) -> bool {
        self.workloads.get(workload).is_some_and(|tracked| tracked.failed_attempt > moment)
    }

    /// Whether another replica of the workload is still starting the same container that has crashed here. Replicas
    /// that start together may make each other fail once, for example when both migrate a database.
    pub fn starts_in_another_replica(&self, now: Instant, crash: &Problem, snapshot: &Snapshot) -> bool {
        let Some((tracked, container)) = self.workloads.get(&crash.workload).zip(crash.container.as_ref()) else {
            return false;
        };
        let mut others = crash.workload.pods(snapshot).filter(|pod| Some(pod.name_any()) != crash.pod);
        others.any(|pod| {
            let attempt = tracked.attempts.get(&(pod.name_any(), container.clone()));
            statuses(pod).any(|status| status.name == *container && is_running(status) && !status.ready)
                && attempt.is_some_and(|(_, begun)| now - *begun < STILL_FOR)
        })
    }

    /// Returns the last time at which the workload's pods changed or its log showed that it is working.
    pub fn last_change(&self, workload: &WorkloadRef, snapshot: &Snapshot) -> Option<Instant> {
        let tracked = self.workloads.get(workload)?;
        let may_work =
            workload.endless_command(snapshot).is_none() && (self.has_unknown_programs || !workload.is_serving());
        let worked = tracked.log.worked.filter(|_| may_work);
        tracked.state.as_ref().map(|(_, since)| *since).max(worked)
    }

    /// Whether a starting workload has shown no progress for too long. On a real cluster, images and programs may be
    /// slow to start, so only a running job can stall there.
    pub fn has_stalled(&self, now: Instant, workload: &WorkloadRef, snapshot: &Snapshot) -> bool {
        let quiet_for = self.last_change(workload, snapshot).max(self.progress()).map_or(Duration::ZERO, |at| now - at);
        let polls = self.workloads.get(workload).is_some_and(|tracked| tracked.log.polls(now));
        let only_waits = polls || workload.endless_command(snapshot).is_some();
        let allowed_quiet_time = if only_waits { STILL_FOR } else { self.job_quiet_for.max(STILL_FOR) };
        if workload.is_serving() {
            let probe_allowance = workload.pods(snapshot).map(|pod| ready_within(pod)).max().unwrap_or(STILL_FOR);
            return self.is_simulated
                && quiet_for
                    >= if self.has_unknown_programs {
                        probe_allowance.max(allowed_quiet_time)
                    } else {
                        probe_allowance
                    };
        }
        (self.is_simulated || workload.pods(snapshot).any(|pod| statuses(pod).any(is_running)))
            && quiet_for >= allowed_quiet_time
    }
}

fn steps(workload: &WorkloadRef, snapshot: &Snapshot) -> HashSet<Step> {
    let mut steps: HashSet<Step> = (!workload.is_pending(snapshot)).then_some(Step::Up).into_iter().collect();
    for pod in workload.pods(snapshot) {
        if has_succeeded(pod) || (workload.is_serving() && is_ready(pod)) {
            steps.insert(Step::Pod(pod.name_any()));
        }
        if !is_finished(pod) {
            let has_completed = |status: &&ContainerStatus| {
                status.state.as_ref().and_then(|state| state.terminated.as_ref()).is_some_and(|end| end.exit_code == 0)
            };
            let init_statuses = pod.status.iter().flat_map(|status| status.init_container_statuses.iter().flatten());
            steps.extend(
                init_statuses
                    .filter(has_completed)
                    .map(|status| Step::Initialized(pod.name_any(), status.name.clone())),
            );
        }
    }
    steps
}

pub(super) fn pod_state(pod: &Pod) -> PodState {
    let containers = statuses(pod)
        .map(|status| ContainerProgress { is_running: is_running(status), restarts: status.restart_count });
    PodState { name: pod.name_any(), is_ready: is_ready(pod), containers: containers.collect() }
}

/// Returns how long a pod may stay unready without any change. This is at least [`STILL_FOR`]. Once all its containers
/// run, it is longer if the startup and readiness probes allow more time.
pub(super) fn ready_within(pod: &Pod) -> Duration {
    let statuses = pod.status.as_ref().and_then(|status| status.container_statuses.as_ref());
    if !statuses.is_some_and(|statuses| statuses.iter().all(is_running)) {
        return STILL_FOR;
    }
    let seconds = |probe: &Probe| {
        let failures = probe.period_seconds.unwrap_or(10).saturating_mul(probe.failure_threshold.unwrap_or(3));
        u64::try_from(probe.initial_delay_seconds.unwrap_or(0).saturating_add(failures)).unwrap_or(0)
    };
    let containers = pod.spec.iter().flat_map(|spec| &spec.containers);
    let probe_seconds = containers.map(|container| {
        let probes = [&container.startup_probe, &container.readiness_probe];
        probes.into_iter().flatten().map(seconds).sum::<u64>()
    });
    Duration::from_secs(probe_seconds.max().unwrap_or(0)).max(STILL_FOR)
}
