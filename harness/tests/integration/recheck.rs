//! Tests `gauntlet check`, which checks the saved histories of a run again. An untouched directory gives the same
//! results, and a planted violation is found. An unreadable file is invalid input, but does not stop the other checks.

use crate::support::{Ended, Place};
use gauntlet_checks::input::{Allowance, LoadClient, LoadControl, Model, Writes};
use gauntlet_checks::kinds::STEADY_STATE;
use gauntlet_checks::{Checked, SavedInput};
use gauntlet_engine::histories;
use gauntlet_findings::finding::AsExpected;
use gauntlet_histories::history::{Dump, Entry, History, Observation, Operation, Outcome, Reply, Stamp};
use gauntlet_recording::event::{Event, RunHeader};
use gauntlet_recording::verdict::{FaultId, FaultRecord};
use gauntlet_recording::{Check, Observations, Proof, Record, Redactor, RunId, Seed, Subject};
use std::path::PathBuf;

const SCENARIO: &str = "redis.failover";

/// A history of forty writes, half of which a replica also acknowledged. It ends with a read of all keys, in which the
/// value of write number `missing` is absent.
fn entries(missing: Option<u64>) -> Vec<Entry> {
    let client = || "c".to_owned();
    let at = |us| Stamp { mono_us: us, wall_us: us };
    let mut entries = Vec::new();
    for id in 0..40 {
        let wait = (id % 2 == 0).then_some(1);
        let op = Operation::Write { key: format!("k{id}"), value: format!("v{id}"), wait };
        entries.push(Entry::Invoke { client: client(), process: 0, id, at: at(id * 1000), group: None, op });
        let reply = Some(Reply::Write { replicas: wait });
        let at = at(id * 1000 + 500);
        let outcome = Outcome::Ok;
        entries.push(Entry::Complete { client: client(), id, at, outcome, reply, error: None });
    }
    let seen = |id| Observation::Value {
        key: format!("k{id}"),
        value: (missing != Some(id)).then(|| format!("v{id}")),
        revision: None,
    };
    let end = Observation::DumpComplete { dump: Dump::Values, count: 40 };
    let seen = (0..40).map(seen).chain([end]);
    entries.extend(seen.map(|seen| Entry::Observe { client: client(), at: at(50_000), seen }));
    entries
}

fn text(entries: &[Entry]) -> String {
    entries.iter().map(|entry| serde_json::to_string(entry).unwrap() + "\n").collect()
}

fn inputs() -> [SavedInput; 2] {
    let client = "redis".to_owned();
    let clients =
        vec![LoadClient { name: client.clone(), model: Model::Writes, has_replicas: true, stream: "S".into() }];
    let control = LoadControl { clients, pause_us: 1_000_000, consumer: "c".into() };
    let allowance = Allowance { plain_percent: 1.0, replicated: 0 };
    let check = Check::new(SCENARIO, "writes", "redis.failover").about(Subject::client("redis"));
    let writes = Writes { check, client, has_replicas: true, allowance, allowance_windows: vec![], tolerated: vec![] };
    [SavedInput::new(Default::default(), &control), SavedInput::new(Default::default(), &writes)]
}

/// A saved run, with its original check results.
struct Run {
    place: Place,
    directory: PathBuf,
}

impl Run {
    fn new() -> Self {
        let place = Place::new();
        let run = Self { directory: place.path("reports").join("r1"), place };
        let scenario = run.scenario();
        std::fs::create_dir_all(&scenario).unwrap();
        let whole = entries(None);
        let history = History::parse(&text(&whole)).unwrap();
        let mut checked = Vec::new();
        for (part, input) in ["control", "fault"].into_iter().zip(inputs()) {
            let file = histories::write(&scenario, part, &text(&whole)).unwrap();
            let saved = SavedInput { histories: [("redis".to_owned(), file.clone())].into(), ..input };
            checked.push(saved.judge(&[(file, history.clone())].into()).unwrap());
            histories::save_input(&scenario, &saved, &Redactor::default()).unwrap();
        }
        std::fs::write(run.directory.join("events.jsonl"), events(&checked)).unwrap();
        run
    }

