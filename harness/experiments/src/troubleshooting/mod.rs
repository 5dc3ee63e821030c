//! Documented symptoms and their causes.
//!
//! - [`section`]: as the contract lists them; [`groups`]: which can be produced at the same time
//! - [`probe`]: looks for one symptom; `sign`, `cpu`: what it looks like
//! - [`controller`]: sends requests from where an ingress controller would

pub mod controller;
mod cpu;
pub mod groups;
pub mod probe;
pub mod section;
mod sign;
