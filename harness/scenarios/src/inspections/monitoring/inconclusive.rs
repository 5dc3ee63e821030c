//! Decides whether a relabeling that Gauntlet left out may have caused a missing metric or a wrong alert. If so, the
//! check is skipped; otherwise it fails. Pure.

use super::relabelings::{Changes, LeftOut};
use gauntlet_findings::{Finding, findings};
use gauntlet_manifests::list;
use gauntlet_model::contract::policy::words;
use gauntlet_recording::{Check, CheckResult};
use serde_json::Value;
use std::collections::BTreeSet;

findings! {
    RelabelingsLeftOut { labels: Vec<String> } = "relabelings-left-out"
        => format!(
            "relabelings that read {} were left out, since the values are unknown",
            gauntlet_findings::words::list(labels)
        );
}

/// The label that holds the name of a metric.
const NAME: &str = "__name__";

/// What went wrong.
#[derive(Debug, Clone, Copy)]
pub enum Failure<'a> {
    MissingMetric,
    /// An alert with this expression is active on the healthy system.
    ActiveAlert {
        expression: &'a str,
        reads_scraped_series: bool,
    },
    /// An alert with this expression does not fire while all targets are unreachable.
    SilentAlert {
        expression: &'a str,
    },
}

/// The left-out relabelings of the monitors that have targets.
#[derive(Debug, Default)]
pub struct LeftOutRelabelings {
    left_out: Vec<LeftOut>,
    /// The name and the expression of each recording rule, in the order of evaluation.
    recorded: Vec<(String, String)>,
}

impl LeftOutRelabelings {
    /// `rules` are the deployment's rule groups.
    pub fn new(left_out: Vec<LeftOut>, rules: &Value) -> Self {
        let all = list(rules, "groups").flat_map(|group| list(group, "rules"));
        let recorded = |rule: &Value| Some((rule["record"].as_str()?.to_owned(), rule["expr"].as_str()?.to_owned()));
        Self { left_out, recorded: all.filter_map(recorded).collect() }
    }

    /// The result of a failed check: failed, or skipped if a left-out relabeling may be the cause.
    pub fn judge(&self, check: &Check, failure: Failure<'_>, finding: Finding) -> CheckResult {
        let causes: Vec<&LeftOut> =
            self.left_out.iter().filter(|left_out| self.may_cause(&left_out.changes, failure)).collect();
        if causes.is_empty() { check.failed(finding) } else { check.skipped(not_applied(causes)) }
    }

    fn may_cause(&self, changes: &Changes, failure: Failure<'_>) -> bool {
        match (changes, failure) {
            (Changes::Label(label), Failure::MissingMetric | Failure::ActiveAlert { .. }) if label == NAME => true,
            (Changes::Label(label), Failure::ActiveAlert { expression, .. } | Failure::SilentAlert { expression }) => {
                self.words_behind(expression).contains(label.as_str())
            }
            (Changes::Url, Failure::MissingMetric | Failure::ActiveAlert { .. }) => true,
            (
                Changes::Targets | Changes::Samples | Changes::UnknownLabels,
                Failure::ActiveAlert { reads_scraped_series, .. },
            ) => reads_scraped_series,
            (Changes::UnknownLabels, Failure::SilentAlert { .. }) => true,
            // No other combination explains the failure. For example, leaving out a filter cannot make a series go
            // missing, and the URL of a target does not matter if the target is unreachable anyway.
            _ => false,
        }
    }

    /// The words of an expression, and of all recording rules that it reads, directly or through other recording rules.
    fn words_behind<'a>(&'a self, expression: &'a str) -> BTreeSet<&'a str> {
        let mut found: BTreeSet<&str> = words(expression).collect();
        for (name, recorded) in self.recorded.iter().rev() {
            if found.contains(name.as_str()) {
                found.extend(words(recorded));
            }
        }
        found
    }
}

/// Why a check that depends on these omitted rules is skipped.
pub fn not_applied<'a>(rules: impl IntoIterator<Item = &'a LeftOut>) -> Finding {
    let labels: BTreeSet<String> = rules.into_iter().map(|rule| rule.label.clone()).collect();
    Finding::from(RelabelingsLeftOut { labels: labels.into_iter().collect() })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inspections::monitoring::alerts::ALERT_SILENT;
    use gauntlet_findings::Outcome::{Failed, Skipped};
    use serde_json::json;

    #[test]
    fn a_left_out_rule_explains_only_what_it_may_cause() {
        let check = Check::new("monitoring.scrape", ALERT_SILENT, "monitoring");
        let rules = json!({"groups": [{"rules": [{"record": "zone:up", "expr": "sum by (zone) (up)"}]}]});
        let label = |name: &str| Changes::Label(name.to_owned());
        let active = |expression, reads_scraped_series| Failure::ActiveAlert { expression, reads_scraped_series };
        let silent = |expression| Failure::SilentAlert { expression };
        for (changes, failure, expected) in [
            (label("zone"), Failure::MissingMetric, Failed),
            (label(NAME), Failure::MissingMetric, Skipped),
            (Changes::Url, Failure::MissingMetric, Skipped),
            (Changes::Samples, Failure::MissingMetric, Failed),
            (label("zone"), active("up == 0", true), Failed),
            (label("zone"), active("absent(up{zone=\"a\"})", true), Skipped),
            (label("zone"), active("count(zone:up) < 2", true), Skipped),
            (Changes::Targets, active("up == 0", true), Skipped),
            (Changes::Targets, active("vector(1)", false), Failed),
            (label("zone"), silent("up{job=\"typo\"} == 0"), Failed),
            (label("zone"), silent("up{zone=\"a\"} == 0"), Skipped),
            (Changes::Targets, silent("up{job=\"typo\"} == 0"), Failed),
            (Changes::UnknownLabels, silent("up{zone=\"a\"} == 0"), Skipped),
        ] {
            let left_out_relabelings =
                LeftOutRelabelings::new(vec![LeftOut { label: "node".to_owned(), changes: changes.clone() }], &rules);
            let result = left_out_relabelings.judge(&check, failure, Finding::quote("wrong"));
            assert_eq!(result.outcome, expected, "{changes:?} {failure:?}");
        }
    }
}
