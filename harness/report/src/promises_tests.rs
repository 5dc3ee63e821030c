//! Tests of promise results.

use super::*;
use crate::model::tests::{every_report, finished, header, judged, model, observations, skipped};
use crate::text::promise::{by_result, headline};
use gauntlet_findings::Finding;
use gauntlet_recording::Observations;
use gauntlet_recording::event::{Event, Promised, RunHeader};
use gauntlet_recording::property::Compared;
use gauntlet_recording::verdict::MissingCapability;

/// A run with one promise, which the scenario `a` checks.
fn run(scenarios: &[&str], change: impl Fn(&mut Promised), events: Vec<Event>) -> RunModel {
    let Event::RunStarted(mut header) = header(scenarios) else { unreachable!("a header") };
    header.promises[0].checked_by = BTreeSet::from(["a".to_owned()]);
    change(&mut header.promises[0]);
    let stub = header.promises[0].absent_program.clone().map(|program| (program, "a stub".to_owned()));
    header.stubs.extend(stub);
    model(std::iter::once(Event::RunStarted(header)).chain(events))
}

fn word_and_reason(run: &RunModel) -> (&'static str, String) {
    let PromiseResult { status, why } = judge_all(run).remove(0).result;
    (status.word(), why.unwrap_or_default())
}

fn lacking(capability: Capability) -> Verdict {
    let capabilities = vec![MissingCapability { capability, message: None }];
    Verdict::Skipped { reason: SkipReason::MissingCapabilities { provider: "there".into(), capabilities } }
}

#[test]
fn a_promise_is_passed_failed_or_skipped_with_a_reason() {
    let same = |_: &mut Promised| {};
    let nothing = Observations::default;
    let empty = vec![];
    for (run, expected) in [
        (run(&["a"], same, vec![judged("a", Outcome::Passed)]), ("passed", "")),
        (run(&["a"], same, vec![judged("a", Outcome::Failed)]), ("failed", "in a")),
        (run(&["a"], same, vec![judged("a", Outcome::Inconclusive)]), ("inconclusive", "in a")),
        (run(&["a"], same, vec![finished("a", Verdict::error("lost"), nothing())]), ("inconclusive", "in a")),
        (run(&["a"], same, vec![finished("a", skipped(), nothing())]), ("skipped", "a was skipped: nothing to test")),
        (
            run(&["a"], same, vec![finished("a", lacking(Capability::StopNode), nothing())]),
            ("skipped", "a needs stop-node, which this cluster does not support"),
        ),
        (run(&["a"], same, empty.clone()), ("skipped", "the run ended before a")),
        (run(&["b"], same, empty.clone()), ("skipped", "not selected: a")),
        (
            run(&["b"], |promised| promised.checked_by = BTreeSet::new(), empty),
            ("skipped", "no entry of the contract refers to it"),
        ),
    ] {
        let (word, why) = word_and_reason(&run);
        assert_eq!((word, why.as_str()), expected);
    }
}

#[test]
fn the_headline_counts_expected_failures() {
    let run = run(&["a"], |_| {}, vec![judged("a", Outcome::ExpectedFailure)]);
    assert_eq!(
        headline(&judge_all(&run)).unwrap(),
        "This run checked 1 of 1 promise of the contract; 1 of them failed as expected"
    );
}

#[test]
fn an_unconfirmed_promise_is_a_warning_if_a_check_failed_and_otherwise_skipped() {
    for (outcome, expected) in [
        (Outcome::Failed, ("warning", "a check failed, but the promise is not confirmed")),
        (Outcome::Passed, ("skipped", "the promise is not confirmed")),
        (Outcome::Inconclusive, ("skipped", "the promise is not confirmed")),
    ] {
        let mut seen = observations(outcome);
        seen.checks = seen.checks.into_iter().map(gauntlet_recording::CheckResult::unconfirmed).collect();
        let run = run(&["a"], |_| {}, vec![finished("a", seen.judge(), seen)]);
        let (word, why) = word_and_reason(&run);
        assert_eq!((word, why.as_str()), expected);
    }
}

/// A check that passed after an unproven fault does not count.
#[test]
fn a_promise_does_not_hold_after_an_unproven_fault() {
    let mut seen = observations(Outcome::Passed);
    seen.faults[0].effect = gauntlet_recording::Proof::unchecked();
    let run = run(&["a"], |_| {}, vec![finished("a", seen.judge(), seen)]);
    assert_eq!(word_and_reason(&run), ("inconclusive", "in a".to_owned()));
}

#[test]
fn a_promise_of_which_something_was_skipped_has_passed_in_part() {
    let mut seen = observations(Outcome::Passed);
    let open = seen.checks[0].check.named("other").skipped(Finding::quote("a stub answers"));
    seen.checks.push(open);
    let run = run(&["a"], |_| {}, vec![finished("a", seen.judge(), seen)]);
    assert_eq!(word_and_reason(&run), ("passed", "not all checks ran: a stub answers".to_owned()));
}

