//! Real hosts outside of the cluster: the ones that pods may reach, and the ones that they have failed to resolve.
//!
//! An allowed host gets an address inside the cluster's network namespace, and this process relays TCP connections from
//! that address to the real host. No packet of a pod therefore leaves the cluster, and NetworkPolicies treat the
//! address like any other external one.

use std::collections::{BTreeSet, HashMap};
use std::fmt;
use std::net::Ipv4Addr;
use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::net::{TcpListener, TcpStream};

/// The address of the first allowed host name; further names get the next addresses. The range is reserved for network
/// benchmarks (RFC 2544).
const FIRST_ADDRESS: Ipv4Addr = Ipv4Addr::new(198, 18, 0, 1);

/// The pause after a failed `accept`. An error such as a lack of file descriptors would otherwise repeat at once.
const ACCEPT_AGAIN_AFTER: Duration = Duration::from_millis(100);

/// The maximum number of unresolved external names that are recorded for one pod.
const MAX_NAMES: usize = 8;

/// A port of a host that pods may reach, written `HOST:PORT`, or `HOST:PORT=OTHER:PORT` if another
/// server answers for it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AllowedHost {
    /// A name in lower case, or an IPv4 address.
    pub host: String,
    pub port: u16,
    /// The `HOST:PORT` to which connections are relayed. This machine resolves the name, not the cluster's DNS.
    pub target: String,
}

impl FromStr for AllowedHost {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (host_and_port, target) = text.split_once('=').unwrap_or((text, text));
        let parts = |text: &str| {
            let (host, port) = text.rsplit_once(':')?;
            let is_name = !host.is_empty() && host.chars().all(|c| c.is_ascii_alphanumeric() || ".-_".contains(c));
            Some((
                host.trim_end_matches('.').to_lowercase(),
                port.parse::<u16>().ok().filter(|port| is_name && *port > 0)?,
            ))
        };
        let (host, port) =
            parts(target).and(parts(host_and_port)).ok_or("expected HOST:PORT or HOST:PORT=OTHER:PORT")?;
        if host == "localhost" || host.parse().is_ok_and(|address: Ipv4Addr| address.is_loopback()) {
            return Err(format!(
                "in a pod, {host} is the pod itself: give the server a name, as in db.example:{port}={host_and_port}"
            ));
        }
        Ok(Self { host, port, target: target.to_owned() })
    }
}

impl fmt::Display for AllowedHost {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let host_and_port = format!("{}:{}", self.host, self.port);
        if host_and_port == self.target {
            f.write_str(&host_and_port)
        } else {
            write!(f, "{host_and_port}={}", self.target)
        }
    }
}

/// The external hosts that pods may reach, and the hosts that they have failed to reach. Clones share the same data.
#[derive(Clone, Default)]
pub struct Egress {
    addresses: Arc<Mutex<HashMap<String, Ipv4Addr>>>,
    /// The external names that each pod has failed to resolve, keyed by the pod's namespace and name.
    missed: Arc<Mutex<HashMap<[String; 2], BTreeSet<String>>>>,
    /// The allowed hosts to which this machine's latest attempt to connect has failed.
    unreachable: Arc<Mutex<BTreeSet<String>>>,
}

/// The address that pods use for an allowed host.
pub(crate) struct HostAddress {
    pub address: Ipv4Addr,
    /// Whether the host was not allowed before.
    pub is_new: bool,
}

impl Egress {
    /// Allows a host, and returns the address that pods use for it. A host that is given as an IPv4 address keeps that
    /// address.
    pub(crate) fn allow(&self, host: &str) -> HostAddress {
        let mut addresses = self.addresses.lock();
        let next = Ipv4Addr::from_bits(FIRST_ADDRESS.to_bits() + u32::try_from(addresses.len()).unwrap_or(0));
        let is_new = !addresses.contains_key(host);
        HostAddress { address: *addresses.entry(host.to_owned()).or_insert(host.parse().unwrap_or(next)), is_new }
    }

    pub(crate) fn address(&self, name: &str) -> Option<Ipv4Addr> {
        self.addresses.lock().get(name).copied()
    }

    pub(crate) fn note_missed(&self, namespace: &str, pod: &str, name: &str) {
        let mut missed = self.missed.lock();
        let names = missed.entry([namespace, pod].map(str::to_owned)).or_default();
        if names.len() < MAX_NAMES {
            names.insert(name.to_owned());
        }
    }

    /// Lists the external hosts that a pod may have failed to reach. These are the names that this pod has looked up
    /// and that are not allowed, plus the allowed hosts to which this machine could not connect on behalf of any pod.
    pub fn missed(&self, namespace: &str, pod: &str) -> Vec<String> {
        let unresolved = self.missed.lock().get(&[namespace, pod].map(str::to_owned)).cloned().unwrap_or_default();
        unresolved.union(&self.unreachable.lock()).cloned().collect()
    }

    /// Relays the connections of a listener to an allowed host, from the network namespace of this process.
    pub(crate) async fn relay(self, listener: TcpListener, allowed: AllowedHost) {
        loop {
            match listener.accept().await {
                Ok((pod, _)) => drop(tokio::spawn(self.clone().connect(pod, allowed.clone()))),
                Err(error) => {
                    tracing::warn!("cannot accept a connection to {allowed}: {error}");
                    tokio::time::sleep(ACCEPT_AGAIN_AFTER).await;
                }
            }
        }
    }

    async fn connect(self, mut pod: TcpStream, allowed: AllowedHost) {
        match TcpStream::connect(&allowed.target).await {
            Ok(mut host) => {
                self.unreachable.lock().remove(&allowed.host);
                // Either side may reset its connection.
                let _ = tokio::io::copy_bidirectional(&mut pod, &mut host).await;
            }
            Err(error) => {
                tracing::warn!("the allowed host {allowed} cannot be reached: {error}");
                self.unreachable.lock().insert(allowed.host);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_allowed_host_has_a_port_and_is_not_the_pod_itself() {
        for text in ["store.example:443", "192.0.2.7:5432", "db.example:5432=127.0.0.1:15432"] {
            assert_eq!(text.parse::<AllowedHost>().unwrap().to_string(), text);
        }
        for text in ["store.example", "https://store.example:443", "*.example:443", "localhost:80", "a.example:1=b"] {
            assert!(text.parse::<AllowedHost>().is_err(), "{text}");
        }
    }
}
