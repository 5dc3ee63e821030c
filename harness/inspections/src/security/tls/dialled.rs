//! The host names that lead to a pod of a store: in TLS URLs of the containers' environment, and in the routes of NATS.
//! Pure.

use gauntlet_core::address::{self, Address};
use gauntlet_core::manifests::workload::Workload;
use gauntlet_core::manifests::{Manifest, Manifests, list};
use k8s_openapi::api::core::v1::Pod;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// URL schemes with which clients of Redis and NATS use TLS.
const SCHEMES: [&str; 5] = ["rediss", "redis+tls", "valkeys", "tls", "nats+tls"];

/// URL schemes of the routes between NATS servers. The `tls` block of `cluster` decides whether they are encrypted.
const ROUTE_SCHEMES: [&str; 3] = ["nats", "nats-route", "tls"];

/// The host names that pods of the manifests dial over TLS, and that a Service routes to this port of the pod.
pub(super) fn names(objects: &[Value], pod: &Pod, port: u16) -> Vec<String> {
    let all = Manifest::rendered(objects);
    let pod = Manifest { object: json!(pod), file: String::new() };
    let manifests = Manifests::new(&all);
    let Some(server) = Workload::from_pod(&pod) else { return vec![] };
    let mut names = Vec::new();
    for client in
        all.iter().filter_map(|manifest| Workload::from_manifest(manifest).or_else(|| Workload::from_pod(manifest)))
    {
        let environments = client.all_containers().map(|container| manifests.environment(client.namespace, container));
        let values: Vec<String> =
            environments.filter(|it| !overrides_name(it)).flat_map(BTreeMap::into_values).collect();
        for (host, from) in values.iter().flat_map(|value| addresses(value, &SCHEMES)) {
            if leads_to(&manifests, client.namespace, (host, from.unwrap_or(port)), (&server, port)) {
                names.push(host.to_owned());
            }
        }
    }
    names
}

/// The host names by which the routes of a NATS server lead to this port of its own pod.
/// Its peers are taken to have the same commands and ConfigMaps. There are none if it accepts any name of a peer.
pub(super) fn routes(objects: &[Value], pod: &Pod, port: u16) -> BTreeSet<String> {
    let all = Manifest::rendered(objects);
    let pod = Manifest { object: json!(pod), file: String::new() };
    let manifests = Manifests::new(&all);
    let Some(server) = Workload::from_pod(&pod) else { return BTreeSet::new() };
    let needs = server.needs();
    let commands = server.commands();
    let is_used = |map: &&Manifest| {
        map.namespace() == server.namespace && needs.iter().any(|it| (it.kind, it.name) == ("ConfigMap", map.name()))
    };
    let maps = manifests.by_kind("ConfigMap").filter(is_used).filter_map(|map| map.object["data"].as_object());
    let texts = maps.flat_map(|data| data.values().filter_map(Value::as_str)).chain([commands.as_str()]);
    let lines: Vec<&str> = texts.flat_map(str::lines).filter(|line| !line.trim_start().starts_with('#')).collect();
    if accepts_any_peer(&lines) {
        return BTreeSet::new();
    }
    // Without a port, a URL may be one for clients.
    let urls = lines
        .into_iter()
        .flat_map(|line| addresses(line, &ROUTE_SCHEMES))
        .filter_map(|(host, from)| Some((host, from?)));
    let own = urls.filter(|url| leads_to(&manifests, server.namespace, *url, (&server, port)));
    own.map(|(host, _)| host.to_owned()).collect()
}

/// Whether a NATS configuration has `insecure: true` in `cluster.tls`. If `cluster` includes a file, the setting may
/// stand there, without the blocks around it.
fn accepts_any_peer(lines: &[&str]) -> bool {
    let words = words_in_blocks(lines);
    let has_include = words.iter().any(|(blocks, word)| blocks.contains(&"cluster") && *word == "include");
    words.windows(2).filter(|pair| (pair[0].1, pair[1].1) == ("insecure", "true")).any(|pair| match pair[0].0[..] {
        [.., "cluster", "tls"] => true,
        [] | ["tls"] => has_include,
        _ => false,
    })
}

