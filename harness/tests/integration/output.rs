//! Tests machine-readable results: `--output json`, `--junit`, and the reports of a run that `--timeout` has stopped.

use crate::support::{Place, host};
use serde_json::Value;

/// A run that fails without needing a cluster: its scenario checks manifests that have a planted defect.
const FAILING_RUN: &str =
    "run guestbook --only deployment.conformance --mutant deployment.conformance/address-of-the-wrong-service";

/// Runs a command, asserts its exit code, and parses all of its standard output as one document.
#[track_caller]
pub fn document(place: &Place, command: &str, code: i32) -> Value {
    let ended = place.run_line(command);
    assert_eq!(ended.code, code, "{command}: {}{}", ended.stdout, ended.stderr);
    serde_json::from_str(&ended.stdout).unwrap_or_else(|error| panic!("{command}: {error}: {}", ended.stdout))
}

fn commands_print_one_json_document_also_for_an_error() {
    let place = Place::with_files(&[
        ("reports/failed/events.jsonl", include_str!("report/failed.jsonl")),
        ("settings.yaml", "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}"),
    ]);
    for (command, code, field) in [
        ("version", 0, "/version"),
        ("list", 0, "/scenarios/0/name"),
        ("list --system guestbook", 0, "/scenarios/0/skipped_because"),
        ("list --built-in-checks", 0, "/built_in_checks/0/id"),
        ("run guestbook --list", 0, "/scenarios/0"),
        ("lint settings.yaml --rules-only", 0, "/applications/0/objects"),
        ("report failed", 0, "/scenarios/0/checks/0/status"),
        ("diff failed failed", 0, "/regressed"),
        ("history", 0, "/histories/0/runs/0/id"),
        ("cluster list", 0, "/clusters"),
        ("check nothing", 2, "/error/message"),
        ("explain nothing", 2, "/error/hints/0"),
    ] {
        let document = document(&place, &format!("{command} -o json"), code);
        assert!(document.pointer(field).is_some(), "{command}: {document}");
    }
}

fn a_run_and_its_merged_shards_give_json_and_junit() {
    let place = Place::new();
    let run = format!("{FAILING_RUN} --shard 1/1 --report shards");
    for (command, file) in [(run.as_str(), "results/run.xml"), ("merge shards", "merged.xml")] {
        let document = document(&place, &format!("{command} --junit {file} -o json"), 1);
        assert_eq!(document["status"], "failed");
        assert_eq!(document["scenarios"][0]["name"], "deployment.conformance");
        assert!(std::fs::read_to_string(place.path(file)).unwrap().contains("<failure"));
    }
}

fn an_unwritable_junit_file_is_refused_before_the_run_starts() {
    let place = Place::new();
    let ended = place.gauntlet(&["run", "guestbook", "--junit", "/proc/nowhere/junit.xml"]);
    ended.assert_stderr(2, &["cannot write /proc/nowhere/junit.xml"]);
    assert!(!place.path("reports").exists());
}

fn invalid_input_replaces_the_junit_file_of_an_earlier_run() {
    let place = Place::with_files(&[("junit.xml", "earlier")]);
    assert_eq!(place.gauntlet(&["run", "nothing", "--junit", "junit.xml"]).code, 2);
    assert!(std::fs::read_to_string(place.path("junit.xml")).unwrap().contains("<error"));
}

fn a_run_that_times_out_is_inconclusive_and_leaves_only_its_reports() {
    live_test::require_root();
    let place = Place::new();
    let command = "run guestbook --only drain.nodes --repeat 100 --parallel 1 --timeout 1m --junit junit.xml -o json";
    let document = document(&place, command, 3);
    assert_eq!(document["status"], "inconclusive", "{document}");
    assert!(document["notes"].to_string().contains("the run timed out after 1m"), "{document}");
    assert!(std::fs::read_to_string(place.path("junit.xml")).unwrap().contains("the run timed out"));
    host::assert_nothing_is_left(&place.path("state"), document["id"].as_str().unwrap(), std::time::Duration::ZERO);
}

fn a_budget_that_leaves_everything_out_is_no_pass() {
    live_test::require_root();
    let ended = Place::new().gauntlet(&["run", "guestbook", "--skip", "deployment", "--budget", "1s"]);
    ended.assert_stdout(3, &["left no time", "of them for --budget"]);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        #[slow]
        a_run_that_times_out_is_inconclusive_and_leaves_only_its_reports,
        a_budget_that_leaves_everything_out_is_no_pass,
        commands_print_one_json_document_also_for_an_error,
        a_run_and_its_merged_shards_give_json_and_junit,
        an_unwritable_junit_file_is_refused_before_the_run_starts,
        invalid_input_replaces_the_junit_file_of_an_earlier_run,
    ]
}
