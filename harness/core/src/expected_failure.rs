//! Expected failures: known failures that are reported but do not affect the verdict.

use crate::check::{Check, CheckResult, Subject};
use crate::checks::findings::StaleAddress;
use crate::contract::OverlayContract;
use crate::contract::expected_failure::FailureCause;
use crate::finding::Finding;
use crate::pattern;
use crate::startup::NotStarted;
use serde::{Deserialize, Serialize};

impl FailureCause {
    fn from_finding(finding: &Finding) -> Option<Self> {
        let is_quota = finding.read::<NotStarted>().is_some_and(|not_started| not_started.cause.is_quota());
        finding.is::<StaleAddress>().then_some(Self::StaleDns).or(is_quota.then_some(Self::Quota))
    }
}

/// A failure that a run expects.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct ExpectedFailure {
    /// The id of the promise or built-in check, as it appears in results.
    pub promise: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub check: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subject: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<FailureCause>,
    pub reason: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub link: Option<String>,
}

impl ExpectedFailure {
    /// Whether this entry would make the result an expected failure. The result's outcome is not considered.
    pub fn matches(&self, result: &CheckResult) -> bool {
        self.covers(&result.check)
            && self.cause.is_none_or(|cause| FailureCause::from_finding(&result.finding) == Some(cause))
    }

    /// Whether the failure shows only in some runs, so that a run without it does not mean that it is fixed.
    pub fn is_intermittent(&self) -> bool {
        self.cause == Some(FailureCause::StaleDns)
    }

    /// Whether the entry is about this check.
    pub fn covers(&self, check: &Check) -> bool {
        let subject = check.subject.as_ref().and_then(Subject::name);
        self.promise == check.promise
            && self.check.as_ref().is_none_or(|id| pattern::matches(id, &check.id.to_string()))
            && self.subject.as_ref().is_none_or(|name| subject == Some(name))
    }
}

/// Marks the result as an expected failure if one of these entries matches it.
pub fn counted(expected_failures: &[ExpectedFailure], result: CheckResult) -> CheckResult {
    if expected_failures.iter().any(|expected| expected.matches(&result)) { result.expected_to_fail() } else { result }
}

impl OverlayContract<'_> {
    /// The failures that the contract expects for this overlay.
    pub fn expected_failures(self) -> Vec<ExpectedFailure> {
        let entries = self.expected_failure_entries().map(|entry| ExpectedFailure {
            promise: entry.promise.value.clone(),
            check: entry.check.clone(),
            subject: entry.subject.clone(),
            cause: entry.cause,
            reason: entry.reason.value.clone(),
            link: entry.link.clone(),
        });
        entries.collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::Outcome;
    use crate::checks::findings::Unavailable;
    use crate::contract::Contract;
    use crate::startup::StartupCause;

    const SHOP: &str = "
name: shop
title: A shop
document: none
overlays: {production: {path: deploy, default: true}, base: {path: base}}
promises:
  - {id: updates, says: updates are not noticed, reference: README, builtInChecks: [kubernetes.rolling-restart]}
prerequisites: {namespaces: [shop]}
workloads: []
steadyState: {within: 5m}
objectives: {}
expectedFailures:
";

    fn expected_failures(entries: &str, overlay: &str) -> Vec<ExpectedFailure> {
        let contract = Contract::parse("system.yaml", &format!("{SHOP}{entries}")).unwrap();
        contract.for_overlay(Some(overlay)).unwrap().expected_failures()
    }

    #[test]
    fn an_entry_covers_its_promise_and_its_overlay() {
        let entry = "  - {promise: updates, reason: known, overlays: [base]}\n";
        let known = expected_failures(entry, "base");
        assert!(known[0].covers(&Check::new("release.restart", "restarts", "updates")));
        assert!(!known[0].covers(&Check::new("release.restart", "restarts", "kubernetes.starts")));
        assert_eq!(expected_failures(entry, "production"), []);
    }

    #[test]
    fn an_entry_may_be_for_some_checks_only() {
        for check in ["release.restart/restarts", "release.restart/*"] {
            let entry = format!("  - {{promise: updates, check: {check}, reason: known}}\n");
            let known = expected_failures(&entry, "base");
            assert!(known[0].covers(&Check::new("release.restart", "restarts", "updates")));
            assert!(!known[0].covers(&Check::new("release.rollback", "restarts", "updates")));
        }
    }

    #[test]
    fn an_entry_with_a_cause_matches_no_other_failure_of_its_check() {
        let client = || "db".to_owned();
        let us = 30;
        let limit_us = 20;
        let stale = Finding::from(StaleAddress { client: client(), name: "db-0".into(), us, stale_us: 25, limit_us });
        let unavailable = Finding::from(Unavailable { client: client(), group: None, us, limit_us });
        let refused = |message: &str| Finding::from(StartupCause::PodsRefused { message: message.into() });
        for (cause, finding, expected) in [
            ("stale-dns", stale.clone(), Outcome::ExpectedFailure),
            ("stale-dns", unavailable, Outcome::Failed),
            ("quota", refused("pods is forbidden: exceeded quota: shop"), Outcome::ExpectedFailure),
            ("quota", refused("violates PodSecurity"), Outcome::Failed),
            ("quota", stale, Outcome::Failed),
        ] {
            let entry = format!("  - {{promise: updates, cause: {cause}, reason: known}}\n");
            let known = expected_failures(&entry, "base");
            let result = counted(&known, Check::new("release.restart", "served", "updates").failed(finding));
            assert_eq!(result.outcome, expected, "{cause}: {:?}", result.finding);
        }
    }

    #[test]
    fn invalid_entries_are_reported_with_their_location() {
        for (entry, expected) in [
            (
                "  - {promise: update, reason: known}\n",
                "system.yaml:13:15: no promise or built-in check is called `update`",
            ),
            // The results of this built-in check carry the id of the promise `updates`, so an entry cannot single them
            // out by the built-in check's id.
            (
                "  - {promise: kubernetes.rolling-restart, reason: known}\n",
                "is checked as part of the promise `updates`",
            ),
            ("  - {promise: updates, reason: \"\"}\n", "needs a reason"),
        ] {
            let problems = Contract::parse("system.yaml", &format!("{SHOP}{entry}")).unwrap_err().to_string();
            assert!(problems.contains(expected), "{problems}");
        }
    }
}
