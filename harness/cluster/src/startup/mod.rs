//! Decides whether a deployment can still come up. Finds the problems that keep its workloads from starting, and
//! decides when such a problem is permanent.
//!
//! - [`mod@problems`]: what keeps a workload from starting at one moment
//! - [`steady`]: what keeps workloads from their steady state
//! - [`crashes`]: containers that have crashed, and jobs between two attempts
//! - [`standstill`]: whether anything still makes progress; [`job_log`]: whether a running job makes progress
//! - [`references`]: objects that pods refer to, and which of them exist
//! - [`creators`]: pods that may still create what is missing
//! - [`created`]: what the controllers of the deployment have created
//! - [`admission`]: programs that exit before NetworkPolicies have started to allow their pod's traffic
//! - [`autoscalers`]: workloads that are still below their autoscaler's `minReplicas`
//! - [`delays`]: other simulated delays that may explain a failure
//! - [`jobs`]: whether to wait for a job to complete, and for how long
//! - [`endless`]: commands that never exit
//! - [`volumes`]: volumes held by pods on other nodes
//!
//! Many problems are transient: programs exit until their database answers, and operators create Secrets. So each kind
//! of problem has its own grace period, after which it counts as certain, that is, permanent.

mod admission;
mod autoscalers;
mod crashes;
mod created;
mod creators;
mod delays;
mod endless;
mod job_log;
mod jobs;
mod problems;
mod references;
mod standstill;
mod steady;
mod volumes;

pub use admission::{late_policies, may_be_too_early};
pub use autoscalers::{SCALED_WITHIN, below_minimum};
pub use crashes::retried_jobs;
pub use created::Search;
pub use delays::met_delays;
pub use jobs::AwaitedJobs;
pub use problems::{Problem, WorkloadRef, awaited_driver, problems, unready, unsupported_volume, workloads};
pub use references::Existing;
pub use steady::unmet_conditions;

use crate::ready::is_finished;
use crate::view::Snapshot;
use creators::Creators;
use gauntlet_checks::startup::{Delay, DelayKind, StartupCause};
use k8s_openapi::api::core::v1::Pod;
use standstill::{PodState, ProgressTracker, pod_state};
use std::collections::{HashMap, HashSet};
use std::mem::{Discriminant, discriminant};
use std::time::Duration;
use tokio::time::Instant;

/// How long an object may be missing where nothing in the cluster could create it.
const MISSING_FOR: Duration = Duration::from_secs(5);

/// How long an object may be missing if a pod could create it, such as an operator or a certificate job.
const MISSING_FOR_WITH_CREATORS: Duration = Duration::from_secs(60);

/// How long an image may fail to be pulled: registries have short outages.
const IMAGE_FAILS_FOR: Duration = Duration::from_secs(30);

/// How long the API may refuse pods: webhooks are slow to start.
const REFUSED_FOR: Duration = Duration::from_secs(20);

/// How long a pod may be unschedulable on a fixed set of nodes: other pods may exit and free up room.
const NO_ROOM_FOR: Duration = Duration::from_secs(10);

/// How long a ready pod may hold another pod's volume: an update may be about to terminate it.
const IN_USE_FOR: Duration = Duration::from_secs(5);

/// How long unready pods on a simulated cluster may stay unchanged, in addition to the initial delay of their probes.
/// This can be short, because stubs start at once, and so do the packaged programs that a contract asks for.
const STILL_FOR: Duration = Duration::from_secs(60);

/// How long pods must stay unchanged before jobs that never end are reported, once all other workloads are up.
const ENDLESS_FOR: Duration = Duration::from_secs(5);

/// The longest time for which a cluster's DNS caches an answer.
const DNS_CACHED_FOR: Duration = Duration::from_secs(30);

/// The restart count at which a container has crashed three times.
const CRASH_LOOP_RESTARTS: i32 = 2;

/// Identifies a problem across observations.
type Key = (WorkloadRef, Option<String>, Option<String>, Discriminant<StartupCause>);

/// Whether a deployment that is not up yet still makes progress.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum StartupState {
    /// A workload without problems makes progress.
    Starting,
    /// A crashing container has not been restarted since the deployment last made progress. Its next attempt may
    /// succeed, and other workloads may be waiting for it.
    Retrying,
    /// Nothing is making progress.
    Still,
}

/// Follows the start of a deployment.
#[derive(Debug, Default)]
pub struct Startup {
    creators: Creators,
    since: HashMap<Key, Instant>,
    standstill: ProgressTracker,
    /// The time of the first observation.
    begun: Option<Instant>,
    /// The pods' last observed state, and when it last changed.
    last_change: Option<(Vec<PodState>, Instant)>,
    /// The names whose stale DNS answers have been blamed for a crash loop.
    stale_names: HashSet<String>,
}

