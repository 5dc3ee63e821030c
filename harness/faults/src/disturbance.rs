//! A *disturbance* describes what a fault does to a cluster. It is plain data, with which another process can heal the
//! fault.

use async_trait::async_trait;
use gauntlet_cluster::Cluster;
use gauntlet_cluster::view::Snapshot;
use gauntlet_findings::Error;
use gauntlet_recording::interval::Impact;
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

    /// What the fault does and to what, as in `crash the container redis in the pod shop/db-0`.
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

    /// Whether the API server may be stopped or have no quorum, so that the fault must be found and healed without the
    /// cluster's API.
    fn stops_control_plane(&self) -> bool {
        false
    }

    /// Returns what the fault does to a pod that is running when the fault is injected. Returns `None` for a pod that
    /// is unaffected or is only shut down gracefully, because the engine detects graceful shutdowns by watching the
    /// cluster.
    fn impact(&self, _pod: &Pod) -> Option<Impact> {
        None
    }

    /// Whether the fault allocates at least the memory limit of one of the pod's containers, so that an OOM kill is
    /// intended.
    fn exceeds_memory_limit(&self, _pod: &Pod) -> bool {
        false
    }

    /// Whether the fault takes down more than one node or zone at once.
    fn spans_failure_domains(&self, _snapshot: &Snapshot) -> bool {
        false
    }

    /// Whether this fault may be the cause of a graceful shutdown of the workload's pod, even if another fault has
    /// begun since.
    fn may_stop(&self, _workload: &str, _pod: &Pod) -> bool {
        false
    }

    /// Whether the fault may destroy the pod's logs abruptly, leaving no termination period in which to save them.
    fn may_lose_logs(&self, _pod: &Pod) -> bool {
        false
    }

    /// Whether the disturbance itself may terminate the pod's containers. The default is `true`, for disturbances that
    /// have no specific target and so may affect any pod.
    fn may_end(&self, _pod: &Pod) -> bool {
        true
    }
}

/// A disturbance that can be written to the journal and read back. Only the list in `catalog.rs` implements this trait.
/// A disturbance that is missing from that list could not be healed by another process, and so it does not compile.
#[diagnostic::on_unimplemented(note = "add `{Self}` to the list in harness/faults/src/catalog.rs")]
pub trait Listed {
    /// The [`Disturbance::name`] of its type.
    fn kind(&self) -> &'static str;

    /// The disturbance's kind and fields, as the journal records them.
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
