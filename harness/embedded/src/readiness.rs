//! When a cluster that has just started can be used: its nodes accept pods, the namespace `default` admits them, and
//! the metrics API is served.

use embedded_apimachinery::resource::{API_SERVICES, CONFIG_MAPS, NODES, SERVICE_ACCOUNTS};
use embedded_apimachinery::{Store, object};
use serde_json::Value;

use crate::bootstrap::METRICS_API;

/// The API server gives a new node this taint. The node controller removes it once the node is ready.
const NOT_READY: &str = "node.kubernetes.io/not-ready";

/// Waits until a cluster with this many nodes can run pods. The launcher has the deadline.
pub(crate) async fn wait(store: &Store, nodes: usize) {
    store.until(&[NODES, SERVICE_ACCOUNTS, CONFIG_MAPS, API_SERVICES], |store| is_ready(store, nodes)).await;
}

fn is_ready(store: &Store, nodes: usize) -> bool {
    store.get(&SERVICE_ACCOUNTS, "default", "default").is_some()
        && store.get(&CONFIG_MAPS, "default", "kube-root-ca.crt").is_some()
        && store.get(&API_SERVICES, "", METRICS_API).is_some_and(|api| object::condition_is_true(&api, "Available"))
        && store.list(&NODES, None).iter().filter(|node| accepts_pods(node)).count() >= nodes
}

fn accepts_pods(node: &Value) -> bool {
    let mut taints = object::list_at(node, "/spec/taints").iter();
    object::condition_is_true(node, "Ready") && !taints.any(|taint| object::str_at(taint, "/key") == NOT_READY)
}
