//! Finds ports that a Service or a probe targets but that no container declares. This is not necessarily an error,
//! since containers need not declare their ports. However, a stub answers on such a port, so a run with stubs cannot
//! show whether the real program listens there.

use super::endpoint::Endpoint;
use super::workload::{PROBES, Workload, container_ports};
use super::{Manifest, Manifests, is_tcp, list, target_port};
use gauntlet_findings::findings;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeSet;
use std::net::Ipv4Addr;

findings! {
    pub UndeclaredPorts { ports: Vec<UndeclaredPort> } = "undeclared-ports" => sentence_for(ports);
}

const ACTIONS: [&str; 3] = ["httpGet", "tcpSocket", "grpc"];

/// A port that no container of a workload's pods declares, though they declare others.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct UndeclaredPort {
    pub namespace: String,
    pub workload: String,
    pub port: u16,
    pub named_by: NamedBy,
}

/// The source of a reference to a port number.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum NamedBy {
    /// A Service that forwards its own `port` to the undeclared port.
    Service {
        name: String,
        port: u64,
    },
    Probe,
}

/// Finds the undeclared ports on which a stub responds instead of the real program. `is_stub_on` says whether a stub
/// responds on a given port of a container.
pub fn undeclared_ports(objects: &[Value], is_stub_on: impl Fn(&Value, u16) -> bool) -> Vec<UndeclaredPort> {
    let manifests = Manifest::rendered(objects);
    let manifests = Manifests::new(&manifests);
    let mut found: Vec<UndeclaredPort> = Vec::new();
    for workload in
        manifests.workloads.iter().filter(|workload| workload.is_serving() && workload.initial_replicas() > 0)
    {
        let declared: Vec<u16> = workload.all_containers().flat_map(container_ports).map(|(_, port)| port).collect();
        for (port, named_by) in named_ports(&manifests, workload) {
            let is_stub = || workload.all_containers().any(|container| is_stub_on(container, port));
            if declared.is_empty() || declared.contains(&port) || !is_stub() {
                continue;
            }
            let namespace = workload.namespace.to_owned();
            let workload = workload.name.to_owned();
            let undeclared = UndeclaredPort { namespace, workload, port, named_by };
            if !found.contains(&undeclared) {
                found.push(undeclared);
            }
        }
    }
    found
}

/// Numeric ports that Services and probes target. Port names always refer to declared ports.
fn named_ports<'a>(manifests: &Manifests<'a>, workload: &Workload<'a>) -> Vec<(u16, NamedBy)> {
    let mut named = Vec::new();
    for service in manifests.services(workload) {
        for port in list(&service.object["spec"], "ports").filter(|port| is_tcp(port)) {
            if let Some(target) = number(target_port(port))
                && let Some(own) = port["port"].as_u64()
            {
                named.push((target, NamedBy::Service { name: service.name().to_owned(), port: own }));
            }
        }
    }
    for container in workload.containers() {
        let actions = PROBES.iter().flat_map(|probe| ACTIONS.map(|action| &container[*probe][action]));
        // A probe with `host` targets another host.
        let own = actions.filter(|action| action["host"].is_null());
        named.extend(own.filter_map(|action| Some((number(&action["port"])?, NamedBy::Probe))));
    }
    named
}

fn number(port: &Value) -> Option<u16> {
    port.as_u64().and_then(|port| u16::try_from(port).ok())
}

impl UndeclaredPort {
    /// Whether clients of the endpoint reach this port, through the Service or at the address of a pod.
    pub fn is_behind(&self, endpoint: &Endpoint) -> bool {
        let NamedBy::Service { name, port } = &self.named_by else { return false };
        let is_pod = endpoint.host().parse::<Ipv4Addr>().is_ok();
        let expected_port = if is_pod { u64::from(self.port) } else { *port };
        (name, &self.namespace) == (&endpoint.service, &endpoint.namespace)
            && !endpoint.is_outside()
            && endpoint.port() == Some(expected_port)
    }

    /// Whether a Service forwards this address, such as `web.shop.svc:80`, to the port.
    pub fn is_behind_address(&self, address: &str) -> bool {
        let NamedBy::Service { name, port } = &self.named_by else { return false };
        address == format!("{name}.{}.svc:{port}", self.namespace)
    }
}

