//! The scenarios that only look at a deployment, and inject no fault.
//!
//! - [`deployment`]: the deployment itself
//! - [`security`]: privileges of pods
//! - [`monitoring`]: Prometheus targets, metrics and alerts
//! - [`ingress`]: routing of external traffic

pub mod deployment;
pub mod ingress;
pub mod monitoring;
pub mod security;
mod unimplemented;

/// The bundled systems, with the sections that the tests of this crate read.
#[cfg(test)]
mod systems {
    pub fn load(system: &str) -> Result<gauntlet_systems::Found, gauntlet_core::Error> {
        gauntlet_systems::load_only(system, &[gauntlet_stores::stores::SECTION])
    }
}
