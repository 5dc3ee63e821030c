//! Proposes the contract's network table from the NetworkPolicies. A table that is derived from the policies cannot
//! test those same policies, so a row affects the verdict only after a person has checked it against the documentation.

mod parties;
mod peers;

use super::row::{Draft, Row, flow, one_line, section};
use crate::contract::network::Peer;
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, Manifests, list};
use parties::{METADATA, Party, is_dns, named};
use peers::{Peers, labels};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

/// The network table proposed from the policies.
#[derive(Default)]
pub struct Proposed {
    restricted_ingress: BTreeSet<String>,
    restricted_egress: BTreeSet<String>,
    /// The sources and destinations of traffic that policies name, but that are not in the manifests.
    peers: Peers,
    ingress: Vec<Row>,
    egress: Vec<Row>,
    /// Rows for rules that Gauntlet could not translate. Traffic that these rows cover is not expected to be denied.
    open: Vec<Row>,
    /// The parts of policies that got no row, as pairs of the policy and a description of the part.
    not_understood: Vec<(String, String)>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Direction {
    Ingress,
    Egress,
}

const METADATA_QUESTION: &str =
    "The ipBlock excludes private addresses but not 169.254.0.0/16. Is access to the cloud metadata service intended?";

pub fn propose(manifests: &Manifests<'_>) -> Proposed {
    let names = manifests.workloads.iter().map(|workload| workload.name);
    let mut proposed = Proposed { peers: Peers::beside(names), ..Proposed::default() };
    for policy in manifests.by_kind("NetworkPolicy") {
        proposed.policy(manifests, policy);
    }
    proposed
}

/// Peer entries for the pods that NetworkPolicies select as peers, but that are not in the manifests.
pub fn network_peers(manifests: &Manifests<'_>) -> Vec<Peer> {
    propose(manifests).peers.entries()
}

/// The port numbers and protocols of a rule. If `numbers` is empty, the rule covers all ports.
#[derive(Default, PartialEq, Eq, PartialOrd, Ord)]
struct Ports {
    numbers: BTreeSet<u16>,
    protocols: BTreeSet<&'static str>,
}

/// A rule's ports for one destination.
#[derive(Default)]
struct RulePorts {
    /// The protocols that the rule allows on each port number.
    protocols: BTreeMap<u16, BTreeSet<&'static str>>,
    /// Descriptions of the ports that cannot be written as a list of numbers, such as port ranges.
    unclear: Vec<String>,
}

impl RulePorts {
    /// Groups the port numbers by their protocols, because a row allows each of its protocols on each of its ports.
    fn grouped(&self) -> Vec<Ports> {
        if self.protocols.is_empty() && self.unclear.is_empty() {
            return vec![Ports::default()];
        }
        let mut groups: BTreeMap<&BTreeSet<&'static str>, BTreeSet<u16>> = BTreeMap::new();
        for (number, protocols) in &self.protocols {
            groups.entry(protocols).or_default().insert(*number);
        }
        groups.into_iter().map(|(protocols, numbers)| Ports { numbers, protocols: protocols.clone() }).collect()
    }
}

/// A rule of a policy and the workloads that it applies to.
#[derive(Clone, Copy)]
struct Rule<'r, 'm, 'a> {
    policy: &'r Manifest,
    rule: &'r Value,
    selected: &'r [&'m Workload<'a>],
    /// The peer that represents every pod of the namespace, if the policy selects all of them.
    all_pods: Option<&'r str>,
    direction: Direction,
}

impl Proposed {
    pub fn restricts(&self) -> bool {
        !self.restricted_ingress.is_empty() || !self.restricted_egress.is_empty()
    }

