//! What Gauntlet takes from the machine on which it runs.
//!
//! - [`confinement`]: opens the user's files, and starts the programs that interpret them
//! - [`programs`]: finds and fetches programs

pub mod confinement;
pub mod programs;
