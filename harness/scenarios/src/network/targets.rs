//! Resolves the plan's destinations to addresses in the cluster.

use super::members::Members;
use super::plan::{Destination, DestinationKind, ExternalHost, Plan};
use super::prober::Member;
use gauntlet_cluster::probe::Target;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_model::connections::policies::{End, Subject};
use gauntlet_model::contract::network::Protocol;
use k8s_openapi::api::core::v1::{Service, ServicePort};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use std::collections::BTreeMap;

/// One way to reach a destination.
#[derive(Debug, Clone)]
pub struct Way {
    pub host: String,
    /// The target pod, by its index among the members.
    pub pod: Option<usize>,
    /// The node that is reached.
    pub node: Option<String>,
    /// Maps each pod port that is reachable this way to the port to connect to. `None` means that every port is
    /// reachable under its own number.
    pub ports: Option<BTreeMap<u16, u16>>,
}

impl Way {
    pub fn offers(&self, port: u16) -> bool {
        self.ports.as_ref().is_none_or(|ports| ports.contains_key(&port))
    }
}

/// A destination resolved in the cluster.
#[derive(Debug, Clone, Default)]
pub struct Resolved {
    pub ways: Vec<Way>,
    /// The destination's identity for policies, if it is not a member.
    pub end: End,
    /// The pods behind a Service, by their indexes among the members.
    pub behind: Vec<usize>,
}

/// Hosts outside the cluster, as the plan needs them.
pub fn external_hosts(ctx: &ScenarioContext) -> Vec<ExternalHost> {
    let hosts = ctx.cluster().outside_hosts().iter();
    let external = hosts.map(|host| {
        let is_private = matches!(host.address, std::net::IpAddr::V4(address) if address.is_private());
        ExternalHost { name: host.name.clone(), is_private, tcp: host.tcp.clone() }
    });
    external.collect()
}

/// Resolves every destination of a plan. A destination that the cluster lacks gets no `ways`.
pub async fn resolve(ctx: &ScenarioContext, plan: &Plan, members: &Members) -> Result<Vec<Resolved>, Error> {
    let mut resolved = Vec::new();
    for destination in &plan.destinations {
        resolved.push(resolve_destination(ctx, destination, members).await?);
    }
    Ok(resolved)
}

async fn resolve_destination(
    ctx: &ScenarioContext,
    destination: &Destination,
    members: &Members,
) -> Result<Resolved, Error> {
    let way_to = |host: String| Way { host, pod: None, node: None, ports: None };
    let single_host =
        |host: Option<String>| Resolved { ways: host.map(way_to).into_iter().collect(), ..Resolved::default() };
    Ok(match &destination.what {
        DestinationKind::Pods(who) => {
            let pods: Vec<(usize, &Member)> = members.reached(who).collect();
            let way = |(index, member): &(usize, &Member)| Way { pod: Some(*index), ..way_to(member.address.clone()) };
            Resolved { ways: pods.iter().map(way).collect(), ..Resolved::default() }
        }
        DestinationKind::Service { workload, service } => {
            let who = super::plan::ProbeIdentity::Pods(workload.clone());
            let pods: Vec<(usize, &Member)> = members.reached(&who).collect();
            let namespace = ctx.overlay_contract().workload(workload).map_or("default", |w| &w.namespace.value);
            let found = get_service(ctx, namespace, service).await?;
            let subject = pods.first().map(|(_, member)| &member.subject);
            let pod = pods.first().map(|(_, member)| member.address.as_str());
            let way = found.map(|found| Way { ports: Some(ports(&found, subject)), ..way_to(host(&found, pod)) });
            Resolved {
                ways: way.into_iter().collect(),
                behind: pods.into_iter().map(|(index, _)| index).collect(),
                ..Resolved::default()
            }
        }
        // Wherever DNS really runs, policies see it as the pods behind its Service.
        DestinationKind::Dns => {
            let host = dns(ctx).await?;
            let address = host.as_ref().and_then(|host| host.parse().ok());
            Resolved { end: End { pod: Some(Subject::dns()), address }, ..single_host(host) }
        }
        DestinationKind::ApiServer => {
            single_host(get_service(ctx, "default", "kubernetes").await?.map(|service| host(&service, None)))
        }
        DestinationKind::Nodes => {
            let nodes = ctx.view().snapshot().nodes;
            let way = |node: &std::sync::Arc<k8s_openapi::api::core::v1::Node>| {
                let addresses = node.status.as_ref()?.addresses.as_ref()?;
                let address = addresses.iter().find(|address| address.type_ == "InternalIP")?;
                Some(Way { node: Some(node.name_any()), ..way_to(address.address.clone()) })
            };
            let mut ways: Vec<Way> = nodes.iter().filter_map(way).collect();
            ways.sort_by(|a, b| a.node.cmp(&b.node));
            let address = ways.first().and_then(|way| way.host.parse().ok());
            Resolved { ways, end: End { pod: None, address }, ..Resolved::default() }
        }
        DestinationKind::Outside(index) => {
            let address = ctx.cluster().outside_hosts().get(*index).map(|host| host.address);
            let end = End { pod: None, address };
            Resolved { end, ..single_host(address.map(|address| address.to_string())) }
        }
    })
}

