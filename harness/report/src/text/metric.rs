//! Names of metrics, and their values with units.

use gauntlet_core::check::MetricId;
use gauntlet_core::words::number;
use gauntlet_core::{Metric, Subject, Unit, names};

/// `failover time`, `acknowledged writes lost (redis)`
pub fn name(id: &MetricId, subject: Option<&Subject>) -> String {
    let quantity = match id.as_str() {
        names::ACKNOWLEDGEMENTS_FORGOTTEN => "acknowledgements lost on leader failover".to_owned(),
        names::FEWEST_READY => "minimum ready replicas".to_owned(),
        names::LATENCY_P50 => "p50 latency".to_owned(),
        names::LATENCY_P95 => "p95 latency".to_owned(),
        names::LATENCY_P99 => "p99 latency".to_owned(),
        names::PODS_AT_MOST => "peak desired replicas".to_owned(),
        names::POLICY_ENFORCEMENT_TIME => "policy enforcement time".to_owned(),
        names::REPLICAS_CURRENT_TIME => "replica catch-up time".to_owned(),
        names::RESTORE_TIME_AFTER_DELETION => "restore time after data deletion".to_owned(),
        names::RESTORE_TIME_AFTER_VOLUME_LOSS => "restore time after volume loss".to_owned(),
        // The other ids are readable as they are.
        other => other.replace('-', " "),
    };
    subject.map_or(quantity.clone(), |subject| format!("{quantity} ({})", of(subject)))
}

fn of(subject: &Subject) -> &str {
    subject.name().unwrap_or(match subject {
        Subject::Consumer => "consumer",
        _ => "publishers",
    })
}

pub fn title(metric: &Metric) -> String {
    name(&metric.id, metric.subject.as_ref())
}

/// `9.1 s`
pub fn value(metric: &Metric) -> String {
    format!("{} {}", number(metric.value), metric.unit.symbol())
}

/// The title, the value and the limit, rounded for reading. A limit of 0 is omitted.
///
/// ```
/// use gauntlet_core::{Metric, names};
/// use gauntlet_report::text::metric::with_limit;
///
/// let failover = Metric::seconds(names::FAILOVER_TIME, 9.137).limit(12.0);
/// assert_eq!(with_limit(&failover), "failover time 9.1 of 12 s");
/// ```
pub fn with_limit(metric: &Metric) -> String {
    let limit = metric.limit.filter(|limit| *limit > 0.0);
    let of = limit.map_or(String::new(), |limit| format!(" of {}", number(limit)));
    // A tenth is too coarse beside a limit below one, and must not hide that the limit was exceeded.
    let is_fine = |limit: f64| limit < 1.0 || (metric.value != limit && rounded(metric.value) == number(limit));
    let value = if limit.is_some_and(is_fine) { number(metric.value) } else { rounded(metric.value) };
    // The name of a count already says what is counted.
    match metric.unit {
        Unit::Seconds | Unit::Percent => format!("{} {value}{of} {}", title(metric), metric.unit.symbol()),
        _ => format!("{} {value}{of}", title(metric)),
    }
}

/// Whether the value is displayed as `0`.
pub fn reads_as_zero(metric: &Metric) -> bool {
    rounded(metric.value) == "0"
}

/// Rounds to one decimal, or to an integer from 100 up.
fn rounded(value: f64) -> String {
    let scale = if value.abs() < 100.0 { 10.0 } else { 1.0 };
    number((value * scale).round() / scale)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_metric_is_shown_with_its_subject_and_limit() {
        let failover = Metric::seconds(names::FAILOVER_TIME, 9.1).limit(12.0);
        assert_eq!(with_limit(&failover), "failover time 9.1 of 12 s");
        assert_eq!(with_limit(&Metric::seconds(names::FAILOVER_TIME, 8.181).limit(0.0)), "failover time 8.2 s");
        for (value, limit, expected) in [(0.038, 0.001, "0.038 of 0.001 s"), (5.02, 5.0, "5.02 of 5 s")] {
            let text = with_limit(&Metric::seconds(names::FAILOVER_TIME, value).limit(limit));
            assert_eq!(text, format!("failover time {expected}"));
        }
        let lost = Metric::new(names::ACKNOWLEDGED_WRITES_LOST, 0.5, Unit::Percent);
        let lost = Metric { subject: Some(Subject::client("redis")), ..lost };
        assert_eq!(with_limit(&lost), "acknowledged writes lost (redis) 0.5 %");
        assert_eq!(with_limit(&Metric::new(names::PROBES, 30.0, Unit::Probes)), "probes 30");
    }
}
