//! Capabilities that a cluster provider may have. A scenario names the ones it needs and cannot run without them.

use serde::{Deserialize, Serialize};

/// Something that a cluster can do beyond ordinary use of the Kubernetes API.
#[derive(
    Debug,
    Clone,
    Copy,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Serialize,
    Deserialize,
    strum::Display,
    schemars::JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum Capability {
    /// Kill the process of a container and keep it from starting again until released.
    CrashContainer,
    /// Use CPU time or memory in the cgroup of a container.
    StressContainer,
    /// Freeze or stop a node, or take it off its network, and bring it back.
    StopNode,
    /// Lose unsynced writes when a node is stopped, as in a power loss.
    LoseUnsynced,
    /// Stop the API server, which blocks all its clients, and restart it.
    StopApi,
    /// Partition the network, or refuse, reset or drop the traffic between pods and nodes.
    ShapeNetwork,
    /// Delay the traffic between pods.
    DelayTraffic,
    /// Enforce NetworkPolicies. On clusters without this capability, only a probe shows whether they are enforced.
    EnforcePolicies,
    /// Cordon and drain nodes without affecting anything but the system under test.
    DrainNodes,
    /// Add ephemeral containers to running pods, and create stub pods beside them.
    EnterPods,
    /// Let pods look busy to autoscalers.
    LoadPods,
    /// Trigger backups manually, scale stores, delete their PVCs, and restore them.
    RestoreData,
    /// Measure the CPU load of the nodes, which run on this machine.
    MeasureProcessors,
    /// Create PVCs, and inspect and change their volumes.
    MakeVolumes,
    /// Fill a volume completely, without affecting any other volume.
    FillVolumes,
    /// Keep pods from reaching hosts outside of the cluster, and let a pod answer for such hosts.
    DivertHosts,
    /// Run a stub under the name of the image that it replaces, with any tag.
    MapImages,
}
