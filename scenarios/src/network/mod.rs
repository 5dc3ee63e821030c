//! Probes the network matrix of a live deployment and compares it with the contract's rows.
//!
//! - [`plan`]: every source, every destination, and what the contract expects of each cell
//! - [`parties`], [`enter`], [`members`]: harness pods, ephemeral containers in the system's pods, and their deployment
//! - [`targets`], [`sweeps`]: addresses, and probing from all sources concurrently
//! - [`probes`]: which probes and control probes each member runs
//! - [`matrix`]: the scenario
//! - [`prober`]: one pod that takes part

pub mod enter;
pub mod matrix;
pub mod members;
pub mod parties;
pub mod plan;
pub mod prober;
pub mod probes;
pub mod sweeps;
pub mod targets;

pub use matrix::NetworkMatrix;
