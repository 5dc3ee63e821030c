//! The stores of a deployment, and how they are reached.
//!
//! - [`driver`]: the interface through which scenarios use any store; [`stores`]: its implementations
//! - [`confirmed`]: the stores that a cluster turns out to have
//! - [`inventory`]: what the application has in a store; [`dataset`]: the test data of backups and releases
//! - [`credentials`]: the credentials and certificates with which a deployment uses its stores
//! - [`clients`]: the test clients and their pods
//! - [`volumes`]: the promises about volumes, and PVCs to test them with

pub mod clients;
pub mod confirmed;
pub mod credentials;
pub mod dataset;
pub mod driver;
pub mod inventory;
pub mod stores;
pub mod volumes;

/// The bundled systems, with the sections that the tests of this crate read.
#[cfg(test)]
mod systems {
    pub fn load(system: &str) -> Result<gauntlet_systems::Found, gauntlet_findings::Error> {
        gauntlet_systems::load_only(system, &[crate::stores::SECTION])
    }
}
