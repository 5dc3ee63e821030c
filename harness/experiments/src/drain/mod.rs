//! Draining nodes without losing a quorum.
//!
//! - [`floor`]: how many pods have to stay ready, by the stores and the contract
//! - [`watch`]: how many members were ready at every moment, and why they went
//! - [`attempt`]: deliberate evictions, and what the contract promises of them
//! - `exhaustion`: uses up every disruption budget
//! - `member_down`: the member that is down when a drain begins
//! - [`quorum`]: the scenario about quorums and budgets

pub mod attempt;
mod exhaustion;
pub mod floor;
mod member_down;
pub mod quorum;
pub mod watch;

pub use quorum::DrainQuorum;
