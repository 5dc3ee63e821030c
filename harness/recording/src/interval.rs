//! A fault as the judge sees it: when it was in place, which pods it hit, and how their processes ended.
//! Times are in microseconds since 1970.

use gauntlet_histories::checkers::TimeWindow;
use serde::{Deserialize, Serialize};

/// The time and the targets of one fault.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct FaultInterval {
    /// The kind of fault, as in its id.
    pub kind: String,
    /// From the injection until healing began.
    pub window: TimeWindow,
    /// When Gauntlet stopped waiting for the fault to take effect.
    pub effective_us: u64,
    pub targets: Vec<Target>,
}

impl FaultInterval {
    /// Returns the window from the injection until the fault's last target was back.
    pub fn span(&self) -> TimeWindow {
        let to_us = self.targets.iter().map(|target| target.window.to_us).fold(self.window.to_us, u64::max);
        TimeWindow { to_us, ..self.window }
    }
}

/// Pods of one workload that a fault hit at one moment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Target {
    pub namespace: String,
    pub workload: String,
    pub pods: Vec<String>,
    pub impact: Impact,
    /// The number of pods that the workload should have had.
    pub replicas: usize,
    /// The number of the workload's other pods that were ready.
    pub remaining: usize,
    /// Whether the fault took down more than one node or zone. Spreading replicas does not promise to survive that.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub spans_failure_domains: bool,
    /// The time from when the fault hit these pods until the deployment was back: all pods of this workload were ready
    /// again, and every other workload had at least one ready pod.
    pub window: TimeWindow,
}

impl Target {
    /// The [`workload_key`] of the target's workload.
    pub fn key(&self) -> String {
        workload_key(&self.namespace, &self.workload)
    }
}

/// The key that identifies a workload: `NAMESPACE/NAME`.
pub fn workload_key(namespace: &str, name: &str) -> String {
    format!("{namespace}/{name}")
}

/// What a fault does to a pod.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, strum::IntoStaticStr)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "lowercase")]
pub enum Impact {
    /// The pod was shut down gracefully, with its stop signal and its grace period.
    Stopped,
    /// The pod was deleted without a grace period, and could be replaced at once.
    Killed,
    /// The pod's process was killed, and could not start until the fault was healed.
    #[strum(to_string = "kept down")]
    KeptDown,
    /// One of the pod's processes was paused until the fault was healed.
    Paused,
    /// The pod's node lost power, and with it all data that was not synced to disk.
    #[strum(to_string = "without power")]
    PoweredOff,
    /// The pod's node was frozen or disconnected. The pod's processes continued afterwards.
    Unreachable,
    /// The pod was partitioned from some pods, while others could still reach it.
    Partitioned,
    /// The pod kept running without something that it needs: outgoing calls, DNS, or free space on its volume.
    #[strum(to_string = "impaired by the fault")]
    Impaired,
}

impl Impact {
    /// Whether the pod serves nobody until the fault is healed.
    pub fn is_absence(self) -> bool {
        matches!(self, Self::KeptDown | Self::Paused | Self::PoweredOff | Self::Unreachable)
    }

    /// Whether the fault hit the pod's node, and not the pod in particular.
    pub fn is_of_node(self) -> bool {
        matches!(self, Self::PoweredOff | Self::Unreachable)
    }

    /// Whether the pod is replaced without waiting for the fault to be healed.
    pub fn is_replacement(self) -> bool {
        matches!(self, Self::Stopped | Self::Killed)
    }

    /// The words for this impact in a sentence such as `db-0 was killed`.
    pub fn participle(self) -> &'static str {
        self.into()
    }
}
