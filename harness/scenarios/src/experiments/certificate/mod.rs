//! The certificates of a deployment.
//!
//! - [`secrets`]: the certificates in Secrets, and their renewal as a fault
//! - [`servers`]: which port presents which certificate
//! - [`section`]: the documented commands that make servers use renewed certificates

pub mod secrets;
pub mod section;
pub mod servers;