    fn policy(&mut self, manifests: &Manifests<'_>, policy: &Manifest) {
        let spec = &policy.object["spec"];
        let selected: Vec<&Workload<'_>> = manifests.selected(policy.namespace(), &spec["podSelector"]).collect();
        if selected.is_empty() {
            self.not_understood.push((policy.origin(), "it selects no workload of the manifests".to_owned()));
            return;
        }
        let selector = &spec["podSelector"];
        let is_for_all = labels(selector).is_null() && list(selector, "matchExpressions").next().is_none();
        let all_pods = is_for_all.then(|| self.peers.name(policy, policy.namespace(), Value::Null));
        let all_pods = all_pods.as_deref();
        let has_policy_type = |kind: &str| list(spec, "policyTypes").any(|known| known == kind);
        let has_no_types = spec["policyTypes"].is_null();
        for (direction, applies, rules, peers) in [
            (Direction::Ingress, has_no_types || has_policy_type("Ingress"), "ingress", "from"),
            (
                Direction::Egress,
                has_policy_type("Egress") || (has_no_types && !spec["egress"].is_null()),
                "egress",
                "to",
            ),
        ] {
            if !applies {
                continue;
            }
            let restricted = match direction {
                Direction::Ingress => &mut self.restricted_ingress,
                Direction::Egress => &mut self.restricted_egress,
            };
            restricted.extend(selected.iter().map(|workload| workload.name).chain(all_pods).map(str::to_owned));
            for rule in list(spec, rules) {
                let rule = Rule { policy, rule, selected: &selected, all_pods, direction };
                self.rule(manifests, rule, &rule.rule[peers]);
            }
        }
    }

