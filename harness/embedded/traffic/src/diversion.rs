//! A diversion redirects connections that are meant for hosts outside of the cluster to a pod, which answers instead.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

pub use gauntlet_api_formats::replacement::subdomain;
use serde::{Deserialize, Serialize};

/// DNS resolves a diverted name to [`ADDRESS`] only for pods that have this label.
pub const LABEL: &str = "gauntlet.test/diverted";

/// The address to which all diverted names resolve. It is in the benchmarking range of RFC 2544, so NetworkPolicies
/// that exclude private ranges treat it as a public address.
pub const ADDRESS: Ipv4Addr = Ipv4Addr::new(198, 19, 0, 1);

/// Redirects TCP connections to the `ports` of the `hosts`. They go to `to`, which is the address and port of a pod.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Diversion {
    /// IPv4 addresses and domains. A domain includes its subdomains and may contain `*`, see [`subdomain`].
    pub hosts: BTreeSet<String>,
    pub ports: BTreeSet<u16>,
    pub to: std::net::SocketAddr,
}