async fn get_service(ctx: &ScenarioContext, namespace: &str, name: &str) -> Result<Option<Service>, Error> {
    let api: Api<Service> = Api::namespaced(ctx.access().client.clone(), namespace);
    api.get_opt(name).await.with_context(|| format!("cannot look for Service {namespace}/{name}"))
}

/// The address of the cluster's DNS Service, found by label since its name varies.
async fn dns(ctx: &ScenarioContext) -> Result<Option<String>, Error> {
    let api: Api<Service> = Api::namespaced(ctx.access().client.clone(), "kube-system");
    let list = api.list(&ListParams::default().labels("k8s-app=kube-dns")).await;
    Ok(list.with_context(|| "cannot look for the cluster's DNS")?.items.first().map(|service| host(service, None)))
}

/// The host at which to probe a Service: its cluster IP, or else the address in `pod`, or else the Service's DNS name.
fn host(service: &Service, pod: Option<&str>) -> String {
    let address = service.spec.as_ref().and_then(|spec| spec.cluster_ip.clone());
    let named = || format!("{}.{}.svc", service.name_any(), service.namespace().unwrap_or_default());
    // A headless Service resolves to its pods; use a pod address, since a source may be denied DNS.
    let address = address.filter(|address| address != "None" && !address.is_empty()).or_else(|| pod.map(str::to_owned));
    address.unwrap_or_else(named)
}

/// Maps each port of the pods behind a Service to the Service's port that leads to it. A headless Service does not
/// translate ports, so each port maps to itself.
fn ports(service: &Service, subject: Option<&Subject>) -> BTreeMap<u16, u16> {
    let is_headless = service.spec.as_ref().is_some_and(|spec| spec.cluster_ip.as_deref() == Some("None"));
    let ports = service.spec.iter().flat_map(|spec| spec.ports.iter().flatten());
    let pair = |port: &ServicePort| {
        let service_port = u16::try_from(port.port).ok()?;
        let target = match &port.target_port {
            Some(IntOrString::Int(number)) => u16::try_from(*number).ok()?,
            Some(IntOrString::String(name)) => *subject?.ports.get(name)?,
            None => service_port,
        };
        Some((target, if is_headless { target } else { service_port }))
    };
    ports.filter_map(pair).collect()
}

/// The ways to the destination that a source pod must probe. Policies never block a pod from reaching itself or its own
/// node. So this excludes the pod itself and any Service that may route back to the pod, and picks one other node if
/// the destination is the nodes.
pub fn ways_from<'a>(resolved: &'a Resolved, prober: usize, member: &Member, port: u16) -> Vec<&'a Way> {
    if resolved.behind.contains(&prober) {
        return vec![];
    }
    let leads_elsewhere = |way: &&Way| way.pod != Some(prober) && way.node.as_ref() != Some(&member.node);
    let all = resolved.ways.iter().filter(|way| way.offers(port)).filter(leads_elsewhere);
    let is_node = resolved.ways.iter().any(|way| way.node.is_some());
    all.take(if is_node { 1 } else { usize::MAX }).collect()
}

/// The probe target for a way and a pod port.
pub fn target(way: &Way, port: u16, protocol: Protocol) -> Target {
    let offered = way.ports.as_ref().and_then(|ports| ports.get(&port)).copied();
    Target::new(&way.host, offered.unwrap_or(port), protocol)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_service_is_probed_on_the_port_that_maps_to_the_pod_port() {
        let ports_of = |offered: serde_json::Value, address: &str| {
            let service = json!({"metadata": {"name": "web"}, "spec": {"clusterIP": address, "ports": offered}});
            let subject = Subject { ports: [("http".to_owned(), 8080)].into(), ..Subject::default() };
            ports(&serde_json::from_value(service).unwrap(), Some(&subject))
        };
        for (port, address, pods, offered) in [
            (json!([{"port": 80, "targetPort": 8080}]), "10.96.0.9", 8080, 80),
            (json!([{"port": 80, "targetPort": 8080}]), "None", 8080, 8080),
            (json!([{"port": 80, "targetPort": "http"}]), "10.96.0.9", 8080, 80),
            (json!([{"port": 8080}]), "10.96.0.9", 8080, 8080),
        ] {
            let way = Way { host: "10.96.0.9".to_owned(), pod: None, node: None, ports: Some(ports_of(port, address)) };
            assert_eq!(target(&way, pods, Protocol::Tcp), Target::new("10.96.0.9", offered, Protocol::Tcp));
        }
    }
}
