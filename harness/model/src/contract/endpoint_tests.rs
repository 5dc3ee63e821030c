//! Tests how a contract changes the endpoints that the manifests show.

use super::objective::{Serving, with_request_settings};
use gauntlet_manifests::endpoint::endpoints;

const SHOP: &str = "
{kind: Service, metadata: {name: web, namespace: shop}, spec: {selector: {app: shop}, ports: [{port: 80}]}}
---
{kind: Service, metadata: {name: db, namespace: shop}, spec: {selector: {app: shop}, ports: [{port: 1}]}}
---
kind: Deployment
metadata: {name: shop, namespace: shop}
spec: {template: {metadata: {labels: {app: shop}}, spec: {containers: [{name: a, ports: [{containerPort: 80}]}]}}}
";

#[test]
fn a_contract_overrides_and_adds_endpoints() {
    let objectives = "
- {name: db, unavailableAtMost: 2s}
- {name: web, url: 'http://web.shop.svc/cart', expect: 200, planned: {errorsAtMost: 0.2%}}
- {name: shop, service: web, url: 'https://shop.example/cart', promise: p}
- {name: gone}
";
    let objectives: Vec<Serving> = gauntlet_manifests::yaml::parse("o", objectives).unwrap();
    let found = with_request_settings(endpoints(&gauntlet_manifests::yaml::parse_all("m", SHOP).unwrap()), &objectives);
    let found: Vec<_> = found
        .iter()
        .map(|endpoint| (&*endpoint.name, &*endpoint.url, endpoint.expect, endpoint.is_outside()))
        .collect();
    assert_eq!(
        found,
        [
            ("web", "http://web.shop.svc/cart", Some(200), false),
            ("db", "tcp://db.shop.svc:1", None, false),
            ("shop", "https://shop.example/cart", None, true),
        ]
    );
}
