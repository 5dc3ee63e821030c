//! When an autoscaler adds and removes pods by `spec.behavior`, and whether it did.
//!
//! Rules: kubernetes.io/docs/tasks/run-application/horizontal-pod-autoscale, "Configurable scaling behavior".
//!
//! - [`up`]: under load
//! - [`down`]: after it

pub mod down;
pub mod up;

use crate::manifests::list;
use serde_json::Value;

/// Autoscalers look at their metrics so often, in seconds.
const LOOKS_EVERY: u64 = 15;

/// So many pods, or percent of them, may be added or removed within a period.
#[derive(Debug, Clone, PartialEq)]
struct Policy {
    is_percent: bool,
    value: u64,
    /// In seconds.
    period: u64,
}

impl Policy {
    /// Those of `scaleUp` or `scaleDown`, or else the defaults.
    fn all(rules: &Value, defaults: &[Self]) -> Vec<Self> {
        let policy = |policy: &Value| {
            let (value, period) = (policy["value"].as_u64()?, policy["periodSeconds"].as_u64()?);
            (value > 0).then_some(Self { is_percent: policy["type"] == "Percent", value, period })
        };
        let policies: Vec<Self> = list(rules, "policies").filter_map(policy).collect();
        if policies.is_empty() { defaults.to_vec() } else { policies }
    }
}

/// Whether these rules let no pod be added, or none be removed.
pub fn is_disabled(rules: &Value) -> bool {
    rules["selectPolicy"] == "Disabled"
}
