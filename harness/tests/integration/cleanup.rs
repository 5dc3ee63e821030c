//! Tests cleanup after a run is interrupted or killed at various moments. An interrupted run must clean up and still
//! write its reports. After a run is killed, `gauntlet clean` must remove everything that it left.

use crate::support::{Place, end_with, host, run_until};
use gauntlet_engine::bus::now_ms;
use nix::sys::signal::{Signal, kill};
use std::process::{Child, Command};
use std::time::Duration;

/// The output lines that announce the stages of a run's set-up.
const SET_UP: [&str; 4] =
    ["bring up the cluster", "create the prerequisites", "apply the overlay", "wait for the steady state"];

/// The output line that shows that a fault is active.
const FAULT: &str = "[drain.nodes] took effect";

/// A run of a small system, which starts quickly.
const SMALL_RUN: [&str; 4] = ["run", "guestbook", "--only", "drain.nodes"];

/// How long the embedded cluster's server may take to exit by itself. It does so if the process that launched it died
/// before recording the cluster.
const SELF_END: Duration = Duration::from_secs(10);

/// How soon an interrupted run must start to clean up. The exception is a cluster launch, which the run completes
/// first.
const NOTICED_WITHIN_MS: u64 = 5_000;

/// How soon a run must report that its cluster has died. The limit can be short, since the run notices the closed
/// connection without polling, and the test reads the time from the event's timestamp.
const REPORTED_WITHIN_MS: u64 = 5_000;

/// The time of the first event whose line contains all of `says`.
fn event_time(events: &str, says: &[&str]) -> Option<u64> {
    let line = events.lines().find(|line| says.iter().all(|part| line.contains(part)))?;
    serde_json::from_str::<serde_json::Value>(line).ok()?["at_ms"].as_u64()
}

