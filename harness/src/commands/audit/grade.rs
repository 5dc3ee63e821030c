//! Grades an audit run: whether the expected check detected the mutant, or whether the healthy deployment passed.

use super::tries::{Effort, Target, Try};
use gauntlet_engine::startup;
use gauntlet_findings::Outcome;
use gauntlet_model::Situation;
use gauntlet_recording::event::{Event, Record};
use gauntlet_recording::verdict::SkipReason;
use gauntlet_recording::{CheckResult, Observations, Verdict};
use gauntlet_report::RunModel;
use gauntlet_report::audit::{Audited, Grade};
use gauntlet_report::model::ScenarioOutcome;
use std::collections::BTreeSet;
use std::time::Duration;

/// Whether the attempt is decided after the last event, so that its run can be terminated. For that, the expected check
/// must have failed. If the check involves a fault, every injected fault must also be proven to have taken effect.
pub fn is_decided(attempt: &Try, records: &[Record]) -> bool {
    let last = records.last().map(|record| &record.event);
    // A run without a cluster ends quickly by itself, so it is never terminated early.
    if attempt.effort == Effort::Manifests || !matches!(last, Some(Event::Checked { .. } | Event::FaultProven { .. })) {
        return false;
    }
    let mut injected = 0;
    let mut proven = 0;
    let mut failures = Vec::new();
    for record in records {
        match &record.event {
            Event::FaultInjecting { .. } => injected += 1,
            Event::FaultProven { proof, .. } if proof.is_shown() => proven += 1,
            Event::Checked { result, .. } if result.is_failed() && attempt.target.expects(&result.check) => {
                failures.push(result)
            }
            _ => {}
        }
    }
    failures.into_iter().any(|result| is_without_fault(result) || (injected > 0 && injected == proven))
}

fn is_without_fault(result: &CheckResult) -> bool {
    result.check.situation == Some(Situation::NoFault)
}

/// Grades each scenario of an attempt. `is_ended_early` means that the run was terminated once it was decided.
pub fn graded(attempt: &Try, run: &RunModel, is_ended_early: bool, took: Duration) -> Vec<Audited> {
    let graded = |scenario: &String| {
        let (grade, why) = match (deciding_outcome(run, scenario), &attempt.target) {
            (None, _) => {
                let error = run.errors.first().map(|error| format!("error: {}", error.message.replace('\n', " ")));
                (Grade::Unclear, error.unwrap_or_else(|| "it ended without a verdict".to_owned()))
            }
            (Some(outcome), Target::Healthy) => grade_healthy(run, outcome),
            (Some(outcome), target) => grade_mutant(target, run, outcome, is_ended_early),
        };
        let mutant = attempt.target.mutant_name().map(str::to_owned);
        let run = run.header.as_ref().map(|header| header.run.to_string());
        Audited { scenario: scenario.clone(), mutant, grade, why, took, run }
    };
    attempt.scenarios.iter().map(graded).collect()
}

/// The outcome by which a scenario is graded: its own, or the startup failure that caused it to be skipped.
fn deciding_outcome<'a>(run: &'a RunModel, scenario: &str) -> Option<&'a ScenarioOutcome> {
    let outcome = run.outcome(scenario)?;
    if outcome.verdict != (Verdict::Skipped { reason: SkipReason::NotStarted }) {
        return Some(outcome);
    }
    run.outcomes.iter().rfind(|outcome| outcome.scenario.starts_with(startup::SCENARIO)).or(Some(outcome))
}

fn grade_healthy(run: &RunModel, outcome: &ScenarioOutcome) -> (Grade, String) {
    match outcome.verdict {
        Verdict::Passed(_) => (Grade::Passed, String::new()),
        Verdict::Skipped { .. } => (Grade::Skipped, outcome.reasons(run).join("; ")),
        Verdict::Failed => (Grade::FalseAlarm, format!("by {}", check_names(failures(outcome)))),
        _ => (Grade::Unclear, unclear_reason(run, outcome)),
    }
}

