//! The objects that an embedded cluster has beyond those of Kubernetes:
//! DNS, the metrics API and a default StorageClass.

use embedded_apimachinery::resource::{API_SERVICES, ENDPOINT_SLICES, SERVICES, STORAGE_CLASSES};
use embedded_apimachinery::{Api, Result};
use embedded_network::address::{CONTROL_PLANE, DNS_SERVER, DNS_SERVICE};
use serde_json::{Value, json};

use crate::provisioner::PROVISIONER;

/// The name of the APIService of metrics.
pub const METRICS_API: &str = "v1beta1.metrics.k8s.io";

/// The name that the API server expects in the certificate of the metrics API.
pub(crate) const METRICS_HOST: &str = "node-metrics.kube-system.svc";

/// Creates the objects. `authority` is the CA that signed the nodes' certificate, encoded for a `caBundle` field.
pub(crate) async fn run(api: &dyn Api, authority: &str) -> Result<()> {
    for (resource, object) in [
        (SERVICES, dns_service()),
        (ENDPOINT_SLICES, dns_endpoints()),
        (SERVICES, metrics_service()),
        (API_SERVICES, metrics_api(authority)),
        (STORAGE_CLASSES, default_storage_class()),
    ] {
        api.create(&resource, &object).await?;
    }
    Ok(())
}

/// The DNS Service. It has no selector, because the DNS server is not a pod.
fn dns_service() -> Value {
    json!({
        "apiVersion": "v1", "kind": "Service",
        "metadata": {
            "namespace": "kube-system", "name": "kube-dns",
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

fn dns_endpoints() -> Value {
    json!({
        "apiVersion": "discovery.k8s.io/v1",
        "kind": "EndpointSlice",
        "metadata": {
            "namespace": "kube-system",
            "name": "kube-dns-host",
            "labels": {"kubernetes.io/service-name": "kube-dns"},
        },
        "addressType": "IPv4",
        "endpoints": [{"addresses": [DNS_SERVER], "conditions": {"ready": true}}],
        "ports": [{"name": "dns", "port": 53, "protocol": "UDP"}, {"name": "dns-tcp", "port": 53, "protocol": "TCP"}],
    })
}

/// The Service of the metrics API. The metrics server is not a pod, so this is an ExternalName Service with the
/// server's address. That address works even before the forwarding rules of Services are loaded.
fn metrics_service() -> Value {
    json!({
        "apiVersion": "v1", "kind": "Service", "metadata": {"namespace": "kube-system", "name": "node-metrics"},
        "spec": {"type": "ExternalName", "externalName": CONTROL_PLANE},
    })
}

fn metrics_api(authority: &str) -> Value {
    json!({
        "apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService", "metadata": {"name": METRICS_API},
        "spec": {
            "group": "metrics.k8s.io", "version": "v1beta1", "groupPriorityMinimum": 100, "versionPriority": 100,
            "service": {"namespace": "kube-system", "name": "node-metrics", "port": embedded_node::PORT},
            "caBundle": authority,
        },
    })
}

/// The default StorageClass. It allows volume expansion, because it stands in for the user's default class, which may
/// allow it. It binds at once: while a PVC waits for its first consumer, the scheduler puts all pods that share the PVC
/// on one node.
fn default_storage_class() -> Value {
    json!({
        "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass",
        "metadata": {"name": "standard", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}},
        "provisioner": PROVISIONER, "reclaimPolicy": "Delete", "volumeBindingMode": "Immediate",
        "allowVolumeExpansion": true,
    })
}
