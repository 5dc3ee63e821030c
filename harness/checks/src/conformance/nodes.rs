//! Checks that the deployment fits on the nodes that the contract describes. Pods must fit by their resource requests,
//! and each PVC must fit on a node's disk. The overhead of Kubernetes and other systems is not counted.

use super::{Comparison, Context};
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{list, quantity};
use gauntlet_model::contract::policy::Nodes;
use gauntlet_recording::check::{CheckResult, Subject};
use gauntlet_recording::check_kinds;
use serde_json::Value;

check_kinds! {
    NODES = "nodes", "the pods of {subject} fit on the promised nodes",
        "{subject} is not deployed as promised: {finding}";
    VOLUMES = "volumes", "the PVCs of {subject} fit the promised storage",
        "{subject} is not deployed as promised: {finding}";
}

pub fn check(context: &Context<'_>) -> Vec<CheckResult> {
    let Some(promised) = context.deployment.nodes() else { return vec![] };
    let result =
        |name, compared| context.result(name, Subject::workload("all workloads"), Some(&promised.promise), compared);
    let pods = result(NODES, pods_fit(context, promised));
    pods.into_iter().chain(result(VOLUMES, pvcs_fit(context, promised))).collect()
}

fn amount(text: &str) -> f64 {
    quantity::parse(text).unwrap_or(0.0)
}

/// A number of CPUs, and memory in bytes.
#[derive(Debug, Clone, Copy)]
struct Capacity {
    cpu: f64,
    memory: f64,
}

impl Capacity {
    /// The capacity left after subtracting `other`; `None` if it does not fit.
    fn without(self, other: Self) -> Option<Self> {
        let left = Self { cpu: self.cpu - other.cpu, memory: self.memory - other.memory };
        // Allow for floating-point rounding errors.
        (left.cpu > -1e-9 && left.memory > -1e-9).then_some(left)
    }
}

fn pods_fit(context: &Context<'_>, promised: &Nodes) -> Comparison {
    let node_capacity = Capacity { cpu: amount(&promised.cpu), memory: amount(&promised.memory) };
    let count = context.deployment.overlay.nodes.map_or(promised.count.value, |nodes| u32::from(nodes.get()));
    // Limit the computation to the largest cluster that Kubernetes supports.
    let nodes = count.min(5_000);
    let max_pods = 150_000;
    let mut pods = Vec::new();
    for workload in context.manifests.workloads.iter().filter(|workload| workload.is_serving()) {
        let replicas = if workload.kind == "DaemonSet" { u64::from(nodes) } else { workload.initial_replicas() };
        pods.extend(std::iter::repeat_n((workload.name, requested(workload)), replicas.min(max_pods) as usize));
    }
    let unschedulable = unschedulable(&pods, &vec![node_capacity; nodes as usize]);
    let cpu = promised.cpu.value.clone();
    let memory = promised.memory.value.clone();
    let expected = format!("to fit on {count} nodes with {cpu} CPUs and {memory}");
    let found = format!("insufficient capacity for {}", unschedulable.join(", "));
    let mut comparison = Comparison::default();
    comparison.expect("requests of all pods", unschedulable.is_empty(), expected, found);
    comparison
}

/// Checks that each PVC fits on a node's local disk.
fn pvcs_fit(context: &Context<'_>, promised: &Nodes) -> Comparison {
    let mut comparison = Comparison::default();
    let expected = format!("at most {}, the disk of a node", promised.storage.value);
    for (name, storage) in pvcs(context) {
        let fits = amount(storage) <= amount(&promised.storage);
        comparison.expect(format!("PVC {name}"), fits, expected.clone(), storage);
    }
    comparison
}

/// A pod's resource requests. The limit is used if there is no request.
fn requested(workload: &Workload<'_>) -> Capacity {
    let stated_amount = |container: &Value, resource: &str| {
        let resources = &container["resources"];
        let stated = [&resources["requests"][resource], &resources["limits"][resource]];
        stated.into_iter().find(|amount| !amount.is_null()).and_then(quantity::amount).unwrap_or(0.0)
    };
    let sum = |resource: &str| -> f64 {
        workload.containers_and_sidecars().map(|container| stated_amount(container, resource)).sum()
    };
    Capacity { cpu: sum("cpu"), memory: sum("memory") }
}

/// The pods that fit on no node when the largest pods are placed first. Pods are sorted once by memory and once by CPU,
/// and the order that leaves fewer pods unplaced is used.
fn unschedulable<'a>(pods: &[(&'a str, Capacity)], nodes: &[Capacity]) -> Vec<&'a str> {
    let sizes: [fn(&Capacity) -> f64; 2] = [|capacity| capacity.memory, |capacity| capacity.cpu];
    let unplaced = sizes.map(|size| {
        let mut pods = pods.to_vec();
        pods.sort_by(|(_, one), (_, other)| size(other).total_cmp(&size(one)));
        unplaced_by_first_fit(pods, nodes.to_vec())
    });
    unplaced.into_iter().min_by_key(Vec::len).unwrap_or_default()
}

/// The pods that fit on no node when each is placed, in order, on the first node with enough capacity.
fn unplaced_by_first_fit(pods: Vec<(&str, Capacity)>, mut nodes: Vec<Capacity>) -> Vec<&str> {
    let mut unschedulable = Vec::new();
    for (name, pod) in pods {
        let place = nodes.iter_mut().find_map(|node| node.without(pod).map(|left| (node, left)));
        match place {
            Some((node, left)) => *node = left,
            None => unschedulable.push(name),
        }
    }
    unschedulable
}

/// Every PVC with its requested storage, including the PVC templates of StatefulSets.
fn pvcs<'a>(context: &Context<'a>) -> Vec<(&'a str, &'a str)> {
    let standalone = context.manifests.by_kind("PersistentVolumeClaim").map(|manifest| &manifest.object);
    let sets = context.manifests.by_kind("StatefulSet");
    let templates = sets.flat_map(|set| list(&set.object["spec"], "volumeClaimTemplates"));
    let storage = |pvc: &'a Value| {
        let name = pvc["metadata"]["name"].as_str().unwrap_or_default();
        Some((name, pvc["spec"]["resources"]["requests"]["storage"].as_str()?))
    };
    standalone.chain(templates).filter_map(storage).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_pod_must_fit_on_a_single_node() {
        let pod = |name, cpu, memory| (name, Capacity { cpu, memory });
        let node = Capacity { cpu: 4.0, memory: 8.0 };
        for (pods, expected) in [
            (vec![], vec![]),
            (vec![pod("a", 4.0, 8.0), pod("b", 4.0, 8.0)], vec![]),
            // The total capacity suffices, but no single node has enough left.
            (vec![pod("a", 3.0, 1.0), pod("b", 3.0, 1.0), pod("c", 2.0, 1.0)], vec!["c"]),
            (vec![pod("large", 1.0, 9.0), pod("small", 1.0, 1.0)], vec!["large"]),
            // Sorted by memory, `a` and `b` would fill one node and leave CPU for only one of the others.
            (vec![pod("a", 1.0, 4.0), pod("b", 1.0, 4.0), pod("c", 3.0, 3.0), pod("d", 3.0, 3.0)], vec![]),
            (vec![pod("a", 0.1, 1.0); 41], vec![]),
        ] {
            let nodes = vec![node; if pods.len() > 4 { 6 } else { 2 }];
            assert_eq!(unschedulable(&pods, &nodes), expected);
        }
    }
}
