//! Checks an autoscaler's scale-down timing against `spec.behavior.scaleDown`.

use super::{PACE_TOLERANCE, Policy, SYNC_PERIOD, is_disabled, pods_at};
use serde_json::Value;
use std::time::Duration;

/// The first pod may be removed this long before the stabilization window seems to end. The window begins at the
/// autoscaler's last high recommendation, which may be one sync period before the load ended. Timing is also imprecise
/// on a busy machine.
const TOLERANCE: Duration = Duration::from_secs(30);

/// Metrics may take 45 s to show that the load has ended, and longer on a busy machine.
const MAX_METRICS_DELAY: Duration = Duration::from_secs(90);

/// An autoscaler's scale-down rules.
#[derive(Debug, Clone, PartialEq)]
pub struct ScaleDown {
    /// The stabilization window. The autoscaler uses the highest replica count that it computed within this time.
    window: Duration,
    policies: Vec<Policy>,
    /// Whether `selectPolicy` is `Min`: the policy that removes the fewest pods applies.
    selects_min_policy: bool,
    is_disabled: bool,
}

/// The outcome of a scale-down. Durations start at the end of the load or at the last scale-up.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ScaledDown {
    /// The minimum was reached after that time.
    ToMinimum(Duration),
    /// Scale-down is disabled, and no pod was removed.
    NotAtAll,
    /// The replica count dropped to this value, below the minimum.
    BelowMinimum(u32),
    /// The first pod was removed after that time: within the stabilization window, or although scale-down is disabled.
    TooSoon(Duration),
    /// The replica count dropped to `pods` when the policies required at least `allowed`.
    TooFast { pods: u32, allowed: u32 },
    /// This many pods were left after that time, when the minimum should have been reached.
    TooLate(u32, Duration),
}

impl ScaleDown {
    /// Parses `spec.behavior.scaleDown`, with the Kubernetes defaults for missing fields.
    pub fn from_rules(rules: &Value) -> Self {
        const WINDOW: u64 = 300;
        Self {
            window: Duration::from_secs(rules["stabilizationWindowSeconds"].as_u64().unwrap_or(WINDOW)),
            policies: Policy::all(rules, &[Policy { is_percent: true, value: 100, period: 15 }]),
            selects_min_policy: rules["selectPolicy"] == "Min",
            is_disabled: is_disabled(rules),
        }
    }

    /// The stabilization window, or `None` if scale-down is disabled.
    pub fn window(&self) -> Option<Duration> {
        (!self.is_disabled).then_some(self.window)
    }

    /// The longest time that scaling from `pods` down to `minimum` may take, counted from the end of the load. If
    /// scale-down is disabled, this is how long to wait to be sure that no pod is removed.
    pub fn takes_at_most(&self, pods: u32, minimum: u32) -> Duration {
        let removing = if self.is_disabled { 0 } else { self.removing(pods.into(), minimum.into()) };
        self.window + MAX_METRICS_DELAY + Duration::from_secs(removing)
    }

    /// The seconds that the policies need to scale from `pods` down to `minimum`.
    fn removing(&self, mut pods: u64, minimum: u64) -> u64 {
        let mut now = 0;
        let mut removed = Vec::new();
        while pods > minimum {
            let allowed = self.policies.iter().map(|policy| policy.leaves(pods, &removed, now));
            let allowed = if self.selects_min_policy { allowed.max() } else { allowed.min() };
            let left = allowed.unwrap_or(minimum).clamp(minimum, pods);
            removed.push((now, pods - left));
            pods = left;
            now += SYNC_PERIOD;
        }
        now
    }

