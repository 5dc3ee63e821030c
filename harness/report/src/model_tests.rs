//! Tests of the run model, and fixtures for all reports.

use super::*;
use gauntlet_findings::Finding;
use gauntlet_manifests::digest::Expected;
use gauntlet_recording::verdict::{FaultId, FaultRecord, SkipReason};
use gauntlet_recording::{Check, Proof, RunId, Seed, names};
use std::path::Path;

pub(crate) fn header(scenarios: &[&str]) -> Event {
    Event::RunStarted(RunHeader {
        run: RunId::new(0, 7),
        seed: Seed(42),
        system: "shop".into(),
        overlay: "production".into(),
        provider: "embedded".into(),
        versions: [("redis-server".to_owned(), "7.0.15".to_owned())].into(),
        scenarios: scenarios.iter().map(|s| (*s).to_owned()).collect(),
        rerun: "gauntlet run --seed 42".into(),
        expected_ms: scenarios.iter().map(|name| ((*name).to_owned(), 60_000)).collect(),
        promises: vec![Promised {
            id: "redis.failover".into(),
            says: "A replica takes over".into(),
            reference: "guide, chapter 5".into(),
            ..Promised::default()
        }],
        ..RunHeader::default()
    })
}

/// A finding's text, with markup and an escape sequence: API messages can contain anything.
const UNTRUSTED_TEXT: &str = "after 9.1 s, allowed are 12 s <&> \u{1b}[31m";

pub(crate) fn observations(outcome: Outcome) -> Observations {
    let shown = || Proof::Shown(Finding::quote("seen"));
    let fault = FaultRecord::new(FaultId::new("kill", 1), "kill a", shown().into());
    let title = "a replica takes over from the lost primary".into();
    let check = Check { title, ..Check::new("a", "replica-takeover", "redis.failover") };
    let failover = Metric::seconds(names::FAILOVER_TIME, 9.1).limit(12.0);
    Observations {
        faults: vec![FaultRecord { effect: shown(), healed: shown(), ..fault }],
        checks: vec![check.with_outcome(outcome, Finding::quote(UNTRUSTED_TEXT)).with(failover)],
        ..Observations::default()
    }
}

/// A digest event in which the overlay differs from the expected one.
pub(crate) fn digested() -> Event {
    let digest = Digest { system: "5".repeat(64), overlay: "0123456789abcdef".repeat(4), images: None };
    let expected: Expected = "system=55555555,overlay=99999999".parse().unwrap();
    Event::DeploymentDigest { differs: expected.differences(&digest), digest }
}

pub(crate) fn finished(scenario: &str, verdict: Verdict, observations: Observations) -> Event {
    Event::ScenarioFinished {
        scenario: scenario.into(),
        verdict,
        observations,
        took_ms: 61_500,
        rerun: format!("gauntlet run --seed 42 --exact --only {scenario}"),
        diagnostics: None,
    }
}

/// The end of a scenario whose only check has this outcome.
pub(crate) fn judged(scenario: &str, outcome: Outcome) -> Event {
    let seen = observations(outcome);
    finished(scenario, seen.judge(), seen)
}

pub(crate) fn skipped() -> Verdict {
    Verdict::Skipped { reason: SkipReason::NotApplicable { cause: Finding::quote("nothing to test") } }
}

pub(crate) fn model(events: impl IntoIterator<Item = Event>) -> RunModel {
    let records: Vec<Record> = events.into_iter().map(|event| Record::new(0, event)).collect();
    RunModel::from_records(&records)
}

/// Replaces all whitespace between words with single spaces, so that tests do not depend on line wrapping.
pub(crate) fn words(text: &str) -> String {
    text.split_whitespace().collect::<Vec<&str>>().join(" ")
}

/// The table, the Markdown and the HTML report.
fn for_people(run: &RunModel) -> [String; 3] {
    let table = words(&crate::table::render(run, Path::new("r"), false));
    [table, crate::markdown::render(run), crate::html::render(run).unwrap()]
}

fn junit(run: &RunModel) -> String {
    crate::junit::render(run, Path::new("r")).unwrap()
}

