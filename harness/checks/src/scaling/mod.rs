//! Checks a HorizontalPodAutoscaler's scaling against its `spec.behavior`.
//!
//! Rules: kubernetes.io/docs/tasks/run-application/horizontal-pod-autoscale, "Configurable scaling behavior".
//!
//! - [`up`]: under load
//! - [`down`]: after the load has ended

pub mod down;
pub mod up;

use gauntlet_manifests::list;
use serde_json::Value;
use std::time::Duration;

/// The autoscaler's sync period, in seconds.
const SYNC_PERIOD: u64 = 15;

/// The allowed error in the observed time of a scaling step. Changes are seen with a delay, and timing is imprecise on
/// a busy machine.
const PACE_TOLERANCE: Duration = Duration::from_secs(10);

/// A scaling policy: the number or percentage of pods that may be added or removed per period.
#[derive(Debug, Clone, PartialEq)]
struct Policy {
    is_percent: bool,
    value: u64,
    /// In seconds.
    period: u64,
}

impl Policy {
    /// The policies of `scaleUp` or `scaleDown`, or the defaults if there are none.
    fn all(rules: &Value, defaults: &[Self]) -> Vec<Self> {
        let policy = |policy: &Value| {
            let value = policy["value"].as_u64()?;
            let period = policy["periodSeconds"].as_u64()?;
            (value > 0).then_some(Self { is_percent: policy["type"] == "Percent", value, period })
        };
        let policies: Vec<Self> = list(rules, "policies").filter_map(policy).collect();
        if policies.is_empty() { defaults.to_vec() } else { policies }
    }
}

/// The replica count at a time. `replica_history` lists each replica count with the time when it was first seen.
fn pods_at(replica_history: &[(Duration, u32)], time: Duration) -> Option<u32> {
    replica_history.iter().rev().find(|(at, _)| *at <= time).map(|(_, pods)| *pods)
}

/// Whether these rules disable scaling in their direction.
pub fn is_disabled(rules: &Value) -> bool {
    rules["selectPolicy"] == "Disabled"
}
