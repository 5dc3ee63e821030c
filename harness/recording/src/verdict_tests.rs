//! Tests of the verdict derived from observations.

use super::*;
use crate::check::Moment;
use crate::timeline::Loss;
use gauntlet_findings::finding::{AsExpected, Finding};
use gauntlet_histories::checkers::testing::{history, set};
use gauntlet_histories::history::{self, Dump};

fn shown() -> Proof {
    Proof::Shown(Finding::quote("seen"))
}

fn proven() -> FaultRecord {
    let control = Control::Clean { finding: Finding::from(AsExpected) };
    FaultRecord { effect: shown(), healed: shown(), ..FaultRecord::new(FaultId::new("kill", 1), "kill", control) }
}

fn check(outcome: Outcome) -> CheckResult {
    Check::new("s", "c", "p").with_outcome(outcome, AsExpected)
}

fn judged(faults: Vec<FaultRecord>, outcomes: &[Outcome]) -> &'static str {
    let checks = outcomes.iter().copied().map(check).collect();
    Observations { faults, checks, ..Observations::default() }.judge().word()
}

#[test]
fn all_proofs_and_every_check_passed_passes() {
    assert_eq!(judged(vec![proven()], &[Outcome::Passed, Outcome::Passed]), "passed");
}

#[test]
fn a_failed_promise_under_a_proven_fault_fails() {
    assert_eq!(judged(vec![proven()], &[Outcome::Passed, Outcome::Failed, Outcome::Inconclusive]), "failed");
}

#[test]
fn any_missing_proof_is_inconclusive_if_no_failure_is_known_to_precede_it() {
    let gaps: [fn(&mut FaultRecord); 3] = [
        |fault| fault.effect = Proof::unchecked(),
        |fault| fault.healed = Proof::unchecked(),
        |fault| fault.control = Control::NotRun,
    ];
    for gap in gaps {
        let mut fault = proven();
        gap(&mut fault);
        for outcome in [Outcome::Passed, Outcome::Failed] {
            assert_eq!(judged(vec![proven(), fault.clone()], &[outcome]), "inconclusive");
        }
    }
}

#[test]
fn no_fault_or_no_check_is_inconclusive() {
    assert_eq!(judged(vec![], &[Outcome::Passed]), "inconclusive");
    assert_eq!(judged(vec![proven()], &[]), "inconclusive");
}

#[test]
fn on_a_cluster_that_is_unsuited_it_is_skipped_unless_something_failed() {
    for (outcomes, word) in [
        (&[][..], "skipped"),
        (&[Outcome::Passed], "skipped"),
        (&[Outcome::Inconclusive], "skipped"),
        (&[Outcome::Failed], "failed"),
    ] {
        let checks = outcomes.iter().copied().map(check).collect();
        let lacking = Some(Capability::EnforcePolicies);
        let observations = Observations { faults: vec![proven()], checks, lacking, ..Observations::default() };
        assert_eq!(observations.judge().word(), word, "{outcomes:?}");
    }
}

#[test]
fn inapplicable_scenario_is_skipped_unless_faulted_or_failed() {
    for (faults, outcomes, word) in [
        (vec![], vec![], "skipped"),
        (vec![], vec![Outcome::Passed], "skipped"),
        (vec![], vec![Outcome::Failed], "inconclusive"),
        (vec![proven()], vec![Outcome::Failed], "failed"),
        (vec![proven()], vec![], "inconclusive"),
    ] {
        let checks = outcomes.iter().copied().map(check).collect();
        let inapplicable = Some(Finding::quote("one zone"));
        let observations = Observations { faults, checks, inapplicable, ..Observations::default() };
        assert_eq!(observations.judge().word(), word, "{outcomes:?}");
    }
}

#[test]
fn an_unconfirmed_promise_counts_for_nothing_whatever_was_seen() {
    for seen in [Outcome::Passed, Outcome::Failed, Outcome::Inconclusive] {
        for (confirmed, word) in [
            (vec![], "inconclusive"),
            (vec![check(Outcome::Passed)], "passed"),
            (vec![check(Outcome::Failed)], "failed"),
            (vec![check(Outcome::Inconclusive)], "inconclusive"),
        ] {
            let checks = confirmed.iter().cloned().chain([check(seen).unconfirmed()]).collect();
            let verdict = Observations { faults: vec![proven()], checks, ..Observations::default() }.judge();
            assert_eq!(verdict.word(), word, "{confirmed:?} with an unconfirmed one that is {seen:?}");
            if let Verdict::Passed(passed) = verdict {
                assert_eq!(passed.checks, confirmed.len());
            }
        }
    }
}

#[test]
fn an_expected_failure_decides_nothing_and_hides_no_other() {
    let expected_failure = || check(Outcome::Failed).expected_to_fail();
    assert_eq!(check(Outcome::Inconclusive).expected_to_fail().outcome, Outcome::Inconclusive);
    for (others, word) in [
        (vec![], "passed"),
        (vec![check(Outcome::Passed)], "passed"),
        (vec![check(Outcome::Failed)], "failed"),
        (vec![check(Outcome::Inconclusive)], "inconclusive"),
    ] {
        let checks = others.iter().cloned().chain([expected_failure()]).collect();
        let verdict = Observations { faults: vec![proven()], checks, ..Observations::default() }.judge();
        assert_eq!(verdict.word(), word, "{others:?}");
    }
}

