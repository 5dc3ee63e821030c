//! Finds failing calls between workloads. A call is reported if the manifests declare it, a pod was observed to attempt
//! it, and it cannot succeed.

use super::declared::{self, CallBlocked, NoServicePort};
use super::policies::has_plugin_policies;
use super::{Edge, Graph, Peer};
use gauntlet_findings::finding::{Finding, by_name};
use gauntlet_findings::findings;
use gauntlet_manifests::Manifests;
use std::collections::BTreeMap;

findings! {
    DeclaredCallFails { call: String, setting: String, obstacle: Finding } = "declared-call-fails"
        => format!("{obstacle}; the address is in its {setting}");
}

/// Returns a finding, with the caller, for each call that failed in the `observed` graph and whose address is in the
/// caller's settings. A failure counts only if the manifests also show an obstacle to the call, since otherwise the
/// failure may be specific to this cluster.
pub fn declared_calls(manifests: &Manifests<'_>, observed: &Graph) -> Vec<(Peer, Finding)> {
    let has_plugin_policies = has_plugin_policies(manifests);
    let is_certain =
        |obstacle: &Finding| obstacle.is::<NoServicePort>() || (obstacle.is::<CallBlocked>() && !has_plugin_policies);
    let declared_graph = declared::graph(manifests);
    let failure = |observed_edge: &Edge| {
        let obstacle = observed_edge.obstacles.first()?.clone();
        let mut blocked_edges = declared_graph.edges().iter().filter(|edge| edge.obstacles.iter().any(is_certain));
        let declared_edge = blocked_edges.find(|edge| {
            edge.from == observed_edge.from
                && edge.to == observed_edge.to
                && (edge.port.is_none() || edge.port == observed_edge.port)
        })?;
        let call = declared_edge.obstacles.iter().find_map(call_of).unwrap_or_default().to_owned();
        Some((
            observed_edge.from.clone(),
            Finding::from(DeclaredCallFails { call, setting: declared_edge.setting.clone()?, obstacle }),
        ))
    };
    observed.edges().iter().filter_map(failure).collect()
}

/// Removes from `warning`, which lists lint findings, the calls that `failures` already report, so that no call is
/// reported twice. Returns `None` if no lint finding is left.
pub fn without_failed_calls(warning: &Finding, failures: &[&Finding]) -> Option<Finding> {
    let all = by_object(warning);
    let failed: Vec<_> = failures.iter().copied().flat_map(by_object).collect();
    let mut remaining = all.clone();
    for (caller, failures) in &failed {
        let Some(caller_findings) = remaining.get_mut(caller) else { continue };
        for failure in failures.iter().filter(|failure| failure.is::<DeclaredCallFails>()) {
            caller_findings.retain(|finding| call_of(finding) != call_of(failure));
        }
    }
    if remaining == all {
        return Some(warning.clone());
    }
    remaining.retain(|_, caller_findings| !caller_findings.is_empty());
    (!remaining.is_empty()).then(|| Finding { message: by_name(&remaining), ..warning.clone() }.summarized("{finding}"))
}

/// Reads the findings that are nested in `finding`. They are grouped by the object that they are about, such as
/// `Deployment web`.
fn by_object(finding: &Finding) -> BTreeMap<String, Vec<Finding>> {
    let findings = finding.values.get("findings").cloned();
    findings.and_then(|findings| serde_json::from_value(findings).ok()).unwrap_or_default()
}

fn call_of(obstacle: &Finding) -> Option<&str> {
    obstacle.values.get("call")?.as_str()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::{object, workload};
    use gauntlet_manifests::Manifest;
    use serde_json::{Value, json};

    fn deployment(name: &str, address: &str) -> Value {
        let variables = json!([{"name": "CART_ADDR", "value": address}]);
        let container = json!({"name": name, "image": name, "ports": [{"containerPort": 8080}], "env": variables});
        workload("Deployment", name, json!({"containers": [container]}))
    }

    #[test]
    fn a_call_that_has_failed_is_no_warning_too() {
        let listed = |caller: &str, findings: Vec<Finding>| {
            Finding::new("in-manifests", vec![("findings", json!({caller: findings}))], "as it was".to_owned())
        };
        let blocked = |call: &&str| Finding::from(CallBlocked { call: (*call).to_owned(), by: "a policy".to_owned() });
        let obstacle = Finding::quote("dropped");
        let fails = DeclaredCallFails { call: "cart".to_owned(), setting: "command".to_owned(), obstacle };
        let failure = listed("Deployment web", vec![fails.into()]);
        for (caller, calls, expected) in [
            ("Deployment web", vec!["cart"], None),
            ("Deployment web", vec!["cart", "db"], Some("it calls db")),
            ("Deployment admin", vec!["cart"], Some("as it was")),
        ] {
            let left = without_failed_calls(&listed(caller, calls.iter().map(blocked).collect()), &[&failure]);
            assert_eq!(left.is_some(), expected.is_some(), "{caller}: {left:?}");
            let message = left.map(|finding| finding.message).unwrap_or_default();
            assert!(message.contains(expected.unwrap_or_default()) && !message.contains("cart"), "{message}");
        }
    }

    #[test]
    fn a_call_fails_only_if_the_settings_have_its_address_and_the_manifests_its_obstacle() {
        let ports = json!([{"port": 80, "targetPort": 8080}]);
        let service = object("Service", "cart", json!({"selector": {"app": "cart"}, "ports": ports}));
        let denial = object("NetworkPolicy", "cart", json!({"podSelector": {}, "policyTypes": ["Ingress"]}));
        let plugin = json!({"apiVersion": "cilium.io/v2", "kind": "CiliumNetworkPolicy", "metadata": {"name": "cart"}});
        for (address, policies, kind, port, has_failed, expected) in [
            ("cart:80", vec![denial.clone()], "Deployment", 8080, true, 1),
            ("cart:81", vec![], "Service", 81, true, 1),
            ("cart:80", vec![denial.clone()], "Deployment", 8080, false, 0),
            ("cart:80", vec![denial.clone()], "Deployment", 9090, true, 0),
            ("cart:80", vec![denial.clone(), plugin], "Deployment", 8080, true, 0),
            ("cart:80", vec![], "Deployment", 8080, true, 0),
            ("cart:80", vec![], "Service", 81, true, 0),
            ("", vec![denial], "Deployment", 8080, true, 0),
        ] {
            let mut objects = vec![deployment("web", address), deployment("cart", ""), service.clone()];
            objects.extend(policies);
            let mut observed = Graph::default();
            observed.add([Edge {
                from: Peer::new("Deployment", "default", "web"),
                to: Peer::new(kind, "default", "cart"),
                port: Some(port),
                setting: None,
                is_observed: true,
                obstacles: Vec::from_iter(has_failed.then(|| Finding::quote("it failed"))),
            }]);
            let found = declared_calls(&Manifests::new(&Manifest::rendered(&objects)), &observed);
            assert_eq!(found.len(), expected, "{address} {kind} {port} {has_failed}: {found:?}");
        }
    }
}
