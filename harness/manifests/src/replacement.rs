//! *Replacement Services*: Services that stand in for hosts outside of the cluster, such as `db.example.com`. The user
//! marks such a Service with the [`ANNOTATION`]. This module finds and validates these Services, and makes
//! NetworkPolicies treat them like the external hosts.

pub use gauntlet_api_formats::replacement::{ANNOTATION, hosts};

use super::workload::Workload;
use super::{Manifest, Manifests, list, protocol, target_port};
use crate::{address, dns};
use gauntlet_api_formats::replacement::closeness;
use gauntlet_findings::Error;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// The Service that replaces this external host name.
pub fn service_for<'a>(manifests: &Manifests<'a>, name: &str) -> Option<&'a Manifest> {
    let covering =
        manifests.replacements().iter().filter_map(|service| Some((closeness(&service.object, name)?, *service)));
    covering.max_by_key(|(closeness, _)| *closeness).map(|(_, service)| service)
}

/// The Service in front of this workload that replaces an external host, if there is one.
pub fn service_of<'a>(manifests: &Manifests<'a>, workload: &Workload<'a>) -> Option<&'a Manifest> {
    manifests.services(workload).find(|service| !hosts(&service.object).is_empty())
}

/// Returns a hint that tells the user how to replace the external `host` with a Service.
pub fn hint(host: &str) -> String {
    format!(
        "to replace it, deploy a server as a further input, and annotate its Service with \
         `{ANNOTATION}: {host}`"
    )
}

/// Validates every use of the [`ANNOTATION`] in the manifests.
///
/// # Errors
/// An annotation would have no effect, or an ambiguous one. The message names the annotated object.
pub fn check(manifests: &Manifests<'_>) -> Result<(), Error> {
    let mut replaced_hosts = BTreeSet::new();
    for manifest in
        manifests.all.iter().filter(|manifest| !manifest.object["metadata"]["annotations"][ANNOTATION].is_null())
    {
        let hosts = hosts(&manifest.object);
        let has_selector = manifest.object["spec"]["selector"].as_object().is_some_and(|selector| !selector.is_empty());
        let problem = if manifest.kind() != "Service" || !has_selector {
            "belongs on a Service with a selector".to_owned()
        } else if hosts.is_empty() || !hosts.iter().all(|host| is_outside(host)) {
            // Do not quote the value, which may be a URL with a password.
            "takes names outside of the cluster, such as db.example.com: no URL, port or IP address".to_owned()
        } else if let Some(host) = hosts.into_iter().find(|host| !replaced_hosts.insert(host.clone())) {
            format!("names {host}, which is replaced already")
        } else {
            continue;
        };
        let object = format!("{} {}/{}", manifest.kind(), manifest.namespace(), manifest.name());
        return Err(Error::input(format!("{object}: the annotation {ANNOTATION} {problem}")));
    }
    Ok(())
}

/// Whether the host is an external domain that a Service can replace.
pub fn is_outside(host: &str) -> bool {
    let is_top_level = |label: &str| label.starts_with(char::is_alphabetic) && !label.contains('*');
    dns::is_subdomain(&host.replace('*', "x"))
        && host.rsplit_once('.').is_some_and(|(_, last)| is_top_level(last))
        && !address::is_qualified(host)
        && !["cluster.local", "*.local"].iter().any(|zone| host.ends_with(zone))
}

/// Generates NetworkPolicies that make each replacement Service behave like the external host that it replaces:
///
/// - The pods behind the Service are exempt from the user's policies in the Service's namespace.
/// - If an egress rule of the user allows any `ipBlock`, it also allows calls to the Service, on the ports of that
///   rule.
pub fn policies(manifests: &Manifests<'_>) -> Vec<Value> {
    let user_policies: Vec<&Manifest> =
        manifests.by_kind("NetworkPolicy").filter(|policy| policy.group() == "networking.k8s.io").collect();
    let mut specs = Vec::new();
    for service in manifests.replacements() {
        let pods = json!({"matchLabels": service.object["spec"]["selector"]});
        if user_policies.iter().any(|policy| policy.namespace() == service.namespace()) {
            specs.push((service.namespace(), json!({"podSelector": pods, "ingress": [{}], "egress": [{}]})));
        }
        let namespace = json!({"matchLabels": {"kubernetes.io/metadata.name": service.namespace()}});
        for policy in &user_policies {
            let spec = &policy.object["spec"];
            let allowed_ports =
                list(&service.object["spec"], "ports").filter(|port| allows_external_egress(spec, port));
            let ports: Vec<Value> =
                allowed_ports.map(|port| json!({"port": target_port(port), "protocol": protocol(port)})).collect();
            if !ports.is_empty() {
                let rule = json!({"to": [{"namespaceSelector": namespace, "podSelector": pods}], "ports": ports});
                let callers = spec["podSelector"].as_object().cloned().unwrap_or_default();
                let spec = json!({"podSelector": callers, "policyTypes": ["Egress"], "egress": [rule]});
                specs.push((policy.namespace(), spec));
            }
        }
    }
    let policy = |(number, (namespace, spec)): (usize, (&str, Value))| {
        let metadata = json!({"name": format!("gauntlet-replacement-{number}"), "namespace": namespace});
        json!({"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": metadata, "spec": spec})
    };
    specs.into_iter().enumerate().map(policy).collect()
}