/// Describes a single undeclared port with the Service or probe that uses it, or summarizes several.
fn sentence_for(ports: &[UndeclaredPort]) -> String {
    if let [UndeclaredPort { workload, port, named_by, .. }] = ports {
        let leads = match named_by {
            NamedBy::Service { name, .. } => format!("Service {name} sends to port {port}"),
            NamedBy::Probe => format!("a probe of {workload} uses port {port}"),
        };
        return format!(
            "{leads}, which no container of {workload} declares: a stub answers there, and the program may not"
        );
    }
    let workloads: BTreeSet<(&str, &str)> =
        ports.iter().map(|port| (port.workload.as_str(), port.namespace.as_str())).collect();
    let mut names: Vec<String> = workloads.into_iter().map(|(workload, _)| workload.to_owned()).collect();
    if names.len() > 3 {
        let others = names.len() - 2;
        names.truncate(2);
        names.push(format!("{others} others"));
    }
    format!(
        "probes of {} use ports that no container declares; stubs answer there",
        gauntlet_findings::words::list(&names)
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    /// Undeclared ports of a Deployment with these declared ports, Service port and readiness probe.
    fn found(declared: &Value, service_port: &Value, probe: &Value, is_stub: bool) -> Vec<UndeclaredPort> {
        let container = json!({"name": "web", "ports": declared, "readinessProbe": probe});
        let pod = json!({"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [container]}});
        let objects = [
            json!({"kind": "Deployment", "metadata": {"name": "web", "namespace": "shop"}, "spec": {"template": pod}}),
            json!({"kind": "Service", "metadata": {"name": "front", "namespace": "shop"},
                "spec": {"selector": {"app": "web"}, "ports": [service_port]}}),
        ];
        undeclared_ports(&objects, |_, _| is_stub)
    }

    #[test]
    fn undeclared_ports_of_stubs_are_found() {
        let http = json!([{"name": "http", "containerPort": 8080}]);
        let none = json!(null);
        let right = json!({"port": 80, "targetPort": 8080});
        let wrong = json!({"port": 80, "targetPort": 8081});
        let probe = |port: u16| json!({"httpGet": {"port": port}});
        for (declared, service_port, probe, is_stub, ports) in [
            (&http, &right, &none, true, vec![]),
            (&http, &wrong, &none, true, vec![8081]),
            (&http, &json!({"port": 80, "targetPort": "http"}), &none, true, vec![]),
            (&http, &json!({"port": 9000}), &none, true, vec![9000]),
            (&http, &json!({"port": 53, "protocol": "UDP"}), &none, true, vec![]),
            // Nothing is reported if the real program runs, or if the pod declares no ports at all.
            (&http, &wrong, &none, false, vec![]),
            (&none, &wrong, &probe(8082), true, vec![]),
            (&http, &right, &probe(8080), true, vec![]),
            (&http, &right, &probe(8082), true, vec![8082]),
            (&http, &right, &json!({"tcpSocket": {"port": 8082, "host": "db"}}), true, vec![]),
        ] {
            let found = found(declared, service_port, probe, is_stub);
            let found: Vec<u16> = found.iter().map(|undeclared| undeclared.port).collect();
            assert_eq!(found, ports, "{declared} {service_port} {probe} {is_stub}");
        }
    }

    #[test]
    fn an_undeclared_port_matches_the_endpoints_that_reach_it() {
        let http = json!([{"containerPort": 8080}]);
        let port = found(&http, &json!({"port": 80, "targetPort": 8081}), &json!(null), true).remove(0);
        for (url, expected) in [
            ("http://front.shop.svc:80/health", true),
            ("http://front.shop.svc/cart", true),
            ("tcp://front.shop.svc:9090", false),
            ("tcp://10.244.1.2:8081", true),
            ("tcp://10.244.1.2:80", false),
            ("http://shop.example", false),
        ] {
            let service = "front".to_owned();
            let namespace = "shop".to_owned();
            let url = url.to_owned();
            let endpoint = Endpoint { service, namespace, url, ..Endpoint::default() };
            assert_eq!(port.is_behind(&endpoint), expected, "{endpoint:?}");
        }
        assert!(port.is_behind_address("front.shop.svc:80") && !port.is_behind_address("front.shop.svc:81"));
    }
}
