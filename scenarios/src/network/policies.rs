//! Evaluates the cluster's NetworkPolicy objects for one connection, to help diagnose a difference. No outcome depends
//! on it.

use gauntlet_core::contract::network::Protocol;
use gauntlet_core::manifests::selector::{Labels, matches};
use gauntlet_core::matrix::{ConnectionEnd, Effect, PolicyEffect};
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::api::networking::v1::{IPBlock, NetworkPolicy, NetworkPolicyPeer, NetworkPolicyPort};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use kube::ResourceExt;
use std::collections::BTreeMap;
use std::net::IpAddr;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Direction {
    Ingress,
    Egress,
}

impl Direction {
    fn word(self) -> &'static str {
        match self {
            Self::Ingress => "ingress",
            Self::Egress => "egress",
        }
    }
}

/// A pod as policies see it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Subject {
    pub namespace: String,
    pub labels: Labels,
    /// Ports by the names that its containers give them.
    pub ports: BTreeMap<String, u16>,
}

impl Subject {
    pub fn of(pod: &Pod) -> Self {
        let containers = pod.spec.iter().flat_map(|spec| &spec.containers);
        let ports = containers.flat_map(|container| container.ports.iter().flatten());
        let named = ports.filter_map(|port| Some((port.name.clone()?, u16::try_from(port.container_port).ok()?)));
        Self { namespace: pod.namespace().unwrap_or_default(), labels: pod.labels().clone(), ports: named.collect() }
    }
}

/// One end of a connection. Both fields are `None` for an address that is rewritten in transit.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct End {
    pub pod: Option<Subject>,
    pub address: Option<IpAddr>,
}

/// All policies of a cluster, and the labels of its namespaces, which they select by.
#[derive(Debug, Default)]
pub struct Policies {
    pub items: Vec<NetworkPolicy>,
    pub namespaces: BTreeMap<String, Labels>,
}

/// A connection as the rules of one end see it.
#[derive(Clone, Copy)]
struct Connection<'a> {
    /// The other end.
    peer: &'a End,
    to: &'a End,
    port: u16,
    protocol: Protocol,
}

impl Policies {
    /// The effect of the policies on a connection, at each end that is a pod.
    pub fn explain(&self, from: &End, to: &End, port: u16, protocol: Protocol) -> Vec<PolicyEffect> {
        let ends = [
            (from, to, Direction::Egress, ConnectionEnd::Source),
            (to, from, Direction::Ingress, ConnectionEnd::Destination),
        ];
        let effects = ends.into_iter().filter_map(|(end, peer, direction, which)| {
            let connection = Connection { peer, to, port, protocol };
            Some(self.effect(end.pod.as_ref()?, direction, which, connection))
        });
        effects.collect()
    }

    fn effect(
        &self,
        subject: &Subject,
        direction: Direction,
        end: ConnectionEnd,
        connection: Connection<'_>,
    ) -> PolicyEffect {
        let selecting = self.items.iter().filter(|policy| selects(policy, subject, direction));
        let says: Vec<(String, Option<bool>)> =
            selecting.map(|policy| (policy.name_any(), self.admits(policy, direction, connection))).collect();
        let effects = [(Some(true), Effect::Allowed), (None, Effect::Unclear), (Some(false), Effect::Denied)];
        // One policy that allows it is enough.
        let decisive = effects.into_iter().find_map(|(wanted, effect)| {
            let policies = says.iter().filter(|(_, says)| *says == wanted).map(|(name, _)| name.clone());
            let policies: Vec<String> = policies.collect();
            (!policies.is_empty()).then_some(PolicyEffect { end, effect, policies })
        });
        decisive.unwrap_or_else(|| PolicyEffect::not_selected(end))
    }

    /// Whether a rule of the policy allows the connection. `None` if that depends on an unknown address.
    fn admits(&self, policy: &NetworkPolicy, direction: Direction, connection: Connection<'_>) -> Option<bool> {
        let spec = policy.spec.clone().unwrap_or_default();
        let rules: Vec<(Vec<NetworkPolicyPeer>, Vec<NetworkPolicyPort>)> = match direction {
            Direction::Ingress => {
                spec.ingress.into_iter().flatten().map(|r| (r.from, r.ports)).map(unwrapped).collect()
            }
            Direction::Egress => spec.egress.into_iter().flatten().map(|r| (r.to, r.ports)).map(unwrapped).collect(),
        };
        let namespace = policy.namespace().unwrap_or_default();
        let says =
            rules.iter().filter(|(_, ports)| ports.is_empty() || ports.iter().any(|port| is_port(port, connection)));
        let says = says.map(|(peers, _)| match peers.is_empty() {
            true => Some(true),
            false => self.is_among(peers, &namespace, connection.peer),
        });
        let says: Vec<Option<bool>> = says.collect();
        match says.contains(&Some(true)) {
            false if says.contains(&None) => None,
            admitted => Some(admitted),
        }
    }

