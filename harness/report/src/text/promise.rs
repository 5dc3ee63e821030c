//! Text for the results of promises in a run.

use super::verdict::skipped;
use crate::promise_result::{JudgedPromise, NotJudged, PromiseResult};
use gauntlet_core::expected_failure::ExpectedFailure;
use gauntlet_core::event::RunHeader;
use gauntlet_core::words::list;
use gauntlet_core::{CheckResult, Outcome};
use std::collections::{BTreeMap, BTreeSet};

/// Label of a promise whose settings are as promised, but whose enforcing program did not run.
pub const CONFIGURED: &str = "configured, not proven";

const WARNED: &str = "with a warning";

const PARTLY: &str = "partly judged";

/// The label of a promise whose failures are all expected.
const EXPECTED_FAILURE: &str = "expected failure";

/// The label of a promise's result.
pub fn word(result: &PromiseResult<'_>) -> &'static str {
    match result {
        PromiseResult::Passed => "passed",
        PromiseResult::PassedInPart { .. } | PromiseResult::PassedWithout { .. } => PARTLY,
        PromiseResult::Configured { .. } => CONFIGURED,
        PromiseResult::Failed { .. } => "failed",
        PromiseResult::Warned { .. } => WARNED,
        PromiseResult::ExpectedFailure { .. } => EXPECTED_FAILURE,
        PromiseResult::NotJudged(NotJudged::Unconfirmed) => "unconfirmed",
        PromiseResult::NotJudged(_) => "not judged",
    }
}

/// The label of a check's outcome in the run with this header.
pub fn word_of_check(header: Option<&RunHeader>, result: &CheckResult) -> &'static str {
    let absent_program = header.and_then(|header| header.absent_program(result));
    match result.outcome {
        Outcome::Passed if absent_program.is_some() => CONFIGURED,
        _ => super::check::word(result),
    }
}

/// Explains a result: why the promise is neither passed nor failed, or where it fails. `None` if it passed.
pub fn why(result: &PromiseResult<'_>) -> Option<String> {
    match result {
        PromiseResult::Passed => None,
        PromiseResult::PassedInPart { open } => Some(format!("what was judged passed; open: {}", open.finding)),
        PromiseResult::PassedWithout { scenarios } => {
            Some(format!("what was judged passed; no result from {}", names(scenarios)))
        }
        PromiseResult::Configured { program } => Some(format!("{program} enforces it, but did not run")),
        PromiseResult::Failed { scenarios } => Some(format!("in {}", names(scenarios))),
        PromiseResult::Warned { warning } => Some(warning.finding.to_string()),
        PromiseResult::ExpectedFailure { failure, entry } => {
            Some(format!("{}; seen: {}", entry.map(why_expected).unwrap_or_default(), failure.finding))
        }
        PromiseResult::NotJudged(reason) => Some(reason_of(reason)),
    }
}

/// The reason and the link with which a failure is expected.
pub fn why_expected(entry: &ExpectedFailure) -> String {
    [Some(entry.reason.clone()), entry.link.clone()].into_iter().flatten().collect::<Vec<String>>().join(", ")
}

fn reason_of(reason: &NotJudged<'_>) -> String {
    match reason {
        NotJudged::NoEntry => "no entry of the contract refers to it".to_owned(),
        NotJudged::OtherSystem { system } => format!("the system {system} judges it"),
        NotJudged::NeedsProgram { program } => format!("it needs the real {program}, which does not run here"),
        NotJudged::NotSelected { scenarios } => format!("not selected: {}", names(scenarios)),
        NotJudged::Capabilities { scenarios, missing } => {
            let missing: Vec<String> = missing.iter().map(ToString::to_string).collect();
            let needs = if scenarios.len() == 1 { "needs" } else { "need" };
            format!("{} {needs} {}, which this cluster does not support", names(scenarios), list(&missing))
        }
        NotJudged::Skipped { scenario, reason } => format!("{scenario} was skipped: {}", skipped(reason)),
        NotJudged::Inconclusive { scenarios } => format!("inconclusive in {}", names(scenarios)),
        NotJudged::Open { check } => check.finding.to_string(),
        NotJudged::Unconfirmed => "no person has confirmed it".to_owned(),
        NotJudged::Ended { scenarios } => format!("the run ended before {}", names(scenarios)),
        NotJudged::NothingFound { scenarios } => format!("{} found nothing to check for it", names(scenarios)),
    }
}

fn names(scenarios: &BTreeSet<&str>) -> String {
    list(&scenarios.iter().map(|name| (*name).to_owned()).collect::<Vec<String>>())
}

/// States how many promises were judged. `None` if there are no promises.
pub fn headline(promises: &[JudgedPromise<'_>]) -> Option<String> {
    let of_overlay = promises.iter().filter(|promise| promise.is_of_overlay()).count();
    let judged = promises.iter().filter(|promise| promise.is_judged()).count();
    let of_them = |label: &str| match promises.iter().filter(|promise| word(&promise.result) == label).count() {
        0 => String::new(),
        count => format!("; {count} of them {label}"),
    };
    let caveats = [EXPECTED_FAILURE, WARNED, PARTLY, CONFIGURED].map(of_them).concat();
    let elsewhere = match promises.len() - of_overlay {
        0 => String::new(),
        count => format!("; {count} more left to another system"),
    };
    let headline = format!("{judged} of {of_overlay} promises of this overlay judged{caveats}{elsewhere}");
    (!promises.is_empty()).then_some(headline)
}

/// The ids of all promises, with one line for each result, smallest group first.
/// The last group is only counted if it is long.
pub fn by_result(promises: &[JudgedPromise<'_>]) -> Vec<String> {
    /// About as many ids as fit on a line.
    const LISTED: usize = 10;
    let mut groups: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for promise in promises {
        let label = match &promise.result {
            PromiseResult::NotJudged(reason) => format!("not judged, {}", short(reason)),
            result => word(result).to_owned(),
        };
        groups.entry(label).or_default().push(&promise.promised.id);
    }
    let mut groups: Vec<(String, Vec<&str>)> = groups.into_iter().collect();
    groups.sort_by_key(|(_, ids)| ids.len());
    let rest = groups.pop_if(|(_, ids)| ids.len() > LISTED);
    let which = if groups.is_empty() { "all" } else { "the other" };
    let rest = rest.map(|(label, ids)| format!("{label}: {which} {}", ids.len()));
    groups.into_iter().map(|(label, ids)| format!("{label}: {}", ids.join(", "))).chain(rest).collect()
}

/// A short form of the reason, by which promises are grouped.
fn short(reason: &NotJudged<'_>) -> &'static str {
    match reason {
        NotJudged::NoEntry => "without an entry",
        NotJudged::OtherSystem { .. } => "judged by another system",
        NotJudged::NeedsProgram { .. } => "in need of the real program",
        NotJudged::NotSelected { .. } => "not selected",
        NotJudged::Capabilities { .. } => "not supported by this cluster",
        NotJudged::Skipped { .. } => "skipped",
        NotJudged::Inconclusive { .. } => "inconclusive",
        NotJudged::Open { .. } => "only the real program or more time could tell",
        NotJudged::Unconfirmed => "unconfirmed",
        NotJudged::Ended { .. } => "not reached",
        NotJudged::NothingFound { .. } => "not checked",
    }
}
