//! The graph of which workloads call which. Scenarios get the graph from their context.
//!
//! - [`mentions`]: the addresses in a workload's variables, arguments and ConfigMaps
//! - [`declared`]: the calls that these addresses declare
//! - [`failed`]: the declared calls that pods have attempted without success
//! - [`policies`]: what NetworkPolicies do to one connection

pub mod declared;
pub mod effect;
pub mod failed;
pub mod mentions;
pub mod policies;
mod separate_ports;

use gauntlet_findings::finding::Finding;
use gauntlet_manifests::Manifest;
use serde::{Deserialize, Serialize};
use std::fmt;

/// One end of a call: a workload, a Service whose pods are unknown, or a host name or address (with the kind `host` and
/// no namespace).
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, schemars::JsonSchema)]
pub struct Peer {
    pub kind: String,
    pub namespace: String,
    pub name: String,
}

impl Peer {
    fn new(kind: &str, namespace: &str, name: &str) -> Self {
        Self { kind: kind.to_owned(), namespace: namespace.to_owned(), name: name.to_owned() }
    }

    pub fn from_manifest(manifest: &Manifest) -> Self {
        Self::new(manifest.kind(), manifest.namespace(), manifest.name())
    }

    pub fn host(name: &str) -> Self {
        Self::new("host", "", name)
    }

    pub fn dns() -> Self {
        Self::new("Service", "kube-system", "kube-dns")
    }

    pub fn api_server() -> Self {
        Self::new("Service", "default", "kubernetes")
    }
}

impl fmt::Display for Peer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.kind, self.name)
    }
}

/// The calls of one workload to one port of a peer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct Edge {
    pub from: Peer,
    pub to: Peer,
    /// For a workload, the port of its pods, which may differ from that of their Service.
    pub port: Option<u16>,
    /// The setting that has the address, such as `variable DB_HOST`.
    pub setting: Option<String>,
    /// Whether a pod was observed to attempt the call.
    pub is_observed: bool,
    /// The reasons why the calls fail, each phrased as a statement about the caller.
    pub obstacles: Vec<Finding>,
}

/// Edges in the order of their caller, peer and port.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct Graph {
    edges: Vec<Edge>,
}

impl Graph {
    pub fn edges(&self) -> &[Edge] {
        &self.edges
    }

    /// The edges of one caller.
    pub fn edges_from(&self, caller: &Peer) -> &[Edge] {
        let later = &self.edges[self.edges.partition_point(|edge| edge.from < *caller)..];
        &later[..later.partition_point(|edge| edge.from == *caller)]
    }

    /// Each obstacle with its caller.
    pub fn obstacles(&self) -> impl Iterator<Item = (&Peer, &Finding)> {
        self.edges.iter().flat_map(|edge| edge.obstacles.iter().map(|obstacle| (&edge.from, obstacle)))
    }

    /// Merges edges into the graph. If a call was both observed and derived from the manifests, only the observed
    /// obstacles are kept.
    pub fn add(&mut self, edges: impl IntoIterator<Item = Edge>) {
        for mut edge in edges {
            let key = (&edge.from, &edge.to, edge.port);
            let known = match self.edges.binary_search_by(|known| (&known.from, &known.to, known.port).cmp(&key)) {
                Ok(at) => &mut self.edges[at],
                Err(at) => {
                    self.edges.insert(at, edge);
                    continue;
                }
            };
            known.setting = known.setting.take().or(edge.setting);
            if edge.is_observed == known.is_observed {
                edge.obstacles.retain(|obstacle| !known.obstacles.contains(obstacle));
                known.obstacles.extend(edge.obstacles);
            } else if edge.is_observed {
                (known.is_observed, known.obstacles) = (true, edge.obstacles);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_observation_outweighs_the_manifests_in_either_order() {
        let from = Peer::host("web");
        let to = Peer::dns();
        let seen = Edge { from, to, port: Some(53), setting: None, is_observed: true, obstacles: vec![] };
        let merged = Edge { setting: Some("arguments".into()), ..seen.clone() };
        let declared = Edge { is_observed: false, obstacles: vec![Finding::quote("blocked")], ..merged.clone() };
        for edges in [[&seen, &declared], [&declared, &seen]] {
            let mut graph = Graph::default();
            graph.add(edges.map(Edge::clone));
            assert_eq!(graph.edges(), std::slice::from_ref(&merged));
        }
    }
}
