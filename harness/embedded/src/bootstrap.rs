//! The initial objects of a cluster that no controller creates: the Services of the API server and DNS, and the default
//! StorageClass.

use std::net::Ipv4Addr;

use embedded_apimachinery::resource::{
    CUSTOM_RESOURCE_DEFINITIONS, ENDPOINT_SLICES, NODE_METRICS, POD_METRICS, SERVICES, STORAGE_CLASSES,
};
use embedded_apimachinery::{Actor, Api, GroupResource, Result};
use embedded_controllers::platform::volumes::default_storage_class;
use embedded_network::address::{CONTROL_PLANE, DNS_SERVER, DNS_SERVICE, KUBERNETES_SERVICE};
use serde_json::{Value, json};

/// Creates the objects that are missing.
pub(crate) fn run(api: &dyn Api, api_port: u16, metrics: bool) -> Result<()> {
    let actor = Actor::system("apiserver");
    let create = |resource: &GroupResource, namespace: &str, object: Value| match api
        .create(&actor, resource, namespace, object)
    {
        Err(error) if !error.is_already_exists() => Err(error),
        _ => Ok(()),
    };
    create(&SERVICES, "default", kubernetes_service())?;
    let https = json!([{"name": "https", "port": api_port, "protocol": "TCP"}]);
    create(&ENDPOINT_SLICES, "default", slice("kubernetes", "kubernetes", CONTROL_PLANE, https))?;
    create(&SERVICES, "kube-system", dns_service())?;
    let dns = json!([
        {"name": "dns", "port": 53, "protocol": "UDP"},
        {"name": "dns-tcp", "port": 53, "protocol": "TCP"},
    ]);
    create(&ENDPOINT_SLICES, "kube-system", slice("kube-dns-host", "kube-dns", DNS_SERVER, dns))?;
    for definition in METRICS.into_iter().filter(|_| metrics).map(metrics_definition) {
        create(&CUSTOM_RESOURCE_DEFINITIONS, "", definition)?;
    }
    create(&STORAGE_CLASSES, "", default_storage_class())
}

/// The resources of a metrics server: resource, kind and scope.
const METRICS: [(GroupResource, &str, &str); 2] =
    [(NODE_METRICS, "NodeMetrics", "Cluster"), (POD_METRICS, "PodMetrics", "Namespaced")];

/// Elsewhere an aggregated API server answers for these; here nodes write them as custom resources.
fn metrics_definition((resource, kind, scope): (GroupResource, &str, &str)) -> Value {
    let schema = json!({"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}});
    json!({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": {
            "name": resource.to_string(),
            "annotations": {"api-approved.kubernetes.io": "https://github.com/kubernetes/metrics"},
        },
        "spec": {
            "group": resource.group, "scope": scope,
            "names": {"plural": resource.resource, "kind": kind},
            "versions": [{"name": "v1beta1", "served": true, "storage": true, "schema": schema}],
        },
    })
}

fn kubernetes_service() -> Value {
    json!({
        "apiVersion": "v1", "kind": "Service",
        "metadata": {"name": "kubernetes", "labels": {"component": "apiserver", "provider": "kubernetes"}},
        "spec": {
            "clusterIP": KUBERNETES_SERVICE,
            "ports": [{"name": "https", "port": 443, "protocol": "TCP", "targetPort": 6443}],
        },
    })
}

/// Without a selector: the DNS server is no pod.
fn dns_service() -> Value {
    json!({
        "apiVersion": "v1", "kind": "Service",
        "metadata": {
            "name": "kube-dns",
            "labels": {"k8s-app": "kube-dns", "kubernetes.io/cluster-service": "true", "kubernetes.io/name": "CoreDNS"},
        },
        "spec": {
            "clusterIP": DNS_SERVICE,
            "ports": [
                {"name": "dns", "port": 53, "protocol": "UDP", "targetPort": 53},
                {"name": "dns-tcp", "port": 53, "protocol": "TCP", "targetPort": 53},
            ],
        },
    })
}

fn slice(name: &str, service: &str, address: Ipv4Addr, ports: Value) -> Value {
    json!({
        "apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice",
        "metadata": {"name": name, "labels": {"kubernetes.io/service-name": service}},
        "addressType": "IPv4",
        "endpoints": [{"addresses": [address], "conditions": {"ready": true}}],
        "ports": ports,
    })
}
