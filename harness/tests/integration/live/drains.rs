//! Tests `drain.quorum` without a contract, and the warnings about what succeeded only because Gauntlet added a node.

use crate::support::{assert_says, run_as_root};

const NATS: &str = include_str!("../../../../scenarios/tests/deployments/jetstream/deploy/nats.yaml");
const NATS_CONF: &str = include_str!("../../../../scenarios/tests/deployments/jetstream/deploy/nats.conf");

pub fn assert_run(manifests: &str, options: &str, code: i32, says: &[&str]) {
    let arguments = format!("all.yaml --namespace bus --dns-ttl 1 --verbose {options}");
    assert_says(&run_as_root(&[("all.yaml", manifests)], &arguments), code, says);
}

pub fn jetstream(min_available: u8) -> String {
    let settings = serde_json::json!({
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": "nats"},
        "data": {"nats.conf": NATS_CONF},
    });
    format!("{}---\n{settings}\n", NATS.replace("minAvailable: 2", &format!("minAvailable: {min_available}")))
}

fn a_run_names_pdbs_without_effect_and_what_needed_the_spare_node() {
    let says = [
        "the PDB lets all pods of worker be evicted at once",
        "idle was not used up",
        "the rollout completed only because Gauntlet added a node",
        "the PDB front then blocks the next eviction",
    ];
    assert_run(include_str!("drains.yaml"), "--only release.restart,drain.quorum", 0, &says);
}

fn a_drain_waits_for_a_member_that_is_down() {
    // Only the drain that begins while a member is down has the note `the drain of NODE waits: …`.
    assert_run(&jetstream(2), "--only drain.quorum", 0, &["it needs 2 of 3 pods", " waits: "]);
}

fn a_pdb_below_the_quorum_of_a_store_fails() {
    assert_run(&jetstream(1), "--only drain.quorum", 1, &["only 1 of 3 nats was ready; 2 are a quorum"]);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        a_run_names_pdbs_without_effect_and_what_needed_the_spare_node,
        #[slow]
        a_drain_waits_for_a_member_that_is_down,
        #[slow]
        a_pdb_below_the_quorum_of_a_store_fails,
    ]
}
