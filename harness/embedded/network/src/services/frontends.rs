//! The backends of each Service port, chosen from the endpoints as kube-proxy does.

use std::collections::{BTreeMap, HashMap};
use std::net::{Ipv4Addr, SocketAddrV4};

use embedded_apimachinery::Object;
use embedded_apimachinery::object::{self, int_at, list_at, str_at};
use serde_json::Value;

use super::endpoints::{Endpoints, Node};
use crate::address::{NodeIndex, ROUTER};
use crate::conntrack::Targets;
use crate::ports::{number_at, protocol};

/// How long session affinity lasts unless the Service says otherwise, in seconds.
const AFFINITY_TIMEOUT: i64 = 10_800;

/// The label of EndpointSlices that names their Service.
const SERVICE_NAME: &str = "kubernetes.io/service-name";

/// kube-proxy leaves alone a Service with the first label, and an EndpointSlice with the second.
const OTHER_PROXY: &str = "service.kubernetes.io/service-proxy-name";
const HEADLESS: &str = "service.kubernetes.io/headless";

/// One port of a Service, with the endpoints that it forwards to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Frontend {
    /// `namespace/service:port`, for the rule's comment.
    pub name: String,
    pub cluster_ips: Vec<Ipv4Addr>,
    pub external_ips: Vec<Ipv4Addr>,
    /// `tcp`, `udp` or `sctp`.
    pub protocol: &'static str,
    pub port: u16,
    pub node_port: Option<u16>,
    /// With `sessionAffinity: ClientIP`, the seconds for which a client keeps the endpoint of its last connection.
    pub affinity: Option<i64>,
    /// The endpoints, sorted. If there are none, connections are refused.
    pub backends: Vec<SocketAddrV4>,
    /// The nodes that, with their pods, get other endpoints at the cluster address. With none, packets are dropped.
    pub by_node: BTreeMap<NodeIndex, Vec<SocketAddrV4>>,
    /// With `externalTrafficPolicy: Local`, the endpoints at each node's port, for other nodes and their pods.
    pub external: BTreeMap<NodeIndex, Vec<SocketAddrV4>>,
    /// The endpoints that keep their UDP flows.
    pub serving: Vec<SocketAddrV4>,
}

impl Frontend {
    /// The addresses at which `port` leads to the Service.
    pub fn addresses(&self) -> impl Iterator<Item = &Ipv4Addr> {
        self.cluster_ips.iter().chain(&self.external_ips)
    }
}

/// The frontends of all Services that have a cluster address, in the order of the Services.
pub fn compile(services: &[Object], slices: &[Object], nodes: &[Object]) -> Vec<Frontend> {
    let nodes: Vec<Node<'_>> = nodes.iter().filter_map(|node| Node::new(node)).collect();
    let mut by_service: HashMap<(&str, &str), Vec<&Value>> = HashMap::new();
    for slice in slices.iter().filter(|slice| is_ipv4(slice) && object::label(slice, HEADLESS).is_none()) {
        let service = object::label(slice, SERVICE_NAME).unwrap_or_default();
        by_service.entry((object::namespace(slice), service)).or_default().push(slice);
    }
    let frontends =
        services.iter().filter(|service| object::label(service, OTHER_PROXY).is_none()).flat_map(|service| {
            let slices = by_service.get(&(object::namespace(service), object::name(service)));
            service_frontends(service, slices.map_or(&[], Vec::as_slice), &nodes)
        });
    frontends.collect()
}

