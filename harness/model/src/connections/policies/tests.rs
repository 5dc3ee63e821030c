//! Table tests of policy evaluation, rule by rule.

use super::*;

fn policy(name: &str, spec: Value) -> Value {
    json!({"metadata": {"name": name, "namespace": "shop"}, "spec": spec})
}

fn pod(namespace: &str, app: &str, address: &str) -> End {
    let ports = [("sql".to_owned(), 5432)].into();
    let labels = [("app".to_owned(), app.to_owned())].into();
    let subject = Subject { namespace: namespace.to_owned(), labels, ports };
    End { pod: Some(subject), address: address.parse().ok() }
}

fn policies(items: Vec<Value>) -> Policies {
    let named = |name: &str, team: &str| (name.to_owned(), [("team".to_owned(), team.to_owned())].into());
    Policies::new(items, [named("shop", "a"), named("other", "b")].into())
}

#[test]
fn a_policy_acts_where_its_types_or_their_defaults_say() {
    let all_pods = json!({});
    for (spec, ingress, egress) in [
        (json!({"podSelector": all_pods}), true, false),
        (json!({"podSelector": all_pods, "egress": [{}]}), true, true),
        (json!({"podSelector": all_pods, "egress": []}), true, false),
        (json!({"podSelector": all_pods, "policyTypes": ["Egress"]}), false, true),
    ] {
        let policy = policy("p", spec);
        assert_eq!(acts_on(&policy, ConnectionEnd::Destination), ingress, "{policy:?}");
        assert_eq!(acts_on(&policy, ConnectionEnd::Source), egress, "{policy:?}");
    }
}

#[test]
fn both_ends_are_explained_by_the_policies_that_decide() {
    let db = json!({"matchExpressions": [{"key": "app", "operator": "In", "values": ["db", "cache"]}]});
    let from_api = json!([{"from": [{"podSelector": {"matchLabels": {"app": "api"}}}], "ports": [{"port": 5432}]}]);
    let policies = policies(vec![
        policy("db-in", json!({"podSelector": db, "policyTypes": ["Ingress"], "ingress": from_api})),
        policy("db-nothing", json!({"podSelector": db, "policyTypes": ["Ingress"]})),
        policy("api-out", json!({"podSelector": {"matchLabels": {"app": "api"}}, "policyTypes": ["Egress"]})),
    ]);
    let api = pod("shop", "api", "10.0.0.1");
    let web = pod("shop", "web", "10.0.0.2");
    let db = pod("shop", "db", "10.0.0.3");
    let elsewhere = pod("other", "db", "10.0.0.4");
    let explain = |from: &End, to: &End, port: u16| policies.explain(from, to, port, Protocol::Tcp);
    let policy_effect = |end, effect, policies: &[&str]| {
        let policies = policies.iter().map(|name| (*name).to_owned()).collect();
        PolicyEffect { end, effect, policies }
    };
    let source = ConnectionEnd::Source;
    let destination = ConnectionEnd::Destination;
    let denied_and_allowed =
        [policy_effect(source, Effect::Denied, &["api-out"]), policy_effect(destination, Effect::Allowed, &["db-in"])];
    assert_eq!(explain(&api, &db, 5432), denied_and_allowed);
    let denied = policy_effect(destination, Effect::Denied, &["db-in", "db-nothing"]);
    assert_eq!(explain(&web, &db, 5432), [PolicyEffect::not_selected(source), denied]);
    assert_eq!(explain(&web, &elsewhere, 1)[1], PolicyEffect::not_selected(destination));
    assert_eq!(explain(&api, &End::default(), 443).len(), 1, "policies select no end that is not a pod");
}

/// Whether one ingress rule lets a source reach the pod `db` on a port.
fn rule_admits(rule: Value, from: &End, port: u16, protocol: Protocol) -> bool {
    let spec = json!({"podSelector": {}, "policyTypes": ["Ingress"], "ingress": [rule]});
    let effects = policies(vec![policy("p", spec)]).explain(from, &pod("shop", "db", "10.0.0.3"), port, protocol);
    effects.last().is_some_and(|last| last.effect == Effect::Allowed)
}

#[test]
fn a_rule_admits_by_peer_and_port() {
    use Protocol::{Tcp, Udp};
    let api = pod("shop", "api", "10.0.0.1");
    let foreign = pod("other", "api", "10.0.9.1");
    let outside = End { pod: None, address: "192.0.2.7".parse().ok() };
    let labelled = json!({"matchLabels": {"app": "api"}});
    let team = json!({"matchLabels": {"team": "b"}});
    let block = json!({"ipBlock": {"cidr": "10.0.0.0/16", "except": ["10.0.9.0/24"]}});
    for (rule, from, port, protocol, admits) in [
        (json!({}), &api, 1, Udp, true),
        (json!({"from": [{"podSelector": labelled}]}), &api, 1, Tcp, true),
        (json!({"from": [{"podSelector": labelled}]}), &foreign, 1, Tcp, false),
        (json!({"from": [{"namespaceSelector": team}]}), &foreign, 1, Tcp, true),
        (json!({"from": [{"namespaceSelector": team}]}), &api, 1, Tcp, false),
        (
            json!({"from": [{"namespaceSelector": team, "podSelector": {"matchLabels": {"app": "x"}}}]}),
            &foreign,
            1,
            Tcp,
            false,
        ),
        (json!({"from": [block]}), &api, 1, Tcp, true),
        (json!({"from": [block]}), &foreign, 1, Tcp, false),
        (json!({"from": [block]}), &outside, 1, Tcp, false),
        (json!({"from": [{"ipBlock": {"cidr": "0.0.0.0/0"}}]}), &outside, 1, Tcp, true),
        (json!({"from": [{"podSelector": {}}]}), &outside, 1, Tcp, false),
        (json!({"ports": [{"port": 5432}]}), &api, 5432, Tcp, true),
        (json!({"ports": [{"port": 5432}]}), &api, 5432, Udp, false),
        (json!({"ports": [{"port": 5432}]}), &api, 5433, Tcp, false),
        (json!({"ports": [{"port": 5000, "endPort": 6000}]}), &api, 5433, Tcp, true),
        (json!({"ports": [{"port": "sql"}]}), &api, 5432, Tcp, true),
        (json!({"ports": [{"port": "sql"}]}), &api, 5433, Tcp, false),
        (json!({"ports": [{"protocol": "UDP"}]}), &api, 53, Udp, true),
    ] {
        assert_eq!(rule_admits(rule.clone(), from, port, protocol), admits, "{rule} {from:?} {port}/{protocol}");
    }
}

#[test]
fn effect_on_a_rewritten_address_is_unclear() {
    let to = json!([{"to": [{"ipBlock": {"cidr": "10.0.0.0/8"}}]}]);
    let policies = policies(vec![policy("out", json!({"podSelector": {}, "policyTypes": ["Egress"], "egress": to}))]);
    let effects = policies.explain(&pod("shop", "api", "10.0.0.1"), &End::default(), 443, Protocol::Tcp);
    let unclear =
        PolicyEffect { end: ConnectionEnd::Source, effect: Effect::Unclear, policies: vec!["out".to_owned()] };
    assert_eq!(effects, [unclear]);
}
