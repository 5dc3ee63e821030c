//! Shortens the start of a cluster: does some of the controller manager's first work while the API server still
//! creates its roles. Errors are ignored, because the controller manager does whatever is left.

use std::convert::Infallible;

use embedded_apimachinery::client::Client;
use embedded_apimachinery::resource::{CLUSTER_ROLES, NODES, SERVICE_ACCOUNTS};
use embedded_apimachinery::{Api, Store, object};
use serde_json::{Value, json};
use tokio::sync::oneshot;

use crate::readiness::NOT_READY;

/// The role of a controller is named after the controller's ServiceAccount, with this prefix.
const ROLE_PREFIX: &str = "system:controller:";

/// Runs until it is dropped.
pub(crate) async fn run(client: &Client, store: &Store) -> Infallible {
    let roles = Store::default();
    let watch = client.reflect(CLUSTER_ROLES, &roles, oneshot::channel().0);
    tokio::join!(watch, create_accounts(client, &roles), untaint_nodes(client, store)).1
}

/// The controller manager would create these one after the other, before it starts any controller.
async fn create_accounts(client: &Client, roles: &Store) -> Infallible {
    let mut watcher = roles.watch(&[CLUSTER_ROLES]);
    loop {
        let change = watcher.next().await;
        if let Some(name) = object::name(change.object()).strip_prefix(ROLE_PREFIX) {
            let metadata = json!({"namespace": "kube-system", "name": name});
            let account = json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata});
            client.create(&SERVICE_ACCOUNTS, &account).await.ok();
        }
    }
}

/// The node controller would do this while other controllers write to the nodes, and back off after each conflict.
async fn untaint_nodes(client: &Client, store: &Store) -> Infallible {
    let mut watcher = store.watch(&[NODES]);
    loop {
        if let Some(node) = untainted(watcher.next().await.object()) {
            client.update(&NODES, "", &node).await.ok();
        }
    }
}

/// The node without the taint of a new node. `None` if the node is not ready, or has no such taint.
fn untainted(node: &Value) -> Option<Value> {
    let taints = object::list_at(node, "/spec/taints");
    let kept: Vec<&Value> = taints.iter().filter(|taint| object::str_at(taint, "/key") != NOT_READY).collect();
    if kept.len() == taints.len() || !object::condition_is_true(node, "Ready") {
        return None;
    }
    let mut node = node.clone();
    node["spec"]["taints"] = json!(kept);
    Some(node)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_ready_node_loses_its_taint_and_keeps_the_others() {
        let node = |ready: &str, keys: &[&str]| {
            let taints: Vec<Value> = keys.iter().map(|key| json!({"key": key})).collect();
            json!({"spec": {"taints": taints}, "status": {"conditions": [{"type": "Ready", "status": ready}]}})
        };
        assert_eq!(untainted(&node("True", &[NOT_READY, "other"])), Some(node("True", &["other"])));
        assert_eq!(untainted(&node("False", &[NOT_READY])), None);
        assert_eq!(untainted(&node("True", &["other"])), None);
    }
}
