//! How Gauntlet states what it has found. `gauntlet-core` re-exports all of it; it is a crate of its own so that the
//! checkers of histories build without contracts and manifests.
//!
//! - [`finding`]: a statement as a code, its values and its message; [`Outcome`]: what it means for a check
//! - [`words`]: numbers, times and lists in sentences
//! - [`duration`]: human-readable durations

pub mod duration;
pub mod finding;
mod outcome;
pub mod words;

pub use finding::Finding;
pub use outcome::Outcome;
