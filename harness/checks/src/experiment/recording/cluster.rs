//! The states of pods and nodes, reduced to what checks read.

use crate::restarts::Instance;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The deployment's workloads and the nodes at one moment.
#[derive(Debug, Clone, Default)]
pub struct ClusterState {
    pub at_us: u64,
    pub workloads: Vec<Arc<WorkloadState>>,
    /// The nodes that Kubernetes has marked as unreachable.
    pub unreachable: BTreeSet<String>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct WorkloadState {
    pub kind: String,
    pub namespace: String,
    pub name: String,
    /// Whether the pods are meant to keep running.
    pub is_serving: bool,
    /// The desired number of pods; `None` while the controller has not seen the latest change.
    pub wanted: Option<usize>,
    pub pods: Vec<PodState>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PodState {
    pub name: String,
    pub uid: String,
    pub labels: BTreeMap<String, String>,
    pub node: Option<String>,
    pub is_ready: bool,
    pub is_terminating: bool,
    pub is_finished: bool,
    /// Whether any container has started, an init container too.
    pub has_started: bool,
    /// Why the pod is not ready.
    pub problem: Option<String>,
    pub containers: BTreeMap<String, Instance>,
    pub has_pvc: bool,
    /// Whether Kubernetes evicts the pod from an unreachable node, and no volume ties it to that node.
    pub can_move: bool,
    /// Whether the pod requires or prefers to be spread over zones.
    pub wants_zones: bool,
}

impl ClusterState {
    pub(super) const EMPTY: Self = Self { at_us: 0, workloads: Vec::new(), unreachable: BTreeSet::new() };

    pub fn workload(&self, namespace: &str, name: &str) -> Option<&WorkloadState> {
        let named = self.workloads.iter().filter(|workload| workload.namespace == namespace && workload.name == name);
        named.min_by_key(|workload| !workload.is_serving).map(AsRef::as_ref)
    }

    /// The pods of the workload with this namespace and name.
    pub fn pods(&self, namespace: &str, name: &str) -> &[PodState] {
        self.workload(namespace, name).map_or(&[], |workload| &workload.pods)
    }
}

impl WorkloadState {
    /// The pods that neither terminate nor have finished.
    pub fn staying(&self) -> impl Iterator<Item = &PodState> {
        self.pods.iter().filter(|pod| !pod.is_terminating && !pod.is_finished)
    }
}

impl PodState {
    pub fn is_on(&self, nodes: &[String]) -> bool {
        self.node.as_ref().is_some_and(|node| nodes.contains(node))
    }
}