/// Each word of a NATS configuration, after the names of the blocks that it is in, outermost first.
fn words_in_blocks<'a>(lines: &[&'a str]) -> Vec<(Vec<&'a str>, &'a str)> {
    let mut blocks = Vec::new();
    let mut words = Vec::new();
    for part in lines.iter().copied().flat_map(|line| line.split_inclusive(['{', '}'])) {
        let found = part.split(|c: char| !c.is_alphanumeric() && c != '_').filter(|word| !word.is_empty());
        words.extend(found.map(|word| (blocks.clone(), word)));
        if part.ends_with('{') {
            blocks.push(words.last().map_or("", |(_, name)| *name));
        } else if part.ends_with('}') {
            blocks.pop();
        }
    }
    words
}

/// Whether a Service routes a host and port, dialled in `namespace`, to this port of the server's pod.
fn leads_to(
    manifests: &Manifests<'_>,
    namespace: &str,
    (host, from): (&str, u16),
    (server, port): (&Workload<'_>, u16),
) -> bool {
    let forwards = |entry: &Value| {
        let target = entry.get("targetPort").unwrap_or(&entry["port"]);
        entry["port"] == from && server.port(target) == Some(port)
    };
    let mut names = address::service_names(host, namespace);
    names.retain(|name| name.pod.is_none_or(|pod| pod == server.name));
    manifests.services(server).any(|service| {
        names.iter().any(|it| (it.service, it.namespace) == (service.name(), service.namespace()))
            && list(&service.object["spec"], "ports").any(forwards)
    })
}

/// Whether a variable such as `REDIS_TLS_SERVER_NAME` may make the client verify another name than the one it dials.
fn overrides_name(variables: &BTreeMap<String, String>) -> bool {
    variables.iter().any(|(name, value)| !value.is_empty() && name.replace('_', "").ends_with("TLSSERVERNAME"))
}

/// The host and port of each URL with one of these schemes in a value. Those with variable references are left out.
fn addresses<'a>(value: &'a str, schemes: &[&str]) -> Vec<(&'a str, Option<u16>)> {
    let all = address::words(value).filter_map(Address::parse);
    all.filter(|it| it.scheme.is_some_and(|scheme| schemes.contains(&scheme))).map(|it| (it.host, it.port)).collect()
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
    fn only_routes_to_the_peer_port_of_the_pod_count() {
        let service = json!({"selector": {"app": "mq-0"}, "ports": [{"port": 4222}, {"port": 6222}]});
        for (map, file, args, expected) in [
            ("used", "routes = [nats://mq-0.mq:6222, nats://mq-1.mq:6222]", "", "mq-0.mq"),
            ("used", "", "--routes=nats-route://me:secret@mq.shop.svc:6222", "mq.shop.svc"),
            ("used", "# nats://mq:6222\nnats://mq:4222 nats://mq", "", ""),
            ("used", "cluster { routes = [nats://mq:6222]\ntls { insecure: true } }", "", ""),
            ("used", "cluster { routes = [nats://mq:6222]\ntls {\n# insecure: true\n} }", "", "mq"),
            ("other", "nats://mq:6222", "", ""),
        ] {
            let objects = [
                object("Service", "shop", "mq", "spec", &service),
                object("ConfigMap", "shop", map, "data", &json!({"nats.conf": file})),
            ];
            let volumes = json!([{"name": "conf", "configMap": {"name": "used"}}]);
            let spec = json!({"containers": [{"name": "mq", "args": [args]}], "volumes": volumes});
            let pod: Pod = from_value(object("Pod", "shop", "mq-0", "spec", &spec)).unwrap();
            assert_eq!(Vec::from_iter(routes(&objects, &pod, 6222)).join(" "), expected, "{file} {args}");
        }
    }

    #[test]
    fn only_the_tls_block_of_the_cluster_switches_off_the_names_of_peers() {
        for (configuration, expected) in [
            ("cluster {\n  tls {\n    insecure: true\n  }\n}", true),
            ("cluster: {name: ${NAME}, authorization {user: me}, tls = {insecure = true}}", true),
            (r#"{"cluster": {"tls": {"insecure": true}}}"#, true),
            ("cluster { include tls.conf }\ntls { insecure: true }", true),
            ("cluster { tls { insecure: false } }", false),
            ("cluster { tls { verify: true } }\ntls { insecure: true }", false),
            ("cluster { include tls.conf }\nleafnodes { remotes: [{ tls { insecure: true } }] }", false),
            ("gateway { tls { insecure: true } }", false),
        ] {
            assert_eq!(accepts_any_peer(&Vec::from_iter(configuration.lines())), expected, "{configuration}");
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
