//! Connections that are as the policies say, and probably not as their author meant. Pure.

use gauntlet_core::contract::network::Expected;
use gauntlet_core::expectation::{ADMITS, PROTECTS};
use gauntlet_core::matrix::{Cell, sentences};
use gauntlet_core::{Check, CheckKind, CheckResult, Outcome, Subject, check_kinds, findings};
use std::collections::BTreeMap;

check_kinds! {
    LIKELY_CALLS = "likely-calls", "the calls that {subject} probably makes get through", "{finding}";
    STAYS_RESTRICTED = "stays-restricted", "the restrictions of {subject} have an effect", "{finding}";
    STORE_CLOSED = "store-closed", "no stranger reaches {subject}", "{finding}";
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

/// One result for each concern whose cells were judged. `check` makes a check of a kind for a promise.
pub fn results(cells: &BTreeMap<Concern, Vec<Cell>>, check: impl Fn(CheckKind, &str) -> Check) -> Vec<CheckResult> {
    let result = |(concern, cells): (&Concern, &Vec<Cell>)| {
        let check = match concern {
            Concern::Call(name) => check(LIKELY_CALLS, ADMITS.id).about(Subject::workload(name)),
            Concern::Restriction(name) => check(STAYS_RESTRICTED, PROTECTS.id).about(Subject::workload(name)),
            Concern::Store(name) => check(STORE_CLOSED, PROTECTS.id).about(Subject::store(name)),
        };
        let mut suspect = cells.iter().filter(|cell| cell.outcome == Some(Outcome::Warning));
        if let Some(first) = suspect.next().cloned() {
            return Some(check.warning(SuspectConnections { first, more: suspect.count() }));
        }
        let have_held = cells.iter().all(|cell| cell.outcome == Some(Outcome::Held));
        have_held.then(|| check.held(NoSuspectConnection { probed: cells.len() }))
    };
    cells.iter().filter_map(result).collect()
}
