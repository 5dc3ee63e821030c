//! The scenarios that only look at a deployment, and inject no fault.
//!
//! - [`deployment`]: the deployment itself
//! - [`security`]: privileges of pods
//! - [`monitoring`]: Prometheus targets, metrics and alerts
//! - [`ingress`]: routing of external traffic

pub mod deployment;
pub mod ingress;
pub mod monitoring;
pub mod security;
mod unimplemented;