fn grade_mutant(target: &Target, run: &RunModel, outcome: &ScenarioOutcome, is_ended_early: bool) -> (Grade, String) {
    let expected = || failures(outcome).filter(move |result| target.expects(&result.check));
    let is_undecided = |result: &CheckResult| result.outcome == Outcome::Inconclusive && target.expects(&result.check);
    let by_expected = || (Grade::Killed, format!("by {}", check_names(expected())));
    match outcome.verdict {
        Verdict::Failed if expected().next().is_some() => by_expected(),
        Verdict::Failed if outcome.observations.checks.iter().any(is_undecided) => (
            Grade::Unclear,
            format!("`{}` is inconclusive; failed by {}", target.expected(), check_names(failures(outcome))),
        ),
        Verdict::Failed => (
            Grade::KilledByAnother,
            format!("by {}, and not for `{}`", check_names(failures(outcome)), target.expected()),
        ),
        Verdict::Passed(_) => (Grade::Survived, String::new()),
        // The verdict of a terminated run only reflects the termination, so grade by the expected check.
        _ if is_ended_early && expected().any(|result| is_proven(&outcome.observations, result)) => by_expected(),
        _ => (Grade::Unclear, unclear_reason(run, outcome)),
    }
}

/// Whether a failed check can be trusted although its run was terminated early. A check that involves no fault can
/// always be trusted. For any other check, at least one fault must be proven to have taken effect, and the baseline
/// without the fault (the control) must be healthy for every fault.
///
/// A normal verdict requires more, but a terminated run may have had no time to prove that its faults were healed, or
/// that a later fault took effect. [`is_decided`] has already verified the effect of every fault that was injected
/// before the termination.
fn is_proven(observations: &Observations, result: &CheckResult) -> bool {
    let faults = &observations.faults;
    is_without_fault(result)
        || (faults.iter().any(|fault| fault.effect.is_shown()) && faults.iter().all(|fault| fault.control.is_clean()))
}

fn failures(outcome: &ScenarioOutcome) -> impl Iterator<Item = &CheckResult> {
    outcome.observations.checks.iter().filter(|result| result.is_failed())
}

fn check_names<'a>(results: impl Iterator<Item = &'a CheckResult>) -> String {
    let check_names: BTreeSet<&str> = results.map(|result| result.check.id.name()).collect();
    check_names.into_iter().collect::<Vec<&str>>().join(", ")
}

fn unclear_reason(run: &RunModel, outcome: &ScenarioOutcome) -> String {
    format!("{}: {}", outcome.verdict.word(), outcome.reasons(run).join("; "))
}

#[cfg(test)]
mod tests {
    use super::super::tries::tests::mutant;
    use super::*;
    use gauntlet_findings::finding::AsExpected;
    use gauntlet_recording::event::Stage;
    use gauntlet_recording::verdict::{FaultId, FaultRecord};
    use gauntlet_recording::{Check, Control, Proof, Verdict};

    fn attempt(target: Target) -> Try {
        Try { effort: Effort::Faults, overlay: "production".to_owned(), scenarios: vec!["a.b".to_owned()], target }
    }

    fn target_with_promise(promise: Option<&str>) -> Target {
        let promises = promise.map(str::to_owned).into_iter().collect();
        Target::Mutant { mutant: mutant("a.b", promise, None), promises }
    }

    fn finished(verdict: Verdict, observations: Observations) -> RunModel {
        let scenario = "a.b".to_owned();
        let rerun = String::new();
        let event = Event::ScenarioFinished { scenario, verdict, observations, took_ms: 1, rerun, diagnostics: None };
        RunModel::from_records(&[Record::new(0, event)])
    }

    fn result_of(attempt: &Try, run: &RunModel, is_ended_early: bool) -> (Grade, String) {
        let audited = graded(attempt, run, is_ended_early, Duration::ZERO).remove(0);
        (audited.grade, audited.why)
    }

    #[test]
    fn a_mutant_must_fail_for_its_promise_and_a_healthy_deployment_must_pass() {
        let run = |outcome: Option<Outcome>| {
            let check = outcome.map(|outcome| Check::new("a.b", "takeover", "p").with_outcome(outcome, AsExpected));
            let checks = check.into_iter().collect();
            let observations = Observations { checks, without_fault: true, ..Observations::default() };
            let verdict = if outcome.is_some() { observations.judge() } else { Verdict::error("lost the cluster") };
            finished(verdict, observations)
        };
        for (outcome, target, grade, why) in [
            (Some(Outcome::Failed), target_with_promise(None), Grade::Killed, "by takeover"),
            (Some(Outcome::Failed), target_with_promise(Some("p")), Grade::Killed, "by takeover"),
            (
                Some(Outcome::Failed),
                target_with_promise(Some("q")),
                Grade::KilledByAnother,
                "by takeover, and not for `q`",
            ),
            (Some(Outcome::Passed), target_with_promise(None), Grade::Survived, ""),
            (Some(Outcome::Passed), Target::Healthy, Grade::Passed, ""),
            (Some(Outcome::Failed), Target::Healthy, Grade::FalseAlarm, "by takeover"),
            (None, target_with_promise(None), Grade::Unclear, "inconclusive: lost the cluster"),
        ] {
            assert_eq!(result_of(&attempt(target), &run(outcome), false), (grade, why.to_owned()));
        }
        let message = "no overlay".to_owned();
        let hints = vec!["name one".to_owned()];
        let run = RunModel::from_records(&[Record::new(0, Event::Error { stage: Stage::Start, message, hints })]);
        assert_eq!(result_of(&attempt(Target::Healthy), &run, false), (Grade::Unclear, "error: no overlay".to_owned()));
    }

