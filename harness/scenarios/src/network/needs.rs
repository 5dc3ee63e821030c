//! Finds the connections that a deployment needs: the calls between its workloads, the connections between the members
//! of its stores, and DNS. Does no I/O.

use super::stores::Servers;
use gauntlet_manifests::stores::is_store;
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifests, is_tcp, list};
use gauntlet_model::connections::effect::{ConnectionEnd, Effect};
use gauntlet_model::connections::policies::{End, Policies};
use gauntlet_model::connections::{Edge, Graph, Peer};
use gauntlet_model::contract::network::Protocol;
use std::fmt;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Callee {
    Workload(String),
    Dns,
    ApiServer,
    /// A destination that no probe reaches, such as a host outside the cluster or a UDP port.
    Other(String),
}

/// How to report a needed connection whose probes the policies deny.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum IfDenied {
    /// Report nothing. According to the connection graph, nothing blocks the real call. So the denied probe must differ
    /// from that call, for example in its protocol or its pod's labels.
    Nothing,
    /// Warn, since the program may work without the connection.
    Warning,
    Failure,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Need {
    /// The name of the calling workload.
    pub from: String,
    pub to: Callee,
    /// `None` if the called address has no port.
    pub port: Option<u16>,
    pub why: String,
    pub if_denied: IfDenied,
}

impl fmt::Display for Need {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let to = match &self.to {
            Callee::Workload(name) | Callee::Other(name) => name.as_str(),
            Callee::Dns => "DNS",
            Callee::ApiServer => "the API server",
        };
        write!(f, "{} → {to}{}", self.from, self.port.map(|port| format!(" {port}")).unwrap_or_default())
    }
}

pub fn find(graph: &Graph, stores: &[Servers], manifests: &Manifests<'_>) -> Vec<Need> {
    let policies = Policies::from_objects(manifests.all.iter().map(|manifest| &manifest.object));
    let mut needs: Vec<Need> = stores.iter().flat_map(peer_port_needs).collect();
    for caller in &manifests.workloads {
        let peer = Peer::from_manifest(caller.manifest);
        let edges: Vec<&Edge> = graph.edges().iter().filter(|edge| edge.from == peer).collect();
        needs.extend(edges.iter().filter(|edge| edge.to != Peer::dns()).map(|edge| call_need(edge, manifests)));
        needs.extend(dns_need(caller, &edges, manifests, &policies));
    }
    needs
}

fn peer_port_needs(servers: &Servers) -> Vec<Need> {
    let need = |from: &String, port: &u16| Need {
        from: from.clone(),
        to: Callee::Workload(servers.workload.clone()),
        port: Some(*port),
        why: format!("a peer port of the store {}", servers.store),
        if_denied: IfDenied::Failure,
    };
    servers.peers.iter().flat_map(|from| servers.peer_ports.iter().map(move |port| need(from, port))).collect()
}

fn callee<'m, 'a>(edge: &Edge, manifests: &'m Manifests<'a>) -> Option<&'m Workload<'a>> {
    manifests.workloads.iter().find(|workload| Peer::from_manifest(workload.manifest) == edge.to)
}

fn is_only_udp(workload: &Workload<'_>, port: u16) -> bool {
    let ports = workload.all_containers().flat_map(|container| list(container, "ports"));
    let mut with_that_number = ports.filter(|container_port| container_port["containerPort"] == port).peekable();
    with_that_number.peek().is_some() && !with_that_number.any(is_tcp)
}

fn call_need(edge: &Edge, manifests: &Manifests<'_>) -> Need {
    let to = match callee(edge, manifests) {
        Some(callee) if !edge.port.is_some_and(|port| is_only_udp(callee, port)) => {
            Callee::Workload(callee.name.to_owned())
        }
        _ if edge.to == Peer::api_server() => Callee::ApiServer,
        _ => Callee::Other(edge.to.name.clone()),
    };
    let why = match (&edge.setting, edge.is_observed) {
        (_, true) => "its pods have tried this call".to_owned(),
        (Some(setting), false) => format!("the address is in its {setting}"),
        (None, false) => "its ServiceAccount has roles".to_owned(),
    };
    // An observed call counts as certain only if a setting names its address, or the callee declares the port.
    // Otherwise the call may have been meant for an earlier pod that had the same IP address.
    let serves = |workload| manifests.ports(workload).iter().any(|(_, port)| Some(*port) == edge.port);
    let is_certain = edge.is_observed && (edge.setting.is_some() || callee(edge, manifests).is_some_and(serves));
    let if_denied = match (edge.obstacles.is_empty(), is_certain) {
        (true, _) => IfDenied::Nothing,
        (false, false) => IfDenied::Warning,
        (false, true) => IfDenied::Failure,
    };
    Need { from: edge.from.name.clone(), to, port: edge.port, why, if_denied }
}

/// The caller's need for DNS. A blocked lookup alone is not a failure: many servers look up names that they can do
/// without.
fn dns_need(caller: &Workload<'_>, edges: &[&Edge], manifests: &Manifests<'_>, policies: &Policies) -> Option<Need> {
    if edges.is_empty() || ["None", "Default"].iter().any(|policy| caller.spec()["dnsPolicy"] == *policy) {
        return None;
    }
    let is_blocked = edges.iter().any(|edge| edge.to == Peer::dns() && !edge.obstacles.is_empty());
    let reason = why_dns_is_needed(caller, edges, manifests, policies);
    let if_denied = match (is_blocked, &reason) {
        (false, _) => IfDenied::Nothing,
        (true, None) => IfDenied::Warning,
        (true, Some(_)) => IfDenied::Failure,
    };
    let why = reason.unwrap_or_else(|| "it may have to resolve names".to_owned());
    Some(Need { from: caller.name.to_owned(), to: Callee::Dns, port: None, why, if_denied })
}

