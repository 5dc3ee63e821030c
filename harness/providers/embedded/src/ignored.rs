//! Detects settings that the Kubernetes API accepts, but that have no effect on embedded nodes.

use gauntlet_cluster::apply::name_of;
use gauntlet_cluster::images::containers;
use gauntlet_core::manifests::list;
use gauntlet_core::manifests::pod_template::spec_path;
use gauntlet_core::{Finding, findings};
use serde_json::Value;
use std::collections::BTreeMap;

findings! {
    NotEnforced { settings: BTreeMap<String, Vec<String>> } = "not-enforced" => {
        let settings = settings.iter().map(|(setting, objects)| format!("{setting} ({})", objects.join(", ")));
        format!("this cluster ignores {}", settings.collect::<Vec<_>>().join("; "))
    };
}

/// A remark for the report that lists the ignored settings of these objects. `None` if they use no such setting.
pub fn remark(objects: &[Value]) -> Option<Finding> {
    let mut settings: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for object in objects {
        ignored_features(object)
            .for_each(|setting| settings.entry(setting.to_owned()).or_default().push(name_of(object)));
    }
    (!settings.is_empty()).then_some(Finding::from(NotEnforced { settings }))
}

fn ignored_features(object: &Value) -> impl Iterator<Item = &'static str> {
    let pod = spec_path(object).and_then(|path| object.pointer(path)).unwrap_or(&Value::Null);
    let is_local = |policy: &str| object["kind"] == "Service" && object["spec"][policy] == "Local";
    let has_host_port = containers(object)
        .flat_map(|container| list(container, "ports"))
        .any(|port| port["hostPort"].as_u64() > Some(0));
    let settings = [
        ("externalTrafficPolicy: Local", is_local("externalTrafficPolicy")),
        ("internalTrafficPolicy: Local", is_local("internalTrafficPolicy")),
        // With `hostNetwork` the pod listens on the host port itself.
        ("hostPort, except for scheduling", has_host_port && pod["hostNetwork"] != true),
        ("shareProcessNamespace", pod["shareProcessNamespace"] == true),
    ];
    settings.into_iter().filter_map(|(setting, is_used)| is_used.then_some(setting))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_settings_without_effect_are_named() {
        let containers = json!([{"ports": [{"hostPort": 80}]}]);
        for (kind, spec, expected) in [
            ("Service", json!({"internalTrafficPolicy": "Local"}), 1),
            ("Service", json!({"internalTrafficPolicy": "Cluster"}), 0),
            ("Pod", json!({"containers": containers, "shareProcessNamespace": true}), 2),
            ("Pod", json!({"containers": containers, "hostNetwork": true}), 0),
        ] {
            assert_eq!(ignored_features(&json!({"kind": kind, "spec": spec})).count(), expected, "{spec}");
        }
    }
}
