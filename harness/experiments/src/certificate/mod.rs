//! The certificates of a deployment.
//!
//! - [`secrets`]: those in Secrets, and their renewal as a fault
//! - [`servers`]: which port presents which certificate
//! - [`section`]: the documented commands that make servers use renewed ones

pub mod secrets;
pub mod section;
pub mod servers;
