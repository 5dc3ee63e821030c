//! Checks an alert's `for` duration. `promtool` evaluates the deployed rules in simulated time, on series that are
//! healthy at first and then show the alert's cause. `promtool` needs no cluster, so it runs on this machine.

use super::cause::{Example, examples, loss_of, near_limit, seconds};
use gauntlet_cluster::host::programs;
use gauntlet_findings::error::WithContext;
use gauntlet_findings::finding::AsExpected;
use gauntlet_findings::words::human_duration;
use gauntlet_findings::{Error, findings};
use gauntlet_machine::confinement::Confined;
use gauntlet_manifests::list;
use gauntlet_model::contract::policy::Alert;
use gauntlet_model::contract::series::Course;
use gauntlet_recording::{Check, CheckResult};
use serde_json::{Value, json};

findings! {
    UnknownCause = "unknown-cause"
        => "its cause cannot be derived from its expression; name series under which it fires in the contract, such as \
         `firesWhen: ['redis_up{job=\"redis\"} 0']`";
    NoPromtool = "no-promtool" => "this machine lacks promtool; install Debian's package prometheus";
    NotReplayed { message: String } = "not-replayed" => format!("promtool cannot replay its cause: {message}");
    AlertWithoutCause { expression: String } = "alert-without-cause"
        => format!("it fires although its cause is absent: {expression}");
    AlertTooEarly { promised_us: u64 } = "alert-too-early"
        => format!("it fires before its cause has lasted for {}", human_duration(*promised_us));
    AlertTooLate { after_us: u64, promised_us: u64 } = "alert-too-late" => {
        let after = human_duration(*after_us);
        let promised = human_duration(*promised_us);
        format!("it does not fire although its cause has lasted for {after}, promised {promised}")
    };
}

/// Seconds between samples: frequent enough for short ranges such as `[1m]`.
const SAMPLED_EVERY: u64 = 15;

/// Default evaluation interval in seconds.
const EVALUATED_EVERY: u64 = 60;

/// How many seconds late an alert may fire, since rules are evaluated periodically.
const MAX_DELAY: u64 = 300;

/// PromQL comments that are appended to the test queries. `promtool` prints a failed query with its comment, which
/// shows which query failed.
const SILENT: &str = "# silent while all is well";
const WAITS: &str = "# waits";
const FIRES: &str = "# fires";

/// Checks one alert against the deployment's rules. `targets` are the active targets of a running Prometheus, if known.
///
/// # Errors
/// The files for `promtool` cannot be written, or it does not start or exit.
pub async fn judge(check: &Check, alert: &Alert, rules: &Value, targets: Option<&Value>) -> Result<CheckResult, Error> {
    let lost = alert.target.as_ref().and_then(|monitor| loss_of(monitor.as_str(), targets?));
    let Some(examples) = lost.or_else(|| examples(alert)) else {
        return Ok(check.inconclusive(UnknownCause));
    };
    if programs::find("promtool").is_none() {
        return Ok(check.inconclusive(NoPromtool));
    }
    let times = Times::new(alert, rules);
    let near_limit = near_limit(alert).map(|example| test(alert, &times, &[example]));
    let tests: Vec<Value> = [test(alert, &times, &examples)].into_iter().chain(near_limit).collect();
    // JSON is valid YAML.
    let interval = format!("{}s", times.evaluated_every);
    let file = json!({"rule_files": ["rules.json"], "evaluation_interval": interval, "tests": tests});
    let promtool = Confined::new("promtool")?;
    promtool.write("rules.json", rules.to_string())?;
    promtool.write("test.json", file.to_string())?;
    let output = promtool.output(["test", "rules", "test.json"]).await?.with_context(|| "cannot run promtool")?;
    let text = [output.stdout, output.stderr].map(|bytes| String::from_utf8_lossy(&bytes).into_owned()).concat();
    Ok(result(check, alert, &times, output.status.success(), &text))
}

