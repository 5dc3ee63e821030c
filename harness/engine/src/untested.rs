//! Subjects that a scenario has and cannot test. They make it inconclusive, unless the user accepts the gap.

use crate::context::ResultContext;
use gauntlet_core::coverage::is_untested;
use gauntlet_core::built_in_check::COMPLETE;
use gauntlet_core::verdict::Reason;
use gauntlet_core::{Check, Finding, Subject, Verdict, check_kinds, findings};

check_kinds! {
    pub TESTED = "tested", "{subject} is tested";
}

findings! {
    NotTested { subject: String, why: Finding, accepted: Option<String> } = "not-tested" => {
        let accepted = accepted.as_ref().map_or(String::new(), |reason| format!(" (accepted: {reason})"));
        format!("{subject} is not tested{accepted}: {why}")
    };
}

impl ResultContext {
    /// Records that the deployment has this subject, and that it cannot be tested. Unless the user has accepted that,
    /// the scenario does not pass.
    pub fn cannot_test(&self, subject: Subject, why: impl Into<Finding>) {
        let check = self.tested(subject);
        let accepted = self.acceptance(&check);
        let is_accepted = accepted.is_some();
        let finding = Finding::from(NotTested { subject: check.subject_name().to_owned(), why: why.into(), accepted });
        self.record(match is_accepted {
            true => check.skipped(finding),
            false => check.inconclusive(finding.hint(&format!("to go on without it: --accept '{}=REASON'", COMPLETE.id))),
        });
    }

    /// Whether the user has accepted that this subject is not tested.
    pub fn accepts_untested(&self, subject: Subject) -> bool {
        self.acceptance(&self.tested(subject)).is_some()
    }

    /// Records a subject that is not tested and does not affect the verdict.
    pub fn record_gap(&self, subject: Subject, why: Finding) {
        let check = self.tested(subject);
        self.record(check.skipped(NotTested { subject: check.subject_name().to_owned(), why, accepted: None }));
    }

    fn tested(&self, subject: Subject) -> Check {
        Check::new(self.info.name, TESTED, COMPLETE.id).about(subject)
    }

    fn acceptance(&self, check: &Check) -> Option<String> {
        self.grading.accepted.iter().find(|accepted| accepted.covers(check)).map(|accepted| accepted.reason.clone())
    }
}

/// Whether nothing but untested subjects keeps a scenario from passing. Its cluster is as good as before,
/// and another attempt would end the same.
pub(crate) fn is_only_reason(verdict: &Verdict) -> bool {
    let Verdict::Inconclusive { reasons } = verdict else { return false };
    reasons.iter().all(|reason| matches!(reason, Reason::Undecided { check } if is_untested(check)))
}
