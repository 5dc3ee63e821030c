//! Patroni-managed PostgreSQL clusters: finds the address at which clients reach the current primary.

use gauntlet_core::manifests::settings::Settings;
use gauntlet_core::manifests::stores::program;
use gauntlet_core::manifests::workload::Workload;
use gauntlet_core::manifests::{Manifest, Manifests, list, target_port};
use serde_json::Value;

/// Labels with which Patroni, or its callbacks, mark the primary's pod.
const ROLES: [&str; 3] = ["role", "spilo-role", "patroni.dev/role"];

const PRIMARY_ROLES: [&str; 3] = ["master", "primary", "leader"];

/// Variables that name the cluster. Patroni itself manages the endpoints of a selectorless Service with that name.
const SCOPES: [&str; 2] = ["PATRONI_SCOPE", "SCOPE"];

/// Whether Patroni decides which of the pods is the primary.
pub fn elects_primary(workload: &Workload<'_>, container: &Value) -> bool {
    let name = program(container);
    let is_called = || workload.commands().contains("patroni");
    workload.replicas() > 1 && (name == "patroni" || name.starts_with("spilo") || is_called())
}

/// The `host:port` that leads to the primary: a PgBouncer in front of it, if one serves the servers' port, or else a
/// Service. `None` if neither can be determined from the manifests.
pub fn endpoint(manifests: &Manifests<'_>, workload: &Workload<'_>, container: &Value, port: u16) -> Option<String> {
    let mut services = manifests.by_kind("Service").filter(|service| service.namespace() == workload.namespace);
    let primary = services.find(|service| is_of_primary(service, workload, container))?;
    let poolers = manifests.workloads.iter().filter(|other| {
        other.containers().any(is_pooler)
            && other.namespace == workload.namespace
            && names(manifests, other, primary.name())
    });
    let of_poolers = poolers.flat_map(|pooler| manifests.services(pooler).collect::<Vec<&Manifest>>());
    let mut candidates = of_poolers.chain([primary]);
    let found = candidates.find(|service| list(&service.object["spec"], "ports").any(|it| it["port"] == port))?;
    Some(format!("{}.{}.svc:{port}", found.name(), found.namespace()))
}

pub fn is_pooler(container: &Value) -> bool {
    program(container) == "pgbouncer"
}

/// Whether a workload's settings mention this host.
fn names(manifests: &Manifests<'_>, workload: &Workload<'_>, host: &str) -> bool {
    let is_part = |c: char| !c.is_ascii_alphanumeric() && c != '-';
    Settings::from_workload(manifests, workload).text.split(is_part).any(|word| word == host)
}

fn is_of_primary(service: &Manifest, workload: &Workload<'_>, container: &Value) -> bool {
    let spec = &service.object["spec"];
    let sends = || list(spec, "ports").any(|port| workload.port(target_port(port)).is_some());
    let Some(selector) = spec["selector"].as_object().filter(|selector| !selector.is_empty()) else {
        let mut scopes = list(container, "env").filter(|it| SCOPES.iter().any(|name| it["name"] == *name));
        return spec["type"] != "ExternalName" && scopes.any(|scope| scope["value"] == service.name());
    };
    let labels = workload.labels();
    let is_role = |key: &str| ROLES.contains(&key);
    let (roles, others): (Vec<_>, Vec<_>) = selector.iter().partition(|(key, _)| is_role(key));
    let is_primary = |value: &Value| value.as_str().is_some_and(|role| PRIMARY_ROLES.contains(&role));
    !roles.is_empty()
        && roles.iter().all(|(_, value)| is_primary(value))
        && others.iter().all(|(key, value)| labels.get(key.as_str()).copied() == value.as_str())
        && sends()
}
