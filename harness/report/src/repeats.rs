//! Repeated scenarios: the pass rate with its confidence interval, and the individual repetitions if they differ.

use crate::lists::grouped;
use crate::model::{RunModel, ScenarioOutcome};
use crate::text;
use crate::text::metric;
use crate::times::duration;
use gauntlet_findings::words::number;
use gauntlet_recording::{Check, Metric, Verdict};

/// All repetitions of one scenario.
#[derive(Debug, Clone, PartialEq)]
pub struct Repeated {
    pub scenario: String,
    pub passed: u32,
    /// Number of repetitions that were not skipped.
    pub judged: u32,
    /// The names of the metrics, in the order of the values in [`Repetition::metrics`].
    pub metrics: Vec<String>,
    pub repetitions: Vec<Repetition>,
    /// Whether the repetitions differ in their verdict, its reasons or their failed checks.
    pub differs: bool,
}

#[derive(Debug, Clone, PartialEq)]
pub struct Repetition {
    /// The scenario's name in the run.
    pub name: String,
    pub verdict: &'static str,
    pub took: String,
    /// The value of each metric; empty if it was not measured.
    pub metrics: Vec<String>,
    /// The failed checks, or why the repetition was skipped or inconclusive.
    pub found: Vec<String>,
}

impl Repeated {
    /// The pass rate as text, such as `8 of 10 passed: 80 %, between 49 and 94 % at 95 % confidence`.
    pub fn rate(&self) -> String {
        if self.judged == 0 {
            return "no repetition passed or failed".to_owned();
        }
        let percent = |share: f64| number((share * 100.0).round());
        let (low, high) = wilson(self.passed, self.judged);
        let rate = f64::from(self.passed) / f64::from(self.judged);
        format!(
            "{} of {} passed: {} %, between {} and {} % at 95 % confidence",
            self.passed,
            self.judged,
            percent(rate),
            percent(low),
            percent(high)
        )
    }
}

/// The Wilson score interval of the pass rate at 95 % confidence (Wilson 1927). Unlike the normal approximation, it
/// works for rates of 0 or 100 % and for few repetitions.
pub fn wilson(passed: u32, total: u32) -> (f64, f64) {
    const Z: f64 = 1.959_964;
    if total == 0 {
        return (0.0, 1.0);
    }
    let n = f64::from(total);
    let share = f64::from(passed) / f64::from(total);
    let denominator = 1.0 + Z * Z / n;
    let centre = (share + Z * Z / (2.0 * n)) / denominator;
    let half_width = Z / denominator * (share * (1.0 - share) / n + Z * Z / (4.0 * n * n)).sqrt();
    ((centre - half_width).max(0.0), (centre + half_width).min(1.0))
}

/// The scenarios that ran more than once, in the order of their first repetition. The shards of a search do not count
/// as repetitions, since each injects different faults.
pub fn from_run(run: &RunModel) -> Vec<Repeated> {
    let outcomes = run.outcomes.iter().filter(|outcome| outcome.observations.searched.is_none());
    grouped(outcomes.map(|outcome| (outcome.scenario.split('#').next().unwrap_or_default(), outcome)))
        .into_iter()
        .filter(|(_, repetitions)| repetitions.len() > 1)
        .map(|(name, repetitions)| repeated(name, &repetitions))
        .collect()
}

fn repeated(name: &str, outcomes: &[&ScenarioOutcome]) -> Repeated {
    let all =
        outcomes.iter().flat_map(|outcome| &outcome.metrics).map(|metric| ((&metric.id, &metric.subject), metric));
    let metrics: Vec<&Metric> = grouped(all).into_iter().map(|(_, measurements)| measurements[0]).collect();
    let count = |wanted: fn(&Verdict) -> bool| outcomes.iter().filter(|outcome| wanted(&outcome.verdict)).count();
    let to_u32 = |n: usize| u32::try_from(n).unwrap_or(u32::MAX);
    Repeated {
        scenario: name.to_owned(),
        passed: to_u32(count(|verdict| matches!(verdict, Verdict::Passed(_)))),
        judged: to_u32(count(|verdict| !matches!(verdict, Verdict::Skipped { .. }))),
        repetitions: outcomes.iter().map(|outcome| repetition(outcome, &metrics)).collect(),
        metrics: metrics.into_iter().map(metric::title).collect(),
        differs: outcomes.windows(2).any(|pair| !ended_alike(pair[0], pair[1])),
    }
}

