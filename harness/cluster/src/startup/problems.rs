//! Finds the problems that keep a workload from starting, from one snapshot of the cluster.

use super::references::Existing;
use crate::ready::{counts, find, is_finished, is_ready, is_run_by, job_condition, phase_of, pod_problem, statuses};
use crate::view::Snapshot;
use gauntlet_checks::startup::StartupCause;
use gauntlet_findings::duration::micros;
use gauntlet_manifests::Manifest;
use gauntlet_manifests::workload::Workload;
use k8s_openapi::api::apps::v1::StatefulSetSpec;
use k8s_openapi::api::core::v1::{ContainerStatus, Pod, PodSpec};
use kube::ResourceExt;
use serde_json::Value;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

/// Identifies a workload that is expected to come up on the cluster. The workload may come from the manifests, or may
/// have been created by an operator or a scenario. Its state is looked up in a [`Snapshot`].
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct WorkloadRef {
    pub kind: String,
    pub namespace: String,
    pub name: String,
    /// Whether this is a job or pod that is deleted some time after it finishes. If such a workload is missing, it
    /// counts as finished.
    pub is_deleted_at_end: bool,
    /// Whether this is a job whose completion is not awaited, so that it counts as up while it runs.
    pub may_run_on: bool,
    /// The number of pods, if it is a [group of bare pods](gauntlet_manifests::bare_pods).
    pub group_size: Option<i32>,
}

/// Something that keeps a workload from starting.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Problem {
    pub workload: WorkloadRef,
    pub pod: Option<String>,
    pub container: Option<String>,
    pub cause: StartupCause,
}

impl Problem {
    pub fn is_crash(&self) -> bool {
        matches!(self.cause, StartupCause::CrashLoop { .. })
    }

    /// The problem's pod, if there is one and it still exists.
    pub fn pod_in<'a>(&self, snapshot: &'a Snapshot) -> Option<&'a Pod> {
        find(&snapshot.pods, (&self.workload.namespace, self.pod.as_ref()?)).map(|pod| &**pod)
    }
}

impl From<Workload<'_>> for WorkloadRef {
    fn from(workload: Workload<'_>) -> Self {
        let is_deleted_at_end = workload.is_deleted_at_end();
        let replicas = workload.manifest.object["spec"]["replicas"].as_i64().filter(|_| workload.kind == "Pod");
        let group_size = replicas.and_then(|count| i32::try_from(count).ok());
        Self { is_deleted_at_end, group_size, ..Self::new(workload.kind, workload.namespace, workload.name) }
    }
}

/// The objects that run pods as soon as they are applied.
pub fn workloads(objects: &[Value]) -> Vec<WorkloadRef> {
    Manifest::rendered(objects).iter().filter_map(Workload::started_by).map(WorkloadRef::from).collect()
}

/// The problems that keep these workloads from starting, one for each container.
pub fn problems(workloads: &[WorkloadRef], snapshot: &Snapshot, existing: &Existing) -> Vec<Problem> {
    let unready = workloads.iter().filter(|workload| workload.is_unready(snapshot));
    unready.flat_map(|workload| workload.problems(snapshot, existing)).collect()
}

/// Finds the first workload whose pod waits for a CSI driver to provide a volume. Returns the workload and the name of
/// the driver.
pub fn awaited_driver<'a>(
    workloads: &'a [WorkloadRef],
    snapshot: &Snapshot,
    existing: &Existing,
) -> Option<(&'a WorkloadRef, String)> {
    workloads.iter().filter(|workload| workload.is_unready(snapshot)).find_map(|workload| {
        let specs = workload.pods(snapshot).filter_map(|pod| pod.spec.as_ref());
        // A pod that also lacks other objects would not start even with the driver.
        let mut specs = specs.filter(|spec| existing.missing(&workload.namespace, spec).is_empty());
        Some((workload, specs.find_map(|spec| existing.awaited_driver(&workload.namespace, spec))?))
    })
}

/// Finds the first workload whose pod has a volume that this cluster cannot mount. Returns the workload and the reason.
pub fn unsupported_volume<'a>(
    workloads: &'a [WorkloadRef],
    snapshot: &Snapshot,
    existing: &'a Existing,
) -> Option<(&'a WorkloadRef, &'a str)> {
    workloads.iter().filter(|workload| workload.is_unready(snapshot)).find_map(|workload| {
        let message = |pod: &Pod| existing.event_message("Pod", &workload.namespace, &pod.name_any());
        let mut messages = workload.pods(snapshot).filter_map(|pod| message(pod));
        Some((workload, messages.find_map(|message| Some(&message[message.find(super::references::UNSUPPORTED)?..]))?))
    })
}

