//! Compares new measurements with those of earlier runs.

use super::measurement::{Kind, Measurement, MetricKey};
use super::rank;
use crate::check::{MetricId, Subject, Unit};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// A time is worse when it is longer by both this factor and this many seconds: a value that is polled twice a second
/// is no more precise than that.
const RELEVANT_RATIO: f64 = 1.25;
const RELEVANT_SECONDS: f64 = 0.5;

/// A loss is worse when its mean rises by this much: in percent of acknowledged operations, or as a count.
const RELEVANT_PERCENT: f64 = 0.05;
const RELEVANT_COUNT: f64 = 1.0;

/// The most repetitions that are ever recommended.
const MOST_REPEATS: usize = 100;

/// How one metric changed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Change {
    /// Worse than noise explains, by enough to matter.
    Regressed,
    /// No change beyond noise, or one too small to matter.
    Steady,
    /// Too few values to show a regression, however large.
    TooFew,
    /// In the baseline, but not measured.
    NotMeasured,
    /// Measured, but not in the baseline.
    New,
}

/// A summary of a metric's old or new values.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Sample {
    pub count: u32,
    pub median: f64,
    pub least: f64,
    pub most: f64,
}

impl Sample {
    pub fn from_values(values: &[f64]) -> Self {
        let mut values = values.to_vec();
        values.sort_by(f64::total_cmp);
        let Some(least) = values.first() else { return Self::default() };
        let Some(most) = values.last() else { return Self::default() };
        Self {
            count: u32::try_from(values.len()).unwrap_or(u32::MAX),
            median: median(&values),
            least: *least,
            most: *most,
        }
    }
}

/// One metric's old and new values, compared.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct MetricComparison {
    pub scenario: String,
    pub metric: MetricId,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subject: Option<Subject>,
    pub unit: Unit,
    pub change: Change,
    pub before: Sample,
    pub now: Sample,
    /// The p-value: the probability of values this large by chance alone, before correcting for multiple metrics.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub probability: Option<f64>,
    /// How many repetitions could show a regression, if there were too few.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub needed: Option<u32>,
}

/// The comparison of a run with a baseline.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Comparison {
    /// The file of the baseline.
    pub baseline: String,
    /// The significance level: the probability of any false alarm on an unchanged system.
    pub level: f64,
    /// Whether a regression fails the run.
    pub fails: bool,
    /// Regressions first.
    pub metrics: Vec<MetricComparison>,
}

impl Comparison {
    pub fn regressed(&self) -> impl Iterator<Item = &MetricComparison> {
        self.metrics.iter().filter(|metric| metric.change == Change::Regressed)
    }

    pub fn count(&self, change: Change) -> usize {
        self.metrics.iter().filter(|metric| metric.change == change).count()
    }

    /// Whether this comparison fails the run.
    pub fn has_failed(&self) -> bool {
        self.fails && self.regressed().next().is_some()
    }
}

/// The measurements and settings that a run is compared with.
#[derive(Debug, Clone, PartialEq)]
pub struct Baseline {
    /// The file that it comes from.
    pub file: String,
    pub measurements: Vec<Measurement>,
    pub level: f64,
    pub fails: bool,
}

impl Baseline {
    /// Compares `new` with the baseline, leaving out any baseline measurements from the same runs.
    pub fn against(&self, new: &[Measurement]) -> Comparison {
        let runs: BTreeSet<&str> = new.iter().map(|measurement| measurement.run.as_str()).collect();
        let others = self.measurements.iter().filter(|kept| !runs.contains(kept.run.as_str()));
        let old: Vec<Measurement> = others.cloned().collect();
        Comparison {
            baseline: self.file.clone(),
            level: self.level,
            fails: self.fails,
            metrics: compare(&old, new, self.level),
        }
    }
}

/// The old and new values of one metric.
struct Pair<'a> {
    key: &'a MetricKey,
    old: Vec<f64>,
    new: Vec<f64>,
}

impl Pair<'_> {
    /// Whether the metric could raise an alarm at all. If all values are equal (nothing was ever lost, say) it cannot,
    /// so it does not count as a test in Holm's procedure.
    fn is_testable(&self) -> bool {
        let mut all = self.old.iter().chain(&self.new);
        let differ = all.next().is_some_and(|first| all.any(|other| other.total_cmp(first).is_ne()));
        differ && !self.old.is_empty() && !self.new.is_empty()
    }
}

/// Compares `new` with `old`. `level` is the probability of any false alarm over all metrics together.
/// Scenarios that were not run are left out.
pub fn compare(old: &[Measurement], new: &[Measurement], level: f64) -> Vec<MetricComparison> {
    let before = by_key(old);
    let now = by_key(new);
    let ran: BTreeSet<(&str, &str, &str, &str)> = now.keys().map(scenario_key).collect();
    let keys: BTreeSet<&MetricKey> =
        before.keys().filter(|key| ran.contains(&scenario_key(key))).chain(now.keys()).collect();
    let values = |of: &BTreeMap<MetricKey, Vec<f64>>, key| of.get(key).cloned().unwrap_or_default();
    let pairs = keys.into_iter().map(|key| Pair { key, old: values(&before, key), new: values(&now, key) });
    let pairs: Vec<Pair<'_>> = pairs.collect();
    let mut compared = judge(&pairs, level);
    compared.sort_by_key(|metric| metric.change as u8);
    compared
}