    fn rule<'a>(&mut self, manifests: &Manifests<'a>, rule: Rule<'_, '_, 'a>, peers: &Value) {
        let (parties, unclear) = self.parties(manifests, rule.policy, peers, is_dns(rule.rule));
        if !parties.is_empty() {
            self.rows(manifests, rule, parties, None);
        }
        if !unclear.is_empty() {
            self.rows(manifests, rule, vec![named("anywhere")], Some(&unclear.join(", ")));
        }
    }

    /// Adds the rows of a rule for these parties. A port name may mean a different number at each destination, so
    /// destinations may need separate rows. `unclear` is the part of the rule that was not understood, if any.
    fn rows<'a>(
        &mut self,
        manifests: &Manifests<'a>,
        rule: Rule<'_, '_, 'a>,
        parties: Vec<Party<'_, 'a>>,
        unclear: Option<&str>,
    ) {
        let selected_parties = || {
            let workloads = rule.selected.iter().map(|workload| Party::Workload(workload));
            workloads.chain(rule.all_pods.map(named))
        };
        let (from, to): (Vec<Party<'_, 'a>>, Vec<Party<'_, 'a>>) = match rule.direction {
            Direction::Ingress => (parties, selected_parties().collect()),
            Direction::Egress => (selected_parties().collect(), parties),
        };
        let from: Vec<String> = from.iter().map(Party::name).collect();
        let mut by_ports: BTreeMap<Ports, Vec<String>> = BTreeMap::new();
        for party in &to {
            let Some(rule_ports) = self.rule_ports(manifests, rule, party) else { continue };
            if !rule_ports.unclear.is_empty() {
                let why = rule_ports.unclear.join(", ");
                let all_ports = Ports::default();
                self.row(rule, (&from, &[party.name()]), &all_ports, Some(&why));
            }
            for ports in rule_ports.grouped() {
                by_ports.entry(ports).or_default().push(party.name());
            }
        }
        for (ports, to) in by_ports {
            // The metadata service gets its own row: access is seldom intended, so it is confirmed or deleted
            // separately.
            let (metadata, others): (Vec<String>, Vec<String>) = to.into_iter().partition(|party| party == METADATA);
            for to in [others, metadata].iter().filter(|to| !to.is_empty()) {
                self.row(rule, (&from, to), &ports, unclear);
            }
        }
    }

    fn row(
        &mut self,
        rule: Rule<'_, '_, '_>,
        (from, to): (&[String], &[String]),
        ports: &Ports,
        unclear: Option<&str>,
    ) {
        let name = rule.policy.name();
        let protocols = match ports.numbers.is_empty() {
            true => json!(["tcp", "udp"]),
            false if ports.protocols.contains("udp") => json!(ports.protocols),
            false => Value::Null,
        };
        let reference = unclear.map(|what| format!("not understood, so left open: {what} of NetworkPolicy {name}"));
        let row = Row::new(rule.policy.origin())
            .with_question((to == [METADATA]).then_some(METADATA_QUESTION))
            .with("from", json!(from))
            .with("to", json!(to))
            .with("ports", if ports.numbers.is_empty() { Value::Null } else { json!(ports.numbers) })
            .with("protocols", protocols)
            .with("reference", reference)
            .with("unconfirmed", true);
        match (unclear, rule.direction) {
            (Some(_), _) => &mut self.open,
            (None, Direction::Ingress) => &mut self.ingress,
            (None, Direction::Egress) => &mut self.egress,
        }
        .push(row);
    }

    /// A rule's ports for one destination; `None` if the destination has none of them.
    fn rule_ports(
        &mut self,
        manifests: &Manifests<'_>,
        rule: Rule<'_, '_, '_>,
        to: &Party<'_, '_>,
    ) -> Option<RulePorts> {
        let mut rule_ports = RulePorts::default();
        let listed_ports: Vec<&Value> = list(rule.rule, "ports").collect();
        for port in &listed_ports {
            let parties::MatchedPorts { numbers, is_complete: is_clear } = to.ports(manifests, port);
            let what = || format!("port {} of {}", flow(port), to.name());
            if !numbers.is_empty() {
                let protocol = if port["protocol"] == "UDP" { "udp" } else { "tcp" };
                for number in numbers {
                    rule_ports.protocols.entry(number).or_default().insert(protocol);
                }
            } else if is_clear {
                let note = (rule.policy.origin(), what());
                self.not_understood.extend((!self.not_understood.contains(&note)).then_some(note));
            }
            if !is_clear {
                rule_ports.unclear.push(what());
            }
        }
        let has_any_port =
            listed_ports.is_empty() || !rule_ports.protocols.is_empty() || !rule_ports.unclear.is_empty();
        has_any_port.then_some(rule_ports)
    }

    /// Writes the network table, for a person to confirm row by row.
    pub fn write(&self, text: &mut Draft) {
        if !self.restricts() {
            return;
        }
        text.push_str("\n");
        for line in COMMENT.lines() {
            let _ = writeln!(text, "# {line}");
        }
        for (policy, what) in &self.not_understood {
            let policy = one_line(policy);
            let what = one_line(what);
            text.leave_out(&policy, format!("add a row if needed: {what}"));
            let _ = writeln!(text, "# Not understood, so add a row if needed: {policy}: {what}");
        }
        text.push_str("network:\n  promise: network\n  unconfirmed: true\n");
        let lists = [("restrictedIngress", &self.restricted_ingress), ("restrictedEgress", &self.restricted_egress)];
        for (key, list) in lists.into_iter().filter(|(_, list)| !list.is_empty()) {
            let _ = writeln!(text, "  {key}: {}", flow(&json!(list)));
        }
        section(text, "  ", "peers", "", &self.peers.rows());
        section(text, "  ", "ingress", "", &self.ingress);
        section(text, "  ", "egress", "", &self.egress);
        if !self.open.is_empty() {
            text.leave_out(
                "rules of NetworkPolicies",
                "they are not understood, so they are listed under `open` and deny nothing",
            );
        }
        section(text, "  ", "open", OPEN, &self.open);
    }
}

const COMMENT: &str = "\
Derived from the policies: check each row against your documentation. Once table and promise are confirmed, traffic that
no row covers is denied, and traffic that an unconfirmed row covers is left open.";
const OPEN: &str = "\
Not understood: nothing that they cover is denied while they are unconfirmed. Replace them with your own rows.";
