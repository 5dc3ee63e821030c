//! The specification of a traffic fault between two groups of *parties*. A party is a pod, a workload, a node or an
//! address.
//!
//! Runs record these types in `events.jsonl`, so their JSON form is stable.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;

/// What happens to the traffic between two groups of parties.
#[derive(Debug, Clone, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
#[schemars(inline)]
pub struct TrafficFault {
    pub from: Vec<Party>,
    pub to: Vec<Party>,
    /// Whether the fault also applies from `to` to `from`. If `ports` are set, a two-way fault affects all packets to
    /// or from these ports on either side. A one-way fault affects only what `from` sends to these ports of `to`.
    pub both_ways: bool,
    /// Empty means all traffic.
    pub ports: Vec<u16>,
    /// A loss is from 1 to 100 %.
    pub effect: Effect,
}

/// A source or destination of traffic.
#[derive(Debug, Clone, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
#[schemars(rename = "TrafficParty")]
pub enum Party {
    /// A pod, whatever its address.
    Pod { namespace: String, name: String },
    /// The current and future pods of a workload as [`workload_of`] names it, `except` those with these uids or names.
    Workload { namespace: String, workload: String, except: Vec<String> },
    /// A node and all pods on it.
    Node { name: String },
    /// An IP address or a CIDR block.
    Address { address: String },
}

/// What happens to packets.
#[derive(Debug, Clone, Copy, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
#[schemars(rename = "TrafficEffect")]
pub enum Effect {
    /// All packets are dropped.
    Partition,
    /// As if the process on these ports were down: new connections and datagrams are refused,
    /// and open connections are reset.
    Refuse,
    /// Connections to these ports are reset when they are next used, and new ones right after their handshake.
    /// With `both_ways`, the first request on an open connection arrives, and its answer is lost.
    Reset,
    /// Each packet is dropped with this probability.
    Loss { percent: u8 },
    /// Each packet is delayed by `ms`.
    Delay { ms: u32 },
}

/// Packet counters of a fault.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counters {
    /// Packets that the fault matched.
    pub seen: u64,
    pub dropped: u64,
    pub delayed: u64,
}

impl Party {
    pub fn pod(namespace: impl Into<String>, name: impl Into<String>) -> Self {
        Self::Pod { namespace: namespace.into(), name: name.into() }
    }

    pub fn node(name: impl Into<String>) -> Self {
        Self::Node { name: name.into() }
    }

    pub fn address(address: impl Into<String>) -> Self {
        Self::Address { address: address.into() }
    }

    /// Whether this party selects the pod, by the pod's name or by its workload.
    pub fn names(&self, pod: &PodIdentity) -> bool {
        match self {
            Self::Pod { namespace, name } => *namespace == pod.namespace && *name == pod.name,
            Self::Workload { namespace, workload, except } => {
                let is_excepted = except.contains(&pod.uid) || except.contains(&pod.name);
                *namespace == pod.namespace && pod.workload.as_ref() == Some(workload) && !is_excepted
            }
            Self::Node { .. } | Self::Address { .. } => false,
        }
    }
}

/// The properties by which a [`Party`] selects a pod.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PodIdentity {
    pub namespace: String,
    pub name: String,
    pub uid: String,
    /// See [`workload_of`]; `None` for a pod without an owner.
    pub workload: Option<String>,
}

/// Returns a pod's workload as `KIND/NAME`. `kind` and `name` are those of the pod's owner, and `labels` are the pod's.
/// For example, the ReplicaSet `web-5f` gives `Deployment/web` if the pod's `pod-template-hash` is `5f`.
pub fn workload_of(kind: &str, name: &str, labels: &BTreeMap<String, String>) -> String {
    let hash = labels.get("pod-template-hash").filter(|_| kind == "ReplicaSet");
    match hash.and_then(|hash| name.strip_suffix(hash.as_str())?.strip_suffix('-')) {
        Some(deployment) => format!("Deployment/{deployment}"),
        None => format!("{kind}/{name}"),
    }
}

/// The party's name in reports and errors, as in `shop/db-0`, `node node-1` or `10.0.0.0/8`.
impl fmt::Display for Party {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Pod { namespace, name } => write!(f, "{namespace}/{name}"),
            Self::Workload { namespace, workload, .. } => write!(f, "{workload} in {namespace}"),
            Self::Node { name } => write!(f, "node {name}"),
            Self::Address { address } => f.write_str(address),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_workload_names_its_own_pods_but_for_the_exceptions() {
        let except = vec!["old".to_owned(), "other-side".to_owned()];
        let party = Party::Workload { namespace: "ns".into(), workload: "Deployment/web".into(), except };
        let labels = BTreeMap::from([("pod-template-hash".to_owned(), "5f".to_owned())]);
        for (namespace, name, uid, (kind, owner), expected) in [
            ("ns", "a", "new", ("ReplicaSet", "web-5f"), true),
            ("ns", "a", "old", ("ReplicaSet", "web-5f"), false),
            ("ns", "other-side", "new", ("ReplicaSet", "web-5f"), false),
            ("ns", "a", "new", ("ReplicaSet", "web-admin-5f"), false),
            ("ns", "a", "new", ("Job", "web"), false),
            ("bank", "a", "new", ("ReplicaSet", "web-5f"), false),
        ] {
            let workload = Some(workload_of(kind, owner, &labels));
            let pod = PodIdentity { namespace: namespace.into(), name: name.into(), uid: uid.into(), workload };
            assert_eq!(party.names(&pod), expected, "{pod:?}");
        }
    }

    #[test]
    fn a_fault_has_a_stable_form_in_json() {
        let fault = TrafficFault {
            from: vec![Party::pod("a", "b"), Party::node("n")],
            to: vec![Party::address("10.0.0.1")],
            both_ways: true,
            ports: vec![],
            effect: Effect::Loss { percent: 9 },
        };
        let written = serde_json::to_value(&fault).unwrap();
        let expected = json!({"from": [{"kind": "pod", "namespace": "a", "name": "b"}, {"kind": "node", "name": "n"}],
            "to": [{"kind": "address", "address": "10.0.0.1"}], "both_ways": true, "ports": [],
            "effect": {"kind": "loss", "percent": 9}});
        assert_eq!(written, expected);
        assert_eq!(serde_json::to_value(Effect::Partition).unwrap(), json!({"kind": "partition"}));
        assert_eq!(serde_json::from_value::<TrafficFault>(written).unwrap(), fault);
    }
}
