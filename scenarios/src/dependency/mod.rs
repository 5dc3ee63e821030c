//! Scenarios in which something that workloads depend on fails: another workload, or DNS.
//!
//! - `edges`: the dependencies in the graph of connections, and which can fail at the same time (pure)
//! - `calls`: the dependencies of the running deployment, and faults on them
//! - `restarts`: how long probes tolerate a failure, and which containers they had killed
//! - `responses`: requests that never end, and latency and errors beside those of the control (pure)
//! - `outage`, `slow`, `dns`: the scenarios

pub(crate) mod calls;
pub(crate) mod dns;
pub(crate) mod edges;
mod outage;
mod responses;
mod restarts;
mod slow;

pub use dns::DnsOutage;
pub use outage::DependencyOutage;
pub use slow::DependencySlow;
