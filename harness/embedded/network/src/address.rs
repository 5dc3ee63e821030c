//! The address plan of a cluster. All clusters use the same addresses, since each has its own network namespace.
//!
//! | what | addresses |
//! |---|---|
//! | pods of node *i* | `10.244.i.2` to `10.244.i.254` |
//! | node *i* | `10.200.0.i` |
//! | the router: the source of what the cluster's namespace sends to pods and nodes | `10.200.0.252` |
//! | the name server of the nodes, which knows no name of the cluster | `10.200.0.253` |
//! | control plane: the API server | `10.200.0.254` |
//! | the DNS server, in the pod range because NetworkPolicies select it as a pod | `10.244.0.10` |
//! | Services | `10.96.0.0/16`, of which `10.96.0.1` is `kubernetes` and `10.96.0.10` DNS |
//! | the pods' default gateway | `169.254.1.1`; no interface has it, so pods get a static ARP entry for it |
//! | a host outside the cluster | `192.0.2.10` |
//! | a host in each private range | `10.255.255.10`, `172.31.255.10`, `192.168.255.10` |
//! | the cloud's metadata service | `169.254.169.254` |

use std::net::Ipv4Addr;

/// The address of the API server inside the cluster's network namespace.
pub const CONTROL_PLANE: Ipv4Addr = Ipv4Addr::new(10, 200, 0, 254);

/// The source address of connections from the cluster's namespace to pods and nodes, such as the API server's. No
/// NetworkPolicy or fault applies to it. A node reaches its own node ports at this address.
pub const ROUTER: Ipv4Addr = Ipv4Addr::new(10, 200, 0, 252);

/// The name server that a node's own `resolv.conf` would name.
pub const NODE_DNS_SERVER: Ipv4Addr = Ipv4Addr::new(10, 200, 0, 253);

/// The address of the DNS server inside the cluster's network namespace. It is in the pod range, because on real
/// clusters DNS is a pod, and NetworkPolicies select it as one. No real pod gets this address, because no node has the
/// index 0.
pub const DNS_SERVER: Ipv4Addr = Ipv4Addr::new(10, 244, 0, 10);

/// A host outside the cluster, for egress tests. It is a documentation address (RFC 5737), which no real host has.
pub const OUTSIDE: Ipv4Addr = Ipv4Addr::new(192, 0, 2, 10);

/// A simulated external host in each private range (RFC 1918). Each is near the end of its range, so that tests notice
/// a NetworkPolicy that covers only the start of the range, such as `172.16.0.0/16` instead of `172.16.0.0/12`.
pub const PRIVATE: [Ipv4Addr; 3] =
    [Ipv4Addr::new(10, 255, 255, 10), Ipv4Addr::new(172, 31, 255, 10), Ipv4Addr::new(192, 168, 255, 10)];

/// The cloud instance metadata service.
pub const METADATA: Ipv4Addr = Ipv4Addr::new(169, 254, 169, 254);

/// The range of the nodes' addresses. NodePort Services are reachable at these addresses.
pub const NODE_CIDR: &str = "10.200.0.0/24";

pub const POD_NETWORK: Ipv4Addr = Ipv4Addr::new(10, 244, 0, 0);
pub const POD_PREFIX: u8 = 16;
pub const POD_CIDR: &str = "10.244.0.0/16";

pub const SERVICE_NETWORK: Ipv4Addr = Ipv4Addr::new(10, 96, 0, 0);
pub const SERVICE_PREFIX: u8 = 16;
pub const SERVICE_CIDR: &str = "10.96.0.0/16";

/// The ClusterIP of the `kubernetes` Service.
pub const KUBERNETES_SERVICE: Ipv4Addr = Ipv4Addr::new(10, 96, 0, 1);

/// The ClusterIP of the `kube-dns` Service: the name server of every pod.
pub const DNS_SERVICE: Ipv4Addr = Ipv4Addr::new(10, 96, 0, 10);

pub const POD_GATEWAY: Ipv4Addr = Ipv4Addr::new(169, 254, 1, 1);

/// The MAC address of the cluster's end of every veth pair.
pub const GATEWAY_MAC: [u8; 6] = [0xee; 6];

/// The zone of cluster-internal names.
pub const CLUSTER_DOMAIN: &str = "cluster.local";

/// A node's number, from 1 to [`NodeIndex::MAX`]: its addresses follow from it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct NodeIndex(u8);

impl NodeIndex {
    /// The highest index. It keeps the nodes' addresses below the other addresses of the same range.
    pub const MAX: u8 = 250;

    /// `None` for 0 and beyond [`Self::MAX`].
    pub fn new(index: u8) -> Option<Self> {
        (1..=Self::MAX).contains(&index).then_some(Self(index))
    }

    pub fn get(self) -> u8 {
        self.0
    }

    pub fn address(self) -> Ipv4Addr {
        Ipv4Addr::new(10, 200, 0, self.0)
    }

    /// `spec.podCIDR` of the node.
    pub fn pod_cidr(self) -> String {
        format!("10.244.{}.0/24", self.0)
    }

    /// The address of the pod with this number on this node.
    pub fn pod_address(self, host: u8) -> Ipv4Addr {
        Ipv4Addr::new(10, 244, self.0, host)
    }

    /// The node that has this address.
    pub fn from_address(address: Ipv4Addr) -> Option<Self> {
        Self::new(address.octets()[3]).filter(|node| node.address() == address)
    }

    /// The node that a pod's address belongs to; `None` for other addresses.
    pub fn from_pod_address(address: Ipv4Addr) -> Option<Self> {
        match address.octets() {
            [10, 244, node, _] => Self::new(node),
            _ => None,
        }
    }
}

/// The MAC address of a pod's interface.
pub fn pod_mac(address: Ipv4Addr) -> [u8; 6] {
    let [a, b, c, d] = address.octets();
    [0x0a, 0x58, a, b, c, d]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pods_node_follows_from_its_address() {
        let node = NodeIndex::new(3).unwrap();
        assert_eq!(NodeIndex::from_pod_address(node.pod_address(9)), Some(node));
        assert_eq!(NodeIndex::from_pod_address(node.address()), None);
        assert_eq!(NodeIndex::from_pod_address(DNS_SERVICE), None);
    }

    #[test]
    fn no_node_takes_the_control_planes_address() {
        let all = (0..=u8::MAX).filter_map(NodeIndex::new);
        assert!(all.clone().all(|node| ![CONTROL_PLANE, NODE_DNS_SERVER, ROUTER].contains(&node.address())));
        assert_eq!(all.count(), usize::from(NodeIndex::MAX));
    }
}
