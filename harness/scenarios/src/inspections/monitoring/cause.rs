//! Example series that trigger an alert: taken from the contract, derived from an expression that compares one
//! metric with a number, or built from the labels of live targets.

use super::prometheus::monitor_targets;
use gauntlet_findings::duration::HumanDuration;
use gauntlet_manifests::list;
use gauntlet_model::contract::policy::Alert;
use gauntlet_model::contract::series::{Course, Series};
use serde_json::Value;
use std::collections::BTreeSet;

/// For a single series, these aggregations return the series itself.
const AGGREGATIONS: [&str; 4] = ["sum", "min", "max", "avg"];

/// A series with its healthy values and the values that trigger the alert.
#[derive(Debug, Clone, PartialEq)]
pub struct Example {
    pub name: String,
    pub healthy: Course,
    pub cause: Course,
}

/// The example series that must make an alert fire. Returns `None` if the contract gives no examples and the alert's
/// expression is too complex to derive any.
pub fn examples(alert: &Alert) -> Option<Vec<Example>> {
    let mut healthy = alert.silent_when.clone();
    let mut cause = alert.fires_when.clone();
    if cause.is_empty() {
        let derived = derived(&alert.expression)?;
        if healthy.is_empty() {
            healthy.push(Series { name: derived.name.clone(), course: derived.healthy });
        }
        cause.push(Series { name: derived.name, course: derived.cause });
    }
    let names: BTreeSet<&String> = healthy.iter().chain(&cause).map(|series| &series.name).collect();
    let course = |of: &[Series], name: &String| {
        of.iter().find(|series| series.name == *name).map_or(Course::Absent, |series| series.course)
    };
    let example =
        |name: &String| Example { name: name.clone(), healthy: course(&healthy, name), cause: course(&cause, name) };
    Some(names.into_iter().map(example).collect())
}

/// An example counter that first grows slightly slower, and then slightly faster, than the alert's threshold for its
/// `rate` or `increase`. This tests the threshold itself. The counter from [`examples`] cannot do that: it grows so
/// fast that it would also exceed a threshold that is far too high.
pub fn near_limit(alert: &Alert) -> Option<Example> {
    let (left, operator, right) = comparison(&alert.expression).filter(|_| alert.fires_when.is_empty())?;
    let limit =
        number(right).filter(|limit| *limit > 0.0 && matches!(operator, Operator::Above | Operator::AtLeast))?;
    let value = argument(left, &AGGREGATIONS).unwrap_or(left);
    let (selector, range) = counter(value)?;
    let per_seconds =
        if argument(value, &["increase"]).is_some() { seconds(range).filter(|seconds| *seconds > 0)? } else { 1 };
    let growing = |share: f64| Course::Values { first: 0.0, each_minute: share * limit * 60.0 / per_seconds as f64 };
    Some(Example { name: series(selector)?, healthy: growing(0.75), cause: growing(1.25) })
}

/// Example `up` series for an alert on the loss of `monitor`'s targets. `targets` is Prometheus's list of active
/// targets. In the healthy phase, only the targets of other monitors are down, which must not fire the alert.
/// Afterwards, only the targets of `monitor` are down. Returns `None` if `monitor` has no targets.
pub fn loss_of(monitor: &str, targets: &Value) -> Option<Vec<Example>> {
    let up = |target: &Value| {
        let labels = target["labels"].as_object().into_iter().flatten();
        let labels: Vec<String> = labels.map(|(name, value)| format!("{name}={value}")).collect();
        format!("up{{{}}}", labels.join(","))
    };
    let monitor_series: BTreeSet<String> = monitor_targets(targets, monitor).into_iter().map(up).collect();
    let all: BTreeSet<String> = list(targets, "activeTargets").map(up).collect();
    let example = |name: String| {
        let (healthy, cause) = if monitor_series.contains(&name) { (1.0, 0.0) } else { (0.0, 1.0) };
        Example { name, healthy: Course::constant(healthy), cause: Course::constant(cause) }
    };
    (!monitor_series.is_empty()).then(|| all.into_iter().map(example).collect())
}

