//! Describes the pods that send or receive probes: a [`ProbeSource`] until its probe container runs, then a [`Member`].

use super::parties::CONTAINER;
use super::plan::ProbeIdentity;
use gauntlet_cluster::ready::node_of;
use gauntlet_model::connections::policies::{End, Subject};
use k8s_openapi::api::core::v1::Pod;

/// A pod that takes part in the matrix, and its identity for policies.
#[derive(Debug, Clone)]
pub struct Member {
    pub source: ProbeSource,
    pub address: String,
    pub node: String,
    pub subject: Subject,
    /// Whether probes say nothing about the pod's policies. See [`is_opaque`].
    pub is_opaque: bool,
}

impl Member {
    /// The member that a source becomes in this pod; `None` if the pod has no address.
    pub fn from_pod(source: ProbeSource, pod: &Pod) -> Option<Self> {
        Some(Self {
            source,
            address: pod.status.as_ref()?.pod_ip.clone()?,
            node: node_of(pod).cloned().unwrap_or_default(),
            subject: Subject::from_pod(pod),
            is_opaque: is_opaque(pod),
        })
    }

    /// The member as one end of a connection.
    pub fn end(&self) -> End {
        End { pod: Some(self.subject.clone()), address: self.address.parse().ok() }
    }
}

/// Whether probes say nothing about a pod's NetworkPolicies. That is the case if the pod uses `hostNetwork`, or if it
/// has a service mesh proxy, which accepts all connections.
fn is_opaque(pod: &Pod) -> bool {
    let Some(spec) = &pod.spec else { return false };
    let mut containers = spec.containers.iter().chain(spec.init_containers.iter().flatten());
    spec.host_network == Some(true)
        || containers.any(|container| ["istio-proxy", "linkerd-proxy"].contains(&container.name.as_str()))
}

/// Whether a member is a source, a destination or both.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    Both,
    /// A stub pod: only a source, with the identity of the pods that it replaces.
    Source,
    /// A real pod that rejected the ephemeral container: only a destination.
    Destination,
}

/// A pod and its probe container. It becomes a [`Member`] once that container runs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProbeSource {
    pub who: ProbeIdentity,
    pub namespace: String,
    pub pod: String,
    /// The container that has the agent.
    pub container: String,
    pub role: Role,
}

impl ProbeSource {
    /// The agent container of a harness pod.
    pub fn own(who: ProbeIdentity, namespace: &str, pod: &str, role: Role) -> Self {
        Self { who, namespace: namespace.to_owned(), pod: pod.to_owned(), container: CONTAINER.to_owned(), role }
    }
}
