//! Timeline data that reports overlay on one time axis.
//!
//! - [`mod@series`]: throughput, errors and latency of clients, second by second
//! - [`Loss`]: when lost writes were acknowledged
//! - [`mod@around`]: the operations around a point in time, formatted for reports
//!
//! These types are parts of events.

mod around;
mod loss;
mod series;
mod typical;

pub use around::{Operations, around};
pub use loss::Loss;
pub use series::{Series, series};
pub use typical::typical_failure;

use serde::{Deserialize, Serialize};

/// An action of Gauntlet's on the system that is not a fault.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Action {
    /// Gauntlet requested the eviction of a pod.
    Eviction { namespace: String, pod: String, granted: bool },
}

/// A pod's observed state at one point in time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct PodObservation {
    pub namespace: String,
    pub pod: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    pub state: PodState,
    /// The reason for the state, if the pod's status has one: a container reason, `restart 2`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub detail: Option<String>,
}

/// A summary of a pod's status.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, strum::IntoStaticStr)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "lowercase")]
pub enum PodState {
    /// Not scheduled yet.
    Pending,
    /// Scheduled, but not all containers are running yet.
    Starting,
    /// All containers are running, but not all are ready.
    #[strum(to_string = "not ready")]
    NotReady,
    Ready,
    /// A container waits after a failure, or failed to start.
    Failing,
    /// Being deleted.
    Terminating,
    /// Completed successfully.
    Succeeded,
    /// Terminated with a failure.
    Failed,
    /// The pod no longer exists.
    Gone,
}

impl PodState {
    pub fn title(self) -> &'static str {
        self.into()
    }
}

/// A Kubernetes Event.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct KubernetesEvent {
    pub namespace: String,
    /// The involved object, as `Kind/name`.
    pub about: String,
    pub reason: String,
    pub message: String,
    /// Whether its type is `Warning`.
    pub warning: bool,
    /// How often it happened.
    pub count: u32,
}

/// One file of diagnostics in the run's directory.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct DiagnosticsFile {
    /// Relative to the run's directory.
    pub path: String,
    pub bytes: u64,
    /// The excerpt embedded in reports: the end of a log, the beginning of any other file.
    pub excerpt: String,
    /// Whether the excerpt is truncated.
    pub truncated: bool,
}
