//! Tests the commands that compare and merge runs from their recorded events.

use crate::support::Place;

const RUN: &str = include_str!("report/failed.jsonl");

/// A temporary working directory that contains one recorded run.
fn place() -> Place {
    Place::with_files(&[("reports/failed/events.jsonl", RUN)])
}

fn a_run_compared_with_itself_is_the_same() {
    let ended = place().gauntlet(&["diff", "failed", "failed"]);
    ended.assert_stdout(0, &["verdict: failed\n", " unchanged"]);
    assert!(!ended.stdout.contains("passed → failed"), "{}", ended.stdout);
}

fn a_run_that_does_not_exist_is_invalid_input() {
    let ended = place().gauntlet(&["diff", "failed", "nothing"]);
    ended.assert_stderr(2, &["no run `nothing`", "hint:"]);
}

fn a_recorded_scenario_can_be_run_again_by_the_command_in_its_report() {
    let place = place();
    let report = place.gauntlet(&["report", "failed"]).stdout.replace("\\\n", "");
    let command = report.lines().find_map(|line| line.trim().strip_prefix("run again: gauntlet "));
    let words = command.expect("the report has a command").split_whitespace().chain(["--list"]);
    let ended = place.gauntlet(&words.collect::<Vec<&str>>());
    assert_eq!((ended.code, ended.stdout.as_str()), (0, "redis.failover\n"), "{}", ended.stderr);
}

/// Runs the one scenario of the guestbook that needs no cluster, and returns the exit code.
fn conformance(place: &Place, more: &[&str]) -> i32 {
    place.gauntlet(&[&["run", "guestbook", "--only", "deployment.conformance"], more].concat()).code
}

const MUTANT: [&str; 2] = ["--mutant", "deployment.conformance/address-of-the-wrong-service"];

fn merged_shards_end_as_the_whole_run_and_a_missing_one_is_invalid_input() {
    let place = Place::new();
    let shard = |number| conformance(&place, &[&MUTANT[..], &["--report", "shards", "--shard", number]].concat());
    assert_eq!(shard("2/2"), 0);
    let ended = place.gauntlet(&["merge", "shards"]);
    assert!(ended.code == 2 && ended.stderr.contains("1/2"), "{}", ended.stderr);
    assert_eq!(shard("1/2"), 1);
    let ended = place.gauntlet(&["merge", "shards"]);
    assert!(ended.code == 1 && ended.stdout.contains("1 failed"), "{}{}", ended.stdout, ended.stderr);
}

fn a_history_shows_the_run_in_which_a_mutant_was_introduced() {
    let place = Place::new();
    let nights: [&[&str]; 5] = [&[], &[], &[], &MUTANT, &MUTANT];
    assert_eq!(nights.map(|more| conformance(&place, more)), [0, 0, 0, 1, 1]);
    let ended = place.gauntlet(&["history"]);
    for expected in ["deployment.conformance first failed in run 4", "now with --mutant"] {
        assert!(ended.stdout.contains(expected), "{}{}", ended.stdout, ended.stderr);
    }
    assert!(["html", "md", "json"].iter().all(|form| place.path(&format!("reports/history.{form}")).is_file()));
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        a_run_compared_with_itself_is_the_same,
        a_run_that_does_not_exist_is_invalid_input,
        a_recorded_scenario_can_be_run_again_by_the_command_in_its_report,
        merged_shards_end_as_the_whole_run_and_a_missing_one_is_invalid_input,
        a_history_shows_the_run_in_which_a_mutant_was_introduced,
    ]
}
