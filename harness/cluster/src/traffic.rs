//! Types for a cluster's network: traffic faults and reachable external hosts.

pub use embedded_traffic::activity::Activity;
pub use embedded_traffic::diversion::{self, Diversion};
pub use embedded_traffic::{Counters, Effect, OutsideHost, Party, TrafficFault};
use embedded_traffic::{PodIdentity, workload_of};
pub use gauntlet_recording::node_agent::DialOutcome;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;

/// The identity by which traffic faults select a pod.
pub fn identity(pod: &Pod) -> PodIdentity {
    PodIdentity {
        namespace: pod.namespace().unwrap_or_default(),
        name: pod.name_any(),
        uid: pod.uid().unwrap_or_default(),
        workload: pod.owner_references().first().map(|owner| workload_of(&owner.kind, &owner.name, pod.labels())),
    }
}
