//! Scenarios in which something that workloads depend on fails: another workload, or DNS.
//!
//! - `faults`: the step for a group of dependencies
//! - `restarts`: how long probes tolerate a failure, and which containers they had killed
//! - `responses`: requests that never end, and latency and errors beside those of the control (pure)
//! - `outage`, `slow`, `dns`: the scenarios

mod dns;
mod faults;
mod outage;
mod responses;
mod restarts;
mod slow;

pub use dns::DnsOutage;
pub use outage::DependencyOutage;
pub use slow::DependencySlow;
