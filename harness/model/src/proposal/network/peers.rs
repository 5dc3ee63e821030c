//! Gives names to the pods outside the deployment that policies refer to. The names are valid both in a contract and as
//! names of Gauntlet's pods.

use super::super::row::Row;
use crate::contract::network::{self, BUILTIN_PEERS};
use gauntlet_manifests::yaml::Located;
use gauntlet_manifests::{Manifest, dns};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// The peers that policies refer to, each with a unique name.
#[derive(Default)]
pub struct Peers {
    taken_names: BTreeSet<String>,
    known: Vec<Peer>,
}

struct Peer {
    name: String,
    namespace: String,
    /// Null for all pods of the namespace.
    labels: Value,
    from: String,
}

/// Longer names are truncated to leave room for a numeric suffix.
const MAX_NAME_LENGTH: usize = 58;

impl Peers {
    /// An empty set whose names will not collide with these workloads.
    pub fn beside<'n>(workloads: impl Iterator<Item = &'n str>) -> Self {
        Self { taken_names: workloads.chain(BUILTIN_PEERS).map(str::to_owned).collect(), known: vec![] }
    }

    /// The name of pods with these labels in a namespace.
    pub fn name(&mut self, policy: &Manifest, namespace: &str, labels: Value) -> String {
        let same = self.known.iter().find(|peer| peer.namespace == namespace && peer.labels == labels);
        if let Some(same) = same {
            return same.name.clone();
        }
        let label = labels.as_object().and_then(|labels| labels.values().next()).and_then(Value::as_str);
        let wanted = label.map_or_else(|| format!("pods-of-{namespace}"), |label| format!("{namespace}-{label}"));
        let name = self.unused_name(&wanted);
        self.taken_names.insert(name.clone());
        let namespace = namespace.to_owned();
        let from = policy.origin();
        self.known.push(Peer { name: name.clone(), namespace, labels, from });
        name
    }

    /// The wanted name as a DNS label, with a numeric suffix if it is taken.
    fn unused_name(&self, wanted: &str) -> String {
        let wanted = dns::label_of(wanted).unwrap_or_else(|| "peer".to_owned());
        let short = wanted.get(..MAX_NAME_LENGTH).unwrap_or(&wanted).trim_end_matches('-');
        let mut name = wanted.clone();
        for number in 2.. {
            if !self.taken_names.contains(&name) {
                break;
            }
            name = format!("{short}-{number}");
        }
        name
    }

    pub fn entries(&self) -> Vec<network::Peer> {
        let entry = |peer: &Peer| network::Peer {
            name: Located::nowhere(peer.name.clone()),
            namespace: peer.namespace.clone(),
            labels: gauntlet_manifests::labels(&peer.labels),
            unconfirmed: true,
        };
        self.known.iter().map(entry).collect()
    }

    pub fn rows(&self) -> Vec<Row> {
        let row = |peer: &Peer| {
            Row::new(peer.from.clone())
                .with("name", peer.name.clone())
                .with("namespace", peer.namespace.clone())
                .with("labels", peer.labels.clone())
                .with("unconfirmed", true)
        };
        self.known.iter().map(row).collect()
    }
}

/// A selector's `matchLabels`; null if it has none.
pub fn labels(selector: &Value) -> Value {
    selector["matchLabels"].as_object().filter(|labels| !labels.is_empty()).map_or(Value::Null, |labels| json!(labels))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn peer_names_are_unique_dns_labels() {
        let policy = Manifest { object: json!({"kind": "NetworkPolicy"}), file: "f".to_owned() };
        let mut peers = Peers::beside(["ext-web"].into_iter());
        let long = "x".repeat(70);
        for (labels, name) in [
            (json!({"app": "My_App.v1"}), "ext-my-app-v1".to_owned()),
            (json!({"app": "my-app-v1"}), "ext-my-app-v1-2".to_owned()),
            (json!({"app": "My_App.v1"}), "ext-my-app-v1".to_owned()),
            (json!({"app": "web"}), "ext-web-2".to_owned()),
            (json!({"app": "web", "tier": "a"}), "ext-web-3".to_owned()),
            (Value::Null, "pods-of-ext".to_owned()),
            (json!({"app": long}), format!("ext-{}", "x".repeat(59))),
            (json!({"name": long}), format!("ext-{}-2", "x".repeat(54))),
        ] {
            assert_eq!(peers.name(&policy, "ext", labels), name);
            assert!(dns::is_label(&name), "{name}");
        }
        assert_eq!(peers.rows().len(), 7);
    }
}
