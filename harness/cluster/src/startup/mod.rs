//! Whether a deployment can still come up: what keeps its workloads from starting, and when that is certain.
//!
//! - [`mod@problems`]: what keeps a workload from starting at one moment
//! - [`references`]: objects that pods refer to, and which of them exist
//! - [`creators`]: pods that may still create what is missing
//! - [`admission`]: programs that exit before network policies have admitted their pods
//! - [`autoscalers`]: workloads that are still below their minimum
//! - [`delays`]: other delays that affected a pod
//! - [`jobs`]: whether to wait for a job to complete, and for how long
//! - [`endless`]: commands that never exit
//! - [`volumes`]: volumes held by pods on other nodes
//!
//! Many problems are transient: programs exit until their database answers, and operators create Secrets. So each kind
//! of problem has its own grace period before it is certain.

mod admission;
mod autoscalers;
mod creators;
mod delays;
mod endless;
mod jobs;
mod problems;
mod references;
mod volumes;

pub use admission::{late_policies, may_be_too_early};
pub use autoscalers::{SCALED_WITHIN, below_minimum};
pub use delays::met_delays;
pub use jobs::AwaitedJobs;
pub use problems::{Problem, Workload, awaited_driver, problems, unready, workloads};
pub use references::Existing;

use crate::ready::is_ready;
use crate::view::Snapshot;
use creators::Creators;
use gauntlet_core::finding::{Delay, DelayKind, StartupCause};
use k8s_openapi::api::core::v1::{ContainerStatus, Pod, Probe};
use kube::ResourceExt;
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

/// How long unready pods may stay unchanged on a simulated cluster, beyond their probes' initial delay. Programs there
/// start at once.
const STILL_FOR: Duration = Duration::from_secs(60);

/// How long pods may stay unchanged when only endless jobs remain.
const ENDLESS_FOR: Duration = Duration::from_secs(5);

/// The longest time for which a cluster's DNS caches an answer.
const DNS_CACHED_FOR: Duration = Duration::from_secs(30);

/// Restarts before the third crash.
const RESTARTS: i32 = 2;

/// Identifies a problem across observations.
type Key = (Workload, Option<String>, Option<String>, Discriminant<StartupCause>);

/// Follows the start of a deployment.
#[derive(Debug, Default)]
pub struct Startup {
    is_simulated: bool,
    creators: Creators,
    since: HashMap<Key, Instant>,
    /// How often each container had restarted when nothing else was starting any more, by pod and container.
    restarts: Option<Restarts>,
    /// The pods that are still starting, apart from workloads with problems.
    starting: Option<Starting>,
    /// The time of the first observation.
    begun: Option<Instant>,
    /// The pods' last observed state, and when it last changed.
    last_change: Option<(Vec<PodState>, Instant)>,
    /// The names whose stale DNS answers have excused a crash loop, and when the last of those answers has expired.
    stale_names: HashSet<String>,
    stale_until: Option<Instant>,
}

/// How often each container has restarted, by pod and container.
type Restarts = HashMap<(String, String), i32>;

/// Pods that are starting, the time of their last change, and the restarts of all pods at that time.
#[derive(Debug)]
struct Starting {
    pods: Vec<PodState>,
    since: Instant,
    restarts: Restarts,
}

/// A pod's name, whether it is ready, and for each container whether it runs and how often it restarted.
type PodState = (String, bool, Vec<(bool, i32)>);

impl Startup {
    /// On a simulated cluster no image appears in a registry, and no node is added.
    pub fn new(is_simulated: bool) -> Self {
        Self { is_simulated, ..Self::default() }
    }

    /// Follows the start of these objects. On a simulated cluster only their pods can create further objects.
    #[must_use]
    pub fn of(self, objects: &[serde_json::Value]) -> Self {
        let creators = if self.is_simulated { Creators::among(objects) } else { Creators::default() };
        Self { creators, ..self }
    }