fn derived(expression: &str) -> Option<Example> {
    let expression = expression.trim();
    if let Some(selector) = argument(expression, &["absent"]) {
        return Some(Example { name: series(selector)?, healthy: Course::constant(1.0), cause: Course::Absent });
    }
    let (left, operator, right) = comparison(expression)?;
    let limit = number(right)?;
    let value = argument(left, &AGGREGATIONS).unwrap_or(left);
    let (selector, (healthy, cause)) = match counter(value) {
        Some((selector, _)) => (selector, growths(operator, limit)?),
        None => (value, values(operator, limit)),
    };
    Some(Example { name: series(selector)?, healthy, cause })
}

/// The selector and the range, if the text is the `rate`, `irate` or `increase` of a counter.
fn counter(text: &str) -> Option<(&str, &str)> {
    argument(text, &["rate", "irate", "increase"])?.trim_end().strip_suffix(']')?.rsplit_once('[')
}

/// The argument, if the text is a single call of one of these functions. `by (…)` may follow the function name.
fn argument<'a>(text: &'a str, functions: &[&str]) -> Option<&'a str> {
    let text = text.trim();
    let (function, rest) = text.split_at(text.find(|c: char| !c.is_alphanumeric() && c != '_')?);
    let rest = rest.trim_start();
    let is_grouped = rest.starts_with("by") || rest.starts_with("without");
    let rest = if is_grouped { rest.split_once(')')?.1.trim_start() } else { rest };
    let inner = rest.strip_prefix('(')?.strip_suffix(')')?;
    let is_single = outside_quotes(inner).all(|(_, _, depth)| depth >= 0);
    (functions.contains(&function) && is_single).then_some(inner)
}

