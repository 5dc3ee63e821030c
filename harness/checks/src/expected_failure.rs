//! Expected failures: known failures that are reported but do not affect the verdict.

use crate::findings::StaleAddress;
use crate::startup::NotStarted;
use gauntlet_findings::finding::Finding;
use gauntlet_manifests::pattern;
use gauntlet_model::contract::expected_failure::{ExpectedFailure, FailureCause};
use gauntlet_recording::check::{Check, CheckResult, Subject};

fn cause_of(finding: &Finding) -> Option<FailureCause> {
    if finding.is::<StaleAddress>() {
        Some(FailureCause::StaleDns)
    } else if finding.read::<NotStarted>().is_some_and(|not_started| not_started.cause.is_quota()) {
        Some(FailureCause::Quota)
    } else {
        None
    }
}

/// Whether the entry would make the result an expected failure. The result's outcome is not considered.
pub fn matches(expected: &ExpectedFailure, result: &CheckResult) -> bool {
    covers(expected, &result.check) && expected.cause.is_none_or(|cause| cause_of(&result.finding) == Some(cause))
}

/// Whether the entry is about this check.
pub fn covers(expected: &ExpectedFailure, check: &Check) -> bool {
    let subject = check.subject.as_ref().and_then(Subject::name);
    expected.promise == check.promise
        && expected.check.as_ref().is_none_or(|id| pattern::matches(id, &check.id.to_string()))
        && expected.subject.as_ref().is_none_or(|name| subject == Some(name))
}

/// Marks the result as an expected failure if one of these entries matches it.
pub fn counted(expected_failures: &[ExpectedFailure], result: CheckResult) -> CheckResult {
    if expected_failures.iter().any(|expected| matches(expected, &result)) { result.expected_to_fail() } else { result }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::findings::Unavailable;
    use crate::startup::StartupCause;
    use gauntlet_findings::Outcome;
    use gauntlet_model::contract::Contract;

    const SHOP: &str = "
name: shop
overlays: {production: {path: deploy, default: true}, base: {path: base}}
promises:
  - {id: updates, says: updates are not noticed, reference: README, builtInChecks: [kubernetes.rolling-restart]}
prerequisites: {namespaces: [shop]}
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
        assert!(covers(&known[0], &Check::new("release.restart", "restarts", "updates")));
        assert!(!covers(&known[0], &Check::new("release.restart", "restarts", "kubernetes.starts")));
        assert_eq!(expected_failures(entry, "production"), []);
    }

    #[test]
    fn an_entry_may_be_for_some_checks_only() {
        for check in ["release.restart/restarts", "release.restart/*"] {
            let entry = format!("  - {{promise: updates, check: {check}, reason: known}}\n");
            let known = expected_failures(&entry, "base");
            assert!(covers(&known[0], &Check::new("release.restart", "restarts", "updates")));
            assert!(!covers(&known[0], &Check::new("release.rollback", "restarts", "updates")));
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
                "system.yaml:8:15: no promise or built-in check is called `update`",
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
