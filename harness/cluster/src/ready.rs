//! Reads from a snapshot which pods a workload has, whether they are ready, and why not.

use crate::view::Snapshot;
use gauntlet_manifests::endpoint::Endpoint;
use gauntlet_manifests::{bare_pods, selector};
use gauntlet_model::contract;
use k8s_openapi::api::batch::v1::{Job, JobCondition};
use k8s_openapi::api::core::v1::{Container, ContainerState, ContainerStateTerminated, ContainerStatus, Pod};
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt;
use serde_json::Value;
use std::net::IpAddr;
use std::sync::Arc;

/// The time by the clock of this machine.
pub fn now() -> Timestamp {
    Timestamp::now()
}

/// The Job's condition of type `kind`, if its status is `True`.
pub(crate) fn job_condition<'a>(job: &'a Job, kind: &str) -> Option<&'a JobCondition> {
    let conditions = job.status.as_ref()?.conditions.as_ref()?;
    conditions.iter().find(|condition| condition.type_ == kind && condition.status == "True")
}

/// The namespace and name of an object.
pub type NamespacedName<'a> = (&'a str, &'a str);

/// Finds an object by namespace and name.
pub fn find<'a, K: ResourceExt>(objects: &'a [Arc<K>], (namespace, name): NamespacedName<'_>) -> Option<&'a Arc<K>> {
    objects.iter().find(|object| object.name_any() == name && object.namespace().as_deref() == Some(namespace))
}

/// Returns the numbers of ready and of desired pods of a long-running workload, or `None` if the snapshot lacks the
/// object or its status.
pub(crate) fn counts(kind: &str, place: NamespacedName<'_>, snapshot: &Snapshot) -> Option<(i32, i32)> {
    match kind {
        "Deployment" => {
            let object = find(&snapshot.deployments, place)?;
            let status = object.status.as_ref()?;
            let is_reconciled = status.observed_generation >= object.metadata.generation;
            let wanted = object.spec.as_ref()?.replicas.unwrap_or(1);
            let ready = status.ready_replicas.unwrap_or(0).min(status.updated_replicas.unwrap_or(0));
            // Surplus pods mean that a rollout is under way, and the status does not say which revision the ready pods
            // have.
            Some((if is_reconciled && status.replicas.unwrap_or(0) <= wanted { ready } else { 0 }, wanted))
        }
        "StatefulSet" => {
            let object = find(&snapshot.stateful_sets, place)?;
            let status = object.status.as_ref()?;
            let is_reconciled = status.observed_generation >= object.metadata.generation;
            let spec = object.spec.as_ref()?;
            let strategy = spec.update_strategy.as_ref();
            // With `OnDelete` or a partition, pods of the old revision may remain.
            let updates_all_pods = strategy.is_none_or(|strategy| {
                strategy.type_.as_deref() != Some("OnDelete")
                    && strategy.rolling_update.as_ref().and_then(|rolling_update| rolling_update.partition).unwrap_or(0)
                        == 0
            });
            let updated = if updates_all_pods { status.updated_replicas.unwrap_or(0) } else { i32::MAX };
            let ready = status.ready_replicas.unwrap_or(0).min(updated);
            Some((if is_reconciled { ready } else { 0 }, spec.replicas.unwrap_or(1)))
        }
        "DaemonSet" => {
            let object = find(&snapshot.daemon_sets, place)?;
            let status = object.status.as_ref()?;
            let is_reconciled = status.observed_generation >= object.metadata.generation;
            // The number of nodes is unknown until the controller has observed the DaemonSet.
            let strategy = object.spec.as_ref().and_then(|spec| spec.update_strategy.as_ref()?.type_.as_deref());
            let updated = match strategy {
                Some("OnDelete") => i32::MAX,
                _ => status.updated_number_scheduled.unwrap_or(0),
            };
            let ready = status.number_ready.min(updated);
            Some(if is_reconciled { (ready, status.desired_number_scheduled) } else { (0, 1) })
        }
        "ReplicaSet" => {
            let object = find(&snapshot.replica_sets, place)?;
            let ready = object.status.as_ref()?.ready_replicas.unwrap_or(0);
            Some((ready, object.spec.as_ref()?.replicas.unwrap_or(1)))
        }
        "ReplicationController" => {
            let object = find(&snapshot.replication_controllers, place)?;
            let ready = object.status.as_ref()?.ready_replicas.unwrap_or(0);
            Some((ready, object.spec.as_ref()?.replicas.unwrap_or(1)))
        }
        _ => None,
    }
}

