//! Detects workloads that have scaled up since they were deployed, and so may have used up a ResourceQuota.
//!
//! An autoscaler keeps the pods that it added under one scenario's load for minutes. They use up a ResourceQuota,
//! so that the next scenario could not replace pods, and its result would depend on the order of scenarios.

use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use serde_json::Value;

/// The desired replicas of the workloads that can be scaled. Empty if the manifests have no ResourceQuota.
pub(crate) struct Replicas(Vec<(WorkloadRef, i32)>);

impl Replicas {
    pub fn new(objects: &[Value], workloads: &[WorkloadRef], snapshot: &Snapshot) -> Self {
        let has_quota = objects.iter().any(|object| object["kind"] == "ResourceQuota");
        let scalable =
            workloads.iter().filter(|workload| has_quota && ["Deployment", "StatefulSet"].contains(&&*workload.kind));
        Self(
            scalable
                .filter_map(|workload| workload.counts(snapshot).map(|(_, wanted)| (workload.clone(), wanted)))
                .collect(),
        )
    }

    /// The name of a workload that now wants more replicas than were recorded.
    pub fn scaled_up(&self, snapshot: &Snapshot) -> Option<&str> {
        let has_grown =
            |(workload, before): &&(WorkloadRef, i32)| workload.counts(snapshot).is_some_and(|(_, now)| now > *before);
        self.0.iter().find(has_grown).map(|(workload, _)| workload.name.as_str())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use std::sync::Arc;

    fn with_replicas(replicas: i32) -> Snapshot {
        let deployment = json!({
            "metadata": {"namespace": "shop", "name": "web", "generation": 1},
            "spec": {"replicas": replicas, "selector": {}, "template": {}},
            "status": {"observedGeneration": 1},
        });
        Snapshot { deployments: vec![Arc::new(serde_json::from_value(deployment).unwrap())], ..Snapshot::default() }
    }

    #[test]
    fn more_replicas_matter_only_under_a_quota() {
        for (kind, now, expected) in [
            ("ResourceQuota", 3, Some("web")),
            ("ResourceQuota", 2, None),
            ("ResourceQuota", 1, None),
            ("Service", 3, None),
        ] {
            let workloads = [WorkloadRef::new("Deployment", "shop", "web")];
            let deployed = Replicas::new(&[json!({"kind": kind})], &workloads, &with_replicas(2));
            assert_eq!(deployed.scaled_up(&with_replicas(now)), expected, "{kind} {now}");
        }
    }
}
