//! The result of each promise in a run: passed, failed, or not checked, with a reason. Shared by all reports.

use crate::lists::grouped;
use crate::model::{RunModel, ScenarioOutcome};
use crate::promise_result::{JudgedPromise, PromiseResult, Status};
use crate::text;
use crate::text::check::{NOT_CONFIRMED, only_settings};
use gauntlet_checks::expected_failure;
use gauntlet_findings::Outcome;
use gauntlet_findings::words::list;
use gauntlet_model::Capability;
use gauntlet_recording::verdict::{Reason, SkipReason};
use gauntlet_recording::{CheckResult, Verdict};
use std::collections::BTreeSet;

/// Every promise of the contract with its result, in the order of the contract.
pub fn judge_all(run: &RunModel) -> Vec<JudgedPromise<'_>> {
    let promised = run.header.iter().flat_map(|header| header.contract_promises());
    promised.map(|promised| JudgedPromise { promised, result: result(run, &promised.id) }).collect()
}

/// Groups promises by document section, in order of first appearance in the contract.
pub fn by_section<'a, 'b>(promises: &'b [JudgedPromise<'a>]) -> Vec<(&'b str, Vec<&'b JudgedPromise<'a>>)> {
    grouped(promises.iter().map(|promise| (promise.section(), promise)))
}

/// Combines the checks of a promise or built-in check into its result.
pub fn result<'a>(run: &'a RunModel, id: &str) -> PromiseResult {
    let all =
        run.outcomes.iter().flat_map(|outcome| outcome.observations.checks.iter().map(move |result| (outcome, result)));
    let results: Vec<(&ScenarioOutcome, &CheckResult)> = all.filter(|(_, result)| result.check.promise == id).collect();
    let first_with = |wanted: Outcome| {
        results.iter().find(|(_, result)| result.confirmed_outcome() == Some(wanted)).map(|(_, result)| *result)
    };
    let scenarios = |predicate: &dyn Fn(&ScenarioOutcome, &CheckResult) -> bool| -> BTreeSet<&'a str> {
        let matching = results.iter().filter(|(outcome, result)| predicate(outcome, result));
        matching.map(|(outcome, _)| outcome.scenario.as_str()).collect()
    };
    let failed = scenarios(&|outcome, result| {
        result.is_failed() && outcome.verdict == Verdict::Failed && !outcome.observations.is_in_doubt(result)
    });
    if !failed.is_empty() {
        return Status::Failed.because(format!("in {}", names(failed)));
    }
    // A check counts as inconclusive if it failed after a fault that Gauntlet could not prove.
    let inconclusive = scenarios(&|_, result| result.is_failed() || result.outcome == Outcome::Inconclusive);
    if !inconclusive.is_empty() {
        return inconclusive_in(inconclusive);
    }
    if let Some(failure) = first_with(Outcome::ExpectedFailure) {
        let mut entries = run.header.iter().flat_map(|header| &header.expected_failures);
        let reason = entries.find(|entry| expected_failure::matches(entry, failure)).map(text::promise::why_expected);
        return Status::ExpectedFailure.because(format!("{}; seen: {}", reason.unwrap_or_default(), failure.finding));
    }
    if let Some(warning) = first_with(Outcome::Warning) {
        return Status::Warned.because(&warning.finding);
    }
    let passed = results.iter().filter(|(outcome, result)| result.outcome == Outcome::Passed && is_proven(outcome));
    // Each entry belongs to one passed check. It is `Some(program)` if only settings were checked, because the program
    // that enforces them did not run. `None` sorts before `Some`, so the minimum below is `Some` only if every passed
    // check was limited to settings.
    let absent_programs: Vec<Option<&str>> =
        passed.map(|(_, result)| run.header.as_ref()?.absent_program(result)).collect();
    match (absent_programs.into_iter().min(), first_with(Outcome::Skipped)) {
        (Some(Some(program)), _) => Status::Configured.because(only_settings(program)),
        (Some(None), Some(open)) => Status::PassedInPart.because(format!("not all checks ran: {}", open.finding)),
        (Some(None), None) => match scenarios_without_result(run, id) {
            scenarios if scenarios.is_empty() => PromiseResult { status: Status::Passed, why: None },
            others => Status::PassedInPart.because(format!("not all checks ran: no result from {}", names(others))),
        },
        (None, Some(open)) => Status::Skipped(Some("needs the real program or more time")).because(&open.finding),
        (None, None) if results.iter().any(|(_, result)| result.is_unconfirmed()) => {
            let has_failed = results.iter().any(|(_, result)| result.outcome == Outcome::Warning);
            let failure = if has_failed { "a check failed, but " } else { "" };
            Status::Unconfirmed { has_failed }.because(format!("{failure}{NOT_CONFIRMED}"))
        }
        (None, None) if !results.is_empty() => inconclusive_in(scenarios(&|_, _| true)),
        (None, None) => why_not_checked(run, id),
    }
}

fn inconclusive_in(scenarios: BTreeSet<&str>) -> PromiseResult {
    Status::Inconclusive.because(format!("in {}", names(scenarios)))
}

