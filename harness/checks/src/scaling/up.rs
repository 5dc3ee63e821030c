//! Checks an autoscaler's scale-up rate against `spec.behavior.scaleUp`. The load is assumed to be so high that the
//! autoscaler wants its maximum number of replicas.

use super::{PACE_TOLERANCE, Policy, SYNC_PERIOD, pods_at};
use serde_json::Value;
use std::time::Duration;

/// An autoscaler's scale-up rules.
#[derive(Debug, Clone, PartialEq)]
pub struct ScaleUp {
    /// The stabilization window. The autoscaler uses the lowest replica count that it computed within this time.
    window: Duration,
    policies: Vec<Policy>,
    /// Whether `selectPolicy` is `Min`: the policy that adds the fewest pods applies.
    selects_min_policy: bool,
}

/// A deviation from the configured scale-up rate.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RateDeviation {
    /// The autoscaler scaled to `pods` when at most `allowed` were allowed.
    TooFast { pods: u32, allowed: u32 },
    /// The autoscaler should have scaled from `before` to `due` replicas by the time `at`, but had reached only `pods`.
    /// `after` is how long it had for this step.
    TooSlow { before: u32, pods: u32, due: u32, after: Duration, at: Duration },
}

impl ScaleUp {
    /// Parses `spec.behavior.scaleUp`, with the Kubernetes defaults for missing fields.
    pub fn from_rules(rules: &Value) -> Self {
        let defaults =
            [Policy { is_percent: true, value: 100, period: 15 }, Policy { is_percent: false, value: 4, period: 15 }];
        Self {
            window: Duration::from_secs(rules["stabilizationWindowSeconds"].as_u64().unwrap_or(0)),
            policies: Policy::all(rules, &defaults),
            selects_min_policy: rules["selectPolicy"] == "Min",
        }
    }

    /// Returns the first deviation from the configured rate up to `now`. `replica_history` lists each replica count
    /// with the time when it was first seen, and begins before the load. `loaded` is a time at which the autoscaler had
    /// seen the load.
    pub fn judge(
        &self,
        replica_history: &[(Duration, u32)],
        maximum: u32,
        loaded: Duration,
        now: Duration,
    ) -> Option<RateDeviation> {
        replica_history.iter().enumerate().find_map(|(step, &(at, pods))| {
            let since = at.max(loaded + self.window);
            self.too_fast(&replica_history[..step], at, pods)
                .or_else(|| self.too_slow(replica_history, (since, pods), maximum, now))
        })
    }

    fn too_fast(&self, before: &[(Duration, u32)], at: Duration, pods: u32) -> Option<RateDeviation> {
        let (_, first) = *before.first()?;
        let allowed = self.allowed(|policy| {
            let period_began = (at + PACE_TOLERANCE).saturating_sub(Duration::from_secs(policy.period));
            pods_at(before, period_began).unwrap_or(first)
        });
        (pods > allowed).then_some(RateDeviation::TooFast { pods, allowed })
    }

    fn too_slow(
        &self,
        replica_history: &[(Duration, u32)],
        (since, before): (Duration, u32),
        maximum: u32,
        now: Duration,
    ) -> Option<RateDeviation> {
        let longest = self.policies.iter().map(|policy| policy.period).max()?;
        // A sync just before the end of the period may not add pods yet, so allow for one more sync.
        let after = Duration::from_secs(longest + SYNC_PERIOD) + PACE_TOLERANCE;
        let at = since + after;
        let pods = pods_at(replica_history, at)?;
        let due = self.allowed(|_| before).min(maximum);
        (at <= now && pods < due).then_some(RateDeviation::TooSlow { before, pods, due, after, at })
    }

    /// The highest replica count that the policies allow, given the count at the start of each policy's period.
    fn allowed(&self, began_with: impl Fn(&Policy) -> u32) -> u32 {
        let allowed = self.policies.iter().map(|policy| policy.reaches(began_with(policy).into()));
        let allowed = if self.selects_min_policy { allowed.min() } else { allowed.max() };
        allowed.and_then(|pods| pods.try_into().ok()).unwrap_or(u32::MAX)
    }
}

impl Policy {
    /// The highest replica count that the policy allows within one period, starting from `pods`.
    fn reaches(&self, pods: u64) -> u64 {
        match self.is_percent {
            true => pods.saturating_mul(self.value.saturating_add(100)).div_ceil(100),
            false => pods.saturating_add(self.value),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn scale_up_rate_must_match_the_policies() {
        let seconds = Duration::from_secs;
        let doubles = json!({"policies": [{"type": "Percent", "value": 100, "periodSeconds": 15}]});
        let one_a_minute = json!({"policies": [{"type": "Pods", "value": 1, "periodSeconds": 60}]});
        let by_default = json!(null);
        let least = json!({"selectPolicy": "Min"});
        let patient = json!({"stabilizationWindowSeconds": 60});
        let fast = |pods, allowed| Some(RateDeviation::TooFast { pods, allowed });
        let slow =
            |before, pods, due| Some(RateDeviation::TooSlow { before, pods, due, after: seconds(40), at: seconds(60) });
        for (rules, replica_history, now, expected) in [
            (&doubles, &[(0, 2), (20, 4), (35, 8), (50, 10)][..], 200, None),
            // Every other sync is slightly too early.
            (&doubles, &[(0, 2), (20, 4), (50, 8), (80, 10)], 80, None),
            (&doubles, &[(0, 2), (20, 6), (35, 10)], 35, fast(6, 4)),
            (&by_default, &[(0, 2), (20, 6), (35, 10)], 35, None),
            (&least, &[(0, 2), (20, 6)], 20, fast(6, 4)),
            (&doubles, &[(0, 2), (20, 4), (80, 8)], 80, slow(4, 4, 8)),
            (&doubles, &[(0, 2), (20, 3), (35, 4), (50, 5), (65, 6), (80, 7)], 80, slow(3, 5, 6)),
            (&doubles, &[(0, 2), (20, 4)], 59, None),
            (&doubles, &[(0, 2), (80, 4)], 80, slow(2, 2, 4)),
            (&patient, &[(0, 2), (80, 6), (95, 10)], 95, None),
            (&one_a_minute, &[(0, 2), (20, 3), (80, 4), (155, 5)], 160, None),
            (&one_a_minute, &[(0, 2), (20, 3), (35, 4)], 35, fast(4, 3)),
        ] {
            let replica_history: Vec<(Duration, u32)> =
                replica_history.iter().map(|(at, pods)| (seconds(*at), *pods)).collect();
            let judged = ScaleUp::from_rules(rules).judge(&replica_history, 10, seconds(20), seconds(now));
            assert_eq!(judged, expected, "{rules} {replica_history:?} {now}");
        }
    }
}
