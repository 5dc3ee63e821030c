//! Waits until a new cluster can be used: its nodes accept pods, pods can be created in the namespace `default`, and
//! the metrics API is served.

use std::time::Duration;

use embedded_apimachinery::resource::{API_SERVICES, CONFIG_MAPS, NAMESPACES, NODES, SERVICE_ACCOUNTS};
use embedded_apimachinery::{Store, object};
use serde_json::Value;

use crate::bootstrap::METRICS_API;

/// The API server gives a new node this taint. The node controller removes it once the node is ready.
pub(crate) const NOT_READY: &str = "node.kubernetes.io/not-ready";

/// The interval at which a slow start logs what it waits for.
const LOG_INTERVAL: Duration = Duration::from_secs(20);

/// Waits until the API server has created the namespaces in which the cluster's own objects lie.
pub(crate) async fn system_namespaces(store: &Store) {
    let names = ["default", "kube-system", "kube-node-lease"];
    store.until(&[NAMESPACES], |objects| names.iter().all(|name| objects.get(&NAMESPACES, "", name).is_some())).await;
}

/// Waits until a cluster with this many nodes can run pods. There is no timeout here: the launcher enforces the
/// deadline.
pub(crate) async fn wait(store: &Store, nodes: usize) {
    let ready = || {
        store.until(&[NODES, SERVICE_ACCOUNTS, CONFIG_MAPS, API_SERVICES], |objects| missing(objects, nodes).is_none())
    };
    while tokio::time::timeout(LOG_INTERVAL, ready()).await.is_err() {
        tracing::warn!("waiting for {}", missing(store, nodes).unwrap_or_default());
    }
}

fn missing(store: &Store, nodes: usize) -> Option<String> {
    let metrics = store.get(&API_SERVICES, "", METRICS_API).unwrap_or_default();
    let accepting = store.list(&NODES, None).iter().filter(|node| accepts_pods(node)).count();
    if store.get(&SERVICE_ACCOUNTS, "default", "default").is_none() {
        Some("the default service account".to_owned())
    } else if store.get(&CONFIG_MAPS, "default", "kube-root-ca.crt").is_none() {
        Some("the ConfigMap kube-root-ca.crt".to_owned())
    } else if !object::condition_is_true(&metrics, "Available") {
        Some(format!("the metrics API: {}", object::str_at(&metrics, "/status/conditions/0/message")))
    } else {
        (accepting < nodes).then(|| format!("nodes: {accepting} of {nodes} accept pods"))
    }
}

fn accepts_pods(node: &Value) -> bool {
    let mut taints = object::list_at(node, "/spec/taints").iter();
    object::condition_is_true(node, "Ready") && !taints.any(|taint| object::str_at(taint, "/key") == NOT_READY)
}
