//! Decides whether to wait for a job to complete. Waiting is pointless if the job runs a stub, whose completion proves
//! nothing, or a command that never exits.

use super::endless::endless;
use super::problems::{WorkloadRef, has_succeeded};
use super::steady::unmet_conditions;
use crate::images::{ENDS, PROGRAM};
use crate::ready::{find, is_finished, is_ready, is_running, job_condition, statuses};
use crate::view::Snapshot;
use k8s_openapi::api::core::v1::{Container, Pod};
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt;
use std::time::Duration;
use tokio::time::Instant;

/// How long to wait for jobs to complete once all other workloads are up. This is short, so that a user's first
/// Gauntlet run takes less than three minutes.
const AWAITED_FOR: Duration = Duration::from_secs(45);

/// Limits how long the startup waits for jobs to complete. This is used if no contract requires the jobs to complete.
#[derive(Debug, Default)]
pub struct AwaitedJobs {
    /// The time since which all workloads other than jobs have been up.
    since: Option<Instant>,
}

impl AwaitedJobs {
    /// Like [`unmet_conditions`], except that a running job counts as up once all other workloads have been up for a
    /// while. `at` and `now` are the same moment, on the monotonic clock and on the wall clock.
    pub fn unmet_conditions(
        &mut self,
        at: Instant,
        workloads: &[WorkloadRef],
        snapshot: &Snapshot,
        now: Timestamp,
    ) -> Vec<String> {
        let unmet = unmet_conditions(workloads, snapshot, now);
        let serving: Vec<WorkloadRef> = workloads.iter().filter(|workload| workload.is_serving()).cloned().collect();
        if !unmet_conditions(&serving, snapshot, now).is_empty() {
            self.since = None;
            return unmet;
        }
        if at - *self.since.get_or_insert(at) < AWAITED_FOR {
            return unmet;
        }
        let without_end: Vec<WorkloadRef> = workloads.iter().map(WorkloadRef::without_end).collect();
        unmet_conditions(&without_end, snapshot, now)
    }
}

impl WorkloadRef {
    /// Returns a copy of the workload whose completion is not awaited: if it is a job, it counts as up while it runs.
    pub fn without_end(&self) -> Self {
        Self { may_run_on: !self.is_serving(), ..self.clone() }
    }

    /// Whether other workloads may be waiting for this one. That is the case if it is not up, or if it is a job that
    /// still runs, even if Gauntlet does not wait for that job to complete.
    pub fn is_pending(&self, snapshot: &Snapshot) -> bool {
        let runs = self.may_run_on && !self.is_undecided(snapshot) && self.pods(snapshot).any(|pod| is_ready(pod));
        runs || self.is_unready(snapshot)
    }

    /// Returns the names of the pod and the running container that this workload is waiting for: a container of an
    /// unfinished job, or of a pod that is not ready. It may be an init container.
    pub fn working(&self, snapshot: &Snapshot) -> Option<(String, String)> {
        let mut pods = self.pods(snapshot).filter(|pod| !self.is_serving() || !is_ready(pod));
        let last_running_container =
            |pod: &Pod| Some((pod.name_any(), statuses(pod).filter(|status| is_running(status)).last()?.name.clone()));
        self.awaited(snapshot).into_iter().next().or_else(|| pods.find_map(|pod| last_running_container(pod)))
    }

    /// How long this job has been running; `None` if it is not running.
    pub fn runs_for(&self, snapshot: &Snapshot, now: Timestamp) -> Option<Duration> {
        let started = find(&snapshot.jobs, self.place())?.status.as_ref()?.start_time.as_ref()?;
        let runs = self.pods(snapshot).any(|pod| is_ready(pod));
        runs.then(|| Duration::try_from(now.duration_since(started.0)).unwrap_or_default())
    }

    /// Whether this is a job that has failed permanently, so that waiting is pointless.
    pub fn has_failed(&self, snapshot: &Snapshot) -> bool {
        let has_failed = match self.kind.as_str() {
            "Pod" => self.pods(snapshot).any(|pod| is_finished(pod) && !has_succeeded(pod)),
            _ => find(&snapshot.jobs, self.place()).is_some_and(|job| job_condition(job, "Failed").is_some()),
        };
        !self.is_serving() && has_failed
    }

    /// Whether this is a job that still runs, and whose pod contains a stub. With a stub in place of a real program, it
    /// cannot be decided whether the real job would complete.
    pub fn is_undecided(&self, snapshot: &Snapshot) -> bool {
        !self.is_serving() && self.pods(snapshot).any(|pod| runs_with_stub(pod))
    }

