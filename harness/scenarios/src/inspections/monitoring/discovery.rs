//! The `__meta_kubernetes_*` labels that Prometheus's service discovery gives a target, which `relabelings` read. Pure.
//!
//! These are the labels of the roles `pod` and `endpoints`, without the node labels that `attachMetadata` adds.
//! Reference: prometheus.io/docs/prometheus/latest/configuration/configuration/#kubernetes_sd_config

use gauntlet_manifests::list;
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::api::discovery::v1::{Endpoint, EndpointPort};
use serde_json::{Value, json};

/// Names and values of labels.
pub type Discovered = Vec<(String, String)>;

/// The labels of one port of a pod.
pub fn pod_labels(pod: &Pod, port: i32) -> Discovered {
    let pod = json!(pod);
    let metadata = &pod["metadata"];
    let status = &pod["status"];
    let ready = list(status, "conditions").find(|condition| condition["type"] == "Ready");
    let ready = ready.and_then(|condition| condition["status"].as_str()).unwrap_or("unknown").to_lowercase();
    let controller =
        list(metadata, "ownerReferences").find(|owner| owner["controller"] == true).unwrap_or(&Value::Null);
    let basic_labels = labels(&[
        ("pod_ip", &status["podIP"]),
        ("pod_host_ip", &status["hostIP"]),
        ("pod_phase", &status["phase"]),
        ("pod_ready", &json!(ready)),
        ("pod_uid", &metadata["uid"]),
        ("pod_node_name", &pod["spec"]["nodeName"]),
        ("pod_controller_kind", &controller["kind"]),
        ("pod_controller_name", &controller["name"]),
    ]);
    [metadata_labels("pod", metadata), basic_labels, container_labels(&pod["spec"], port).unwrap_or_default()].concat()
}

/// The labels of the container that declares a port.
fn container_labels(spec: &Value, number: i32) -> Option<Discovered> {
    [("containers", false), ("initContainers", true)].into_iter().find_map(|(field, is_init)| {
        list(spec, field).find_map(|container| {
            let port = list(container, "ports").find(|port| port["containerPort"] == number)?;
            Some(labels(&[
                ("pod_container_name", &container["name"]),
                ("pod_container_image", &container["image"]),
                ("pod_container_init", &json!(is_init)),
                ("pod_container_port_name", &port["name"]),
                ("pod_container_port_number", &port["containerPort"]),
                ("pod_container_port_protocol", &port["protocol"]),
            ]))
        })
    })
}

/// The discovery labels for one port of a Service's endpoint, including the labels of the endpoint's pod.
pub fn endpoint_labels(service: &Value, endpoint: &Endpoint, port: &EndpointPort, pod: Option<&Pod>) -> Discovered {
    let metadata = &service["metadata"];
    let endpoint = json!(endpoint);
    let basic_labels = labels(&[
        ("endpoint_hostname", &endpoint["hostname"]),
        ("endpoint_node_name", &endpoint["nodeName"]),
        ("endpoint_ready", &json!(endpoint["conditions"]["ready"].as_bool().unwrap_or(true))),
        ("endpoint_port_name", &json!(port.name)),
        ("endpoint_port_protocol", &json!(port.protocol)),
        ("endpoint_address_target_kind", &endpoint["targetRef"]["kind"]),
        ("endpoint_address_target_name", &endpoint["targetRef"]["name"]),
    ]);
    // An Endpoints object has the name and the labels of its Service.
    let endpoints = json!({"name": metadata["name"], "labels": metadata["labels"]});
    let backing_pod_labels = pod.zip(port.port).map(|(pod, port)| pod_labels(pod, port)).unwrap_or_default();
    [metadata_labels("service", metadata), metadata_labels("endpoints", &endpoints), basic_labels, backing_pod_labels]
        .concat()
}

/// The namespace, name, labels and annotations of an object.
fn metadata_labels(role: &str, metadata: &Value) -> Discovered {
    let mut found =
        labels(&[("namespace", &metadata["namespace"]), (format!("{role}_name").as_str(), &metadata["name"])]);
    for (field, kind) in [("labels", "label"), ("annotations", "annotation")] {
        for (key, value) in metadata[field].as_object().into_iter().flatten() {
            let key = label_name(key);
            let name = format!("{role}_{kind}_{key}");
            let present = format!("{role}_{kind}present_{key}");
            found.extend(labels(&[(name.as_str(), value), (present.as_str(), &json!(true))]));
        }
    }
    found
}

/// The key of a Kubernetes label or annotation as the name of a Prometheus label.
pub fn label_name(key: &str) -> String {
    key.replace(|c: char| !c.is_ascii_alphanumeric(), "_")
}

/// Adds the prefix to each name, and leaves out absent values.
fn labels(values: &[(&str, &Value)]) -> Discovered {
    let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    let present = values.iter().filter(|(_, value)| !value.is_null());
    present.map(|&(name, value)| (format!("__meta_kubernetes_{name}"), text(value))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::from_value;

    #[test]
    fn an_endpoint_has_the_labels_of_its_service_its_pod_and_its_container() {
        let service =
            json!({"metadata": {"name": "web", "namespace": "shop", "labels": {"app.kubernetes.io/name": "web"}}});
        let endpoint: Endpoint = from_value(json!({"addresses": ["a"], "conditions": {"ready": false}})).unwrap();
        let port: EndpointPort = from_value(json!({"name": "metrics", "port": 90})).unwrap();
        let containers = json!([{"name": "web"}, {"name": "exporter", "ports": [{"containerPort": 90}]}]);
        let metadata = json!({"name": "web-0", "annotations": {"prometheus.io/scrape": "yes"}});
        let pod: Pod = from_value(json!({"metadata": metadata, "spec": {"containers": containers}})).unwrap();
        let found = endpoint_labels(&service, &endpoint, &port, Some(&pod));
        for (name, expected) in [
            ("namespace", Some("shop")),
            ("service_label_app_kubernetes_io_name", Some("web")),
            ("endpoints_labelpresent_app_kubernetes_io_name", Some("true")),
            ("endpoint_ready", Some("false")),
            ("endpoint_port_name", Some("metrics")),
            ("pod_name", Some("web-0")),
            ("pod_annotation_prometheus_io_scrape", Some("yes")),
            ("pod_container_name", Some("exporter")),
            ("pod_container_port_number", Some("90")),
            ("pod_node_name", None),
        ] {
            let label = found.iter().find(|(key, _)| key.strip_prefix("__meta_kubernetes_") == Some(name));
            assert_eq!(label.map(|(_, value)| value.as_str()), expected, "{name}");
        }
    }
}
