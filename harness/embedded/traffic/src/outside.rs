//! Hosts outside of the cluster that its network simulates: nothing leaves the machine.

use serde::{Deserialize, Serialize};
use std::net::IpAddr;

/// A host outside the cluster, which pods can reach if policies allow it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OutsideHost {
    /// `outside` for a public host, `metadata` for the cloud's metadata service; any name for a private address.
    pub name: String,
    pub address: IpAddr,
    /// The ports that answer.
    pub tcp: Vec<u16>,
    pub udp: Vec<u16>,
}