impl Startup {
    /// Creates a tracker. If the cluster `is_simulated`, the tracker assumes that missing images and nodes will not
    /// appear later.
    ///
    /// `within` is the timeout for the whole startup. A job that shows no sign of work counts as stalled after half of
    /// that time. The other half is left for a program that crashes until the job is done, and whose restart back-off
    /// has grown in the meantime.
    pub fn new(is_simulated: bool, within: Duration) -> Self {
        Self { standstill: ProgressTracker::new(is_simulated, within / 2), ..Self::default() }
    }

    /// Declares whether the deployment runs programs whose startup time is unknown, such as those of real images. Such
    /// programs may be slow to start, so they may use the whole startup timeout. While another container is crashing,
    /// however, they count as stalled after half of the timeout without progress.
    #[must_use]
    pub fn with_unknown_programs(mut self, has_unknown_programs: bool) -> Self {
        self.standstill.has_unknown_programs = has_unknown_programs;
        self
    }

    fn is_simulated(&self) -> bool {
        self.standstill.is_simulated
    }

    /// Tells the tracker which objects are deployed. A simulated cluster contains nothing else, so their RBAC rules
    /// show which pods could still create a missing object.
    #[must_use]
    pub fn with_objects(self, objects: &[serde_json::Value]) -> Self {
        let creators = if self.is_simulated() { Creators::from_objects(objects) } else { Creators::default() };
        Self { creators, ..self }
    }

    /// The current problems that will not resolve by themselves.
    pub fn permanent_problems(
        &mut self,
        now: Instant,
        workloads: &[WorkloadRef],
        snapshot: &Snapshot,
        problems: &[Problem],
    ) -> Vec<Problem> {
        self.standstill.observe(now, workloads, snapshot);
        for crash in problems.iter().filter(|problem| crashes_repeatedly(problem, snapshot)) {
            self.standstill.note_crash(crash);
        }
        let startup_state = self.startup_state(now, workloads, snapshot, problems);
        self.since.retain(|key, _| problems.iter().any(|problem| key_of(problem) == *key));
        let mut certain = Vec::new();
        for problem in problems {
            let since = *self.since.entry(key_of(problem)).or_insert(now);
            let may_be_race = problem.is_crash() && self.standstill.starts_in_another_replica(now, problem, snapshot);
            if !may_be_race && self.is_certain(problem, now - since, startup_state, snapshot) {
                certain.push(problem.clone());
            }
        }
        certain
    }

    /// Whether a crash loop that seemed permanent may still resolve, because the program got stale answers from the DNS
    /// cache. The crashes are tolerated until those answers have expired. `pod_delays` are the simulated delays that
    /// affected the problem's pod.
    pub fn is_tolerated(&mut self, now: Instant, problem: &Problem, pod_delays: &[Delay]) -> bool {
        let mut stale = pod_delays.iter().filter(|delay| delay.kind == DelayKind::DnsCache).peekable();
        if !matches!(problem.cause, StartupCause::CrashLoop { .. }) || stale.peek().is_none() {
            return false;
        }
        for answer in stale {
            if self.stale_names.insert(answer.of.clone()) {
                self.standstill.tolerated_until = Some(now + DNS_CACHED_FOR);
            }
        }
        self.standstill.tolerated_until.is_some_and(|until| now < until)
    }

    /// Records the last log lines of a starting workload, which show whether it makes progress. Each line begins with a
    /// timestamp.
    pub fn read_log(&mut self, now: Instant, job: &WorkloadRef, tail: &str) {
        self.standstill.read_log(now, job, tail);
    }

    /// The jobs that have not completed and make no progress.
    pub fn stalled_jobs(&self, now: Instant, workloads: &[WorkloadRef], snapshot: &Snapshot) -> Vec<WorkloadRef> {
        let jobs = workloads.iter().filter(|workload| !workload.is_serving() && workload.is_pending(snapshot));
        jobs.filter(|job| self.standstill.has_stalled(now, job, snapshot)).cloned().collect()
    }

    /// Whether the deployment as a whole still makes progress, waits for a crashed container to retry, or stands still.
    fn startup_state(
        &self,
        now: Instant,
        workloads: &[WorkloadRef],
        snapshot: &Snapshot,
        problems: &[Problem],
    ) -> StartupState {
        let standstill = &self.standstill;
        let progress = self.standstill.progress();
        let is_starting = |workload: &&WorkloadRef| {
            workload.is_pending(snapshot)
                && !standstill.has_failed_after(workload, progress)
                && !problems.iter().any(|problem| problem.workload == **workload)
        };
        let starting: Vec<&WorkloadRef> = workloads.iter().filter(is_starting).collect();
        if !starting.iter().all(|workload| standstill.has_stalled(now, workload, snapshot)) {
            return StartupState::Starting;
        }
        let changed = starting.iter().filter_map(|workload| standstill.last_change(workload, snapshot)).max();
        let mut crashes = problems.iter().filter(|problem| problem.is_crash());
        match crashes.all(|crash| standstill.has_failed_after(&crash.workload, changed.max(progress))) {
            true => StartupState::Still,
            false => StartupState::Retrying,
        }
    }