pub(crate) fn every_report(run: &RunModel) -> impl Iterator<Item = String> {
    for_people(run).into_iter().chain([junit(run)])
}

/// One scenario of each verdict.
pub(crate) fn every_verdict() -> RunModel {
    let events = [
        header(&["a.passed", "b.failed", "c.inconclusive", "d.skipped"]),
        judged("a.passed", Outcome::Passed),
        judged("b.failed", Outcome::Failed),
        finished("c.inconclusive", Verdict::error("lost the cluster"), Observations::default()),
        finished("d.skipped", skipped(), Observations::default()),
        Event::RunFinished { exit: ExitCode::Failed, took_ms: 90_000 },
    ];
    RunModel::from_records(&events.map(|event| Record::new(1_000, event)))
}

/// A search with two merged shards that found the same failure. Only the first shard's failure has an outcome.
pub(crate) fn searches_with_one_finding() -> RunModel {
    let shard = |name: &str, finding: &str| {
        let searched = Searched { rounds: 2, faults: 7, findings: vec![finding.to_owned()], ..Searched::default() };
        finished(name, Verdict::Failed, Observations { searched: Some(Box::new(searched)), ..Observations::default() })
    };
    let events = [
        header(&["search", "search#2"]),
        finished("search.trial-3", Verdict::Failed, observations(Outcome::Failed)),
        shard("search", "search.trial-3"),
        shard("search#2", "search-2.trial-5"),
    ];
    RunModel::from_records(&events.map(|event| Record::new(1_000, event)))
}

#[test]
fn one_finding_of_a_search_is_one_failure() {
    let mut run = searches_with_one_finding();
    assert_eq!(run.count("failed"), 1);
    run.outcomes.remove(0);
    assert_eq!(run.count("failed"), 2, "a failure is never hidden");
}

#[test]
fn a_fault_ends_when_it_is_taken_away_and_not_with_the_proof_of_that() {
    let mut seen = observations(Outcome::Passed);
    seen.faults[0].healing_ms = Some(2);
    let FaultRecord { id, description, healed, .. } = seen.faults[0].clone();
    let run = RunModel::from_records(&[
        Record::new(1, Event::FaultInjecting { scenario: "a".into(), fault: id.clone(), description }),
        Record::new(9, Event::FaultHealed { scenario: "a".into(), fault: id, proof: healed }),
        Record::new(9, finished("a", seen.judge(), seen)),
    ]);
    assert_eq!(run.timelines[0].faults[0].to_ms, Some(2));
}

/// A run in which only an unconfirmed promise was checked, and seems to fail.
pub(crate) fn an_unconfirmed_promise_seems_to_fail() -> RunModel {
    let records = unconfirmed_events().into_iter().map(|event| Record::new(1_000, event));
    RunModel::from_records(&records.collect::<Vec<Record>>())
}

pub(crate) fn unconfirmed_events() -> Vec<Event> {
    let Event::RunStarted(mut header) = header(&["a"]) else { unreachable!("a header") };
    header.promises[0].unconfirmed = true;
    header.stubs.insert("shop/web".into(), "a stub that answers on 80 and does nothing".into());
    // At least one real program ran, such as a database server.
    header.has_real_programs = true;
    let mut seen = observations(Outcome::Failed);
    seen.checks = seen.checks.into_iter().map(CheckResult::unconfirmed).collect();
    vec![
        Event::RunStarted(header),
        cluster_ready(),
        finished("a", seen.judge(), seen),
        Event::RunFinished { exit: ExitCode::Inconclusive, took_ms: 1 },
    ]
}

fn cluster_ready() -> Event {
    let [cluster, provider, kubernetes] = ["c", "embedded", "v1.36.0"].map(str::to_owned);
    Event::ClusterReady { cluster, provider, kubernetes, nodes: vec![], found: BTreeMap::new() }
}

