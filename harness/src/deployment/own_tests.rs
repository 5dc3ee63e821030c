//! Loads the user's own tests: the files next to the deployment, or the file of `--schedule`.

use super::manifests::STANDARD_INPUT;
use super::overlay;
use crate::cli::RunArgs;
use gauntlet_engine::Scenario;
use gauntlet_engine::system::System;
use gauntlet_findings::Error;
use gauntlet_model::Contract;
use gauntlet_model::contract::reference::exists;
use gauntlet_scenarios::experiments::custom::{Test, files};
use gauntlet_scenarios::registry;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// Reads the tests, and checks them against the model of the system.
///
/// # Errors
/// A test cannot be read, is invalid, or has the name of another scenario.
pub async fn load(system: &System, arguments: &RunArgs) -> Result<Vec<&'static Test>, Error> {
    let tests = match &arguments.schedule {
        Some(file) => vec![files::read(file).map_err(|error| error.doing("--schedule"))?],
        None => files::find(&directories(system, arguments))?,
    };
    let built_in = registry::all().into_iter().map(|scenario| scenario.info().name);
    let mut names: BTreeSet<&str> = built_in.filter(|_| arguments.schedule.is_none()).collect();
    for test in &tests {
        let file = test.file();
        let name = test.info().name;
        if !names.insert(name) {
            return Err(Error::input(format!("{file}: another scenario is called {name}")).hint("rename the test"));
        }
        check(system, test).await?;
        if arguments.schedule.is_some() && !test.entries.iter().any(|entry| exists(&entry.overlays, &system.overlay)) {
            return Err(Error::input(format!("{file} has no experiment for the overlay {}", system.overlay)));
        }
    }
    Ok(tests)
}

/// Validates the tests in the contract's directory. The system's model must have been built.
///
/// # Errors
/// A test cannot be read, or is invalid.
pub async fn check_beside_contract(system: &System) -> Result<(), Error> {
    for test in files::find(std::slice::from_ref(&system.directory))? {
        check(system, test).await?;
    }
    Ok(())
}

async fn check(system: &System, test: &Test) -> Result<(), Error> {
    let unusable = |problems| Error::input(format!("the test cannot be used:\n{problems}"));
    let contract =
        Contract::clone(&system.contract).with_entries(test.file(), test.entries.clone()).map_err(unusable)?;
    let deployment = overlay(&contract, Some(&system.overlay))?;
    gauntlet_model::proposal::check_names(deployment, &system.all_objects().await?).map_err(unusable)
}

/// The directories in which to look for tests: the contract's directory or, without a contract, each directory on the
/// command line and the parent directory of each path.
fn directories(system: &System, arguments: &RunArgs) -> Vec<PathBuf> {
    if system.contract.origin.file.is_some() {
        return vec![system.directory.clone()];
    }
    let inputs = arguments.deployments.iter().filter(|input| *input != STANDARD_INPUT).map(Path::new);
    let with_parent = |input: &Path| [Some(input.to_owned()), input.parent().map(Path::to_owned)];
    let mut seen_directories = BTreeSet::new();
    let is_new = |directory: &PathBuf| {
        Path::new(".").join(directory).canonicalize().is_ok_and(|found| seen_directories.insert(found))
    };
    inputs.filter(|input| input.exists()).flat_map(with_parent).flatten().filter(is_new).collect()
}
