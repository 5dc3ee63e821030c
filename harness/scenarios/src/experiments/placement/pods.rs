//! Where a pod runs, which Services lead to it, and which volumes bind it to its node.

use gauntlet_cluster::nodes::is_controlled;
use gauntlet_cluster::ready::is_finished;
pub use gauntlet_cluster::ready::node_of;
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::volumes::pvcs_of;
use gauntlet_manifests::endpoint::Endpoint;
use gauntlet_manifests::{pattern, selector};
use gauntlet_model::contract::OverlayContract;
use gauntlet_stores::volumes::section::VolumePromise;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use std::sync::Arc;

/// Whether the Service sends clients to the pod while it is ready.
pub fn is_behind(endpoint: &Endpoint, pod: &Pod) -> bool {
    pod.namespace().as_ref() == Some(&endpoint.namespace) && selector::carries(pod.labels(), &endpoint.labels)
}

/// The pods with a volume that is promised to be bound to its node, each with that promise and the PVC.
pub fn bound_pods<'a>(
    deployment: OverlayContract<'a>,
    snapshot: &Snapshot,
) -> Vec<(&'a VolumePromise, String, Arc<Pod>)> {
    let mut found = Vec::new();
    for promised in deployment.entries::<VolumePromise>().filter(|promised| promised.bound_to_node) {
        let is_meant = |pvc: &String| promised.pvcs.iter().any(|name| pattern::matches(name.as_str(), pvc));
        let pods = snapshot.pods.iter().filter(|pod| pod.namespace().as_ref() == Some(&promised.namespace.value));
        for pod in pods.filter(|pod| is_replaced_when_deleted(pod)) {
            found.extend(pvcs_of(pod).into_iter().find(is_meant).map(|pvc| (promised, pvc, pod.clone())));
        }
    }
    found
}

/// Whether a controller replaces the pod elsewhere when it is deleted. A DaemonSet does not.
fn is_replaced_when_deleted(pod: &Pod) -> bool {
    is_controlled(pod) && !is_finished(pod) && pod.owner_references().iter().all(|owner| owner.kind != "DaemonSet")
}
