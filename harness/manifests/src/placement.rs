//! Removes scheduling constraints that only the production cluster can satisfy: labels that select node pools, and
//! requests for devices.

use super::list;
use super::pod_template::Place;
use serde_json::Value;
use std::collections::BTreeSet;

/// Well-known node labels that every cluster has.
const KNOWN: [&str; 3] = ["beta.kubernetes.io/os", "kubernetes.io/os", "node-role.kubernetes.io/control-plane"];

/// The labels that identify a node or its location. A constraint on one of them can be met only if its values are names
/// that an embedded cluster uses, such as `node-1` or `zone-1`.
const LOCATION_LABELS: [&str; 3] =
    ["kubernetes.io/hostname", "topology.kubernetes.io/region", "topology.kubernetes.io/zone"];

/// Labels for the CPU architecture.
const ARCH_LABELS: [&str; 2] = ["kubernetes.io/arch", "beta.kubernetes.io/arch"];

/// Whether the nodes of a test cluster on this machine can satisfy a constraint on this label with these values.
fn is_met<'a>(label: &str, mut values: impl Iterator<Item = &'a Value>) -> bool {
    let host_arch = match std::env::consts::ARCH {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        other => other,
    };
    if LOCATION_LABELS.contains(&label) {
        let is_elsewhere = |value: &Value| !value.as_str().is_some_and(is_embedded);
        return !values.any(is_elsewhere);
    }
    KNOWN.contains(&label) || (ARCH_LABELS.contains(&label) && values.any(|value| value == host_arch))
}

fn is_embedded(name: &str) -> bool {
    let number = name.strip_prefix("node-").or_else(|| name.strip_prefix("zone-"));
    number.is_some_and(|number| number.parse::<u32>().is_ok())
}

/// Lets an object's pods run on any node by removing cluster-specific scheduling constraints. Returns the removed
/// constraints, each as `label=value` or as the name of a label or device.
pub fn place_anywhere(object: &mut Value) -> BTreeSet<String> {
    let mut removed = BTreeSet::new();
    let path = Place::find(object, &[Place::CronJob, Place::Controller, Place::Pod]).map(Place::spec_path);
    if let Some(spec) = path.and_then(|path| object.pointer_mut(path)) {
        selector(spec, &mut removed);
        affinity(spec, &mut removed);
        devices(spec, &mut removed);
    }
    removed
}

fn selector(spec: &mut Value, removed: &mut BTreeSet<String>) {
    let Some(selector) = spec.get_mut("nodeSelector").and_then(Value::as_object_mut) else { return };
    selector.retain(|label, value| {
        let is_known = is_met(label, std::iter::once(&*value));
        if !is_known {
            removed.insert(format!("{label}={}", value.as_str().unwrap_or_default()));
        }
        is_known
    });
}

/// Removes the node affinity expressions that a test cluster cannot satisfy. If this leaves a term empty, the whole
/// required affinity is removed, because the terms are alternatives and that term no longer excludes any node.
fn affinity(spec: &mut Value, removed: &mut BTreeSet<String>) {
    const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";
    let Some(affinity) = spec.pointer_mut("/affinity/nodeAffinity").and_then(Value::as_object_mut) else { return };
    let terms = affinity.get_mut(REQUIRED).and_then(|required| required["nodeSelectorTerms"].as_array_mut());
    let mut has_unconstrained_term = false;
    for term in terms.into_iter().flatten() {
        let Some(expressions) = term.get_mut("matchExpressions").and_then(Value::as_array_mut) else { continue };
        expressions.retain(|expression| {
            let label = expression["key"].as_str().unwrap_or_default();
            // Only `In` and `Exists` expressions are removed. A node that lacks the label satisfies `NotIn` and
            // `DoesNotExist`.
            let is_met = is_met(label, list(expression, "values"))
                || !matches!(expression["operator"].as_str(), Some("In" | "Exists"));
            if !is_met {
                removed.insert(label.to_owned());
            }
            is_met
        });
        has_unconstrained_term |= expressions.is_empty() && term["matchFields"].is_null();
    }
    if has_unconstrained_term {
        affinity.remove(REQUIRED);
    }
}

/// Removes the requests and limits for huge pages and for extended resources, such as `nvidia.com/gpu`.
fn devices(spec: &mut Value, removed: &mut BTreeSet<String>) {
    for list in ["initContainers", "containers"] {
        for container in spec.get_mut(list).and_then(Value::as_array_mut).into_iter().flatten() {
            for part in ["requests", "limits"] {
                let amounts = container.get_mut("resources").and_then(|resources| resources.get_mut(part));
                let Some(amounts) = amounts.and_then(Value::as_object_mut) else { continue };
                amounts.retain(|name, _| {
                    let is_device = name.contains('/') || name.starts_with("hugepages-");
                    if is_device {
                        removed.insert(name.clone());
                    }
                    !is_device
                });
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn placed(spec: Value) -> (Value, Vec<String>) {
        let mut object = json!({"kind": "Deployment", "spec": {"template": {"spec": spec}}});
        let removed = place_anywhere(&mut object);
        (object["spec"]["template"]["spec"].clone(), removed.into_iter().collect())
    }

    #[test]
    fn pools_and_devices_are_removed_and_reported() {
        let container = json!({"resources": {"limits": {"cpu": 1, "nvidia.com/gpu": 1}}});
        let selector = json!({"pool": "gpu", "kubernetes.io/os": "linux", "kubernetes.io/arch": "s390x"});
        let (spec, removed) = placed(json!({"nodeSelector": selector, "containers": [container]}));
        assert_eq!(removed, ["kubernetes.io/arch=s390x", "nvidia.com/gpu", "pool=gpu"]);
        let left = json!({
            "nodeSelector": {"kubernetes.io/os": "linux"},
            "containers": [{"resources": {"limits": {"cpu": 1}}}],
        });
        assert_eq!(spec, left);
        let of_place =
            |name: &str| placed(json!({"nodeSelector": {"kubernetes.io/hostname": name}, "containers": []})).1;
        assert_eq!(of_place("rack-7"), ["kubernetes.io/hostname=rack-7"]);
        assert_eq!(of_place("node-1"), [""; 0]);
    }

    #[test]
    fn an_affinity_keeps_what_every_node_can_meet() {
        let result_with = |terms: Value| {
            let required = json!({"nodeSelectorTerms": terms});
            let affinity = json!({"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": required}});
            let (spec, removed) = placed(json!({"affinity": affinity, "containers": []}));
            (spec["affinity"]["nodeAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"].clone(), removed)
        };
        let pool = json!({"key": "pool", "operator": "In", "values": ["gpu"]});
        let zone = json!({"key": "topology.kubernetes.io/zone", "operator": "In", "values": ["zone-1"]});
        let not_spot = json!({"key": "spot", "operator": "DoesNotExist"});
        let (left, removed) = result_with(json!([{"matchExpressions": [pool, zone, not_spot]}]));
        assert_eq!(left, json!({"nodeSelectorTerms": [{"matchExpressions": [zone, not_spot]}]}));
        assert_eq!(removed, ["pool"]);
        assert_eq!(result_with(json!([{"matchExpressions": [pool]}, {"matchExpressions": [zone]}])).0, Value::Null);
    }

    #[test]
    fn objects_without_pods_stay() {
        let mut service = json!({"kind": "Service", "spec": {"ports": [{"port": 80}]}});
        let before = service.clone();
        assert!(place_anywhere(&mut service).is_empty());
        assert_eq!(service, before);
    }
}
