//! Autoscalers of workloads: a HorizontalPodAutoscaler, or a ScaledObject, from which KEDA creates one.

use super::{Manifest, is_of_kubernetes, list};
use gauntlet_findings::finding::Finding;
use gauntlet_findings::findings;
use serde_json::{Value, json};
use std::borrow::Cow;

findings! {
    MissingKind { api_version: String, name: String } = "missing-kind"
        => format!("it scales nothing: {api_version} has no kind {name}, which is in apps/v1");
}

/// The API group of KEDA.
pub const KEDA: &str = "keda.sh";

/// Returns an autoscaler's settings as a HorizontalPodAutoscaler spec, or `None` if the object is not an autoscaler.
pub fn scaling(manifest: &Manifest) -> Option<Cow<'_, Value>> {
    let spec = &manifest.object["spec"];
    match manifest.kind() {
        "HorizontalPodAutoscaler" => Some(Cow::Borrowed(spec)),
        "ScaledObject" if manifest.group() == KEDA => Some(Cow::Owned(translate_scaled_object(spec))),
        _ => None,
    }
}

/// Detects a scale target whose `apiVersion` names the wrong built-in API group, such as a Deployment in
/// `extensions/v1beta1`. An `apiVersion` without a group is not reported, because the API server rejects it. A
/// third-party group is not reported either, because it may define a kind of the same name.
pub fn unknown_target(scaling: &Value) -> Option<Finding> {
    const GROUP: &str = "apps";
    let target = &scaling["scaleTargetRef"];
    let version = target["apiVersion"].as_str()?;
    let kind = target["kind"].as_str()?;
    let (group, _) = version.split_once('/')?;
    let is_unknown =
        ["Deployment", "StatefulSet", "ReplicaSet"].contains(&kind) && group != GROUP && is_of_kubernetes(group);
    is_unknown.then(|| Finding::from(MissingKind { api_version: version.to_owned(), name: kind.to_owned() }))
}

/// Translates a ScaledObject into a HorizontalPodAutoscaler spec. Unlike in the autoscaler that KEDA creates,
/// `minReplicas` is the number of replicas while no trigger is active, which may be zero.
fn translate_scaled_object(spec: &Value) -> Value {
    let target = &spec["scaleTargetRef"];
    let min_replicas = spec["idleReplicaCount"].as_u64().or_else(|| spec["minReplicaCount"].as_u64()).unwrap_or(0);
    let metrics: Vec<Value> = list(spec, "triggers").map(metric).collect();
    json!({
        "scaleTargetRef": {
            "apiVersion": target["apiVersion"].as_str().unwrap_or("apps/v1"),
            "kind": target["kind"].as_str().unwrap_or("Deployment"),
            "name": target["name"],
        },
        "minReplicas": min_replicas,
        "maxReplicas": spec["maxReplicaCount"].as_u64().unwrap_or(100),
        "metrics": metrics,
    })
}

/// Translates a KEDA trigger into an autoscaler metric. Triggers other than CPU and memory become external metrics.
fn metric(trigger: &Value) -> Value {
    let metadata = &trigger["metadata"];
    let source = match trigger["type"].as_str() {
        Some("cpu" | "memory") if metadata["containerName"].is_null() => "resource",
        Some("cpu" | "memory") => "containerResource",
        _ => return json!({"external": {}}),
    };
    // Before KEDA 2.18 the type could also be set in the metadata.
    let kind = trigger["metricType"].as_str().or_else(|| metadata["type"].as_str());
    let percent = metadata["value"].as_str().filter(|_| kind == Some("Utilization"));
    let percent = percent.and_then(|value| value.parse::<u64>().ok());
    json!({source: {"name": trigger["type"], "target": {"type": kind, "averageUtilization": percent}}})
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_kind_is_scaled_only_by_the_group_that_has_it() {
        for (version, kind, is_known) in [
            (json!("apps/v1"), "Deployment", true),
            (json!("apps/v1beta1"), "Deployment", true),
            (json!(null), "Deployment", true),
            (json!("shop.example/v1"), "Deployment", true),
            (json!("extensions/v1beta1"), "Ingress", true),
            (json!("extensions/v1beta1"), "Deployment", false),
            (json!("batch/v1"), "StatefulSet", false),
        ] {
            let scaling = json!({"scaleTargetRef": {"apiVersion": version, "kind": kind, "name": "web"}});
            assert_eq!(unknown_target(&scaling).is_none(), is_known, "{version} {kind}");
        }
    }

    #[test]
    fn a_scaled_object_is_read_as_the_autoscaler_that_keda_makes_of_it() {
        let target = json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"});
        let cpu = json!({"type": "cpu", "metricType": "Utilization", "metadata": {"value": "60"}});
        let of_cpu = json!({"resource": {"name": "cpu", "target": {"type": "Utilization", "averageUtilization": 60}}});
        for (mut spec, least, most, metrics) in [
            (json!({}), 0, 100, json!([])),
            (json!({"minReplicaCount": 2, "maxReplicaCount": 5, "triggers": [cpu]}), 2, 5, json!([of_cpu])),
            (json!({"minReplicaCount": 2, "idleReplicaCount": 0}), 0, 100, json!([])),
            (json!({"triggers": [{"type": "kafka"}]}), 0, 100, json!([{"external": {}}])),
        ] {
            spec["scaleTargetRef"] = json!({"name": "web"});
            let object = json!({"apiVersion": "keda.sh/v1alpha1", "kind": "ScaledObject", "spec": spec});
            let manifest = Manifest { object, file: String::new() };
            let expected =
                json!({"scaleTargetRef": target, "minReplicas": least, "maxReplicas": most, "metrics": metrics});
            assert_eq!(scaling(&manifest).as_deref(), Some(&expected), "{spec}");
        }
    }
}
