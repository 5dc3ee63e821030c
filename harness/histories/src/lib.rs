//! What clients did, and what that shows about a store: data and pure functions that know nothing of Kubernetes.
//!
//! - [`history`]: client operations and their outcomes
//! - [`checkers`]: lost, phantom, duplicated and reordered data, and unavailability
//! - [`item`]: the keys, messages and jobs that their results refer to

pub mod checkers;
pub mod history;
pub mod item;
