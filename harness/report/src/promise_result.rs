//! The results that a promise can have in a run. A *promise* is a guarantee that the system's contract states.

use gauntlet_model::Capability;
use gauntlet_model::contract::expected_failure::ExpectedFailure;
use gauntlet_recording::CheckResult;
use gauntlet_recording::event::Promised;
use gauntlet_recording::verdict::SkipReason;
use std::collections::BTreeSet;

/// A promise of the contract with its result in the run.
#[derive(Debug, Clone, PartialEq)]
pub struct JudgedPromise<'a> {
    pub promised: &'a Promised,
    pub result: PromiseResult<'a>,
}

impl JudgedPromise<'_> {
    /// Whether the promise applies to this overlay.
    pub fn is_of_overlay(&self) -> bool {
        !matches!(self.result, PromiseResult::NotJudged(NotJudged::OtherSystem { .. }))
    }

    pub fn is_judged(&self) -> bool {
        !matches!(self.result, PromiseResult::NotJudged(_))
    }

    /// The section of the documentation that the promise's reference names first. For example, the reference
    /// `guide.md, Security; Scaling` gives `Security`.
    pub fn section(&self) -> &str {
        section(&self.promised.reference)
    }
}

/// The combined result of a promise's checks.
#[derive(Debug, Clone, PartialEq)]
pub enum PromiseResult<'a> {
    Passed,
    /// All checks that ran passed, but at least one check was skipped. `open` is the first skipped check.
    PassedInPart {
        open: &'a CheckResult,
    },
    /// All checks that ran passed, but `scenarios` should have checked the promise too, and gave no result for it.
    PassedWithout {
        scenarios: BTreeSet<&'a str>,
    },
    /// The settings are as promised, but the program that enforces them did not run.
    Configured {
        program: &'a str,
    },
    Failed {
        scenarios: BTreeSet<&'a str>,
    },
    /// A check gave a warning: the promise probably fails.
    Warned {
        warning: &'a CheckResult,
    },
    /// Failed, as expected.
    ExpectedFailure {
        failure: &'a CheckResult,
        entry: Option<&'a ExpectedFailure>,
    },
    NotJudged(NotJudged<'a>),
}

/// Why a promise was not checked.
#[derive(Debug, Clone, PartialEq)]
pub enum NotJudged<'a> {
    /// No entry of the contract refers to the promise on this overlay.
    NoEntry,
    /// The contract of another bundled system checks the promise.
    OtherSystem {
        system: &'a str,
    },
    /// No scenario checks the promise, and the program that enforces it does not run.
    NeedsProgram {
        program: &'a str,
    },
    /// None of the scenarios that check the promise was selected.
    NotSelected {
        scenarios: BTreeSet<&'a str>,
    },
    /// The cluster cannot do what these scenarios need.
    Capabilities {
        scenarios: BTreeSet<&'a str>,
        missing: BTreeSet<Capability>,
    },
    Skipped {
        scenario: &'a str,
        reason: &'a SkipReason,
    },
    Inconclusive {
        scenarios: BTreeSet<&'a str>,
    },
    /// Checking the promise needs the real program or more time.
    Open {
        check: &'a CheckResult,
    },
    /// Nobody has confirmed the promise, so its checks do not affect any verdict.
    Unconfirmed {
        has_failed: bool,
    },
    /// The run ended before these scenarios had a result.
    Ended {
        scenarios: BTreeSet<&'a str>,
    },
    /// These scenarios ran, but found nothing to check for the promise.
    NothingFound {
        scenarios: BTreeSet<&'a str>,
    },
}

fn section(reference: &str) -> &str {
    let after_document = reference.split_once(", ").map_or(reference, |(_, place)| place);
    after_document.split([',', ';']).next().unwrap_or_default().trim()
}
