//! The share of requests that Traefik sends to the new version of a Rollout, by the routing objects and the ready pods.
//! Pure.

use gauntlet_cluster::ready::is_ready;
use gauntlet_core::manifests::list;
use gauntlet_core::manifests::selector::selects;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use serde_json::{Value, json};
use std::sync::Arc;

/// The label with which Argo Rollouts tells versions apart.
const HASH_LABEL: &str = "rollouts-pod-template-hash";

/// Recursion limit for TraefikServices that refer to each other.
const MAX_DEPTH: u8 = 8;

/// What decides where requests go at one moment.
pub struct Routing<'a> {
    /// IngressRoutes, TraefikServices and Services.
    pub objects: &'a [Value],
    pub pods: &'a [Arc<Pod>],
}

/// A Service with its part of a route's requests, from 0 to 1, and its ready pods.
struct Backend<'a> {
    part: f64,
    pods: Vec<&'a Pod>,
}

impl<'a> Routing<'a> {
    /// The percentage of requests that the Rollout's current version gets, as in `30`. Routes that lead to the
    /// Rollout with different shares are all named, as in `30 or 25`. A preview route to the canary alone is left out.
    pub fn share(&self, rollout: &Value) -> String {
        let is_of_rollout = |pod: &&Pod| is_selected(pod, namespace(rollout), &rollout["spec"]["selector"]);
        let hash = rollout["status"]["currentPodHash"].as_str();
        let is_new = |pod: &Pod| is_of_rollout(&pod) && pod.labels().get(HASH_LABEL).map(String::as_str) == hash;
        let mut shares = Vec::new();
        let canary = &rollout["spec"]["strategy"]["canary"]["canaryService"];
        let is_preview = |route: &Value| list(route, "services").all(|service| service["name"] == *canary);
        for object in self.objects.iter().filter(|object| object["kind"] == "IngressRoute") {
            for route in list(&object["spec"], "routes").filter(|route| !is_preview(route)) {
                let backends = self.backends(namespace(object), route, 1.0, 0);
                let share = in_percent(&backends, is_new);
                if backends.iter().any(|it| it.pods.iter().any(is_of_rollout)) && !shares.contains(&share) {
                    shares.push(share);
                }
            }
        }
        if shares.is_empty() { "no route".to_owned() } else { shares.join(" or ") }
    }

    /// Divides `part` among the `services` of a route or a TraefikService. Traefik's default weight is 1.
    fn backends(&self, own_namespace: &str, parent: &Value, part: f64, depth: u8) -> Vec<Backend<'a>> {
        let weight = |service: &Value| service["weight"].as_f64().unwrap_or(1.0);
        let total = list(parent, "services").map(weight).sum::<f64>().max(1.0);
        let shares = |service: &Value| self.backend(own_namespace, service, part * weight(service) / total, depth);
        list(parent, "services").flat_map(shares).collect()
    }

    fn backend(&self, own_namespace: &str, service: &Value, part: f64, depth: u8) -> Vec<Backend<'a>> {
        let kind = service["kind"].as_str().unwrap_or("Service");
        let name = service["name"].as_str().unwrap_or("");
        let place = service["namespace"].as_str().unwrap_or(own_namespace);
        let found = self
            .objects
            .iter()
            .find(|it| it["kind"] == kind && it["metadata"]["name"] == name && namespace(it) == place);
        let found = found.filter(|_| depth < MAX_DEPTH);
        match found.map(|object| &object["spec"]) {
            Some(spec) if spec["weighted"].is_object() => self.backends(place, &spec["weighted"], part, depth + 1),
            // Responses from mirrors are discarded.
            Some(spec) if spec["mirroring"].is_object() => self.backend(place, &spec["mirroring"], part, depth + 1),
            Some(spec) if spec["selector"].is_object() => {
                let selector = json!({"matchLabels": spec["selector"]});
                let serving = self.pods.iter().filter(|pod| is_ready(pod) && is_selected(pod, place, &selector));
                let serving = serving.filter(|pod| has_port(pod, spec, &service["port"]));
                vec![Backend { part, pods: serving.map(AsRef::as_ref).collect() }]
            }
            _ => vec![Backend { part, pods: vec![] }],
        }
    }
}

