//! The text of all reports. Results, verdicts and metrics are data with ids. They are formatted here, around the
//! free text that [`gauntlet_core::finding`] allows, and the text is never parsed.
//!
//! - [`check`]: titles and findings of checks
//! - [`summary`]: one-sentence summaries of broken checks
//! - [`verdict`]: reasons for a scenario's verdict; controls
//! - [`inapplicable`]: why a scenario does not apply
//! - [`fault`]: what a fault does and to what
//! - [`proof`]: proofs that a fault took effect and was healed
//! - [`anomaly`]: anomalies in client histories
//! - [`item`]: keys, messages and jobs in a store
//! - [`metric`]: names of metrics
//! - [`matrix`]: cells of the network matrix
//! - [`mistake`]: mistakes in manifests
//! - [`backup`]: backup files and restored data
//! - [`ingress`]: differences between an Ingress and its observed behaviour
//! - [`not_observed`]: why a check could not be judged
//! - [`promise`]: results of promises, and why some were not judged
//! - [`property`]: properties that are not as promised
//! - [`relabeling`]: why the Prometheus Operator rejects a monitor
//! - [`remark`]: how a system was deployed, and what was not judged
//! - [`startup`]: why a workload does not start
//! - [`volume`]: volumes that do not behave as promised
//! - [`words`]: numbers and times

pub mod anomaly;
pub mod backup;
pub mod check;
pub mod fault;
pub mod inapplicable;
pub mod ingress;
pub mod item;
mod jobs;
pub mod matrix;
pub mod metric;
pub mod mistake;
pub mod not_observed;
pub mod promise;
pub mod proof;
pub mod property;
pub mod relabeling;
pub mod remark;
pub mod startup;
pub mod summary;
pub mod supply;
pub mod verdict;
pub mod volume;
pub mod words;
