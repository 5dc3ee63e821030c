//! Histories of client operations, and the checkers that find anomalies in them. The crate contains only data and pure
//! functions, and knows nothing of Kubernetes.
//!
//! - [`history`]: client operations and their outcomes
//! - [`checkers`]: lost, phantom, duplicated and reordered data, and unavailability
//! - [`item`]: the keys, messages and jobs that their results refer to

pub mod checkers;
pub mod history;
pub mod item;