/// The share of new pods, and that of Services without a pod if there is one. A Service uses its pods evenly.
fn in_percent(backends: &[Backend<'_>], is_new: impl Fn(&Pod) -> bool) -> String {
    let mut new = 0.0;
    let mut unserved = 0.0;
    for Backend { part, pods } in backends {
        match pods.len() {
            0 => unserved += part,
            all => new += part * pods.iter().filter(|pod| is_new(pod)).count() as f64 / all as f64,
        }
    }
    let lost = (unserved > 0.0).then(|| format!(" ({:.0} reach no pod)", unserved * 100.0));
    format!("{:.0}{}", new * 100.0, lost.unwrap_or_default())
}

/// Whether the pod declares the target of this port of a Service. One that declares no port may listen on any number.
fn has_port(pod: &Pod, service: &Value, port: &Value) -> bool {
    let found = list(service, "ports").find(|it| it["port"] == *port || (port.is_string() && it["name"] == *port));
    let Some(target) = found.map(|it| it.get("targetPort").unwrap_or(&it["port"])) else { return false };
    let containers = pod.spec.iter().flat_map(|spec| &spec.containers);
    let declared: Vec<_> = containers.flat_map(|container| container.ports.iter().flatten()).collect();
    match target.as_str() {
        Some(name) => declared.iter().any(|it| it.name.as_deref() == Some(name)),
        None => declared.is_empty() || declared.iter().any(|it| *target == it.container_port),
    }
}

fn namespace(object: &Value) -> &str {
    object["metadata"]["namespace"].as_str().unwrap_or_default()
}

fn is_selected(pod: &Pod, namespace: &str, selector: &Value) -> bool {
    let labels = pod.labels().iter().map(|(key, value)| (key.as_str(), value.as_str())).collect();
    pod.metadata.namespace.as_deref() == Some(namespace) && selects(selector, &labels)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn object(kind: &str, name: &str, spec: &Value) -> Value {
        json!({"kind": kind, "metadata": {"name": name, "namespace": "shop"}, "spec": spec})
    }

    /// The share of one new pod beside three old ones, with these services in each route.
    fn share(routes: &[Value]) -> String {
        let pod = |hash: &str| {
            let metadata = json!({"namespace": "shop", "labels": {"app": "web", HASH_LABEL: hash}});
            let pod = json!({
                "metadata": metadata,
                "spec": {"containers": [{"name": "web", "ports": [{"containerPort": 80}]}]},
                "status": {"conditions": [{"type": "Ready", "status": "True"}]},
            });
            Arc::new(serde_json::from_value(pod).unwrap())
        };
        let weights =
            json!([{"name": "stable", "port": 80, "weight": 90}, {"name": "canary", "port": 80, "weight": 10}]);
        let routes: Vec<Value> = routes.iter().map(|services| json!({"services": services})).collect();
        let ports = json!([{"port": 80}, {"port": 81, "targetPort": 8081}]);
        let objects = [
            object("Service", "all", &json!({"ports": ports, "selector": {"app": "web"}})),
            object("Service", "stable", &json!({"ports": ports, "selector": {HASH_LABEL: "old"}})),
            object("Service", "canary", &json!({"ports": ports, "selector": {HASH_LABEL: "new"}})),
            object("Service", "other", &json!({"ports": ports, "selector": {"app": "other"}})),
            object("TraefikService", "weighted", &json!({"weighted": {"services": weights}})),
            object("TraefikService", "mirrored", &json!({"mirroring": {"name": "stable", "port": 80}})),
            object("TraefikService", "loop", &json!({"mirroring": {"kind": "TraefikService", "name": "loop"}})),
            object("IngressRoute", "shop", &json!({"routes": routes})),
        ];
        let mut rollout = object("Rollout", "web", &json!({"selector": {"matchLabels": {"app": "web"}}}));
        rollout["spec"]["strategy"]["canary"]["canaryService"] = "canary".into();
        rollout["status"]["currentPodHash"] = "new".into();
        Routing { objects: &objects, pods: &["old", "old", "old", "new"].map(pod) }.share(&rollout)
    }

    #[test]
    fn the_share_follows_weights_and_then_pods() {
        let traefik = |name: &str| json!({"kind": "TraefikService", "name": name});
        let plain = |name: &str| json!({"name": name, "port": 80});
        for (routes, expected) in [
            (vec![json!([traefik("weighted")])], "10"),
            (vec![json!([plain("all")])], "25"),
            (vec![json!([traefik("weighted"), plain("stable")])], "5"),
            (vec![json!([traefik("mirrored")])], "0"),
            (vec![json!([traefik("weighted")]), json!([plain("all")])], "10 or 25"),
            (vec![json!([traefik("weighted")]), json!([plain("other")])], "10"),
            (vec![json!([plain("canary"), plain("other")])], "50 (50 reach no pod)"),
            (vec![json!([{"name": "all", "port": 80, "namespace": "elsewhere"}])], "no route"),
            (vec![json!([traefik("weighted")]), json!([plain("canary")])], "10"),
            (vec![json!([plain("stable"), {"name": "canary", "port": 81}])], "0 (50 reach no pod)"),
            (vec![json!([traefik("loop")])], "no route"),
        ] {
            assert_eq!(share(&routes), expected, "{routes:?}");
        }
    }
}
