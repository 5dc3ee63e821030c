//! Formats of the Kubernetes API that both the harness and the embedded cluster read: pure functions.
//!
//! - [`quantity`]: amounts such as `100m` and `20Gi`
//! - [`selector`]: label selectors

pub mod quantity;
pub mod selector;
