//! Implements a [`Diversion`], which sends connections for hosts outside of the cluster to a pod instead. Connections
//! are accepted at an address outside of the pods' range and relayed from there, so that NetworkPolicies treat them
//! like connections to the real host.

use std::collections::BTreeSet;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;

use embedded_traffic::diversion::{ADDRESS, Diversion, subdomain};
use parking_lot::Mutex;
use tokio::net::{TcpListener, TcpStream};

use crate::address::{CONTROL_PLANE, POD_NETWORK, SERVICE_NETWORK};
use crate::error::{Doing, Result};
use crate::netns::NetNs;

/// The current diversion and its sockets. Clones share the same data.
#[derive(Clone, Default)]
pub struct Diverted {
    current: Arc<Mutex<Option<Diversion>>>,
    /// The addresses that have a listener. Listeners stay open after a diversion ends, so that the next one can reuse
    /// them. While there is no diversion, they close each connection at once.
    listening: Arc<Mutex<BTreeSet<SocketAddr>>>,
}

impl Diverted {
    pub(crate) fn set(&self, diversion: Option<Diversion>) {
        *self.current.lock() = diversion;
    }

    pub(crate) fn covers(&self, name: &str) -> bool {
        self.current
            .lock()
            .iter()
            .flat_map(|diversion| &diversion.hosts)
            .any(|domain| subdomain(name, domain).is_some())
    }

    pub(crate) async fn listen(&self, namespace: &NetNs, at: SocketAddr) -> Result<()> {
        if !self.listening.lock().contains(&at) {
            let listener = namespace.listen(at).await?;
            self.listening.lock().insert(at);
            tokio::spawn(self.clone().accept(namespace.clone(), listener, at));
        }
        Ok(())
    }

    async fn accept(self, namespace: NetNs, listener: TcpListener, at: SocketAddr) {
        let error = loop {
            match listener.accept().await {
                Ok((client, _)) => drop(tokio::spawn(self.clone().relay(namespace.clone(), client))),
                Err(error) => break error,
            }
        };
        tracing::warn!("cannot accept connections to {at}: {error}");
        self.listening.lock().remove(&at);
    }

    async fn relay(self, namespace: NetNs, mut client: TcpStream) {
        let Some(to) = self.current.lock().as_ref().map(|diversion| diversion.to) else { return };
        match namespace.connect(to).await {
            // Either side may reset its connection.
            Ok(mut server) => drop(tokio::io::copy_bidirectional(&mut client, &mut server).await),
            Err(error) => tracing::warn!("cannot relay a diverted connection: {error}"),
        }
    }
}

/// Returns the addresses at which a diversion listens. Fails if one of them is in a range that the cluster uses.
pub(crate) fn addresses(diversion: &Diversion) -> Result<Vec<Ipv4Addr>> {
    let literal_addresses: Vec<Ipv4Addr> = diversion.hosts.iter().filter_map(|host| host.parse().ok()).collect();
    let ranges = [POD_NETWORK, SERVICE_NETWORK, CONTROL_PLANE];
    match literal_addresses
        .iter()
        .find(|address| ranges.iter().any(|cluster_address| cluster_address.octets()[..2] == address.octets()[..2]))
    {
        Some(cluster_address) => {
            Err(std::io::Error::other("the cluster uses its range")).doing(|| format!("answer for {cluster_address}"))
        }
        None => Ok(literal_addresses.into_iter().chain([ADDRESS]).collect()),
    }
}
