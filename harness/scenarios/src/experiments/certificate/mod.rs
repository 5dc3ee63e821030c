//! The certificates of a deployment.
//!
//! - [`servers`]: which port presents which certificate
//! - [`section`]: the documented commands that make servers use renewed certificates

pub mod section;
pub mod servers;
