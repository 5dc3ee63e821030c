//! A *disturbance* is what a fault does to a cluster: it is injected, proven to have taken effect, healed, and proven
//! to be healed.

use crate::journal::{Journal, Listed};
use async_trait::async_trait;
use gauntlet_cluster::poll::{NotYet, Pace, TimedOut, poll_with};
use gauntlet_cluster::view::{Snapshot, View};
use gauntlet_cluster::{Cluster, Progress};
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_recording::interval::Impact;
use gauntlet_recording::proof::NotRecorded;
use k8s_openapi::api::core::v1::Pod;
use std::fmt;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

findings! {
    NothingToHeal = "nothing-to-heal" => "the new pods stay, so there is nothing to heal";
}

/// What was observed on the cluster: as a proof, or in place of one.
pub type Proven = Result<Finding, Finding>;

/// What a fault acts on and reports to.
#[derive(Clone)]
pub struct FaultContext {
    pub cluster: Arc<dyn Cluster>,
    pub view: Arc<View>,
    pub journal: Arc<Journal>,
    pub progress: Arc<dyn Progress>,
}

impl FaultContext {
    /// Waits until `condition` holds on the cluster.
    pub(crate) async fn watch<T: Send>(
        &self,
        what: &str,
        within: Duration,
        condition: impl FnMut(&Snapshot) -> Result<T, NotYet> + Send,
    ) -> Result<T, TimedOut<NotYet>> {
        self.view.wait_for(what, within, self.progress.as_ref(), condition).await
    }

    /// As [`Self::watch`], with `shown` as the proof.
    pub(crate) async fn prove(
        &self,
        what: &str,
        within: Duration,
        condition: impl FnMut(&Snapshot) -> Result<(), NotYet> + Send,
        shown: impl Into<Finding>,
    ) -> Proven {
        self.watch(what, within, condition).await?;
        Ok(shown.into())
    }

    /// Waits for a condition that cannot be watched.
    pub(crate) async fn poll<T, F: Future<Output = Result<T, NotYet>> + Send>(
        &self,
        pace: Pace,
        what: &str,
        within: Duration,
        look: impl FnMut() -> F + Send,
    ) -> Result<T, TimedOut<NotYet>> {
        poll_with(pace, self.progress.as_ref(), what, within, look).await
    }
}

/// What a disturbance has noted while it was injected.
pub(crate) fn recorded<T>(noted: &OnceLock<T>) -> Result<&T, Finding> {
    noted.get().ok_or_else(|| NotRecorded.into())
}

/// One change of a cluster. Its proofs rest on what is observed there, never on its parameters alone. Its serialized
/// fields are all that another process has to heal it with, so their names are stable.
#[async_trait]
pub trait Disturbance: Listed + Send + Sync {
    /// What the fault does and to what, as in `crash the container redis in the pod shop/db-0`.
    fn description(&self) -> String;

    /// Checks that the fault may be injected. For example, a node that someone else has cordoned must not be drained,
    /// because healing would uncordon it.
    ///
    /// # Errors
    /// The fault must not be injected; nothing was changed.
    async fn check(&self, _ctx: &FaultContext) -> Result<(), Error> {
        Ok(())
    }

    /// Injects the fault, first recording the state that the proofs compare with.
    async fn inject(&self, ctx: &FaultContext) -> Result<(), Error>;

    /// Waits for proof that the fault took effect.
    async fn took_effect(&self, ctx: &FaultContext) -> Proven;

    /// Heals the fault. Idempotent, and safe if the fault was never injected. By default there is nothing to heal.
    async fn heal(&self, _cluster: &dyn Cluster) -> Result<(), Error> {
        Ok(())
    }

    /// Waits for proof that the fault is healed.
    async fn is_healed(&self, _ctx: &FaultContext) -> Proven {
        Ok(NothingToHeal.into())
    }

    /// Heals a fault whose scenario has ended, possibly in the middle of injecting or healing it.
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

impl fmt::Display for dyn Disturbance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.description())
    }
}
