//! Evaluates NetworkPolicies for one connection.

#[cfg(test)]
mod tests;

use crate::connections::effect::{ConnectionEnd, Effect, PolicyEffect};
use crate::contract::network::Protocol;
use gauntlet_manifests::selector::{LabelSelector, Labels, SelectorIndex, selects};
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifests, labels, list};
use serde::Serialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::net::IpAddr;

/// The label that every namespace has.
pub const NAMESPACE_NAME_LABEL: &str = "kubernetes.io/metadata.name";

/// The properties of a pod that NetworkPolicies match on.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Subject {
    pub namespace: String,
    pub labels: Labels,
    /// The numbers of the pod's named container ports, by name.
    pub ports: BTreeMap<String, u16>,
}

impl Subject {
    pub fn from_pod(pod: &impl Serialize) -> Self {
        let pod = json!(pod);
        let labels = labels(&pod["metadata"]["labels"]);
        Self { namespace: namespace(&pod).to_owned(), labels, ports: named_ports(&pod["spec"]) }
    }

    /// The pods of the cluster's DNS, as most clusters have them.
    pub fn dns() -> Self {
        let labels = [("k8s-app".to_owned(), "kube-dns".to_owned())].into();
        let ports = ["dns", "dns-tcp"].map(|name| (name.to_owned(), 53)).into();
        Self { namespace: "kube-system".to_owned(), labels, ports }
    }
}

fn named_ports(spec: &Value) -> BTreeMap<String, u16> {
    let named =
        |port: &Value| Some((port["name"].as_str()?.to_owned(), port["containerPort"].as_u64()?.try_into().ok()?));
    let containers = list(spec, "containers").chain(list(spec, "initContainers"));
    containers.flat_map(|container| list(container, "ports")).filter_map(named).collect()
}

/// One end of a connection. Both fields are `None` if the end is not a pod and its address is unknown. The API server
/// is an example: its Service address is rewritten before policies see it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct End {
    pub pod: Option<Subject>,
    pub address: Option<IpAddr>,
}

impl End {
    /// Returns an end that stands for any pod of the workload. With `hostNetwork`, `pod` is `None`, because policies
    /// usually do not apply to such pods.
    pub fn from_workload(workload: &Workload<'_>) -> Self {
        let mut labels = workload.labels();
        if workload.kind == "Job" {
            labels.extend(["job-name", "batch.kubernetes.io/job-name"].map(|key| (key, workload.name)));
        }
        let spec = workload.spec();
        let pod = Subject {
            namespace: workload.namespace.to_owned(),
            labels: labels.into_iter().map(|(key, value)| (key.to_owned(), value.to_owned())).collect(),
            ports: named_ports(spec),
        };
        Self { pod: (spec["hostNetwork"] != true).then_some(pod), address: None }
    }
}

/// NetworkPolicies, together with the namespace labels that their selectors match against.
#[derive(Debug)]
pub struct Policies {
    items: Vec<Value>,
    /// The `podSelector` of each item.
    selectors: SelectorIndex,
    namespaces: BTreeMap<String, Labels>,
}

