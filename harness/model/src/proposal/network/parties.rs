//! Resolves the peers and ports of a policy's rules.

use super::super::row::flow;
use super::{Proposed, peers};
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, Manifests, dns, list};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

pub const METADATA: &str = "metadata";
/// The address prefix of the cloud metadata service. These addresses are link-local and not private, so an `ipBlock`
/// that excludes only private ranges still allows access to the service.
const METADATA_ADDRESSES: &str = "169.254.";

/// A source or destination of traffic in the network table: a workload of the manifests, or a peer with a name. One
/// peer of a NetworkPolicy rule resolves to any number of parties.
pub enum Party<'m, 'a> {
    Workload(&'m Workload<'a>),
    Named(String),
}

impl Party<'_, '_> {
    pub fn name(&self) -> String {
        match self {
            Self::Workload(workload) => workload.name.to_owned(),
            Self::Named(name) => name.clone(),
        }
    }

    /// The party's ports that match a rule's port. None match an SCTP port, because Gauntlet probes only TCP and UDP.
    pub fn ports(&self, manifests: &Manifests<'_>, port: &Value) -> MatchedPorts {
        if port["protocol"] == "SCTP" {
            return MatchedPorts { numbers: BTreeSet::new(), is_complete: true };
        }
        let first = port["port"].as_u64().and_then(|number| u16::try_from(number).ok());
        let last = port["endPort"].as_u64().and_then(|number| u16::try_from(number).ok());
        let Self::Workload(workload) = self else {
            let number = first.filter(|_| last.is_none());
            return MatchedPorts { numbers: number.into_iter().collect(), is_complete: number.is_some() };
        };
        let is_matched = |number: &u16| match last {
            None => workload.port(&port["port"]) == Some(*number),
            Some(last) => first.is_some_and(|first| (first..=last).contains(number)),
        };
        let known = manifests.ports(workload).into_iter().map(|(_, number)| number);
        MatchedPorts { numbers: known.filter(is_matched).collect(), is_complete: last.is_none() }
    }
}

/// The ports of a party that match a rule's port.
pub struct MatchedPorts {
    pub numbers: BTreeSet<u16>,
    /// Whether `numbers` covers the rule's port completely.
    pub is_complete: bool,
}

impl Proposed {
    /// Resolves a rule's peers, and also returns those that are not understood. An empty list means all peers.
    pub(super) fn parties<'m, 'a>(
        &mut self,
        manifests: &'m Manifests<'a>,
        policy: &Manifest,
        peers: &Value,
        is_dns: bool,
    ) -> (Vec<Party<'m, 'a>>, Vec<String>) {
        let Some(peers) = peers.as_array().filter(|peers| !peers.is_empty()) else {
            return (vec![named("anywhere")], vec![]);
        };
        let mut parties: BTreeMap<String, Party<'m, 'a>> = BTreeMap::new();
        let mut unclear = Vec::new();
        for peer in peers {
            match self.party(manifests, policy, peer, is_dns) {
                Some(found) => parties.extend(found.into_iter().map(|party| (party.name(), party))),
                None => unclear.push(format!("peer {}", flow(peer))),
            }
        }
        (parties.into_values().collect(), unclear)
    }

    /// The parties that one peer of a rule stands for; `None` if the peer is not understood.
    fn party<'m, 'a>(
        &mut self,
        manifests: &'m Manifests<'a>,
        policy: &Manifest,
        peer: &Value,
        is_dns: bool,
    ) -> Option<Vec<Party<'m, 'a>>> {
        if let Some(block) = peer["ipBlock"]["cidr"].as_str() {
            return addresses(block, &peer["ipBlock"]["except"]);
        }
        let pod_selector = &peer["podSelector"];
        let namespace_selector = &peer["namespaceSelector"];
        if !namespace_selector.is_null() && is_dns {
            return Some(vec![named("dns")]);
        }
        let is_every_namespace = namespace_selector.as_object().is_some_and(serde_json::Map::is_empty);
        if is_every_namespace && pod_selector.is_null() {
            return Some(vec![named("anywhere")]);
        }
        let namespace =
            if namespace_selector.is_null() { policy.namespace() } else { namespace_meant(namespace_selector)? };
        let labels = peers::labels(pod_selector);
        let has_expressions = list(pod_selector, "matchExpressions").next().is_some();
        let found: Vec<Party<'m, 'a>> = manifests.selected(namespace, pod_selector).map(Party::Workload).collect();
        if found.is_empty() && has_expressions {
            return None;
        }
        // A whole namespace may have more pods than its known workloads.
        let unknown_pods = (found.is_empty() || (labels.is_null() && !has_expressions))
            .then(|| Party::Named(self.peers.name(policy, namespace, labels)));
        Some(found.into_iter().chain(unknown_pods).collect())
    }
}

pub fn named<'m, 'a>(name: &str) -> Party<'m, 'a> {
    Party::Named(name.to_owned())
}

/// Whether a rule covers only DNS.
pub fn is_dns(rule: &Value) -> bool {
    let mut ports = list(rule, "ports").peekable();
    ports.peek().is_some() && ports.all(|port| port["port"] == 53)
}

/// The external hosts of an IP block, if it covers all addresses or all except private ones.
fn addresses<'m, 'a>(block: &str, except: &Value) -> Option<Vec<Party<'m, 'a>>> {
    if block != "0.0.0.0/0" && block != "::/0" {
        return None;
    }
    let Some(except) = except.as_array().filter(|except| !except.is_empty()) else {
        return Some(vec![named("anywhere")]);
    };
    let excludes_metadata = except.iter().filter_map(Value::as_str).any(|block| block.starts_with(METADATA_ADDRESSES));
    let parties = if excludes_metadata { vec!["outside"] } else { vec!["outside", METADATA] };
    Some(parties.into_iter().map(named).collect())
}

/// The namespace that a selector names, by `kubernetes.io/metadata.name` or the conventional `name` label.
fn namespace_meant(selector: &Value) -> Option<&str> {
    let labels = &selector["matchLabels"];
    let name = ["kubernetes.io/metadata.name", "name"].iter().find_map(|key| labels[*key].as_str());
    name.filter(|name| dns::is_label(name))
}
