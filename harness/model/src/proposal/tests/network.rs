//! Tests of the network table proposed from NetworkPolicies, and of partly confirmed proposals.

use super::{SHOP, deployment, proposed};
use crate::Contract;

#[test]
fn policies_become_unconfirmed_rows_and_unsupported_parts_are_reported() {
    let (text, _) = proposed(SHOP);
    for row in [
        "restrictedIngress: [web]",
        "- {name: pods-of-ingress-nginx, namespace: ingress-nginx, unconfirmed: true}",
        "- {from: [pods-of-ingress-nginx], to: [web], ports: [3000, 3001], unconfirmed: true}",
        "- {from: [web], to: [dns], ports: [53], protocols: [udp], unconfirmed: true}",
        "- {from: [web], to: [bus], ports: [4222], unconfirmed: true}",
        "- {from: [web], to: [outside], ports: [443], unconfirmed: true}",
        "Is access to the cloud metadata service intended?\n    \
         - {from: [web], to: [metadata], ports: [443], unconfirmed: true}",
        "# Not understood, so add a row if needed: NetworkPolicy web in deploy/all.yaml: port {port: 9} of web",
        "open:\n    - {from: [web], to: [anywhere], protocols: [tcp, udp],\n       reference: \"not understood, \
         so left open: peer {ipBlock: {cidr: \\\"10.1.0.0/16\\\"}} of NetworkPolicy web\", unconfirmed: true}",
    ] {
        assert!(text.contains(row), "{row}\nis not in\n{text}");
    }
}

/// A NetworkPolicy for the `web` pods in namespace `a`.
fn policy(spec: &str) -> String {
    format!(
        "---\napiVersion: networking.k8s.io/v1\nkind: NetworkPolicy\nmetadata: {{name: web, namespace: a}}\n\
         spec: {{podSelector: {{matchLabels: {{app: web}}}}, {spec}}}\n"
    )
}

#[test]
fn a_port_does_not_get_the_protocol_of_another_port_of_its_rule() {
    let ports = "[{port: 53, protocol: UDP}, {port: 53}, {port: 123, protocol: UDP}, {port: 443}]";
    let rule = format!("{{to: [{{ipBlock: {{cidr: 0.0.0.0/0}}}}], ports: {ports}}}");
    let (text, _) = proposed(&(deployment("web", "") + &policy(&format!("egress: [{rule}]"))));
    for row in ["ports: [53], protocols: [tcp, udp],", "ports: [123], protocols: [udp],", "ports: [443], unconfirmed"] {
        assert!(text.contains(row), "{row}\nis not in\n{text}");
    }
}

#[test]
fn an_sctp_port_is_reported_and_not_proposed_as_tcp() {
    let rule = "{to: [{ipBlock: {cidr: 0.0.0.0/0}}], ports: [{port: 38412, protocol: SCTP}, {port: 443}]}";
    let (text, _) = proposed(&(deployment("web", "") + &policy(&format!("egress: [{rule}]"))));
    assert!(text.contains("ports: [443], unconfirmed"), "{text}");
    assert!(text.lines().any(|line| line.contains("add a row if needed") && line.contains("SCTP")), "{text}");
}

#[test]
fn peer_names_are_unique_and_valid_pod_names() {
    let from = |labels: &str| {
        format!("{{namespaceSelector: {{matchLabels: {{name: ext}}}}, podSelector: {{matchLabels: {{{labels}}}}}}}")
    };
    let peers: Vec<String> = ["app: My_App.v1", "app: one, tier: a", "app: one, tier: b"].map(from).into();
    let (text, contract) = proposed(&format!(
        "{}{}",
        deployment("web", ""),
        policy(&format!("policyTypes: [Ingress], ingress: [{{from: [{}], ports: [{{port: 80}}]}}]", peers.join(", ")))
    ));
    let network = contract.network.unwrap();
    let names: Vec<&str> = network.peers.iter().map(|peer| peer.name.value.as_str()).collect();
    assert_eq!(names, ["ext-my-app-v1", "ext-one", "ext-one-2"], "{text}");
    assert_eq!(network.peers[2].labels["tier"], "b");
    assert_eq!(network.ingress[0].from.len(), 3, "{text}");
}

/// The contract with every `unconfirmed` flag cleared, except those within the text `but`.
fn confirmed(text: &str, but: &str) -> Contract {
    let marked = text.replace(but, "KEPT");
    let text = marked.replace("unconfirmed: true", "unconfirmed: false").replace("KEPT", but);
    Contract::parse("system.yaml", &text).unwrap_or_else(|problems| panic!("{problems}\n{text}"))
}

#[test]
fn promise_stays_unconfirmed_while_its_objectives_are_unconfirmed() {
    let (shop, _) = proposed(SHOP);
    for (text, id, mark) in [
        (&shop, "drain", "promise: drain, unconfirmed: true"),
        (&shop, "network", "  promise: network\n  unconfirmed: true"),
    ] {
        assert!(text.contains(mark), "{mark} is not in\n{text}");
        let unconfirmed =
            |contract: &Contract| contract.unconfirmed_promises().map(str::to_owned).collect::<Vec<String>>();
        assert_eq!(unconfirmed(&confirmed(text, mark)), [id]);
        assert!(!confirmed(text, "\u{0}").is_unconfirmed(id));
    }
    assert!(shop.contains("namespace: ingress-nginx, unconfirmed: true"), "{shop}");
}

#[test]
fn a_confirmed_table_denies_nothing_that_a_policy_allows() {
    use crate::contract::network::{Flow, Protocol};
    let block = "{ipBlock: {cidr: 10.1.2.0/24}}";
    let front = "{podSelector: {matchLabels: {app: front}}}";
    for (from, ports, asked, now) in [
        (block, "[{port: 80}]", None, "left open"),
        (block, "[{port: 81}]", None, "denied"),
        (front, "[{port: 80}]", None, "denied"),
        (front, "[{port: 80}]", Some("front"), "allowed"),
        (front, "[{port: 60, endPort: 90}]", Some("front"), "allowed"),
        ("{podSelector: {}}", "[{port: 80}]", Some("pods-of-a"), "allowed"),
        ("{podSelector: {}}", "[{port: 80}]", None, "denied"),
    ] {
        let policy = policy(&format!("policyTypes: [Ingress], ingress: [{{from: [{from}], ports: {ports}}}]"));
        let (text, _) = proposed(&format!("{}---\n{}{policy}", deployment("web", ""), deployment("front", "")));
        let doubts = text.find("\n  open:").map_or("\u{0}", |from| &text[from..]);
        let network = confirmed(&text, doubts).network.unwrap();
        let flow = Flow { from: asked, to: Some("web"), port: 80, protocol: Protocol::Tcp };
        assert_eq!(network.expect(flow).word(), now, "{from} {ports} {asked:?}\n{text}");
    }
}

#[test]
fn a_policy_for_every_pod_restricts_those_without_labels_too() {
    use crate::contract::network::{Flow, Protocol};
    let deny = "{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: deny, namespace: a}, \
                spec: {podSelector: {}, policyTypes: [Ingress, Egress], egress: [{ports: [{port: 53}]}]}}\n";
    let (text, _) = proposed(&format!("{}---\n{deny}", deployment("web", "")));
    let network = confirmed(&text, "\u{0}").network.unwrap();
    for (to, port, expected) in [("web", 80, "denied"), ("dns", 53, "allowed"), ("dns", 54, "denied")] {
        let flow = Flow { from: Some("pods-of-a"), to: Some(to), port, protocol: Protocol::Tcp };
        assert_eq!(network.expect(flow).word(), expected, "{to} {port}\n{text}");
    }
}
