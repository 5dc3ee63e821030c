//! Hosts outside of the cluster, as the embedded network simulates them. Traffic to these hosts never leaves the
//! machine.

use serde::{Deserialize, Serialize};
use std::net::IpAddr;

/// A host outside the cluster, which pods can reach if policies allow it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OutsideHost {
    /// The name is `outside` for a public host, and `metadata` for the cloud's metadata service. Any other name means a
    /// host with a private address.
    pub name: String,
    pub address: IpAddr,
    /// The ports that answer.
    pub tcp: Vec<u16>,
    pub udp: Vec<u16>,
}
