//! Tests of NetworkPolicy errors: selected pods and ports must exist, and Services must be reachable.

use super::*;

#[test]
fn pods_of_operators_are_not_missing() {
    for (label, findings) in [
        ("acme.cert-manager.io/http01-solver: 'true'", 0),
        ("strimzi.io/cluster: events", 0),
        ("cnpg.io/cluster: db", 0),
        ("workflows.argoproj.io/workflow: build", 0),
        ("spark-role: driver", 0),
        ("app.kubernetes.io/managed-by: prometheus-operator", 0),
        ("app.kubernetes.io/name: db", 1),
        ("app: db", 1),
    ] {
        let policy = SHOP.replacen(
            "{podSelector: {matchLabels: {app: web}}}",
            &format!("{{podSelector: {{matchLabels: {{{label}}}}}}}"),
            1,
        );
        assert_eq!(found(&policy).len(), findings, "{label}");
    }
    // A prefix such as `shop.example/` is not taken for an operator's if pods in the manifests use it too.
    let own =
        SHOP.replacen("metadata: {labels: {app: web}}", "metadata: {labels: {app: web, shop.example/tier: front}}", 1);
    let policy = "{podSelector: {matchLabels: {shop.example/tier: back}}}";
    assert_eq!(found(&own.replacen("{podSelector: {matchLabels: {app: web}}}", policy, 1)).len(), 1);
}

#[test]
fn a_policy_names_ports_that_pods_have() {
    let refers = |message: &str| vec![format!("{} NetworkPolicy: {message}", REFERS.id)];
    let to_web = "to: [{podSelector: {matchLabels: {app: web}}}], ports: [{port: web}]";
    let unknown = "it allows ingress to port web, which no container of its pods exposes";
    let of_others = "it allows egress to port web, which no target container exposes";
    for (selector, rules, expected) in [
        ("matchLabels: {app: web}", "ingress: [{ports: [{port: http}]}]", vec![]),
        ("matchLabels: {app: web}", "ingress: [{ports: [{port: web}]}]", refers(unknown)),
        ("matchLabels: {app: web}", "ingress: [{ports: [{port: http}, {port: http-envoy-prom}]}]", vec![]),
        ("", "ingress: [{ports: [{port: http}, {port: web}]}]", vec![]),
        ("", format!("egress: [{{{to_web}}}]").as_str(), refers(of_others)),
        ("", "egress: [{to: [{podSelector: {matchLabels: {app: db}}}], ports: [{port: web}]}]", vec![]),
        ("", "egress: [{to: [{ipBlock: {cidr: 10.0.0.0/8}}], ports: [{port: web}]}]", vec![]),
        ("", "egress: [{ports: [{port: web}]}]", vec![]),
    ] {
        let policy = format!("{{podSelector: {{{selector}}}, {rules}}}");
        assert_eq!(found(&SHOP.replacen("{podSelector: {matchLabels: {app: web}}}", &policy, 1)), expected, "{policy}");
    }
}

#[test]
fn policies_must_leave_a_service_reachable() {
    let unreachable = "NetworkPolicies allow no ingress to its pods on port 80";
    for (rules, is_closed) in [
        ("ingress: [{ports: [{port: 9090}]}]", true),
        ("ingress: [{ports: [{port: 9090}]}, {from: [{podSelector: {}}]}]", false),
        ("ingress: [{ports: [{port: 2999, endPort: 3001}]}]", false),
        ("ingress: [{ports: [{port: http}]}]", false),
        ("ingress: [{ports: [{protocol: TCP}]}]", false),
        // A policy that allows traffic may be defined elsewhere.
        ("ingress: []", false),
        ("policyTypes: [Egress], ingress: [{ports: [{port: 9090}]}]", false),
    ] {
        let policy = format!("{{podSelector: {{matchLabels: {{app: web}}}}, {rules}}}");
        let found = found(&SHOP.replacen("{podSelector: {matchLabels: {app: web}}}", &policy, 1));
        let expected = is_closed.then(|| format!("kubernetes.services-answer Service: {unreachable}"));
        assert_eq!(found, expected.into_iter().collect::<Vec<String>>(), "{rules}");
    }
}
