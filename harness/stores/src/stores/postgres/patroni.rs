//! Patroni-managed PostgreSQL clusters: finds the address at which clients reach the current primary.

use super::POOLERS;
use crate::driver::proxies::suggested;
use gauntlet_manifests::stores::program;
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, Manifests, list, target_port};
use serde_json::Value;

/// Labels with which Patroni, or its callbacks, mark the primary's pod.
const ROLES: [&str; 3] = ["role", "spilo-role", "patroni.dev/role"];

const PRIMARY_ROLES: [&str; 3] = ["master", "primary", "leader"];

/// Variables that name the cluster. Patroni itself manages the endpoints of a selectorless Service with that name.
const SCOPES: [&str; 2] = ["PATRONI_SCOPE", "SCOPE"];

/// Whether Patroni decides which of the pods is the primary.
pub fn elects_primary(workload: &Workload<'_>, container: &Value) -> bool {
    let name = program(container);
    let runs_patroni = || workload.commands().contains("patroni");
    workload.replicas() > 1 && (name == "patroni" || name.starts_with("spilo") || runs_patroni())
}

/// The `host:port` that leads to the primary: a pooler in front of it, if one serves the servers' port, or else a
/// Service. `None` if neither can be determined from the manifests.
pub fn endpoint(manifests: &Manifests<'_>, workload: &Workload<'_>, container: &Value, port: u16) -> Option<String> {
    let mut services = manifests.by_kind("Service").filter(|service| service.namespace() == workload.namespace);
    let primary = services.find(|service| leads_to_primary(service, workload, container))?;
    let hosts = [primary.name().to_owned()];
    let in_namespace = manifests.workloads.iter().filter(|other| other.namespace == workload.namespace);
    let mut suggestions = in_namespace.flat_map(|other| suggested(manifests, other, POOLERS, port, &hosts));
    let pooler = suggestions.find(|suggestion| suggestion.is_certain && suggestion.port == u64::from(port));
    let has_port = list(&primary.object["spec"], "ports").any(|entry| entry["port"] == port);
    let direct = has_port.then(|| format!("{}.{}.svc:{port}", primary.name(), primary.namespace()));
    pooler.map(|suggestion| suggestion.proxy.endpoint).or(direct)
}

fn leads_to_primary(service: &Manifest, workload: &Workload<'_>, container: &Value) -> bool {
    let spec = &service.object["spec"];
    let targets_workload_port = || list(spec, "ports").any(|port| workload.port(target_port(port)).is_some());
    let Some(selector) = spec["selector"].as_object().filter(|selector| !selector.is_empty()) else {
        let mut scopes = list(container, "env").filter(|variable| SCOPES.iter().any(|name| variable["name"] == *name));
        return spec["type"] != "ExternalName" && scopes.any(|scope| scope["value"] == service.name());
    };
    let labels = workload.labels();
    let is_role = |key: &str| ROLES.contains(&key);
    let (roles, others): (Vec<_>, Vec<_>) = selector.iter().partition(|(key, _)| is_role(key));
    let is_primary = |value: &Value| value.as_str().is_some_and(|role| PRIMARY_ROLES.contains(&role));
    !roles.is_empty()
        && roles.iter().all(|(_, value)| is_primary(value))
        && others.iter().all(|(key, value)| labels.get(key.as_str()).copied() == value.as_str())
        && targets_workload_port()
}