    /// Judges a scale-down so far. `replica_history` lists each desired replica count since the load ended, with the
    /// time at which it was first seen. Returns `None` if it is too early to tell.
    pub fn judge(&self, replica_history: &[(Duration, u32)], minimum: u32, now: Duration) -> Option<ScaledDown> {
        let (last_change, pods) = *replica_history.last()?;
        let removal = first_removal(replica_history);
        let (since, maximum) = removal.map_or((last_change, pods), |(before, _)| before);
        if pods < minimum {
            return Some(ScaledDown::BelowMinimum(pods));
        }
        if let Some((_, removed)) = removal {
            let after = removed.saturating_sub(since);
            if self.is_disabled || after + TOLERANCE < self.window {
                return Some(ScaledDown::TooSoon(after));
            }
        }
        if let Some(too_fast) =
            (1..replica_history.len()).find_map(|step| self.too_fast(&replica_history[..step], replica_history[step]))
        {
            return Some(too_fast);
        }
        let waited = now.saturating_sub(since);
        let is_over = waited > self.takes_at_most(maximum, minimum);
        match pods {
            _ if self.is_disabled => is_over.then_some(ScaledDown::NotAtAll),
            _ if pods == minimum => Some(ScaledDown::ToMinimum(waited)),
            _ => is_over.then_some(ScaledDown::TooLate(pods, waited)),
        }
    }

    /// Checks that one scale-down step does not remove more pods than the policies allow. `before` is the replica
    /// history up to this step. Timing is imprecise, so the check assumes the lowest replica count that may have
    /// applied at the start of each policy's period. A policy sets no limit if its period may have begun before the
    /// history starts.
    fn too_fast(&self, before: &[(Duration, u32)], (at, pods): (Duration, u32)) -> Option<ScaledDown> {
        let allowed = self.policies.iter().map(|policy| {
            let began = at.saturating_sub(Duration::from_secs(policy.period));
            let earliest = began.checked_sub(PACE_TOLERANCE).and_then(|earliest| pods_at(before, earliest));
            let latest = pods_at(before, began + PACE_TOLERANCE);
            earliest.min(latest).map_or(0, |pods| policy.keeps(pods.into()))
        });
        let allowed = if self.selects_min_policy { allowed.max() } else { allowed.min() };
        let allowed = u32::try_from(allowed?).ok()?;
        (pods < allowed).then_some(ScaledDown::TooFast { pods, allowed })
    }
}

/// Finds the first drop in the replica count. Returns the entry of `replica_history` that precedes the drop, and the
/// time of the drop.
pub fn first_removal(replica_history: &[(Duration, u32)]) -> Option<((Duration, u32), Duration)> {
    let mut changes = replica_history.iter().zip(replica_history.iter().skip(1));
    changes.find(|(before, after)| after.1 < before.1).map(|(before, after)| (*before, after.0))
}

impl Policy {
    /// Returns the lowest replica count that the policy allows at `now`. `removed` lists the time and the size of each
    /// earlier removal. A removal that is exactly one period old still counts against the limit, because the
    /// autoscaler's sync may come slightly before the period ends.
    fn leaves(&self, pods: u64, removed: &[(u64, u64)], now: u64) -> u64 {
        let recent = removed.iter().filter(|(at, _)| now - at <= self.period);
        self.keeps(pods + recent.map(|(_, count)| count).sum::<u64>())
    }

