//! Alert checks against a running Prometheus: no alert is active on a healthy system, and target-down alerts reach an
//! Alertmanager.

use super::inconclusive::{Failure, LeftOutRelabelings};
use super::judge::{Judge, SEEN_WITHIN};
use super::prometheus::{Prometheus, Side};
use super::waits;
use gauntlet_cluster::not_yet;
use gauntlet_cluster::poll::{NotYet, TimedOut};
use gauntlet_findings::finding::AsExpected;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_manifests::list;
use gauntlet_model::contract::policy::{Alert, words};
use gauntlet_recording::{Check, CheckResult, check_kinds};
use k8s_openapi::jiff::Timestamp;
use serde_json::Value;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

check_kinds! {
    ALERT_FIRES = "alert-fires", "the alert {subject} reaches an Alertmanager when its targets are unreachable";
    pub ALERT_SILENT = "alert-silent", "the alert {subject} does not fire while the system is healthy";
    ALERT_WAITS = "alert-waits", "the alert {subject} fires once its cause has lasted for the promised duration";
}

findings! {
    NoSeries { alert: String } = "no-series"
        => format!("no target exports a metric of the alert {alert}, so it can never fire");
    AlwaysActive { alert: String } = "always-active" => format!("the alert {alert} is active even without its cause");
    AlertActive { expression: String } = "alert-active" => format!("it is firing: {expression}");
    NoAlertRule = "no-alert-rule" => "no PrometheusRule defines it";
    OtherSeverity { severity: String, promised: String } = "other-severity"
        => format!("its severity is {severity}, promised {promised}");
}

/// How long to wait for an alert to reach the Alertmanager. This allows for one retry: Prometheus resends an
/// undelivered alert after a minute.
const DELIVERED_WITHIN: Duration = Duration::from_secs(90);

impl Judge<'_> {
    /// Checks that no alert is active while the system is healthy. Returns the names of those that are.
    pub async fn silent_alerts(&self, prometheus: &Prometheus<'_>) -> Result<Vec<String>, Error> {
        if self.monitoring.alerts.is_empty() {
            return Ok(vec![]);
        }
        let get = async |path: &str| prometheus.get(Side::Live, path).await;
        let all_scraped = async || {
            last_scrape(&get("targets?state=active").await?).ok_or_else(|| not_yet!("a target has not been scraped"))
        };
        let to_error = |late: TimedOut<NotYet>| Error::harness(late.to_string());
        let scraped = self
            .ctx
            .poll_until("Prometheus to scrape every target", SEEN_WITHIN, all_scraped)
            .await
            .map_err(to_error)?;
        let evaluated = async || {
            let rules = get("rules?type=alert").await?;
            if is_evaluated_after(&rules, scraped) {
                Ok(rules)
            } else {
                Err(not_yet!("not evaluated since every target was scraped"))
            }
        };
        let rules =
            self.ctx.poll_until("Prometheus to evaluate its rules", SEEN_WITHIN, evaluated).await.map_err(to_error)?;
        let metrics = get("label/__name__/values").await.map_err(|why| Error::harness(why.to_string()))?;
        for alert in &self.monitoring.alerts {
            let check = self.check(ALERT_SILENT, &alert.name);
            self.ctx.record(silence(&check, alert, &rules, &metrics, &self.left_out_relabelings));
        }
        Ok(active(&rules))
    }

    /// The live targets with their labels. `None` if no alert names a target.
    pub async fn labelled_targets(&self, prometheus: &Prometheus<'_>) -> Result<Option<Value>, Error> {
        if self.monitoring.alerts.iter().all(|alert| alert.target.is_none()) {
            return Ok(None);
        }
        let poll = || prometheus.get(Side::Live, "targets?state=active");
        let seen = self.ctx.poll_until("the targets of Prometheus", SEEN_WITHIN, poll).await;
        seen.map(Some).map_err(|late| Error::harness(late.to_string()))
    }

    /// Replays, for each alert, the series that should make it fire. If Gauntlet left out a relabeling, `targets` lack
    /// the labels that the relabeling would have set. A failure that this may explain is reported as skipped.
    pub async fn replay_alerts(&self, rules: &Value, targets: Option<&Value>) -> Result<(), Error> {
        for alert in &self.monitoring.alerts {
            let check = self.check(ALERT_WAITS, &alert.name);
            let mut result = waits::judge(&check, alert, rules, targets).await?;
            if result.is_failed() && alert.target.is_some() {
                let failure = Failure::SilentAlert { expression: &alert.expression };
                result = self.left_out_relabelings.judge(&check, failure, result.finding);
            }
            self.ctx.record(result);
        }
        Ok(())
    }

    /// Checks that target-down alerts fire while all targets are unreachable. The `active` alerts were already active
    /// before, so their checks can fail but not pass.
    pub async fn firing_alerts(&self, prometheus: &Prometheus<'_>, active: &[String]) {
        for alert in self.monitoring.alerts.iter().filter(|alert| alert.is_about_targets()) {
            let check = self.check(ALERT_FIRES, &alert.name);
            let has_answered = AtomicBool::new(false);
            let other_severity = OnceLock::new();
            let poll = async || {
                let delivered = prometheus.delivered().await?;
                has_answered.store(true, Ordering::Relaxed);
                match severity(&delivered, alert) {
                    Some(severity) if severity == alert.severity => Ok(()),
                    // Keep polling: another rule with the same name may still fire with the promised severity.
                    Some(severity) => {
                        Err(not_yet!("its severity is {}", other_severity.get_or_init(|| severity.to_owned())))
                    }
                    None => Err(not_yet!("it does not fire: {}", alert.expression)),
                }
            };
            let seen = self.ctx.poll_until(&format!("the alert {}", alert.name), DELIVERED_WITHIN, poll).await;
            self.ctx.record(match (seen, other_severity.into_inner()) {
                (Ok(()), _) if active.contains(&alert.name) => {
                    check.skipped(AlwaysActive { alert: alert.name.clone() })
                }
                (Ok(()), _) => check.passed(AsExpected),
                (Err(_), Some(severity)) => check.failed(OtherSeverity { severity, promised: alert.severity.clone() }),
                (Err(late), None) if has_answered.into_inner() => self.left_out_relabelings.judge(
                    &check,
                    Failure::SilentAlert { expression: &alert.expression },
                    late.finding(None),
                ),
                (Err(late), None) => check.inconclusive(late.finding(None)),
            });
        }
    }
}

