//! Recognises in manifests the workloads that may be proxies of a store, without I/O.

use gauntlet_manifests::endpoint::is_headless;
use gauntlet_manifests::settings::Settings;
use gauntlet_manifests::stores::program;
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifests, is_tcp, list, target_port};
use gauntlet_model::contract::store::Proxy;
use serde_json::Value;

/// General-purpose proxies. A workload that runs one is considered only if its configuration names the store.
const GENERAL_PROXIES: &[&str] = &["haproxy", "envoy"];

/// A Service port whose workload may be a proxy in front of a store, judging by the manifests.
pub struct Suggestion {
    pub proxy: Proxy,
    pub port: u64,
    /// Whether the workload runs a proxy for the store's protocol, and its settings also name the store.
    pub is_certain: bool,
}

/// Whether the image of a container is that of one of these programs.
pub fn runs_any(container: &Value, programs: &[&str]) -> bool {
    programs.iter().any(|name| program(container).contains(name))
}

/// The ports at which a workload may be a proxy of a store. The store is described by its [proxy
/// programs](super::Driver::proxy_programs), its port and the names of its Services.
pub fn suggested<'a>(
    manifests: &Manifests<'a>,
    workload: &Workload<'a>,
    programs: &[&str],
    store_port: u16,
    hosts: &[String],
) -> Vec<Suggestion> {
    let is_store_proxy = workload.containers().any(|container| runs_any(container, programs));
    let is_general_proxy = workload.containers().any(|container| runs_any(container, GENERAL_PROXIES));
    let is_separator = |letter: char| !letter.is_ascii_alphanumeric() && letter != '-';
    let settings = Settings::from_workload(manifests, workload);
    let names_store = settings.text.split(is_separator).any(|word| hosts.iter().any(|host| host == word));
    let is_proxy = is_store_proxy || (names_store && is_general_proxy);
    let mut suggestions = Vec::new();
    for service in manifests.services(workload) {
        for port in list(&service.object["spec"], "ports").filter(|port| is_tcp(port)) {
            let target = workload.port(target_port(port));
            let number = if is_headless(service) { target.map(u64::from) } else { port["port"].as_u64() };
            let has_port_of_store = number == Some(store_port.into()) || target == Some(store_port);
            let Some(number) = number.filter(|_| is_proxy || (names_store && has_port_of_store)) else { continue };
            let proxy = Proxy {
                client: format!("via-{}", service.name()),
                workload: workload.name.to_owned(),
                service: service.name().to_owned(),
                endpoint: format!("{}.{}.svc:{number}", service.name(), service.namespace()),
            };
            suggestions.push(Suggestion { proxy, port: number, is_certain: is_store_proxy && names_store });
        }
    }
    suggestions
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_manifests::Manifest;
    use serde_json::json;

    /// The proxy endpoints that are suggested for a workload with this image, argument and port. The store is a
    /// PostgreSQL with the Service `db`.
    fn endpoints(image: &str, argument: &str, port: u16) -> Vec<String> {
        let labels = json!({"app": "front"});
        let container = json!({"name": "front", "image": image, "args": [argument]});
        let template = json!({"metadata": {"labels": labels}, "spec": {"containers": [container]}});
        let objects = Manifest::rendered(&[
            json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "front"},
                "spec": {"selector": {"matchLabels": labels}, "template": template}}),
            json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "front"},
                "spec": {"selector": labels, "ports": [{"port": port}]}}),
        ]);
        let manifests = Manifests::new(&objects);
        let found = suggested(&manifests, &manifests.workloads[0], &["pgbouncer"], 5432, &["db".to_owned()]);
        found.into_iter().map(|suggestion| suggestion.proxy.endpoint).collect()
    }

    #[test]
    fn a_proxy_is_suggested_by_its_program_or_port_and_an_application_is_not() {
        for (image, argument, port, is_suggested) in [
            ("haproxytech/haproxy-alpine:3", "db-0.db:5432", 5000, true),
            ("haproxy:3", "web:80", 80, false),
            ("edoburu/pgbouncer", "/etc/secret.ini", 6432, true),
            ("proxysql/proxysql", "/etc/secret.cnf", 6033, false),
            ("alpine/socat", "TCP:db:5432", 5432, true),
            ("alpine/socat", "TCP:elsewhere:5432", 5432, false),
            ("shop/web", "postgres://db:5432/shop", 80, false),
        ] {
            let expected = Vec::from_iter(is_suggested.then(|| format!("front.default.svc:{port}")));
            assert_eq!(endpoints(image, argument, port), expected, "{image} {argument}");
        }
    }
}
