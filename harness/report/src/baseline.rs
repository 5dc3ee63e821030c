//! Text for the comparison of a run with its baseline.

use crate::text::metric;
use crate::text::metric::quantity;
use gauntlet_core::Unit;
use gauntlet_core::baseline::{Change, Comparison, MetricComparison, Sample};
use gauntlet_core::words::number;

/// `1 regressed, 8 steady, 2 too few repetitions; against baseline.jsonl, significance level 5 %`.
pub fn headline(comparison: &Comparison) -> String {
    let all = [Change::Regressed, Change::Steady, Change::TooFew, Change::NotMeasured, Change::New];
    let count = |change| Some(comparison.count(change)).filter(|n| *n > 0 || change == Change::Regressed);
    let counts: Vec<String> =
        all.into_iter().filter_map(|change| Some(format!("{} {}", count(change)?, word(change)))).collect();
    format!(
        "{}; against {}, significance level {} %",
        counts.join(", "),
        comparison.baseline,
        number(comparison.level * 100.0)
    )
}

/// The label of a change.
pub fn word(change: Change) -> &'static str {
    match change {
        Change::Regressed => "regressed",
        Change::Steady => "steady",
        Change::TooFew => "too few repetitions",
        Change::NotMeasured => "not measured",
        Change::New => "not in the baseline",
    }
}

/// `19.1 s (18.2 to 20.4, 5 values)`.
pub fn sample(sample: &Sample, unit: Unit) -> String {
    match sample.count {
        0 => "–".to_owned(),
        1 => format!("{} (1 value)", quantity(sample.median, unit)),
        n => {
            let [median, least, most] = [sample.median, sample.least, sample.most].map(|value| quantity(value, unit));
            // The range repeats the unit only where it differs.
            let symbol = median.split_once(' ').map_or("", |(_, symbol)| symbol);
            let [least, most] = [&least, &most].map(|it| it.strip_suffix(&format!(" {symbol}")).unwrap_or(it));
            format!("{median} ({least} to {most}, {n} values)")
        }
    }
}

/// The ratio of the new median to the old one, with the p-value.
pub fn ratio(compared: &MetricComparison) -> String {
    let change = match (compared.before.count, compared.now.count) {
        (1.., 1..) if compared.before.median > 0.0 => {
            format!("{} times", number((compared.now.median / compared.before.median * 100.0).round() / 100.0))
        }
        _ => String::new(),
    };
    let chance = compared.probability.map_or(String::new(), |p| format!("p = {}", probability(p)));
    let needed = compared.needed.map_or(String::new(), |n| format!("{n} repetitions needed"));
    [change, chance, needed].into_iter().filter(|part| !part.is_empty()).collect::<Vec<String>>().join(", ")
}

fn probability(p: f64) -> String {
    if p < 0.0005 { format!("{p:.0e}") } else { number(p) }
}

/// The metric's name.
pub fn name(compared: &MetricComparison) -> String {
    metric::name(&compared.metric, compared.subject.as_ref())
}

/// One metric in a sentence.
pub fn sentence(compared: &MetricComparison) -> String {
    let unit = compared.unit;
    format!(
        "{} of {} {}: {}, was {}; {}",
        name(compared),
        compared.scenario,
        word(compared.change),
        sample(&compared.now, unit),
        sample(&compared.before, unit),
        ratio(compared)
    )
}

/// Terminal output: one sentence per regression, or per metric with `all`.
pub fn render(comparison: &Comparison, all: bool) -> String {
    let shown = comparison.metrics.iter().filter(|metric| all || metric.change == Change::Regressed);
    let lines: String = shown.map(|metric| format!("  {}\n", sentence(metric))).collect();
    format!("baseline: {}\n{lines}", headline(comparison))
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use gauntlet_core::Unit;
    use gauntlet_core::check::MetricId;

    pub(crate) fn comparison(fails: bool) -> Comparison {
        let sample = |count, median: f64| Sample { count, median, least: median - 1.0, most: median + 1.0 };
        let metric = |id: &str, change, now| MetricComparison {
            scenario: "a.passed".into(),
            metric: MetricId::new(id),
            subject: None,
            unit: Unit::Seconds,
            change,
            before: sample(20, 9.5),
            now,
            probability: Some(0.000_019),
            needed: (change == Change::TooFew).then_some(3),
        };
        Comparison {
            baseline: "baseline.jsonl".into(),
            level: 0.05,
            fails,
            metrics: vec![
                metric("failover-time", Change::Regressed, sample(5, 19.1)),
                metric("rejoin-time", Change::TooFew, sample(1, 9.6)),
            ],
        }
    }

    #[test]
    fn a_regression_is_reported_with_its_statistics() {
        let text = render(&comparison(false), false);
        let expected = "baseline: 1 regressed, 1 too few repetitions; \
                        against baseline.jsonl, significance level 5 %\n  failover time of a.passed regressed: \
                        19.1 s (18.1 to 20.1, 5 values), was 9.5 s (8.5 to 10.5, 20 values); 2.01 times, p = 2e-5\n";
        assert_eq!(text, expected);
    }

    #[test]
    fn too_few_repetitions_reports_the_number_needed() {
        let text = render(&comparison(false), true);
        assert!(text.contains("rejoin time of a.passed too few repetitions: 9.6 s (1 value)"), "{text}");
        assert!(text.contains("3 repetitions needed"), "{text}");
    }
}
