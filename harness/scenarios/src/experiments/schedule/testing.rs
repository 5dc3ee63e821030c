//! Reads steps and experiments from text, for tests.

use super::Step;
use gauntlet_findings::problem::Problems;

pub fn step(faults: &str) -> Step {
    gauntlet_manifests::yaml::parse("step", &format!("faults: [{faults}]"))
        .unwrap_or_else(|error| panic!("{faults}: {error}"))
}

/// What is wrong with a file of experiments under this contract; empty if nothing is.
pub fn problems(contract: &str, experiments: &str) -> String {
    let contract = crate::systems::parse("system.yaml", contract).unwrap();
    let entries = super::parse("test.yaml", experiments).map_err(|problem| Problems(vec![*problem]));
    let checked = entries.and_then(|entries| contract.with_entries("test.yaml", entries));
    checked.err().map(|problems| problems.to_string()).unwrap_or_default()
}
