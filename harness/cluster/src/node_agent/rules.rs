//! Translates a traffic fault into the rules that each node applies in its pods' network namespaces.
//!
//! Packets to a pod are matched as they arrive in that pod. There the sender's address is visible, even if the packets
//! were sent to a Service. Packets to any other destination are matched as they leave the sending pod. Each packet is
//! therefore matched only once.

use crate::not_yet;
use crate::poll::NotYet;
use crate::ready::node_of;
use crate::traffic::{Effect, Party, TrafficFault, identity};
use crate::view::Snapshot;
use embedded_traffic::rules;
use gauntlet_recording::node_agent::{Direction, Rule};
use k8s_openapi::api::core::v1::{Node, Pod};
use kube::ResourceExt;
use std::collections::BTreeMap;

/// A sender or receiver of the traffic that a fault affects, resolved to a current pod or an address.
enum Member {
    Pod { uid: String, node: String, addresses: Vec<String> },
    Address(String),
}

impl Member {
    fn addresses(&self) -> &[String] {
        match self {
            Self::Pod { addresses, .. } => addresses,
            Self::Address(address) => std::slice::from_ref(address),
        }
    }
}

/// The rules for each affected node.
///
/// # Errors
/// The fault is a delay, which node agents do not support, or it affects no running pod.
pub fn by_node(fault: &TrafficFault, snapshot: &Snapshot) -> Result<BTreeMap<String, Vec<Rule>>, NotYet> {
    if matches!(fault.effect, Effect::Delay { .. }) {
        return Err(not_yet!("node agents cannot delay traffic"));
    }
    let members = |parties: &[Party]| -> Vec<Member> {
        parties.iter().flat_map(|party| party_members(party, snapshot)).collect()
    };
    let from = members(&fault.from);
    let to = members(&fault.to);
    let mut rules = BTreeMap::new();
    one_way(fault, &from, &to, &mut rules);
    if fault.both_ways {
        one_way(fault, &to, &from, &mut rules);
    }
    if rules.is_empty() {
        return Err(not_yet!("none of its parties is a running pod"));
    }
    Ok(rules)
}

fn one_way(fault: &TrafficFault, from: &[Member], to: &[Member], rules: &mut BTreeMap<String, Vec<Rule>>) {
    let mut add = |pod: &Member, direction, others: &[String]| {
        let Member::Pod { uid, node, addresses } = pod else { return };
        let peers: Vec<&str> = others.iter().filter(|other| !addresses.contains(other)).map(String::as_str).collect();
        for rule in drops(fault, direction, &peers) {
            rules.entry(node.clone()).or_default().push(Rule { pod: uid.clone(), direction, rule });
        }
    };
    let senders: Vec<String> = from.iter().flat_map(Member::addresses).cloned().collect();
    for receiver in to {
        add(receiver, Direction::Input, &senders);
    }
    let non_pods = to.iter().filter(|member| matches!(member, Member::Address(_)));
    let non_pods: Vec<String> = non_pods.flat_map(Member::addresses).cloned().collect();
    for sender in from {
        add(sender, Direction::Output, &non_pods);
    }
}

/// The rules that drop packets between a pod and its peers, separately for IPv4 and IPv6.
fn drops(fault: &TrafficFault, direction: Direction, peers: &[&str]) -> Vec<String> {
    let side = match direction {
        Direction::Input => "saddr",
        Direction::Output => "daddr",
    };
    let (ipv6, ipv4): (Vec<&str>, Vec<&str>) = peers.iter().copied().partition(|peer| peer.contains(':'));
    let families = [("ip", ipv4), ("ip6", ipv6)].into_iter().filter(|(_, peers)| !peers.is_empty());
    let addresses = families.map(|(family, peers)| format!("{family} {side} {{ {} }}", peers.join(", ")));
    addresses.flat_map(|addresses| rules::drops(fault, &addresses)).collect()
}

fn party_members(party: &Party, snapshot: &Snapshot) -> Vec<Member> {
    match party {
        Party::Pod { .. } | Party::Workload { .. } => {
            let named = |pod: &&Pod| party.names(&identity(pod));
            snapshot.pods.iter().map(AsRef::as_ref).filter(named).filter_map(member).collect()
        }
        Party::Node { name: node } => {
            let is_on_node = |pod: &&Pod| node_of(pod) == Some(node);
            let pods = snapshot.pods.iter().map(AsRef::as_ref).filter(is_on_node).filter_map(member);
            let named = snapshot.nodes.iter().filter(|found| found.name_any() == *node);
            pods.chain(named.flat_map(|node| addresses_of(node)).map(Member::Address)).collect()
        }
        Party::Address { address } => vec![Member::Address(address.clone())],
    }
}

/// Converts a pod to a [`Member`], if the pod is running and has its own network namespace.
fn member(pod: &Pod) -> Option<Member> {
    let spec = pod.spec.as_ref()?;
    let status = pod.status.as_ref()?;
    if spec.host_network == Some(true) || status.phase.as_deref() != Some("Running") {
        return None;
    }
    let addresses: Vec<String> = status.pod_ips.iter().flatten().map(|address| address.ip.clone()).collect();
    let addresses = if addresses.is_empty() { vec![status.pod_ip.clone()?] } else { addresses };
    Some(Member::Pod { uid: pod.uid()?, node: spec.node_name.clone()?, addresses })
}

