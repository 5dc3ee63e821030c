//! The sentences of all reports. Results, verdicts and metrics are data with ids; what people read of them is written here
//! and nowhere else, and nothing reads it back.
//!
//! - [`check`]: titles of checks, and what they saw
//! - [`summary`]: what is broken, in one sentence
//! - [`verdict`]: why a scenario has its verdict; controls
//! - [`proof`]: what shows that a fault took effect, and that it is healed
//! - [`anomaly`]: what client histories hold that must not be, and what they lack
//! - [`metric`]: names of metrics
//! - [`matrix`]: cells of the network matrix
//! - [`mistake`]: what is wrong with manifests
//! - [`backup`]: what backups left, and what restores brought back
//! - [`ingress`]: what an Ingress does other than it says
//! - [`not_observed`]: why nothing can be said
//! - [`promise`]: what was said of promises, and why nothing was
//! - [`startup`]: why a workload does not start
//! - [`volume`]: what a volume does other than promised
//! - [`words`]: numbers and times

pub mod anomaly;
pub mod backup;
pub mod check;
pub mod ingress;
mod jobs;
pub mod matrix;
pub mod metric;
pub mod mistake;
pub mod not_observed;
pub mod promise;
pub mod proof;
pub mod startup;
pub mod summary;
pub mod verdict;
pub mod volume;
pub mod words;