/// The characters outside string literals, each with its position and the bracket depth after it.
fn outside_quotes(text: &str) -> impl Iterator<Item = (usize, char, i32)> {
    let mut quote: Option<char> = None;
    let mut is_escaped = false;
    let mut depth = 0_i32;
    text.char_indices().filter_map(move |(at, c)| {
        if let Some(end) = quote {
            if !is_escaped && c == end {
                quote = None;
            }
            is_escaped = !is_escaped && c == '\\';
            return None;
        }
        match c {
            '"' | '\'' | '`' => quote = Some(c),
            '(' | '[' | '{' => depth += 1,
            ')' | ']' | '}' => depth -= 1,
            _ => {}
        }
        Some((at, c, depth))
    })
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Operator {
    Equal,
    NotEqual,
    AtLeast,
    AtMost,
    Above,
    Below,
}

/// Two-character operators come first, so that `>=` is not read as `>`.
const OPERATORS: [(&str, Operator); 6] = [
    ("==", Operator::Equal),
    ("!=", Operator::NotEqual),
    (">=", Operator::AtLeast),
    ("<=", Operator::AtMost),
    (">", Operator::Above),
    ("<", Operator::Below),
];

fn comparison(expression: &str) -> Option<(&str, Operator, &str)> {
    let (at, _, _) = outside_quotes(expression).find(|(_, c, depth)| *depth == 0 && "=!<>".contains(*c))?;
    let (left, rest) = expression.split_at(at);
    OPERATORS.iter().find_map(|(text, operator)| Some((left, *operator, rest.strip_prefix(text)?)))
}

/// Parses a Prometheus duration, which may also be in days or weeks.
pub fn seconds(text: &str) -> Option<u64> {
    let scaled = |number: &str, unit: u64| number.parse::<u64>().ok()?.checked_mul(unit);
    match (text.strip_suffix('d'), text.strip_suffix('w')) {
        (Some(days), _) => scaled(days, 86_400),
        (_, Some(weeks)) => scaled(weeks, 604_800),
        _ => HumanDuration::parse(text).map(|time| time.0.as_secs()),
    }
}

/// Parses a number or a product, such as `10 * 1024 ^ 3`.
fn number(text: &str) -> Option<f64> {
    let literal = |text: &str| text.trim().parse::<f64>().ok().filter(|number| number.is_finite());
    let factor = |text: &str| match text.split_once('^') {
        Some((base, exponent)) => Some(literal(base)?.powf(literal(exponent)?)),
        None => literal(text),
    };
    text.split('*').map(factor).product()
}

/// Two close values: one for which the comparison is false, and one for which it is true.
fn values(operator: Operator, limit: f64) -> (Course, Course) {
    let step = (limit.abs() / 1000.0).max(1.0);
    let (healthy, cause) = match operator {
        Operator::Equal => (limit + step, limit),
        Operator::NotEqual => (limit, limit + step),
        Operator::AtLeast => (limit - step, limit),
        Operator::AtMost => (limit + step, limit),
        Operator::Above => (limit, limit + step),
        Operator::Below => (limit, limit - step),
    };
    (Course::constant(healthy), Course::constant(cause))
}

/// Like `values`, but for a counter: one course stays constant, and the other grows faster than the limit. Returns
/// `None` if the comparison has the same result for both.
fn growths(operator: Operator, limit: f64) -> Option<(Course, Course)> {
    let each_second = 2.0 * (limit.abs() + 1.0);
    let is_true = |growth: f64| match operator {
        Operator::Equal => growth == limit,
        Operator::NotEqual => growth != limit,
        Operator::AtLeast => growth >= limit,
        Operator::AtMost => growth <= limit,
        Operator::Above => growth > limit,
        Operator::Below => growth < limit,
    };
    let still = Course::constant(0.0);
    let grows = Course::Values { first: 0.0, each_minute: 60.0 * each_second };
    match (is_true(0.0), is_true(each_second)) {
        (false, true) => Some((still, grows)),
        (true, false) => Some((grows, still)),
        _ => None,
    }
}

/// A series that matches a selector such as `up{job=~"shop|web", env!="test"}`.
fn series(selector: &str) -> Option<String> {
    let selector = selector.trim();
    let (metric, matchers) = match selector.split_once('{') {
        Some((metric, rest)) => (metric.trim(), rest.strip_suffix('}')?),
        None => (selector, ""),
    };
    let is_name = |text: &str| {
        text.starts_with(|c: char| !c.is_ascii_digit())
            && text.chars().all(|c| c.is_ascii_alphanumeric() || ['_', ':'].contains(&c))
    };
    let commas = outside_quotes(matchers).filter(|(_, c, _)| *c == ',').map(|(at, _, _)| at);
    let mut start = 0;
    let mut parts = Vec::new();
    for end in commas.chain([matchers.len()]) {
        parts.push(matchers[start..end].trim());
        start = end + 1;
    }
    let labels = parts.into_iter().filter(|part| !part.is_empty()).map(label).collect::<Option<Vec<_>>>()?;
    let labels: Vec<String> = labels.into_iter().flatten().collect();
    is_name(metric)
        .then(|| if labels.is_empty() { metric.to_owned() } else { format!("{metric}{{{}}}", labels.join(",")) })
}

/// A label that satisfies a matcher. Returns `Some(None)` if the series needs no label to satisfy it, as for
/// `env!="test"`. Returns `None` if the matcher's pattern is too complex.
fn label(matcher: &str) -> Option<Option<String>> {
    let (name, rest) = matcher.split_at(matcher.find(['=', '!'])?);
    let name = name.trim();
    let is_equal = !rest.starts_with('!');
    let value = rest.trim_start_matches(['=', '!', '~']).trim().strip_prefix('"')?.strip_suffix('"')?;
    let is_pattern = rest[1..].starts_with('~');
    match (is_equal, is_pattern) {
        (true, false) => Some(Some(format!("{name}=\"{value}\""))),
        (true, true) => {
            let first = value.split('|').next()?.replace(".*", "").replace(".+", "x");
            let is_plain = !first.contains(['\\', '(', ')', '[', ']', '{', '}', '^', '$', '*', '+', '?']);
            is_plain.then(|| Some(format!("{name}=\"{first}\"")))
        }
        (false, false) if value.is_empty() => Some(Some(format!("{name}=\"any\""))),
        (false, _) => Some(None),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rendered(course: Course) -> String {
        match course {
            Course::Absent => "_".to_owned(),
            Course::Values { first, each_minute: 0.0 } => first.to_string(),
            Course::Values { first, each_minute } => format!("{first}{each_minute:+}"),
        }
    }

    fn described(series: &Example) -> String {
        format!("{} {} {}", series.name, rendered(series.healthy), rendered(series.cause))
    }

    #[test]
    fn a_counter_grows_just_below_and_then_just_above_its_limit() {
        let growing = |each_minute| Course::Values { first: 0.0, each_minute };
        for (expression, expected) in [
            ("increase(restarts[1h]) > 240", Some([3.0, 5.0])),
            ("sum(rate(errors[5m])) >= 2", Some([90.0, 150.0])),
            ("rate(errors[5m]) > 0", None),
            ("rate(requests[5m]) < 2", None),
            ("queue > 5", None),
        ] {
            let alert = format!("{{name: A, expression: '{expression}', severity: warning, for: 0s}}");
            let found = near_limit(&gauntlet_manifests::yaml::parse("system.yaml", &alert).unwrap());
            assert_eq!(
                found.map(|series| [series.healthy, series.cause]),
                expected.map(|values| values.map(growing)),
                "{expression}"
            );
        }
    }

    #[test]
    fn the_cause_follows_from_a_simple_expression() {
        for (expression, expected) in [
            ("redis_up{job=\"redis\"} == 0", "redis_up{job=\"redis\"} 1 0"),
            ("sum(up{service=\"web\"}) == 0", "up{service=\"web\"} 1 0"),
            ("sum by (pod) (rate(errors_total[5m])) > 0.5", "errors_total 0 0+180"),
            ("increase(restarts_total[1h]) > 5", "restarts_total 0 0+720"),
            ("rate(jobs_total{queue=\"a,b\"}[5m]) == 0", "jobs_total{queue=\"a,b\"} 0+120 0"),
            ("absent(up{job=~\"shop.*|web\", env!=\"test\"})", "up{job=\"shop\"} 1 _"),
            ("free_bytes < 1 * 1024 ^ 2", "free_bytes 1048576 1047527.424"),
            ("kube_pod_status_phase{phase=\"Failed\"} > 0", "kube_pod_status_phase{phase=\"Failed\"} 0 1"),
        ] {
            let seen = derived(expression).as_ref().map(described);
            assert_eq!(seen.as_deref(), Some(expected), "{expression}");
        }
    }

    #[test]
    fn the_cause_of_other_expressions_is_left_to_the_contract() {
        for expression in [
            "errors / requests > 0.1",
            "sum(errors) / sum(requests) > 0.1",
            "up == 0 and on(job) busy > 1",
            "histogram_quantile(0.99, rate(x_bucket[5m])) > 1",
            "count(up) < 3",
            "used > limit",
            "up offset 5m == 0",
            "up{job=~\"(a|b)\"} == 0",
            "vector(1)",
            "",
        ] {
            assert_eq!(derived(expression), None, "{expression}");
        }
    }

    #[test]
    fn a_monitor_loses_its_targets_after_the_others_have_recovered() {
        let target =
            |pool: &str, service: &str| serde_json::json!({"scrapePool": pool, "labels": {"service": service}});
        let seen = serde_json::json!({"activeTargets": [target("web/0", "a"), target("db/1", "b")]});
        let example = |name: &str, healthy, cause| Example {
            name: name.to_owned(),
            healthy: Course::constant(healthy),
            cause: Course::constant(cause),
        };
        let expected = vec![example(r#"up{service="a"}"#, 1.0, 0.0), example(r#"up{service="b"}"#, 0.0, 1.0)];
        assert_eq!(loss_of("web", &seen), Some(expected));
        assert_eq!(loss_of("queue", &seen), None);
    }

    #[test]
    fn series_of_the_contract_come_first_and_are_absent_where_it_has_none() {
        let series = |text: &str| Series::try_from(text.to_owned()).unwrap();
        let alert = Alert {
            name: "Busy".into(),
            expression: "busy > 1 unless paused".into(),
            severity: "warning".into(),
            pending_for: gauntlet_findings::duration::HumanDuration::from_secs(60),
            target: None,
            fires_when: vec![series("busy 2")],
            silent_when: vec![series("busy 2"), series("paused 1")],
        };
        let seen = examples(&alert).unwrap();
        assert_eq!(Vec::from_iter(seen.iter().map(described)), ["busy 2 2", "paused 1 _"]);
    }
}