/// Checks that an alert is inactive, given Prometheus's evaluated `rules` and the names of its `metrics`.
fn silence(
    check: &Check,
    alert: &Alert,
    rules: &Value,
    metrics: &Value,
    left_out_relabelings: &LeftOutRelabelings,
) -> CheckResult {
    let all = list(rules, "groups").flat_map(|group| list(group, "rules"));
    let alert_rules: Vec<&Value> = all.filter(|rule| rule["name"] == alert.name.as_str()).collect();
    let query = |rule: &Value| rule["query"].as_str().unwrap_or_default().to_owned();
    let exists = |word: &&str| metrics.as_array().is_some_and(|all| all.contains(&(*word).into()));
    let has_series = |rule: &&Value| words(&query(rule)).any(|word| exists(&word));
    match alert_rules.iter().find(|rule| rule["state"] != "inactive") {
        Some(rule) => {
            let expression = &query(rule);
            // Gauntlet serves the `kube_*` series itself, without relabelings.
            let reads_scraped_series = words(expression).filter(exists).any(|metric| !metric.starts_with("kube_"));
            let finding = Finding::from(AlertActive { expression: expression.clone() });
            left_out_relabelings.judge(check, Failure::ActiveAlert { expression, reads_scraped_series }, finding)
        }
        None if alert_rules.is_empty() => check.failed(NoAlertRule),
        None if alert_rules.iter().any(has_series) => check.passed(AsExpected),
        None => check.skipped(NoSeries { alert: alert.name.clone() }),
    }
}

/// The names of pending and firing alerts.
fn active(rules: &Value) -> Vec<String> {
    let all = list(rules, "groups").flat_map(|group| list(group, "rules"));
    all.filter(|rule| rule["state"] != "inactive").filter_map(|rule| rule["name"].as_str().map(str::to_owned)).collect()
}

/// The latest scrape time of all targets; `None` while any target has not been scraped.
fn last_scrape(targets: &Value) -> Option<Timestamp> {
    let scraped_at = |target: &Value| time(&target["lastScrape"]).filter(|_| target["health"] != "unknown");
    let times: Option<Vec<Timestamp>> = list(targets, "activeTargets").map(scraped_at).collect();
    Some(times?.into_iter().max().unwrap_or(Timestamp::UNIX_EPOCH))
}

/// Whether every rule group was evaluated after the time `scraped`. An earlier evaluation may have lacked some series,
/// so its alert states cannot be trusted.
fn is_evaluated_after(rules: &Value, scraped: Timestamp) -> bool {
    list(rules, "groups").all(|group| time(&group["lastEvaluation"]).is_some_and(|evaluated| evaluated > scraped))
}

fn time(value: &Value) -> Option<Timestamp> {
    value.as_str()?.parse().ok()
}

