//! Pure functions that parse the formats of the Kubernetes API that both the harness and the embedded cluster read.
//!
//! - [`pattern`]: names in which `*` stands for anything
//! - [`quantity`]: amounts such as `100m` and `20Gi`
//! - [`replacement`]: Services that replace hosts outside of the cluster
//! - [`selector`]: label selectors

pub mod pattern;
pub mod quantity;
pub mod replacement;
pub mod selector;
