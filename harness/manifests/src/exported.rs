//! Turns the output of `kubectl get` back into manifests: without the objects and the fields that the cluster added,
//! which another cluster would refuse or make again.

use super::{is_of_kubernetes, list};
use serde_json::Value;

/// The fields of `metadata` that belong to one stored copy of an object.
const STORED: [&str; 9] = [
    "creationTimestamp",
    "deletionGracePeriodSeconds",
    "deletionTimestamp",
    "generation",
    "managedFields",
    "ownerReferences",
    "resourceVersion",
    "selfLink",
    "uid",
];

/// Prefixes of the annotations in which kubectl and the controllers keep their state.
const STATE: [&str; 8] = [
    "deployment.kubernetes.io/revision",
    "deprecated.daemonset.template.generation",
    "kubectl.kubernetes.io/last-applied-configuration",
    "meta.helm.sh/",
    "pv.kubernetes.io/",
    "volume.beta.kubernetes.io/storage-provisioner",
    "volume.kubernetes.io/selected-node",
    "volume.kubernetes.io/storage-provisioner",
];

/// The manifest of an object, or `None` if a cluster creates the object by itself. An object that was not read from a
/// cluster is returned as it is.
pub fn manifest(mut object: Value) -> Option<Value> {
    let metadata = &object["metadata"];
    let is_exported =
        ["uid", "resourceVersion"].iter().any(|key| metadata[key].as_str().is_some_and(|id| !id.is_empty()))
            || metadata["managedFields"].is_array();
    if !is_exported {
        return Some(object);
    }
    if is_made_by_cluster(&object) {
        return None;
    }
    remove_assigned(&mut object);
    remove(&mut object, "", &["status"]);
    remove(&mut object, "/metadata", &STORED);
    if let Some(annotations) = object.pointer_mut("/metadata/annotations").and_then(Value::as_object_mut) {
        annotations.retain(|key, _| !STATE.iter().any(|prefix| key.starts_with(prefix)));
    }
    Some(object)
}

fn is_made_by_cluster(object: &Value) -> bool {
    let metadata = &object["metadata"];
    let is_built_in_controller = |owner: &Value| {
        let group = owner["apiVersion"].as_str().and_then(|version| version.split_once('/')).unwrap_or_default().0;
        owner["controller"] == true && is_of_kubernetes(group)
    };
    if list(metadata, "ownerReferences").any(is_built_in_controller) {
        return true;
    }
    let is_of_api_server = metadata["name"] == "kubernetes" && metadata["namespace"] == "default";
    match (object["apiVersion"].as_str().unwrap_or_default(), object["kind"].as_str().unwrap_or_default()) {
        ("v1", "Event" | "Node") | ("events.k8s.io/v1", "Event") => true,
        ("v1", "Service") | ("discovery.k8s.io/v1", "EndpointSlice") => is_of_api_server,
        ("v1", "Endpoints") => {
            is_of_api_server
                || metadata["labels"]["endpoints.kubernetes.io/managed-by"].is_string()
                || metadata["annotations"]["endpoints.kubernetes.io/last-change-trigger-time"].is_string()
        }
        ("v1", "ConfigMap") => metadata["name"] == "kube-root-ca.crt",
        ("v1", "PersistentVolume") => metadata["annotations"]["pv.kubernetes.io/provisioned-by"].is_string(),
        _ => false,
    }
}

/// Removes the addresses, nodes, volumes and ids that the cluster has assigned.
fn remove_assigned(object: &mut Value) {
    let spec = &object["spec"];
    match (object["apiVersion"].as_str().unwrap_or_default(), object["kind"].as_str().unwrap_or_default()) {
        ("v1", "Service") if spec["clusterIP"] == "None" => remove(object, "/spec", &["ipFamilies"]),
        ("v1", "Service") => remove(object, "/spec", &["clusterIP", "clusterIPs", "ipFamilies"]),
        ("v1", "Pod") => remove(object, "/spec", &["nodeName", "priority", "preemptionPolicy", "ephemeralContainers"]),
        ("v1", "PersistentVolume") => remove(object, "/spec/claimRef", &["uid", "resourceVersion"]),
        ("v1", "PersistentVolumeClaim")
            if object["metadata"]["annotations"]["pv.kubernetes.io/bound-by-controller"].is_string() =>
        {
            remove(object, "/spec", &["volumeName"]);
        }
        ("batch/v1", "Job") if spec["manualSelector"] != true => {
            remove(object, "/spec", &["selector"]);
            for labels in ["/metadata/labels", "/spec/template/metadata/labels"] {
                remove(object, labels, &["controller-uid", "batch.kubernetes.io/controller-uid"]);
            }
        }
        _ => {}
    }
}

fn remove(object: &mut Value, pointer: &str, keys: &[&str]) {
    if let Some(fields) = object.pointer_mut(pointer).and_then(Value::as_object_mut) {
        fields.retain(|key, _| !keys.contains(&key.as_str()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::yaml;

    fn object(kind: &str, metadata: &str, spec: &str) -> Value {
        let version = if kind == "Job" { "batch/v1" } else { "v1" };
        let text = format!("{{apiVersion: {version}, kind: {kind}, metadata: {{{metadata}}}, spec: {{{spec}}}}}");
        yaml::parse("test", &text).unwrap()
    }

    #[test]
    fn what_the_cluster_assigned_is_removed() {
        let bound = "annotations: {pv.kubernetes.io/bound-by-controller: 'yes'}";
        let operated = "ownerReferences: [{apiVersion: example.com/v1, kind: Vault, controller: true}]";
        for (kind, before, after) in [
            ("Service", ("generation: 2", "clusterIP: 10.0.0.9, clusterIPs: [10.0.0.9], ipFamilies: [IPv4]"), ("", "")),
            ("Service", ("", "clusterIP: None, ipFamilies: [IPv4, IPv6]"), ("", "clusterIP: None")),
            ("PersistentVolumeClaim", (bound, "volumeName: pvc-1"), ("annotations: {}", "")),
            ("PersistentVolumeClaim", ("", "volumeName: archive"), ("", "volumeName: archive")),
            ("Job", ("labels: {controller-uid: a, app: b}", "selector: {}"), ("labels: {app: b}", "")),
            ("Secret", (operated, ""), ("", "")),
        ] {
            let mut exported = object(kind, &format!("uid: a1, resourceVersion: '7', {}", before.0), before.1);
            exported["status"] = "any".into();
            assert_eq!(manifest(exported), Some(object(kind, after.0, after.1)), "{kind}");
        }
    }

    #[test]
    fn what_the_cluster_creates_is_left_out() {
        for (kind, metadata) in [
            ("Pod", "ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, controller: true}]"),
            ("Service", "name: kubernetes, namespace: default"),
            ("ConfigMap", "name: kube-root-ca.crt"),
        ] {
            assert_eq!(manifest(object(kind, &format!("uid: a1, {metadata}"), "")), None, "{kind}");
        }
    }

    #[test]
    fn a_written_manifest_keeps_its_address() {
        let service = object("Service", "name: dns, creationTimestamp: null", "clusterIP: 10.96.0.10");
        assert_eq!(manifest(service.clone()), Some(service));
    }
}
