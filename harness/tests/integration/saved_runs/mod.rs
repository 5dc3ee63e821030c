//! Tests that runs of every format that Gauntlet has written can still be read, on the real runs in
//! `tests/saved-runs`. [`names`] tests that the format does not change without a new number.

mod names;

use crate::output::document;
use crate::support::{Place, copy_directory, in_harness};
use gauntlet_recording::event::{self, SCHEMA};
use serde_json::{Value, json};

/// The directories of the runs. Each has run `pod.kill` on the `app.yaml` beside them, and has passed.
fn formats() -> Vec<String> {
    ["3-early", "3-late"].map(str::to_owned).into_iter().chain((4..=SCHEMA).map(|schema| schema.to_string())).collect()
}

/// A place with copies of all runs in `reports`.
fn with_runs() -> Place {
    let place = Place::new();
    for format in formats() {
        copy_directory(&in_harness("tests/saved-runs").join(&format), &place.path("reports").join(&format));
    }
    place
}

fn assert_rechecked(place: &Place, run: &str) {
    let ended = place.gauntlet(&["check", run]);
    ended.assert_stdout(0, &["pod.kill: passed, as before", "results unchanged", "no result changed"]);
}

fn every_run_is_rechecked_with_the_same_results() {
    let place = with_runs();
    formats().iter().for_each(|format| assert_rechecked(&place, format));
}

fn results_of_an_old_run_that_cannot_be_repeated_are_listed() {
    let place = with_runs();
    let kept = document(&place, "check 3-early --output json", 0)["scenarios"][0]["not_rechecked"].take();
    let titles: Vec<&str> = kept.as_array().unwrap().iter().map(|check| check["title"].as_str().unwrap()).collect();
    assert!(!titles.is_empty());
    place.gauntlet(&["check", "3-early"]).assert_stdout(0, &titles);
}

fn every_run_is_reported_and_compared_with_a_run_of_today() {
    let place = with_runs();
    for format in formats() {
        place.gauntlet(&["report", &format]).assert_stdout(0, &["pod.kill  passed", "PASSED"]);
        let compared = document(&place, &format!("diff {format} {SCHEMA} --output json"), 0);
        assert_eq!(compared["scenarios"][0]["before"]["status"], "passed", "{format}");
    }
}

fn a_history_has_the_runs_of_all_formats() {
    let history = document(&with_runs(), "history reports --output json", 0);
    assert_eq!(history["histories"][0]["scenarios"][0]["verdicts"], json!(vec!["passed"; formats().len()]));
}

fn a_merged_run_has_the_current_format_throughout() {
    for format in formats() {
        let place = with_runs();
        let file = format!("reports/{format}/events.jsonl");
        let events = std::fs::read_to_string(place.path(&file)).unwrap();
        let whole = json!({"shard": {"number": 1, "of": 1}, "scenarios": ["pod.kill"], "command": "gauntlet run",
            "allow_empty": false, "has_chart": false});
        place.write(&file, &events.replacen('{', &format!("{{\"part_of\":{whole},"), 1));
        document(&place, &format!("merge reports/{format} --report merged --output json"), 0);
        let merged = place.only_run("merged");
        let events = std::fs::read_to_string(merged.join("events.jsonl")).unwrap();
        assert!(events.lines().all(|line| line.starts_with(&format!("{{\"schema\":{SCHEMA},"))), "{format}");
        assert_rechecked(&place, merged.to_str().unwrap());
    }
}

/// Reading ignores unknown fields, so a renamed optional field would be lost without an error.
fn no_field_of_a_run_is_lost_when_it_is_read() {
    fn size(value: &Value) -> usize {
        match value {
            Value::Array(items) => items.iter().map(size).sum(),
            Value::Object(fields) => fields.values().map(size).sum(),
            _ => 1,
        }
    }
    for format in formats() {
        let text = std::fs::read_to_string(in_harness(&format!("tests/saved-runs/{format}/events.jsonl"))).unwrap();
        // The header of an early run loses the built-in checks that no longer exist.
        for (line, record) in text.lines().zip(event::parse(&text).unwrap()).skip(usize::from(format == "3-early")) {
            assert!(size(&json!(record)) >= size(&serde_json::from_str(line).unwrap()), "{format}: {line}");
        }
    }
}

pub fn tests() -> Vec<live_test::Test> {
    let mut tests = live_test::tests![
        every_run_is_rechecked_with_the_same_results,
        results_of_an_old_run_that_cannot_be_repeated_are_listed,
        every_run_is_reported_and_compared_with_a_run_of_today,
        a_history_has_the_runs_of_all_formats,
        a_merged_run_has_the_current_format_throughout,
        no_field_of_a_run_is_lost_when_it_is_read,
    ];
    tests.extend(names::tests());
    tests
}
