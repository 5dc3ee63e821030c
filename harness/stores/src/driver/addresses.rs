//! Maps addresses to pods, and pods to addresses, without I/O.

use gauntlet_cluster::ready::ip_of;
use gauntlet_manifests::dns;
use gauntlet_manifests::selector::carries;
use k8s_openapi::api::core::v1::{Pod, Service, ServicePort};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use kube::ResourceExt;
use std::net::{IpAddr, SocketAddr};

/// Whether `address` (a URL or `host[:port]`) can lead to this pod when it is resolved from the pod's own namespace.
pub fn leads_to(address: &str, pod: &Pod, services: &[Service]) -> bool {
    let host = host(address);
    let namespace = pod.namespace().unwrap_or_default();
    let is_name = |name: &str| {
        let full = format!("{name}.{namespace}");
        host == name || host == full || format!("{host}.").starts_with(&format!("{full}.svc."))
    };
    let is_service = |service: &Service| is_name(&service.name_any()) || cluster_ip(service) == Some(host);
    ip_of(pod).is_some_and(|ip| host.parse() == Ok(ip))
        || host == pod.name_any()
        || hostname_and_subdomain(pod).is_some_and(|(hostname, subdomain)| is_name(&format!("{hostname}.{subdomain}")))
        || services.iter().any(|service| is_service(service) && selects(service, pod))
}

/// Whether an address can only lead to pods in the namespace of `pod`. A Service without a selector may lead anywhere.
pub fn is_local(address: &str, pod: &Pod, services: &[Service]) -> bool {
    dns::service_of(host(address)).is_some_and(|(name, namespace)| {
        let mut named =
            services.iter().filter(|service| service.name_any() == name && service.namespace() == pod.namespace());
        dns::is_label(name)
            && namespace.is_none_or(|namespace| pod.namespace().as_deref() == Some(namespace))
            && named.all(|service| service.spec.as_ref().is_some_and(|spec| spec.selector.is_some()))
    })
}

fn host(address: &str) -> &str {
    let address = address.rsplit("//").next().unwrap_or(address);
    let without_port = address.rsplit_once(':').filter(|_| address.parse::<IpAddr>().is_err());
    without_port.map_or(address, |(host, _)| host).trim_matches(['[', ']'])
}

fn hostname_and_subdomain(pod: &Pod) -> Option<(&String, &String)> {
    let spec = pod.spec.as_ref()?;
    spec.hostname.as_ref().zip(spec.subdomain.as_ref())
}

fn cluster_ip(service: &Service) -> Option<&str> {
    service.spec.as_ref()?.cluster_ip.as_deref()
}

pub fn is_headless(service: &Service) -> bool {
    cluster_ip(service) == Some("None")
}

/// Whether the Service's selector matches the pod's current labels.
pub fn selects(service: &Service, pod: &Pod) -> bool {
    let spec = service.spec.as_ref().filter(|spec| spec.type_.as_deref() != Some("ExternalName"));
    let selector = spec.and_then(|spec| spec.selector.as_ref()).filter(|selector| !selector.is_empty());
    service.namespace().is_none_or(|namespace| pod.namespace() == Some(namespace))
        && selector.is_some_and(|selector| carries(pod.labels(), selector))
}

/// The pod's address as `ip:port`; `None` if the pod has no IP yet.
pub fn by_ip(pod: &Pod, port: u16) -> Option<String> {
    Some(SocketAddr::new(ip_of(pod)?, port).to_string())
}

/// `host:port` with the name that a headless Service gives the pod.
pub fn by_name(pod: &Pod, port: u16, services: &[Service]) -> Option<String> {
    let (hostname, subdomain) = hostname_and_subdomain(pod)?;
    services.iter().find(|service| is_headless(service) && service.name_any() == *subdomain)?;
    Some(format!("{hostname}.{subdomain}.{}.svc:{port}", pod.namespace()?))
}

/// `host:port` of the Service, if it leads to this port of the pod.
pub fn by_service(pod: &Pod, port: u16, service: &Service) -> Option<String> {
    let port = i32::from(port);
    let declared =
        || pod.spec.iter().flat_map(|spec| &spec.containers).flat_map(|container| container.ports.iter().flatten());
    let targets_port = |service_port: &&ServicePort| match &service_port.target_port {
        Some(IntOrString::String(name)) => declared()
            .any(|container_port| container_port.name.as_ref() == Some(name) && container_port.container_port == port),
        Some(IntOrString::Int(number)) => *number == port,
        None => service_port.port == port,
    };
    let service_port =
        service.spec.as_ref().filter(|_| selects(service, pod))?.ports.iter().flatten().find(targets_port);
    let exposed_port = if is_headless(service) { port } else { service_port?.port };
    Some(format!("{}.{}.svc:{exposed_port}", service.name_any(), pod.namespace()?))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{from_value, json};

    #[test]
    fn an_address_means_a_pod_only_within_its_namespace() {
        let pod = json!({"metadata": {"name": "db-0", "namespace": "shop", "labels": {"app": "db"}},
            "spec": {"containers": [], "hostname": "db-0", "subdomain": "all"}, "status": {"podIP": "10.1.0.7"}});
        let pod = from_value(pod).unwrap();
        let service = json!({"metadata": {"name": "db"}, "spec": {"selector": {"app": "db"}, "clusterIP": "10.9.0.1"}});
        let services = [from_value(service).unwrap()];
        for address in ["10.1.0.7:1", "10.9.0.1", "db", "db.shop:1", "db-0.all", "tls://db-0.all.shop.svc.my.domain:1"]
        {
            assert!(leads_to(address, &pod, &services), "{address}");
        }
        for address in ["10.1.0.70", "db-1.all", "db.other.svc", "db.shop.example.com", "db-0.all.other", ""] {
            assert!(!leads_to(address, &pod, &services), "{address}");
        }
    }
}