#[test]
fn unconfirmed_promises_and_stubs_are_caveats() {
    assert_eq!(every_verdict().caveats(), Vec::<String>::new());
    let run = an_unconfirmed_promise_seems_to_fail();
    assert_eq!(
        run.caveats(),
        [
            "1 of 1 promises are unconfirmed and affect no verdict: redis.failover",
            "the real programs of these images were not run: shop/web: a stub that answers on 80 and does nothing",
        ]
    );
    let lines = Vec::from_iter(run.warnings());
    assert!(lines[0].starts_with("warning: a replica takes over"), "{lines:?}");
    assert!(lines[0].ends_with("; the promise is not confirmed"), "{lines:?}");
}

#[test]
fn a_run_that_judged_nothing_says_so_in_every_report() {
    let run = model([header(&["a"]), finished("a", skipped(), Observations::default())]);
    for report in for_people(&run) {
        assert!(report.contains("every scenario was skipped"), "{report}");
    }
}

#[test]
fn a_reason_for_not_judging_is_reported_once() {
    let mut seen = observations(Outcome::Passed);
    let why = || Finding::quote("Service web sends to port 8081");
    seen.checks.extend(["web", "web (web-0)"].map(|name| Check::new("a", name, "p").skipped(why())));
    let run = model([header(&["a"]), finished("a", seen.judge(), seen)]);
    assert_eq!(
        (run.count("passed"), crate::coverage::gaps(&run)),
        (1, vec!["skipped: Service web sends to port 8081 (p)".to_owned()])
    );
}

#[test]
fn a_run_of_stubs_alone_has_passed_for_its_manifests_only() {
    let Event::RunStarted(header) = header(&["a"]) else { unreachable!("a header") };
    let stubs = ["nginx", "shop/web"].map(|image| (image.to_owned(), "a stub that does nothing".to_owned())).into();
    let remarks = vec![Finding::quote("custom resources without a CRD were left out: 1 Certificate")];
    let header = RunHeader { stubs, remarks, ..header };
    let run = model([Event::RunStarted(header), cluster_ready(), judged("a", Outcome::Passed)]);
    for report in for_people(&run) {
        assert!(report.contains("manifests only"), "{report}");
        assert!(report.contains("1 Certificate"), "{report}");
        let images = "ran for these images: nginx, shop/web";
        assert!(report.contains(images), "{report}");
    }
}

#[test]
fn stubs_are_reported_only_if_a_cluster_was_started() {
    let Event::RunStarted(header) = header(&["a"]) else { unreachable!("a header") };
    let stubs: BTreeMap<String, String> = [("shop/web".to_owned(), "a stub that does nothing".to_owned())].into();
    for (promises, expected) in [
        (vec![], "the real programs of these images were not run: shop/web: a stub"),
        (header.promises.clone(), "the real programs of these images were not run: shop/web: a stub"),
    ] {
        let header = RunHeader { stubs: stubs.clone(), has_real_programs: true, promises, ..header.clone() };
        let mut run = RunModel::from_records(&[Record::new(0, Event::RunStarted(header))]);
        assert_eq!(run.caveats(), [""; 0], "nothing has run without a cluster");
        run.add(&Record::new(0, cluster_ready()));
        assert!(matches!(&run.caveats()[..], [one] if one.starts_with(expected)), "{expected}: {:?}", run.caveats());
    }
}

#[test]
fn duplicate_remarks_appear_once_in_every_report() {
    const SAYS: &str = "skipped: the endpoint outside";
    let remark = || Event::Remark { remark: Finding::quote(SAYS.to_owned()) };
    let run = model([header(&["a"]), remark(), remark(), judged("a", Outcome::Passed)]);
    assert_eq!(run.caveats(), [SAYS]);
    for report in every_report(&run) {
        // Skip the first letter, which the HTML report capitalizes.
        assert!(report.contains(&SAYS[1..]), "{report}");
    }
}

