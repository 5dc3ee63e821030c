//! Evaluates whether the NetworkPolicies allow or deny a probe. If network plugins could disagree, the result is
//! unclear. Does no I/O.

use gauntlet_model::connections::effect::Effect;
use gauntlet_model::connections::policies::{End, Policies};
use gauntlet_model::contract::network::Protocol;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Ruling {
    /// No policy selects either end.
    Unrestricted,
    /// Allowed by these policies.
    Allowed(String),
    /// Denied by these rules.
    Denied(String),
    /// The decision depends on the network plugin, or on the cluster's addresses.
    Unclear,
}

impl Ruling {
    /// Plugins differ in whether an `ipBlock` covers pods, so a ruling must not depend on a pod's address.
    pub fn new(policies: &Policies, from: &End, to: &End, port: u16, protocol: Protocol) -> Self {
        let without_pod_address = |end: &End| End { address: end.address.filter(|_| end.pod.is_none()), ..end.clone() };
        let is_denied_with_addresses = policies.denial(from, to, port, protocol).is_some();
        let from = without_pod_address(from);
        let to = without_pod_address(to);
        if let Some(rules) = policies.denial(&from, &to, port, protocol) {
            return if is_denied_with_addresses { Self::Denied(rules) } else { Self::Unclear };
        }
        let effects = policies.explain(&from, &to, port, protocol);
        if effects.iter().any(|effect| effect.effect == Effect::Unclear) {
            return Self::Unclear;
        }
        let mut names: Vec<String> = effects.into_iter().flat_map(|effect| effect.policies).collect();
        names.dedup();
        match names.is_empty() {
            true => Self::Unrestricted,
            false => Self::Allowed(format!("NetworkPolicy {}", names.join(", "))),
        }
    }

    pub fn passes(&self) -> bool {
        matches!(self, Self::Unrestricted | Self::Allowed(_))
    }

    pub fn denial(&self) -> Option<&str> {
        if let Self::Denied(rules) = self { Some(rules) } else { None }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_model::connections::policies::Subject;
    use serde_json::json;

    #[test]
    fn a_ruling_does_not_depend_on_the_address_of_a_pod() {
        let denied = Ruling::Denied("the ingress rules of NetworkPolicy db".to_owned());
        let internet = json!({"ipBlock": {"cidr": "0.0.0.0/0", "except": ["10.0.0.0/8"]}});
        for (peer, address, expected) in [
            (json!({"podSelector": {}}), "10.0.0.1", Ruling::Allowed("NetworkPolicy db".to_owned())),
            (json!({"podSelector": {"matchLabels": {"app": "web"}}}), "10.0.0.1", denied.clone()),
            (json!({"ipBlock": {"cidr": "10.0.0.0/8"}}), "10.0.0.1", Ruling::Unclear),
            (json!({"ipBlock": {"cidr": "10.0.0.0/8"}}), "192.168.0.1", Ruling::Unclear),
            (internet.clone(), "10.0.0.1", denied),
            (internet, "192.168.0.1", Ruling::Unclear),
        ] {
            let policy = json!({
                "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "db"},
                "spec": {"podSelector": {}, "ingress": [{"from": [peer]}]},
            });
            let pod = Subject { namespace: "default".to_owned(), ..Subject::default() };
            let end = End { pod: Some(pod), address: address.parse().ok() };
            let ruling = Ruling::new(&Policies::from_objects([&policy]), &end, &end, 80, Protocol::Tcp);
            assert_eq!(ruling, expected, "{peer} {address}");
        }
    }
}