/// The severity with which the alert reached the Alertmanager. The severity matters because alerts are routed by it. If
/// the alert arrived with several severities, the promised severity is preferred.
fn severity<'a>(delivered: &'a Value, alert: &Alert) -> Option<&'a str> {
    let all = delivered.as_array().into_iter().flatten().map(|delivered| &delivered["labels"]);
    let matching = all.filter(|labels| labels["alertname"] == alert.name.as_str());
    matching
        .map(|labels| labels["severity"].as_str().unwrap_or("none"))
        .max_by_key(|severity| *severity == alert.severity)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inspections::monitoring::relabelings::{Changes, LeftOut};
    use gauntlet_findings::Outcome;
    use gauntlet_manifests::yaml;
    use serde_json::json;

    fn alert() -> Alert {
        yaml::parse("system.yaml", "{name: ShopDown, expression: shop_up == 0, severity: critical, for: 5m}").unwrap()
    }

    #[test]
    fn an_alert_is_silent_only_where_it_has_a_rule_and_series() {
        let check = Check::new("monitoring.scrape", ALERT_SILENT, "monitoring");
        let rule = |name: &str, state: &str| json!({"name": name, "query": "shop_up == 0", "state": state});
        for (rules, metrics, expected) in [
            (vec![rule("ShopDown", "inactive"), rule("Other", "firing")], json!(["shop_up"]), Outcome::Passed),
            (vec![rule("ShopDown", "inactive")], json!(["up"]), Outcome::Skipped),
            (vec![rule("ShopDown", "inactive"), rule("ShopDown", "firing")], json!([]), Outcome::Failed),
            (vec![rule("Other", "inactive")], json!(["shop_up"]), Outcome::Failed),
        ] {
            let rules = json!({"groups": [{"rules": rules}]});
            assert_eq!(
                silence(&check, &alert(), &rules, &metrics, &LeftOutRelabelings::default()).outcome,
                expected,
                "{rules} {metrics}"
            );
        }
    }

    #[test]
    fn a_left_out_filter_explains_only_an_active_alert_on_scraped_series() {
        let check = Check::new("monitoring.scrape", ALERT_SILENT, "monitoring");
        let left_out_relabelings =
            LeftOutRelabelings::new(vec![LeftOut { label: "zone".to_owned(), changes: Changes::Targets }], &json!({}));
        let metrics = json!(["shop_up", "kube_pod_info"]);
        for (query, state, expected) in [
            ("shop_up == 0", "firing", Outcome::Skipped),
            ("shop_up == 0", "inactive", Outcome::Passed),
            ("kube_pod_info > 0", "firing", Outcome::Failed),
            ("absent(typo)", "firing", Outcome::Failed),
        ] {
            let rules = json!({"groups": [{"rules": [{"name": "ShopDown", "query": query, "state": state}]}]});
            assert_eq!(silence(&check, &alert(), &rules, &metrics, &left_out_relabelings).outcome, expected, "{rules}");
        }
    }

    #[test]
    fn pending_and_firing_alerts_are_active() {
        let rules = ["inactive", "pending", "firing"].map(|state| json!({"name": state, "state": state}));
        assert_eq!(active(&json!({"groups": [{"rules": rules}]})), ["pending", "firing"]);
    }

    #[test]
    fn rules_count_once_evaluated_after_every_scrape() {
        let never = "0001-01-01T00:00:00Z";
        let early = "2026-01-01T00:00:01.5Z";
        let late = "2026-01-01T01:00:02+01:00";
        let target = |health: &str, at: &str| json!({"health": health, "lastScrape": at});
        assert_eq!(last_scrape(&json!({"activeTargets": [target("up", early), target("unknown", never)]})), None);
        let scraped = last_scrape(&json!({"activeTargets": [target("down", late), target("up", early)]})).unwrap();
        for (evaluated, expected) in [(never, false), (early, false), ("2026-01-01T00:00:03Z", true)] {
            let rules = json!({"groups": [{"lastEvaluation": evaluated}]});
            assert_eq!(is_evaluated_after(&rules, scraped), expected, "{evaluated}");
        }
    }

    #[test]
    fn an_alert_has_to_arrive_with_its_severity() {
        let delivered = |name: &str, severity: &str| json!({"labels": {"alertname": name, "severity": severity}});
        for (delivered, expected) in [
            (json!([delivered("ShopDown", "critical"), delivered("ShopDown", "info")]), Some("critical")),
            (json!([delivered("ShopDown", "info")]), Some("info")),
            (json!([delivered("Other", "critical")]), None),
        ] {
            assert_eq!(severity(&delivered, &alert()), expected);
        }
    }

    #[test]
    fn target_alerts_are_recognized_by_their_expression() {
        for (expression, expected) in [
            ("sum(up{service=\"web\"}) == 0", true),
            ("up == 0", true),
            ("startup_seconds > 3", false),
            ("kube_pod_up > 3", false),
        ] {
            assert_eq!(
                Alert { expression: expression.to_owned(), ..alert() }.is_about_targets(),
                expected,
                "{expression}"
            );
        }
    }
}
