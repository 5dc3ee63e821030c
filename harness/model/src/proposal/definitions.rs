//! Permissive CustomResourceDefinitions, so that objects of third-party kinds can be applied: any field is accepted,
//! and no controller acts on them.

use gauntlet_manifests::{Manifest, Manifests, grouped};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// Definitions for the kinds of the manifests that neither Kubernetes nor the manifests define.
pub fn propose(manifests: &Manifests<'_>) -> Vec<Value> {
    let kinds = grouped(manifests.undefined().map(|manifest| ((manifest.group(), manifest.kind()), manifest)));
    kinds.into_iter().map(|((group, kind), objects)| definition(group, kind, &objects)).collect()
}

fn definition(group: &str, kind: &str, objects: &[&Manifest]) -> Value {
    let plural = plural(&kind.to_lowercase());
    let is_namespaced = objects.iter().any(|manifest| manifest.object["metadata"]["namespace"].is_string());
    let versions: BTreeSet<&str> =
        objects.iter().filter_map(|m| m.object["apiVersion"].as_str()?.split_once('/').map(|(_, v)| v)).collect();
    let schema = json!({"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}});
    let version =
        |(place, name): (usize, &&str)| json!({"name": name, "served": true, "storage": place == 0, "schema": schema});
    json!({
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": format!("{plural}.{group}")},
        "spec": {
            "group": group,
            "scope": if is_namespaced { "Namespaced" } else { "Cluster" },
            "names": {
                "kind": kind,
                "listKind": format!("{kind}List"),
                "plural": plural,
                "singular": kind.to_lowercase(),
            },
            "versions": versions.iter().enumerate().map(version).collect::<Vec<Value>>(),
        },
    })
}

/// The plural of a kind, as definitions usually form it.
fn plural(kind: &str) -> String {
    let consonant_before_y = kind.strip_suffix('y').filter(|stem| !stem.ends_with(['a', 'e', 'i', 'o', 'u']));
    match consonant_before_y {
        Some(stem) => format!("{stem}ies"),
        None if kind.ends_with(['s', 'x', 'z']) => format!("{kind}es"),
        None => format!("{kind}s"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_third_party_kinds_are_defined_and_each_once() {
        let manifest = |version: &str, kind: &str, namespace: Option<&str>| Manifest {
            object: json!({"apiVersion": version, "kind": kind, "metadata": {"name": "n", "namespace": namespace}}),
            file: "f".to_owned(),
        };
        let all = [
            manifest("v1", "Service", Some("shop")),
            manifest("networking.k8s.io/v1", "NetworkPolicy", Some("shop")),
            manifest("monitoring.coreos.com/v1", "ServiceMonitor", Some("shop")),
            manifest("monitoring.coreos.com/v1", "ServiceMonitor", Some("shop")),
            manifest("kyverno.io/v1", "ClusterPolicy", None),
        ];
        let definitions = propose(&Manifests::new(&all));
        let names: Vec<(&str, &str)> = definitions
            .iter()
            .map(|d| (d["metadata"]["name"].as_str().unwrap(), d["spec"]["scope"].as_str().unwrap()))
            .collect();
        assert_eq!(
            names,
            [("clusterpolicies.kyverno.io", "Cluster"), ("servicemonitors.monitoring.coreos.com", "Namespaced")]
        );
    }
}
