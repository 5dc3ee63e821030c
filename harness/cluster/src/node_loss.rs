//! Loss of single nodes or whole zones, and the eviction of their pods.

use crate::access::{Access, error_message};
use crate::view::Snapshot;
use futures::future::try_join_all;
use gauntlet_findings::Error;
pub use gauntlet_manifests::node_count::ZONE;
use k8s_openapi::api::core::v1::{Pod, Toleration};
use kube::ResourceExt;
use kube::api::{Api, DeleteParams, Preconditions};
use std::collections::BTreeMap;
use std::sync::Arc;

const UNREACHABLE: &str = "node.kubernetes.io/unreachable";

/// The zone of each of these nodes that has one.
pub fn zones(snapshot: &Snapshot, nodes: &[String]) -> BTreeMap<String, String> {
    let all = snapshot.nodes.iter().filter(|node| nodes.contains(&node.name_any()));
    all.filter_map(|node| Some((node.name_any(), node.labels().get(ZONE)?.clone()))).collect()
}

/// Whether the node is tainted as unreachable, so that no more pods are scheduled there.
pub fn is_noticed(snapshot: &Snapshot, node: &str) -> bool {
    let node = snapshot.nodes.iter().find(|other| other.name_any() == node);
    let taints = node.iter().filter_map(|node| node.spec.as_ref()?.taints.as_ref()).flatten();
    taints.into_iter().any(|taint| taint.key == UNREACHABLE && taint.effect == "NoSchedule")
}

/// Whether Kubernetes eventually evicts the pod from an unreachable node, which by default happens after five minutes.
/// DaemonSet pods are never evicted (kubernetes.io/docs/concepts/scheduling-eviction/taint-and-toleration, "Taint based
/// Evictions").
pub fn is_given_up(pod: &Pod) -> bool {
    let tolerates = |toleration: &&Toleration| {
        toleration.key.as_deref().is_none_or(|key| key.is_empty() || key == UNREACHABLE)
            && toleration.effect.as_deref().is_none_or(|effect| effect.is_empty() || effect == "NoExecute")
    };
    let tolerations = pod.spec.iter().flat_map(|spec| spec.tolerations.iter().flatten());
    let mut tolerating = tolerations.filter(tolerates).peekable();
    tolerating.peek().is_none() || tolerating.any(|toleration| toleration.toleration_seconds.is_some())
}

/// Deletes pods as taint-based eviction would, without waiting for the toleration period. They stay terminating until
/// their node responds.
pub async fn give_up(access: &Access, pods: &[Arc<Pod>]) -> Result<(), Error> {
    try_join_all(pods.iter().map(|pod| delete(access, pod, None))).await.map(drop)
}

/// Removes a pod without waiting for its node, as `kubectl delete --force` does.
pub async fn force_delete(access: &Access, pod: &Pod) -> Result<(), Error> {
    delete(access, pod, Some(0)).await
}

async fn delete(access: &Access, pod: &Pod, grace_period_seconds: Option<u32>) -> Result<(), Error> {
    let namespace = pod.namespace().unwrap_or_default();
    delete_pod(access, (&namespace, &pod.name_any()), pod.uid(), grace_period_seconds).await.map(drop)
}

/// Deletes the pod with this uid, and never a replacement with the same name. Returns whether the pod still existed.
pub async fn delete_pod(
    access: &Access,
    (namespace, name): (&str, &str),
    uid: Option<String>,
    grace_period_seconds: Option<u32>,
) -> Result<bool, Error> {
    let preconditions = Some(Preconditions { uid, resource_version: None });
    let api: Api<Pod> = Api::namespaced(access.client.clone(), namespace);
    match api.delete(name, &DeleteParams { grace_period_seconds, preconditions, ..DeleteParams::default() }).await {
        Ok(_) => Ok(true),
        // The pod is already deleted or replaced.
        Err(kube::Error::Api(status)) if matches!(status.code, 404 | 409) => Ok(false),
        Err(error) => Err(Error::harness(format!("cannot delete pod {namespace}/{name}: {}", error_message(&error)))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    #[test]
    fn pods_that_tolerate_a_silent_node_for_ever_are_not_given_up() {
        let pod = |tolerations: Value| -> Pod {
            let spec = json!({"containers": [], "tolerations": tolerations});
            serde_json::from_value(json!({"metadata": {"name": "p"}, "spec": spec})).unwrap()
        };
        let for_ever = |key: &str| json!({"key": key, "operator": "Exists", "effect": "NoExecute"});
        let for_a_while = |key: &str| json!({"key": key, "operator": "Exists", "tolerationSeconds": 300});
        for (tolerations, given_up) in [
            (json!([]), true),
            (json!([for_a_while(UNREACHABLE)]), true),
            (json!([for_ever(UNREACHABLE)]), false),
            (json!([for_ever("node.kubernetes.io/not-ready")]), true),
            (json!([{"operator": "Exists"}]), false),
            (json!([{"operator": "Exists"}, for_a_while(UNREACHABLE)]), true),
            (json!([{"key": UNREACHABLE, "operator": "Exists", "effect": "NoSchedule"}]), true),
        ] {
            assert_eq!(is_given_up(&pod(tolerations.clone())), given_up, "{tolerations}");
        }
    }
}