    /// Returns the lowest replica count that the policy allows within one period, starting from `pods`. Like the
    /// autoscaler, this computes in floating point and truncates. Removing 80% of five pods therefore leaves 0.999…
    /// pods, which becomes 0.
    fn keeps(&self, pods: u64) -> u64 {
        match self.is_percent {
            true => (pods as f64 * (1.0 - self.value as f64 / 100.0)) as u64,
            false => pods.saturating_sub(self.value),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn seconds(seconds: u64) -> Duration {
        Duration::from_secs(seconds)
    }

    #[test]
    fn policies_set_how_long_it_takes_after_the_window() {
        let tenth = json!({"type": "Percent", "value": 10, "periodSeconds": 60});
        let two = json!({"type": "Pods", "value": 2, "periodSeconds": 30});
        for (rules, pods, removing) in [
            (json!(null), 20, 15),
            (json!({"policies": []}), 2, 0),
            // One pod per minute, plus one sync period between removals.
            (json!({"policies": [tenth]}), 4, 75 + 15),
            (json!({"policies": [two]}), 6, 45 + 15),
            (json!({"policies": [tenth, two]}), 6, 45 + 15),
            (json!({"policies": [tenth, two], "selectPolicy": "Min"}), 4, 75 + 15),
        ] {
            let expected = seconds(300 + removing) + MAX_METRICS_DELAY;
            assert_eq!(ScaleDown::from_rules(&rules).takes_at_most(pods, 2), expected, "{rules} {pods}");
        }
    }

    #[test]
    fn removes_no_more_pods_in_a_period_than_its_policies_allow() {
        let tenth = json!({"type": "Percent", "value": 10, "periodSeconds": 60});
        let two = json!({"type": "Pods", "value": 2, "periodSeconds": 60});
        let slow = json!({"policies": [tenth]});
        let either = json!({"policies": [tenth, two]});
        let both = json!({"policies": [tenth, two], "selectPolicy": "Min"});
        let at_once = json!({"policies": [tenth], "stabilizationWindowSeconds": 0});
        for (rules, replica_history, expected) in [
            (&slow, &[(0, 6), (300, 5), (360, 4), (415, 3)][..], None),
            (&slow, &[(0, 6), (300, 2)], Some((2, 5))),
            (&slow, &[(0, 6), (300, 5), (315, 4)], Some((4, 5))),
            (&either, &[(0, 6), (300, 4)], None),
            (&both, &[(0, 6), (300, 4)], Some((4, 5))),
            // The period may have begun with fewer pods, before the load.
            (&at_once, &[(0, 6), (30, 3)], None),
        ] {
            let replica_history: Vec<(Duration, u32)> =
                replica_history.iter().map(|(at, pods)| (seconds(*at), *pods)).collect();
            let judged =
                ScaleDown::from_rules(rules).judge(&replica_history, 2, replica_history[replica_history.len() - 1].0);
            assert_eq!(
                judged,
                expected.map(|(pods, allowed)| ScaledDown::TooFast { pods, allowed }),
                "{replica_history:?}"
            );
        }
    }

    #[test]
    fn scales_down_to_the_minimum_after_the_window() {
        let by_default = json!(null);
        let at_once = json!({"stabilizationWindowSeconds": 0});
        let never = json!({"selectPolicy": "Disabled"});
        for (rules, replica_history, now, expected) in [
            (&by_default, &[(0, 6)][..], 300, None),
            (&by_default, &[(0, 6), (290, 2)], 290, Some(ScaledDown::ToMinimum(seconds(290)))),
            (&by_default, &[(0, 6), (290, 4)], 300, None),
            (&by_default, &[(0, 6), (290, 4)], 406, Some(ScaledDown::TooLate(4, seconds(406)))),
            (&by_default, &[(0, 6)], 406, Some(ScaledDown::TooLate(6, seconds(406)))),
            (&by_default, &[(0, 6), (60, 5)], 60, Some(ScaledDown::TooSoon(seconds(60)))),
            (&by_default, &[(0, 6), (290, 1)], 290, Some(ScaledDown::BelowMinimum(1))),
            // The autoscaler had not yet seen that the load was over.
            (&by_default, &[(0, 4), (20, 6), (290, 2)], 290, Some(ScaledDown::ToMinimum(seconds(270)))),
            (&by_default, &[(0, 4), (40, 6), (290, 2)], 290, Some(ScaledDown::TooSoon(seconds(250)))),
            (&at_once, &[(0, 6), (5, 2)], 5, Some(ScaledDown::ToMinimum(seconds(5)))),
            (&never, &[(0, 6)], 300, None),
            (&never, &[(0, 6)], 391, Some(ScaledDown::NotAtAll)),
            (&never, &[(0, 6), (350, 5)], 350, Some(ScaledDown::TooSoon(seconds(350)))),
        ] {
            let replica_history: Vec<(Duration, u32)> =
                replica_history.iter().map(|(at, pods)| (seconds(*at), *pods)).collect();
            assert_eq!(
                ScaleDown::from_rules(rules).judge(&replica_history, 2, seconds(now)),
                expected,
                "{rules} {replica_history:?} {now}"
            );
        }
    }
}