#[test]
fn a_promise_passes_only_in_part_until_all_of_its_scenarios_have_a_result() {
    let both = |promised: &mut Promised| promised.checked_by = ["a", "b"].map(str::to_owned).into();
    let nothing = Observations::default;
    let partly = ("passed", "not all checks ran: no result from b");
    for (of_b, expected) in [
        (None, partly),
        (Some(finished("b", lacking(Capability::StopNode), nothing())), partly),
        (Some(finished("b", Verdict::error("lost"), nothing())), partly),
        (Some(finished("b", Verdict::Failed, nothing())), partly),
        (Some(finished("b", skipped(), nothing())), ("passed", "")),
        (Some(judged("b#2", Outcome::Passed)), ("passed", "")),
    ] {
        let run = run(&["a", "b"], both, [judged("a", Outcome::Passed)].into_iter().chain(of_b).collect());
        let (word, why) = word_and_reason(&run);
        assert_eq!((word, why.as_str()), expected);
        assert_eq!(
            headline(&judge_all(&run)).unwrap().ends_with("; 1 more had checks that did not run"),
            expected == partly
        );
    }
}

#[test]
fn a_promise_of_an_absent_program_is_configured_or_failed() {
    let absent = |promised: &mut Promised| promised.absent_program = Some("shop/web".into());
    let passed = run(&["a"], absent, vec![judged("a", Outcome::Passed)]);
    assert_eq!(
        word_and_reason(&passed),
        ("passed", "only the settings were checked, because shop/web did not run".to_owned())
    );
    for report in every_report(&passed).chain([crate::table::details(&passed)]) {
        assert!(report.contains("only the settings"), "{report}");
    }
    assert_eq!(word_and_reason(&run(&["a"], absent, vec![judged("a", Outcome::Failed)])).0, "failed");
}

/// If the program that enforces a promise is not part of the deployment, Gauntlet cannot know whether the cluster runs
/// it. Only observed behaviour, such as a refused pod, proves that the program runs.
#[test]
fn observed_behaviour_proves_a_promise_of_an_external_program() {
    let setting = || Finding::from(Compared { properties: vec!["rule".into()], differences: vec![] });
    let run_with = |findings: Vec<Finding>| {
        let Event::RunStarted(mut header) = header(&["a"]) else { unreachable!("a header") };
        header.promises[0].absent_program = Some("a policy engine".into());
        let mut seen = observations(Outcome::Passed);
        let check = seen.checks[0].check.clone();
        seen.checks = findings.into_iter().map(|finding| check.passed(finding)).collect();
        let events = [Event::RunStarted(header), finished("a", seen.judge(), seen)];
        word_and_reason(&model(events)).1
    };
    assert_eq!(run_with(vec![setting()]), "only the settings were checked, because a policy engine did not run");
    assert_eq!(run_with(vec![setting(), Finding::quote("a pod was refused")]), "");
}

#[test]
fn promises_of_another_system_are_listed_but_not_counted() {
    let elsewhere = |promised: &mut Promised| promised.checked_by_system = Some("depot".into());
    let run = run(&["b"], elsewhere, vec![]);
    assert_eq!(word_and_reason(&run), ("skipped", "the system depot checks it".to_owned()));
    assert_eq!(
        headline(&judge_all(&run)).unwrap(),
        "This run checked no promise of the contract; 1 more left to another system"
    );
}

#[test]
fn a_promise_without_a_judge_needs_the_program_that_enforces_it() {
    let enforced = |promised: &mut Promised| {
        promised.checked_by.clear();
        promised.absent_program = Some("shop/api".into());
    };
    let expected = "it needs the real shop/api, which does not run here".to_owned();
    assert_eq!(word_and_reason(&run(&["b"], enforced, vec![])), ("skipped", expected));
}

#[test]
fn every_promise_is_in_every_report_with_its_reason() {
    let Event::RunStarted(header) = header(&["a"]) else { unreachable!("a header") };
    let also = |id: &str, reference: &str| Promised {
        id: id.into(),
        reference: reference.into(),
        checked_by: BTreeSet::new(),
        ..header.promises[0].clone()
    };
    let promises = vec![
        header.promises[0].clone(),
        also("logs", "guide, Security; Scaling"),
        also("tokens", "guide, chapter 5, Tokens"),
    ];
    let started = Event::RunStarted(RunHeader { promises, ..header.clone() });
    let run = model([started, judged("a", Outcome::Passed)]);
    let promises = judge_all(&run);
    assert_eq!(headline(&promises).as_deref(), Some("This run checked 1 of the 3 promises of the contract"));
    let passed = format!("passed: {}", promises[0].promised.id);
    assert_eq!(by_result(&promises), [passed.as_str(), "skipped (no entry refers to it): logs, tokens"]);
    let many = [vec![promises[0].clone(); 11], vec![promises[1].clone()]].concat();
    assert_eq!(by_result(&many), ["skipped (no entry refers to it): logs", "passed: the other 11"]);
    let sections: Vec<(&str, usize)> = by_section(&promises).iter().map(|(name, of)| (*name, of.len())).collect();
    assert_eq!(sections, [("chapter 5", 2), ("Security", 1)]);
    let directory = std::path::Path::new("r");
    for report in [
        crate::table::details(&run),
        crate::markdown::render(&run),
        crate::html::render(&run).unwrap(),
        crate::junit::render(&run, directory).unwrap(),
    ] {
        let report = report.split_whitespace().collect::<Vec<&str>>().join(" ");
        assert!(report.contains("no entry of the contract refers to it") && report.contains("tokens"), "{report}");
    }
}