    #[test]
    fn a_mutant_is_unclear_if_its_check_is_inconclusive_although_another_broke() {
        let checks = vec![
            Check::new("a.b", "takeover", "p").inconclusive(AsExpected),
            Check::new("a.b", "rejoin", "q").failed(AsExpected),
        ];
        let run = finished(Verdict::Failed, Observations { checks, ..Observations::default() });
        let expected = (Grade::Unclear, "`p` is inconclusive; failed by rejoin".to_owned());
        assert_eq!(result_of(&attempt(target_with_promise(Some("p"))), &run, false), expected);
    }

    #[test]
    fn a_run_that_was_ended_early_counts_where_the_fault_and_its_control_are_proven() {
        let shown = || Proof::Shown(gauntlet_findings::Finding::quote("seen"));
        let missing = || Proof::unchecked();
        for (effect, control, grade) in [
            (shown(), shown(), Grade::Killed),
            (missing(), shown(), Grade::Unclear),
            (shown(), missing(), Grade::Unclear),
        ] {
            let fault = FaultRecord::new(FaultId::new("crash-container", 1), "kill it", Control::from(control));
            let faults = vec![FaultRecord { effect, ..fault }];
            let checks = vec![Check::new("a.b", "takeover", "p").failed(AsExpected)];
            let run =
                finished(Verdict::error("interrupted"), Observations { faults, checks, ..Observations::default() });
            assert_eq!(result_of(&attempt(target_with_promise(Some("p"))), &run, true).0, grade);
            assert_eq!(result_of(&attempt(target_with_promise(Some("p"))), &run, false).0, Grade::Unclear);
        }
    }

    #[test]
    fn a_run_is_decided_by_the_expected_check_once_all_faults_took_effect() {
        let scenario = || "a.b".to_owned();
        let fault = || FaultId::new("crash-container", 1);
        let injecting = Event::FaultInjecting { scenario: scenario(), fault: fault(), description: "".into() };
        let proven = |proof| Event::FaultProven { scenario: scenario(), fault: fault(), proof };
        let shown = Proof::Shown(gauntlet_findings::Finding::quote("seen"));
        let missing = Proof::unchecked();
        let checked = |check: Check| Event::Checked { scenario: scenario(), result: check.failed(AsExpected) };
        let check = Check::new("a.b", "takeover", "p");
        let other = Check::new("a.b", "takeover", "q");
        for (events, expected) in [
            (vec![injecting.clone(), proven(shown.clone()), checked(check.clone())], true),
            (vec![injecting.clone(), proven(shown.clone()), checked(other)], false),
            (vec![injecting.clone(), proven(missing), checked(check.clone())], false),
            (vec![checked(check.clone()), injecting.clone(), proven(shown.clone())], true),
            (vec![checked(check.clone()), injecting.clone(), injecting.clone(), proven(shown)], false),
            (vec![checked(check.clone())], false),
            (vec![checked(check.when(Situation::NoFault))], true),
        ] {
            let records: Vec<Record> = events.into_iter().map(|event| Record::new(0, event)).collect();
            assert_eq!(is_decided(&attempt(target_with_promise(Some("p"))), &records), expected, "{records:?}");
            assert!(!is_decided(&attempt(Target::Healthy), &records));
        }
    }

    #[test]
    fn a_healthy_deployment_that_does_not_start_is_a_false_alarm() {
        let mut run = finished(Verdict::Skipped { reason: SkipReason::NotStarted }, Observations::default());
        let checks = vec![Check::new(startup::SCENARIO, "workload-starts", "p").failed(AsExpected)];
        let mut failed = finished(Verdict::Failed, Observations { checks, ..Observations::default() }).outcomes;
        failed[0].scenario = startup::SCENARIO.to_owned();
        run.outcomes.extend(failed);
        assert_eq!(
            result_of(&attempt(Target::Healthy), &run, false),
            (Grade::FalseAlarm, "by workload-starts".to_owned())
        );
    }
}
