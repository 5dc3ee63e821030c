//! Tests that a run never reports an untested check as passed, and that a defect in the manifests does not disable the
//! check that should find it.

use crate::support::{Place, run_as_root};
use gauntlet_recording::event::{Event, Record};
use serde_json::json;

/// Manifests of a shop without an autoscaler or a certificate. Its NetworkPolicy blocks port 9000, and the rate limit
/// of its Ingress exempts all clients.
const SHOP: &str = "
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: shop/web:1, ports: [{containerPort: 8080}, {containerPort: 9000}]}]}
---
apiVersion: v1
kind: Service
metadata: {name: web, namespace: shop}
spec: {selector: {app: web}, ports: [{name: web, port: 8080}, {name: admin, port: 9000}]}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: web, namespace: shop}
spec: {podSelector: {}, ingress: [{ports: [{port: 8080}]}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  namespace: shop
  annotations: {nginx.ingress.kubernetes.io/limit-rps: '5', nginx.ingress.kubernetes.io/limit-whitelist: 0.0.0.0/0}
spec:
  rules:
    - host: shop.example
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 8080}}}}]}
";

const CONTRACT: &str = "
name: shop
title: A shop
document: none
overlays: {production: {path: shop.yaml, default: true}}
promises:
  - {id: scales, says: It scales, reference: README}
  - {id: tls, says: It has a certificate, reference: README}
  - {id: admin, says: It has a second Ingress, reference: README}
prerequisites:
  namespaces: [shop]
  authorities: [{name: shop, commonName: Shop}]
  certificates: [{secret: tls, namespace: shop, authority: shop, commonName: shop.example, usage: [server]}]
images:
  - {name: shop/web, runs: {listener: [8080, 9000]}}
workloads:
  - {name: web, kind: Deployment, namespace: shop, labels: {app: web}, ports: [{name: web, port: 8080}, {name: admin, port: 9000}]}
objects:
  - {kind: HorizontalPodAutoscaler, has: {spec: {scaleTargetRef: {kind: Deployment, name: web}}}, promise: scales}
ingresses:
  - {name: web, tls: tls, routes: [{path: /, workload: web, port: 8080}], promise: tls}
  - {name: admin, routes: [{path: /, workload: web, port: 9000}], promise: admin}
";

/// The exit code of a run of these scenarios, and its results as `check subject outcome`.
fn results(only: &str) -> (i32, Vec<String>) {
    let files = [("shop.yaml", SHOP), ("system.yaml", CONTRACT)];
    let ended = run_as_root(&files, &format!(". --nodes 1 --ideal --events - --only {only}"));
    assert!([0, 1, 3].contains(&ended.code), "no verdict, but exit code {}: {}", ended.code, ended.stderr);
    assert!(!ended.stdout.contains("no data is lost"), "nothing is written: {}", ended.stdout);
    let line = |line: &str| {
        let Event::Checked { result, .. } = Record::from_line(line).unwrap().event else { return None };
        let subject =
            result.check.subject.and_then(|subject| Some(format!(" {}", subject.name()?))).unwrap_or_default();
        Some(format!("{}{subject} {}", result.check.id, json!(result.outcome).as_str().unwrap()))
    };
    (ended.code, ended.stdout.lines().filter_map(line).collect())
}

fn assert_has(found: &[String], expected: &[&str]) {
    for expected in expected {
        assert!(found.iter().any(|line| line == expected), "{expected:?} is not in {found:#?}");
    }
}

fn a_promise_about_what_is_not_deployed_fails() {
    let (code, found) = results("autoscaler.load,ingress.routes");
    let expected = [
        "autoscaler.load/scales-out web failed",
        "ingress.routes/certificate-fits web failed",
        "ingress.routes/routes-answer admin failed",
        "ingress.routes/routes-answer web passed",
        "ingress.routes/rate-limited web skipped",
    ];
    assert_has(&found, &expected);
    assert_eq!(code, 1);
}

fn a_promised_built_in_check_about_what_is_not_deployed_fails() {
    let contract =
        "{name: shop, title: A shop, document: none, overlays: {production: {path: shop.yaml, default: true}},
      prerequisites: {namespaces: [shop]}, images: [{name: shop/web, runs: {listener: [8080]}}],
      workloads: [{name: web, kind: Deployment, namespace: shop, labels: {app: web}}],
      promises: [{id: all, says: It has all, reference: README,
        builtInChecks: [kubernetes.autoscales, kubernetes.ingress-routes-work]}]}";
    let web = SHOP.split("---").find(|object| object.contains("kind: Deployment")).unwrap();
    let files = [("shop.yaml", web), ("system.yaml", contract)];
    let ended = run_as_root(&files, ". --nodes 1 --ideal --only autoscaler.load,ingress.routes");
    assert!(ended.stdout.contains("2 failed"), "{}{}", ended.stdout, ended.stderr);
}

fn a_port_that_policies_close_is_not_reported_to_answer() {
    let (_, found) = results("deployment.ready");
    let expected =
        ["deployment.ready/service-answers web passed", "deployment.ready/service-answers web (port 9000) skipped"];
    assert_has(&found, &expected);
}

fn no_stub_is_reported_to_have_run_without_a_cluster() {
    let place = Place::with_files(&[("shop.yaml", SHOP)]);
    let ended = place.gauntlet(&["run", "shop.yaml", "--only", "deployment.manifests"]);
    assert!(ended.stdout.contains("passed") && !ended.stdout.contains("stubs ran"), "{}", ended.stdout);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        a_promise_about_what_is_not_deployed_fails,
        #[slow]
        a_promised_built_in_check_about_what_is_not_deployed_fails,
        #[slow]
        a_port_that_policies_close_is_not_reported_to_answer,
        no_stub_is_reported_to_have_run_without_a_cluster,
    ]
}
