//! Names of metrics, and their values with units.

use gauntlet_findings::words::number;
use gauntlet_recording::check::MetricId;
use gauntlet_recording::{Metric, Subject, Unit, names};

/// The significant digits of a measurement.
const DIGITS: i32 = 3;

/// The name of a metric in reports, such as `failover time` or `acknowledged writes lost (redis)`.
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
    subject.map_or(quantity.clone(), |subject| format!("{quantity} ({})", subject_label(subject)))
}

fn subject_label(subject: &Subject) -> &str {
    subject.name().unwrap_or(match subject {
        Subject::Consumer => "consumer",
        _ => "publishers",
    })
}

pub fn title(metric: &Metric) -> String {
    name(&metric.id, metric.subject.as_ref())
}

/// The metric's value with its unit, such as `9.1 s`.
pub fn value(metric: &Metric) -> String {
    quantity(metric.value, metric.unit)
}

/// A value with its unit: `9.14 s`, `0.937 ms`, `412 writes`.
pub fn quantity(value: f64, unit: Unit) -> String {
    let (number, symbol) = scaled(value, unit, DIGITS);
    format!("{number} {symbol}")
}

/// Rounds a value to `digits` significant digits, and returns it with its unit. Times below a second are in
/// milliseconds.
pub fn scaled(value: f64, unit: Unit, digits: i32) -> (String, &'static str) {
    let is_short = unit == Unit::Seconds && value != 0.0 && value.abs() < 1.0;
    let (value, symbol) = if is_short { (value * 1000.0, "ms") } else { (value, unit.symbol()) };
    let whole_digits = if value == 0.0 { 1 } else { value.abs().log10().floor() as i32 + 1 };
    let scale = 10_f64.powi((digits - whole_digits).max(0));
    (number((value * scale).round() / scale), symbol)
}

/// The value and its unit, with enough digits to distinguish the value from its limit.
pub fn beside_limit(metric: &Metric) -> (String, &'static str) {
    let shown = |value| scaled(value, metric.unit, DIGITS);
    let looks_equal = metric.limit.is_some_and(|limit| limit != metric.value && shown(limit) == shown(metric.value));
    scaled(metric.value, metric.unit, if looks_equal { 2 * DIGITS } else { DIGITS })
}

/// The title, the value and the limit, rounded for reading. A limit of 0 is omitted.
///
/// ```
/// use gauntlet_recording::{Metric, names};
/// use gauntlet_report::text::metric::with_limit;
///
/// let failover = Metric::seconds(names::FAILOVER_TIME, 9.137).limit(12.0);
/// assert_eq!(with_limit(&failover), "failover time 9.14 of 12 s");
/// ```
pub fn with_limit(metric: &Metric) -> String {
    let (value, symbol) = beside_limit(metric);
    // The name of a count already says what is counted.
    let unit = |symbol: &str| {
        if matches!(metric.unit, Unit::Seconds | Unit::Percent) { format!(" {symbol}") } else { String::new() }
    };
    let suffix = match metric.limit.filter(|limit| *limit > 0.0).map(|limit| scaled(limit, metric.unit, 2 * DIGITS)) {
        Some((limit, limit_symbol)) if limit_symbol == symbol => format!(" of {limit}{}", unit(symbol)),
        Some((limit, limit_symbol)) => format!(" {symbol} of {limit} {limit_symbol}"),
        None => unit(symbol),
    };
    format!("{} {value}{suffix}", title(metric))
}

/// Whether the value is too small to deserve a place in a short list.
pub fn is_negligible(metric: &Metric) -> bool {
    metric.value.abs() < 0.05
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_metric_is_shown_with_its_subject_and_limit() {
        let failover = Metric::seconds(names::FAILOVER_TIME, 9.1).limit(12.0);
        assert_eq!(with_limit(&failover), "failover time 9.1 of 12 s");
        assert_eq!(with_limit(&Metric::seconds(names::FAILOVER_TIME, 8.181).limit(0.0)), "failover time 8.18 s");
        for (value, limit, expected) in [
            (0.038, 0.001, "38 of 1 ms"),
            (5.002, 5.0, "5.002 of 5 s"),
            (0.000_937, 5.0, "0.937 ms of 5 s"),
            (0.000_937, 0.0, "0.937 ms"),
        ] {
            let text = with_limit(&Metric::seconds(names::FAILOVER_TIME, value).limit(limit));
            assert_eq!(text, format!("failover time {expected}"));
        }
        let lost = Metric::new(names::ACKNOWLEDGED_WRITES_LOST, 0.5, Unit::Percent);
        let lost = Metric { subject: Some(Subject::client("redis")), ..lost };
        assert_eq!(with_limit(&lost), "acknowledged writes lost (redis) 0.5 %");
        assert_eq!(with_limit(&Metric::new(names::PROBES, 30.0, Unit::Probes)), "probes 30");
    }
}
