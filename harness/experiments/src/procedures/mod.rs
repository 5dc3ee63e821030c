//! Runs documented commands verbatim.
//!
//! - `follow`: runs them, and judges their exit status and effect
//! - `groups`: which run concurrently
//! - `effect`: whether they had their expected effect
//! - `manifests`: the folder that they apply

mod effect;
mod follow;
mod groups;
mod manifests;
pub mod section;

pub use follow::{Commands, NodesStay};