impl Policies {
    /// Collects the NetworkPolicies and Namespaces among these objects. The labels of a namespace that is not among the
    /// objects are unknown. The exception is `kube-system`, which is assumed to have only its name label.
    pub fn from_objects<'a>(objects: impl IntoIterator<Item = &'a Value>) -> Self {
        let mut items = Vec::new();
        let mut namespaces = BTreeMap::from([("kube-system".to_owned(), Labels::new())]);
        for object in objects {
            if object["kind"] == "Namespace" {
                namespaces.insert(name(object), labels(&object["metadata"]["labels"]));
            } else if object["kind"] == "NetworkPolicy" && object["apiVersion"] == "networking.k8s.io/v1" {
                items.push(object.clone());
            }
        }
        Self::new(items, namespaces)
    }

    fn new(items: Vec<Value>, namespaces: BTreeMap<String, Labels>) -> Self {
        let selector = |policy: &Value| LabelSelector::from_manifest(&policy["spec"]["podSelector"]);
        let selectors = SelectorIndex::new(items.iter().map(|policy| (namespace(policy), selector(policy))));
        Self { items, selectors, namespaces }
    }

    /// The effect of the policies on a connection, at each end that is a pod.
    pub fn explain(&self, from: &End, to: &End, port: u16, protocol: Protocol) -> Vec<PolicyEffect> {
        let has_port = |rule: &&Value| {
            list(rule, "ports").next().is_none()
                || list(rule, "ports").any(|allowed| is_port(allowed, to, port, protocol))
        };
        let ends = [(from, to, ConnectionEnd::Source, "to"), (to, from, ConnectionEnd::Destination, "from")];
        let effects = ends.into_iter().filter_map(|(this_end, other_end, end, peers_key)| {
            let this_end = this_end.pod.as_ref()?;
            let admits = |rule: &Value| match list(rule, peers_key).next() {
                None => Some(true),
                Some(_) => any(list(rule, peers_key).map(|peer| self.is_peer(peer, &this_end.namespace, other_end))),
            };
            let policy_answer = |policy: &Value| {
                (name(policy), any(list(&policy["spec"], direction(end)).filter(has_port).map(admits)))
            };
            let labels = this_end.labels.iter().map(|(key, value)| (key.as_str(), value.as_str())).collect();
            let selecting = self.selectors.matching(&this_end.namespace, &labels).into_iter();
            let selecting = selecting.map(|at| &self.items[at]).filter(|policy| acts_on(policy, end));
            Some(effect(end, &selecting.map(policy_answer).collect::<Vec<_>>()))
        });
        effects.collect()
    }

    /// Describes the rules that deny a connection, as in `the ingress rules of NetworkPolicy db`. Returns `None` unless
    /// the connection is certainly denied.
    pub fn denial(&self, from: &End, to: &End, port: u16, protocol: Protocol) -> Option<String> {
        let denied =
            self.explain(from, to, port, protocol).into_iter().filter(|decision| decision.effect == Effect::Denied);
        let rules = denied.map(|decision| {
            format!("the {} rules of NetworkPolicy {}", direction(decision.end), decision.policies.join(", "))
        });
        rules.reduce(|egress, ingress| format!("{egress} and {ingress}"))
    }

    /// Whether a policy's `peer` matches this end of the connection. `None` if that depends on an unknown address or
    /// label.
    fn is_peer(&self, peer: &Value, policy_namespace: &str, end: &End) -> Option<bool> {
        if let Some(cidr) = peer["ipBlock"]["cidr"].as_str() {
            let mut except = list(&peer["ipBlock"], "except").filter_map(Value::as_str);
            return match end.address {
                Some(address) => Some(is_within(cidr, address) && !except.any(|excepted| is_within(excepted, address))),
                // An `ipBlock` that excludes the private networks is meant for the internet, and so matches no pod.
                None => (end.pod.is_some() && except.any(|excepted| excepted == "10.0.0.0/8")).then_some(false),
            };
        }
        let Some(pod) = &end.pod else { return end.address.map(|_| false) };
        match &peer["namespaceSelector"] {
            _ if !selects(&peer["podSelector"], &pod.labels) => Some(false),
            Value::Null => Some(pod.namespace == policy_namespace),
            selector => self.selects_namespace(selector, &pod.namespace),
        }
    }

    fn selects_namespace(&self, selector: &Value, namespace: &str) -> Option<bool> {
        let is_by_name =
            selector["matchLabels"].as_object().into_iter().flatten().all(|(key, _)| key == NAMESPACE_NAME_LABEL)
                && list(selector, "matchExpressions").all(|expression| expression["key"] == NAMESPACE_NAME_LABEL);
        let mut labels = self.namespaces.get(namespace).cloned().or_else(|| is_by_name.then(Labels::new))?;
        labels.insert(NAMESPACE_NAME_LABEL.to_owned(), namespace.to_owned());
        Some(selects(selector, &labels))
    }
}