    /// A command of this job that never exits by itself.
    pub fn endless_command(&self, snapshot: &Snapshot) -> Option<String> {
        // Containers that share a process namespace may kill each other's processes.
        let is_shared = |pod: &Pod| pod.spec.as_ref().is_some_and(|spec| spec.share_process_namespace == Some(true));
        let mut pods = self.pods(snapshot).filter(|pod| !self.is_serving() && !is_shared(pod));
        pods.find_map(|pod| running(pod).find_map(endless))
    }

    /// The containers that keep this job from completing, as `pod/container`.
    pub(crate) fn awaited_containers(&self, snapshot: &Snapshot) -> Vec<String> {
        self.awaited(snapshot).into_iter().map(|(pod, container)| format!("{pod}/{container}")).collect()
    }

    /// The containers that keep this job from completing, as pod and container names.
    pub(super) fn awaited(&self, snapshot: &Snapshot) -> Vec<(String, String)> {
        let pods = self.pods(snapshot).filter(|_| !self.is_serving());
        let names =
            |pod: &Pod| running(pod).map(|container| (pod.name_any(), container.name.clone())).collect::<Vec<_>>();
        pods.flat_map(|pod| names(pod)).collect()
    }
}

/// A pod's running containers, without init containers.
fn running(pod: &Pod) -> impl Iterator<Item = &Container> {
    let runs = move |container: &&Container| {
        let status = statuses(pod).find(|status| status.name == container.name);
        status.is_some_and(is_running)
    };
    pod.spec.iter().flat_map(|spec| &spec.containers).filter(runs)
}

fn runs_with_stub(pod: &Pod) -> bool {
    let mut all = pod.spec.iter().flat_map(|spec| spec.init_containers.iter().flatten().chain(&spec.containers));
    // A stub with the flag `--ends` replaces a program that runs to completion, and exits at once.
    let is_about_to_end =
        |container: &Container| is_stub(container) && container.command.iter().flatten().any(|word| word == ENDS);
    pod.metadata.deletion_timestamp.is_none()
        && all.any(is_stub)
        && running(pod).any(|container| !is_about_to_end(container))
}

fn is_stub(container: &Container) -> bool {
    container.command.iter().flatten().next().is_some_and(|program| program == PROGRAM)
}

#[cfg(test)]
mod tests {
    use super::super::{Existing, Startup, unready};
    use super::*;
    use crate::ready::now;
    use crate::startup::fixtures::{self, job_pod, shared};
    use gauntlet_checks::startup::StartupCause;
    use serde_json::{Value, json};

    /// Builds a snapshot of a job with one pod. Each container is given as its name, its command, and `true` if it is
    /// running or `false` if it has ended.
    fn snapshot(containers: &[(&str, Value, bool)]) -> Snapshot {
        let specs: Vec<Value> =
            containers.iter().map(|(name, command, _)| json!({"name": name, "command": command})).collect();
        let status = |(name, _, runs): &(&str, Value, bool)| {
            let state = if *runs {
                json!({"running": {"startedAt": "2026-01-01T00:00:00Z"}})
            } else {
                json!({"terminated": {"exitCode": 0}})
            };
            json!({"name": name, "image": "", "imageID": "", "ready": runs, "restartCount": 0, "state": state})
        };
        let statuses: Vec<Value> = containers.iter().map(status).collect();
        let is_ready = containers.iter().all(|(.., runs)| *runs);
        let pod =
            job_pod("migrate-a", json!({"containers": specs}), fixtures::status(Some("Running"), is_ready, &statuses));
        let job = json!({"metadata": {"name": "migrate", "namespace": "shop"}});
        Snapshot { jobs: vec![shared(job)], pods: vec![pod], ..Snapshot::default() }
    }

    #[test]
    fn a_running_job_with_a_stub_is_not_awaited() {
        let real = json!(["sh", "-c", "until nc -z db 5432; do sleep 1; done"]);
        let ends = json!([PROGRAM, "agent", "listener", ENDS]);
        let stays = json!([PROGRAM, "stub", "worker"]);
        for (containers, is_awaited) in [
            (vec![("main", real.clone(), true)], true),
            (vec![("main", ends.clone(), true)], true),
            (vec![("main", ends.clone(), false)], true),
            (vec![("main", stays, true)], false),
            (vec![("main", real.clone(), true), ("proxy", ends.clone(), false)], false),
            (vec![("main", real, false), ("proxy", ends, false)], true),
        ] {
            let lacks = unmet_conditions(&[WorkloadRef::new("Job", "shop", "migrate")], &snapshot(&containers), now());
            assert_eq!(!lacks.is_empty(), is_awaited, "{containers:?}: {lacks:?}");
        }
    }