/// Creates a problem for each workload that is not up yet, unless `problems` already has one for that workload.
pub fn unready(
    workloads: &[WorkloadRef],
    snapshot: &Snapshot,
    existing: &Existing,
    problems: &[Problem],
    after: Duration,
) -> Vec<Problem> {
    let unready = workloads.iter().filter(|workload| {
        workload.is_unready(snapshot) && !problems.iter().any(|problem| problem.workload == **workload)
    });
    let after_us = micros(after);
    let problem = |workload: &WorkloadRef| {
        let pod = workload.pods(snapshot).find(|pod| !is_ready(pod) && !is_finished(pod));
        let mut message = pod.and_then(|pod| pod_problem(pod)).unwrap_or_else(|| workload.progress(snapshot));
        if let Some(probe) = pod.and_then(|pod| existing.event_message("Pod", &workload.namespace, &pod.name_any())) {
            message = format!("{message} ({})", probe.trim());
        }
        let container =
            pod.and_then(|pod| statuses(pod).find(|status| !status.ready).map(|status| status.name.clone()));
        let cause = StartupCause::NotReady { after_us, message };
        let (pod, container) = match pod {
            Some(pod) => (Some(pod.name_any()), container),
            // A job's pod is ready while it runs. Its log shows what it is waiting for.
            None => workload.awaited(snapshot).into_iter().next().unzip(),
        };
        Problem { workload: workload.clone(), pod, container, cause }
    };
    unready.map(problem).collect()
}

impl WorkloadRef {
    pub fn new(kind: impl Into<String>, namespace: impl Into<String>, name: impl Into<String>) -> Self {
        Self {
            kind: kind.into(),
            namespace: namespace.into(),
            name: name.into(),
            is_deleted_at_end: false,
            may_run_on: false,
            group_size: None,
        }
    }

    /// Whether the workload's pods are meant to keep running.
    pub fn is_serving(&self) -> bool {
        self.kind != "Job" && !self.is_deleted_at_end
    }

    pub(crate) fn place(&self) -> (&str, &str) {
        (&self.namespace, &self.name)
    }

    /// Whether the workload still has to come up.
    pub(crate) fn is_unready(&self, snapshot: &Snapshot) -> bool {
        match self.kind.as_str() {
            "Job" => match find(&snapshot.jobs, self.place()) {
                Some(job) => {
                    let runs = self.may_run_on && self.pods(snapshot).any(|pod| is_ready(pod));
                    job_condition(job, "Complete").is_none() && !runs && !self.is_undecided(snapshot)
                }
                None => !self.is_deleted_at_end,
            },
            "Pod" if self.group_size.is_none() => match find(&snapshot.pods, self.place()) {
                Some(pod) => !is_ready(pod) && !has_succeeded(pod),
                None => !self.is_deleted_at_end,
            },
            _ => self.counts(snapshot).is_none_or(|(ready, wanted)| ready < wanted),
        }
    }

    /// Returns the numbers of ready and of desired pods, or `None` if the snapshot lacks the workload or its status.
    /// The status may lag behind the pods, so the first number is capped at the number of pods that are actually ready.
    pub fn counts(&self, snapshot: &Snapshot) -> Option<(i32, i32)> {
        let group_counts = self.group_size.map(|size| {
            let staying =
                self.pods(snapshot).filter(|pod| pod.metadata.deletion_timestamp.is_none() && !is_finished(pod));
            (i32::MAX, size.max(i32::try_from(staying.count()).unwrap_or(i32::MAX)))
        });
        let (ready, wanted) = group_counts.or_else(|| counts(&self.kind, self.place(), snapshot))?;
        let pods = self.pods(snapshot).filter(|pod| is_ready(pod)).count();
        Some((ready.min(i32::try_from(pods).unwrap_or(i32::MAX)), wanted))
    }

    /// Describes how many pods are ready and why others are not; `None` if the workload is up.
    pub fn shortfall(&self, snapshot: &Snapshot) -> Option<String> {
        let why = self.replica_failure(snapshot).or_else(|| self.pods(snapshot).find_map(|pod| pod_problem(pod)));
        let why = why.map_or(String::new(), |why| format!(": {why}"));
        let ready = self.pods(snapshot).filter(|pod| is_ready(pod)).count();
        let wanted = self.counts(snapshot).map_or(0, |(_, wanted)| wanted);
        self.is_unready(snapshot).then(|| format!("{ready} of {wanted} pods are ready{why}"))
    }

    /// The API server's message if it refuses the workload's pods.
    pub(crate) fn replica_failure(&self, snapshot: &Snapshot) -> Option<String> {
        match self.refusal(snapshot)? {
            StartupCause::PodsRefused { message } => Some(message),
            _ => None,
        }
    }

