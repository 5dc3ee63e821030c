//! Faults as checks see them: by their effect, and not by their kind.

use gauntlet_histories::checkers::TimeWindow;
use gauntlet_model::Situation;
use std::time::Duration;

/// What a fault does to its targets.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Effect {
    /// The pods' programs are killed, and kept down.
    Down,
    /// Only the Sentinels in the pods are kept down.
    SentinelsDown,
    /// The programs cannot be reached, and go on later without a restart.
    Silent,
    CutFromPeers,
    CutFromClients,
    /// The pods are deleted, and their replacements start at once.
    Replaced,
    Evicted,
    /// A sound release replaces the pods.
    RolledOut,
    Upgraded,
    BadRelease,
    CallsDisturbed,
    ApiDown,
    VolumesFull,
    HighLoad,
    ModerateLoad,
    LowLoad,
    Renewed,
    #[default]
    Other,
}

/// One fault of a step.
#[derive(Debug, Clone, Default)]
pub struct InjectedFault {
    pub effect: Effect,
    /// Whether the fault stays in place until it is healed.
    pub lasts: bool,
    /// Whether a target is `all` or `majority`.
    pub hits_majority: bool,
    /// The uids of the pods that the targets stand for.
    pub victims: Vec<String>,
    /// The nodes, for a fault on nodes.
    pub nodes: Vec<String>,
    /// The names of the workloads that the fault names.
    pub workloads: Vec<String>,
    /// The workloads or the Secret as the fault names them, which may be with a namespace.
    pub targets: Vec<String>,
    pub calls: Vec<Call>,
    pub injected_us: u64,
    /// When the effect was proven.
    pub effective_us: u64,
    /// When the healing began.
    pub healing_us: Option<u64>,
    /// When the first part of the fault was proven to be healed.
    pub healed_us: Option<u64>,
}

/// The calls that a fault disturbs.
#[derive(Debug, Clone)]
pub struct Call {
    pub caller: String,
    pub callee: String,
    pub situation: Situation,
    /// Whether packets are dropped, so that connections stall.
    pub is_unanswered: bool,
}

impl InjectedFault {
    /// From the proof of the effect until the healing.
    pub fn in_effect(&self) -> TimeWindow {
        TimeWindow { from_us: self.effective_us, to_us: self.healing_us.unwrap_or(u64::MAX) }
    }

    /// From the injection until the healing.
    pub fn in_place(&self) -> TimeWindow {
        TimeWindow { from_us: self.injected_us, ..self.in_effect() }
    }

    /// How long the effect has lasted.
    pub fn length(&self) -> Duration {
        Duration::from_micros(self.in_effect().to_us.saturating_sub(self.effective_us))
    }

    /// Whether nodes are off, frozen or cut off.
    pub fn is_node_outage(&self) -> bool {
        !self.nodes.is_empty() && matches!(self.effect, Effect::Down | Effect::Silent)
    }
}