fn names(all: impl IntoIterator<Item: ToString>) -> String {
    list(&Vec::from_iter(all.into_iter().map(|name| name.to_string())))
}

/// The scenarios that should have checked the promise on this deployment, but gave no usable result for it.
fn scenarios_without_result<'a>(run: &'a RunModel, id: &str) -> BTreeSet<&'a str> {
    let has_result = |outcome: &&ScenarioOutcome| match &outcome.verdict {
        Verdict::Skipped { reason } => matches!(reason, SkipReason::NotApplicable { .. }),
        Verdict::Passed(_) => true,
        // The scenario may have ended before it checked this promise.
        _ => is_proven(outcome) && outcome.observations.checks.iter().any(|result| result.check.promise == id),
    };
    let done: BTreeSet<&str> =
        run.outcomes.iter().filter(has_result).map(|outcome| base_name(&outcome.scenario)).collect();
    let checking_scenarios = run.promise(id).into_iter().flat_map(|promised| &promised.checked_by);
    checking_scenarios.map(String::as_str).filter(|name| !done.contains(name)).collect()
}

/// The name of a scenario without the suffixes for the Kubernetes version (`@1.35`) and the repetition (`#2`).
pub(crate) fn base_name(name: &str) -> &str {
    name.split(['@', '#']).next().unwrap_or(name)
}

/// Whether a scenario's observations can be trusted: Gauntlet has evidence for every injected fault, and no error
/// occurred.
fn is_proven(outcome: &ScenarioOutcome) -> bool {
    let Verdict::Inconclusive { reasons } = &outcome.verdict else { return outcome.observations.unproven().is_empty() };
    !reasons.iter().any(|reason| matches!(reason, Reason::Unproven { .. } | Reason::NoFault | Reason::Error { .. }))
}

/// Why no scenario checked the promise. If there are several reasons, prefers one that the user can fix with another
/// command or another cluster.
fn why_not_checked<'a>(run: &'a RunModel, id: &str) -> PromiseResult {
    let skipped = |label: &'static str, why: String| Status::Skipped(Some(label)).because(why);
    let no_entry = || skipped("no entry refers to it", "no entry of the contract refers to it".to_owned());
    let Some((header, promised)) = run.header.as_ref().zip(run.promise(id)) else { return no_entry() };
    if let Some(system) = &promised.checked_by_system {
        return Status::OtherSystem.because(format!("the system {system} checks it"));
    }
    let checking_scenarios = &promised.checked_by;
    if checking_scenarios.is_empty() {
        let Some(program) = &promised.absent_program else { return no_entry() };
        return skipped("needs the real program", format!("it needs the real {program}, which does not run here"));
    }
    let checks_promise = |name: &str| checking_scenarios.contains(base_name(name));
    let planned: BTreeSet<&str> =
        header.scenarios.iter().map(String::as_str).filter(|name| checks_promise(name)).collect();
    if planned.is_empty() {
        return skipped("not selected", format!("not selected: {}", names(checking_scenarios)));
    }
    let ended: Vec<&ScenarioOutcome> =
        run.outcomes.iter().filter(|outcome| checks_promise(&outcome.scenario)).collect();
    let scenarios_where = |predicate: &dyn Fn(&Verdict) -> bool| -> BTreeSet<&'a str> {
        let matching = ended.iter().filter(|outcome| predicate(&outcome.verdict));
        matching.map(|outcome| outcome.scenario.as_str()).collect()
    };
    let inconclusive = scenarios_where(&|verdict| matches!(verdict, Verdict::Inconclusive { .. }));
    if !inconclusive.is_empty() {
        return inconclusive_in(inconclusive);
    }
    let missing: BTreeSet<Capability> = ended.iter().flat_map(|outcome| missing(&outcome.verdict)).collect();
    if !missing.is_empty() {
        let scenarios = scenarios_where(&|verdict| !self::missing(verdict).is_empty());
        let needs = if scenarios.len() == 1 { "needs" } else { "need" };
        let why = format!("{} {needs} {}, which this cluster does not support", names(scenarios), names(missing));
        return skipped("not supported by this cluster", why);
    }
    let unreached: BTreeSet<&str> = planned.into_iter().filter(|name| run.outcome(name).is_none()).collect();
    if !unreached.is_empty() {
        return skipped("the run ended early", format!("the run ended before {}", names(unreached)));
    }
    for ScenarioOutcome { scenario, verdict, .. } in &ended {
        if let Verdict::Skipped { reason } = verdict {
            return Status::Skipped(None)
                .because(format!("{scenario} was skipped: {}", text::verdict::skipped(reason)));
        }
    }
    skipped("nothing to check", format!("{} found nothing to check for it", names(scenarios_where(&|_| true))))
}

/// The capabilities that the cluster lacked for a scenario.
fn missing(verdict: &Verdict) -> Vec<Capability> {
    match verdict {
        Verdict::Skipped { reason: SkipReason::MissingCapabilities { capabilities, .. } } => {
            capabilities.iter().map(|missing| missing.capability).collect()
        }
        Verdict::Skipped { reason: SkipReason::Unsuited { capability } } => vec![*capability],
        _ => vec![],
    }
}

#[cfg(test)]
#[path = "promises_tests.rs"]
mod tests;
