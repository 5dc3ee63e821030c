//! Runs recorded by older versions still open. `runs/schema-1` is a run of `nats.peer-loss` with events and saved
//! inputs of schema version 1. It failed because the checker of that time mistook a late reply for a consumer that had
//! moved backwards.

#[allow(dead_code)] // not every test uses all of it
mod support;

use std::path::Path;
use support::{Ended, Place, copy_folder};

struct Recorded(Place);

impl Recorded {
    fn new() -> Self {
        let place = Place::new();
        let recorded = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/runs/schema-1");
        copy_folder(&recorded, &place.path("reports").join("old"));
        Self(place)
    }

    fn gauntlet(&self, arguments: &[&str]) -> Ended {
        self.0.gauntlet(arguments)
    }
}

#[test]
fn a_run_of_schema_1_is_reported() {
    let run = Recorded::new();
    let ended = run.gauntlet(&["report", "old"]);
    assert_eq!(ended.code, 0, "{}", ended.stderr);
    assert!(ended.stdout.contains("nats.peer-loss"), "{}", ended.stdout);
    assert!(ended.stdout.contains("the consumer went on where it was"), "{}", ended.stdout);
    let page = std::fs::read_to_string(run.0.path("reports").join("old/index.html")).unwrap();
    assert!(page.contains("the consumer went on where it was"));
}

#[test]
fn a_run_of_schema_1_is_checked_again_by_the_checkers_of_today() {
    let ended = Recorded::new().gauntlet(&["check", "old", "--all"]);
    assert!(ended.stderr.is_empty(), "{}", ended.stderr);
    assert_eq!(ended.code, 1, "{}", ended.stdout);
    assert!(ended.stdout.starts_with("nats.peer-loss: failed → passed\n"), "{}", ended.stdout);
    // Every old result has a new counterpart: none is added, and only those without saved inputs are carried over.
    assert!(!ended.stdout.contains("not checked"), "{}", ended.stdout);
    assert!(ended.stdout.contains("7 results were not rechecked"), "{}", ended.stdout);
}

#[test]
fn a_run_of_schema_1_is_like_itself() {
    let ended = Recorded::new().gauntlet(&["diff", "old", "old"]);
    assert_eq!(ended.code, 0, "{}{}", ended.stdout, ended.stderr);
    assert!(ended.stdout.contains("results are the same"), "{}", ended.stdout);
}

#[test]
fn a_scenario_of_schema_1_can_be_run_again_by_the_command_in_its_report() {
    let run = Recorded::new();
    let report = run.gauntlet(&["report", "old"]).stdout.replace("\\\n", "");
    let command = report.lines().find_map(|line| line.trim().strip_prefix("run again: gauntlet "));
    let words = command.expect("the report has a command").split_whitespace().chain(["--list"]);
    let ended = run.gauntlet(&words.collect::<Vec<&str>>());
    assert_eq!((ended.code, ended.stdout.as_str()), (0, "nats.peer-loss: test\n"), "{}", ended.stderr);
}