    fn is_among(&self, peers: &[NetworkPolicyPeer], namespace: &str, end: &End) -> Option<bool> {
        let known = end.pod.is_some() || end.address.is_some();
        known.then(|| peers.iter().any(|peer| self.is_peer(peer, namespace, end)))
    }

    fn is_peer(&self, peer: &NetworkPolicyPeer, own: &str, end: &End) -> bool {
        if let Some(block) = &peer.ip_block {
            return end.address.is_some_and(|address| in_block(block, address));
        }
        let Some(pod) = &end.pod else { return false };
        let in_namespace = match &peer.namespace_selector {
            Some(selector) => self.namespaces.get(&pod.namespace).is_some_and(|labels| matches(selector, labels)),
            None => pod.namespace == own,
        };
        in_namespace && peer.pod_selector.as_ref().is_none_or(|selector| matches(selector, &pod.labels))
    }
}

type Lists<P, Q> = (Option<Vec<P>>, Option<Vec<Q>>);

fn unwrapped<P, Q>((peers, ports): Lists<P, Q>) -> (Vec<P>, Vec<Q>) {
    (peers.unwrap_or_default(), ports.unwrap_or_default())
}

/// Whether a policy applies to a pod in a direction.
fn selects(policy: &NetworkPolicy, subject: &Subject, direction: Direction) -> bool {
    let selector = policy.spec.as_ref().and_then(|spec| spec.pod_selector.as_ref());
    policy.namespace().as_deref() == Some(&subject.namespace)
        && acts_on(policy, direction)
        && selector.is_none_or(|selector| matches(selector, &subject.labels))
}

/// Without `policyTypes` a policy is about ingress, and about egress if it has egress rules.
fn acts_on(policy: &NetworkPolicy, direction: Direction) -> bool {
    let Some(spec) = &policy.spec else { return false };
    match (&spec.policy_types, direction) {
        (Some(types), _) if !types.is_empty() => types.iter().any(|kind| kind.eq_ignore_ascii_case(direction.word())),
        (_, Direction::Ingress) => true,
        (_, Direction::Egress) => spec.egress.as_ref().is_some_and(|rules| !rules.is_empty()),
    }
}

/// Whether a policy port matches the destination port, by number, range or name.
fn is_port(wanted: &NetworkPolicyPort, connection: Connection<'_>) -> bool {
    let protocol = wanted.protocol.as_deref().unwrap_or("TCP");
    let port = i32::from(connection.port);
    let is_it = match (&wanted.port, wanted.end_port) {
        (None, _) => true,
        (Some(IntOrString::Int(first)), Some(last)) => (*first..=last).contains(&port),
        (Some(IntOrString::Int(number)), None) => *number == port,
        (Some(IntOrString::String(name)), _) => {
            connection.to.pod.as_ref().is_some_and(|pod| pod.ports.get(name) == Some(&connection.port))
        }
    };
    is_it && protocol.eq_ignore_ascii_case(&connection.protocol.to_string())
}

fn in_block(block: &IPBlock, address: IpAddr) -> bool {
    is_within(&block.cidr, address) && !block.except.iter().flatten().any(|except| is_within(except, address))
}

/// Whether an address lies in `address/length`.
fn is_within(cidr: &str, address: IpAddr) -> bool {
    let Some((network, length)) = cidr.split_once('/') else { return false };
    let (Ok(network), Ok(length)) = (network.parse::<IpAddr>(), length.parse::<u32>()) else { return false };
    let bits = |address: IpAddr| match address {
        IpAddr::V4(v4) => (32_u32, u128::from(v4.to_bits())),
        IpAddr::V6(v6) => (128_u32, v6.to_bits()),
    };
    let ((width, network), (own_width, address)) = (bits(network), bits(address));
    let shift = |number: u128| number.checked_shr(width.saturating_sub(length)).unwrap_or(0);
    width == own_width && length <= width && shift(network) == shift(address)
}

#[cfg(test)]
mod tests;
