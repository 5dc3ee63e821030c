//! The words in which Gauntlet says what it has found, and what went wrong. Every other crate of the harness uses them.
//!
//! - [`finding`]: a statement as a code, its values and its message; [`Outcome`]: what it means for a check
//! - [`words`]: numbers, times and lists in sentences
//! - [`duration`]: human-readable durations
//! - [`built_in_check`]: what is expected of every deployment, regardless of its contract
//! - [`error`]: errors outside the system under test, with hints; [`ExitCode`]: how a command has ended
//! - [`problem`], [`suggest`]: mistakes in a user's file, and what may have been meant
//! - [`terminal`]: escaping of control characters in output

pub mod built_in_check;
pub mod duration;
pub mod error;
mod exit_code;
pub mod finding;
mod outcome;
pub mod problem;
pub mod suggest;
pub mod terminal;
pub mod words;

pub use error::Error;
pub use exit_code::ExitCode;
pub use finding::Finding;
pub use outcome::Outcome;

/// The placeholder for a redacted value.
pub const REDACTED: &str = "REDACTED";