    /// The current problems that will not resolve by themselves.
    pub fn certain(
        &mut self,
        now: Instant,
        workloads: &[Workload],
        snapshot: &Snapshot,
        problems: &[Problem],
    ) -> Vec<Problem> {
        let is_starting = |workload: &&Workload| {
            workload.is_unready(snapshot)
                && !workload.pods(snapshot).any(|pod| problems::statuses(pod).any(|it| it.restart_count >= RESTARTS))
                && !problems.iter().any(|problem| problem.workload == **workload)
        };
        let starting: Vec<&Workload> = workloads.iter().filter(is_starting).collect();
        if !starting.is_empty() {
            self.restarts = self.restarts_at_standstill(now, &starting, snapshot);
        } else if self.starting.take().is_some() || self.restarts.is_none() {
            self.restarts = Some(restarts(snapshot));
        }
        if self.restarts.is_some() && self.stale_until.is_some_and(|until| now < until) {
            self.restarts = Some(restarts(snapshot));
        }
        self.since.retain(|key, _| problems.iter().any(|problem| key_of(problem) == *key));
        let mut certain = Vec::new();
        for problem in problems {
            let since = *self.since.entry(key_of(problem)).or_insert(now);
            if self.is_certain(problem, now - since, snapshot) {
                certain.push(problem.clone());
            }
        }
        certain
    }

    /// Whether a problem that seemed certain may still resolve: a program may exit until DNS stops giving it stale
    /// answers. Crashes then count again once those have expired. `met` are the delays of the problem's pod.
    pub fn is_excused(&mut self, now: Instant, problem: &Problem, met: &[Delay]) -> bool {
        let mut stale = met.iter().filter(|delay| delay.kind == DelayKind::DnsCache).peekable();
        if !matches!(problem.cause, StartupCause::CrashLoop { .. }) || stale.peek().is_none() {
            return false;
        }
        for answer in stale {
            if self.stale_names.insert(answer.of.clone()) {
                self.stale_until = Some(now + DNS_CACHED_FOR);
            }
        }
        self.stale_until.is_some_and(|until| now < until)
    }

    /// The restart counts at the last change, if the starting workloads have stalled: a crash loop then has no
    /// dependency to wait for. Never on a real cluster, where programs may start slowly, nor for jobs, whose work may
    /// take any time.
    fn restarts_at_standstill(
        &mut self,
        now: Instant,
        starting: &[&Workload],
        snapshot: &Snapshot,
    ) -> Option<Restarts> {
        let pods = || starting.iter().flat_map(|workload| workload.pods(snapshot));
        let state: Vec<PodState> = pods().map(|pod| pod_state(pod)).collect();
        let last = match self.starting.take() {
            Some(last) if last.pods == state => last,
            _ => Starting { pods: state, since: now, restarts: restarts(snapshot) },
        };
        let last = self.starting.insert(last);
        let may_go_on = !self.is_simulated || starting.iter().any(|workload| !workload.is_serving());
        let within = pods().map(|pod| ready_within(pod)).max().unwrap_or(STILL_FOR);
        (!may_go_on && now - last.since >= within).then(|| last.restarts.clone())
    }

    /// Jobs that never end, once everything else is up. On a simulated cluster also workloads that wait for nothing but probes which do
    /// not succeed, or init containers that do not end.
    pub fn still(
        &mut self,
        now: Instant,
        workloads: &[Workload],
        snapshot: &Snapshot,
        existing: &Existing,
    ) -> Vec<Problem> {
        let begun = *self.begun.get_or_insert(now);
        let waiting: Vec<&Workload> = workloads.iter().filter(|workload| workload.is_unready(snapshot)).collect();
        let pods = || waiting.iter().flat_map(|workload| workload.pods(snapshot));
        let state: Vec<PodState> = pods().map(|pod| pod_state(pod)).collect();
        let since = match &self.last_change {
            Some((before, since)) if *before == state => *since,
            _ => self.last_change.insert((state, now)).1,
        };
        let is_endless = |workload: &&Workload| workload.endless_command(snapshot).is_some();
        if !waiting.is_empty() && waiting.iter().all(is_endless) && now - since >= ENDLESS_FOR {
            return unready(workloads, snapshot, existing, &[], now - begun);
        }
        // Jobs take as long as their work.
        let may_go_on = waiting.iter().any(|workload| !workload.is_serving());
        let delay = pods().map(|pod| first_answer_after(pod)).max().unwrap_or_default();
        match self.is_simulated && !may_go_on && now - since >= STILL_FOR + delay {
            true => unready(workloads, snapshot, existing, &[], now - begun),
            false => vec![],
        }
    }

