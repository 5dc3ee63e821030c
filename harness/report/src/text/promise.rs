//! Text for the results of promises in a run.

use crate::promise_result::{JudgedPromise, Status};
use gauntlet_model::contract::expected_failure::ExpectedFailure;
use std::collections::BTreeMap;

/// The label of a promise's result, with a short reason. Reports group and count promises by this label.
fn group(status: Status) -> String {
    let word = status.word();
    match status {
        Status::PassedInPart => format!("{word}, but not all checks ran"),
        Status::Configured => format!("{word}, but only the settings were checked"),
        Status::Unconfirmed { .. } => format!("{word} (not confirmed)"),
        Status::OtherSystem => format!("{word} (checked by another system)"),
        Status::Skipped(Some(reason)) => format!("{word} ({reason})"),
        _ => word.to_owned(),
    }
}

/// The user's reason for expecting a failure, followed by the link if there is one.
pub fn why_expected(entry: &ExpectedFailure) -> String {
    [Some(entry.reason.clone()), entry.link.clone()].into_iter().flatten().collect::<Vec<String>>().join(", ")
}

/// States how many promises were checked. `None` if there are no promises.
pub fn headline(promises: &[JudgedPromise<'_>]) -> Option<String> {
    let applicable_count = promises.iter().filter(|promise| promise.is_of_overlay()).count();
    let is_partial =
        |promise: &JudgedPromise<'_>| matches!(promise.result.status, Status::PassedInPart | Status::Configured);
    let judged = promises.iter().filter(|promise| promise.is_judged() && !is_partial(promise)).count();
    let count_clause = |(status, words): (Status, &str)| {
        let count = promises.iter().filter(|promise| promise.result.status == status).count();
        if count == 0 { String::new() } else { format!("; {count} {words}") }
    };
    let counted = [
        (Status::ExpectedFailure, "of them failed as expected"),
        (Status::Warned, "of them had a warning"),
        (Status::PassedInPart, "more had checks that did not run"),
        (Status::Configured, "more had only the settings checked"),
    ];
    let caveats = counted.map(count_clause).concat();
    let other_system_clause = match promises.len() - applicable_count {
        0 => String::new(),
        count => format!("; {count} more left to another system"),
    };
    let checked = match (judged, applicable_count) {
        (0, 1) if promises.iter().any(is_partial) => "0 of 1 promise of the contract".to_owned(),
        (0, 0 | 1) => "no promise of the contract".to_owned(),
        (1, 1) => "1 of 1 promise of the contract".to_owned(),
        (_, all) if judged == all => format!("all {all} promises of the contract"),
        (_, all) => format!("{judged} of the {all} promises of the contract"),
    };
    let headline = format!("This run checked {checked}{caveats}{other_system_clause}");
    (!promises.is_empty()).then_some(headline)
}

/// Groups the promises by result, and lists the ids of each group on one line, smallest group first. If the largest
/// group has many ids, only their number is shown.
pub fn by_result(promises: &[JudgedPromise<'_>]) -> Vec<String> {
    /// About as many ids as fit on a line.
    const MAX_LISTED_IDS: usize = 10;
    let mut groups: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for promise in promises {
        groups.entry(group(promise.result.status)).or_default().push(&promise.promised.id);
    }
    let mut groups: Vec<(String, Vec<&str>)> = groups.into_iter().collect();
    groups.sort_by_key(|(_, ids)| ids.len());
    let largest_group = groups.pop_if(|(_, ids)| ids.len() > MAX_LISTED_IDS);
    let which = if groups.is_empty() { "all" } else { "the other" };
    let largest_group = largest_group.map(|(label, ids)| format!("{label}: {which} {}", ids.len()));
    groups.into_iter().map(|(label, ids)| format!("{label}: {}", ids.join(", "))).chain(largest_group).collect()
}
