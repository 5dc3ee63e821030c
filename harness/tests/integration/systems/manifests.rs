//! What the manifests of a bundled system show without a cluster: each overlay conforms to the contract, and
//! `gauntlet audit` detects each mutant that needs no cluster.

use crate::support::{Ended, Place, releases};
use live_test::Test;
use scenarios::registry;

/// The scenarios that need only the manifests and a lone API server.
const WITHOUT_CLUSTER: [&str; 2] = ["deployment.conformance", "deployment.manifests"];

fn every_overlay_conforms(system: &str, overlays: &[String]) {
    let place = Place::new();
    for overlay in overlays {
        let Ended { code, stdout, stderr } =
            place.gauntlet(&["run", system, "--overlay", overlay, "--only", "deployment.conformance"]);
        assert!(code == 0 && stdout.contains("1 passed"), "{overlay}: {stdout}{stderr}");
    }
}

fn every_mutant_is_detected(system: &str, mutants: usize) {
    // Without kustomize, a mutant cannot be rendered.
    releases::kubectl();
    let only = WITHOUT_CLUSTER.join(",");
    let Ended { code, stdout, stderr } =
        Place::new().gauntlet(&["audit", system, "--only", &only, "--healthy", "0", "--parallel", "1"]);
    let is_complete = stdout.contains(&format!(": {mutants} killed by the expected check"));
    assert!(code == 0 && is_complete, "expected {mutants} detected mutants: {stdout}{stderr}");
}

fn tests_of(system: String) -> Vec<Test> {
    let found = gauntlet_systems::load(&system, &registry::sections()).unwrap_or_else(|error| panic!("{error}"));
    let overlays: Vec<String> = found.contract.overlays.keys().cloned().collect();
    let mutants = gauntlet_systems::mutants(&found.folder).unwrap_or_else(|error| panic!("{error}"));
    let mutants = mutants.iter().filter(|mutant| WITHOUT_CLUSTER.contains(&mutant.scenario.as_str())).count();
    let mut tests = Vec::new();
    if mutants > 0 {
        let name = format!("every_mutant_of_{system}_is_detected");
        let system = system.clone();
        tests.push(Test::new(module_path!(), &name, move || every_mutant_is_detected(&system, mutants)));
    }
    let name = format!("every_overlay_of_{system}_conforms");
    tests.push(Test::new(module_path!(), &name, move || every_overlay_conforms(&system, &overlays)));
    tests
}

pub fn tests() -> Vec<Test> {
    let systems = gauntlet_systems::names().unwrap_or_else(|error| panic!("{error}"));
    systems.into_iter().flat_map(tests_of).collect()
}