    fn is_certain(&self, problem: &Problem, lasts: Duration, snapshot: &Snapshot) -> bool {
        match &problem.cause {
            StartupCause::MissingObject { .. } | StartupCause::ContainerNotCreated { .. } => {
                let has_creators = snapshot.pods.iter().any(|pod| self.creators.include(pod, problem));
                lasts >= if has_creators { MISSING_FOR_WITH_CREATORS } else { MISSING_FOR }
            }
            StartupCause::Image { .. } => {
                self.is_simulated || problem.cause.has_invalid_image_name() || lasts >= IMAGE_FAILS_FOR
            }
            StartupCause::PodsRefused { .. } => lasts >= REFUSED_FOR && self.restarts.is_some(),
            StartupCause::VolumeInUse { .. } => lasts >= IN_USE_FOR,
            StartupCause::JobFailed { .. } => true,
            // A program may exit until its dependencies answer: a crash counts only if it started after everything
            // else.
            StartupCause::CrashLoop { restarts, .. } => {
                let key = (problem.pod.clone().unwrap_or_default(), problem.container.clone().unwrap_or_default());
                let before = self.restarts.as_ref().map(|all| all.get(&key).copied().unwrap_or(0));
                *restarts >= RESTARTS && before.is_some_and(|before| *restarts > before)
            }
            StartupCause::NotScheduled { .. } => self.is_simulated && lasts >= NO_ROOM_FOR && self.restarts.is_some(),
            // Probes may still succeed before the deadline: see [`Self::still`].
            StartupCause::NotReady { .. } => false,
        }
    }
}

fn pod_state(pod: &Pod) -> PodState {
    let runs = |status: &ContainerStatus| status.state.as_ref().is_some_and(|state| state.running.is_some());
    (pod.name_any(), is_ready(pod), problems::statuses(pod).map(|it| (runs(it), it.restart_count)).collect())
}

/// The longest initial delay of the pod's startup and readiness probes.
fn first_answer_after(pod: &Pod) -> Duration {
    let containers = pod.spec.iter().flat_map(|spec| &spec.containers);
    let probes = containers.flat_map(|container| [&container.startup_probe, &container.readiness_probe]);
    let seconds = probes.flatten().filter_map(|probe| probe.initial_delay_seconds).max().unwrap_or(0);
    Duration::from_secs(u64::try_from(seconds).unwrap_or(0))
}

/// How long an unchanged pod may take to become ready: the time that its probes allow once its containers run.
fn ready_within(pod: &Pod) -> Duration {
    let statuses = pod.status.as_ref().and_then(|status| status.container_statuses.as_ref());
    let runs = |status: &ContainerStatus| status.state.as_ref().is_some_and(|state| state.running.is_some());
    if !statuses.is_some_and(|statuses| statuses.iter().all(runs)) {
        return STILL_FOR;
    }
    let seconds = |probe: &Probe| {
        let failures = probe.period_seconds.unwrap_or(10).saturating_mul(probe.failure_threshold.unwrap_or(3));
        u64::try_from(probe.initial_delay_seconds.unwrap_or(0).saturating_add(failures)).unwrap_or(0)
    };
    let containers = pod.spec.iter().flat_map(|spec| &spec.containers);
    let of_probes = containers.map(|container| {
        let probes = [&container.startup_probe, &container.readiness_probe];
        probes.into_iter().flatten().map(seconds).sum::<u64>()
    });
    Duration::from_secs(of_probes.max().unwrap_or(0)).max(STILL_FOR)
}

fn key_of(problem: &Problem) -> Key {
    (problem.workload.clone(), problem.pod.clone(), problem.container.clone(), discriminant(&problem.cause))
}

fn restarts(snapshot: &Snapshot) -> Restarts {
    let of_pod = |pod: &Pod| {
        let name = pod.name_any();
        problems::statuses(pod).map(|it| ((name.clone(), it.name.clone()), it.restart_count)).collect::<Vec<_>>()
    };
    snapshot.pods.iter().flat_map(|pod| of_pod(pod)).collect()
}

#[cfg(test)]
mod tests;
