//! Tests the size of the CI log for a run of all scenarios. No recorded run has them all, so the events are synthetic.
//! Each scenario that applies to the bundled system Cordum gets a realistic number of faults, checks and metrics, and a
//! long wait.

use gauntlet_engine::system::OverlayNote;
use gauntlet_engine::{Scenario, plan};
use gauntlet_findings::finding::AsExpected;
use gauntlet_findings::{ExitCode, Finding};
use gauntlet_recording::check::CheckId;
use gauntlet_recording::event::{Event, Phase, Promised, Record, RunHeader, Stage};
use gauntlet_recording::verdict::{FaultId, FaultRecord, SkipReason};
use gauntlet_recording::{Check, Control, Metric, Observations, Proof, RunId, Seed, Subject, Verdict, names};
use gauntlet_report::terminal::{Style, Terminal};
use gauntlet_report::{RunModel, table};
use gauntlet_scenarios::registry;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

const MOST_LINES: usize = 140;
const WIDEST: usize = 160;

/// Faults and passed checks per scenario; some real ones have a dozen faults and dozens of checks.
const FAULTS: usize = 3;
const CHECKS: usize = 20;

/// How long each scenario waits. The waits add up to an hour and a half, which is how long the longest runs take.
const WAITS_MINUTES: u64 = 3;

fn header(scenarios: &[&str], promises: Vec<Promised>) -> Event {
    Event::RunStarted(RunHeader {
        run: RunId::new(0, 7),
        seed: Seed(42),
        system: "cordum".to_owned(),
        overlay: "production".to_owned(),
        provider: "embedded".to_owned(),
        scenarios: scenarios.iter().map(|name| (*name).to_owned()).collect(),
        rerun: "gauntlet run cordum --seed 42".to_owned(),
        expected_ms: scenarios.iter().map(|name| ((*name).to_owned(), 60_000)).collect(),
        promises,
        stubs: BTreeMap::from([("cordum/gateway".to_owned(), "a stub that answers on 8080".to_owned())]),
        has_real_programs: true,
        remarks: vec![Finding::from(OverlayNote { text: "a remark that is as long as remarks are ".repeat(6) })],
        ..RunHeader::default()
    })
}

/// The events of a scenario from start to verdict. `failure` is the message of a failed check, if any.
fn events(scenario: &dyn Scenario, promise: &str, failure: Option<&str>) -> Vec<Event> {
    let info = scenario.info();
    let name = || info.name.to_owned();
    let shown = || Proof::Shown(Finding::quote("seen"));
    let mut events = vec![Event::ScenarioStarted {
        scenario: name(),
        summary: info.summary.to_owned(),
        cluster: info.cluster,
        seed: Seed(42),
        deadline_ms: 600_000,
    }];
    events.extend(
        [Phase::Control, Phase::Inject, Phase::Judge].map(|phase| Event::PhaseStarted { scenario: name(), phase }),
    );
    events.extend((0..WAITS_MINUTES).map(|minute| waiting(info.name, minute * 60_000)));
    let mut seen = Observations::default();
    for number in 1..=FAULTS {
        let fault = FaultId::new("crash-container", number);
        let description = String::from("kill a container and keep it down");
        let control = Control::Clean { finding: Finding::from(AsExpected) };
        let record = FaultRecord::new(fault.clone(), description.clone(), control);
        seen.faults.push(FaultRecord { effect: shown(), healed: shown(), ..record });
        events.push(Event::FaultInjecting { scenario: name(), fault: fault.clone(), description });
        events.push(Event::FaultProven { scenario: name(), fault: fault.clone(), proof: shown() });
        events.push(Event::FaultHealed { scenario: name(), fault, proof: shown() });
    }
    for number in 1..=CHECKS {
        let check = Check {
            id: CheckId::new(info.name, &format!("check-{number}")),
            ..Check::new(info.name, "a check", promise)
        };
        seen.checks.push(check.passed(AsExpected).with(unavailability(number)));
    }
    let failed = failure.map(|failure| Check::new(info.name, "failed", promise).failed(Finding::quote(failure)));
    seen.checks.extend(failed);
    events.extend(seen.checks.iter().map(|result| Event::Checked { scenario: name(), result: result.clone() }));
    events.push(finished(info.name, seen.judge(), seen));
    events
}

fn waiting(scenario: &str, waited_ms: u64) -> Event {
    Event::Waiting {
        scenario: Some(scenario.to_owned()),
        what: "the steady state".to_owned(),
        last_seen: "1 of 2 pods are ready".to_owned(),
        waited_ms,
        deadline_ms: WAITS_MINUTES * 60_000,
    }
}