/// Whether the pod belongs to the workload of this kind and name, judging by the pod's owner references.
pub(crate) fn is_run_by(pod: &Pod, kind: &str, (namespace, name): NamespacedName<'_>) -> bool {
    if pod.metadata.namespace.as_deref() != Some(namespace) {
        return false;
    }
    match kind {
        "Pod" => pod.name_any() == name || group_of(pod).is_some_and(|group| group == name),
        "Deployment" => pod.owner_references().iter().any(|owner| {
            let Some(ending) = owner.name.strip_prefix(name) else { return false };
            let hash = pod.labels().get("pod-template-hash");
            owner.kind == "ReplicaSet" && hash.is_some_and(|hash| ending.strip_prefix('-') == Some(hash))
        }),
        kind => pod.owner_references().iter().any(|owner| owner.kind == kind && owner.name == name),
    }
}

/// Returns the name of the pod's [group](bare_pods::group_name), such as `web-pods` for `web-x7k2p`. Only long-running
/// pods that no built-in controller of Kubernetes manages have a group.
fn group_of(pod: &Pod) -> Option<String> {
    let is_managed = pod.owner_references().iter().any(|owner| {
        ["v1", "apps/v1", "batch/v1"].contains(&owner.api_version.as_str())
            && bare_pods::MANAGED_BY.contains(&owner.kind.as_str())
    });
    let group = bare_pods::group_name(&pod.name_any(), pod.metadata.generate_name.as_deref());
    group.filter(|_| !is_managed && bare_pods::is_long_running(&serde_json::json!(pod)))
}

/// The workload's pods, selected by label, without those that another workload controls.
pub fn pods_of(workload: &contract::workload::WorkloadEntry, snapshot: &Snapshot) -> Vec<Arc<Pod>> {
    let namespace = Some(workload.namespace.value.clone());
    let carries = |pod: &Arc<Pod>| selector::carries(pod.labels(), &workload.labels);
    let is_run_by_workload =
        |pod: &Pod| is_run_by(pod, workload.kind.as_str(), (&workload.namespace.value, &workload.name.value));
    let has_no_owner = |pod: &Pod| pod.owner_references().is_empty() && workload.kind.as_str() != "Pod";
    // A CronJob owns its pods only through Jobs with arbitrary names, so ownership is checked only for long-running
    // workloads.
    let is_own_pod = |pod: &Arc<Pod>| !workload.kind.is_serving() || has_no_owner(pod) || is_run_by_workload(pod);
    let pods = snapshot.pods.iter().filter(|pod| pod.namespace() == namespace && carries(pod) && is_own_pod(pod));
    pods.cloned().collect()
}

/// The node to which the pod is bound; `None` until it is scheduled.
pub fn node_of(pod: &Pod) -> Option<&String> {
    pod.spec.as_ref()?.node_name.as_ref()
}

/// The pod's primary IP address, if it has one.
pub fn ip_of(pod: &Pod) -> Option<IpAddr> {
    pod.status.as_ref()?.pod_ip.as_ref()?.parse().ok()
}

/// The pod's phase, such as `Running`.
pub fn phase_of(pod: &Pod) -> Option<&str> {
    pod.status.as_ref()?.phase.as_deref()
}

/// The pod's containers, followed by its init containers and sidecars.
pub fn all_containers(pod: &Pod) -> impl Iterator<Item = &Container> {
    pod.spec.iter().flat_map(|spec| spec.containers.iter().chain(spec.init_containers.iter().flatten()))
}

/// The statuses of the pod's containers, with its init containers and sidecars.
pub fn statuses(pod: &Pod) -> impl Iterator<Item = &ContainerStatus> {
    let lists = pod.status.iter().flat_map(|status| [&status.init_container_statuses, &status.container_statuses]);
    lists.flatten().flatten()
}