fn ended_alike(one: &ScenarioOutcome, other: &ScenarioOutcome) -> bool {
    match (&one.verdict, &other.verdict) {
        (Verdict::Passed(_), Verdict::Passed(_)) => true,
        _ => one.verdict == other.verdict && failed_checks(one) == failed_checks(other),
    }
}

fn failed_checks(outcome: &ScenarioOutcome) -> Vec<&Check> {
    outcome.observations.checks.iter().filter(|result| result.is_failed()).map(|result| &result.check).collect()
}

fn is_same(one: &Metric, other: &Metric) -> bool {
    (&one.id, &one.subject) == (&other.id, &other.subject)
}

fn repetition(outcome: &ScenarioOutcome, metrics: &[&Metric]) -> Repetition {
    let measured = |wanted: &&Metric| {
        let metric = outcome.metrics.iter().find(|metric| is_same(metric, wanted));
        metric.map_or(String::new(), metric::value)
    };
    let found = match &outcome.verdict {
        Verdict::Passed(_) => vec![],
        Verdict::Failed => failed_checks(outcome).into_iter().map(Check::title).collect(),
        other => text::verdict::reasons(other, &outcome.observations),
    };
    Repetition {
        name: outcome.scenario.clone(),
        verdict: outcome.verdict.word(),
        took: duration(outcome.took_ms),
        metrics: metrics.iter().map(measured).collect(),
        found,
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use crate::model::tests::{finished, header, judged, model};
    use gauntlet_findings::Outcome;
    use gauntlet_recording::verdict::SkipReason;

    /// Three repetitions of which the second failed, and a scenario that ran once.
    pub(crate) fn repetitions() -> RunModel {
        let events = [
            header(&["a", "b", "a#2", "a#3"]),
            judged("a", Outcome::Passed),
            judged("b", Outcome::Passed),
            judged("a#2", Outcome::Failed),
            judged("a#3", Outcome::Passed),
        ];
        model(events)
    }

    #[test]
    fn the_interval_is_wilsons() {
        // The expected values are from published tables, to three decimals.
        for (passed, of, low, high) in [
            (0, 10, 0.0, 0.278),
            (1, 10, 0.018, 0.404),
            (8, 10, 0.490, 0.943),
            (10, 10, 0.722, 1.0),
            (95, 100, 0.888, 0.978),
            (0, 0, 0.0, 1.0),
        ] {
            let interval = wilson(passed, of);
            let near = |a: f64, b: f64| (a - b).abs() < 0.001;
            assert!(near(interval.0, low) && near(interval.1, high), "{passed} of {of}: {interval:?}");
        }
    }

    #[test]
    fn repetitions_of_one_scenario_are_counted_together() {
        let all = from_run(&repetitions());
        assert_eq!(all.len(), 1, "what ran once has no rate");
        assert_eq!(all[0].rate(), "2 of 3 passed: 67 %, between 21 and 94 % at 95 % confidence");
        assert!(all[0].differs);
        let verdicts: Vec<&str> = all[0].repetitions.iter().map(|repetition| repetition.verdict).collect();
        assert_eq!(verdicts, ["passed", "failed", "passed"]);
        assert_eq!(all[0].repetitions[1].found, ["a replica takes over from the lost primary"]);
        assert_eq!(
            (all[0].metrics.as_slice(), all[0].repetitions[0].metrics.as_slice()),
            (&["failover time".to_owned()][..], &["9.1 s".to_owned()][..])
        );
    }

    #[test]
    fn skipped_repetitions_are_not_counted() {
        let skipped = || Verdict::Skipped { reason: SkipReason::Stopped };
        let none = gauntlet_recording::Observations::default;
        let events = [header(&["a", "a#2"]), finished("a", skipped(), none()), finished("a#2", skipped(), none())];
        let all = from_run(&model(events));
        assert_eq!(all[0].rate(), "no repetition passed or failed");
        assert!(!all[0].differs);
    }

    #[test]
    fn the_shards_of_a_search_have_no_pass_rate() {
        assert_eq!(from_run(&crate::model::tests::searches_with_one_finding()), []);
    }
}
