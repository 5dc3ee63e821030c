//! Checks the deployment's monitoring with a Prometheus: `monitoring.scrape`.
//!
//! - `scrape`: the scenario
//! - `alerts`: alert checks
//! - `targets`: translates monitors into scrape targets
//! - `relabelings`: translates the monitors' relabelings into rules for Prometheus
//! - `inconclusive`: decides whether a left-out relabeling may explain a failure
//! - `discovery`: the labels of a target that `relabelings` read
//! - `kube_state`: the state of objects as metrics
//! - `prometheus`: the harness Prometheus, placed where the cluster's would run, and its API
//! - `cause`: example series under which an alert has to fire
//! - `waits`: replays those series against the deployed rules with `promtool`
//! - `judge`: what the checks of `scrape` and `alerts` have in common

mod alerts;
mod cause;
mod discovery;
mod inconclusive;
mod judge;
mod kube_state;
mod prometheus;
mod relabelings;
mod scrape;
pub mod targets;
mod waits;

pub use scrape::MonitoringScrape;
