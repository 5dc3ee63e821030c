//! Computes a pod's total resource limits and requests, as the kubelet does.
//!
//! Ordinary init containers run one at a time, before the other containers, so only the largest of them counts. A
//! sidecar keeps running, so its limit is added to that of every container that starts after it. See
//! kubernetes.io/docs/concepts/workloads/pods/sidecar-containers/#resource-sharing-within-containers.

use serde_json::Value;

use crate::object::{list_at, str_at};
use crate::quantity::Quantity;

/// Returns the pod's effective limit for a resource, including `spec.overhead`. Containers without a limit are ignored,
/// so the result is `None` only if neither the pod nor any container has one.
pub fn limit(pod: &Value, resource: &str) -> Option<Quantity> {
    total(pod, "limits", resource)
}

/// As [`limit`], for requests.
pub fn request(pod: &Value, resource: &str) -> Option<Quantity> {
    total(pod, "requests", resource)
}

fn total(pod: &Value, kind: &str, resource: &str) -> Option<Quantity> {
    let amount_of = |holder: &Value| Quantity::from_json(&holder["resources"][kind][resource]);
    let mut sidecars = None;
    let mut init_peak = None;
    for container in list_at(pod, "/spec/initContainers") {
        let peak = sum(sidecars, amount_of(container));
        init_peak = larger(init_peak, peak);
        if str_at(container, "/restartPolicy") == "Always" {
            sidecars = peak;
        }
    }
    let running = list_at(pod, "/spec/containers").iter().map(amount_of).fold(sidecars, sum);
    let amount = amount_of(&pod["spec"]).or(larger(running, init_peak))?;
    sum(Some(amount), Quantity::from_json(&pod["spec"]["overhead"][resource]))
}

fn sum(one: Option<Quantity>, other: Option<Quantity>) -> Option<Quantity> {
    one.into_iter().chain(other).reduce(Quantity::plus)
}

fn larger(one: Option<Quantity>, other: Option<Quantity>) -> Option<Quantity> {
    if one < other { other } else { one }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn cpu(amount: &str) -> Value {
        json!({"resources": {"limits": {"cpu": amount}}})
    }

    fn sidecar(amount: &str) -> Value {
        json!({"restartPolicy": "Always", "resources": {"limits": {"cpu": amount}}})
    }

    #[test]
    fn limits_are_the_peak_over_init_and_app_containers() {
        for (init, containers, overhead, expected) in [
            (vec![], vec![cpu("100m"), cpu("200m")], json!({}), "300m"),
            (vec![cpu("1")], vec![cpu("100m")], json!({}), "1"),
            (vec![cpu("50m")], vec![cpu("100m")], json!({}), "100m"),
            (vec![sidecar("50m"), cpu("300m")], vec![cpu("100m")], json!({}), "350m"),
            (vec![cpu("120m"), sidecar("50m")], vec![cpu("100m")], json!({}), "150m"),
            (vec![], vec![cpu("100m")], json!({"cpu": "10m"}), "110m"),
        ] {
            let pod = json!({"spec": {"initContainers": init, "containers": containers, "overhead": overhead}});
            assert_eq!(limit(&pod, "cpu").unwrap().to_string(), expected, "{pod}");
        }
    }

    #[test]
    fn pod_level_limits_override_the_sum() {
        let pod = json!({"spec": {"containers": [cpu("100m")], "resources": {"limits": {"cpu": "2"}}}});
        assert_eq!(limit(&pod, "cpu").unwrap().to_string(), "2");
    }
}
