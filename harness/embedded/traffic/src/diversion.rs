//! A diversion redirects connections that are meant for hosts outside of the cluster to a pod, which answers instead.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

pub use gauntlet_api_formats::replacement::subdomain;
use serde::{Deserialize, Serialize};

/// Only pods with this label get [`ADDRESS`] for a diverted name.
pub const LABEL: &str = "gauntlet.test/diverted";

/// The address of all diverted names. To NetworkPolicies it is a public one (RFC 2544).
pub const ADDRESS: Ipv4Addr = Ipv4Addr::new(198, 19, 0, 1);

/// TCP connections to these ports of these hosts go to one port of a pod.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Diversion {
    /// IPv4 addresses, and domains as [`subdomain`] reads them.
    pub hosts: BTreeSet<String>,
    pub ports: BTreeSet<u16>,
    pub to: std::net::SocketAddr,
}
