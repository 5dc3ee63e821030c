//! Text for the results of promises in a run.

use super::check::{NOT_CONFIRMED, only_settings};
use super::verdict::skipped;
use crate::promise_result::{JudgedPromise, NotJudged, PromiseResult};
use gauntlet_findings::words::list;
use gauntlet_model::contract::expected_failure::ExpectedFailure;
use std::collections::{BTreeMap, BTreeSet};

/// The heading for promises whose settings are correct, but whose behavior was not tested because the program that
/// enforces the promise did not run.
const ONLY_SETTINGS: &str = "passed, but only the settings were checked";

/// The heading for promises that were checked in part: some checks passed, and the others did not run.
const NOT_ALL_CHECKS: &str = "passed, but not all checks ran";

/// The label of a promise whose failures are all expected.
const EXPECTED_FAILURE: &str = "expected failure";

/// The label of a promise's result. [`why`] gives the reason.
pub fn word(result: &PromiseResult<'_>) -> &'static str {
    match result {
        PromiseResult::Passed
        | PromiseResult::PassedInPart { .. }
        | PromiseResult::PassedWithout { .. }
        | PromiseResult::Configured { .. } => "passed",
        PromiseResult::Failed { .. } => "failed",
        PromiseResult::Warned { .. } | PromiseResult::NotJudged(NotJudged::Unconfirmed { has_failed: true }) => {
            "warning"
        }
        PromiseResult::ExpectedFailure { .. } => EXPECTED_FAILURE,
        PromiseResult::NotJudged(NotJudged::Inconclusive { .. }) => "inconclusive",
        PromiseResult::NotJudged(_) => "skipped",
    }
}

/// The label of a promise's result, with a short reason. Reports group and count promises by this label.
fn group(result: &PromiseResult<'_>) -> String {
    match result {
        PromiseResult::PassedInPart { .. } | PromiseResult::PassedWithout { .. } => NOT_ALL_CHECKS.to_owned(),
        PromiseResult::Configured { .. } => ONLY_SETTINGS.to_owned(),
        PromiseResult::NotJudged(reason) => match short(reason) {
            Some(reason) => format!("{} ({reason})", word(result)),
            None => word(result).to_owned(),
        },
        _ => word(result).to_owned(),
    }
}

/// Explains why the promise did not fully pass, or where it failed. `None` if it passed.
pub fn why(result: &PromiseResult<'_>) -> Option<String> {
    match result {
        PromiseResult::Passed => None,
        PromiseResult::PassedInPart { open } => Some(format!("not all checks ran: {}", open.finding)),
        PromiseResult::PassedWithout { scenarios } => {
            Some(format!("not all checks ran: no result from {}", names(scenarios)))
        }
        PromiseResult::Configured { program } => Some(only_settings(program)),
        PromiseResult::Failed { scenarios } => Some(format!("in {}", names(scenarios))),
        PromiseResult::Warned { warning } => Some(warning.finding.to_string()),
        PromiseResult::ExpectedFailure { failure, entry } => {
            Some(format!("{}; seen: {}", entry.map(why_expected).unwrap_or_default(), failure.finding))
        }
        PromiseResult::NotJudged(reason) => Some(reason_of(reason)),
    }
}

/// The user's reason for expecting a failure, followed by the link if there is one.
pub fn why_expected(entry: &ExpectedFailure) -> String {
    [Some(entry.reason.clone()), entry.link.clone()].into_iter().flatten().collect::<Vec<String>>().join(", ")
}

fn reason_of(reason: &NotJudged<'_>) -> String {
    match reason {
        NotJudged::NoEntry => "no entry of the contract refers to it".to_owned(),
        NotJudged::OtherSystem { system } => format!("the system {system} checks it"),
        NotJudged::NeedsProgram { program } => format!("it needs the real {program}, which does not run here"),
        NotJudged::NotSelected { scenarios } => format!("not selected: {}", names(scenarios)),
        NotJudged::Capabilities { scenarios, missing } => {
            let missing: Vec<String> = missing.iter().map(ToString::to_string).collect();
            let needs = if scenarios.len() == 1 { "needs" } else { "need" };
            format!("{} {needs} {}, which this cluster does not support", names(scenarios), list(&missing))
        }
        NotJudged::Skipped { scenario, reason } => format!("{scenario} was skipped: {}", skipped(reason)),
        NotJudged::Inconclusive { scenarios } => format!("in {}", names(scenarios)),
        NotJudged::Open { check } => check.finding.to_string(),
        NotJudged::Unconfirmed { has_failed: true } => format!("a check failed, but {NOT_CONFIRMED}"),
        NotJudged::Unconfirmed { has_failed: false } => NOT_CONFIRMED.to_owned(),
        NotJudged::Ended { scenarios } => format!("the run ended before {}", names(scenarios)),
        NotJudged::NothingFound { scenarios } => format!("{} found nothing to check for it", names(scenarios)),
    }
}

fn names(scenarios: &BTreeSet<&str>) -> String {
    list(&scenarios.iter().map(|name| (*name).to_owned()).collect::<Vec<String>>())
}

/// States how many promises were checked. `None` if there are no promises.
pub fn headline(promises: &[JudgedPromise<'_>]) -> Option<String> {
    let applicable_count = promises.iter().filter(|promise| promise.is_of_overlay()).count();
    let is_partial = |promise: &JudgedPromise<'_>| [NOT_ALL_CHECKS, ONLY_SETTINGS].contains(&&*group(&promise.result));
    let judged = promises.iter().filter(|promise| promise.is_judged() && !is_partial(promise)).count();
    let count_clause = |(label, words): (&str, &str)| match promises
        .iter()
        .filter(|promise| group(&promise.result) == label)
        .count()
    {
        0 => String::new(),
        count => format!("; {count} {words}"),
    };
    let counted = [
        (EXPECTED_FAILURE, "of them failed as expected"),
        ("warning", "of them had a warning"),
        (NOT_ALL_CHECKS, "more had checks that did not run"),
        (ONLY_SETTINGS, "more had only the settings checked"),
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
        groups.entry(group(&promise.result)).or_default().push(&promise.promised.id);
    }
    let mut groups: Vec<(String, Vec<&str>)> = groups.into_iter().collect();
    groups.sort_by_key(|(_, ids)| ids.len());
    let largest_group = groups.pop_if(|(_, ids)| ids.len() > MAX_LISTED_IDS);
    let which = if groups.is_empty() { "all" } else { "the other" };
    let largest_group = largest_group.map(|(label, ids)| format!("{label}: {which} {}", ids.len()));
    groups.into_iter().map(|(label, ids)| format!("{label}: {}", ids.join(", "))).chain(largest_group).collect()
}

/// A short form of the reason. `None` if it would only repeat the label.
fn short(reason: &NotJudged<'_>) -> Option<&'static str> {
    match reason {
        NotJudged::NoEntry => Some("no entry refers to it"),
        NotJudged::OtherSystem { .. } => Some("checked by another system"),
        NotJudged::NeedsProgram { .. } => Some("needs the real program"),
        NotJudged::NotSelected { .. } => Some("not selected"),
        NotJudged::Capabilities { .. } => Some("not supported by this cluster"),
        NotJudged::Skipped { .. } | NotJudged::Inconclusive { .. } => None,
        NotJudged::Open { .. } => Some("needs the real program or more time"),
        NotJudged::Unconfirmed { .. } => Some("not confirmed"),
        NotJudged::Ended { .. } => Some("the run ended early"),
        NotJudged::NothingFound { .. } => Some("nothing to check"),
    }
}
