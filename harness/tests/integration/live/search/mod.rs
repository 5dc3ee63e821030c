//! Tests `gauntlet search` on a server whose defect shows only after two faults. Also tests the experiment steps that
//! only a search uses.

use crate::support::{Place, assert_says};

const INDEX: &str = include_str!("index.yaml");

const ETCD: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/failures/published/etcd");

const CONTRACT: &str = "
name: index
packagedPrograms: true
overlays: {broken: {path: broken.yaml, default: true}, fixed: {path: fixed.yaml}}
steadyState: {within: 25s}
";

fn system() -> Place {
    live_test::require_root();
    let fixed = INDEX.replace("until mkdir /data/lock; do sleep 1; done", "mkdir -p /data/lock");
    assert_ne!(fixed, INDEX);
    // The system is in a subdirectory, since reports that are written into its directory would change its digest.
    Place::with_files(&[("index/system.yaml", CONTRACT), ("index/broken.yaml", INDEX), ("index/fixed.yaml", &fixed)])
}

fn a_search_refuses_the_options_that_select_scenarios() {
    let ended = Place::with_files(&[("index.yaml", INDEX)]).gauntlet(&["search", "index.yaml", "--only", "pod.kill"]);
    assert_says(&ended, 2, &["a search has no option `--only`"]);
}

fn a_finding_is_shrunk_to_a_file_that_fails_on_the_defect_and_passes_on_its_fix() {
    let place = system();
    let ended =
        place.gauntlet(&["search", "./index", "--for", "3m", "--seed", "1", "--nodes", "1", "--report", "found"]);
    assert_says(&ended, 1, &["did not return to its steady state", "found-1.yaml has ", "1 finding"]);
    let file = place.only_run("found").join("found-1.yaml").display().to_string();
    assert_eq!(std::fs::read_to_string(&file).unwrap().matches("- {").count(), 2);
    for (overlay, code, says) in [("broken", 1, "1 failed"), ("fixed", 0, "1 passed")] {
        assert_says(&place.gauntlet(&["run", "./index", "--overlay", overlay, "--schedule", &file]), code, &[says]);
    }
}

fn the_shards_of_a_search_that_finds_nothing_pass_and_name_what_they_have_not_tried() {
    let place = system();
    for shard in ["1/2", "2/2"] {
        let search = ["search", "./index", "--overlay", "fixed", "--for", "1s", "--seed", "1", "--report", "shards"];
        assert_says(
            &place.gauntlet(&[&search[..], &["--shard", shard, "--verbose"]].concat()),
            0,
            &["index met", "pairs; not", "in 1 round", "no finding", "index package"],
        );
    }
    assert_says(&place.gauntlet(&["merge", "shards"]), 0, &["2 passed", "all shards: "]);
}

/// Runs an experiment with these steps, which must pass.
fn passes(place: &Place, deployment: &[&str], steps: &str) -> String {
    std::fs::write(place.path("steps.yaml"), format!("steps: [{steps}]")).unwrap();
    let ended = place.gauntlet(&[&["run"], deployment, &["--schedule", "steps.yaml", "--report", "own"]].concat());
    assert_says(&ended, 0, &["1 passed"]);
    std::fs::read_to_string(place.only_run("own").join("events.jsonl")).unwrap()
}

fn a_member_that_refuses_its_damaged_files_gets_them_repaired_and_the_store_passes() {
    let faults = "{damage-files: {of: {replica: etcd}, named: '*.wal'}, id: a}, {stop: {same-pod: a}}";
    let events = passes(&system(), &[ETCD, "--seed", "1"], &format!("{{faults: [{faults}]}}"));
    assert!(events.contains("bits-flipped") && events.contains("bits-restored"));
    assert!(!events.contains("damage-may-be-unread"));
}

fn damage_that_a_member_keeps_is_a_gap() {
    let step = "{faults: [{damage-files: {of: {replica: etcd}, named: '*.wal'}}]}";
    assert!(passes(&system(), &[ETCD, "--seed", "1"], step).contains("damage-may-be-unread"));
}

fn an_outage_of_dns_is_proven_after_a_drain_of_every_node() {
    let drains = ["node-1", "node-2"].map(|node| format!("{{faults: [{{drain-node-of: {{node: {node}}}}}]}}"));
    let steps = format!("{}, {{faults: [{{dns-outage, for: 1s}}]}}", drains.join(", "));
    passes(&system(), &["./index", "--overlay", "fixed", "--nodes", "2"], &steps);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        a_search_refuses_the_options_that_select_scenarios,
        #[slow]
        a_finding_is_shrunk_to_a_file_that_fails_on_the_defect_and_passes_on_its_fix,
        #[slow]
        the_shards_of_a_search_that_finds_nothing_pass_and_name_what_they_have_not_tried,
        #[slow]
        a_member_that_refuses_its_damaged_files_gets_them_repaired_and_the_store_passes,
        #[slow]
        damage_that_a_member_keeps_is_a_gap,
        #[slow]
        an_outage_of_dns_is_proven_after_a_drain_of_every_node,
    ]
}