#[test]
fn skipped_checks_do_not_affect_the_verdict() {
    for (faults, others, word) in [
        (vec![proven()], vec![Outcome::Passed], "passed"),
        (vec![proven()], vec![Outcome::Failed], "failed"),
        (vec![proven()], vec![Outcome::Inconclusive], "inconclusive"),
        (vec![proven()], vec![], "inconclusive"),
        (vec![], vec![], "skipped"),
    ] {
        let outcomes: Vec<Outcome> = others.into_iter().chain([Outcome::Skipped]).collect();
        assert_eq!(judged(faults, &outcomes), word, "{outcomes:?}");
    }
}

#[test]
fn a_check_of_an_unconfirmed_promise_is_a_warning_or_skipped_even_in_a_strict_run() {
    for (seen, expected) in [
        (Outcome::Failed, Outcome::Warning),
        (Outcome::Warning, Outcome::Warning),
        (Outcome::Passed, Outcome::Skipped),
        (Outcome::Inconclusive, Outcome::Skipped),
    ] {
        let result = check(seen).unconfirmed().strict(true).expected_to_fail();
        assert_eq!((result.outcome, result.seen_outcome()), (expected, seen));
    }
}

#[test]
fn where_nothing_is_confirmed_the_verdict_says_so() {
    for seen in [Outcome::Failed, Outcome::Passed] {
        let checks = vec![check(seen).unconfirmed()];
        let verdict = Observations { faults: vec![proven()], checks, ..Observations::default() }.judge();
        assert_eq!(verdict, Verdict::Inconclusive { reasons: vec![Reason::NothingConfirmed] });
    }
}

#[test]
fn an_inconclusive_check_makes_the_scenario_inconclusive() {
    assert_eq!(judged(vec![proven()], &[Outcome::Passed, Outcome::Inconclusive]), "inconclusive");
}

#[test]
fn an_error_prevents_a_pass_and_leaves_a_proven_failure() {
    let in_place = FaultRecord { healed: Proof::unchecked(), ..proven() };
    let without_control = FaultRecord { control: Control::NotRun, ..proven() };
    for (fault, outcome, expected) in [
        (proven(), Outcome::Passed, Verdict::error("late")),
        (proven(), Outcome::Failed, Verdict::Failed),
        (in_place, Outcome::Failed, Verdict::Failed),
        (without_control, Outcome::Failed, Verdict::error("late")),
    ] {
        let checks = vec![CheckResult { recorded_ms: Some(15), ..check(outcome) }];
        let seen = Observations { faults: vec![fault], checks, errors: vec!["late".into()], ..Observations::default() };
        assert_eq!(seen.judge(), expected, "{seen:?}");
    }
}

#[test]
fn a_missing_proof_leaves_the_failures_before_it() {
    let first = FaultRecord { at_ms: 10, healing_ms: Some(20), ..proven() };
    let second = FaultRecord { at_ms: 30, healing_ms: Some(40), ..proven() };
    let unproven = [
        FaultRecord { effect: Proof::unchecked(), ..second.clone() },
        FaultRecord { healed: Proof::unchecked(), ..second.clone() },
        FaultRecord { control: Control::NotRun, ..second },
    ];
    let recorded = |at_ms| CheckResult { recorded_ms: Some(at_ms), ..check(Outcome::Failed) };
    let written = history(vec![set("k", "v", 0, history::Outcome::Ok)], vec![], Dump::Values);
    let loss = Moment { loss: Loss::from_history(&written, &[5]), ..Moment::default() };
    for (result, expected) in [
        (recorded(15), [true, true, true]),
        (recorded(35), [false, true, false]),
        (recorded(50), [false, false, false]),
        (recorded(50).at(15), [true, true, false]),
        (recorded(50).at(35), [false, true, false]),
        (recorded(50).at(45), [false, false, false]),
        (recorded(50).at_moment(loss), [true, false, false]),
    ] {
        let fails = |faults| {
            Observations { faults, checks: vec![result.clone()], ..Observations::default() }.judge() == Verdict::Failed
        };
        assert_eq!(unproven.clone().map(|second| fails(vec![first.clone(), second])), expected, "{result:?}");
        assert_eq!(unproven.clone().map(|only| fails(vec![only])), [false, expected[1], false], "{result:?}");
    }
}

#[test]
fn a_skip_has_each_reason_once() {
    let checks = ["one node", "a stub", "one node"].map(|why| Check::new("a", "b", "p").skipped(Finding::quote(why)));
    let verdict = Observations { checks: checks.into(), without_fault: true, ..Observations::default() }.judge();
    let reasons = vec![Finding::quote("one node"), Finding::quote("a stub")];
    assert_eq!(verdict, Verdict::Skipped { reason: SkipReason::AllChecksSkipped { reasons } });
}

#[test]
fn a_control_keeps_the_reason_of_a_missing_proof() {
    let finding = Finding::quote("no answer");
    assert_eq!(Control::from(Proof::Missing(finding.clone())), Control::NotClean { client: None, finding });
}