/// Whether the container has started and not ended.
pub fn is_running(container: &ContainerStatus) -> bool {
    container.state.as_ref().is_some_and(|state| state.running.is_some())
}

/// Whether the pod is Ready and not terminating.
pub fn is_ready(pod: &Pod) -> bool {
    let conditions = pod.status.as_ref().and_then(|status| status.conditions.as_ref());
    pod.metadata.deletion_timestamp.is_none()
        && conditions.is_some_and(|list| list.iter().any(|c| c.type_ == "Ready" && c.status == "True"))
}

/// Whether the endpoint's Service selects pods by a role label, such as the leader's, and no ready pod has that label.
pub fn lacks_role(endpoint: &Endpoint, snapshot: &Snapshot) -> bool {
    let pods_in_namespace = snapshot.pods.iter().filter(|pod| pod.namespace().as_ref() == Some(&endpoint.namespace));
    let mut ready_pods =
        pods_in_namespace.filter(|pod| is_ready(pod) && selector::carries(pod.labels(), &endpoint.labels));
    !endpoint.role.is_empty() && !ready_pods.any(|pod| selector::carries(pod.labels(), &endpoint.role))
}

/// Whether the pod has succeeded or failed.
pub fn is_finished(pod: &Pod) -> bool {
    matches!(phase_of(pod), Some("Succeeded" | "Failed"))
}

/// Why a pod is not ready, in a few words; `None` when it is.
pub fn pod_problem(pod: &Pod) -> Option<String> {
    if is_ready(pod) || is_finished(pod) {
        return None;
    }
    let name = pod.name_any();
    let status = pod.status.clone().unwrap_or_default();
    let reasons: Vec<String> = statuses(pod).filter_map(container_problem).collect();
    if !reasons.is_empty() {
        return Some(format!("{name}: {}", reasons.join(", ")));
    }
    let unscheduled =
        status.conditions.unwrap_or_default().into_iter().find(|c| c.type_ == "PodScheduled" && c.status == "False");
    let why = match unscheduled {
        Some(condition) => condition.message.unwrap_or_else(|| "not scheduled".to_owned()),
        None => status.phase.unwrap_or_else(|| "no status yet".to_owned()),
    };
    Some(format!("{name}: {why}"))
}

/// A container's termination message, from the node or the program itself.
pub fn termination_message(pod: &Pod, container: &str) -> Option<String> {
    terminations(pod, container).filter_map(|end| end.message.clone()).find(|message| !message.is_empty())
}

/// Whether the container was last killed at its memory limit.
pub fn was_oom_killed(pod: &Pod, container: &str) -> bool {
    terminations(pod, container).next().is_some_and(|end| end.reason.as_deref() == Some("OOMKilled"))
}

/// Resolves a Service's target port, which is a number or a name, to a port number of the pod. `None` if the pod has no
/// port of that name; the Service then sends it no traffic.
pub fn port_of(pod: &Pod, port: &Value) -> Option<u64> {
    let Some(name) = port.as_str() else { return port.as_u64() };
    let mut ports = all_containers(pod).flat_map(|container| container.ports.iter().flatten());
    let listed = ports.find(|port| port.name.as_deref() == Some(name)).map(|port| port.container_port);
    listed.and_then(|port| u64::try_from(port).ok()).or_else(|| name.parse().ok())
}

/// The known terminations of a container, the latest first.
pub fn terminations<'a>(pod: &'a Pod, container: &'a str) -> impl Iterator<Item = &'a ContainerStateTerminated> {
    let statuses = statuses(pod).filter(move |status| status.name == container);
    statuses
        .flat_map(|status| [&status.state, &status.last_state])
        .flatten()
        .filter_map(|state| state.terminated.as_ref())
}

/// The latest known termination of a container.
pub(crate) fn last_termination(status: &ContainerStatus) -> Option<&ContainerStateTerminated> {
    [&status.state, &status.last_state].into_iter().flatten().find_map(|state| state.terminated.as_ref())
}

