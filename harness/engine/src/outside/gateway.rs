//! Access to hosts through Gateways, and the status of their routes. Does no I/O.
//!
//! Rules: gateway-api.sigs.k8s.io/reference/spec, under `RouteParentStatus` and `GatewayConditionType`.

use super::{EntryPoint, Secret};
use gauntlet_manifests::certificate::covers;
use gauntlet_manifests::list;
use serde_json::Value;
use std::collections::BTreeSet;

/// Condition reasons which mean that the controller is still reconciling or the cluster lacks resources. A condition
/// with such a reason is not treated as a rejection.
const PENDING_REASONS: [&str; 5] =
    ["Pending", "NotReconciled", "NoResources", "AddressNotAssigned", "AddressNotUsable"];

/// The entry points for a host, from the routes that match it.
pub fn by_routes(host: &str, gateways: &[Value], routes: &[Value]) -> Vec<EntryPoint> {
    routes.iter().flat_map(|route| route_entry_points(host, gateways, route)).collect()
}

/// The entry points for a host, from the Gateways that listen for it, whether or not a route is known.
pub fn by_listeners(host: &str, gateways: &[Value]) -> Vec<EntryPoint> {
    let listening = gateways.iter().filter(|gateway| listeners(host, gateway, &Value::Null).next().is_some());
    listening.map(|gateway| gateway_entry_point(host, gateway, &Value::Null)).collect()
}

fn route_entry_points(host: &str, gateways: &[Value], route: &Value) -> Vec<EntryPoint> {
    let names: Vec<&str> = list(&route["spec"], "hostnames").filter_map(Value::as_str).collect();
    if !names.is_empty() && !names.iter().any(|name| covers(name, host)) {
        return vec![];
    }
    let entry_point = |parent: &Value| {
        let is_parent = |gateway: &&Value| {
            gateway["metadata"]["name"] == parent["name"] && namespace(gateway) == namespace_of(parent, route)
        };
        let gateway = gateways.iter().find(is_parent)?;
        // A route without hostnames inherits those of the listeners.
        let is_for_host = !names.is_empty() || listeners(host, gateway, &parent["sectionName"]).next().is_some();
        let entry_point = gateway_entry_point(host, gateway, &parent["sectionName"]);
        is_for_host
            .then(|| EntryPoint { denied: entry_point.denied.clone().or_else(|| denial(route, parent)), ..entry_point })
    };
    let parents = list(&route["spec"], "parentRefs")
        .filter(|parent| parent["kind"].as_str().is_none_or(|kind| kind == "Gateway"));
    parents.filter_map(entry_point).collect()
}

fn gateway_entry_point(host: &str, gateway: &Value, section: &Value) -> EntryPoint {
    let references = listeners(host, gateway, section).flat_map(|listener| list(&listener["tls"], "certificateRefs"));
    let secret = |reference: &Value| -> Option<Secret> {
        Some((namespace_of(reference, gateway).to_owned(), reference["name"].as_str()?.to_owned()))
    };
    let conditions = list(&gateway["status"], "conditions");
    EntryPoint {
        address: super::address(list(&gateway["status"], "addresses").map(|entry| &entry["value"])),
        secrets: references.filter_map(secret).collect::<BTreeSet<Secret>>(),
        denied: refused(conditions, &["Accepted", "Programmed"]).map(|why| format!("{} {why}", named(gateway))),
    }
}

/// The listeners that match a host, restricted to `section` if it is set.
fn listeners<'a>(host: &str, gateway: &'a Value, section: &Value) -> impl Iterator<Item = &'a Value> {
    let is_for_host = move |listener: &&Value| {
        (section.is_null() || listener["name"] == *section)
            && covers(listener["hostname"].as_str().unwrap_or("*"), host)
    };
    list(&gateway["spec"], "listeners").filter(is_for_host)
}

/// Why the controller rejected the route for that parent.
fn denial(route: &Value, parent: &Value) -> Option<String> {
    let is_about_parent = |status: &&Value| {
        let about = &status["parentRef"];
        about["name"] == parent["name"]
            && about["sectionName"] == parent["sectionName"]
            && namespace_of(about, route) == namespace_of(parent, route)
    };
    let conditions =
        list(&route["status"], "parents").filter(is_about_parent).flat_map(|status| list(status, "conditions"));
    refused(conditions, &["Accepted"]).map(|why| format!("{} {why}", named(route)))
}

/// Describes the first condition of these types that is a rejection.
fn refused<'a>(mut conditions: impl Iterator<Item = &'a Value>, kinds: &[&str]) -> Option<String> {
    let is_refusal = |condition: &&Value| {
        kinds.contains(&text(condition, "type"))
            && text(condition, "status") == "False"
            && !PENDING_REASONS.contains(&text(condition, "reason"))
    };
    let found = conditions.find(is_refusal)?;
    let kind = text(found, "type");
    let reason = text(found, "reason");
    let message = text(found, "message");
    Some(format!("is not {}: {reason}: {message}", kind.to_lowercase()))
}

fn text<'a>(object: &'a Value, field: &str) -> &'a str {
    object[field].as_str().unwrap_or_default()
}

fn namespace(object: &Value) -> &str {
    object["metadata"]["namespace"].as_str().unwrap_or("default")
}

/// The namespace of a reference's target, defaulting to that of the referring object.
fn namespace_of<'a>(reference: &'a Value, object: &'a Value) -> &'a str {
    reference["namespace"].as_str().unwrap_or_else(|| namespace(object))
}

fn named(object: &Value) -> String {
    format!("{} {}/{}", text(object, "kind"), namespace(object), text(&object["metadata"], "name"))
}

#[cfg(test)]
#[path = "gateway_tests.rs"]
mod tests;
