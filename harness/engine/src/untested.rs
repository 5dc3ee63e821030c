//! Records subjects, such as stores, that a scenario should test but cannot. Such a subject makes the scenario
//! inconclusive, unless the user has declared it as an expected failure. Also decides about a whole scenario that
//! applies but cannot run: only its name leaves it out.

use crate::context::ResultContext;
use gauntlet_checks::expected_failure;
use gauntlet_findings::built_in_check::COMPLETE;
use gauntlet_findings::{Finding, findings};
use gauntlet_model::contract::expected_failure::ExpectedFailure;
use gauntlet_recording::coverage::is_untested;
use gauntlet_recording::verdict::{Reason, SkipReason};
use gauntlet_recording::{Check, Subject, Verdict, check_kinds};

check_kinds! {
    pub TESTED = "tested", "{subject} is tested";
}

findings! {
    NotTested { subject: String, why: Finding, expected_because: Option<String> } = "not-tested" => {
        let expected_because = expected_because.as_ref().map_or(String::new(), |why| format!(" (expected: {why})"));
        format!("{subject} is not tested{expected_because}: {why}")
    };
}

impl ResultContext {
    /// Records that the deployment has this subject, and that it cannot be tested. Unless the user expects that,
    /// the scenario does not pass.
    pub fn cannot_test(&self, subject: Subject, why: impl Into<Finding>) {
        let check = self.tested(subject);
        let expected_because = self.why_expected(&check);
        let is_expected = expected_because.is_some();
        let finding =
            Finding::from(NotTested { subject: check.subject_name().to_owned(), why: why.into(), expected_because });
        self.record(match is_expected {
            true => check.skipped(finding),
            false => check
                .inconclusive(finding.hint(&format!("to go on without it: --expect-failure '{}=REASON'", COMPLETE.id))),
        });
    }

    /// Records that the scenario applies and would check `promise`, but cannot run here. Unless the contract leaves the
    /// scenario out by name, it does not pass.
    pub fn cannot_run(&self, promise: &str, why: impl Into<Finding>) {
        let name = self.info.name;
        let check = self.tested(Subject::entry(name));
        let expected_because = why_left_out(&self.grading.expected_failures, name).map(str::to_owned);
        let is_expected = expected_because.is_some();
        let finding = Finding::from(NotTested { subject: name.to_owned(), why: why.into(), expected_because });
        self.without_fault();
        self.record(self.check(TESTED, promise).about(Subject::entry(name)).skipped(finding.clone()));
        if !is_expected {
            self.record(check.inconclusive(finding.hint(&format!("to go on without it: --skip {name}"))));
        }
    }

    /// Whether the user expects that this subject is not tested.
    pub fn is_expected_untested(&self, subject: Subject) -> bool {
        self.why_expected(&self.tested(subject)).is_some()
    }

    /// Records a subject that is not tested and does not affect the verdict.
    pub fn record_gap(&self, subject: Subject, why: Finding) {
        let check = self.tested(subject);
        self.record(check.skipped(NotTested { subject: check.subject_name().to_owned(), why, expected_because: None }));
    }

    fn tested(&self, subject: Subject) -> Check {
        Check::new(self.info.name, TESTED, COMPLETE.id).about(subject)
    }

    fn why_expected(&self, check: &Check) -> Option<String> {
        self.grading
            .expected_failures
            .iter()
            .find(|entry| expected_failure::covers(entry, check))
            .map(|entry| entry.reason.clone())
    }
}

/// The reason with which the contract leaves a scenario out. An entry without a subject does not count: it was written
/// for a store or a backup, and would switch off any test whose program disappears.
fn why_left_out<'a>(expected_failures: &'a [ExpectedFailure], scenario: &str) -> Option<&'a str> {
    let names_it =
        |entry: &&ExpectedFailure| entry.promise == COMPLETE.id && entry.subject.as_deref() == Some(scenario);
    expected_failures.iter().find(names_it).map(|entry| entry.reason.as_str())
}

/// Makes the verdict of a scenario inconclusive if it was skipped only because the cluster lacks what it needs.
pub(crate) fn unless_left_out(verdict: Verdict, scenario: &str, expected_failures: &[ExpectedFailure]) -> Verdict {
    match &verdict {
        Verdict::Skipped { reason: SkipReason::MissingCapabilities { .. } | SkipReason::Unsuited { .. } }
            if why_left_out(expected_failures, scenario).is_none() =>
        {
            verdict.required()
        }
        _ => verdict,
    }
}

/// Whether untested subjects are the only reason why a scenario did not pass. If so, the cluster is undamaged, and a
/// retry would give the same result.
pub(crate) fn is_only_reason(verdict: &Verdict) -> bool {
    let Verdict::Inconclusive { reasons } = verdict else { return false };
    reasons.iter().all(|reason| matches!(reason, Reason::Undecided { check } if is_untested(check)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_model::Capability;

    #[test]
    fn only_its_name_leaves_out_a_scenario_that_the_cluster_cannot_run() {
        let unsuited = || SkipReason::Unsuited { capability: Capability::StopNode };
        for (reason, subject, expected) in [
            (unsuited(), Some("node.loss"), "skipped"),
            (unsuited(), Some("node.freeze"), "inconclusive"),
            (unsuited(), None, "inconclusive"),
            (SkipReason::NotApplicable { cause: Finding::quote("it has no pods") }, None, "skipped"),
        ] {
            let entry = ExpectedFailure {
                promise: COMPLETE.id.to_owned(),
                check: None,
                subject: subject.map(str::to_owned),
                cause: None,
                reason: "the nodes are shared".to_owned(),
                link: None,
            };
            assert_eq!(unless_left_out(Verdict::Skipped { reason }, "node.loss", &[entry]).word(), expected);
        }
    }
}
