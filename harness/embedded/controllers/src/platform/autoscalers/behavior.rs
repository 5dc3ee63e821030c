//! An autoscaler's stabilization windows and rate limits: `spec.behavior`, with Kubernetes' defaults.
//!
//! Rules: kubernetes.io/docs/tasks/run-application/horizontal-pod-autoscale, "Configurable scaling behavior".

use chrono::{DateTime, TimeDelta, Utc};
use embedded_apimachinery::object::{int_at, list_at, str_at};
use serde_json::{Value, json};

/// No window is longer than this.
const LONGEST_WINDOW: TimeDelta = TimeDelta::hours(1);

/// `--horizontal-pod-autoscaler-downscale-stabilization`, in seconds.
const STABILIZATION_DOWN: i64 = 300;

/// An autoscaler's recent recommendations and scaling events.
#[derive(Debug, Default)]
pub struct History {
    recommendations: Vec<(DateTime<Utc>, i64)>,
    /// Replica deltas; negative for scale-downs.
    changes: Vec<(DateTime<Utc>, i64)>,
}

/// A target's new replica count, with the reasons and messages of the `AbleToScale` and `ScalingLimited` conditions
/// that explain any difference from the recommendation.
#[derive(Debug, PartialEq)]
pub struct Decision {
    pub replicas: i64,
    pub able: (&'static str, &'static str),
    /// Whether a bound or rate limit applied.
    pub is_limited: bool,
    pub limit: (&'static str, &'static str),
}

impl History {
    /// Remembers a change of a target's replicas.
    pub fn scaled(&mut self, by: i64, now: DateTime<Utc>) {
        self.changes.push((now, by));
    }

    /// Applies stabilization and limits to the recommended replica count `wanted`.
    pub fn decide(&mut self, spec: &Value, replicas: i64, wanted: i64, now: DateTime<Utc>) -> Decision {
        let recent = |at: &DateTime<Utc>| now - *at < LONGEST_WINDOW;
        self.recommendations.retain(|(at, _)| recent(at));
        self.changes.retain(|(at, _)| recent(at));
        if self.recommendations.is_empty() {
            // The current replica count is the initial recommendation.
            self.recommendations.push((now, replicas));
        }
        let (stable, able) = self.stabilized(spec, replicas, wanted, now);
        self.recommendations.push((now, wanted));
        let (replicas, limit) = self.limited(spec, replicas, stable, now);
        let within = ("DesiredWithinRange", "the desired count is within the acceptable range");
        Decision { replicas, able, is_limited: limit.is_some(), limit: limit.unwrap_or(within) }
    }

    /// Uses the lowest recent recommendation when scaling up, and the highest when scaling down.
    fn stabilized(
        &self,
        spec: &Value,
        replicas: i64,
        wanted: i64,
        now: DateTime<Utc>,
    ) -> (i64, (&'static str, &'static str)) {
        let window = |direction: &str, default: i64| {
            let seconds = int_at(spec, &format!("/behavior/{direction}/stabilizationWindowSeconds"));
            TimeDelta::seconds(seconds.unwrap_or(default))
        };
        let since = |window: TimeDelta| {
            let recent = self.recommendations.iter().filter(move |(at, _)| now - *at < window);
            recent.map(|(_, wanted)| *wanted)
        };
        let lowest = since(window("scaleUp", 0)).chain([wanted]).min().unwrap_or(wanted);
        let highest = since(window("scaleDown", STABILIZATION_DOWN)).chain([wanted]).max().unwrap_or(wanted);
        let stable = replicas.max(lowest).min(highest);
        let able = match stable {
            _ if stable == wanted => ("ReadyForNewScale", "recommended size matches current size"),
            _ if wanted > replicas => (
                "ScaleUpStabilized",
                "recent recommendations were lower than current one, applying the lowest recent recommendation",
            ),
            _ => (
                "ScaleDownStabilized",
                "recent recommendations were higher than current one, applying the highest recent recommendation",
            ),
        };
        (stable, able)
    }

    /// Applies the replica bounds and rate limits. Also returns the reason if one took effect.
    fn limited(
        &self,
        spec: &Value,
        replicas: i64,
        wanted: i64,
        now: DateTime<Utc>,
    ) -> (i64, Option<(&'static str, &'static str)>) {
        let (least, most) =
            (int_at(spec, "/minReplicas").unwrap_or(1), int_at(spec, "/maxReplicas").unwrap_or(i64::MAX));
        if wanted > replicas {
            let fastest = self.reach(&spec["behavior"]["scaleUp"], replicas, now, 1).max(replicas);
            return match wanted {
                _ if wanted > most && most <= fastest => (most, Some(TOO_MANY)),
                _ if wanted > fastest => (fastest, Some(TOO_FAST_UP)),
                _ => (wanted, None),
            };
        }
        if wanted < replicas {
            let fastest = self.reach(&spec["behavior"]["scaleDown"], replicas, now, -1).min(replicas);
            return match wanted {
                _ if wanted < least && least >= fastest => (least, Some(TOO_FEW)),
                _ if wanted < fastest => (fastest, Some(TOO_FAST_DOWN)),
                _ => (wanted, None),
            };
        }
        (wanted, None)
    }

