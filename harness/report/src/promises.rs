//! The result of each promise in a run: passed, failed, or not checked, with a reason. Shared by all reports.

use crate::model::{RunModel, ScenarioOutcome};
use crate::promise_result::{JudgedPromise, NotJudged, PromiseResult};
use gauntlet_checks::expected_failure;
use gauntlet_findings::Outcome;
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
    let mut sections: Vec<(&str, Vec<&JudgedPromise<'_>>)> = Vec::new();
    for promise in promises {
        match sections.iter_mut().find(|(name, _)| *name == promise.section()) {
            Some((_, of_section)) => of_section.push(promise),
            None => sections.push((promise.section(), vec![promise])),
        }
    }
    sections
}

/// Combines the checks of a promise or built-in check into its result.
pub fn result<'a>(run: &'a RunModel, id: &str) -> PromiseResult<'a> {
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
        return PromiseResult::Failed { scenarios: failed };
    }
    // A check counts as inconclusive if it failed after a fault that Gauntlet could not prove.
    let inconclusive = scenarios(&|_, result| result.is_failed() || result.outcome == Outcome::Inconclusive);
    if !inconclusive.is_empty() {
        return PromiseResult::NotJudged(NotJudged::Inconclusive { scenarios: inconclusive });
    }
    if let Some(failure) = first_with(Outcome::ExpectedFailure) {
        let mut entries = run.header.iter().flat_map(|header| &header.expected_failures);
        return PromiseResult::ExpectedFailure {
            failure,
            entry: entries.find(|entry| expected_failure::matches(entry, failure)),
        };
    }
    if let Some(warning) = first_with(Outcome::Warning) {
        return PromiseResult::Warned { warning };
    }
    let passed = results.iter().filter(|(outcome, result)| result.outcome == Outcome::Passed && is_proven(outcome));
    // Each entry belongs to one passed check. It is `Some(program)` if only settings were checked, because the program
    // that enforces them did not run. `None` sorts before `Some`, so the minimum below is `Some` only if every passed
    // check was limited to settings.
    let absent_programs: Vec<Option<&str>> =
        passed.map(|(_, result)| run.header.as_ref()?.absent_program(result)).collect();
    match (absent_programs.into_iter().min(), first_with(Outcome::Skipped)) {
        (Some(Some(program)), _) => PromiseResult::Configured { program },
        (Some(None), Some(open)) => PromiseResult::PassedInPart { open },
        (Some(None), None) => match scenarios_without_result(run, id) {
            scenarios if scenarios.is_empty() => PromiseResult::Passed,
            scenarios => PromiseResult::PassedWithout { scenarios },
        },
        (None, Some(check)) => PromiseResult::NotJudged(NotJudged::Open { check }),
        (None, None) if results.iter().any(|(_, result)| result.is_unconfirmed()) => {
            let has_failed = results.iter().any(|(_, result)| result.outcome == Outcome::Warning);
            PromiseResult::NotJudged(NotJudged::Unconfirmed { has_failed })
        }
        (None, None) if !results.is_empty() => {
            PromiseResult::NotJudged(NotJudged::Inconclusive { scenarios: scenarios(&|_, _| true) })
        }
        (None, None) => PromiseResult::NotJudged(why_not_checked(run, id)),
    }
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
fn why_not_checked<'a>(run: &'a RunModel, id: &str) -> NotJudged<'a> {
    let Some(header) = &run.header else { return NotJudged::NoEntry };
    let Some(promised) = run.promise(id) else { return NotJudged::NoEntry };
    if let Some(system) = &promised.checked_by_system {
        return NotJudged::OtherSystem { system };
    }
    let checking_scenarios = &promised.checked_by;
    if checking_scenarios.is_empty() {
        let program = promised.absent_program.as_deref();
        return program.map_or(NotJudged::NoEntry, |program| NotJudged::NeedsProgram { program });
    }
    let checks_promise = |name: &str| checking_scenarios.contains(base_name(name));
    let planned: BTreeSet<&str> =
        header.scenarios.iter().map(String::as_str).filter(|name| checks_promise(name)).collect();
    if planned.is_empty() {
        return NotJudged::NotSelected { scenarios: checking_scenarios.iter().map(String::as_str).collect() };
    }
    let ended: Vec<&ScenarioOutcome> =
        run.outcomes.iter().filter(|outcome| checks_promise(&outcome.scenario)).collect();
    let scenarios_where = |predicate: &dyn Fn(&Verdict) -> bool| -> BTreeSet<&'a str> {
        let matching = ended.iter().filter(|outcome| predicate(&outcome.verdict));
        matching.map(|outcome| outcome.scenario.as_str()).collect()
    };
    let inconclusive = scenarios_where(&|verdict| matches!(verdict, Verdict::Inconclusive { .. }));
    if !inconclusive.is_empty() {
        return NotJudged::Inconclusive { scenarios: inconclusive };
    }
    let missing: BTreeSet<Capability> = ended.iter().flat_map(|outcome| missing(&outcome.verdict)).collect();
    if !missing.is_empty() {
        return NotJudged::Capabilities {
            scenarios: scenarios_where(&|verdict| !self::missing(verdict).is_empty()),
            missing,
        };
    }
    let unreached: BTreeSet<&str> = planned.into_iter().filter(|name| run.outcome(name).is_none()).collect();
    if !unreached.is_empty() {
        return NotJudged::Ended { scenarios: unreached };
    }
    let skipped = ended.iter().find_map(|outcome| match &outcome.verdict {
        Verdict::Skipped { reason } => Some(NotJudged::Skipped { scenario: &outcome.scenario, reason }),
        _ => None,
    });
    skipped.unwrap_or_else(|| NotJudged::NothingFound { scenarios: scenarios_where(&|_| true) })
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
