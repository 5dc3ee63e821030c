//! Whether pods of the previous release still serve clients after an upgrade.

use gauntlet_cluster::ready::is_ready;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_manifests::selector::service_selects;
use kube::ResourceExt;
use serde_json::Value;
use std::collections::BTreeMap;

/// The workloads of `old` whose pods still answer Services of these objects, by Service.
pub fn answered_by(old: &[WorkloadRef], objects: &[Value], snapshot: &Snapshot) -> BTreeMap<String, Vec<String>> {
    let services = objects.iter().filter(|object| object["kind"] == "Service");
    let answered = services.filter_map(|service| {
        let selector = &service["spec"]["selector"];
        let namespace = service["metadata"]["namespace"].as_str().unwrap_or("default");
        let answers = |workload: &&WorkloadRef| {
            workload.namespace == namespace
                && workload
                    .pods(snapshot)
                    .filter(|pod| is_ready(pod))
                    .any(|pod| service_selects(selector, pod.labels()))
        };
        let workloads = old.iter().filter(answers).map(|workload| format!("{} {}", workload.kind, workload.name));
        let workloads: Vec<String> = workloads.collect();
        (!workloads.is_empty())
            .then(|| (service["metadata"]["name"].as_str().unwrap_or_default().to_owned(), workloads))
    });
    answered.collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use std::sync::Arc;

    #[test]
    fn pods_of_workloads_that_a_release_lacks_are_found_behind_its_services() {
        let pod = |owner: &str, is_ready: bool| {
            let status = if is_ready { "True" } else { "False" };
            let pod = json!({"metadata": {"name": "p", "namespace": "shop", "labels": {"app": "db"},
                "ownerReferences": [{"apiVersion": "apps/v1", "kind": "StatefulSet", "name": owner, "uid": "u"}]},
                "status": {"conditions": [{"type": "Ready", "status": status}]}});
            Arc::new(serde_json::from_value(pod).unwrap())
        };
        let service = |selector: Value| {
            json!({
                "kind": "Service",
                "metadata": {"name": "db", "namespace": "shop"},
                "spec": {"selector": selector},
            })
        };
        let old = WorkloadRef::new("StatefulSet", "shop", "old-db");
        for (pods, selector, expected) in [
            (vec![pod("old-db", true)], json!({"app": "db"}), 1),
            (vec![pod("old-db", false)], json!({"app": "db"}), 0),
            (vec![pod("new-db", true)], json!({"app": "db"}), 0),
            (vec![pod("old-db", true)], json!({"app": "web"}), 0),
            (vec![pod("old-db", true)], json!({}), 0),
        ] {
            let snapshot = Snapshot { pods, ..Snapshot::default() };
            assert_eq!(answered_by(std::slice::from_ref(&old), &[service(selector)], &snapshot).len(), expected);
        }
    }
}
