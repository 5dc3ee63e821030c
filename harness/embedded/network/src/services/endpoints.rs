//! The endpoints of one Service port, and those of them that kube-proxy would choose on a node.

use std::net::SocketAddrV4;

use embedded_apimachinery::object::{self, list_at, str_at};
use serde_json::Value;

use crate::address::NodeIndex;
use crate::ports::{number_at, protocol};

/// What the choice of endpoints needs to know about a node.
pub(super) struct Node<'a> {
    pub index: NodeIndex,
    name: &'a str,
    zone: &'a str,
    pub is_control_plane: bool,
}

impl<'a> Node<'a> {
    /// `None` for a Node that is not one of this cluster's own.
    pub fn new(node: &'a Value) -> Option<Self> {
        let (network, _) = str_at(node, "/spec/podCIDR").split_once('/')?;
        Some(Self {
            index: NodeIndex::from_pod_address(network.parse().ok()?)?,
            name: object::name(node),
            zone: object::label(node, "topology.kubernetes.io/zone").unwrap_or_default(),
            is_control_plane: object::label(node, "node-role.kubernetes.io/control-plane").is_some(),
        })
    }
}

/// The endpoints of a Service port, each with its address and its entry in an EndpointSlice.
pub(super) struct Endpoints<'a>(Vec<(SocketAddrV4, &'a Value)>);

impl<'a> Endpoints<'a> {
    pub fn new(slices: &[&'a Value], port_name: &str, protocol_name: &str) -> Self {
        let mut found = Vec::new();
        for slice in slices {
            let port = list_at(slice, "/ports")
                .iter()
                .find(|port| str_at(port, "/name") == port_name && protocol(port) == Some(protocol_name));
            let Some(number) = port.and_then(|port| number_at(port, "/port")) else { continue };
            for endpoint in list_at(slice, "/endpoints") {
                let address = str_at(endpoint, "/addresses/0").parse().ok();
                found.extend(address.map(|address| (SocketAddrV4::new(address, number), endpoint)));
            }
        }
        Self(found)
    }

    /// The ready endpoints. If none is ready, the terminating endpoints that are still serving.
    pub fn usable(&self) -> Vec<SocketAddrV4> {
        self.usable_among(|_| true)
    }

    /// The usable endpoints among those on this node.
    pub fn local(&self, node: &Node<'_>) -> Vec<SocketAddrV4> {
        self.usable_among(|endpoint| str_at(endpoint, "/nodeName") == node.name)
    }

    /// The ready endpoints whose topology hints name this node, or else its zone. Hints count only if every ready
    /// endpoint has some. `None` if there are no such endpoints.
    pub fn hinted(&self, node: &Node<'_>) -> Option<Vec<SocketAddrV4>> {
        let hinted = |(hints, name): (&str, &str)| {
            if self.0.iter().any(|(_, endpoint)| is_ready(endpoint) && list_at(endpoint, hints).is_empty()) {
                return None;
            }
            let names_it = |endpoint: &Value| list_at(endpoint, hints).iter().any(|hint| hint["name"] == name);
            Some(self.select(|endpoint| is_ready(endpoint) && names_it(endpoint))).filter(|found| !found.is_empty())
        };
        [("/hints/forNodes", node.name), ("/hints/forZones", node.zone)].into_iter().find_map(hinted)
    }

    /// The endpoints that keep the flows that they have.
    pub fn serving(&self) -> Vec<SocketAddrV4> {
        self.select(is_serving)
    }

    fn usable_among(&self, counts: impl Fn(&Value) -> bool) -> Vec<SocketAddrV4> {
        let ready = self.select(|endpoint| counts(endpoint) && is_ready(endpoint));
        if !ready.is_empty() {
            return ready;
        }
        self.select(|endpoint| {
            counts(endpoint) && is_serving(endpoint) && condition(endpoint, "terminating") == Some(true)
        })
    }

    fn select(&self, is_wanted: impl Fn(&Value) -> bool) -> Vec<SocketAddrV4> {
        let wanted = self.0.iter().filter(|(_, endpoint)| is_wanted(endpoint));
        let mut found: Vec<SocketAddrV4> = wanted.map(|(address, _)| *address).collect();
        found.sort_unstable();
        found.dedup();
        found
    }
}

/// An endpoint of unknown readiness counts as ready.
pub fn is_ready(endpoint: &Value) -> bool {
    condition(endpoint, "ready").unwrap_or(true)
}

fn is_serving(endpoint: &Value) -> bool {
    condition(endpoint, "serving").unwrap_or(true)
}

fn condition(endpoint: &Value, name: &str) -> Option<bool> {
    endpoint.get("conditions")?.get(name)?.as_bool()
}