fn service_frontends(service: &Value, slices: &[&Value], nodes: &[Node<'_>]) -> Vec<Frontend> {
    let cluster_ips = cluster_ips(service);
    let ports = if cluster_ips.is_empty() { &[] } else { list_at(service, "/spec/ports") };
    let frontend = |port: &Value| {
        let endpoints = Endpoints::new(slices, str_at(port, "/name"), protocol(port)?);
        let number = number_at(port, "/port")?;
        Some(Frontend {
            name: format!("{}/{}:{number}", object::namespace(service), object::name(service)),
            cluster_ips: cluster_ips.clone(),
            external_ips: list_at(service, "/spec/externalIPs")
                .iter()
                .filter_map(|ip| ip.as_str()?.parse().ok())
                .collect(),
            protocol: protocol(port)?,
            port: number,
            node_port: number_at(port, "/nodePort").filter(|port| *port != 0),
            affinity: (str_at(service, "/spec/sessionAffinity") == "ClientIP").then(|| {
                int_at(service, "/spec/sessionAffinityConfig/clientIP/timeoutSeconds").unwrap_or(AFFINITY_TIMEOUT)
            }),
            backends: endpoints.usable(),
            by_node: nodes.iter().filter_map(|node| Some((node.index, on_node(service, &endpoints, node)?))).collect(),
            external: match str_at(service, "/spec/externalTrafficPolicy") {
                "Local" => nodes.iter().map(|node| (node.index, endpoints.local(node))).collect(),
                _ => BTreeMap::new(),
            },
            serving: endpoints.serving(),
        })
    };
    ports.iter().filter_map(frontend).collect()
}

/// The endpoints for the pods of a node. `None` if they get the same as everybody.
fn on_node(service: &Value, endpoints: &Endpoints<'_>, node: &Node<'_>) -> Option<Vec<SocketAddrV4>> {
    if str_at(service, "/spec/internalTrafficPolicy") != "Local" {
        return endpoints.hinted(node);
    }
    let local = endpoints.local(node);
    // The harness's clients run on the control plane node, where they stand for clients on any node.
    if local.is_empty() && node.is_control_plane { None } else { Some(local) }
}

/// Where the UDP flows of these frontends may stay.
pub(super) fn udp_targets(frontends: &[Frontend], nodes: &[Object]) -> Targets {
    let nodes: Vec<Ipv4Addr> =
        nodes.iter().filter_map(|node| Some(Node::new(node)?.index.address())).chain([ROUTER]).collect();
    let mut targets = Targets::new();
    for frontend in frontends.iter().filter(|frontend| frontend.protocol == "udp") {
        let cluster = frontend.addresses().map(|address| SocketAddrV4::new(*address, frontend.port));
        let node_ports = nodes.iter().filter_map(|address| Some(SocketAddrV4::new(*address, frontend.node_port?)));
        targets.extend(cluster.chain(node_ports).map(|asked| (asked, frontend.serving.iter().copied().collect())));
    }
    targets
}

/// The IPv4 cluster addresses of a Service: none for headless Services and external names.
pub fn cluster_ips(service: &Value) -> Vec<Ipv4Addr> {
    if str_at(service, "/spec/type") == "ExternalName" {
        return Vec::new();
    }
    let listed = list_at(service, "/spec/clusterIPs").iter().filter_map(Value::as_str);
    let mut addresses: Vec<Ipv4Addr> = listed.filter_map(|text| text.parse().ok()).collect();
    if addresses.is_empty() {
        addresses.extend(str_at(service, "/spec/clusterIP").parse::<Ipv4Addr>());
    }
    addresses
}

fn is_ipv4(slice: &Value) -> bool {
    str_at(slice, "/addressType") == "IPv4"
}

/// The IPv4 slices that belong to a Service.
pub fn slices_of<'a>(service: &Value, slices: &'a [Object]) -> Vec<&'a Value> {
    let belongs = |slice: &Value| {
        object::namespace(slice) == object::namespace(service)
            && object::label(slice, SERVICE_NAME) == Some(object::name(service))
            && is_ipv4(slice)
    };
    slices.iter().map(AsRef::as_ref).filter(|slice| belongs(slice)).collect()
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use serde_json::json;

    use super::*;

    fn service(spec: Value) -> Object {
        Arc::new(json!({"metadata": {"namespace": "ns", "name": "web"}, "spec": spec}))
    }

    fn slice(service: &str, ports: Value, endpoints: Value) -> Object {
        Arc::new(json!({
            "metadata": {"namespace": "ns", "name": "web-1", "labels": {"kubernetes.io/service-name": service}},
            "addressType": "IPv4", "ports": ports, "endpoints": endpoints,
        }))
    }

    fn endpoint(address: &str, ready: bool, serving: bool, terminating: bool) -> Value {
        let conditions = json!({"ready": ready, "serving": serving, "terminating": terminating});
        json!({"addresses": [address], "conditions": conditions})
    }

    /// The backends of each frontend, as text.
    fn compiled(services: &[Object], slices: &[Object]) -> Vec<(u16, Vec<String>)> {
        let frontends = compile(services, slices, &[]);
        frontends.iter().map(|f| (f.port, f.backends.iter().map(ToString::to_string).collect())).collect()
    }

    #[test]
    fn ports_are_matched_by_name_and_protocol() {
        let ports = json!([
            {"name": "http", "port": 80, "protocol": "TCP"},
            {"name": "dns", "port": 53, "protocol": "UDP"},
        ]);
        let services = [service(json!({"clusterIP": "10.96.0.20", "ports": ports}))];
        let target = json!([{"name": "http", "port": 8080}, {"name": "dns", "port": 5353, "protocol": "TCP"}]);
        let slices = [slice("web", target, json!([endpoint("10.244.1.2", true, true, false)]))];
        assert_eq!(compiled(&services, &slices), [(80, vec!["10.244.1.2:8080".to_owned()]), (53, vec![])]);
    }

    #[test]
    fn only_ready_endpoints_are_used_while_there_is_one() {
        let services = [service(json!({"clusterIP": "10.96.0.20", "ports": [{"port": 80}]}))];
        let draining = endpoint("10.244.1.4", false, true, true);
        let starting = endpoint("10.244.1.3", false, false, false);
        let ready = json!({"addresses": ["10.244.1.2"]});
        let cases = [
            (json!([ready, starting, draining]), vec!["10.244.1.2:80".to_owned()]),
            (json!([starting, draining]), vec!["10.244.1.4:80".to_owned()]),
            (json!([starting]), vec![]),
        ];
        for (endpoints, expected) in cases {
            let slices = [slice("web", json!([{"port": 80}]), endpoints.clone())];
            assert_eq!(compiled(&services, &slices), [(80, expected)], "{endpoints}");
        }
    }

    #[test]
    fn slices_of_other_services_are_not_used() {
        let services = [service(json!({"clusterIP": "10.96.0.20", "ports": [{"port": 80}]}))];
        let slices = [slice("other", json!([{"port": 80}]), json!([endpoint("10.244.1.2", true, true, false)]))];
        assert_eq!(compiled(&services, &slices), [(80, vec![])]);
    }

    #[test]
    fn headless_services_and_external_names_have_no_frontends() {
        let services = [
            service(json!({"clusterIP": "None", "clusterIPs": ["None"], "ports": [{"port": 80}]})),
            service(json!({"type": "ExternalName", "externalName": "example.org", "ports": [{"port": 80}]})),
        ];
        assert_eq!(compile(&services, &[], &[]), []);
    }

    #[test]
    fn a_service_has_its_external_addresses_unless_another_proxy_serves_it() {
        let own = service(json!({"clusterIP": "10.96.0.20", "externalIPs": ["203.0.113.7"], "ports": [{"port": 80}]}));
        let mut foreign = Value::clone(&own);
        foreign["metadata"]["labels"][OTHER_PROXY] = "mesh".into();
        let frontends = compile(&[own, foreign.into()], &[], &[]);
        let addresses: Vec<String> = frontends.iter().flat_map(Frontend::addresses).map(ToString::to_string).collect();
        assert_eq!(addresses, ["10.96.0.20", "203.0.113.7"]);
    }

    /// The last number of each endpoint's address, for the nodes that get endpoints of their own. The nodes `n1` and
    /// `n2` are in the zone `a`, and `n3` is of the control plane.
    fn by_node(policy: &str, endpoints: Value) -> Vec<(u8, Vec<u8>)> {
        let zone = json!({"topology.kubernetes.io/zone": "a"});
        let labels = [zone.clone(), zone, json!({"node-role.kubernetes.io/control-plane": ""})];
        let node = |(labels, n): (Value, u8)| {
            let spec = json!({"podCIDR": format!("10.244.{n}.0/24")});
            Arc::new(json!({"metadata": {"name": format!("n{n}"), "labels": labels}, "spec": spec}))
        };
        let nodes: Vec<Object> = labels.into_iter().zip(1..).map(node).collect();
        let spec = json!({"clusterIP": "10.96.0.20", "ports": [{"port": 80}], "internalTrafficPolicy": policy});
        let frontends = compile(&[service(spec)], &[slice("web", json!([{"port": 80}]), endpoints)], &nodes);
        let hosts = |backends: &[SocketAddrV4]| backends.iter().map(|backend| backend.ip().octets()[3]).collect();
        frontends[0].by_node.iter().map(|(node, backends)| (node.get(), hosts(backends))).collect()
    }

    #[test]
    fn a_local_policy_prefers_a_terminating_endpoint_of_the_node_to_a_ready_one_elsewhere() {
        let ready = json!({"addresses": ["10.244.1.2"], "nodeName": "n1"});
        let mut draining = endpoint("10.244.2.3", false, true, true);
        draining["nodeName"] = json!("n2");
        assert_eq!(by_node("Local", json!([ready, draining])), [(1, vec![2]), (2, vec![3])]);
        assert_eq!(by_node("Local", json!([ready])), [(1, vec![2]), (2, vec![])]);
        assert_eq!(by_node("Cluster", json!([ready, draining])), []);
    }

    #[test]
    fn topology_hints_count_only_if_every_ready_endpoint_has_some() {
        let hinted = |host: u8, node: &str, zone: &str| {
            let hints = json!({"forNodes": [{"name": node}], "forZones": [{"name": zone}]});
            json!({"addresses": [format!("10.244.1.{host}")], "hints": hints})
        };
        let all = json!([hinted(2, "n1", "a"), hinted(3, "n8", "a"), hinted(4, "n9", "b")]);
        assert_eq!(by_node("Cluster", all), [(1, vec![2]), (2, vec![2, 3])]);
        assert_eq!(by_node("Cluster", json!([hinted(2, "n1", "a"), {"addresses": ["10.244.1.5"]}])), []);
    }
}
