//! What a fault does to a cluster, as data with which another process can heal it.

use async_trait::async_trait;
use gauntlet_cluster::Cluster;
use gauntlet_cluster::view::Snapshot;
use gauntlet_core::Error;
use gauntlet_core::interval::Impact;
use k8s_openapi::api::core::v1::Pod;
use serde_json::Value;
use std::fmt;

/// A reversible disturbance of a cluster. Its fields are written to the fault journal, so their names are stable.
#[async_trait]
pub trait Disturbance: Listed + fmt::Debug + Send + Sync {
    /// The kind of fault, as used in the journal and in fault ids in run records. These strings are stable.
    fn name() -> &'static str
    where
        Self: Sized;

    /// What the fault does and to what, as in `kill shop/db-0 redis and keep it down`.
    fn description(&self) -> String;

    /// Heals the fault. Idempotent, and safe if the fault was never injected.
    ///
    /// # Errors
    /// The fault could not be healed.
    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error>;

    /// Heals a fault whose scenario has ended, possibly in the middle of injecting or healing it.
    ///
    /// # Errors
    /// The fault could not be healed.
    async fn heal_abandoned(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        self.heal(cluster).await
    }

    /// Whether the API server may be stopped or have no quorum, so that the cluster's API cannot be used to
    /// find and heal it.
    fn stops_control_plane(&self) -> bool {
        false
    }

    /// What it does to a pod that runs when it is injected. Pods that are shut down gracefully are observed instead.
    fn impact(&self, _pod: &Pod) -> Option<Impact> {
        None
    }

    /// Whether it takes at least the memory limit of a container of the pod, so that an OOM kill is its purpose.
    fn exceeds_memory_limit(&self, _pod: &Pod) -> bool {
        false
    }

    /// Whether it takes more than one node or zone at once.
    fn spans_failure_domains(&self, _snapshot: &Snapshot) -> bool {
        false
    }

    /// Whether a graceful shutdown of this pod of the workload is its doing, also if another fault has begun since.
    fn may_stop(&self, _workload: &str, _pod: &Pod) -> bool {
        false
    }

    /// Whether the pod's logs may be lost with the disturbance, without a termination during which they could be saved.
    fn may_lose_logs(&self, _pod: &Pod) -> bool {
        false
    }

    /// Whether the disturbance itself may terminate the pod's containers.
    /// True for disturbances without a specific target.
    fn may_end(&self, _pod: &Pod) -> bool {
        true
    }
}

/// A disturbance that can be read from the journal again. Only the list in `catalog.rs` implements this, so a
/// disturbance that no other process could heal does not compile.
#[diagnostic::on_unimplemented(note = "add `{Self}` to the list in harness/chaos/src/catalog.rs")]
pub trait Listed {
    /// The [`Disturbance::name`] of its type.
    fn kind(&self) -> &'static str;

    /// Its kind and its fields, as the journal records them.
    ///
    /// # Errors
    /// A field cannot be written as JSON.
    fn to_json(&self) -> serde_json::Result<Value>;
}

impl fmt::Display for dyn Disturbance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.description())
    }
}
