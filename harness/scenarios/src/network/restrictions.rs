//! Finds NetworkPolicies that seem intended to deny a connection, but do not. For example, a policy may have ingress
//! rules, but lack `Ingress` in its `policyTypes`. Each mistake is found by evaluating a changed copy of the policy on
//! its own. Does no I/O.

use gauntlet_manifests::list;
use gauntlet_model::connections::effect::{ConnectionEnd, Effect};
use gauntlet_model::connections::policies::{End, Policies};
use gauntlet_model::contract::network::Protocol;
use serde_json::{Value, json};

/// A connection that the policies allow between a workload and an unlabelled pod of another namespace.
#[derive(Clone, Copy)]
pub struct Opening<'a> {
    pub from: &'a End,
    pub to: &'a End,
    /// Whether the workload is the source or the destination of the connection.
    pub end: ConnectionEnd,
    pub port: u16,
    /// A port that nothing listens on, so that a rule allows it only if the rule allows all ports.
    pub unused_port: u16,
}

impl Opening<'_> {
    /// Why a policy among `objects` seems intended to deny this connection, if one does.
    pub fn void_restriction(self, objects: &[Value]) -> Option<String> {
        let policies = || objects.iter().filter(|object| object["kind"] == "NetworkPolicy");
        let denies = |policy: &Value| self.effect(policy, objects) == Some(Effect::Denied);
        let is_ingress = self.end == ConnectionEnd::Destination;
        let (rules, kind) = if is_ingress { ("ingress", "Ingress") } else { ("egress", "Egress") };
        let lacks_type = |policy: &&Value| {
            let mut with_type = (*policy).clone();
            with_type["spec"]["policyTypes"] = json!([kind]);
            list(&policy["spec"], rules).next().is_some() && !denies(policy) && denies(&with_type)
        };
        if let Some(policy) = policies().find(lacks_type).map(name) {
            return Some(format!("NetworkPolicy {policy} has {rules} rules, but {kind} is not among its policyTypes"));
        }
        // The remaining mistakes are reported only for ingress, since it is common to exempt a workload on purpose from
        // the egress rules of its namespace.
        let allowing_policy =
            policies().find(|policy| is_ingress && self.effect(policy, objects) == Some(Effect::Allowed))?;
        // Ignore Gauntlet's own policies. They deliberately allow traffic to workloads that stand in for external
        // hosts.
        let allowing_name = Some(name(allowing_policy)).filter(|name| !name.starts_with("gauntlet-"))?;
        if denies(&with_peers(allowing_policy, join_selectors)) {
            return Some(format!(
                "NetworkPolicy {allowing_name} has `namespaceSelector: {{}}` and a podSelector as two peers, \
                 and the first admits everybody"
            ));
        }
        let denying_name =
            name(policies().find(|policy| denies(policy) && self.is_meant_to_be_denied_by(policy, objects))?);
        Some(format!(
            "NetworkPolicy {denying_name} restricts it, but NetworkPolicy {allowing_name} opens it to everybody"
        ))
    }

    /// Whether `policy` is meant to deny this connection, although another policy allows it. That is assumed if the
    /// connection goes to the unused port, or if `policy` has a rule that limits the sources for this port or workload.
    /// Otherwise `policy` is an ordinary default-deny policy, and other policies are expected to open single ports.
    fn is_meant_to_be_denied_by(self, policy: &Value, objects: &[Value]) -> bool {
        let for_everybody = with_peers(policy, Vec::clear);
        let has_rule = |port| Self { port, ..self }.effect(&for_everybody, objects) == Some(Effect::Allowed);
        let names_pods = policy["spec"]["podSelector"].as_object().is_some_and(|selector| !selector.is_empty());
        self.port == self.unused_port || (has_rule(self.port) && (names_pods || !has_rule(self.unused_port)))
    }

    /// The effect that `policy` would have on this connection if it were the only policy.
    fn effect(self, policy: &Value, objects: &[Value]) -> Option<Effect> {
        let namespaces = objects.iter().filter(|object| object["kind"] == "Namespace");
        let single_policy = Policies::from_objects(namespaces.chain([policy]));
        let effects = single_policy.explain(self.from, self.to, self.port, Protocol::Tcp);
        effects.into_iter().find(|effect| effect.end == self.end).map(|effect| effect.effect)
    }
}

fn name(policy: &Value) -> &str {
    policy["metadata"]["name"].as_str().unwrap_or_default()
}

/// A copy of the policy in which `change` has been applied to the `from` list of each ingress rule.
fn with_peers(policy: &Value, change: fn(&mut Vec<Value>)) -> Value {
    let mut changed = policy.clone();
    let rules = changed["spec"]["ingress"].as_array_mut().into_iter().flatten();
    rules.filter_map(|rule| rule["from"].as_array_mut()).for_each(change);
    changed
}

/// Drops a `namespaceSelector: {}` peer that was probably meant to be part of the `podSelector` peer next to it.
fn join_selectors(peers: &mut Vec<Value>) {
    let names_pods = |peer: &Value| peer["podSelector"].as_object().is_some_and(|selector| !selector.is_empty());
    if peers.iter().any(|peer| names_pods(peer) && peer["namespaceSelector"].is_null()) {
        peers.retain(|peer| *peer != json!({"namespaceSelector": {}}));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_model::connections::policies::Subject;

    fn void_restriction(specs: &[&str], port: u16) -> Option<String> {
        let policy = |(number, spec): (usize, &&str)| {
            let spec = format!("{{{spec}}}").replace("WEB", "podSelector: {matchLabels: {app: web}}");
            json!({
                "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy",
                "metadata": {"name": number.to_string()},
                "spec": gauntlet_manifests::yaml::parse::<Value>("spec", &spec).unwrap(),
            })
        };
        let objects: Vec<Value> = specs.iter().enumerate().map(policy).collect();
        let end = |metadata: Value| End { pod: Some(Subject::from_pod(&json!({"metadata": metadata}))), address: None };
        let from = &end(json!({"namespace": "other"}));
        let to = &end(json!({"labels": {"app": "web"}}));
        Opening { from, to, end: ConnectionEnd::Destination, port, unused_port: 4444 }.void_restriction(&objects)
    }

    const PUBLIC: &str = "WEB, ingress: [{ports: [{port: 80}]}]";

    #[test]
    fn a_public_port_beside_other_restrictions_is_no_mistake() {
        for other in [
            "podSelector: {}",
            "podSelector: {}, ingress: [{from: [{podSelector: {}}]}]",
            "WEB, ingress: [{from: [{WEB}], ports: [{port: 9090}]}]",
        ] {
            assert_eq!(void_restriction(&[other, PUBLIC], 80), None, "{other}");
        }
    }

    #[test]
    fn a_restriction_without_effect_is_explained() {
        let opened = "NetworkPolicy 0 restricts it, but NetworkPolicy 1 opens it";
        for (specs, port, says) in [
            (&["WEB, ingress: [{from: [{WEB}]}]", PUBLIC][..], 80, opened),
            (&["podSelector: {}, ingress: [{from: [{WEB}], ports: [{port: 80}]}]", PUBLIC], 80, opened),
            (&["podSelector: {}", "WEB, ingress: [{}]"], 4444, opened),
            (&["WEB, ingress: [{from: [{namespaceSelector: {}}, {WEB}]}]"], 80, "as two peers"),
            (&["WEB, policyTypes: [Egress], ingress: [{from: [{WEB}]}]"], 80, "Ingress is not among"),
        ] {
            let found = void_restriction(specs, port);
            assert!(found.as_ref().is_some_and(|message| message.contains(says)), "{specs:?}: {found:?}");
        }
    }
}
