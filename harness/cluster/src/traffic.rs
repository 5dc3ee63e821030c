//! Types for a cluster's network: traffic faults and reachable external hosts.

pub use embedded_traffic::activity::Activity;
pub use embedded_traffic::diversion::{self, Diversion};
pub use embedded_traffic::{Counters, Effect, Party, TrafficFault};
use embedded_traffic::{PodIdentity, workload_of};
pub use gauntlet_core::node_agent::DialOutcome;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use std::net::IpAddr;

/// What the parties of faults know a pod by.
pub fn identity(pod: &Pod) -> PodIdentity {
    PodIdentity {
        namespace: pod.namespace().unwrap_or_default(),
        name: pod.name_any(),
        uid: pod.uid().unwrap_or_default(),
        workload: pod.owner_references().first().map(|owner| workload_of(&owner.kind, &owner.name, pod.labels())),
    }
}

/// A host outside the cluster, which pods can reach if policies allow it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OutsideHost {
    /// `outside` for a public host, `metadata` for the cloud's metadata service; any name for a private address.
    pub name: String,
    pub address: IpAddr,
    /// The ports that answer.
    pub tcp: Vec<u16>,
    pub udp: Vec<u16>,
}
