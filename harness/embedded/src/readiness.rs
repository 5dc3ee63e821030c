//! When a cluster that has just started can be used: its nodes accept pods, and the namespace `default` admits them.

use std::sync::Arc;

use embedded_apimachinery::informer::Informer;
use embedded_apimachinery::resource::{NODES, SERVICE_ACCOUNTS};
use embedded_apimachinery::view::View;
use embedded_apimachinery::{Api, ObjectKey, object};
use serde_json::Value;

/// The API server gives a new node this taint. The node controller removes it once the node is ready.
const NOT_READY: &str = "node.kubernetes.io/not-ready";

/// Waits until a cluster with this many nodes can run pods. The launcher has the deadline.
pub(crate) async fn wait(api: Arc<dyn Api>, nodes: usize) {
    let (mut informer, mut view) = (Informer::new(api, vec![NODES, SERVICE_ACCOUNTS]), View::default());
    informer.drain(&mut view);
    while !is_ready(&view, nodes) {
        informer.wait(&mut view, &mut Vec::new()).await;
        informer.drain(&mut view);
    }
}

fn is_ready(view: &View, nodes: usize) -> bool {
    // Admission refuses a pod whose ServiceAccount does not exist.
    let has_account = view.get(&SERVICE_ACCOUNTS, &ObjectKey::new("default", "default")).is_some();
    has_account && view.all(&NODES).filter(|node| accepts_pods(node)).count() >= nodes
}

fn accepts_pods(node: &Value) -> bool {
    let mut taints = object::list_at(node, "/spec/taints").iter();
    object::condition_is_true(node, "Ready") && !taints.any(|taint| object::str_at(taint, "/key") == NOT_READY)
}

#[cfg(test)]
mod tests {
    use embedded_apimachinery::{Actor, Store};
    use futures::FutureExt;
    use serde_json::json;

    use super::*;

    fn node(name: &str, ready: &str, taint: &str) -> Value {
        json!({"metadata": {"name": name}, "spec": {"taints": [{"key": taint, "effect": "NoSchedule"}]},
            "status": {"conditions": [{"type": "Ready", "status": ready}]}})
    }

    #[test]
    fn the_wait_ends_when_the_last_node_is_ready_and_has_lost_its_taint() {
        let (api, actor): (Arc<dyn Api>, _) = (Arc::new(Arc::new(Store::default())), Actor::system("test"));
        let mut wait = Box::pin(wait(api.clone(), 2));
        api.create(&actor, &SERVICE_ACCOUNTS, "default", json!({"metadata": {"name": "default"}})).unwrap();
        assert!(wait.as_mut().now_or_never().is_none(), "no node has registered");
        for (node, ends) in [
            (node("control-plane", "True", "node-role.kubernetes.io/control-plane"), false),
            (node("not-ready", "False", "other"), false),
            (node("tainted", "True", NOT_READY), false),
            (node("worker", "True", "other"), true),
        ] {
            api.create(&actor, &NODES, "", node.clone()).unwrap();
            assert_eq!(wait.as_mut().now_or_never().is_some(), ends, "{node}");
        }
    }

    #[test]
    fn ready_nodes_are_not_enough_without_the_default_service_account() {
        assert!(!is_ready(&View::of([(NODES, node("worker", "True", "other"))]), 1));
    }
}