/// Returns the pod's name, followed by the last termination of one of its containers if there is one, as in
/// `api-0 (main: Error with exit code 3)`.
pub fn named_with_end(pod: &Pod) -> String {
    let statuses = pod.status.iter().flat_map(|status| status.container_statuses.iter().flatten());
    let mut ends = statuses.filter_map(|status| {
        let end = [&status.state, &status.last_state].into_iter().flatten().find_map(last_end)?;
        Some(format!("{} ({}: {end})", pod.name_any(), status.name))
    });
    ends.next().unwrap_or_else(|| pod.name_any())
}

fn container_problem(container: &ContainerStatus) -> Option<String> {
    let name = &container.name;
    let state = container.state.clone().unwrap_or_default();
    let last =
        container.last_state.as_ref().and_then(last_end).map(|end| format!(", before that {end}")).unwrap_or_default();
    match state {
        ContainerState { waiting: Some(waiting), .. } => {
            let reason = waiting.reason.unwrap_or_else(|| "waiting".to_owned());
            let message = waiting.message.map(|text| format!(": {text}")).unwrap_or_default();
            Some(format!("{name} {reason}{message}{last}"))
        }
        ContainerState { terminated: Some(end), .. } if end.exit_code != 0 => {
            Some(format!("{name} exited with {}", end.exit_code))
        }
        ContainerState { running: Some(_), .. } if !container.ready => Some(format!("{name} running, not ready{last}")),
        _ => None,
    }
}

fn last_end(state: &ContainerState) -> Option<String> {
    let end = state.terminated.as_ref()?;
    let reason = end.reason.as_deref().unwrap_or("ended");
    Some(format!("{reason} with exit code {}", end.exit_code))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn pod(status: Value) -> Pod {
        let labels = json!({"app": "api"});
        serde_json::from_value(json!({"metadata": {"name": "api-0", "labels": labels}, "status": status})).unwrap()
    }

    fn container(state: Value) -> Value {
        json!({"name": "main", "image": "i", "imageID": "", "ready": false, "restartCount": 1, "state": state,
               "lastState": {"terminated": {"exitCode": 3, "reason": "Error"}}})
    }

    #[test]
    fn a_ready_pod_has_no_problem() {
        let ready = pod(json!({"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}));
        assert!(is_ready(&ready));
        assert_eq!(pod_problem(&ready), None);
    }

    #[test]
    fn a_problem_names_pod_container_reason_and_last_exit() {
        let state = json!({"waiting": {"reason": "CrashLoopBackOff", "message": "back-off 10s"}});
        let crashing = pod(json!({"phase": "Running", "containerStatuses": [container(state)]}));
        assert_eq!(
            pod_problem(&crashing).as_deref(),
            Some("api-0: main CrashLoopBackOff: back-off 10s, before that Error with exit code 3")
        );
    }

    #[test]
    fn an_unscheduled_pod_says_why() {
        let message = "0/3 nodes are available: 3 Insufficient cpu.";
        let pending = pod(json!({
            "phase": "Pending",
            "conditions": [{"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": message}],
        }));
        assert_eq!(pod_problem(&pending), Some(format!("api-0: {message}")));
    }

    #[test]
    fn pods_belong_to_their_controller_regardless_of_labels() {
        let text = include_str!("../../../scenarios/systems/cordum/system.yaml");
        let contract = contract::Contract::parse("c", text).unwrap();
        let pod = |name: &str, kind: &str, owner: &str| {
            let owner = json!({"apiVersion": "apps/v1", "kind": kind, "name": owner, "uid": "u"});
            let labels = json!({"app": "nats", "pod-template-hash": "5d"});
            let metadata = json!({"name": name, "namespace": "cordum", "labels": labels, "ownerReferences": [owner]});
            Arc::new(serde_json::from_value(json!({"metadata": metadata})).unwrap())
        };
        let pods = vec![pod("cordum-nats-0", "StatefulSet", "cordum-nats"), pod("nats-5d-x", "ReplicaSet", "nats-5d")];
        let snapshot = Snapshot { pods, ..Snapshot::default() };
        let workload = contract.for_overlay(None).unwrap().workload("cordum-nats").unwrap();
        let found: Vec<String> = pods_of(workload, &snapshot).iter().map(|pod| pod.name_any()).collect();
        assert_eq!(found, ["cordum-nats-0"]);
    }
}
