//! Where a pod runs, and which Services lead to it.

use gauntlet_core::manifests::endpoint::Endpoint;
use gauntlet_core::manifests::selector;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;

/// Whether the Service sends clients to the pod while it is ready.
pub(super) fn is_behind(endpoint: &Endpoint, pod: &Pod) -> bool {
    pod.namespace().as_ref() == Some(&endpoint.namespace) && selector::carries(pod.labels(), &endpoint.labels)
}

pub fn node_of(pod: &Pod) -> Option<&String> {
    pod.spec.as_ref()?.node_name.as_ref()
}
