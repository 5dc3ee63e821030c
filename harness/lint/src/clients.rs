//! Finds the clients of a Service. A broken Service without a client may be a leftover.

use super::Lint;
use gauntlet_core::address;
use gauntlet_core::connections::mentions::{self, Mention};
use gauntlet_core::manifests::Manifest;
use gauntlet_core::manifests::workload::Workload;
use serde_json::Value;

/// An object sends traffic to Services if its kind contains one of these words.
const FORWARDERS: [&str; 6] = ["Ingress", "Route", "VirtualService", "HTTPProxy", "WebhookConfiguration", "APIService"];

impl<'a> Lint<'a, '_> {
    /// Finds an object that forwards to the Service or has its address, such as `Ingress web`. If `port` is given, only
    /// clients of that port of the Service count.
    pub(super) fn client(&self, service: &Manifest, port: Option<&Value>) -> Option<String> {
        let calls = |workload: &&Workload<'a>| {
            let is_call_to_service = |mention: &Mention| {
                is_name_of(service, &mention.host, workload.namespace)
                    && port.is_none_or(|port| mention.port.is_some_and(|called| port["port"] == called))
            };
            self.calls_at_start(workload)
                .iter()
                .chain(&mentions::in_workload(self.manifests, workload))
                .any(is_call_to_service)
        };
        let caller = || self.running().find(calls).map(|workload| format!("{} {}", workload.kind, workload.name));
        self.forwarder(service, port).or_else(caller)
    }

    /// Finds a route or a webhook that sends traffic to the Service. If `port` is given, only traffic to that port
    /// counts.
    pub(super) fn forwarder(&self, service: &Manifest, port: Option<&Value>) -> Option<String> {
        let mut all =
            self.manifests.all.iter().filter(|manifest| FORWARDERS.iter().any(|kind| manifest.kind().contains(kind)));
        let keys = ["spec", "webhooks"];
        let found = all.find(|manifest| {
            keys.iter().any(|key| refers(&manifest.object[*key], manifest.namespace(), service, port))
        })?;
        Some(format!("{} {}", found.kind(), found.name()))
    }
}

fn is_name_of(service: &Manifest, host: &str, namespace: &str) -> bool {
    let names = address::service_names(host, namespace);
    names.iter().any(|name| (name.service, name.namespace) == (service.name(), service.namespace()))
}

/// Whether the value refers to the Service at any depth. Webhooks without a port use 443.
fn refers(value: &Value, namespace: &str, service: &Manifest, port: Option<&Value>) -> bool {
    let fields = match value {
        Value::Array(items) => return items.iter().any(|item| refers(item, namespace, service, port)),
        Value::Object(fields) => fields,
        _ => return false,
    };
    let host = value["name"].as_str().or(value["host"].as_str());
    let names_service =
        host.is_some_and(|host| is_name_of(service, host, value["namespace"].as_str().unwrap_or(namespace)));
    let has_port = |port: &Value| match &value["port"] {
        Value::Null => port["port"] == 443,
        stated => [stated, &stated["number"], &stated["name"]]
            .iter()
            .any(|value| !value.is_null() && [&port["port"], &port["name"]].contains(value)),
    };
    (names_service && port.is_none_or(has_port)) || fields.values().any(|field| refers(field, namespace, service, port))
}