/// Asserts that a run ends as inconclusive, without a failed check or leftovers, and returns its events.
fn events_without_verdict(place: &Place, run: &str, mut child: Child) -> String {
    assert_eq!(child.wait().expect("the run ends").code(), Some(3), "nothing is known of the system");
    let events = place.report("events.jsonl");
    assert!(!events.contains(r#""outcome":"failed""#), "no check failed:\n{events}");
    host::assert_nothing_is_left(&place.path("state"), run, SELF_END);
    events
}

/// Kills the embedded cluster's server, or that server's supervisor, while a run waits for the steady state. Asserts
/// that the run reports this promptly and leaves nothing behind.
fn a_run_whose_cluster_dies(is_supervisor: bool) {
    live_test::require_root();
    let place = Place::new();
    let (run, child) = run_until(place.command(&SMALL_RUN), "wait for the steady state");
    let cluster = std::fs::read_dir(place.path("state/clusters")).expect("clusters").flatten().next().expect("one");
    let info = std::fs::read_to_string(cluster.path().join("cluster.json")).expect("the cluster is ready");
    let info: serde_json::Value = serde_json::from_str(&info).expect("JSON");
    let server = info["pid"].as_i64().expect("the process of the server");
    let status = std::fs::read_to_string(format!("/proc/{server}/status")).expect("the server runs");
    let parent = status.lines().find_map(|line| line.strip_prefix("PPid:")).expect("a parent").trim();
    let pid = if is_supervisor { parent.parse().expect("a number") } else { i32::try_from(server).expect("an id") };
    let killed_ms = now_ms();
    kill(nix::unistd::Pid::from_raw(pid), Signal::SIGKILL).expect("it is killed");
    let events = events_without_verdict(&place, &run, child);
    let reported_ms = event_time(&events, &["the server of the embedded cluster has exited"]).expect("it is reported");
    assert!(reported_ms <= killed_ms + REPORTED_WITHIN_MS, "reported after {} ms", reported_ms - killed_ms);
}

fn a_run_whose_server_dies_says_so_at_once_and_ends() {
    a_run_whose_cluster_dies(false);
}

fn a_run_whose_supervisor_dies_says_so_at_once_and_ends() {
    a_run_whose_cluster_dies(true);
}

fn a_run_whose_program_is_removed_breaks_no_promise() {
    live_test::require_root();
    let place = Place::new();
    let usual = place.command(&SMALL_RUN);
    let copy = place.path("gauntlet");
    // Copy with `cp`, since a file cannot be executed while any thread of this process has it open for writing.
    assert!(Command::new("cp").arg(usual.get_program()).arg(&copy).status().expect("cp runs").success());
    let mut command = Command::new(&copy);
    command.args(usual.get_args()).envs(usual.get_envs().filter_map(|(name, value)| Some((name, value?))));
    command.current_dir(place.path("."));
    let (run, child) = run_until(command, "wait for the steady state");
    std::fs::remove_file(&copy).expect("the copy is removed");
    let events = events_without_verdict(&place, &run, child);
    assert!(events.contains("replaced or removed during the run"), "{events}");
}

/// Interrupts a run when it prints `moment`, and asserts that the run writes its reports and leaves nothing else
/// behind.
fn interrupt(moment: &str) {
    live_test::require_root();
    let network = host::network();
    let place = Place::new();
    let (run, mut child) = run_until(place.command(&SMALL_RUN), moment);
    let interrupted_ms = now_ms();
    assert_eq!(end_with(&mut child, Signal::SIGINT), Some(130), "at `{moment}`");
    let report = place.path("reports").join(&run);
    let junit = std::fs::read_to_string(report.join("junit.xml")).expect("a JUnit report");
    assert!(junit.contains("<testcase"), "at `{moment}`:\n{junit}");
    let events = std::fs::read_to_string(report.join("events.jsonl")).expect("events");
    assert!(events.contains(r#""event":"interrupted""#), "at `{moment}`:\n{events}");
    if moment != "bring up the cluster" {
        let is_starting = !moment.starts_with('[');
        let stage = if is_starting { r#""stage":"diagnostics""# } else { r#""stage":"cleanup""# };
        let cleaning_ms = event_time(&events, &["stage-started", stage]).expect("it cleans up");
        let summary = report.join("diagnostics/setup-drain.nodes/summary.txt");
        assert_eq!(summary.exists(), is_starting, "at `{moment}`: an interrupted start keeps its diagnostics");
        assert!(cleaning_ms <= interrupted_ms + NOTICED_WITHIN_MS, "at `{moment}` it went on:\n{events}");
    }
    host::assert_nothing_is_left(&place.path("state"), &run, Duration::ZERO);
    assert_eq!(host::network(), network, "the machine's own network changed");
}

fn a_run_that_is_interrupted_during_a_fault_cleans_up_and_reports() {
    interrupt(FAULT);
}

fn a_run_that_is_interrupted_during_its_set_up_cleans_up_and_reports() {
    SET_UP.into_iter().for_each(interrupt);
}

/// Kills a run when it prints `moment`, and asserts that `gauntlet clean` removes everything that the run left.
fn kill_and_clean(arguments: &[&str], moment: &str) {
    live_test::require_root();
    let network = host::network();
    let place = Place::new();
    let (run, mut child) = run_until(place.command(arguments), moment);
    end_with(&mut child, Signal::SIGKILL);
    let cleaned = place.gauntlet(&["clean"]);
    assert_eq!(cleaned.code, 0, "at `{moment}`: {}{}", cleaned.stdout, cleaned.stderr);
    host::assert_nothing_is_left(&place.path("state"), &run, SELF_END);
    let again = place.gauntlet(&["clean"]);
    assert_eq!((again.code, again.stdout.as_str()), (0, "nothing to clean\n"), "at `{moment}`");
    assert_eq!(host::network(), network, "the machine's own network changed");
}

fn after_a_kill_during_a_fault_clean_removes_everything() {
    kill_and_clean(&SMALL_RUN, FAULT);
}

fn after_a_kill_during_the_set_up_clean_removes_everything() {
    for moment in SET_UP {
        kill_and_clean(&SMALL_RUN, moment);
    }
}

fn after_a_kill_clean_removes_a_paused_container() {
    kill_and_clean(&["run", "cordum", "--only", "redis.failover"], "[redis.failover] took effect");
}

pub fn tests() -> Vec<live_test::Test> {
    let tests = live_test::tests![
        a_run_that_is_interrupted_during_a_fault_cleans_up_and_reports,
        #[slow]
        a_run_that_is_interrupted_during_its_set_up_cleans_up_and_reports,
        after_a_kill_during_a_fault_clean_removes_everything,
        #[slow]
        after_a_kill_during_the_set_up_clean_removes_everything,
        #[slow]
        after_a_kill_clean_removes_a_paused_container,
        a_run_whose_server_dies_says_so_at_once_and_ends,
        #[slow]
        a_run_whose_supervisor_dies_says_so_at_once_and_ends,
        #[slow]
        a_run_whose_program_is_removed_breaks_no_promise,
    ];
    // These tests limit the time that a run may take to react, so they need a processor of their own.
    tests.into_iter().map(live_test::Test::busy).collect()
}
