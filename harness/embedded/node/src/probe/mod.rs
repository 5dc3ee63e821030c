//! Probes: whether a container has started, is ready, is alive.
//!
//! - [`tracker`]: applies the thresholds to outcomes, a pure state machine
//! - [`schedule`]: when a container's probes run and what they report
//! - [`check`](fn@check): one attempt, of a probe or of a lifecycle hook, over the node's side of the network
//! - `http`, `grpc`, `exec`: the probe types; errors use Kubernetes' wording, since people search for it
//! - `attempt`: what all kinds of probes share

mod attempt;
mod check;
mod exec;
mod grpc;
mod http;
pub mod schedule;
#[cfg(test)]
mod testing;
mod tls;
pub mod tracker;

pub use attempt::{Dialer, Outcome};
pub use check::{ProbeTarget, call_hook, check};
pub use schedule::{Report, run};
pub use tracker::{Changed, Kind, Tracker};
