//! The host names in TLS URLs of the containers' environment that lead to a pod of a store. Pure.

use gauntlet_core::manifests::workload::Workload;
use gauntlet_core::manifests::{Manifest, Manifests, list};
use k8s_openapi::api::core::v1::Pod;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// URL schemes with which clients of Redis and NATS use TLS.
const SCHEMES: [&str; 5] = ["rediss", "redis+tls", "valkeys", "tls", "nats+tls"];

/// The host names that pods of the manifests dial over TLS, and that a Service routes to this port of the pod.
pub(super) fn names(objects: &[Value], pod: &Pod, port: u16) -> Vec<String> {
    let (all, pod) = (Manifest::rendered(objects), Manifest { object: json!(pod), file: String::new() });
    let manifests = Manifests::of(&all);
    let Some(server) = Workload::of_pod(&pod) else { return vec![] };
    let forwards = |service: &Manifest, from: u16| {
        list(&service.object["spec"], "ports").any(|entry| {
            let target = entry.get("targetPort").unwrap_or(&entry["port"]);
            entry["port"] == from && server.port(target) == Some(port)
        })
    };
    let mut names = Vec::new();
    for client in all.iter().filter_map(|manifest| Workload::of(manifest).or_else(|| Workload::of_pod(manifest))) {
        let environments = client.all_containers().map(|container| manifests.environment(client.namespace, container));
        let values: Vec<String> =
            environments.filter(|it| !overrides_name(it)).flat_map(BTreeMap::into_values).collect();
        for (host, from) in values.iter().flat_map(|value| addresses(value)) {
            let named = service_of(host, server.name, client.namespace);
            let is_named = |service: &Manifest| named == Some((service.name(), service.namespace()));
            if manifests.services(&server).any(|service| is_named(service) && forwards(service, from.unwrap_or(port))) {
                names.push(host.to_owned());
            }
        }
    }
    names
}

/// Whether a variable such as `REDIS_TLS_SERVER_NAME` may make the client verify another name than the one it dials.
fn overrides_name(variables: &BTreeMap<String, String>) -> bool {
    variables.iter().any(|(name, value)| !value.is_empty() && name.replace('_', "").ends_with("TLSSERVERNAME"))
}

/// The host and port of each TLS URL in a value. Those with variable references are left out.
fn addresses(value: &str) -> Vec<(&str, Option<u16>)> {
    let words = value.split(|c: char| c.is_whitespace() || ",;\"'".contains(c));
    words.filter_map(address).collect()
}

fn address(word: &str) -> Option<(&str, Option<u16>)> {
    let (before, rest) = word.split_once("://")?;
    let scheme = before.rsplit('=').next()?;
    let address = rest.split(['/', '?']).next()?.rsplit('@').next()?;
    let (host, port) = match address.split_once(':') {
        Some((host, port)) => (host, Some(port.parse::<u16>().ok()?)),
        None => (address, None),
    };
    let is_literal = host.chars().all(|c| c.is_ascii_alphanumeric() || ".-".contains(c));
    (SCHEMES.contains(&scheme) && is_literal).then_some((host, port))
}

/// The name and namespace of the Service that a host name means to a client in `namespace`. The name of the pod may
/// precede that of the Service.
fn service_of<'a>(host: &'a str, pod: &str, namespace: &'a str) -> Option<(&'a str, &'a str)> {
    let host = host.strip_prefix(pod).and_then(|rest| rest.strip_prefix('.')).unwrap_or(host);
    let labels: Vec<&str> = host.split('.').collect();
    match labels[..] {
        [name] => Some((name, namespace)),
        [name, namespace] | [name, namespace, "svc", ..] => Some((name, namespace)),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::from_value;

    fn object(kind: &str, namespace: &str, name: &str, field: &str, content: &Value) -> Value {
        let metadata = json!({"name": name, "namespace": namespace, "labels": {"app": name}});
        json!({"apiVersion": "v1", "kind": kind, "metadata": metadata, field: content})
    }

    /// The names that lead to port 6379 of the pod `db-0` in `shop`, with one client container in `namespace`.
    fn dialled(namespace: &str, container: &Value) -> Vec<String> {
        let service = |name: &str, app: &str| {
            let ports = json!([{"port": 6379}, {"port": 7000, "targetPort": "redis"}, {"port": 9121}]);
            object("Service", "shop", name, "spec", &json!({"selector": {"app": app}, "ports": ports}))
        };
        let objects = [
            service("db", "db-0"),
            service("cache", "cache"),
            object("ConfigMap", "shop", "settings", "data", &json!({"URL": "rediss://db.shop"})),
            object("Pod", namespace, "web", "spec", &json!({"containers": [container]})),
        ];
        let spec = json!({"containers": [{"name": "db", "ports": [{"name": "redis", "containerPort": 6379}]}]});
        let pod: Pod = from_value(object("Pod", "shop", "db-0", "spec", &spec)).unwrap();
        names(&objects, &pod, 6379)
    }

    #[test]
    fn only_tls_urls_that_lead_to_the_port_of_the_pod_count() {
        for (namespace, url, expected) in [
            ("shop", "rediss://db:6379", "db"),
            ("shop", "--url=rediss://:$(PASSWORD)@db.shop.svc.cluster.local:7000/0", "db.shop.svc.cluster.local"),
            ("shop", "tls://db-0.db.shop.svc:6379,tls://db-1.db.shop.svc:6379", "db-0.db.shop.svc"),
            ("bank", "rediss://db.shop", "db.shop"),
            ("bank", "rediss://db", ""),
            ("shop", "redis://db:6379", ""),
            ("shop", "rediss://db:9121", ""),
            ("shop", "rediss://cache:6379", ""),
            ("shop", "rediss://db.shop.example:6379", ""),
            ("shop", "rediss://db.shop.svc.$(DOMAIN):6379", ""),
        ] {
            let container = json!({"env": [{"name": "URL", "value": url}]});
            assert_eq!(dialled(namespace, &container).join(" "), expected, "{namespace} {url}");
        }
    }

    #[test]
    fn values_of_config_maps_count_unless_they_are_overridden() {
        let whole = json!([{"configMapRef": {"name": "settings"}}]);
        let key = json!({"configMapKeyRef": {"name": "settings", "key": "URL"}});
        for (container, expected) in [
            (json!({"envFrom": whole}), "db.shop"),
            (json!({"env": [{"name": "REDIS", "valueFrom": key}]}), "db.shop"),
            (json!({"envFrom": whole, "env": [{"name": "URL", "value": "rediss://db"}]}), "db"),
            (json!({"envFrom": whole, "env": [{"name": "REDIS_TLS_SERVER_NAME", "value": "db"}]}), ""),
        ] {
            assert_eq!(dialled("shop", &container).join(" "), expected, "{container}");
        }
    }
}