    fn scenario(&self) -> PathBuf {
        self.directory.join("scenarios").join(SCENARIO)
    }

    /// Replaces the history of `part` by one that has lost write `missing`.
    fn plant(&self, part: &str, missing: u64) {
        histories::write(&self.scenario(), part, &text(&entries(Some(missing)))).unwrap();
    }

    fn check(&self) -> Ended {
        self.place.gauntlet(&["check", "r1", "--all"])
    }
}

/// A run of one scenario that passed.
fn events(checked: &[Checked]) -> String {
    let shown = || Proof::Shown(gauntlet_findings::Finding::quote("seen"));
    let control = checked.iter().find_map(|checked| checked.control.clone()).unwrap();
    let mut checks: Vec<_> = checked.iter().flat_map(|checked| checked.results.clone()).collect();
    checks.push(Check::new(SCENARIO, STEADY_STATE, "redis.failover").passed(AsExpected));
    let fault = FaultRecord::new(FaultId::new("crash-container", 1), "kill", control);
    let fault = FaultRecord { effect: shown(), healed: shown(), ..fault };
    let observations = Observations { faults: vec![fault], checks, ..Observations::default() };
    let verdict = observations.judge();
    assert_eq!(verdict.word(), "passed", "{verdict:?}");
    let header = RunHeader {
        run: RunId::new(0, 1),
        seed: Seed(1),
        system: "shop".into(),
        overlay: "production".into(),
        provider: "embedded".into(),
        scenarios: vec![SCENARIO.into()],
        rerun: "gauntlet run".into(),
        ..RunHeader::default()
    };
    let finished = Event::ScenarioFinished {
        scenario: SCENARIO.into(),
        verdict,
        observations,
        took_ms: 1,
        rerun: "gauntlet run".into(),
        diagnostics: None,
    };
    [Event::RunStarted(header), finished].map(|event| Record::new(0, event).to_line().unwrap() + "\n").concat()
}

fn an_untouched_run_is_the_same() {
    let ended = Run::new().check();
    ended.assert_stdout(
        0,
        &[
            "redis.failover: passed, as before",
            "writes to redis that a replica acknowledged are not lost: passed",
            "1 result was not rechecked, since the run lacks the data for that; promises: redis.failover",
            "the system returns to its steady state (passed)",
            "rechecked: no result changed",
        ],
    );
}

fn a_planted_loss_is_found() {
    let run = Run::new();
    run.plant("fault", 4);
    let ended = run.check();
    ended.assert_code(1);
    let expected = "redis.failover: passed → failed\n  redis.failover: writes to redis that a replica acknowledged are \
                    not lost: passed → failed\n    then: 0 of 20 lost, 0 allowed\n    now: ";
    assert!(ended.stdout.starts_with(expected), "{}", ended.stdout);
    assert!(ended.stdout.contains("k4"), "{}", ended.stdout);
}

fn a_loss_planted_in_the_control_makes_it_inconclusive() {
    let run = Run::new();
    run.plant("control", 5);
    let ended = run.check();
    ended.assert_code(1);
    assert!(ended.stdout.starts_with("redis.failover: passed → inconclusive\n"), "{}", ended.stdout);
}

fn unreadable_files_are_invalid_input() {
    for (file, says) in [
        ("fault.jsonl.gz", &["cannot read the history", "fault.jsonl.gz"][..]),
        ("check-inputs.jsonl.gz", &["nothing to recheck"]),
    ] {
        let run = Run::new();
        std::fs::remove_file(run.scenario().join(file)).unwrap();
        run.check().assert_stderr(2, says);
    }
    let run = Run::new();
    std::fs::write(run.scenario().join("control.jsonl.gz"), "cut off").unwrap();
    assert_eq!(run.check().code, 2);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        an_untouched_run_is_the_same,
        a_planted_loss_is_found,
        a_loss_planted_in_the_control_makes_it_inconclusive,
        unreadable_files_are_invalid_input,
    ]
}
