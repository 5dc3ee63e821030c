//! Resource requests of pods compared with node capacity.

use super::quantity::amount;
use super::workload::Workload;
use super::{Manifest, Manifests, list};
use serde_json::Value;

/// The largest request of any pod in these objects: `cpu` in cores, `memory` in bytes.
pub fn largest_request(objects: &[Value], resource: &str) -> f64 {
    let manifests = Manifest::rendered(objects);
    let manifests = Manifests::new(&manifests);
    let bare = manifests.all.iter().filter_map(|manifest| Workload::from_pod(manifest));
    // Pods without labels count, too.
    let others = manifests.unusable.iter().map(|(workload, _)| *workload);
    let all = manifests.workloads.iter().copied().chain(others).chain(bare);
    all.map(|workload| requested(&workload, resource)).fold(0.0, f64::max)
}

/// Minimum node capacity of clusters created for a run, in cores and bytes.
const NODE: [(&str, f64); 2] = [("cpu", 8.0), ("memory", 16.0 * 1024.0 * 1024.0 * 1024.0)];

/// Returns how many nodes of the size in `NODE` are needed to hold the pods of these workloads. Pods that request more
/// than half of such a node are ignored, because the cluster is given larger nodes for them.
pub fn nodes_filled<'a>(workloads: impl Iterator<Item = &'a Workload<'a>>) -> u64 {
    let share = |workload: &Workload<'_>| {
        let pods_per_node = NODE.map(|(resource, capacity)| (capacity / requested(workload, resource)).floor());
        let pods_per_node = pods_per_node.into_iter().fold(f64::INFINITY, f64::min);
        if pods_per_node < 2.0 { 0.0 } else { workload.initial_replicas() as f64 / pods_per_node }
    };
    workloads.map(share).sum::<f64>().ceil() as u64
}

/// Whether a pod requests more CPU or memory than a node has allocatable. Both are API objects.
pub fn exceeds(pod: &Value, node: &Value) -> bool {
    NODE.iter().any(|(resource, _)| {
        let capacity = amount(&node["status"]["allocatable"][resource]);
        capacity.is_some_and(|capacity| largest_request(std::slice::from_ref(pod), resource) > capacity)
    })
}

/// Returns a pod's effective request for a resource. It is the largest of the sum over the containers and sidecars, the
/// request of any single init container, and the pod-level request.
fn requested(workload: &Workload<'_>, resource: &str) -> f64 {
    let stated_amount = |holder: &Value| {
        let amounts = &holder["resources"];
        amount(&amounts["requests"][resource]).or_else(|| amount(&amounts["limits"][resource])).unwrap_or(0.0)
    };
    let together: f64 = workload.containers_and_sidecars().map(stated_amount).sum();
    // A pod may have pod-level resources.
    list(workload.spec(), "initContainers").chain([workload.spec()]).map(stated_amount).fold(together, f64::max)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn the_largest_pod_counts_with_all_containers_that_run_at_once() {
        const GI: f64 = 1024.0 * 1024.0 * 1024.0;
        let requesting = |memory: &str| json!({"resources": {"requests": {"memory": memory}}});
        let limited = json!({"resources": {"limits": {"memory": "3Gi"}}});
        let mut sidecar = requesting("1Gi");
        sidecar["restartPolicy"] = "Always".into();
        for (spec, expected) in [
            (json!({"containers": [{}]}), 0.0),
            (json!({"containers": [requesting("32Gi"), requesting("1Gi")]}), 33.0),
            (json!({"containers": [limited]}), 3.0),
            (json!({"containers": [requesting("2Gi")], "initContainers": [requesting("5Gi")]}), 5.0),
            (json!({"containers": [requesting("2Gi")], "initContainers": [sidecar]}), 3.0),
            (json!({"containers": [{}], "resources": {"requests": {"memory": "7Gi"}}}), 7.0),
        ] {
            let template = json!({"metadata": {"labels": {"app": "db"}}, "spec": spec});
            let objects = [
                json!({"kind": "Deployment", "metadata": {"name": "db"}, "spec": {"template": template}}),
                json!({"kind": "Pod", "metadata": {"name": "bare"}, "spec": {"containers": [{}]}}),
            ];
            let found = largest_request(&objects, "memory") / GI;
            assert!((found - expected).abs() < 1e-6, "{spec}: {found}");
        }
    }

    #[test]
    fn a_pod_exceeds_a_node_with_less_allocatable_than_requested() {
        let node = json!({"status": {"allocatable": {"cpu": "8", "memory": "16Gi"}}});
        for (requests, expected) in
            [(json!({"cpu": "8"}), false), (json!({"cpu": "9"}), true), (json!({"memory": "1Ti"}), true)]
        {
            let spec = json!({"containers": [{"resources": {"requests": requests}}]});
            let pod = json!({"kind": "Pod", "metadata": {"name": "a"}, "spec": spec});
            assert_eq!(exceeds(&pod, &node), expected, "{requests}");
        }
    }
}
