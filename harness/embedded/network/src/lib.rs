//! The network of an embedded cluster, inside a network namespace of its own.
//!
//! One network namespace holds the whole cluster. Each node and each pod has its own namespace, which a veth pair joins
//! to the cluster's. They are routed, never bridged, so every packet between two of them passes the netfilter hooks of
//! the cluster's namespace, even if both pods are on one node. Services, NetworkPolicies and faults are implemented at
//! these hooks.
//!
//! The host's interfaces, routes and firewall are neither needed nor changed, and several clusters can use the same
//! addresses at the same time.
//!
//! - [`address`]: the address plan; [`address_set`]: sets of addresses
//! - [`ipam`]: which pod addresses are taken
//! - [`cluster`]: the cluster's namespace, pods' attachment to it, sockets inside it; `nodes`: those of the nodes
//! - [`services`]: Services and EndpointSlices compiled to nftables
//! - `host_ports`: the ports of nodes that lead to pods; `conntrack`: ends UDP flows to endpoints that are gone
//! - [`policies`]: NetworkPolicies compiled to nftables
//! - [`attempts`]: the record of the connections that pods open
//! - [`faults`]: partitions, packet loss and delays
//! - [`dns`]: the `cluster.local` zone
//! - [`outside`]: simulated hosts outside the cluster; [`egress`]: real ones
//! - [`diverted`]: outside hosts for which a pod answers
//! - [`sweep`]: removes what a dead process left
//! - [`netns`], [`netlink`], [`nft`]: the system calls
//! - `delays`: the simulated delays with which rules and DNS reflect a change

pub mod address;
pub mod address_set;
pub mod attempts;
pub mod cluster;
mod conntrack;
mod delays;
pub mod diverted;
pub mod dns;
pub mod egress;
mod error;
pub mod faults;
mod host_ports;
pub mod ipam;
mod netlink;
mod netlink_socket;
pub mod netns;
pub mod nft;
mod nodes;
pub mod outside;
pub mod policies;
mod ports;
pub mod services;
pub mod sweep;

pub use address::NodeIndex;
pub use cluster::{ClusterNetwork, PodAttachment};
pub use delays::Delays;
pub use error::{Error, Result};
