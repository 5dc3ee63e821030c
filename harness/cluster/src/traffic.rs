//! Types for a cluster's network: traffic faults and reachable external hosts.

pub use embedded_traffic::activity::Activity;
pub use embedded_traffic::{Counters, Effect, Party, TrafficFault};
pub use gauntlet_core::node_agent::DialOutcome;
use std::net::IpAddr;

/// A host outside the cluster, which pods can reach if policies allow it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OutsideHost {
    /// `outside` for a public host, `metadata` for the cloud's metadata service; any name for a private address.
    pub name: String,
    pub address: IpAddr,
    /// The ports that answer.
    pub tcp: Vec<u16>,
    pub udp: Vec<u16>,
}
