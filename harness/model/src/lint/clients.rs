//! Finds the clients of a Service. A broken Service without a client may be a leftover.

use super::Lint;
use crate::connections::mentions;
use gauntlet_manifests::{Manifest, address, grouped, nested};
use serde_json::Value;
use std::collections::BTreeMap;

/// An object sends traffic to Services if its kind contains one of these words.
const FORWARDERS: [&str; 6] = ["Ingress", "Route", "VirtualService", "HTTPProxy", "WebhookConfiguration", "APIService"];

/// The clients of each Service, by its namespace and name.
pub(super) struct Clients {
    /// Each route or webhook, such as `Ingress web`, with the `port` of its reference.
    forwarders: BTreeMap<[String; 2], Vec<(String, Value)>>,
    /// Each running workload that has the address, such as `Deployment web`, with the port that it calls.
    callers: BTreeMap<[String; 2], Vec<(String, Option<u16>)>>,
}

impl Clients {
    fn new(lint: &Lint<'_, '_>) -> Self {
        let mut forwarders = Vec::new();
        for manifest in
            lint.manifests.all.iter().filter(|found| FORWARDERS.iter().any(|kind| found.kind().contains(kind)))
        {
            for reference in ["spec", "webhooks"].into_iter().flat_map(|key| nested(&manifest.object[key])) {
                let Some(host) = reference["name"].as_str().or(reference["host"].as_str()) else { continue };
                let client = (format!("{} {}", manifest.kind(), manifest.name()), reference["port"].clone());
                let namespace = reference["namespace"].as_str().unwrap_or(manifest.namespace());
                forwarders.extend(services(host, namespace).into_iter().map(|service| (service, client.clone())));
            }
        }
        let mut callers = Vec::new();
        for workload in lint.running() {
            for mention in
                lint.calls_at_start(workload).into_iter().chain(mentions::in_workload(lint.manifests, workload))
            {
                let client = (format!("{} {}", workload.kind, workload.name), mention.port);
                let called = services(&mention.host, workload.namespace);
                callers.extend(called.into_iter().map(|service| (service, client.clone())));
            }
        }
        Self { forwarders: grouped(forwarders), callers: grouped(callers) }
    }
}

impl Lint<'_, '_> {
    /// Finds an object that forwards to the Service or has its address, such as `Ingress web`. If `port` is given, only
    /// clients of that port of the Service count.
    pub(super) fn client(&self, service: &Manifest, port: Option<&Value>) -> Option<String> {
        self.forwarder(service, port).or_else(|| {
            let mut callers = self.clients().callers.get(&place(service))?.iter();
            let is_wanted =
                |called: Option<u16>| port.is_none_or(|port| called.is_some_and(|called| port["port"] == called));
            callers.find(|(_, called)| is_wanted(*called)).map(|(caller, _)| caller.clone())
        })
    }

    /// Finds a route or a webhook that sends traffic to the Service. If `port` is given, only traffic to that port
    /// counts.
    pub(super) fn forwarder(&self, service: &Manifest, port: Option<&Value>) -> Option<String> {
        let mut forwarders = self.clients().forwarders.get(&place(service))?.iter();
        let (forwarder, _) = forwarders.find(|(_, stated)| port.is_none_or(|port| is_port(stated, port)))?;
        Some(forwarder.clone())
    }

    fn clients(&self) -> &Clients {
        self.clients.get_or_init(|| Clients::new(self))
    }
}

fn place(service: &Manifest) -> [String; 2] {
    [service.namespace(), service.name()].map(str::to_owned)
}

/// The Services that a host may name, seen from a namespace.
fn services(host: &str, namespace: &str) -> Vec<[String; 2]> {
    let names = address::service_names(host, namespace);
    names.iter().map(|name| [name.namespace, name.service].map(str::to_owned)).collect()
}

/// Whether the `port` of a reference is this port of its Service. Webhooks without a port use 443.
fn is_port(stated: &Value, port: &Value) -> bool {
    if stated.is_null() {
        return port["port"] == 443;
    }
    let spellings = [stated, &stated["number"], &stated["name"]];
    spellings.iter().any(|value| !value.is_null() && [&port["port"], &port["name"]].contains(value))
}
