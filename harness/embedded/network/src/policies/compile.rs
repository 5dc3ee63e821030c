//! Compiles a cluster's policies to packet rules (pure).
//!
//! Pods that the same policies select share a chain, so each further replica adds only a map element and no rules.
//! Selectors of peers are resolved to addresses here, because the kernel knows nothing of labels.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use super::model::{Cluster, Peer, Pod, Policy, Port, PortNumber, Rule};
use super::rules::{Allow, Chain, Direction, PortRange, Rules};
use crate::address_set::Addresses;

pub fn compile(cluster: &Cluster) -> Rules {
    let mut rules = Rules::default();
    let mut chains = Chains { cluster, indices: BTreeMap::new(), by_restriction: HashMap::new(), chains: Vec::new() };
    for pod in &cluster.pods {
        rules.known.insert(pod.address);
        rules.always.insert((pod.address, pod.address));
        if let Some(node) = pod.node {
            rules.always.extend([(node, pod.address), (pod.address, node)]);
        }
        for direction in [Direction::Ingress, Direction::Egress] {
            let Some(index) = chains.pod_chain(pod, direction) else { continue };
            match direction {
                Direction::Ingress => rules.ingress.insert(pod.address, index),
                Direction::Egress => rules.egress.insert(pod.address, index),
            };
        }
    }
    rules.chains = chains.chains;
    rules
}

/// The chains that are compiled so far.
struct Chains<'a> {
    cluster: &'a Cluster,
    chains: Vec<Chain>,
    /// The index of each chain in `chains`.
    indices: BTreeMap<Chain, usize>,
    /// The index in `chains` for each [`Restriction`]. It avoids compiling the same chain again for each replica.
    by_restriction: HashMap<Restriction, usize>,
}

/// Everything that determines a pod's chain: the direction, the indices of the policies that select the pod, and the
/// numbers that the named ports in their ingress rules have on this pod.
type Restriction = (Direction, Vec<usize>, Vec<Option<u16>>);

impl Chains<'_> {
    /// Returns the index of the pod's chain, or `None` if no policy restricts the pod in this direction.
    fn pod_chain(&mut self, pod: &Pod, direction: Direction) -> Option<usize> {
        let policies = &self.cluster.policies;
        let selecting: Vec<usize> = (0..policies.len())
            .filter(|at| rules_of(&policies[*at], direction).is_some() && selects(&policies[*at], pod))
            .collect();
        if selecting.is_empty() {
            return None;
        }
        // Named ports refer to the destination: for an ingress rule, the pod itself.
        let resolved_ports = match direction {
            Direction::Ingress => resolved_ports(selecting.iter().map(|at| &policies[*at]), pod),
            Direction::Egress => Vec::new(),
        };
        let key = (direction, selecting, resolved_ports);
        if let Some(index) = self.by_restriction.get(&key) {
            return Some(*index);
        }
        let allowed = |are_new: bool| -> Vec<Allow> {
            let peer_pods = PeerPods { cluster: self.cluster, are_new };
            let selecting = key.1.iter().map(|at| &policies[*at]);
            selecting.flat_map(|policy| allows(peer_pods, policy, direction, pod)).collect()
        };
        let mut refuses = allowed(true);
        // A rule that allows all peers also allows pods that have only just started, so it refuses nothing.
        refuses.retain(|refused| refused.peers.is_some());
        let chain = Chain { direction, allows: allowed(false), refuses };
        let index = *self.indices.entry(chain.clone()).or_insert_with(|| {
            self.chains.push(chain);
            self.chains.len() - 1
        });
        self.by_restriction.insert(key, index);
        Some(index)
    }
}

/// The pods to select peers from. If `are_new` is set, these are the *newcomers*, which started so recently that
/// policies do not allow their traffic yet. Otherwise they are all other pods.
#[derive(Clone, Copy)]
struct PeerPods<'a> {
    cluster: &'a Cluster,
    are_new: bool,
}

impl<'a> PeerPods<'a> {
    fn pods(self) -> impl Iterator<Item = &'a Arc<Pod>> {
        self.cluster.pods.iter().filter(move |pod| self.cluster.newcomers.contains(&pod.address) == self.are_new)
    }
}

fn rules_of(policy: &Policy, direction: Direction) -> Option<&[Rule]> {
    match direction {
        Direction::Ingress => policy.ingress.as_deref(),
        Direction::Egress => policy.egress.as_deref(),
    }
}

fn selects(policy: &Policy, pod: &Pod) -> bool {
    policy.namespace == pod.namespace && policy.subjects.matches(&pod.labels)
}

