//! The list of all scenarios, the causes of their failures, and the network matrix.
//!
//! - [`registry`]: the list of all scenarios
//! - [`causes`]: what led to a failure
//! - [`network`]: connectivity between pods
//!
//! No scenario has code for a particular system under test. All such details come from the system's contract
//! (`system.yaml`).

pub mod causes;
pub mod network;
pub mod registry;

#[cfg(test)]
mod mutants;

/// Loads the bundled systems for tests, with all sections of their contracts.
#[cfg(test)]
mod systems {
    pub use gauntlet_systems::*;

    pub fn load(system: &str) -> Result<Found, gauntlet_core::Error> {
        gauntlet_systems::load(system, &crate::registry::sections())
    }
}

/// Compiles the example in `docs/contributing/adding-a-scenario.md`.
#[cfg(doctest)]
#[doc = include_str!("../../../docs/contributing/adding-a-scenario.md")]
pub struct AddingAScenario;
