//! Quorums and PDBs under evictions.
//!
//! - [`floor`]: how many pods have to stay ready, according to the stores and the contract
//! - [`attempt`]: deliberate evictions, and what the contract promises of them
//! - [`exhaustion`]: evicts pods until no PDB allows a further eviction
//! - [`member_down`]: the member that is down when a drain begins

pub mod attempt;
pub mod exhaustion;
pub mod floor;
pub mod member_down;
