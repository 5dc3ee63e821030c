//! What a Prometheus sees of the deployment: `monitoring.scrape`.
//!
//! - `scrape`: the scenario
//! - `alerts`: its checks of alerts
//! - `targets`: from monitors to what Prometheus asks
//! - `kube_state`: the state of objects as metrics
//! - `prometheus`: one of ours, where that of the cluster stands, and what it says
//! - `cause`: example series under which an alert has to fire
//! - `waits`: `promtool` replays them with the deployed rules

mod alerts;
mod cause;
mod kube_state;
mod prometheus;
mod scrape;
pub(crate) mod targets;
mod waits;

pub use scrape::MonitoringScrape;
