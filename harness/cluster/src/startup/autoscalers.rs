//! Finds workloads that their autoscalers have not yet scaled up to `minReplicas`.
//!
//! The manifest of an autoscaled workload should not set `replicas`, so the workload starts with one pod. Kubernetes
//! first reconciles a new autoscaler after one sync period, 15 s by default. By then that single pod may be ready, and
//! the workload would seem to be up.

use crate::ready::counts;
use crate::view::Snapshot;
use serde_json::Value;
use std::time::Duration;

/// How long to wait for autoscalers to reach their minimum, which is three sync periods. If an autoscaler has not acted
/// by then, the run continues, and the autoscaling scenarios report the problem.
pub const SCALED_WITHIN: Duration = Duration::from_secs(45);

/// Describes each workload that has fewer replicas than the `minReplicas` of its HorizontalPodAutoscaler in `objects`.
/// A workload with zero replicas is skipped, because Kubernetes does not autoscale it.
pub fn below_minimum(objects: &[Value], snapshot: &Snapshot) -> Vec<String> {
    let below = |autoscaler: &Value| {
        let spec = &autoscaler["spec"];
        let namespace = autoscaler["metadata"]["namespace"].as_str();
        let kind = spec["scaleTargetRef"]["kind"].as_str()?;
        let name = spec["scaleTargetRef"]["name"].as_str()?;
        let (_, replicas) = counts(kind, (namespace.unwrap_or("default"), name), snapshot)?;
        let minimum = spec["minReplicas"].as_i64()?;
        let is_below = (1..minimum).contains(&replicas.into());
        is_below.then(|| format!("{name} has {replicas} of its autoscaler's minimum of {minimum} replicas"))
    };
    objects.iter().filter(|object| object["kind"] == "HorizontalPodAutoscaler").filter_map(below).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{from_value, json};
    use std::sync::Arc;

    #[test]
    fn a_workload_is_awaited_only_if_its_autoscaler_will_add_pods() {
        for (replicas, namespace, minimum, expected) in [
            (1, "shop", Some(2), 1),
            (2, "shop", Some(2), 0),
            (0, "shop", Some(2), 0),
            (1, "shop", None, 0),
            (1, "bank", Some(2), 0),
        ] {
            let web = json!({"metadata": {"name": "web", "namespace": "shop"},
                "spec": {"replicas": replicas, "selector": {}, "template": {}}, "status": {}});
            let snapshot = Snapshot { deployments: vec![Arc::new(from_value(web).unwrap())], ..Snapshot::default() };
            let autoscaler = json!({"kind": "HorizontalPodAutoscaler", "metadata": {"namespace": namespace},
                "spec": {"scaleTargetRef": {"kind": "Deployment", "name": "web"}, "minReplicas": minimum}});
            assert_eq!(below_minimum(&[autoscaler], &snapshot).len(), expected, "{replicas} {namespace} {minimum:?}");
        }
    }
}