/// Checks whether NetworkPolicies let `caller` reach some external address on at least one of these Service ports.
/// Returns `None` if they do. Otherwise returns a phrase that names the blocking policies, such as
/// `the egress rules of NetworkPolicy web`.
pub fn denial(manifests: &Manifests<'_>, caller: &Workload<'_>, ports: &[&Value]) -> Option<String> {
    let mut egress_policies = manifests.policies(caller);
    egress_policies.retain(|policy| policy.group() == "networking.k8s.io" && restricts_egress(&policy.object["spec"]));
    let is_allowed = egress_policies.is_empty()
        || ports.is_empty()
        || caller.spec()["hostNetwork"] == true
        || egress_policies
            .iter()
            .any(|policy| ports.iter().any(|port| allows_external_egress(&policy.object["spec"], port)));
    let names: Vec<&str> = egress_policies.iter().map(|policy| policy.name()).collect();
    (!is_allowed).then(|| format!("the egress rules of NetworkPolicy {}", names.join(", ")))
}

fn restricts_egress(policy: &Value) -> bool {
    match list(policy, "policyTypes").next() {
        Some(_) => list(policy, "policyTypes").any(|policy_type| policy_type == "Egress"),
        None => list(policy, "egress").next().is_some(),
    }
}

/// Whether a NetworkPolicy's spec allows egress to some address outside of the cluster, on the number and protocol of
/// this Service port.
fn allows_external_egress(policy: &Value, port: &Value) -> bool {
    let allows_port = |allowed: &Value| {
        let last = allowed["endPort"].as_u64().or(allowed["port"].as_u64());
        let has_number =
            allowed["port"].is_null() || (allowed["port"].as_u64()..=last).contains(&port["port"].as_u64());
        has_number && protocol(allowed) == protocol(port)
    };
    let opens = |rule: &Value| {
        (list(rule, "to").next().is_none() || list(rule, "to").any(|peer| peer["ipBlock"].is_object()))
            && (list(rule, "ports").next().is_none() || list(rule, "ports").any(allows_port))
    };
    restricts_egress(policy) && list(policy, "egress").any(opens)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn service(name: &str, hosts: &str) -> Value {
        json!({"kind": "Service", "metadata": {"name": name, "namespace": "other", "annotations": {ANNOTATION: hosts}},
            "spec": {"selector": {"app": name}, "ports": [{"port": 443, "targetPort": 9000}]}})
    }

    #[test]
    fn the_closest_domain_answers_also_for_buckets_below_it() {
        let all = Manifest::rendered(&[service("db", "DB.example.com."), service("files", "a.example, example.com")]);
        for (name, expected) in [("db.example.com", Some("db")), ("my.s3.example.com", Some("files")), ("com", None)] {
            assert_eq!(service_for(&Manifests::new(&all), name).map(Manifest::name), expected, "{name}");
        }
    }

    #[test]
    fn an_annotation_without_a_clear_effect_is_refused() {
        let checked = |hosts: &str| check(&Manifests::new(&Manifest::rendered(&[service("db", hosts)])));
        assert_eq!(checked("db.example.com s3.*.example.com"), Ok(()));
        for hosts in ["", "db", "*.*", "10.0.0.1", "db.example:5432", "db.shop.svc", "a.example, a.example"] {
            assert!(checked(hosts).is_err(), "{hosts}");
        }
    }

    #[test]
    fn only_a_rule_that_leads_outside_on_the_called_port_reaches_a_replacement() {
        let block = json!([{"ipBlock": {"cidr": "172.20.0.0/24"}}]);
        for (rule, is_open) in [
            (json!({"to": block, "ports": [{"port": 443}]}), true),
            (json!({"ports": [{"port": 400, "endPort": 500}]}), true),
            (json!({"to": block, "ports": [{"port": 9000}, {"port": "https"}, {"protocol": "UDP"}]}), false),
            (json!({"to": [{"namespaceSelector": {}}]}), false),
        ] {
            let all = Manifest::rendered(&[
                service("files", "s3.example.com"),
                json!({"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "out"},
                    "spec": {"podSelector": {}, "egress": [rule]}}),
                json!({"kind": "Job", "metadata": {"name": "upload"}}),
            ]);
            let manifests = Manifests::new(&all);
            let is_added =
                policies(&manifests).iter().any(|policy| policy["spec"]["egress"][0]["ports"][0]["port"] == 9000);
            let denied = denial(&manifests, &manifests.workloads[0], &[&all[0].object["spec"]["ports"][0]]);
            assert_eq!([is_added, denied.is_none()], [is_open; 2], "{rule}");
        }
    }
}
