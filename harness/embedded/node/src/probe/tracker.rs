//! Applies a probe's success and failure thresholds to its outcomes.

use super::attempt::Outcome;
use embedded_apimachinery::object::int_at;
use serde_json::Value;

/// The kind of a probe, named as in events: `Readiness probe failed: ...`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::Display)]
pub enum Kind {
    Startup,
    Readiness,
    Liveness,
}

/// The new state of a probe, after enough equal outcomes in a row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Changed {
    Passing,
    Failing,
}

/// Counts consecutive equal outcomes of a probe. A liveness probe starts as passing, a readiness probe as failing, and
/// a startup probe as neither.
#[derive(Clone, Debug)]
pub struct Tracker {
    success_threshold: i64,
    failure_threshold: i64,
    state: Option<Changed>,
    /// The newest outcome and how often it came in a row.
    run: Option<(Changed, i64)>,
}

impl Tracker {
    /// Thresholds that `probe` does not set get Kubernetes' defaults.
    pub fn new(kind: Kind, probe: &Value) -> Self {
        let threshold = |pointer, default| int_at(probe, pointer).filter(|n| *n > 0).unwrap_or(default);
        let state = match kind {
            Kind::Startup => None,
            Kind::Readiness => Some(Changed::Failing),
            Kind::Liveness => Some(Changed::Passing),
        };
        Self {
            success_threshold: threshold("/successThreshold", 1),
            failure_threshold: threshold("/failureThreshold", 3),
            state,
            run: None,
        }
    }

    /// Whether any outcome was taken into account yet.
    pub fn has_counted(&self) -> bool {
        self.run.is_some()
    }

    /// Records an outcome, and returns the probe's new state if it has changed. An `Errored` outcome is ignored.
    pub fn record(&mut self, outcome: &Outcome) -> Option<Changed> {
        let (result, threshold) = match outcome {
            Outcome::Success | Outcome::Warning(_) => (Changed::Passing, self.success_threshold),
            Outcome::Failure(_) => (Changed::Failing, self.failure_threshold),
            Outcome::Errored(_) => return None,
        };
        let count = match self.run {
            Some((last, count)) if last == result => count + 1,
            _ => 1,
        };
        self.run = Some((result, count));
        if count < threshold || self.state == Some(result) {
            return None;
        }
        self.state = Some(result);
        Some(result)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    /// In `outcomes`, `+` is a success, `-` a failure and `?` an error. The result has a letter for each outcome: `P`
    /// or `F` if the state changes to passing or failing, and `.` if it stays the same.
    fn verdicts(kind: Kind, probe: Value, outcomes: &str) -> String {
        let mut tracker = Tracker::new(kind, &probe);
        let outcome = |c| match c {
            '+' => Outcome::Success,
            '-' => Outcome::Failure(String::new()),
            _ => Outcome::Errored(String::new()),
        };
        let letter = |changed| match changed {
            Some(Changed::Passing) => 'P',
            Some(Changed::Failing) => 'F',
            None => '.',
        };
        outcomes.chars().map(|c| letter(tracker.record(&outcome(c)))).collect()
    }

    #[test]
    fn verdicts_change_at_thresholds() {
        for (kind, probe, outcomes, expected) in [
            (Kind::Readiness, json!({}), "-+-+---+", ".P....FP"),
            (Kind::Readiness, json!({"failureThreshold": 1}), "-+-", ".PF"),
            (Kind::Readiness, json!({"successThreshold": 2}), "+-++", "...P"),
            (Kind::Liveness, json!({}), "++--+---", ".......F"),
            (Kind::Startup, json!({"failureThreshold": 2}), "-+", ".P"),
            (Kind::Startup, json!({"failureThreshold": 2}), "--", ".F"),
            // An attempt that could not be made does not count.
            (Kind::Liveness, json!({"failureThreshold": 2}), "-?-", "..F"),
        ] {
            assert_eq!(verdicts(kind, probe.clone(), outcomes), expected, "{kind} {probe} {outcomes}");
        }
    }
}
