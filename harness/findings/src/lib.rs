//! The types in which Gauntlet reports what it has found. `gauntlet-core` re-exports all of them. This is a separate
//! crate so that the history checkers can be built without the code for contracts and manifests.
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
