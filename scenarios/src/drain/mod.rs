//! Draining nodes without losing a quorum.
//!
//! - [`watch`]: how many members were ready at every moment, and why they went
//! - [`attempt`]: one eviction that must be refused, one that must be granted
//! - [`quorum`]: the scenario about quorums
//! - [`nodes`]: the scenario for every deployment

pub mod attempt;
pub mod nodes;
pub mod quorum;
pub mod watch;

pub use nodes::DrainNodes;
pub use quorum::DrainQuorum;
