//! Turns the workload ports that the contract lists into endpoints that a client can probe. The endpoints use pod IPs,
//! so no Service needs to expose the ports. Does no I/O.

use gauntlet_cluster::ready::{all_containers, is_ready, pods_of};
use gauntlet_cluster::view::Snapshot;
use gauntlet_manifests::endpoint::Endpoint;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::workload::WorkloadEntry;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;

/// A low rate for endpoints that only get a connection check.
pub const REQUESTS_PER_SECOND: u32 = 5;

/// An endpoint for each promised TCP port, on one ready pod of each long-running workload.
pub fn promised(deployment: OverlayContract<'_>, snapshot: &Snapshot) -> Vec<Endpoint> {
    let workload_ports = |workload: &WorkloadEntry| {
        let ready = pods_of(workload, snapshot).into_iter().filter(|pod| is_ready(pod));
        pod_endpoints(workload, &*ready.min_by_key(|pod| pod.name_any())?)
    };
    deployment.workloads().filter(|workload| workload.kind.is_serving()).filter_map(workload_ports).flatten().collect()
}

fn pod_endpoints(workload: &WorkloadEntry, pod: &Pod) -> Option<Vec<Endpoint>> {
    let promise = workload.promise.as_ref()?;
    let address = pod.status.as_ref()?.pod_ip.as_ref()?;
    let endpoint = |port: u16| Endpoint {
        name: format!("port {port} of {}", workload.name.value),
        // There is no Service here. This name is used for the NetworkPolicy that admits the client.
        service: pod.name_any(),
        namespace: workload.namespace.value.clone(),
        url: format!("tcp://{address}:{port}"),
        address: Some(address.clone()),
        promise: Some(promise.value.clone()),
        requests_per_second: Some(REQUESTS_PER_SECOND),
        labels: pod.labels().clone(),
        replicas: 1,
        ..Endpoint::default()
    };
    Some(workload.ports.iter().map(|port| port.port.value).filter(|port| is_tcp(pod, *port)).map(endpoint).collect())
}

/// Whether a port is TCP, which is assumed unless the pod declares it for other protocols only.
fn is_tcp(pod: &Pod, port: u16) -> bool {
    let declared = all_containers(pod).flat_map(|container| container.ports.iter().flatten());
    let mut declared = declared.filter(|container_port| container_port.container_port == i32::from(port)).peekable();
    declared.peek().is_none()
        || declared.any(|container_port| container_port.protocol.as_deref().is_none_or(|protocol| protocol == "TCP"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn promised_ports_are_probed_unless_they_are_udp_only() {
        let udp = || json!({"containerPort": 53, "protocol": "UDP"});
        for (promise, declared, is_probed) in [
            ("promise: inventory", json!([{"containerPort": 53}]), true),
            ("promise: inventory", json!([]), true),
            ("promise: inventory", json!([udp(), {"containerPort": 53, "protocol": "TCP"}]), true),
            ("promise: inventory", json!([udp()]), false),
            ("", json!([{"containerPort": 53}]), false),
        ] {
            let text = "name: dns\nkind: Deployment\nnamespace: a\nlabels: {}\nports: [{name: dns, port: 53}]\n";
            let workload: WorkloadEntry =
                gauntlet_manifests::yaml::parse("system.yaml", &format!("{text}{promise}")).unwrap();
            let spec = json!({"containers": [{"name": "dns", "ports": declared}]});
            let pod = serde_json::from_value(json!({"spec": spec, "status": {"podIP": "10.244.1.2"}})).unwrap();
            let urls: Vec<String> =
                pod_endpoints(&workload, &pod).into_iter().flatten().map(|endpoint| endpoint.url).collect();
            assert_eq!(urls, Vec::from_iter(is_probed.then_some("tcp://10.244.1.2:53")), "{promise} {declared}");
        }
    }
}
