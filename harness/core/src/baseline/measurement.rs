//! One metric of one run, and the baseline file: sorted JSON lines, one per measurement, so that adding a run only adds
//! lines.

use crate::check::{Metric, MetricId, Subject, Unit};
use crate::names;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Identifies a metric across runs. Only measurements with equal keys are compared.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct MetricKey {
    pub system: String,
    pub overlay: String,
    pub provider: String,
    /// Without the number of its repetition.
    pub scenario: String,
    pub metric: MetricId,
    pub subject: Option<Subject>,
    pub unit: Unit,
}

/// One line of the file.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Measurement {
    pub system: String,
    pub overlay: String,
    pub provider: String,
    pub scenario: String,
    pub metric: MetricId,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subject: Option<Subject>,
    pub unit: Unit,
    pub run: String,
    /// Which of the run's repetitions, counted from 1.
    pub repetition: u32,
    pub value: f64,
}

impl Measurement {
    pub fn key(&self) -> MetricKey {
        MetricKey {
            system: self.system.clone(),
            overlay: self.overlay.clone(),
            provider: self.provider.clone(),
            scenario: self.scenario.clone(),
            metric: self.metric.clone(),
            subject: self.subject.clone(),
            unit: self.unit,
        }
    }

    fn order(&self) -> (MetricKey, &str, u32) {
        (self.key(), &self.run, self.repetition)
    }
}

/// Where the metrics of a run come from.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Origin {
    pub system: String,
    pub overlay: String,
    pub provider: String,
    pub run: String,
}

impl Origin {
    /// The comparable metrics of a scenario, one for each quantity and subject. The scenario's name may end in its
    /// repetition number.
    pub fn measurements(&self, scenario: &str, metrics: &[Metric]) -> Vec<Measurement> {
        let (name, repetition) = scenario.split_once('#').unwrap_or((scenario, "1"));
        let comparable = metrics.iter().filter(|metric| Kind::from_metric(metric).is_some());
        let measurement = |metric: &Metric| Measurement {
            system: self.system.clone(),
            overlay: self.overlay.clone(),
            provider: self.provider.clone(),
            scenario: name.to_owned(),
            metric: metric.id.clone(),
            subject: metric.subject.clone(),
            unit: metric.unit,
            run: self.run.clone(),
            repetition: repetition.parse().unwrap_or(1),
            value: metric.value,
        };
        comparable.map(measurement).collect()
    }
}

/// How a metric is compared.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// In seconds; longer is worse.
    Time,
    /// In percent; more is worse.
    Share,
    /// A number of lost items; more is worse.
    Count,
}

impl Kind {
    /// `None` where it is not compared: numbers of probes, say, or how long Gauntlet itself took.
    fn from_metric(metric: &Metric) -> Option<Self> {
        Self::from_unit(metric.unit).filter(|_| metric.id.as_str() != names::PROBE_TIME)
    }

    pub fn from_unit(unit: Unit) -> Option<Self> {
        match unit {
            Unit::Seconds => Some(Self::Time),
            Unit::Percent => Some(Self::Share),
            Unit::Writes | Unit::Messages => Some(Self::Count),
            Unit::Pods | Unit::Probes | Unit::Connections => None,
        }
    }
}

/// Reads the file's text.
///
/// # Errors
/// The number of an invalid line, and why it is invalid.
pub fn parse(text: &str) -> Result<Vec<Measurement>, String> {
    let lines = text.lines().enumerate().filter(|(_, line)| !line.trim().is_empty());
    lines
        .map(|(n, line)| {
            let measurement: Measurement =
                serde_json::from_str(line).map_err(|error| format!("line {}: invalid measurement: {error}", n + 1))?;
            if measurement.value.is_finite() && measurement.value >= 0.0 {
                return Ok(measurement);
            }
            Err(format!("line {}: {} is not a valid metric value", n + 1, measurement.value))
        })
        .collect()
}

/// Renders the file, sorted and without duplicates. For the same metric, run and repetition the last measurement wins.
pub fn render(measurements: &[Measurement]) -> String {
    let by_order: BTreeMap<_, &Measurement> = measurements.iter().map(|one| (one.order(), one)).collect();
    let line = |one: &&Measurement| serde_json::to_string(one).map(|line| line + "\n").unwrap_or_default();
    by_order.values().map(line).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn measurement(metric: &str, run: &str, value: f64) -> Measurement {
        Measurement {
            system: "shop".into(),
            overlay: "production".into(),
            provider: "embedded".into(),
            scenario: "redis.failover".into(),
            metric: MetricId::new(metric),
            subject: None,
            unit: Unit::Seconds,
            run: run.into(),
            repetition: 1,
            value,
        }
    }

    #[test]
    fn the_file_is_in_order_whatever_was_added_first_and_the_same_run_counts_once() {
        let a = measurement("failover-time", "r2", 9.5);
        let b = measurement("failover-time", "r1", 9.0);
        let other = measurement("rejoin-time", "r1", 5.0);
        let again = measurement("failover-time", "r2", 9.6);
        let text = render(&[other.clone(), a, b.clone(), again.clone()]);
        assert_eq!(parse(&text).unwrap(), [b, again, other]);
        let first = r#"{"system":"shop","overlay":"production","provider":"embedded","scenario":"redis.failover","metric":"failover-time","unit":"s","run":"r1","repetition":1,"value":9.0}"#;
        assert_eq!(text.lines().next(), Some(first));
        assert_eq!(render(&parse(&text).unwrap()), text);
    }

    #[test]
    fn a_bad_line_is_named() {
        let good = render(&[measurement("a", "r", 1.0)]);
        for (bad, says) in [
            ("{}", "line 2: invalid measurement: missing field `system`"),
            (&good.replace("1.0", "-1.0"), "line 2: -1 is not a valid metric value"),
            (&good.replace("\"run\"", "\"ran\""), "line 2: invalid measurement: unknown field `ran`"),
        ] {
            let error = parse(&format!("{good}{bad}\n")).unwrap_err();
            assert!(error.starts_with(says), "{error}");
        }
    }

    #[test]
    fn metrics_that_do_not_measure_the_system_are_not_compared() {
        let metrics = [
            Metric::seconds(names::PROBE_TIME, 9.0),
            Metric::new(names::FEWEST_READY, 5.0, Unit::Pods),
            Metric::seconds(names::DRAIN_TIME, 44.0),
        ];
        let origin = Origin { system: "s".into(), overlay: "o".into(), provider: "p".into(), run: "r".into() };
        let third = origin.measurements("drain.quorum#3", &metrics);
        assert_eq!(third.len(), 1);
        assert_eq!((third[0].scenario.as_str(), third[0].repetition), ("drain.quorum", 3));
        assert_eq!(third[0].metric.as_str(), names::DRAIN_TIME);
    }
}