/// Combines the answers of the policies that select one end of a connection. Each answer is a policy's name and whether
/// it allows the connection (`None` if unknown). One policy that allows it is enough.
fn effect(end: ConnectionEnd, answers: &[(String, Option<bool>)]) -> PolicyEffect {
    let decisive = any(answers.iter().map(|(_, answers)| *answers));
    let effect = match decisive {
        _ if answers.is_empty() => Effect::NotSelected,
        Some(true) => Effect::Allowed,
        Some(false) => Effect::Denied,
        None => Effect::Unclear,
    };
    let policies = answers.iter().filter(|(_, answers)| *answers == decisive).map(|(name, _)| name.clone());
    PolicyEffect { end, effect, policies: policies.collect() }
}

/// Three-valued OR: whether any answer is true, or `None` if that depends on the unknown answers.
fn any(answers: impl Iterator<Item = Option<bool>>) -> Option<bool> {
    let answers: Vec<Option<bool>> = answers.collect();
    Some(answers.contains(&Some(true))).filter(|is_any| *is_any || !answers.contains(&None))
}

fn direction(end: ConnectionEnd) -> &'static str {
    match end {
        ConnectionEnd::Source => "egress",
        ConnectionEnd::Destination => "ingress",
    }
}

fn name(object: &Value) -> String {
    object["metadata"]["name"].as_str().unwrap_or_default().to_owned()
}

fn namespace(object: &Value) -> &str {
    object["metadata"]["namespace"].as_str().unwrap_or("default")
}

/// Whether the manifests have a network plugin's own kind of policy. Gauntlet does not evaluate such a policy, and it
/// may allow a call.
pub(crate) fn has_plugin_policies(manifests: &Manifests<'_>) -> bool {
    let kinds = manifests.kinds().filter(|kind| kind.ends_with("NetworkPolicy"));
    kinds.flat_map(|kind| manifests.by_kind(kind)).any(|policy| policy.group() != "networking.k8s.io")
}

/// Whether the policy applies to this end of a connection: egress rules apply to the source, and ingress rules to the
/// destination. Without `policyTypes`, a policy always restricts ingress, and restricts egress if it has egress rules.
fn acts_on(policy: &Value, end: ConnectionEnd) -> bool {
    let mut types = list(&policy["spec"], "policyTypes").filter_map(Value::as_str).peekable();
    match types.peek() {
        Some(_) => types.any(|policy_type| policy_type.eq_ignore_ascii_case(direction(end))),
        None => end == ConnectionEnd::Destination || list(&policy["spec"], "egress").next().is_some(),
    }
}

/// Whether a policy port matches the destination port, by number, range or name.
fn is_port(wanted: &Value, to: &End, port: u16, protocol: Protocol) -> bool {
    let is_wanted_port = match &wanted["port"] {
        Value::String(name) => to.pod.as_ref().is_some_and(|pod| pod.ports.get(name) == Some(&port)),
        first => first
            .as_u64()
            .is_none_or(|first| (first..=wanted["endPort"].as_u64().unwrap_or(first)).contains(&u64::from(port))),
    };
    is_wanted_port && wanted["protocol"].as_str().unwrap_or("TCP").eq_ignore_ascii_case(&protocol.to_string())
}

/// Whether `address` lies in the range `cidr`, such as `10.0.0.0/8`.
fn is_within(cidr: &str, address: IpAddr) -> bool {
    let Some((network, length)) = cidr.split_once('/') else { return false };
    let Ok(network) = network.parse::<IpAddr>() else { return false };
    let Ok(length) = length.parse::<u32>() else { return false };
    let bits = |address: IpAddr| match address {
        IpAddr::V4(v4) => (32_u32, u128::from(v4.to_bits())),
        IpAddr::V6(v6) => (128_u32, v6.to_bits()),
    };
    let (width, network) = bits(network);
    let (address_width, address) = bits(address);
    let shift = |number: u128| number.checked_shr(width.saturating_sub(length)).unwrap_or(0);
    width == address_width && length <= width && shift(network) == shift(address)
}
