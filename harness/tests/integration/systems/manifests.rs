//! Tests the manifests of the bundled systems without a cluster. Each overlay must conform to its contract, and
//! `gauntlet audit` must detect each mutant (a planted defect) whose scenario needs no cluster.

use crate::support::{Ended, Place, releases};
use gauntlet_scenarios::registry;
use gauntlet_systems::Found;

/// The scenarios that need only the manifests and a lone API server.
const WITHOUT_CLUSTER: [&str; 2] = ["deployment.conformance", "deployment.manifests"];

fn bundled() -> Vec<(String, Found)> {
    let load = |name: String| {
        let found = gauntlet_systems::load(&name, &registry::sections()).unwrap_or_else(|error| panic!("{error}"));
        (name, found)
    };
    gauntlet_systems::names().unwrap().into_iter().map(load).collect()
}

fn every_mutant_that_needs_no_cluster_is_detected() {
    // Without kustomize, a mutant cannot be rendered.
    releases::kubectl();
    let only = WITHOUT_CLUSTER.join(",");
    let mut detected = 0;
    for (system, found) in bundled() {
        let mutants = gauntlet_systems::mutants(&found.directory).unwrap_or_else(|error| panic!("{error}"));
        let count = mutants.iter().filter(|mutant| WITHOUT_CLUSTER.contains(&mutant.scenario.as_str())).count();
        if count == 0 {
            continue;
        }
        let Ended { code, stdout, stderr } =
            Place::new().gauntlet(&["audit", &system, "--only", &only, "--healthy", "0", "--parallel", "1"]);
        let is_complete = stdout.contains(&format!(": {count} killed by the expected check"));
        assert!(code == 0 && is_complete, "{system} has {count} such mutants:\n{stdout}{stderr}");
        detected += count;
    }
    assert!(detected > 0, "no mutant was found");
}

fn every_overlay_conforms_to_its_contract() {
    let place = Place::new();
    let mut passed = 0;
    for (system, found) in bundled() {
        for overlay in found.contract.overlays.keys() {
            // The scenario is skipped where a contract promises nothing about the manifests.
            let Ended { code, stdout, stderr } =
                place.gauntlet(&["run", &system, "--overlay", overlay, "--only", WITHOUT_CLUSTER[0], "--allow-empty"]);
            assert_eq!(code, 0, "{system} {overlay}:\n{stdout}{stderr}");
            passed += usize::from(stdout.contains("1 passed"));
        }
    }
    assert!(passed > 0, "the scenario was skipped on every overlay");
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![every_mutant_that_needs_no_cluster_is_detected, every_overlay_conforms_to_its_contract]
}
