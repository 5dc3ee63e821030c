//! Tests of the verdict derived from observations.

use super::*;
use crate::finding::{AsExpected, Finding};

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
fn all_proofs_and_every_check_held_passes() {
    assert_eq!(judged(vec![proven()], &[Outcome::Held, Outcome::Held]), "passed");
}

#[test]
fn a_broken_promise_under_a_proven_fault_fails() {
    assert_eq!(judged(vec![proven()], &[Outcome::Held, Outcome::Broken, Outcome::Unknown]), "failed");
}

#[test]
fn any_missing_proof_is_inconclusive_whatever_the_checks_say() {
    let gaps: [fn(&mut FaultRecord); 3] = [
        |fault| fault.effect = Proof::unchecked(),
        |fault| fault.healed = Proof::unchecked(),
        |fault| fault.control = Control::NotRun,
    ];
    for gap in gaps {
        let mut fault = proven();
        gap(&mut fault);
        for outcome in [Outcome::Held, Outcome::Broken] {
            assert_eq!(judged(vec![proven(), fault.clone()], &[outcome]), "inconclusive");
        }
    }
}

#[test]
fn no_fault_or_no_check_is_inconclusive() {
    assert_eq!(judged(vec![], &[Outcome::Held]), "inconclusive");
    assert_eq!(judged(vec![proven()], &[]), "inconclusive");
}

#[test]
fn on_a_cluster_that_is_unsuited_it_is_skipped_unless_something_was_broken() {
    for (outcomes, word) in [
        (&[][..], "skipped"),
        (&[Outcome::Held], "skipped"),
        (&[Outcome::Unknown], "skipped"),
        (&[Outcome::Broken], "failed"),
    ] {
        let checks = outcomes.iter().copied().map(check).collect();
        let lacking = Some(Capability::EnforcePolicies);
        let observations = Observations { faults: vec![proven()], checks, lacking, ..Observations::default() };
        assert_eq!(observations.judge().word(), word, "{outcomes:?}");
    }
}

#[test]
fn inapplicable_scenario_is_skipped_unless_faulted_or_broken() {
    for (faults, outcomes, word) in [
        (vec![], vec![], "skipped"),
        (vec![], vec![Outcome::Held], "skipped"),
        (vec![], vec![Outcome::Broken], "inconclusive"),
        (vec![proven()], vec![Outcome::Broken], "failed"),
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
    for seen in [Outcome::Held, Outcome::Broken, Outcome::Unknown] {
        for (confirmed, word) in [
            (vec![], "inconclusive"),
            (vec![check(Outcome::Held)], "passed"),
            (vec![check(Outcome::Broken)], "failed"),
            (vec![check(Outcome::Unknown)], "inconclusive"),
        ] {
            let checks = confirmed.iter().cloned().chain([check(seen).unconfirmed()]).collect();
            let verdict = Observations { faults: vec![proven()], checks, ..Observations::default() }.judge();
            assert_eq!(verdict.word(), word, "{confirmed:?} with an unconfirmed one that is {seen:?}");
            if let Verdict::Passed(passed) = verdict {
                assert_eq!(passed.held(), confirmed.len());
            }
        }
    }
}

#[test]
fn an_accepted_failure_decides_nothing_and_hides_no_other() {
    let accepted = || check(Outcome::Broken).accepted();
    assert_eq!(check(Outcome::Unknown).accepted().outcome, Outcome::Unknown);
    for (others, word) in [
        (vec![], "passed"),
        (vec![check(Outcome::Held)], "passed"),
        (vec![check(Outcome::Broken)], "failed"),
        (vec![check(Outcome::Unknown)], "inconclusive"),
    ] {
        let checks = others.iter().cloned().chain([accepted()]).collect();
        let verdict = Observations { faults: vec![proven()], checks, ..Observations::default() }.judge();
        assert_eq!(verdict.word(), word, "{others:?}");
    }
}

#[test]
fn not_judged_checks_do_not_affect_the_verdict() {
    for (faults, others, word) in [
        (vec![proven()], vec![Outcome::Held], "passed"),
        (vec![proven()], vec![Outcome::Broken], "failed"),
        (vec![proven()], vec![Outcome::Unknown], "inconclusive"),
        (vec![proven()], vec![], "inconclusive"),
        (vec![], vec![], "skipped"),
    ] {
        let outcomes: Vec<Outcome> = others.into_iter().chain([Outcome::NotJudged]).collect();
        assert_eq!(judged(faults, &outcomes), word, "{outcomes:?}");
    }
}

#[test]
fn where_nothing_is_confirmed_the_verdict_says_so() {
    let checks = vec![check(Outcome::Broken).unconfirmed()];
    let verdict = Observations { faults: vec![proven()], checks, ..Observations::default() }.judge();
    assert_eq!(verdict, Verdict::Inconclusive { reasons: vec![Reason::NothingConfirmed] });
}

#[test]
fn an_unknown_check_is_inconclusive() {
    assert_eq!(judged(vec![proven()], &[Outcome::Held, Outcome::Unknown]), "inconclusive");
}

#[test]
fn errors_outweigh_whatever_was_seen() {
    let observations =
        Observations { faults: vec![proven()], checks: vec![check(Outcome::Held)], ..Observations::default() };
    let errors = Verdict::error("lost the cluster").errors();
    assert_eq!(observations.judge_with(errors).word(), "inconclusive");
    assert_eq!(observations.judge_with(vec![]).word(), "passed");
}

#[test]
fn a_skip_has_each_reason_once() {
    let checks =
        ["one node", "a stand-in", "one node"].map(|why| Check::new("a", "b", "p").not_judged(Finding::quote(why)));
    let verdict = Observations { checks: checks.into(), without_fault: true, ..Observations::default() }.judge();
    let reasons = vec![Finding::quote("one node"), Finding::quote("a stand-in")];
    assert_eq!(verdict, Verdict::Skipped { reason: SkipReason::NotJudged { reasons } });
}

#[test]
fn a_control_keeps_the_reason_of_a_missing_proof() {
    let finding = Finding::quote("no answer");
    assert_eq!(Control::from(Proof::Missing(finding.clone())), Control::NotClean { client: None, finding });
}