/// Looks for evidence that `caller` needs DNS, and describes the evidence. The evidence is a call that `caller` was
/// meant to make but never made. A call counts if two of these three signs apply: its host name is in the caller's
/// settings, an egress rule allows the call, and the caller's pods have tried DNS lookups.
fn why_dns_is_needed(
    caller: &Workload<'_>,
    edges: &[&Edge],
    manifests: &Manifests<'_>,
    policies: &Policies,
) -> Option<String> {
    let from = End::from_workload(caller);
    let has_rule = |to: &Workload<'_>, port: u16| {
        let effects = policies.explain(&from, &End::from_workload(to), port, Protocol::Tcp);
        effects.iter().any(|effect| effect.end == ConnectionEnd::Source && effect.effect == Effect::Allowed)
    };
    let (lookups, calls): (Vec<&Edge>, Vec<&Edge>) = edges.iter().partition(|edge| edge.to == Peer::dns());
    // DNS lookups prove nothing if the caller is a store, since stores look up names even if they do not need them.
    // Lookups also prove nothing if the caller has made a call, since it evidently found the address.
    let has_looked_up = lookups.iter().any(|edge| edge.is_observed)
        && !calls.iter().any(|edge| edge.is_observed)
        && !caller.containers().any(is_store);
    let is_intended_call = |edge: &&&Edge| {
        let Some(to) = callee(edge, manifests).filter(|_| !edge.is_observed) else { return false };
        let is_allowed = edge.obstacles.is_empty() && edge.port.is_some_and(|port| has_rule(to, port));
        is_allowed || (has_looked_up && edge.to != edge.from)
    };
    if let Some(setting) = calls.iter().filter(is_intended_call).find_map(|edge| edge.setting.as_ref()) {
        return Some(format!("it must resolve the name in its {setting}"));
    }
    if !has_looked_up {
        return None;
    }
    // A rule that allows all ports is no evidence of a particular call.
    let is_destination =
        |to: &&Workload<'_>| !has_rule(to, 1) && manifests.ports(to).iter().any(|(_, port)| has_rule(to, *port));
    let destination =
        manifests.workloads.iter().filter(|workload| workload.name != caller.name).find(is_destination)?;
    Some(format!("its pods have tried lookups, and never the call to {} that an egress rule allows", destination.name))
}

#[cfg(test)]
mod tests {
    use super::IfDenied::{Failure, Nothing, Warning};
    use super::*;
    use gauntlet_manifests::{Manifest, yaml};
    use gauntlet_model::connections::declared;

    const SHOP: &str = "
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec: {template: {metadata: {labels: {app: web}}, spec: {containers: [{name: c, args: ['ADDRESS']}]}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: cart}
spec: {template: {metadata: {labels: {app: cart}}, spec: {containers: [{name: c}]}}}
---
{apiVersion: v1, kind: Service, metadata: {name: cart}, spec: {selector: {app: cart}, ports: [{port: 80}]}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: web}
spec: {podSelector: {matchLabels: {app: web}}, policyTypes: [Egress], egress: [RULES]}
";

    /// The needs of the shop, if the calls that `is_observed` accepts were seen.
    fn needs(address: &str, rules: &str, is_observed: impl Fn(&Edge) -> bool) -> Vec<IfDenied> {
        let text = SHOP.replace("ADDRESS", address).replace("RULES", rules);
        let all = Manifest::rendered(&yaml::parse_all("shop.yaml", &text).unwrap());
        let manifests = Manifests::new(&all);
        let tried = |edge: &Edge| Edge { is_observed: is_observed(edge), ..edge.clone() };
        let mut graph = Graph::default();
        graph.add(declared::graph(&manifests).edges().iter().map(tried));
        find(&graph, &[], &manifests).iter().map(|need| need.if_denied).collect()
    }

    #[test]
    fn a_dropped_lookup_fails_if_a_setting_or_a_rule_shows_what_it_was_for() {
        for (address, rules, expected) in [
            ("cart:80", "", Failure),
            ("none", "{ports: [{port: 80}]}", Failure),
            ("none", "{to: [{podSelector: {}}]}", Warning),
        ] {
            assert_eq!(needs(address, rules, |edge| edge.to == Peer::dns()).pop(), Some(expected), "{address} {rules}");
        }
    }

    #[test]
    fn only_a_call_that_was_tried_and_a_lookup_that_is_needed_can_fail() {
        let dns = "{ports: [{port: 53, protocol: UDP}]}";
        let cart = "{ports: [{port: 80}]}";
        for (address, rules, is_observed, call_and_dns) in [
            ("none", "", false, &[][..]),
            ("cart:80", "", false, &[Warning, Warning]),
            ("cart:80", dns, false, &[Warning, Nothing]),
            ("cart:80", dns, true, &[Failure, Nothing]),
            ("cart:80", cart, false, &[Nothing, Failure]),
            ("cart:80", cart, true, &[Nothing, Warning]),
        ] {
            assert_eq!(needs(address, rules, |_| is_observed), call_and_dns, "{address} {rules} {is_observed}");
        }
    }
}