/// Resolves the named ports in the ingress rules of these policies on this pod.
fn resolved_ports<'a>(policies: impl Iterator<Item = &'a Policy>, pod: &Pod) -> Vec<Option<u16>> {
    let ports =
        policies.flat_map(|policy| policy.ingress.iter().flatten()).flat_map(|rule| rule.ports.iter().flatten());
    let named = ports.filter_map(|port| match &port.number {
        PortNumber::Named(name) => Some(pod.port(name, port.protocol)),
        _ => None,
    });
    named.collect()
}

fn allows(peer_pods: PeerPods<'_>, policy: &Policy, direction: Direction, pod: &Pod) -> Vec<Allow> {
    let rules = rules_of(policy, direction).unwrap_or_default();
    rules.iter().flat_map(|rule| compile_rule(peer_pods, policy, rule, direction, pod)).collect()
}

/// Compiles one rule of a policy for a pod. The result is empty if the rule matches nothing, and has several entries if
/// a named port has different numbers on different peers.
fn compile_rule(peer_pods: PeerPods<'_>, policy: &Policy, rule: &Rule, direction: Direction, pod: &Pod) -> Vec<Allow> {
    let peers = rule.peers.as_ref().map(|peers| addresses(peer_pods, policy, peers));
    let allow = |peers: Option<Addresses>, ports: Option<BTreeSet<PortRange>>| Allow {
        policy: format!("{}/{}", policy.namespace, policy.name),
        peers,
        ports,
    };
    let numbered = |ports: &[Port]| PortRange::join(ports.iter().filter_map(|port| range(port, direction, pod)));
    let mut all = vec![allow(peers, rule.ports.as_deref().map(numbered))];
    if direction == Direction::Egress {
        let named = named_ports_of_peers(peer_pods, policy, rule);
        all.extend(named.into_iter().map(|(range, peers)| allow(Some(peers), Some(BTreeSet::from([range])))));
    }
    let empty = |allow: &Allow| {
        allow.peers.as_ref().is_some_and(Addresses::is_empty) || allow.ports.as_ref().is_some_and(BTreeSet::is_empty)
    };
    all.retain(|allow| !empty(allow));
    all
}

/// Returns the port numbers that a port of a rule covers. Returns `None` for a named port if the pod has no such port,
/// or if the rule is for egress, where [`named_ports_of_peers`] resolves the name.
fn range(port: &Port, direction: Direction, pod: &Pod) -> Option<PortRange> {
    let (first, last) = match (&port.number, direction) {
        (PortNumber::Any, _) => (0, u16::MAX),
        (PortNumber::Range(first, last), _) => (*first, *last),
        (PortNumber::Named(name), Direction::Ingress) => {
            let number = pod.port(name, port.protocol)?;
            (number, number)
        }
        (PortNumber::Named(_), Direction::Egress) => return None,
    };
    Some(PortRange { protocol: port.protocol, first, last })
}

/// Resolves the named ports of an egress rule on each of the rule's peers. Returns the peers' addresses, grouped by the
/// resolved port number.
fn named_ports_of_peers(peer_pods: PeerPods<'_>, policy: &Policy, rule: &Rule) -> BTreeMap<PortRange, Addresses> {
    let mut found: BTreeMap<PortRange, Addresses> = BTreeMap::new();
    for port in rule.ports.iter().flatten() {
        let PortNumber::Named(name) = &port.number else { continue };
        let selected = |pod: &&Arc<Pod>| {
            rule.peers
                .as_ref()
                .is_none_or(|peers| peers.iter().any(|peer| is_peer(peer_pods.cluster, policy, peer, pod)))
        };
        for peer in peer_pods.pods().filter(selected) {
            let Some(number) = peer.port(name, port.protocol) else { continue };
            let range = PortRange { protocol: port.protocol, first: number, last: number };
            found.entry(range).or_default().add(&std::iter::once(peer.address).collect());
        }
    }
    found
}

fn addresses(peer_pods: PeerPods<'_>, policy: &Policy, peers: &[Peer]) -> Addresses {
    let pods = peer_pods.pods().filter(|pod| {
        peers.iter().any(|peer| matches!(peer, Peer::Pods { .. }) && is_peer(peer_pods.cluster, policy, peer, pod))
    });
    let mut all: Addresses = pods.map(|pod| pod.address).collect();
    // An `ipBlock` allows even new pods at once, so it is left out of the addresses that are refused.
    for peer in peers.iter().filter(|_| !peer_pods.are_new) {
        if let Peer::Block(block) = peer {
            all.add(block);
        }
    }
    all
}

fn is_peer(cluster: &Cluster, policy: &Policy, peer: &Peer, pod: &Pod) -> bool {
    match peer {
        Peer::Block(block) => block.contains(pod.address),
        Peer::Pods { namespaces, pods } => {
            let is_in_namespace = match namespaces {
                None => pod.namespace == policy.namespace,
                Some(selector) => cluster.namespaces.get(&pod.namespace).is_some_and(|labels| selector.matches(labels)),
            };
            is_in_namespace && pods.matches(&pod.labels)
        }
    }
}