#[test]
fn an_expected_failure_is_in_every_report_with_its_reason_until_it_passes_again() {
    let Event::RunStarted(header) = header(&["a"]) else { unreachable!("a header") };
    let entry = ExpectedFailure {
        cause: None,
        promise: "redis.failover".into(),
        subject: None,
        check: None,
        reason: "the new release is late".into(),
        link: Some("https://issues.example/7".into()),
    };
    let header = RunHeader { expected_failures: vec![entry], ..header };
    let run = |outcome: Outcome| {
        let mut seen = observations(outcome);
        seen.checks = seen.checks.into_iter().map(CheckResult::expected_to_fail).collect();
        let events = [Event::RunStarted(header.clone()), finished("a", seen.judge(), seen)];
        model(events)
    };
    let failed = run(Outcome::Failed);
    let passed = run(Outcome::Passed);
    assert_eq!((failed.count("passed"), failed.caveats()), (1, vec![]));
    assert_eq!(passed.caveats(), ["expected to fail, but passed in this run: redis.failover"]);
    let table = words(&crate::table::render(&failed, Path::new("r"), false));
    assert!(table.contains(" expected failure (redis.failover): the new release is late, "), "{table}");
    assert!(table.contains(" seen: after 9.1 s"), "{table}");
    for report in every_report(&failed) {
        for expected in ["expected failure", "the new release is late", "issues.example/7"] {
            assert!(report.contains(expected), "{expected}: {report}");
        }
    }
}

#[test]
fn a_mutant_is_named_in_every_report() {
    let Event::RunStarted(header) = header(&["a"]) else { unreachable!("a header") };
    let header = RunHeader { mutant: Some("redis.failover/no-replicas".into()), ..header };
    let run = model([Event::RunStarted(header), judged("a", Outcome::Passed)]);
    for report in for_people(&run) {
        assert!(report.to_lowercase().contains("a mutant of production was deployed"), "{report}");
        assert!(report.contains("on purpose: redis.failover/no-replicas"), "{report}");
    }
    let junit = junit(&run);
    assert!(junit.contains(r#"name="mutant" value="redis.failover/no-replicas""#), "{junit}");
}

#[test]
fn images_and_packaged_programs_are_in_every_report() {
    const SAYS: &str = "redis-server 7.0.15 for redis:7.2";
    const REAL: &str = "sha256:0123 from the local docker";
    let packaged = ResolvedImage::Packaged { version: Some("redis-server 7.0.15".to_owned()), because: None };
    let real = ResolvedImage::Real { digest: "sha256:0123".to_owned(), source: "the local docker".to_owned() };
    let images = [("redis:7.2".to_owned(), packaged), ("web:1".to_owned(), real)].into();
    let run = model([header(&["a"]), cluster_ready(), Event::Images { images }, judged("a", Outcome::Passed)]);
    for report in for_people(&run) {
        assert!(report.contains(SAYS) && report.contains(REAL), "{report}");
    }
    let junit = junit(&run);
    assert!(junit.contains("machine (redis-server 7.0.15)") && junit.contains(REAL), "{junit}");
}

#[test]
fn another_deployment_than_expected_is_pointed_out_in_every_report_and_changes_no_verdict() {
    const SAYS: &str = "rendered overlay has changed: expected 99999999, found 0123456789ab";
    let run = model([header(&["a"]), digested(), judged("a", Outcome::Passed)]);
    for report in every_report(&run) {
        assert_eq!(report.matches(SAYS).count(), 1, "{report}");
    }
    assert_eq!(run.count("passed"), 1);
    let rerun = run.rerun().unwrap();
    assert_eq!(rerun, "gauntlet run --seed 42 --expect-digest system=555555555555,overlay=0123456789ab");
}

#[test]
fn scenarios_without_a_verdict_are_known() {
    let events = [header(&["a", "b"]), judged("a", Outcome::Passed)];
    assert_eq!(model(events).unjudged(), ["b"]);
}

#[test]
fn an_expected_failure_is_named_with_its_check_and_subject() {
    for (check, subject, expected) in [
        (None, None, "jobs"),
        (Some("node.loss/no-job-lost"), None, "jobs (node.loss/no-job-lost)"),
        (Some("pod.kill/messages-intact"), Some("nats"), "jobs (pod.kill/messages-intact of nats)"),
    ] {
        let check = check.map(str::to_owned);
        let subject = subject.map(str::to_owned);
        let entry =
            ExpectedFailure { promise: "jobs".into(), check, subject, cause: None, reason: String::new(), link: None };
        assert_eq!(scope(&entry), expected);
    }
}
