//! What a fault does and to what: data that reports turn into sentences.

use crate::dataset::damage::Damage;
pub use embedded_traffic::{Effect, Party, TrafficFault};
use serde::{Deserialize, Serialize};

/// A fault's action and targets.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum FaultDescription {
    /// A container is killed and kept from starting.
    HoldContainer { namespace: String, pod: String, container: String },
    /// Nodes go out of service.
    NodeOutage { nodes: Vec<String>, outage: Outage },
    /// The API server is stopped, just after `pods` were force-deleted.
    ApiOutage { pods: Vec<String> },
    /// etcd and the other components of the control plane are killed on these nodes, and kept from starting.
    ControlPlaneOutage { nodes: Vec<String> },
    /// The control plane is killed on all its nodes, and the data of its etcd is deleted.
    LoseControlPlaneData,
    /// A node's egress traffic is disturbed.
    ShapeNode { node: String, effect: Effect },
    /// A node takes no new pods.
    Cordon { node: String },
    /// Traffic is disturbed; on all ports if `ports` is empty.
    Traffic(TrafficFault),
    /// A StatefulSet's volumes are deleted.
    LoseVolumes { namespace: String, stateful_set: String },
    /// All data in a store is deleted.
    Wipe { store: String },
    /// A NetworkPolicy denies traffic.
    Policy { namespace: String, policy: String },
    /// A Job writes to a volume that is too small.
    SmallVolume { namespace: String, job: String },
    /// A file on a claim is damaged.
    CutFile { namespace: String, claim: String, path: String, damage: Damage },
    /// Every pod of these workloads is replaced.
    RollingRestart { workloads: Vec<String> },
    /// Pods are force-deleted.
    KillPods { pods: Vec<String> },
    /// Deployments get a bad release.
    FailingRelease { deployments: Vec<String>, defect: Defect },
    /// The database migration that a workload runs is killed halfway.
    InterruptedMigration { workload: String },
    /// The database migration that a workload runs fails halfway in every attempt.
    FailingMigration { workload: String },
    /// Fields of an object get wrong values.
    Mistake { object_kind: String, namespace: String, name: String },
    /// Workloads are upgraded to another release.
    Upgrade { workloads: Vec<String> },
    /// The commands below these headings of a document are run.
    Commands { headings: Vec<String> },
    /// A workload's pods use this percentage of their CPU requests.
    LoadPods { workload: String, percent: u32 },

    /// Free text recorded by an older version of Gauntlet.
    #[serde(untagged)]
    Recorded(String),
}

/// For older records and tests. New faults get a variant.
impl From<&str> for FaultDescription {
    fn from(text: &str) -> Self {
        Self::Recorded(text.to_owned())
    }
}

/// How a node goes out of service.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Outage {
    /// Like a power cut: processes die and memory is lost. The node boots when healed.
    Stop,
    /// The node is paused and loses nothing. It resumes when healed.
    Freeze,
    /// The node keeps running but is unreachable. It loses nothing.
    Disconnect,
}

/// What is wrong with a release.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Defect {
    /// Its image cannot be pulled.
    Image,
    /// Its program does not exist.
    #[default]
    Program,
    /// It takes a setting from a ConfigMap that does not exist.
    Settings,
    /// It starts; the defect shows only after its pods have taken over.
    Unnoticed,
}

impl Defect {
    /// All defects, the most informative first.
    pub const ALL: [Self; 4] = [Self::Image, Self::Program, Self::Settings, Self::Unnoticed];
}