fn scenario_key(key: &MetricKey) -> (&str, &str, &str, &str) {
    (&key.system, &key.overlay, &key.provider, &key.scenario)
}

fn by_key(measurements: &[Measurement]) -> BTreeMap<MetricKey, Vec<f64>> {
    let mut keys: BTreeMap<MetricKey, Vec<f64>> = BTreeMap::new();
    for one in measurements {
        keys.entry(one.key()).or_default().push(one.value);
    }
    keys
}

fn judge(pairs: &[Pair<'_>], level: f64) -> Vec<MetricComparison> {
    let probabilities: Vec<f64> = pairs.iter().map(|pair| rank::p_value(&pair.old, &pair.new)).collect();
    let tested = pairs.iter().filter(|pair| pair.is_testable()).count();
    let significant = holm(&probabilities, tested, level);
    // The strictest level is what the first alarm has to pass.
    let strictest = level / tested.max(1) as f64;
    let compared = |(pair, (probability, significant)): (&Pair<'_>, (f64, bool))| {
        let measured = !pair.old.is_empty() && !pair.new.is_empty();
        let change = match (pair.old.is_empty(), pair.new.is_empty()) {
            (true, _) => Change::New,
            (_, true) => Change::NotMeasured,
            _ if significant && is_relevant(pair) => Change::Regressed,
            _ if pair.is_testable()
                && !significant
                && rank::minimum_p_value(pair.old.len(), pair.new.len()) > strictest =>
            {
                Change::TooFew
            }
            _ => Change::Steady,
        };
        MetricComparison {
            scenario: pair.key.scenario.clone(),
            metric: pair.key.metric.clone(),
            subject: pair.key.subject.clone(),
            unit: pair.key.unit,
            change,
            before: Sample::from_values(&pair.old),
            now: Sample::from_values(&pair.new),
            probability: measured.then_some(probability),
            needed: (change == Change::TooFew).then(|| repeats_needed(pair.old.len(), strictest)).flatten(),
        }
    };
    pairs.iter().zip(probabilities.iter().copied().zip(significant)).map(compared).collect()
}

/// Holm's procedure: the smallest probability is compared with the level divided by the number of tests, the next with
/// the level divided by one fewer, until one is too large. Returns which are significant.
fn holm(probabilities: &[f64], tests: usize, level: f64) -> Vec<bool> {
    let mut order: Vec<usize> = (0..probabilities.len()).collect();
    order.sort_by(|a, b| probabilities[*a].total_cmp(&probabilities[*b]));
    let mut passes = vec![false; probabilities.len()];
    for (done, place) in order.into_iter().take(tests).enumerate() {
        if probabilities[place] > level / (tests - done) as f64 {
            break;
        }
        passes[place] = true;
    }
    passes
}

/// The fewest new values that could be significant at that level.
pub fn repeats_needed(old: usize, level: f64) -> Option<u32> {
    let enough = (1..=MOST_REPEATS).find(|new| rank::minimum_p_value(old, *new) <= level)?;
    u32::try_from(enough).ok()
}

/// Whether the difference is large enough to matter.
fn is_relevant(pair: &Pair<'_>) -> bool {
    let more = mean(&pair.new) - mean(&pair.old);
    match Kind::from_unit(pair.key.unit) {
        Some(Kind::Time) => {
            let of_all = |by: fn(f64, f64) -> f64| {
                let mut all: Vec<f64> =
                    pair.new.iter().flat_map(|new| pair.old.iter().map(move |old| by(*new, *old))).collect();
                all.sort_by(f64::total_cmp);
                median(&all)
            };
            of_all(|new, old| new - RELEVANT_RATIO * old) >= 0.0 && of_all(|new, old| new - old) >= RELEVANT_SECONDS
        }
        Some(Kind::Share) => more >= RELEVANT_PERCENT,
        Some(Kind::Count) => more >= RELEVANT_COUNT,
        None => false,
    }
}

fn mean(values: &[f64]) -> f64 {
    values.iter().sum::<f64>() / values.len().max(1) as f64
}

/// The median of sorted values; 0 if there are none.
fn median(sorted: &[f64]) -> f64 {
    let middle = sorted.len() / 2;
    match sorted.len() {
        0 => 0.0,
        len if len % 2 == 1 => sorted[middle],
        _ => f64::midpoint(sorted[middle - 1], sorted[middle]),
    }
}

#[cfg(test)]
#[path = "compare_tests.rs"]
mod tests;
