//! Whether pods are still spread over the nodes as well as when they were deployed.
//!
//! Healing a fault does not move pods back. If earlier faults have concentrated a workload on one node, losing that
//! node would make a scenario's result depend on the order of scenarios.

use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use k8s_openapi::api::core::v1::Pod;
use std::sync::Arc;

/// For each workload, the largest number of its pods that shared a node right after the deployment.
pub(crate) struct Spread(Vec<(WorkloadRef, usize)>);

impl Spread {
    pub fn new(workloads: &[WorkloadRef], snapshot: &Snapshot) -> Self {
        let serving = workloads.iter().filter(|workload| workload.is_serving());
        Self(serving.map(|workload| (workload.clone(), most_on_one(&nodes(workload, snapshot)))).collect())
    }

    /// The name of a workload whose pods have become concentrated on one node.
    pub fn gathered(&self, snapshot: &Snapshot) -> Option<&str> {
        let found =
            self.0.iter().find(|(workload, before)| has_gathered(&workload.kind, *before, &nodes(workload, snapshot)));
        found.map(|(workload, _)| workload.name.as_str())
    }
}

/// The node of each pod that is neither terminating nor finished.
fn nodes(workload: &WorkloadRef, snapshot: &Snapshot) -> Vec<String> {
    let stays =
        |pod: &&Arc<Pod>| pod.metadata.deletion_timestamp.is_none() && !gauntlet_cluster::ready::is_finished(pod);
    workload.pods(snapshot).filter(stays).filter_map(|pod| pod.spec.as_ref()?.node_name.clone()).collect()
}

fn most_on_one(nodes: &[String]) -> usize {
    nodes.iter().map(|node| nodes.iter().filter(|other| *other == node).count()).max().unwrap_or(0)
}

/// Whether one node has more pods than `before`, and the workload could not survive the loss of that node. A
/// StatefulSet is assumed to need a majority of its pods, and any other workload one pod.
fn has_gathered(kind: &str, before: usize, nodes: &[String]) -> bool {
    let most = most_on_one(nodes);
    let needed = if kind == "StatefulSet" { nodes.len() / 2 + 1 } else { 1 };
    most > before && nodes.len() - most < needed
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pods_have_gathered_once_a_node_has_become_indispensable() {
        for (kind, before, nodes, expected) in [
            ("Deployment", 1, "bc", false),
            ("Deployment", 1, "aab", false),
            ("Deployment", 1, "aa", true),
            ("Deployment", 2, "aa", false),
            ("Deployment", 0, "", false),
            ("StatefulSet", 1, "aab", true),
            ("StatefulSet", 1, "aabcd", false),
            ("StatefulSet", 2, "aaabbc", true),
        ] {
            let placed: Vec<String> = nodes.chars().map(String::from).collect();
            assert_eq!(has_gathered(kind, before, &placed), expected, "{kind} {before} {nodes}");
        }
    }
}