    fn progress(&self, snapshot: &Snapshot) -> String {
        match self.counts(snapshot) {
            Some((ready, wanted)) => format!("{ready} of {wanted} pods are ready"),
            None => match self.endless_command(snapshot) {
                Some(command) => format!("it runs `{command}`, which never ends"),
                None => match &self.awaited_containers(snapshot)[..] {
                    [] => "it has not ended".to_owned(),
                    awaited => format!("{} still runs", awaited.join(", ")),
                },
            },
        }
    }

    /// The workload's pods, found by owner references, because its labels may also match other workloads' pods.
    pub fn pods<'a>(&'a self, snapshot: &'a Snapshot) -> impl Iterator<Item = &'a Arc<Pod>> {
        snapshot.pods.iter().filter(|pod| self.runs(pod))
    }

    pub(crate) fn runs(&self, pod: &Pod) -> bool {
        is_run_by(pod, &self.kind, self.place())
    }

    pub fn exists(&self, snapshot: &Snapshot) -> bool {
        let place = self.place();
        match self.kind.as_str() {
            "Deployment" => find(&snapshot.deployments, place).is_some(),
            "StatefulSet" => find(&snapshot.stateful_sets, place).is_some(),
            "DaemonSet" => find(&snapshot.daemon_sets, place).is_some(),
            "ReplicaSet" => find(&snapshot.replica_sets, place).is_some(),
            "ReplicationController" => find(&snapshot.replication_controllers, place).is_some(),
            "Job" => find(&snapshot.jobs, place).is_some(),
            _ => self.pods(snapshot).next().is_some(),
        }
    }

    fn problems(&self, snapshot: &Snapshot, existing: &Existing) -> Vec<Problem> {
        let problem = |pod: Option<&Pod>, container, cause| {
            let pod = pod.map(ResourceExt::name_any);
            Problem { workload: self.clone(), pod, container, cause }
        };
        if !self.exists(snapshot) {
            return vec![problem(
                None,
                None,
                StartupCause::MissingObject { object: format!("{} {}", self.kind, self.name) },
            )];
        }
        let refused = self.refusal(snapshot).or_else(|| self.refused_pods(snapshot, existing));
        let refused = refused.map(|cause| match self.last_failure(snapshot) {
            Some((pod, container)) if matches!(cause, StartupCause::JobFailed { .. }) => {
                problem(Some(pod), Some(container), cause)
            }
            _ => problem(None, None, cause),
        });
        let pods = || self.pods(snapshot).filter(|pod| !is_ready(pod) && !is_finished(pod));
        let template = self.template(snapshot);
        let specs = template.iter().chain(pods().filter_map(|pod| pod.spec.as_ref()));
        let missing: BTreeSet<String> = specs.flat_map(|spec| existing.missing(&self.namespace, spec)).collect();
        if !missing.is_empty() {
            // Any other problem is a consequence of the missing objects.
            let cause = |object| StartupCause::MissingObject { object };
            return missing.into_iter().map(|object| problem(None, None, cause(object))).collect();
        }
        let pod_problems = pods().flat_map(|pod| {
            let placement_problem = unscheduled(pod).or_else(|| self.kept_volume(pod, snapshot, existing));
            let placement_problem = placement_problem.map(|cause| problem(Some(pod), None, cause));
            let containers = statuses(pod).filter_map(|status| Some((status.name.clone(), waiting_cause(status)?)));
            let containers = containers.map(|(name, cause)| problem(Some(pod), Some(name), cause));
            placement_problem.into_iter().chain(containers).collect::<Vec<Problem>>()
        });
        refused.into_iter().chain(pod_problems).collect()
    }