    #[test]
    fn a_job_that_runs_is_in_order_a_while_after_everything_else() {
        let job = WorkloadRef::new("Job", "shop", "migrate");
        let web = WorkloadRef::new("Deployment", "shop", "web");
        let work = json!(["backup"]);
        let start = Instant::now();
        for (workloads, runs, after, is_in_order) in [
            (vec![job.clone()], true, 44, false),
            (vec![job.clone()], true, 45, true),
            // The job is not running between two attempts.
            (vec![job.clone()], false, 45, false),
            (vec![job, web], true, 300, false),
        ] {
            let snapshot = snapshot(&[("main", work.clone(), runs)]);
            let mut awaited = AwaitedJobs::default();
            assert!(!awaited.unmet_conditions(start, &workloads, &snapshot, now()).is_empty());
            let unmet = awaited.unmet_conditions(start + Duration::from_secs(after), &workloads, &snapshot, now());
            assert_eq!(unmet.is_empty(), is_in_order, "{workloads:?} after {after} s: {unmet:?}");
        }
    }

    #[test]
    fn only_a_job_with_the_condition_has_failed_for_good() {
        let pod = WorkloadRef::new("Pod", "shop", "migrate");
        for (kind, status, workload, expected) in [
            ("Failed", "True", WorkloadRef::new("Job", "shop", "migrate"), true),
            ("Failed", "False", WorkloadRef::new("Job", "shop", "migrate"), false),
            ("Complete", "True", WorkloadRef::new("Job", "shop", "migrate"), false),
            ("Failed", "True", WorkloadRef::new("Job", "shop", "other"), false),
            ("Failed", "True", pod, false),
        ] {
            let conditions = json!([{"type": kind, "status": status}]);
            let job =
                json!({"metadata": {"name": "migrate", "namespace": "shop"}, "status": {"conditions": conditions}});
            let snapshot = Snapshot { jobs: vec![shared(job)], ..Snapshot::default() };
            assert_eq!(workload.has_failed(&snapshot), expected, "{workload:?} {kind} {status}");
        }
    }

    #[test]
    fn the_running_container_of_an_awaited_job_is_named() {
        let snapshot = snapshot(&[("main", json!(["backup"]), true)]);
        let lacks = unmet_conditions(&[WorkloadRef::new("Job", "shop", "migrate")], &snapshot, now());
        assert_eq!(lacks, ["job migrate not complete (migrate-a/main still runs)"]);
    }

    #[test]
    fn an_incomplete_job_names_the_container_whose_log_to_show() {
        let snapshot = snapshot(&[("main", json!(["backup"]), true)]);
        let job = [WorkloadRef::new("Job", "shop", "migrate")];
        let found = unready(&job, &snapshot, &Existing::default(), &[], Duration::from_secs(300));
        let places: Vec<_> =
            found.iter().map(|problem| (problem.pod.as_deref(), problem.container.as_deref())).collect();
        assert_eq!(places, [(Some("migrate-a"), Some("main"))]);
    }

    #[test]
    fn a_job_that_never_ends_is_certain_once_everything_else_is_up() {
        for (command, message) in [
            (json!(["sleep", "infinity"]), Some("it runs `sleep infinity`, which never ends")),
            (json!(["sh", "-c", "exec sleep infinity"]), Some("it runs `sleep infinity`, which never ends")),
            (json!(["/bin/tail", "-f", "/dev/null"]), Some("it runs `tail -f /dev/null`, which never ends")),
            (json!(["sh", "-c", "while true; do sleep 1; done"]), Some("it runs `while true`, which never ends")),
            (json!(["sh", "-c", "sleep infinity & wait -n"]), None),
            (json!(["sleep", "3600"]), None),
        ] {
            let job = WorkloadRef::new("Job", "shop", "migrate");
            let web = WorkloadRef::new("Deployment", "shop", "web");
            let snapshot = snapshot(&[("main", command, true)]);
            let existing = Existing::default();
            let start = Instant::now();
            let look = |workloads: &[WorkloadRef]| {
                let mut startup = Startup::new(false, Duration::from_secs(300));
                assert!(startup.stalled_problems(start, workloads, &snapshot, &existing).is_empty());
                startup.stalled_problems(start + Duration::from_secs(9), workloads, &snapshot, &existing)
            };
            let found = look(std::slice::from_ref(&job)).into_iter().map(|problem| match problem.cause {
                StartupCause::NotReady { message, .. } => message,
                cause => format!("{cause:?}"),
            });
            assert_eq!(found.collect::<Vec<String>>(), message.into_iter().collect::<Vec<&str>>());
            assert!(look(&[job, web]).is_empty(), "the Deployment may still come up");
        }
    }
}