/// Points in the replay, in seconds from its start.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Times {
    evaluated_every: u64,
    /// When the cause starts. The healthy period before it is longer than the alert's `for`.
    cause: u64,
    /// The alert must not fire before this time.
    waited: u64,
    /// The alert must have fired by this time.
    deadline: u64,
}

impl Times {
    fn new(alert: &Alert, rules: &Value) -> Self {
        let is_alert_rule = |rule: &Value| rule["alert"] == alert.name.as_str();
        let group = list(rules, "groups").find(|group| list(group, "rules").any(is_alert_rule));
        let interval = group.and_then(|group| seconds(group["interval"].as_str()?));
        let evaluated_every = interval.unwrap_or(EVALUATED_EVERY).max(SAMPLED_EVERY);
        let pending_for = alert.pending_for.0.as_secs();
        let range = longest_range(&alert.expression);
        let cause = (pending_for + range + evaluated_every + 60).next_multiple_of(SAMPLED_EVERY);
        let waited = cause + pending_for;
        Self { evaluated_every, cause, waited, deadline: waited + range + MAX_DELAY }
    }
}

/// The longest range in an expression, in seconds. The replay must allow for this time, because an expression such as
/// `rate(errors[5m])` reacts to a change only gradually.
fn longest_range(expression: &str) -> u64 {
    let ranges = expression.split('[').skip(1).filter_map(|rest| seconds(rest.split([']', ':']).next()?.trim()));
    ranges.max().unwrap_or_default()
}

/// One test group for `promtool test rules`.
fn test(alert: &Alert, times: &Times, examples: &[Example]) -> Value {
    let series = examples.iter().map(|example| {
        let healthy = values(example.healthy, times.cause / SAMPLED_EVERY);
        let cause = values(example.cause, (times.deadline - times.cause) / SAMPLED_EVERY + 1);
        json!({"series": example.name, "values": format!("{healthy} {cause}")})
    });
    let fired = format!("ALERTS{{alertname={:?},alertstate=\"firing\",severity={:?}}}", alert.name, alert.severity);
    // Queries whether the alert has fired at any time up to `until`.
    let query = |name: &str, until: u64, expected: Value| {
        let expression = format!("count(max_over_time({fired}[{until}s])) > bool 0 {name}");
        json!({"expr": expression, "eval_time": format!("{until}s"), "exp_samples": expected})
    };
    let waits = (times.waited > times.cause).then(|| query(WAITS, times.waited - 1, json!([])));
    let silent = query(SILENT, times.cause - 1, json!([]));
    let fires = query(FIRES, times.deadline, json!([{"labels": "{}", "value": 1}]));
    let queries: Vec<Value> = [Some(silent), waits, Some(fires)].into_iter().flatten().collect();
    json!({
        "interval": format!("{SAMPLED_EVERY}s"),
        "input_series": series.collect::<Vec<Value>>(),
        "promql_expr_test": queries,
    })
}

/// `count` values in `promtool` notation. `stale` ends a series immediately.
fn values(course: Course, count: u64) -> String {
    let more = count.saturating_sub(1).max(1);
    match course {
        Course::Absent => format!("stale _x{more}"),
        Course::Values { first, each_minute } => {
            // In this notation the count excludes the first value.
            format!("{first}{:+}x{more}", each_minute * SAMPLED_EVERY as f64 / 60.0)
        }
    }
}

