//! The input of the policy compiler: the relevant parts of a cluster's pods, namespaces and policies.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::sync::Arc;

use crate::address_set::Addresses;
pub use crate::ports::Protocol;
use crate::ports::number_at;
use embedded_apimachinery::object::{self, int_at, list_at, str_at};
use embedded_apimachinery::selector::{LabelSelector, Labels};
use serde_json::Value;

/// A cluster as far as policies see it.
#[derive(Clone, Debug, Default)]
pub struct Cluster {
    pub pods: Vec<Arc<Pod>>,
    /// The labels of each namespace.
    pub namespaces: BTreeMap<String, Labels>,
    pub policies: Vec<Policy>,
    /// The addresses of pods that have only just started, or not yet. Their traffic is refused if it would be allowed
    /// only because a policy selects them as peers.
    pub newcomers: BTreeSet<Ipv4Addr>,
}

/// A pod on the pod network. Pods with `hostNetwork` are not included, since they have no address of their own.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pod {
    pub namespace: String,
    pub name: String,
    pub labels: Labels,
    pub address: Ipv4Addr,
    /// The address of the pod's node. `None` for the DNS server, which policies treat as a pod although it is not one.
    pub node: Option<Ipv4Addr>,
    pub ports: Vec<NamedPort>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NamedPort {
    pub name: String,
    pub protocol: Protocol,
    pub number: u16,
}

/// A NetworkPolicy. A direction that it does not restrict is `None`.
#[derive(Clone, Debug)]
pub struct Policy {
    pub namespace: String,
    pub name: String,
    pub subjects: LabelSelector,
    pub ingress: Option<Vec<Rule>>,
    pub egress: Option<Vec<Rule>>,
}

/// One element of `ingress` or `egress`: the peers and ports that it allows. `None` means all.
#[derive(Clone, Debug)]
pub struct Rule {
    pub peers: Option<Vec<Peer>>,
    pub ports: Option<Vec<Port>>,
}

#[derive(Clone, Debug)]
pub enum Peer {
    /// The pods that `pods` selects in the selected `namespaces`, or in the policy's namespace if that is `None`.
    Pods {
        namespaces: Option<LabelSelector>,
        pods: LabelSelector,
    },
    Block(Addresses),
}

#[derive(Clone, Debug)]
pub struct Port {
    pub protocol: Protocol,
    pub number: PortNumber,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PortNumber {
    Any,
    /// Both ends included.
    Range(u16, u16),
    Named(String),
}

impl Pod {
    /// Reads the Pod object of a pod that is attached to the network at `address`.
    pub fn from_object(pod: &Value, address: Ipv4Addr, node: Option<Ipv4Addr>) -> Self {
        // The ports of sidecars count like those of regular containers.
        let sidecars = list_at(pod, "/spec/initContainers").iter().filter(|c| str_at(c, "/restartPolicy") == "Always");
        let containers = list_at(pod, "/spec/containers").iter().chain(sidecars);
        let ports = containers.flat_map(|container| list_at(container, "/ports")).filter_map(NamedPort::from_json);
        Self {
            namespace: object::namespace(pod).to_owned(),
            name: object::name(pod).to_owned(),
            labels: object::labels(pod),
            address,
            node,
            ports: ports.collect(),
        }
    }

    /// The number of the pod's port with this name.
    pub fn port(&self, name: &str, protocol: Protocol) -> Option<u16> {
        self.ports.iter().find(|port| port.name == name && port.protocol == protocol).map(|port| port.number)
    }
}

impl NamedPort {
    fn from_json(port: &Value) -> Option<Self> {
        let name = Some(str_at(port, "/name")).filter(|name| !name.is_empty())?;
        let number = number_at(port, "/containerPort")?;
        Some(Self { name: name.to_owned(), protocol: Protocol::from_port(port)?, number })
    }
}

impl Policy {
    pub fn from_object(policy: &Value) -> Self {
        let types: Vec<&str> = list_at(policy, "/spec/policyTypes").iter().filter_map(Value::as_str).collect();
        let egress = list_at(policy, "/spec/egress");
        let restricts = |direction: &str| match types.as_slice() {
            [] => direction == "Ingress" || !egress.is_empty(),
            types => types.contains(&direction),
        };
        let rules = |pointer: &str, peers: &str| {
            list_at(policy, pointer).iter().map(|rule| Rule::from_json(rule, peers)).collect::<Vec<_>>()
        };
        Self {
            namespace: object::namespace(policy).to_owned(),
            name: object::name(policy).to_owned(),
            // A missing selector selects every pod of the namespace, as an empty one does.
            subjects: LabelSelector::from_object(object::at(policy, "/spec/podSelector")).unwrap_or_default(),
            ingress: restricts("Ingress").then(|| rules("/spec/ingress", "/from")),
            egress: restricts("Egress").then(|| rules("/spec/egress", "/to")),
        }
    }
}

impl Rule {
    fn from_json(rule: &Value, peers: &str) -> Self {
        let is_restricted = |list: &'_ [Value]| !list.is_empty();
        let peers = list_at(rule, peers);
        let ports = list_at(rule, "/ports");
        Self {
            peers: is_restricted(peers).then(|| peers.iter().filter_map(Peer::from_json).collect()),
            ports: is_restricted(ports).then(|| ports.iter().filter_map(Port::from_json).collect()),
        }
    }
}

impl Peer {
    /// `None` for an IPv6 block: the cluster has no IPv6 addresses.
    fn from_json(peer: &Value) -> Option<Self> {
        if let Some(block) = peer.get("ipBlock") {
            let all = Addresses::block(str_at(block, "/cidr"))?;
            let except = list_at(block, "/except").iter().filter_map(|cidr| Addresses::block(cidr.as_str()?));
            return Some(Self::Block(except.fold(all, |left, except| left.without(&except))));
        }
        let selector = |key: &str| LabelSelector::from_object(peer.get(key));
        Some(Self::Pods {
            namespaces: selector("namespaceSelector"),
            pods: selector("podSelector").unwrap_or_default(),
        })
    }
}

impl Port {
    fn from_json(port: &Value) -> Option<Self> {
        let number = match port.get("port") {
            None | Some(Value::Null) => PortNumber::Any,
            Some(Value::String(name)) => PortNumber::Named(name.clone()),
            Some(number) => {
                let first = number.as_u64().and_then(|number| u16::try_from(number).ok())?;
                let last = int_at(port, "/endPort").map_or(Some(first), |last| u16::try_from(last).ok())?;
                PortNumber::Range(first, last)
            }
        };
        Some(Self { protocol: Protocol::from_port(port)?, number })
    }
}
