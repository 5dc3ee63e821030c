//! The workloads and pods that faults hit, and their names in an experiment.

use crate::pods::ContainerId;
use crate::target::Target;
use gauntlet_cluster::live::LiveContext;
use gauntlet_cluster::ready::{is_finished, is_ready, is_running, node_of};
use gauntlet_cluster::running;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_findings::{Error, findings};
use gauntlet_model::contract::store::Store;
use gauntlet_stores::driver::Members;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use std::sync::Arc;

findings! {
    pub RolesUnknown { workload: String } = "roles-unknown"
        => format!("Gauntlet cannot find the primary of {workload}: list it under `stores`, or name a `pod`");
}

/// A pod that a fault hits.
#[derive(Debug, Clone)]
pub struct Victim {
    pub workload: WorkloadRef,
    pub pod: Arc<Pod>,
    /// The targeted container; `None` for the main container.
    pub container: Option<String>,
}

impl Victim {
    pub fn node(&self) -> Option<&String> {
        node_of(&self.pod)
    }

    /// The container that the target or the contract names, or else the pod's first container.
    pub fn main_container(&self, ctx: &LiveContext) -> ContainerId {
        let mut containers =
            self.pod.spec.iter().flat_map(|spec| &spec.containers).map(|container| container.name.as_str());
        let named = ctx.overlay_contract().workload(&self.workload.name).map(|workload| workload.main_container());
        let main = containers.clone().find(|container| Some(*container) == named);
        self.container_named(self.container.as_deref().or(main).or_else(|| containers.next()).unwrap_or_default())
    }

    pub(crate) fn container_named(&self, name: &str) -> ContainerId {
        ContainerId::new(&self.workload.namespace, self.pod.name_any(), name)
    }

    /// The target that names this pod.
    pub fn target(&self) -> Target {
        Target::Pod(format!("{}/{}", self.workload.namespace, self.pod.name_any()))
    }

    pub fn has_address(&self) -> bool {
        !is_finished(&self.pod) && self.pod.status.as_ref().is_some_and(|status| status.pod_ip.is_some())
    }

    pub fn is_running(&self) -> bool {
        running::statuses(&self.pod).iter().any(is_running)
    }
}

/// The name of a workload in a schedule. The name includes the namespace only if another namespace has a workload with
/// the same name.
pub fn name_in(ctx: &LiveContext, namespace: &str, name: &str) -> String {
    let is_ambiguous = ctx.workloads.iter().any(|other| other.name == name && other.namespace != namespace);
    if is_ambiguous { format!("{namespace}/{name}") } else { name.to_owned() }
}

/// As [`name_in`].
pub fn name_of(ctx: &LiveContext, workload: &WorkloadRef) -> String {
    name_in(ctx, &workload.namespace, &workload.name)
}

/// As [`name_in`], for the workload of a store.
pub fn name_of_store(members: Members<'_>) -> String {
    name_in(members.ctx, members.namespace(), &members.workload.name)
}

/// Whether `written`, which is `NAME` or `NAMESPACE/NAME`, refers to the object with this namespace and name.
pub fn refers_to(written: &str, namespace: &str, name: &str) -> bool {
    written == name || written.split_once('/') == Some((namespace, name))
}

/// The workload with this name. If there are several, a long-running one is preferred.
///
/// # Errors
/// The overlay has no such workload.
pub fn workload(ctx: &LiveContext, name: &str) -> Result<WorkloadRef, Error> {
    let all = ctx.current_workloads();
    let deployed = all.iter().filter(|workload| refers_to(name, &workload.namespace, &workload.name));
    let listed = || {
        ctx.overlay_contract()
            .workload(name)
            .map(|workload| WorkloadRef::new(workload.kind.as_str(), workload.namespace.as_str(), name))
    };
    let found = deployed.min_by_key(|workload| !workload.is_serving()).cloned().or_else(listed);
    found.ok_or_else(|| Error::input(format!("this overlay has no workload {name}")))
}

/// The store that keeps its data in this workload's pods, if there is one.
pub fn store_of<'a>(ctx: &'a LiveContext, workload: &WorkloadRef) -> Option<&'a Store> {
    let deployment = ctx.overlay_contract();
    deployment.workload(&workload.name).filter(|entry| entry.namespace.value == workload.namespace)?;
    deployment.stores().find(|store| store.runs_in(&workload.name))
}

/// The workload, and the other workloads of its store.
pub fn members(ctx: &LiveContext, workload: &WorkloadRef) -> Vec<WorkloadRef> {
    let entries = store_of(ctx, workload).into_iter().flat_map(|store| ctx.overlay_contract().workloads_of(store));
    let others = entries.filter(|entry| entry.name.value != workload.name);
    let others = others
        .map(|workload| WorkloadRef::new(workload.kind.as_str(), workload.namespace.as_str(), workload.name.as_str()));
    std::iter::once(workload.clone()).chain(others).collect()
}

/// The pods of a workload that are not terminating. Pod names may be random, so the pods are sorted by their hostname,
/// which has a StatefulSet's ordinal, and then by their node.
pub fn pods(ctx: &LiveContext, workload: &WorkloadRef) -> Vec<Victim> {
    let snapshot = ctx.view().snapshot();
    let mut pods: Vec<&Arc<Pod>> =
        workload.pods(&snapshot).filter(|pod| pod.metadata.deletion_timestamp.is_none()).collect();
    pods.sort_by_key(|pod| (pod.spec.as_ref().map(|spec| (&spec.hostname, &spec.node_name)), &pod.metadata.name));
    pods.into_iter().map(|pod| Victim { workload: workload.clone(), pod: pod.clone(), container: None }).collect()
}

/// The long-running workloads that have a ready pod. Workloads with a single replica come last: while such a workload
/// is down, an outage of its callers is tolerated, which could hide their own failures.
pub fn ready_workloads(ctx: &LiveContext) -> Vec<WorkloadRef> {
    let snapshot = ctx.view().snapshot();
    let is_up = |workload: &&WorkloadRef| workload.is_serving() && workload.pods(&snapshot).any(|pod| is_ready(pod));
    let mut workloads: Vec<WorkloadRef> = ctx.workloads.iter().filter(is_up).cloned().collect();
    workloads.sort_by_key(|workload| workload.pods(&snapshot).count() == 1);
    workloads
}

/// The name in `NAME` or `NAMESPACE/NAME`.
pub fn without_namespace(written: &str) -> &str {
    written.split_once('/').map_or(written, |(_, name)| name)
}