/// Turns the output of `promtool` into the check's result.
fn result(check: &Check, alert: &Alert, times: &Times, succeeded: bool, text: &str) -> CheckResult {
    let failed = |query: &str| text.lines().any(|line| line.contains("expr: ") && line.contains(query));
    let promised_us = alert.pending_for.0.as_secs() * 1_000_000;
    if succeeded {
        check.passed(AsExpected)
    } else if failed(SILENT) {
        check.failed(AlertWithoutCause { expression: alert.expression.clone() })
    } else if failed(WAITS) {
        check.failed(AlertTooEarly { promised_us })
    } else if failed(FIRES) {
        check.failed(AlertTooLate { after_us: (times.deadline - times.cause) * 1_000_000, promised_us })
    } else {
        check.inconclusive(NotReplayed { message: text.trim().to_owned() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_findings::Outcome;
    use gauntlet_model::contract::series::Series;

    fn alert(expression: &str, pending_for: u64) -> Alert {
        Alert {
            name: "ShopDown".to_owned(),
            expression: expression.to_owned(),
            severity: "critical".to_owned(),
            pending_for: gauntlet_findings::duration::HumanDuration::from_secs(pending_for),
            target: None,
            fires_when: vec![],
            silent_when: vec![],
        }
    }

    fn rules(interval: Option<&str>) -> Value {
        json!({"groups": [{"interval": interval, "rules": [{"alert": "ShopDown"}]}]})
    }

    #[test]
    fn replay_is_healthy_for_longer_than_the_alert_waits_before_the_cause() {
        let times = |evaluated_every, cause, waited, deadline| Times { evaluated_every, cause, waited, deadline };
        for (expression, pending_for, interval, expected) in [
            ("up == 0", 300, None, times(60, 420, 720, 1020)),
            ("up == 0", 0, Some("5s"), times(15, 75, 75, 375)),
            ("up == 0", 300, Some("1h"), times(3600, 3960, 4260, 4560)),
            ("rate(a[10m]) > max_over_time(b[1d:5m])", 60, None, times(60, 86_580, 86_640, 173_340)),
        ] {
            assert_eq!(Times::new(&alert(expression, pending_for), &rules(interval)), expected, "{expression}");
        }
    }

    #[test]
    fn promtool_gets_the_series_before_and_during_the_cause() {
        let alert = Alert { fires_when: vec![Series::try_from("up _".to_owned()).unwrap()], ..alert("absent(up)", 0) };
        let times = Times { evaluated_every: 60, cause: 120, waited: 120, deadline: 420 };
        let examples = [Example { name: "up".to_owned(), healthy: Course::constant(1.0), cause: Course::Absent }];
        let test = &test(&alert, &times, &examples);
        assert_eq!(test["input_series"], json!([{"series": "up", "values": "1+0x7 stale _x20"}]));
        let until: Vec<&str> = list(test, "promql_expr_test").filter_map(|case| case["eval_time"].as_str()).collect();
        assert_eq!(until, ["119s", "420s"], "an alert that does not wait may fire at once");
        assert_eq!(values(Course::Values { first: 0.0, each_minute: 10.0 }, 5), "0+2.5x4");
    }

    #[test]
    fn promtool_output_determines_the_finding() {
        let failed = |query: &str| {
            format!(
                "  FAILED:\n    expr: \"count(x) > bool 0 {query}\", time: 7m,\n        exp: nil\n        \
                 got: {{}} 1E+00\n"
            )
        };
        let check = Check::new("monitoring.scrape", "alert-waits", "monitoring");
        let alert = alert("up == 0", 300);
        let times = Times::new(&alert, &rules(None));
        for (succeeded, text, outcome, expected) in [
            (true, "  SUCCESS\n".to_owned(), Outcome::Passed, ""),
            (false, failed(SILENT) + &failed(WAITS), Outcome::Failed, "its cause is absent"),
            (false, failed(WAITS), Outcome::Failed, "it fires before its cause has lasted for 5m"),
            (false, failed(FIRES), Outcome::Failed, "has lasted for 10m, promised 5m"),
            (false, "rules.json: parse error".to_owned(), Outcome::Inconclusive, "parse error"),
        ] {
            let result = result(&check, &alert, &times, succeeded, &text);
            assert_eq!(result.outcome, outcome, "{text}");
            assert!(result.finding.message.contains(expected), "{:?}", result.finding);
        }
    }
}
