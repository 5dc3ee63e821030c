//! Tests `gauntlet clean` on kind clusters that exist in Docker but have no record in Gauntlet's state directory.

use super::machine::{Machine, NOWHERE};
use gauntlet_engine::directory::RunRecord;
use gauntlet_faults::kinds::drain::Cordon;
use gauntlet_recording::RunId;

/// A cluster id that belongs to no run on this machine.
const STRANGE: &str = "20260101-000000-abcd-1-1";

fn clusters_without_a_record_are_deleted_only_with_yes() {
    let machine = Machine::new(NOWHERE);
    let strange = format!("gauntlet-{STRANGE}");
    let mine = "gauntlet-mine";
    machine.has_cluster(&strange);
    machine.has_cluster(mine);
    for arguments in [&["clean"][..], &["clean", "--cluster", "kind"]] {
        let cleaned = machine.gauntlet(arguments);
        cleaned
            .assert_stdout(0, &[&format!("unrecorded kind cluster: {STRANGE}"), "gauntlet clean --cluster kind --yes"]);
        assert!(machine.lists_cluster(&strange), "{:?}", machine.calls());
    }
    machine.gauntlet(&["clean", "--cluster", "kind", "--yes"]).assert_code(0);
    assert!(!machine.lists_cluster(&strange), "{:?}", machine.calls());
    // This cluster is kept, because its name does not have the form that a run gives its clusters.
    assert!(machine.lists_cluster(mine), "{:?}", machine.calls());
    assert_eq!(machine.gauntlet(&["clean", "--cluster", "kind"]).stdout, "nothing to clean\n");
}

fn unrecorded_clusters_of_local_dead_runs_are_deleted() {
    let machine = Machine::new(NOWHERE);
    let run = RunId::new(0, 1);
    let id = format!("{run}-1-1");
    let kept = RunId::new(0, 2);
    let name = format!("gauntlet-{id}");
    let kept_name = format!("gauntlet-{kept}-1-1");
    let state = machine.place.path("state");
    drop(RunRecord::create(&state, &run, "kind", false).expect("a record"));
    drop(RunRecord::create(&state, &kept, "kind", true).expect("a record"));
    machine.has_cluster(&name);
    machine.has_cluster(&kept_name);
    machine.clean().assert_stdout(0, &[&format!("removed cluster {id}")]);
    assert!(!machine.lists_cluster(&name), "{:?}", machine.calls());
    assert!(machine.lists_cluster(&kept_name), "what was to be kept: {:?}", machine.calls());
    assert!(machine.gauntlet(&["cluster", "list"]).stdout.contains(&format!("{kept}-1-1")));
}

fn clean_reports_a_damaged_journal_and_does_the_rest() {
    let machine = Machine::new(NOWHERE);
    let run = RunId::new(0, 1);
    let state = machine.place.path("state");
    let id = format!("{run}-1-1");
    let name = format!("gauntlet-{run}-1-1");
    let record = RunRecord::create(&state, &run, "kind", false).expect("a record");
    let drain = Cordon::new("node-1");
    record.journal().expect("a journal").begin(&id, &drain).expect("it is on record");
    drop(record);
    machine.has_cluster(&name);
    let journal = state.join("runs").join(run.as_str()).join("journal.jsonl");
    let read = || std::fs::read_to_string(&journal).expect("the journal is there");
    std::fs::write(&journal, format!("damaged\n{}", read())).expect("it can be written");

    let cleaned = machine.clean();
    cleaned.assert_code(3);
    for expected in ["line 1 of the fault journal", "journal.jsonl", "delete the line"] {
        assert_eq!(cleaned.stderr.matches(expected).count(), 1, "{expected}: {}", cleaned.stderr);
    }
    assert!(!machine.lists_cluster(&name), "{:?}", machine.calls());
    assert!(read().contains("healed"), "{}", read());

    std::fs::write(&journal, read().replace("damaged\n", "")).expect("it can be written");
    assert_eq!(machine.clean().code, 0);
    assert!(!journal.exists());
}

fn a_docker_failure_is_reported_only_with_cluster_kind() {
    let machine = Machine::new(NOWHERE);
    let fails = [("FAKE_FAIL", "docker ps")];
    assert_eq!(machine.clean_with(&fails).stdout, "nothing to clean\n");
    let cleaned = crate::support::finish(&mut machine.command(&["clean", "--cluster", "kind"], &fails));
    cleaned.assert_stderr(3, &["no luck with docker ps"]);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        clusters_without_a_record_are_deleted_only_with_yes,
        unrecorded_clusters_of_local_dead_runs_are_deleted,
        clean_reports_a_damaged_journal_and_does_the_rest,
        a_docker_failure_is_reported_only_with_cluster_kind,
    ]
}