    /// The replicas that the policies of a direction allow at the most: `sign` is 1 for up and -1 for down.
    fn reach(&self, rules: &Value, replicas: i64, now: DateTime<Utc>, sign: i64) -> i64 {
        let select = rules["selectPolicy"].as_str().unwrap_or("Max");
        if select == "Disabled" {
            return replicas;
        }
        let default = match sign {
            1 => {
                json!([{"type": "Pods", "value": 4, "periodSeconds": 15}, {"type": "Percent", "value": 100, "periodSeconds": 15}])
            }
            _ => json!([{"type": "Percent", "value": 100, "periodSeconds": 15}]),
        };
        let policies = Some(list_at(rules, "/policies")).filter(|policies| !policies.is_empty());
        let policies = policies.or(default.as_array().map(Vec::as_slice)).unwrap_or_default();
        let allowed = policies.iter().map(|policy| {
            let period = TimeDelta::seconds(int_at(policy, "/periodSeconds").unwrap_or(15));
            let changed: i64 = self.changes.iter().filter(|(at, _)| now - *at < period).map(|(_, by)| *by).sum();
            let (start, value) = (replicas - changed, int_at(policy, "/value").unwrap_or_default());
            match str_at(policy, "/type") {
                "Pods" => start + sign * value,
                // Rounded so that a scale-up may always add one pod; a scale-down truncates the remaining count.
                _ if sign == 1 => (start * (100 + value) + 99) / 100,
                _ => start * (100 - value) / 100,
            }
        });
        let farthest = (select == "Max") == (sign == 1);
        let found = if farthest { allowed.max() } else { allowed.min() };
        found.unwrap_or(replicas)
    }
}

const TOO_MANY: (&str, &str) = ("TooManyReplicas", "the desired replica count is more than the maximum replica count");
const TOO_FEW: (&str, &str) = ("TooFewReplicas", "the desired replica count is less than the minimum replica count");
const TOO_FAST_UP: (&str, &str) =
    ("ScaleUpLimit", "the desired replica count is increasing faster than the maximum scale rate");
const TOO_FAST_DOWN: (&str, &str) =
    ("ScaleDownLimit", "the desired replica count is decreasing faster than the maximum scale rate");

#[cfg(test)]
mod tests {
    use super::*;
    use embedded_apimachinery::timestamp;

    /// The replica counts of a target that starts at 2 and gets one recommendation every 15 s.
    fn course(behavior: Value, recommendations: &[i64]) -> Vec<i64> {
        let spec = json!({"minReplicas": 2, "maxReplicas": 20, "behavior": behavior});
        let (mut history, mut replicas) = (History::default(), 2);
        let start = timestamp::parse("2030-01-01T00:00:00Z").unwrap();
        let step = |(n, wanted): (usize, &i64)| {
            let now = timestamp::later(start, n as i64 * 15);
            let decided = history.decide(&spec, replicas, *wanted, now).replicas;
            if decided != replicas {
                history.scaled(decided - replicas, now);
            }
            replicas = decided;
            decided
        };
        recommendations.iter().enumerate().map(step).collect()
    }

    #[test]
    fn by_default_it_doubles_or_adds_four_pods_in_15_s_and_waits_5_min_before_it_goes_down() {
        assert_eq!(course(Value::Null, &[30, 30, 30, 30]), [6, 12, 20, 20]);
        let mut recommendations = vec![6];
        recommendations.extend([1; 22]);
        let course = course(Value::Null, &recommendations);
        assert_eq!((course[19], course[20]), (6, 2), "{course:?}");
    }

    #[test]
    fn custom_policies_set_the_scaling_rate() {
        let percent = |value: i64, period: i64| json!([{"type": "Percent", "value": value, "periodSeconds": period}]);
        let down = json!({"stabilizationWindowSeconds": 0, "policies": percent(10, 60)});
        let behavior = json!({"scaleUp": {"policies": percent(100, 15)}, "scaleDown": down});
        assert_eq!(course(behavior.clone(), &[9, 9, 9]), [4, 8, 9]);
        assert_eq!(course(behavior, &[9, 9, 9, 9, 9, 9, 9, 1, 1, 1, 1, 1])[6..], [9, 8, 8, 8, 8, 7]);
        assert_eq!(course(json!({"scaleUp": {"selectPolicy": "Disabled"}}), &[9]), [2]);
    }

    #[test]
    fn stabilization_window_ignores_brief_spikes() {
        let behavior = json!({"scaleUp": {"stabilizationWindowSeconds": 30}});
        assert_eq!(course(behavior, &[6, 2, 6, 6, 6]), [2, 2, 2, 6, 6]);
    }
}
