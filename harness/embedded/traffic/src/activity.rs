//! What pods have tried to reach. Pods are known by their addresses.

use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Activity {
    pub attempts: Vec<Attempt>,
    /// Cluster DNS names that did not resolve and still do not, each with the address of the pod that looked it up.
    pub unresolved: BTreeSet<(IpAddr, String)>,
    /// Requests that the API server has forbidden, such as `list pods in namespace shop`.
    pub denied: BTreeSet<(IpAddr, String)>,
}

/// The connections from one address to one port.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Attempt {
    pub from: IpAddr,
    /// The destination: either a Service's address, or the address to which the Service has forwarded the connections.
    pub to: SocketAddr,
    pub is_udp: bool,
    /// Whether the network let any of the connections through.
    pub has_passed: bool,
}
