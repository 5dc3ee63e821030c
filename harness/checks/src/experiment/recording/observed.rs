//! What samplers and actions have found in one interval. A field is `None` until its sampler has finished.

use super::{Effect, LoadedAutoscaler};
use crate::callers::Exits;
use crate::input::Read;
use crate::releases::{ChangedTemplate, KeptWorkload};
use crate::shutdowns::Termination;
use crate::volumes::Replacement;
use gauntlet_findings::Finding;
use gauntlet_histories::history::History;
use gauntlet_recording::coverage::ContainerFile;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

#[derive(Default)]
pub struct Observed {
    /// The clients' histories, and when they were read.
    pub histories: Option<(u64, BTreeMap<String, History>)>,
    pub callers: Option<Vec<Caller>>,
    pub evictions: Vec<EvictionSample>,
    /// When the pods of lost nodes were evicted.
    pub evicted_us: Option<u64>,
    pub forced: Vec<ForcedPod>,
    pub stores_on_disk: Vec<StoreOnDisk>,
    pub power_loss: Option<PowerLoss>,
    pub files: Option<Vec<Listing>>,
    pub terminations: Option<Terminations>,
    pub changes: Option<ReleaseChanges>,
    /// Whether the release that was rolled out has come up.
    pub is_release_up: bool,
    pub logins: Option<Vec<Login>>,
    pub datasets: Option<Vec<Login>>,
    /// The Deployments that were rolled back, each with the reason if that failed.
    pub rollbacks: Vec<(String, Option<Finding>)>,
    pub renewal: Option<Renewal>,
    pub servers: Option<Vec<Server>>,
    /// For each workload that has completed a rollout only with the spare node, the finding that says so.
    pub on_spare_node: Option<Vec<(String, Finding)>>,
    /// The autoscalers whose load has settled, each with the effect of that load.
    pub autoscalers: Vec<(Effect, LoadedAutoscaler)>,
}

/// The containers of a workload before the faults and after the recovery.
pub struct Caller {
    pub namespace: String,
    pub name: String,
    /// How long its probes tolerate a failure.
    pub tolerated: Duration,
    pub before: Exits,
    pub after: Exits,
}

/// A dry run of the eviction of a pod that its PDB has to protect.
pub struct EvictionSample {
    pub at_us: u64,
    pub workload: String,
    pub pod: String,
    pub answer: EvictionAnswer,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum EvictionAnswer {
    Refused,
    Granted,
    None,
}

/// A pod with a bound volume that was force-deleted from a lost node.
pub struct ForcedPod {
    pub promise: String,
    pub pvc: String,
    /// The scheduler's decision on the replacement, or the timeout of the wait for it.
    pub decision: Result<Replacement, Finding>,
}

/// A store that must persist its writes, and has persistent volumes.
#[derive(Clone)]
pub struct StoreOnDisk {
    pub name: String,
    pub promise: String,
    pub has_messages: bool,
    /// Writes acknowledged within this time before a power loss may be lost.
    pub may_lose: Duration,
}

/// A power loss, as measured on a disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PowerLoss {
    pub at_us: u64,
    /// Unsynced writes from this long before the power loss were lost.
    pub lost_us: u64,
}

/// The files of one container that has PVCs.
pub struct Listing {
    pub workload: String,
    /// Where the container may write to PVCs.
    pub pvcs: Vec<String>,
    pub files: Result<Vec<ContainerFile>, Finding>,
}

#[derive(Default)]
pub struct Terminations {
    pub direct: Vec<DirectPod>,
    /// The pods that have begun to terminate, by workload.
    pub pods: Vec<(String, Vec<Termination>)>,
}

/// A pod that was sent requests at its own address, and has begun to terminate.
pub struct DirectPod {
    pub service: String,
    pub promise: String,
    pub endpoint: String,
    pub pod: String,
    pub begun_us: u64,
}

/// What differs after the recovery.
#[derive(Default)]
pub struct ReleaseChanges {
    pub secrets: Vec<String>,
    pub templates: Vec<ChangedTemplate>,
    /// The workloads that still have a pod from before.
    pub kept: Vec<KeptWorkload>,
    /// The workloads that the release lacks and that still answer, by Service.
    pub answering: BTreeMap<String, Vec<String>>,
}

/// The attempt of a new client to use a store.
pub struct Login {
    pub store: String,
    pub namespace: String,
    pub pods: BTreeSet<String>,
    /// The client's last message, if it was not served.
    pub refusal: Option<String>,
    /// Whether the store refused clients even before the faults.
    pub was_refused_before: bool,
    /// The Secrets that have changed.
    pub changed: Vec<String>,
    /// The test data, if the store keeps any.
    pub read: Option<Read>,
}

/// The entry of the contract's `renewals` that was run.
pub struct Renewal {
    pub promise: String,
    pub is_last: bool,
    pub has_failed: bool,
}

/// A port whose certificate was renewed.
pub struct Server {
    pub workload: String,
    pub secret: String,
    pub port: u16,
    /// Whether the server's own certificate is new, and not only the rest of its chain.
    pub is_reissued: bool,
    /// The pods that do not present the new chain.
    pub behind: Vec<String>,
    /// When they were last asked.
    pub at_us: u64,
}
