//! The results that a promise can have in a run. A *promise* is a guarantee that the system's contract states.

use gauntlet_recording::event::Promised;

/// A promise of the contract with its result in the run.
#[derive(Debug, Clone, PartialEq)]
pub struct JudgedPromise<'a> {
    pub promised: &'a Promised,
    pub result: PromiseResult,
}

impl JudgedPromise<'_> {
    /// Whether the promise applies to this overlay.
    pub fn is_of_overlay(&self) -> bool {
        self.result.status != Status::OtherSystem
    }

    pub fn is_judged(&self) -> bool {
        !matches!(
            self.result.status,
            Status::Inconclusive | Status::Unconfirmed { .. } | Status::OtherSystem | Status::Skipped(_)
        )
    }

    /// The section of the documentation that the promise's reference names first. For example, the reference
    /// `guide.md, Security; Scaling` gives `Security`.
    pub fn section(&self) -> &str {
        let reference = self.promised.reference.as_str();
        let after_document = reference.split_once(", ").map_or(reference, |(_, place)| place);
        after_document.split([',', ';']).next().unwrap_or_default().trim()
    }
}

/// The combined result of a promise's checks.
#[derive(Debug, Clone, PartialEq)]
pub struct PromiseResult {
    pub status: Status,
    /// Why the promise did not fully pass, or where it failed. `None` if it passed.
    pub why: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Status {
    Passed,
    /// All checks that ran passed, but a check was skipped, or a scenario gave no result for the promise.
    PassedInPart,
    /// The settings are as promised, but the program that enforces them did not run.
    Configured,
    Failed,
    /// A check gave a warning: the promise probably fails.
    Warned,
    /// Failed, as expected.
    ExpectedFailure,
    Inconclusive,
    /// Nobody has confirmed the promise, so its checks do not affect any verdict.
    Unconfirmed {
        has_failed: bool,
    },
    /// The contract of another bundled system checks the promise.
    OtherSystem,
    /// Not checked, with a short form of the reason. `None` if that would only repeat the label.
    Skipped(Option<&'static str>),
}

impl Status {
    pub fn because(self, why: impl ToString) -> PromiseResult {
        PromiseResult { status: self, why: Some(why.to_string()) }
    }

    /// The label in reports.
    pub fn word(self) -> &'static str {
        match self {
            Self::Passed | Self::PassedInPart | Self::Configured => "passed",
            Self::Failed => "failed",
            Self::Warned | Self::Unconfirmed { has_failed: true } => "warning",
            Self::ExpectedFailure => "expected failure",
            Self::Inconclusive => "inconclusive",
            Self::Unconfirmed { has_failed: false } | Self::OtherSystem | Self::Skipped(_) => "skipped",
        }
    }
}
