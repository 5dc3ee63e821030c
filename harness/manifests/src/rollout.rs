//! How many pods a Deployment may add and stop during a rollout. The rules are those of the Kubernetes documentation,
//! "Deployments", sections "Max Unavailable" and "Max Surge".

use super::workload::Workload;
use serde_json::Value;

/// The default of both `maxSurge` and `maxUnavailable`.
const DEFAULT_PERCENT: u64 = 25;

/// The limits of a rollout, in pods.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RolloutLimits {
    /// Pods above the replica count.
    pub surge: u64,
    /// Replicas that may be unavailable. At most the replica count.
    pub unavailable: u64,
}

impl Workload<'_> {
    /// The limits at this replica count. `None` unless the workload is a Deployment.
    pub fn rollout_limits(&self, replicas: u64) -> Option<RolloutLimits> {
        (self.kind == "Deployment").then(|| limits(&self.manifest.object["spec"]["strategy"], replicas))
    }
}

fn limits(strategy: &Value, replicas: u64) -> RolloutLimits {
    if strategy["type"] == "Recreate" {
        return RolloutLimits { surge: 0, unavailable: replicas };
    }
    let hundredths = |field: &str| {
        let value = &strategy["rollingUpdate"][field];
        let percent = value.as_str().and_then(|text| text.strip_suffix('%')?.parse().ok()).unwrap_or(DEFAULT_PERCENT);
        value.as_u64().map_or(replicas.saturating_mul(percent), |pods| pods.saturating_mul(100))
    };
    let surge = hundredths("maxSurge").div_ceil(100);
    let unavailable = hundredths("maxUnavailable") / 100;
    // If both round to zero, the controller stops one pod so that the rollout can progress.
    RolloutLimits { surge, unavailable: unavailable.max(u64::from(surge == 0)).min(replicas) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn surge_is_rounded_up_and_unavailability_down() {
        for (strategy, replicas, surge, unavailable) in [
            (json!(null), 3, 1, 0),
            (json!(null), 10, 3, 2),
            (json!(null), 0, 0, 0),
            (json!({"type": "Recreate"}), 3, 0, 3),
            (json!({"rollingUpdate": {"maxSurge": "0%"}}), 3, 0, 1),
            (json!({"rollingUpdate": {"maxSurge": 2, "maxUnavailable": 5}}), 3, 2, 3),
            (json!({"rollingUpdate": {"maxSurge": "100%", "maxUnavailable": "99%"}}), 3, 3, 2),
        ] {
            assert_eq!(limits(&strategy, replicas), RolloutLimits { surge, unavailable }, "{strategy} {replicas}");
        }
    }
}