    /// Reports workloads that are stuck without having failed. A job that never ends is reported once everything else
    /// is up. On a simulated cluster, a workload is also reported if its probes keep failing or its init containers do
    /// not end.
    pub fn stalled_problems(
        &mut self,
        now: Instant,
        workloads: &[WorkloadRef],
        snapshot: &Snapshot,
        existing: &Existing,
    ) -> Vec<Problem> {
        let begun = *self.begun.get_or_insert(now);
        self.standstill.observe(now, workloads, snapshot);
        let waiting: Vec<&WorkloadRef> = workloads.iter().filter(|workload| workload.is_pending(snapshot)).collect();
        let pods = || waiting.iter().flat_map(|workload| workload.pods(snapshot));
        let state: Vec<PodState> = pods().map(|pod| pod_state(pod)).collect();
        let since = match &self.last_change {
            Some((before, since)) if *before == state => *since,
            _ => self.last_change.insert((state, now)).1,
        };
        let is_endless = |workload: &&WorkloadRef| workload.endless_command(snapshot).is_some();
        let is_awaited = waiting.iter().any(|workload| workload.is_unready(snapshot));
        if is_awaited && waiting.iter().all(is_endless) && now - since >= ENDLESS_FOR {
            return unready(workloads, snapshot, existing, &[], now - begun);
        }
        let (serving, jobs): (Vec<WorkloadRef>, Vec<WorkloadRef>) =
            waiting.iter().copied().cloned().partition(WorkloadRef::is_serving);
        // Whether a crashed container recovers is decided by its next attempt, in [`Self::permanent_problems`].
        let may_still_progress = jobs.iter().any(|job| !self.standstill.has_stalled(now, job, snapshot))
            || problems(workloads, snapshot, existing).iter().any(Problem::is_crash);
        let delay = pods().map(|pod| longest_probe_delay(pod)).max().unwrap_or_default();
        let starts_at_once = self.is_simulated() && !self.standstill.has_unknown_programs;
        match starts_at_once && !may_still_progress && now - since >= STILL_FOR + delay {
            true => unready(&serving, snapshot, existing, &[], now - begun),
            false => vec![],
        }
    }

    /// Whether a problem that has existed for `problem_age` will not resolve by itself.
    fn is_certain(
        &self,
        problem: &Problem,
        problem_age: Duration,
        startup_state: StartupState,
        snapshot: &Snapshot,
    ) -> bool {
        match &problem.cause {
            StartupCause::MissingObject { .. } | StartupCause::ContainerNotCreated { .. } => {
                let has_creators = snapshot.pods.iter().any(|pod| self.creators.include(pod, problem));
                problem_age >= if has_creators { MISSING_FOR_WITH_CREATORS } else { MISSING_FOR }
            }
            StartupCause::Image { .. } => {
                self.is_simulated() || problem.cause.has_invalid_image_name() || problem_age >= IMAGE_FAILS_FOR
            }
            StartupCause::PodsRefused { .. } => problem_age >= REFUSED_FOR && startup_state != StartupState::Starting,
            StartupCause::VolumeInUse { .. } => problem_age >= IN_USE_FOR,
            StartupCause::JobFailed { .. } => true,
            // A program may keep exiting until its dependencies answer. So a crash is permanent only if the failed
            // attempt began after all other workloads had stopped making progress.
            StartupCause::CrashLoop { .. } | StartupCause::KilledByProbe { .. } => {
                startup_state == StartupState::Still && crashes_repeatedly(problem, snapshot)
            }
            StartupCause::NotScheduled { .. } => {
                self.is_simulated() && problem_age >= NO_ROOM_FOR && startup_state != StartupState::Starting
            }
            // Probes may still succeed before the deadline: see [`Self::stalled_problems`].
            StartupCause::NotReady { .. } => false,
        }
    }
}

/// Whether a container has crashed at least three times, which is too often to blame chance. A job that retries in new
/// pods must have crashed four times, because the cluster's simulated delays may affect each new pod again.
fn crashes_repeatedly(problem: &Problem, snapshot: &Snapshot) -> bool {
    let StartupCause::CrashLoop { restarts, .. } = problem.cause else { return false };
    restarts >= CRASH_LOOP_RESTARTS + i32::from(problem.pod_in(snapshot).is_some_and(is_finished))
}

/// The longest initial delay of the pod's startup and readiness probes.
fn longest_probe_delay(pod: &Pod) -> Duration {
    let containers = pod.spec.iter().flat_map(|spec| &spec.containers);
    let probes = containers.flat_map(|container| [&container.startup_probe, &container.readiness_probe]);
    let seconds = probes.flatten().filter_map(|probe| probe.initial_delay_seconds).max().unwrap_or(0);
    Duration::from_secs(u64::try_from(seconds).unwrap_or(0))
}

fn key_of(problem: &Problem) -> Key {
    (problem.workload.clone(), problem.pod.clone(), problem.container.clone(), discriminant(&problem.cause))
}

#[cfg(test)]
mod fixtures;
#[cfg(test)]
mod tests;
