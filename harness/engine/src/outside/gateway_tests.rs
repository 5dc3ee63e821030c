//! Tests with Gateways and routes whose status a controller has set.

use super::*;
use serde_json::json;

fn gateway(conditions: &Value) -> Value {
    json!({
        "kind": "Gateway",
        "metadata": {"name": "edge", "namespace": "infra"},
        "spec": {
            "listeners": [
                {"name": "http", "hostname": "*.example"},
                {"name": "https", "hostname": "shop.example", "tls": {"certificateRefs": [{"name": "shop-tls"}]}},
                {
                    "name": "cart",
                    "hostname": "cart.example",
                    "tls": {"certificateRefs": [{"name": "c", "namespace": "shop"}]},
                },
            ],
        },
        "status": {"addresses": [{"type": "IPAddress", "value": "10.0.0.9"}], "conditions": conditions},
    })
}

fn route(hostnames: &Value, section: &Value, conditions: &Value) -> Value {
    let mut parent = json!({"name": "edge", "namespace": "infra"});
    if !section.is_null() {
        parent["sectionName"] = section.clone();
    }
    json!({
        "kind": "HTTPRoute",
        "metadata": {"name": "web", "namespace": "shop"},
        "spec": {"hostnames": hostnames, "parentRefs": [parent]},
        "status": {"parents": [{"parentRef": parent, "conditions": conditions}]},
    })
}

fn condition(kind: &str, status: &str, reason: &str) -> Value {
    json!([{"type": kind, "status": status, "reason": reason, "message": "why"}])
}

#[test]
fn a_route_leads_in_by_its_gateway_with_the_certificates_of_the_listeners() {
    let gateways = [gateway(&json!([]))];
    let none = json!([]);
    let all = Value::Null;
    for (host, names, section, secrets) in [
        ("shop.example", json!(["shop.example"]), &all, Some(vec!["infra/shop-tls"])),
        ("shop.example", json!(["shop.example"]), &json!("http"), Some(vec![])),
        ("cart.example", json!(["*.example"]), &all, Some(vec!["shop/c"])),
        ("cart.example", json!([]), &json!("cart"), Some(vec!["shop/c"])),
        ("other.elsewhere", json!(["shop.example"]), &all, None),
        ("other.elsewhere", json!([]), &all, None),
    ] {
        let found = by_routes(host, &gateways, &[route(&names, section, &none)]);
        let way = found.first();
        assert_eq!(way.and_then(|way| way.address.as_deref()), secrets.as_ref().map(|_| "10.0.0.9"), "{host} {names}");
        let named = way.map(|way| way.secrets.iter().map(|(at, name)| format!("{at}/{name}")).collect::<Vec<String>>());
        assert_eq!(named, secrets.map(|names| names.into_iter().map(str::to_owned).collect()), "{host} {names}");
    }
}

#[test]
fn a_gateway_that_listens_for_a_host_is_a_way_to_it_without_a_route() {
    let found = by_listeners("shop.example", &[gateway(&json!([]))]);
    assert_eq!(found.iter().filter_map(|way| way.address.as_deref()).collect::<Vec<_>>(), ["10.0.0.9"]);
    assert!(by_listeners("other.elsewhere", &[gateway(&json!([]))]).is_empty());
}

#[test]
fn rejected_routes_are_distinguished_from_pending_ones() {
    let fine = json!([]);
    for (of_gateway, of_route, expected) in [
        (fine.clone(), condition("Accepted", "True", "Accepted"), None),
        (fine.clone(), condition("Accepted", "False", "Pending"), None),
        (fine.clone(), condition("Accepted", "Unknown", "Pending"), None),
        // A route with a missing backend does not count as rejected: clients send requests to it, and those fail.
        (fine.clone(), condition("ResolvedRefs", "False", "BackendNotFound"), None),
        (
            fine.clone(),
            condition("Accepted", "False", "NotAllowedByListeners"),
            Some("HTTPRoute shop/web is not accepted: NotAllowedByListeners: why"),
        ),
        (condition("Programmed", "False", "AddressNotAssigned"), fine.clone(), None),
        (
            condition("Programmed", "False", "Invalid"),
            fine.clone(),
            Some("Gateway infra/edge is not programmed: Invalid: why"),
        ),
    ] {
        let route = route(&json!(["shop.example"]), &Value::Null, &of_route);
        let found = by_routes("shop.example", &[gateway(&of_gateway)], &[route]);
        assert_eq!(found.len(), 1);
        assert_eq!(found[0].denied.as_deref(), expected);
    }
}