/// A metric for the client with this number. The client's name is as long as a real endpoint's, so that three such
/// metrics do not fit on one line.
fn unavailability(number: usize) -> Metric {
    let client = Subject::client(format!("endpoint https://gateway.cordum.example/{number}"));
    Metric { subject: Some(client), ..Metric::seconds(names::LONGEST_UNAVAILABILITY, 9.1).limit(12.0) }
}

fn finished(scenario: &str, verdict: Verdict, observations: Observations) -> Event {
    Event::ScenarioFinished {
        scenario: scenario.to_owned(),
        verdict,
        observations,
        took_ms: 61_500,
        rerun: format!("gauntlet run cordum --seed 42 --exact --only {scenario}"),
        diagnostics: None,
    }
}

/// The log lines of a run of Cordum. `failures` are the messages of failed checks, one in each of the first scenarios.
fn log(failures: &[String]) -> Vec<String> {
    let contract = gauntlet_systems::load("cordum", &gauntlet_scenarios::registry::sections()).unwrap().contract;
    let deployment = contract.for_overlay(Some("production")).unwrap();
    // A run includes a long optional scenario only if that scenario checks a promise of the contract.
    let judges =
        |scenario: &dyn Scenario| scenario.plan(deployment).iter().flatten().any(|plan| !plan.promises.is_empty());
    let mut all = registry::all();
    all.retain(|scenario| !(scenario.info().is_optional && scenario.info().takes_long) || judges(*scenario));
    let names: Vec<&str> = all.iter().map(|scenario| scenario.info().name).collect();
    let promises: Vec<Promised> = contract
        .promises
        .iter()
        .map(|promise| Promised {
            id: promise.id.value.clone(),
            says: promise.says.clone(),
            reference: promise.reference.clone(),
            ..Promised::default()
        })
        .collect();
    let promise = promises[0].id.clone();
    let mut run = vec![header(&names, promises), Event::StageFinished { stage: Stage::SteadyState, took_ms: 61_500 }];
    let mut failures = failures.iter().map(String::as_str);
    for scenario in all {
        match plan::applies(scenario, deployment) {
            Ok(()) => run.extend(events(scenario, &promise, failures.next())),
            Err(cause) => {
                let verdict = Verdict::Skipped { reason: SkipReason::NotApplicable { cause } };
                run.push(finished(scenario.info().name, verdict, Observations::default()));
            }
        }
    }
    run.push(Event::RunFinished { exit: ExitCode::Passed, took_ms: 5_400_000 });
    let mut at_ms = 1_000_000;
    let record = |event: Event| {
        // A wait emits one event a minute, and nothing else happens meanwhile.
        at_ms += if matches!(event, Event::Waiting { .. }) { 60_000 } else { 1 };
        Record::new(at_ms, event)
    };
    let records: Vec<Record> = run.into_iter().map(record).collect();
    let style = Style { live: false, colour: false, verbose: false };
    let mut terminal = Terminal::new(style, PathBuf::from("reports/run"), false);
    let mut text: Vec<String> = records.iter().filter_map(|record| terminal.output(record)).collect();
    text.push(table::render(&RunModel::from_records(&records), Path::new("reports/run"), false));
    text.iter().flat_map(|text| text.lines()).map(str::to_owned).collect()
}

fn a_run_of_all_scenarios_that_pass_takes_fewer_than_140_lines() {
    let lines = log(&[]);
    assert!(lines.len() < MOST_LINES, "{} lines:\n{}", lines.len(), lines.join("\n"));
    let passed = lines.iter().filter(|line| line.contains("] passed after")).count();
    assert!(passed > 20, "too few scenarios apply for this to say anything: {passed}");
    assert!(lines.iter().any(|line| line.contains("] waiting for the steady state")), "{lines:#?}");
}

fn only_failed_checks_and_single_words_are_wider_than_160_letters() {
    // These messages reach the width limit between words, inside a word, and exactly at the end of a word.
    let failures =
        ["a ".repeat(300), format!(" {}", "a ".repeat(300)), "x".repeat(600), "many words of any length ".repeat(30)];
    let lines = log(&failures);
    let is_kept_whole = |line: &str| line.contains("] check failed: ") || !line.trim().contains(' ');
    let wide: Vec<&String> =
        lines.iter().filter(|line| line.chars().count() > WIDEST && !is_kept_whole(line)).collect();
    assert!(wide.is_empty(), "{wide:#?}");
    assert!(lines.iter().any(|line| line.ends_with('…')), "nothing was cut");
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        a_run_of_all_scenarios_that_pass_takes_fewer_than_140_lines,
        only_failed_checks_and_single_words_are_wider_than_160_letters,
    ]
}
