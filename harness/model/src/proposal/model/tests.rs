//! Tests of what a contract changes in a model, and of the names in it.

use super::{Model, check_names};
use crate::fixtures::model;

const SHOP: &str = "
kind: StatefulSet
metadata: {name: web, namespace: shop}
spec:
  replicas: 3
  minReadySeconds: 155
  template:
    metadata: {labels: {app: web}}
    spec:
      priorityClassName: high
      containers: [{name: web, env: [{name: A, valueFrom: {secretKeyRef: {name: generated, key: token}}}]}]
---
{kind: Service, metadata: {name: web, namespace: shop}, spec: {selector: {app: web}, ports: [{port: 8080}]}}
---
{kind: Service, metadata: {name: pods, namespace: shop}, spec: {clusterIP: None, ports: [{port: 1}]}}
---
{kind: Service, metadata: {name: pods, namespace: bank}}
---
{kind: Secret, metadata: {name: login, namespace: shop}, stringData: {password: a}}
---
{kind: Ingress, metadata: {name: web, namespace: shop}, spec: {rules: [{host: shop.example.com}]}}
---
{apiVersion: a.example/v1, kind: Board, metadata: {name: news, namespace: shop}}
";

#[test]
fn nothing_is_generated_or_left_out_if_the_contract_lists_prerequisites() {
    for (entries, count) in [("promises: [{id: up, says: It is up}]", 1), ("prerequisites: {}", 0)] {
        let Model { contract, objects, left_out, .. } = model(entries, SHOP);
        let classes = objects.iter().filter(|object| object["kind"] == "PriorityClass").count();
        assert_eq!([contract.prerequisites.secrets.len(), classes, left_out.len()], [count; 3], "{entries}");
    }
}

#[test]
fn what_the_contract_states_wins_and_the_manifests_say_the_rest() {
    let web = "name: web, kind: StatefulSet, namespace: shop, labels: {app: web}";
    for (entries, replicas, seconds) in [
        (String::new(), 3, 600),
        (format!("workloads: [{{{web}}}]\nsteadyState: {{}}"), 3, 600),
        (format!("workloads: [{{{web}, replicas: 5}}]\nsteadyState: {{within: 5m}}"), 5, 300),
    ] {
        let contract = model(&entries, SHOP).contract;
        let deployment = contract.for_overlay(None).unwrap();
        assert_eq!(
            deployment.workloads().map(|workload| deployment.replicas(workload)).collect::<Vec<_>>(),
            [replicas]
        );
        assert_eq!(contract.steady_state.within.0.as_secs(), seconds, "{entries}");
    }
}

#[test]
fn names_that_stand_for_nothing_are_found() {
    let records = |host: &str, more: &str| {
        let url = format!("'http://{host}/{{value}}'");
        format!("records: [{{name: notes, write: {{put: {url}}}, read: {{get: {url}}}, {more}}}]\n")
    };
    let secret =
        |name: &str, key: &str| records("web:8080", &format!("secrets: {{a: {{secret: {name}, key: {key}}}}}"));
    for (entries, expected) in [
        (records("web.shop.svc:8080", ""), ""),
        (records("web-0.pods.shop.svc:9", ""), ""),
        (records("wbe:8080", ""), "no Service is called `wbe` in the overlay live"),
        (records("web.bank.svc:8080", ""), "no Service is called `web.bank.svc`"),
        (records("web", ""), "the Service `web` has no port 80\nhint: it has 8080"),
        (records("pods", ""), "several namespaces"),
        (records("shop.example.com", ""), "is the host of an Ingress"),
        (records("shop.example.com", "") + "endpoints: [{service: web, url: 'http://shop.example.com/'}]", ""),
        (records("news", "") + "prerequisites: {}", ""),
        (secret("login", "password"), ""),
        (secret("generated", "token"), ""),
        (secret("logn", "password"), "did you mean `login`?"),
        (secret("login", "pasword"), "the Secret `login` has no key `pasword`"),
        ("endpoints: [{service: wbe}]".to_owned(), "no Service is called `wbe`"),
    ] {
        let model = model(&entries, SHOP);
        let problems = check_names(model.contract.for_overlay(None).unwrap(), &model.objects);
        let problems = problems.err().map(|problems| problems.to_string()).unwrap_or_default();
        assert!(problems.contains(expected) && problems.is_empty() == expected.is_empty(), "{entries}: {problems}");
    }
}
