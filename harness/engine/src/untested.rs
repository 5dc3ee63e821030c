//! Records subjects, such as stores, that a scenario should test but cannot. Such a subject makes the scenario
//! inconclusive, unless the user has declared it as an expected failure.

use crate::context::ResultContext;
use gauntlet_core::built_in_check::COMPLETE;
use gauntlet_core::coverage::is_untested;
use gauntlet_core::verdict::Reason;
use gauntlet_core::{Check, Finding, Subject, Verdict, check_kinds, findings};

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
        self.grading.expected_failures.iter().find(|entry| entry.covers(check)).map(|entry| entry.reason.clone())
    }
}

/// Whether untested subjects are the only reason why a scenario did not pass. If so, the cluster is undamaged, and a
/// retry would give the same result.
pub(crate) fn is_only_reason(verdict: &Verdict) -> bool {
    let Verdict::Inconclusive { reasons } = verdict else { return false };
    reasons.iter().all(|reason| matches!(reason, Reason::Undecided { check } if is_untested(check)))
}
