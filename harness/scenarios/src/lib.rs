//! The scenarios: what a run does to a deployment, and what it observes.
//!
//! - [`registry`]: the list of all scenarios
//! - [`experiments`]: faults under load, written as files; [`clients`]: that load
//! - [`inspections`]: the scenarios that only look at a deployment
//! - [`backups`]: round trips of backups; [`network`]: connectivity between pods
//! - [`causes`]: what led to a failure; `replication`: whether the replicas of stores are in sync
//!
//! No scenario has code for a particular system under test. All such details come from the system's contract
//! (`system.yaml`).

pub mod backups;
pub mod causes;
pub mod clients;
pub mod experiments;
pub mod inspections;
pub mod network;
pub mod registry;
mod replication;

#[cfg(test)]
mod mutants;

/// Loads the bundled systems for tests, with all sections of their contracts.
#[cfg(test)]
mod systems {
    pub use gauntlet_systems::*;

    pub fn load(system: &str) -> Result<Found, gauntlet_findings::Error> {
        gauntlet_systems::load(system, &crate::registry::sections())
    }

    pub fn parse(file: &str, text: &str) -> Result<gauntlet_model::Contract, gauntlet_findings::problem::Problems> {
        gauntlet_model::Contract::parse_with(file, text, &crate::registry::sections())
    }
}

/// Compiles the example in `docs/contributing/adding-a-scenario.md`.
#[cfg(doctest)]
#[doc = include_str!("../../../docs/contributing/adding-a-scenario.md")]
pub struct AddingAScenario;
