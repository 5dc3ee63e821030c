//! Objects for the tests of this directory, all in the namespace `shop`.

use k8s_openapi::api::core::v1::Pod;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use std::sync::Arc;

/// An object in the form in which a snapshot holds it.
pub fn shared<K: DeserializeOwned>(object: Value) -> Arc<K> {
    Arc::new(serde_json::from_value(object).unwrap())
}

/// The status of the container `main`, which has never restarted.
pub fn container(state: Value, is_ready: bool) -> Value {
    json!({"name": "main", "ready": is_ready, "state": state})
}

/// The status of a pod with these statuses of containers.
pub fn status(phase: Option<&str>, is_ready: bool, containers: &[Value]) -> Value {
    let ready = json!({"type": "Ready", "status": if is_ready { "True" } else { "False" }});
    json!({"phase": phase, "conditions": [ready], "containerStatuses": containers})
}

/// A pod of this revision of a Deployment.
pub fn replica(name: &str, deployment: &str, revision: &str, spec: Value, status: Value) -> Arc<Pod> {
    let owner = json!({"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": format!("{deployment}-{revision}")});
    let labels = json!({"pod-template-hash": revision});
    let metadata = json!({"name": name, "namespace": "shop", "labels": labels, "ownerReferences": [owner]});
    shared(json!({"metadata": metadata, "spec": spec, "status": status}))
}

/// A pod of the Job `migrate`.
pub fn job_pod(name: &str, spec: Value, status: Value) -> Arc<Pod> {
    let owner = json!({"apiVersion": "batch/v1", "kind": "Job", "name": "migrate"});
    let metadata = json!({"name": name, "namespace": "shop", "ownerReferences": [owner]});
    shared(json!({"metadata": metadata, "spec": spec, "status": status}))
}
