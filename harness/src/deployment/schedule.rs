//! The experiments of `--schedule`, which take the place of the contract's.

use super::overlay;
use gauntlet_core::{Contract, Error};
use gauntlet_engine::system::System;
use gauntlet_experiments::schedule::Schedule;
use std::path::Path;

/// The model of the system with the experiments of this file.
///
/// # Errors
/// The file cannot be read, has a mistake, or has no experiment for the overlay.
pub async fn contract_with(system: &System, path: &Path) -> Result<Contract, Error> {
    let file = path.display().to_string();
    let text = gauntlet_confinement::text(
        &file,
        gauntlet_confinement::open(path).map_err(|error| error.doing("--schedule"))?,
    )?;
    let unusable = |problems| Error::input(format!("the schedule cannot be used:\n{problems}"));
    let contract = Contract::clone(&system.contract).with_entries::<Schedule>(&file, &text).map_err(unusable)?;
    // The contract's own names are checked already, so an unknown one is in this file.
    let mut of_file = contract.clone();
    of_file.origin.file = Some(file.clone());
    let deployment = overlay(&of_file, Some(&system.overlay))?;
    gauntlet_proposal::check_names(deployment, &system.all_objects().await?).map_err(unusable)?;
    if deployment.entries::<Schedule>().next().is_none() {
        return Err(Error::input(format!("{file} has no `experiments` for this deployment"))
            .hint("a report has schedules in scenarios/NAME/schedule-NAME.yaml"));
    }
    Ok(contract)
}
