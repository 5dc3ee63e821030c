//! Warns about connections that behave as the NetworkPolicies say, but probably not as the policies' author intended.
//!

use gauntlet_findings::built_in_check::{ADMITS, PROTECTS};
use gauntlet_findings::{Outcome, findings};
use gauntlet_model::contract::network::Expected;
use gauntlet_recording::matrix::{Cell, sentences};
use gauntlet_recording::{Check, CheckKind, CheckResult, Subject, check_kinds};
use serde::{Deserialize, Serialize};

check_kinds! {
    LIKELY_CALLS = "likely-calls", "NetworkPolicies allow the calls that {subject} probably makes", "{finding}";
    STAYS_RESTRICTED = "stays-restricted", "the NetworkPolicy restrictions of {subject} take effect", "{finding}";
    STORE_CLOSED = "store-closed", "no unrelated pod can connect to {subject}", "{finding}";
}

findings! {
    SuspectConnections { first: Cell, more: usize } = "suspect-connections" => {
        let happens = if matches!(first.expected, Expected::Allowed(_)) { "is blocked" } else { "gets through" };
        let more = if *more > 0 { format!(" (and {more} more)") } else { String::new() };
        format!("{} {happens}{more}: {}", sentences::connection(first), first.expected.row())
    };
    NoSuspectConnection { probed: usize } = "no-suspect-connection"
        => format!("{probed} of {probed} connections are as expected");
}

/// What a warning is about, with the name of the workload or the store.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Concern {
    Call(String),
    Restriction(String),
    Store(String),
}

/// The connections that one concern is about.
#[derive(Serialize, Deserialize)]
pub struct Suspects {
    check: Check,
    cells: Vec<Cell>,
}

impl Suspects {
    /// `check` builds a check from its kind and the id of a promise.
    pub fn new(concern: &Concern, cells: Vec<Cell>, check: impl Fn(CheckKind, &str) -> Check) -> Self {
        let check = match concern {
            Concern::Call(name) => check(LIKELY_CALLS, ADMITS.id).about(Subject::workload(name)),
            Concern::Restriction(name) => check(STAYS_RESTRICTED, PROTECTS.id).about(Subject::workload(name)),
            Concern::Store(name) => check(STORE_CLOSED, PROTECTS.id).about(Subject::store(name)),
        };
        Self { check, cells }
    }

    /// Returns a warning if a connection is suspect, and a pass if all probes passed. Otherwise returns `None`.
    pub fn check(&self) -> Option<CheckResult> {
        let mut suspect = self.cells.iter().filter(|cell| cell.outcome == Some(Outcome::Warning));
        if let Some(first) = suspect.next().cloned() {
            return Some(self.check.warning(SuspectConnections { first, more: suspect.count() }));
        }
        let all_passed = self.cells.iter().all(|cell| cell.outcome == Some(Outcome::Passed));
        all_passed.then(|| self.check.passed(NoSuspectConnection { probed: self.cells.len() }))
    }
}