    /// The container that failed most recently among the workload's pods.
    fn last_failure<'a>(&'a self, snapshot: &'a Snapshot) -> Option<(&'a Pod, String)> {
        let failures = self.pods(snapshot).flat_map(|pod| {
            statuses(pod).filter_map(move |status| {
                let end = status.state.as_ref()?.terminated.as_ref().filter(|end| end.exit_code != 0)?;
                Some((end.finished_at.clone(), &**pod, status.name.clone()))
            })
        });
        failures.max_by(|one, other| one.0.cmp(&other.0)).map(|(_, pod, container)| (pod, container))
    }

    /// A problem in the workload's own status: its job has failed, or its pods are refused.
    fn refusal(&self, snapshot: &Snapshot) -> Option<StartupCause> {
        if self.kind == "Job" {
            let job = find(&snapshot.jobs, self.place())?;
            let failed = job_condition(job, "Failed")?;
            let parts = [failed.reason.clone(), failed.message.clone()].into_iter().flatten();
            return Some(StartupCause::JobFailed { message: parts.collect::<Vec<String>>().join(": ") });
        }
        if self.kind == "Pod" {
            let status = find(&snapshot.pods, self.place())?.status.as_ref()?;
            let containers = status.init_container_statuses.iter().chain(&status.container_statuses).flatten();
            let mut codes = containers.filter_map(|status| Some(status.state.as_ref()?.terminated.as_ref()?.exit_code));
            let exit = codes.find(|code| *code != 0).map(|code| format!("exit code {code}"));
            let message = status.message.clone().or_else(|| status.reason.clone()).or(exit);
            let message = message.unwrap_or_else(|| "it ended".to_owned());
            return (status.phase.as_deref() == Some("Failed")).then_some(StartupCause::JobFailed { message });
        }
        let deployment = (self.kind == "Deployment").then(|| find(&snapshot.deployments, self.place()))??;
        let conditions = deployment.status.as_ref()?.conditions.as_ref()?;
        let refused =
            conditions.iter().find(|condition| condition.type_ == "ReplicaFailure" && condition.status == "True")?;
        Some(StartupCause::PodsRefused { message: refused.message.clone().unwrap_or_default() })
    }

    /// Finds out from events whether the API refuses the workload's pods, since only a Deployment reports that in its
    /// status. The events count only while the workload has no pod.
    fn refused_pods(&self, snapshot: &Snapshot, existing: &Existing) -> Option<StartupCause> {
        let message = existing.event_message(&self.kind, &self.namespace, &self.name)?;
        let has_none = self.pods(snapshot).next().is_none();
        has_none.then(|| StartupCause::PodsRefused { message: message.to_owned() })
    }

    /// Returns the workload's pod template. It shows which objects the pods need, even if the workload cannot create
    /// any pods.
    fn template(&self, snapshot: &Snapshot) -> Option<PodSpec> {
        let place = self.place();
        match self.kind.as_str() {
            "Deployment" => find(&snapshot.deployments, place)?.spec.as_ref()?.template.spec.clone(),
            "StatefulSet" => without_claimed_volumes(find(&snapshot.stateful_sets, place)?.spec.as_ref()?),
            "DaemonSet" => find(&snapshot.daemon_sets, place)?.spec.as_ref()?.template.spec.clone(),
            "ReplicaSet" => find(&snapshot.replica_sets, place)?.spec.as_ref()?.template.as_ref()?.spec.clone(),
            "ReplicationController" => {
                find(&snapshot.replication_controllers, place)?.spec.as_ref()?.template.as_ref()?.spec.clone()
            }
            "Job" => find(&snapshot.jobs, place)?.spec.as_ref()?.template.spec.clone(),
            _ => None,
        }
    }
}

/// Returns the pod spec of a StatefulSet, without the volumes that have the name of one of its `volumeClaimTemplates`.
/// The controller replaces those volumes, so the objects that they refer to need not exist.
pub(super) fn without_claimed_volumes(set: &StatefulSetSpec) -> Option<PodSpec> {
    let mut pod_spec = set.template.spec.clone()?;
    let is_claimed = |name: &str| set.volume_claim_templates.iter().flatten().any(|pvc| pvc.name_any() == name);
    if let Some(volumes) = &mut pod_spec.volumes {
        volumes.retain(|volume| !is_claimed(&volume.name));
    }
    Some(pod_spec)
}

pub(super) fn has_succeeded(pod: &Pod) -> bool {
    phase_of(pod) == Some("Succeeded")
}

fn unscheduled(pod: &Pod) -> Option<StartupCause> {
    let conditions = pod.status.as_ref()?.conditions.as_ref()?;
    let unschedulable = conditions.iter().find(|condition| {
        condition.type_ == "PodScheduled"
            && condition.status == "False"
            && condition.reason.as_deref() == Some("Unschedulable")
    })?;
    Some(StartupCause::NotScheduled { message: unschedulable.message.clone().unwrap_or_default() })
}

/// Why the container is not running, if the node is waiting to retry it.
fn waiting_cause(status: &ContainerStatus) -> Option<StartupCause> {
    let waiting = status.state.as_ref()?.waiting.as_ref()?;
    let message = waiting.message.clone().unwrap_or_default();
    let reason = waiting.reason.as_deref()?;
    match reason {
        "CrashLoopBackOff" => {
            let end = status.last_state.as_ref().and_then(|state| state.terminated.as_ref());
            let exit_code = end.map(|end| end.exit_code);
            Some(StartupCause::CrashLoop { restarts: status.restart_count, exit_code })
        }
        "ErrImagePull" | "ImagePullBackOff" | "InvalidImageName" | "ErrImageNeverPull" => {
            Some(StartupCause::Image { image: status.image.clone(), reason: reason.to_owned(), message })
        }
        "CreateContainerConfigError" | "CreateContainerError" => Some(StartupCause::ContainerNotCreated { message }),
        _ => None,
    }
}
