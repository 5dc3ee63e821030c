//! Tests of what depends on an absent operator.

use super::*;
use crate::Contract;
use crate::connections::Edge;
use gauntlet_manifests::yaml;

const DATABASE: &str = "{apiVersion: db.example/v1, kind: Database, metadata: {name: orders, namespace: default},
    spec: {output: {secretName: login}, backup: {name: cloud, key: id}}}\n";

fn pod(name: &str, container: &str) -> String {
    format!(
        "---\n{{kind: Pod, metadata: {{name: {name}, labels: {{app: {name}}}}}, spec: {{containers: [{{{container}}}]}}}}
---\n{{kind: Service, metadata: {{name: {name}}}, spec: {{selector: {{app: {name}}}, ports: [port: 80]}}}}\n"
    )
}

fn absent(text: &str) -> AbsentOperators {
    let all = Manifest::rendered(&yaml::parse_all("a", text).unwrap());
    let empty = Contract::empty("shop", "live", "deploy").unwrap();
    AbsentOperators::new(empty.for_overlay(None).unwrap(), &Manifests::new(&all))
}

fn needs(dependents: &Dependents) -> String {
    Vec::from_iter(dependents.values().map(|dependent| dependent.needs.as_str())).join(", ")
}

#[test]
fn a_workload_depends_on_missing_objects_that_are_named_after_a_resource_or_in_it() {
    let alias = "---\n{kind: Service, metadata: {name: db}, spec: {selector: {cluster: orders}}}\n";
    for (container, expected) in [
        ("args: [nc -z orders-rw 5432]", "Service orders-rw"),
        ("args: [psql, -h, orders]", "Service orders"),
        ("env: [{name: URL, value: 'postgres://a:b@orders-rw.default.svc/c'}]", "Service orders-rw"),
        ("env: [{name: PGHOST, value: db}]", "Service db"),
        ("envFrom: [secretRef: {name: orders-app}]", "Secret orders-app"),
        ("envFrom: [secretRef: {name: login}]", "Secret login"),
        ("envFrom: [configMapRef: {name: orders-ca}]", "ConfigMap orders-ca"),
        ("envFrom: [secretRef: {name: cloud}, configMapRef: {name: settings}]", ""),
        ("args: [echo orders-worker failed, 'http://orders.com', 'orders-rw.other.svc', 'http://orders-api']", ""),
        ("env: [{name: DB_NAME, value: orders}, {name: DB_HOST, value: ordres-rw}]", ""),
    ] {
        let text = [DATABASE, alias, &pod("web", container), &pod("orders-api", "")].concat();
        assert_eq!(needs(absent(&text).dependents()), expected, "{container}");
    }
}

#[test]
fn resources_that_are_only_settings_have_no_dependents() {
    for kind in ["ServiceMonitor", "CiliumNetworkPolicy", "BackendConfig"] {
        assert!(absent(&DATABASE.replace("Database", kind)).is_empty(), "{kind}");
    }
}

#[test]
fn an_observed_call_makes_dependents_of_its_caller_and_of_their_callers() {
    let pods = [pod("api", "args: ['http://web']"), pod("web", "args: ['http://api']"), pod("other", "")];
    let absent = absent(&(DATABASE.to_owned() + &pods.concat()));
    assert!(absent.dependents().is_empty());
    let from = Peer { kind: "Pod".into(), namespace: "default".into(), name: "api".into() };
    let mut graph = Graph::default();
    let to = Peer::host("orders-rw");
    graph.add([Edge { from, to, port: None, setting: None, is_observed: true, obstacles: vec![] }]);
    assert_eq!(needs(&absent.dependents_with(&graph)), "Service orders-rw, Pod api");
}