fn addresses_of(node: &Node) -> Vec<String> {
    let addresses = node.status.iter().flat_map(|status| status.addresses.iter().flatten());
    addresses.filter(|address| address.type_ == "InternalIP").map(|address| address.address.clone()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use std::sync::Arc;

    fn snapshot() -> Snapshot {
        let pod = |name: &str, node: &str, ip: &str, host: bool| -> Arc<Pod> {
            let pod = json!({
                "metadata": {"namespace": "ns", "name": name, "uid": format!("uid-{name}")},
                "spec": {"nodeName": node, "hostNetwork": host, "containers": []},
                "status": {"phase": "Running", "podIP": ip},
            });
            Arc::new(serde_json::from_value(pod).unwrap())
        };
        let node = json!({
            "metadata": {"name": "n2"},
            "status": {
                "addresses": [{"type": "InternalIP", "address": "192.0.2.2"}, {"type": "Hostname", "address": "n2"}],
            },
        });
        Snapshot {
            pods: vec![
                pod("a", "n1", "10.0.0.1", false),
                pod("b", "n2", "10.0.0.2", false),
                pod("h", "n2", "192.0.2.2", true),
            ],
            nodes: vec![Arc::new(serde_json::from_value(node).unwrap())],
            ..Snapshot::default()
        }
    }

    /// Describes each rule of a fault by its node, pod, direction and match expression.
    fn texts(fault: &TrafficFault) -> Vec<String> {
        let rules = by_node(fault, &snapshot()).unwrap();
        let text = |node: &str, rule: &Rule| {
            let matched = rule.rule.split(" counter").next().unwrap_or_default();
            format!("{node} {} {:?} {matched}", rule.pod, rule.direction)
        };
        rules.iter().flat_map(|(node, rules)| rules.iter().map(move |rule| text(node, rule))).collect()
    }

    fn partition(from: Party, to: Party) -> TrafficFault {
        TrafficFault { from: vec![from], to: vec![to], both_ways: false, ports: vec![], effect: Effect::Partition }
    }

    #[test]
    fn packets_match_on_ingress_for_pods_and_otherwise_on_egress() {
        let a = Party::pod("ns", "a");
        let b = Party::pod("ns", "b");
        let there = "n2 uid-b Input ip saddr { 10.0.0.1 }";
        assert_eq!(texts(&partition(a.clone(), b.clone())), [there]);
        let both = TrafficFault { both_ways: true, ..partition(a.clone(), b) };
        assert_eq!(texts(&both), ["n1 uid-a Input ip saddr { 10.0.0.2 }", there]);
        let outside = partition(a.clone(), Party::address("198.51.100.0/24"));
        assert_eq!(texts(&outside), ["n1 uid-a Output ip daddr { 198.51.100.0/24 }"]);
        let node = partition(a, Party::node("n2"));
        assert_eq!(texts(&node), ["n1 uid-a Output ip daddr { 192.0.2.2 }", there]);
    }

    #[test]
    fn port_faults_match_source_and_destination_ports() {
        let a = Party::pod("ns", "a");
        let b = Party::pod("ns", "b");
        let fault = TrafficFault { both_ways: true, ports: vec![80], ..partition(a, b) };
        let expected = [
            "n1 uid-a Input ip saddr { 10.0.0.2 } meta l4proto { tcp, udp, sctp } th dport { 80 }",
            "n1 uid-a Input ip saddr { 10.0.0.2 } meta l4proto { tcp, udp, sctp } th sport { 80 }",
            "n2 uid-b Input ip saddr { 10.0.0.1 } meta l4proto { tcp, udp, sctp } th dport { 80 }",
            "n2 uid-b Input ip saddr { 10.0.0.1 } meta l4proto { tcp, udp, sctp } th sport { 80 }",
        ];
        assert_eq!(texts(&fault), expected);
    }

    #[test]
    fn peers_of_both_address_families_have_rules_of_their_own() {
        let fault = partition(Party::pod("ns", "a"), Party::pod("ns", "b"));
        let dropped = "counter name seen counter name dropped drop";
        let rules = drops(&fault, Direction::Output, &["10.0.0.1", "fd00::1"]);
        assert_eq!(rules, [format!("ip daddr {{ 10.0.0.1 }} {dropped}"), format!("ip6 daddr {{ fd00::1 }} {dropped}")]);
        assert!(drops(&fault, Direction::Input, &[]).is_empty());
    }

    #[test]
    fn faults_that_cannot_be_applied_are_rejected() {
        let gone = partition(Party::pod("ns", "gone"), Party::pod("ns", "gone"));
        assert!(by_node(&gone, &snapshot()).unwrap_err().0.contains("none of its parties"));
        let delay = Effect::Delay { ms: 5 };
        let late = TrafficFault { effect: delay, ..partition(Party::pod("ns", "a"), Party::pod("ns", "b")) };
        assert!(by_node(&late, &snapshot()).unwrap_err().0.contains("cannot delay"));
    }
}
