//! Runs that are killed or interrupted.

use super::machine::{Machine, NOWHERE, SHOWS_WITHIN};
use crate::support::elsewhere::Elsewhere;
use crate::support::{self, end_with};
use nix::sys::signal::Signal;
use std::fs::File;
use std::process::Stdio;
use std::time::Instant;

fn nodes_that_are_not_ready_hold_the_run_up_and_a_killed_run_is_cleaned_up() {
    let cluster = Elsewhere::start();
    let machine = Machine::new(&cluster.kubeconfig);
    // `kind create` succeeds, but the cluster has fewer nodes than the run asks for.
    let mut run = machine.run_command(&["--nodes", "9", "--verbose"], &[]);
    let log = machine.place.path("log");
    let mut run = run.stdout(Stdio::null()).stderr(File::create(&log).unwrap()).spawn().expect("the program starts");
    let is_logged =
        |joined: usize| std::fs::read_to_string(&log).unwrap().contains(&format!("{joined} of 10 nodes have"));
    let there = cluster.names("nodes").len();
    // Add the missing nodes one by one. The run logs each new count, which shows that it is still waiting.
    for joined in there..10 {
        machine.wait_until(&format!("{joined} nodes are seen"), || is_logged(joined));
        assert!(!machine.was_called("kind load"), "nodes are missing, yet it went on: {:?}", machine.calls());
        cluster.join(&format!("late-{joined}"));
    }
    machine.await_call("kind load");
    end_with(&mut run, Signal::SIGKILL);
    assert!(!machine.left().is_empty());
    machine.clean().assert_stdout(0, &["removed cluster"]);
    machine.assert_nothing_is_left();
    assert_eq!(machine.clean().stdout, "nothing to clean\n");
}

fn clean_terminates_kind_create_of_a_killed_run() {
    let machine = Machine::new(NOWHERE);
    let mut run = machine.start(&[], &[("FAKE_HANG", "1")]);
    let creating = machine.await_creating();
    end_with(&mut run, Signal::SIGKILL);
    // Cleanup would wait for `kind create` unless it terminates that process.
    let began = Instant::now();
    machine.clean().assert_code(0);
    assert!(began.elapsed() < SHOWS_WITHIN);
    machine.wait_until("kind to exit", || !creating.exists());
    machine.assert_nothing_is_left();
}

fn an_interrupt_cancels_kind_create_at_once() {
    let machine = Machine::new(NOWHERE);
    let mut run = machine.start(&[], &[("FAKE_HANG", "1")]);
    let creating = machine.await_creating();
    // Send SIGINT only to Gauntlet. With Ctrl-C in a terminal, kind would receive the signal too.
    let began = Instant::now();
    assert_eq!(end_with(&mut run, Signal::SIGINT), Some(130));
    // The fake program hangs for ten minutes.
    assert!(began.elapsed() < SHOWS_WITHIN, "{:?}", began.elapsed());
    machine.wait_until("kind to exit", || !creating.exists());
    machine.assert_nothing_is_left();
}

fn assert_late_node_is_removed(machine: &Machine) {
    machine.wait_until("the engine to make a node", || machine.place.path("fake/made").exists());
    machine.assert_nothing_is_left();
}

fn late_nodes_are_removed_after_an_interrupt() {
    // The fake `kind create` either waits until the node is created, or hangs and is terminated first.
    for late in ["waits", "hangs"] {
        let machine = Machine::new(NOWHERE);
        let mut run = machine.start(&[], &[("FAKE_LATE", late)]);
        machine.await_creating();
        assert_eq!(end_with(&mut run, Signal::SIGINT), Some(130), "{late}");
        assert_late_node_is_removed(&machine);
    }
}

fn late_nodes_are_removed_after_kind_fails() {
    let machine = Machine::new(NOWHERE);
    let ended = machine.run(&[], &[("FAKE_LATE", "fails")]);
    ended.assert_stdout(3, &["no luck with another node"]);
    assert_late_node_is_removed(&machine);
}

fn clean_removes_late_nodes_of_a_killed_run() {
    let machine = Machine::new(NOWHERE);
    let mut run = machine.start(&[], &[("FAKE_LATE", "waits")]);
    machine.await_creating();
    end_with(&mut run, Signal::SIGKILL);
    machine.clean().assert_code(0);
    assert_late_node_is_removed(&machine);
}

fn an_interrupt_cancels_any_step_at_once() {
    let cluster = Elsewhere::start();
    for step in ["docker build", "docker image save", "kind load"] {
        let machine = Machine::new(&cluster.kubeconfig);
        let mut run = machine.start(&[], &[("FAKE_HANG_AT", step)]);
        machine.await_call(step);
        let began = Instant::now();
        assert_eq!(end_with(&mut run, Signal::SIGINT), Some(130), "{step}");
        // The fake program hangs for ten minutes.
        assert!(began.elapsed() < SHOWS_WITHIN, "{step}: {:?}", began.elapsed());
        machine.assert_nothing_is_left();
    }
}

fn an_interrupted_run_deletes_its_cluster() {
    let cluster = Elsewhere::start();
    let machine = Machine::new(&cluster.kubeconfig);
    let command = machine.run_command(&[], &[]);
    let (_, mut run) = support::run_until(command, "wait for the steady state");
    assert_eq!(end_with(&mut run, Signal::SIGINT), Some(130));
    machine.assert_deleted();
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        #[slow]
        nodes_that_are_not_ready_hold_the_run_up_and_a_killed_run_is_cleaned_up,
        clean_terminates_kind_create_of_a_killed_run,
        an_interrupt_cancels_kind_create_at_once,
        late_nodes_are_removed_after_an_interrupt,
        late_nodes_are_removed_after_kind_fails,
        clean_removes_late_nodes_of_a_killed_run,
        #[slow]
        an_interrupt_cancels_any_step_at_once,
        an_interrupted_run_deletes_its_cluster,
    ]
}
