//! Proofs that a fault took effect, that it was healed, or that the control was clean: data that reports turn into
//! sentences.

mod unproven;

pub use unproven::Unproven;

use crate::matrix::Seen;
use serde::{Deserialize, Serialize};

/// What was observed in support of a claim about a fault, or why it could not be shown.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Proof {
    Shown(Observed),
    Missing(Unproven),
}

impl Proof {
    /// The initial state of every proof: not checked yet.
    pub fn not_looked_at() -> Self {
        Self::Missing(Unproven::NotChecked)
    }

    pub fn is_shown(&self) -> bool {
        matches!(self, Self::Shown(_))
    }
}

/// The observation behind a proof. Times are in microseconds, sizes in bytes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Observed {
    /// The container was terminated by SIGKILL. If the node has started a replacement, that one is paused.
    ContainerKilled { container: String, is_successor_paused: bool },
    /// Another container runs in the place of the killed one.
    ContainerRuns { container: String, restarts: i32 },
    /// How many of the targeted pods are gone.
    PodsGone { gone: usize, of: usize },
    /// A workload has as many pods as before the fault.
    ReplicasRestored { workload: String, replicas: i32 },
    /// The CPU utilization that an autoscaler measures, in percent of the pods' requests.
    CpuUsed { autoscaler: String, percent: i32 },

    /// A node's `spec.unschedulable` field.
    Unschedulable { node: String, is_set: bool },
    /// Nodes have not renewed their leases for that time, and connections to their pods are no longer answered.
    NodesOut { nodes: Vec<String>, us: u64, connections: Connections },
    /// Nodes renew their leases again.
    NodesBack { nodes: Vec<String>, containers: NodeContainers },
    /// Nodes start containers again; `last_seen` says what is still missing.
    NodesStartContainers { nodes: Vec<String>, last_seen: String },
    /// The API server refuses connections, with the client's error.
    ApiRefuses { message: String },
    /// The API server is ready, nodes renew their leases, and watches are current.
    ApiBack,
    /// Whether the etcd members of the control plane on these nodes run.
    ControlPlaneMembers { nodes: Vec<String>, are_running: bool },
    /// None of this many etcd members of the control plane runs or has data.
    ControlPlaneDataGone { members: usize },

    /// Connections that were answered before are not, and packets were dropped meanwhile.
    Cut { connections: Connections, dropped: u64 },
    /// How many of the counted packets were dropped.
    PacketsDropped { dropped: u64, of: u64 },
    /// Connections take at least this time, with the number of delayed packets.
    Delayed { connections: Connections, us: u64, packets: u64 },
    /// Connections are answered again; within that time, where they were delayed.
    Answered {
        connections: Connections,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        within_us: Option<u64>,
    },
    /// Results of the last connections between two of Gauntlet's pods, with or without a NetworkPolicy that denies
    /// them.
    Canary { pod: String, target: String, seen: Vec<Seen>, has_policy: bool },

    /// The number of workloads whose controllers have acted on a change.
    RolloutBegun { workloads: usize },
    /// The number of Deployments whose new pods cannot start.
    ReleaseCannotStart { deployments: usize },
    /// The number of Deployments whose new pods have replaced all old ones.
    ReleaseRolledOut { deployments: usize },
    /// No pod of a release is left.
    ReleaseGone,
    /// All Deployments have their previous images again.
    ImagesRestored,
    /// The pod that migrated a database was killed in the middle of a step.
    MigrationKilled { pod: String },
    /// Nodes without pods have stopped renewing their leases.
    LeasesNotRenewed { nodes: Vec<String> },
    /// A database migration failed in the middle of a step this many times.
    MigrationFailed { attempts: u32 },
    /// A step of a documented procedure failed, which a check of its own judges.
    StepFailed,
    /// Fields of an object were changed.
    FieldsChanged,
    /// The changed fields have their previous values again.
    FieldsRestored,

    /// No pod of a StatefulSet runs, and this many claims are deleted.
    ClaimsGone { claims: usize },
    /// The number of pods that run on new volumes.
    NewVolumes { pods: i32 },
    /// Writes to a volume fail after `fits` with that message, and the backup needs more.
    VolumeFull { fits: u64, needed: u64, message: String },
    /// The pods with the small volumes are gone.
    SmallVolumesGone,
    /// A file is shorter than it was.
    FileTruncated { file: String, size: u64, of: u64 },
    /// A file has its original size but different content.
    FileCorrupted { file: String, size: u64 },
    /// A file is as it was.
    FileRestored { file: String, size: u64 },
    /// None of a store's earlier data can be read.
    StoreEmpty,
    /// A store accepts new writes.
    StoreTakesData,

    /// The fault is permanent, or Kubernetes repairs its effect.
    NothingToHeal,

    /// Without a fault: the deployment has nothing that clients could use.
    NoClients,
    /// Without a fault: these autoscalers have their metrics.
    AutoscalersActive { autoscalers: Vec<String> },
    /// Without a fault: the job of a backup succeeded, and its files have that size.
    BackupTaken { size: u64 },
    /// Without a fault: the same backups were restored.
    BackupsRestored,

    /// Free text recorded by an older version of Gauntlet.
    #[serde(untagged)]
    Recorded(String),
}

/// Attempted connections between pods.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Connections {
    /// The number of paths, each from a pod to a port; at least one. The other fields describe the first.
    pub paths: usize,
    /// `NAMESPACE/POD`
    pub from: String,
    /// `NAMESPACE/POD`, or an address.
    pub to: String,
    pub port: u16,
}

/// The state of containers on nodes that were out of service.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct NodeContainers {
    /// How many ran before in the pods that are still there.
    pub before: usize,
    /// How many of these were not restarted.
    pub kept: usize,
    /// How many pods have left the nodes.
    pub pods_gone: usize,
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_proof_is_recorded_as_data_and_the_sentences_of_older_runs_are_read() {
        for (recorded, expected) in [
            (json!({"shown": {"kind": "pods-gone", "gone": 1, "of": 2}}), Observed::PodsGone { gone: 1, of: 2 }),
            (json!({"shown": {"kind": "api-back"}}), Observed::ApiBack),
            (json!({"shown": "2 pods are gone"}), Observed::Recorded("2 pods are gone".to_owned())),
        ] {
            let proof: Proof = serde_json::from_value(recorded.clone()).unwrap();
            assert_eq!(proof, Proof::Shown(expected));
            assert_eq!(json!(proof), recorded);
        }
    }

    #[test]
    fn a_missing_proof_is_recorded_as_data_and_the_sentences_of_older_runs_are_read() {
        for (recorded, expected) in [
            (json!({"missing": {"kind": "not-checked"}}), Unproven::NotChecked),
            (json!({"missing": {"kind": "no-answer-before"}}), Unproven::NoAnswerBefore { within_us: None }),
            (
                json!({"missing": {"kind": "instead", "observed": {"kind": "pods-gone", "gone": 0, "of": 2}}}),
                Unproven::instead(Observed::PodsGone { gone: 0, of: 2 }),
            ),
            (json!({"missing": "never checked"}), Unproven::Recorded("never checked".to_owned())),
        ] {
            let proof: Proof = serde_json::from_value(recorded.clone()).unwrap();
            assert_eq!(proof, Proof::Missing(expected));
            assert_eq!(json!(proof), recorded);
        }
    }
}
