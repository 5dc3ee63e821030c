//! Client operations and their outcomes: the input of every verdict about data.
//!
//! - [`record`]: one line of a history: an invocation, its completion, or something read back afterwards.
//! - [`step`]: what workers do to a record that they share.
//! - [`group`]: operations that fail together.
//! - [`log`]: a history built from such lines, invocations paired with completions.
//! - [`slot`]: which of Redis Cluster's hash slots a key belongs to.
//!
//! A history is written as JSON lines. Invocation and completion are separate lines, so that a client that dies leaves
//! an invocation without completion: its outcome is unknown, and an unknown outcome never counts as done or as failed.

mod group;
mod log;
mod record;
mod slot;
mod step;

pub use group::OperationGroup;
pub use log::{Attempt, History, ParseError};
pub use record::{Dump, Entry, JobRun, Observation, Operation, Outcome, Reply, Stamp, is_wrong_status};
pub use slot::{SLOTS, slot_of};
pub use step::Step;
