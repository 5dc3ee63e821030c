//! Builds Prometheus configuration from ServiceMonitors, PodMonitors and PrometheusRules, as the Prometheus Operator
//! does. Also finds targets by their `prometheus.io/*` pod annotations, as is usual without the operator. Pure.
//!
//! Prometheus applies the `relabelings` of monitors, so the targets here include those that it will drop.

use super::discovery::{self, Discovered};
use super::relabelings;
use crate::inspections::unimplemented::{self, Setting};
use gauntlet_cluster::running;
use gauntlet_manifests::selector::selects;
use gauntlet_manifests::{Manifest, entries, list, target_port};
use gauntlet_model::contract::policy::{self, Discovery};
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::api::discovery::v1::{Endpoint, EndpointPort, EndpointSlice};
use kube::ResourceExt;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The scrape and evaluation interval. It is short, so that results are available within seconds.
const INTERVAL: &str = "5s";

/// An address that Prometheus scrapes, with the labels added to its metrics.
#[derive(Debug, Clone, PartialEq)]
pub struct Target {
    /// The name of the `ServiceMonitor` or `PodMonitor` that selects the target, or else its name in the contract.
    pub monitor: String,
    pub address: String,
    pub path: String,
    pub scheme: String,
    pub labels: BTreeMap<String, String>,
    /// Rules that change or drop the target, as Prometheus's `relabel_configs`. If there are any, `labels` also has the
    /// labels from service discovery.
    pub relabelings: Vec<Value>,
    /// Rules that change or drop its samples, as Prometheus's `metric_relabel_configs`.
    pub metric_relabelings: Vec<Value>,
}

/// The current pods and EndpointSlices.
pub struct Live<'a> {
    pub slices: &'a [EndpointSlice],
    pub pods: &'a [Arc<Pod>],
}

/// The targets selected by the monitors among these objects. A monitor that the operator rejects has none.
pub fn targets(objects: &[Value], live: &Live<'_>) -> Vec<Target> {
    let manifests = Manifest::rendered(objects);
    let of_kind = |kind: &'static str| manifests.iter().filter(move |manifest| manifest.kind() == kind);
    let is_accepted = |monitor: &&Manifest| relabelings::rejection(&monitor.object).is_none();
    let by_services = of_kind("ServiceMonitor").filter(is_accepted).flat_map(|monitor| {
        let selected = of_kind("Service")
            .filter(move |service| is_selected(monitor, service.namespace(), &labels(&service.object)));
        let endpoints: Vec<&Value> = list(&monitor.object["spec"], "endpoints").collect();
        selected.flat_map(move |service| {
            endpoints.clone().into_iter().flat_map(move |endpoint| service_targets(monitor, service, endpoint, live))
        })
    });
    let by_pods = of_kind("PodMonitor").filter(is_accepted).flat_map(|monitor| {
        let is_selected = |pod: &&Arc<Pod>| {
            let labels = pod.labels().iter().map(|(key, value)| (key.as_str(), value.as_str())).collect();
            is_selected(monitor, &pod.namespace().unwrap_or_default(), &labels)
        };
        live.pods.iter().filter(is_selected).flat_map(|pod| pod_targets(monitor, pod)).collect::<Vec<Target>>()
    });
    by_services.chain(by_pods).collect()
}

/// The settings of a monitor that Gauntlet does not implement, and that can decide whether a scrape succeeds. Examples
/// are credentials and limits.
pub fn unimplemented_settings(monitor: &Value) -> Vec<Setting> {
    const KNOWN_MONITOR_FIELDS: [&str; 7] = [
        "selector",
        "namespaceSelector",
        "endpoints",
        "podMetricsEndpoints",
        "jobLabel",
        "targetLabels",
        "podTargetLabels",
    ];
    const KNOWN_ENDPOINT_FIELDS: [&str; 11] = [
        "port",
        "targetPort",
        "path",
        "scheme",
        "relabelings",
        "metricRelabelings",
        "tlsConfig",
        "interval",
        "scrapeTimeout",
        "honorLabels",
        "honorTimestamps",
    ];
    let spec = &monitor["spec"];
    let mut settings = unimplemented::fields(spec, &KNOWN_MONITOR_FIELDS);
    for endpoint in list(spec, "endpoints").chain(list(spec, "podMetricsEndpoints")) {
        settings.extend(unimplemented::fields(endpoint, &KNOWN_ENDPOINT_FIELDS));
        settings.extend(unimplemented::fields(&endpoint["tlsConfig"], &["insecureSkipVerify"]));
        if endpoint["scheme"] == "https" && endpoint["tlsConfig"]["insecureSkipVerify"] != true {
            settings.push(Setting { name: "insecureSkipVerify: false".to_owned(), can_repair: false });
        }
    }
    settings
}

fn labels(object: &Value) -> BTreeMap<&str, &str> {
    entries(&object["metadata"]["labels"]).collect()
}

/// Whether a monitor selects an object. Without a namespace selector, only the monitor's own namespace matches.
fn is_selected(monitor: &Manifest, namespace: &str, labels: &BTreeMap<&str, &str>) -> bool {
    let spec = &monitor.object["spec"];
    let mut named = list(&spec["namespaceSelector"], "matchNames").peekable();
    let is_in_namespace = match named.peek() {
        _ if spec["namespaceSelector"]["any"] == true => true,
        Some(_) => named.any(|name| name == namespace),
        None => monitor.namespace() == namespace,
    };
    is_in_namespace && selects(&spec["selector"], labels)
}

fn target(
    monitor: &Manifest,
    endpoint: &Value,
    address: String,
    labels: &[(&str, &str)],
    discovered: Discovered,
) -> Target {
    let rules = relabelings::rules(&monitor.object, endpoint);
    let mut labels: BTreeMap<String, String> =
        labels.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
    labels.extend(copied_labels(monitor, &discovered));
    if !rules.target_rules.is_empty() {
        labels.extend(discovered);
    }
    let text = |field: &str, default: &str| endpoint[field].as_str().unwrap_or(default).to_owned();
    Target {
        monitor: monitor.name().to_owned(),
        address,
        path: text("path", "/metrics"),
        scheme: text("scheme", "http"),
        labels,
        relabelings: rules.target_rules,
        metric_relabelings: rules.sample_rules,
    }
}

/// The labels that the operator copies from service discovery before it applies the monitor's relabelings: `container`,
/// the labels listed in `targetLabels` and `podTargetLabels`, and `job` from `jobLabel`. If a name occurs twice, the
/// later value wins.
fn copied_labels(monitor: &Manifest, discovered: &[(String, String)]) -> Vec<(String, String)> {
    let spec = &monitor.object["spec"];
    let mut sources = vec![("container".to_owned(), "pod_container_name".to_owned())];
    for (field, role) in [("targetLabels", "service"), ("podTargetLabels", "pod")] {
        let names = list(spec, field).filter_map(Value::as_str).map(discovery::label_name);
        // The operator overwrites `job` and `endpoint` afterwards, so copying them has no effect.
        let names = names.filter(|name| !matches!(name.as_str(), "job" | "endpoint"));
        sources.extend(names.map(|name| (name.clone(), format!("{role}_label_{name}"))));
    }
    if let Some(key) = spec["jobLabel"].as_str() {
        let role = if monitor.kind() == "PodMonitor" { "pod" } else { "service" };
        sources.push(("job".to_owned(), format!("{role}_label_{}", discovery::label_name(key))));
    }
    let copy = |(name, source): (String, String)| {
        let source = format!("__meta_kubernetes_{source}");
        let (_, value) = discovered.iter().find(|(label, value)| *label == source && !value.is_empty())?;
        Some((name, value.clone()))
    };
    sources.into_iter().filter_map(copy).collect()
}

fn service_targets(monitor: &Manifest, service: &Manifest, endpoint: &Value, live: &Live<'_>) -> Vec<Target> {
    let is_of_service = |slice: &&EndpointSlice| {
        slice.namespace().as_deref() == Some(service.namespace())
            && slice.labels().get("kubernetes.io/service-name").is_some_and(|name| name == service.name())
    };
    let port_name = endpoint["port"].as_str().unwrap_or_default();
    let name = service.name();
    let namespace = service.namespace();
    let to_target = |backend: &Endpoint, port: &EndpointPort| {
        let address = format!("{}:{}", backend.addresses.first()?, port.port?);
        let pod_name = backend.target_ref.as_ref().and_then(|target| target.name.as_deref()).unwrap_or_default();
        let pod =
            live.pods.iter().find(|pod| pod.namespace().as_deref() == Some(namespace) && pod.name_any() == pod_name);
        let discovered = discovery::endpoint_labels(&service.object, backend, port, pod.map(|pod| &**pod));
        let labels =
            [("job", name), ("service", name), ("namespace", namespace), ("endpoint", port_name), ("pod", pod_name)];
        Some(target(monitor, endpoint, address, &labels, discovered))
    };
    let slice_targets = |slice: &EndpointSlice| {
        let port = slice.ports.iter().flatten().find(|port| {
            port.name.as_deref().unwrap_or_default() == port_name
                || endpoint["targetPort"].as_i64() == port.port.map(i64::from)
                || list(&service.object["spec"], "ports").any(|service_port| {
                    service_port["name"].as_str() == port.name.as_deref()
                        && *target_port(service_port) == endpoint["targetPort"]
                })
        });
        slice.endpoints.iter().flatten().filter_map(|backend| to_target(backend, port?)).collect::<Vec<Target>>()
    };
    live.slices.iter().filter(is_of_service).flat_map(slice_targets).collect()
}

fn pod_targets(monitor: &Manifest, pod: &Pod) -> Vec<Target> {
    let Some(address) = pod.status.as_ref().and_then(|status| status.pod_ip.as_ref()) else {
        return vec![];
    };
    let Some(spec) = &pod.spec else {
        return vec![];
    };
    let ports: Vec<_> =
        running::containers_and_sidecars(spec).flat_map(|container| container.ports.iter().flatten()).collect();
    let name = pod.name_any();
    let namespace = pod.namespace().unwrap_or_default();
    let endpoints = list(&monitor.object["spec"], "podMetricsEndpoints");
    let endpoint_target = |endpoint: &Value| {
        let wanted = endpoint["port"].as_str()?;
        let port = ports.iter().find(|port| port.name.as_deref() == Some(wanted))?.container_port;
        let job = format!("{}/{}", monitor.namespace(), monitor.name());
        let labels = [("job", job.as_str()), ("namespace", &namespace), ("endpoint", wanted), ("pod", &name)];
        Some(target(monitor, endpoint, format!("{address}:{port}"), &labels, discovery::pod_labels(pod, port)))
    };
    endpoints.filter_map(endpoint_target).collect()
}

/// The scrape targets on `pod`, for a contract entry that finds its pods by workload or by annotations rather than
/// through a monitor.
pub fn without_monitor(promised: &policy::Target, pod: &Pod) -> Vec<Target> {
    let Some(address) = pod.status.as_ref().and_then(|status| status.pod_ip.as_ref()) else { return vec![] };
    let annotation = |name: &str| pod.annotations().get(&format!("prometheus.io/{name}")).map(String::as_str);
    let (ports, path, scheme) = match promised.found_by {
        Discovery::Workload => (vec![promised.port.value.to_string()], promised.path.as_str(), "http"),
        Discovery::Annotations if annotation("scrape") == Some("true") => {
            let containers = pod.spec.iter().flat_map(running::containers_and_sidecars);
            let declared = containers.flat_map(|container| container.ports.iter().flatten());
            let declared = declared.map(|port| port.container_port.to_string());
            // Only a numeric annotation overrides the pod's declared ports.
            let named = annotation("port").filter(|port| port.parse::<u16>().is_ok());
            let ports = named.map_or_else(|| declared.collect(), |port| vec![port.to_owned()]);
            let scheme = annotation("scheme").filter(|scheme| *scheme == "https");
            (ports, annotation("path").unwrap_or("/metrics"), scheme.unwrap_or("http"))
        }
        Discovery::Annotations | Discovery::Monitor => return vec![],
    };
    let labels =
        [("job", promised.name.clone()), ("namespace", pod.namespace().unwrap_or_default()), ("pod", pod.name_any())];
    let target = |port: &String| Target {
        monitor: promised.name.clone(),
        address: format!("{address}:{port}"),
        path: path.to_owned(),
        scheme: scheme.to_owned(),
        labels: labels.iter().map(|(name, value)| ((*name).to_owned(), value.clone())).collect(),
        relabelings: vec![],
        metric_relabelings: vec![],
    };
    ports.iter().map(target).collect()
}

/// A Prometheus configuration that scrapes these targets and loads that rule file. JSON is valid YAML.
pub fn configuration(targets: &[Target], rules: &str) -> Value {
    let scrapes = targets.iter().enumerate().map(|(number, target)| {
        json!({
            "job_name": format!("{}/{number}", target.monitor),
            "metrics_path": target.path,
            "scheme": target.scheme,
            "tls_config": {"insecure_skip_verify": true},
            "static_configs": [{"targets": [target.address], "labels": target.labels}],
            "relabel_configs": target.relabelings,
            "metric_relabel_configs": target.metric_relabelings,
        })
    });
    let global = json!({"scrape_interval": INTERVAL, "scrape_timeout": INTERVAL, "evaluation_interval": INTERVAL});
    json!({"global": global, "rule_files": [rules], "scrape_configs": scrapes.collect::<Vec<Value>>()})
}

/// Copies of the targets, with unreachable addresses. Each address is set by an extra relabeling rule at the end,
/// because the monitor's own rules may read or replace the original address.
pub fn gone(targets: &[Target]) -> Vec<Target> {
    // Port 9 is the discard port, on which nothing listens in Gauntlet's pod. Each target needs its own address,
    // because Prometheus merges identical targets.
    let mut gone = targets.to_vec();
    for (target, n) in gone.iter_mut().zip(1..) {
        let address = format!("127.0.{}.{}:9", n / 250, n % 250 + 1);
        target.relabelings.push(json!({"target_label": "__address__", "replacement": address}));
    }
    gone
}

/// The rules of all PrometheusRules, as the content of a file for Prometheus.
pub fn rules(objects: &[Value]) -> Value {
    let rules = objects.iter().filter(|object| object["kind"] == "PrometheusRule");
    let groups = rules.flat_map(|rule| {
        let name = rule["metadata"]["name"].as_str().unwrap_or_default();
        list(&rule["spec"], "groups").map(move |group| {
            let mut group = group.clone();
            group["name"] = format!("{name}/{}", group["name"].as_str().unwrap_or_default()).into();
            // Prometheus does not know the operator's fields.
            group.as_object_mut().into_iter().for_each(|group| drop(group.remove("partial_response_strategy")));
            group
        })
    });
    json!({"groups": groups.collect::<Vec<Value>>()})
}

/// The rules without `interval` and `for`, so that they are evaluated at the scrape interval and fire immediately. The
/// `waits` module checks the `for` duration separately.
pub fn without_waiting(rules: &Value) -> Value {
    let mut rules = rules.clone();
    for group in rules["groups"].as_array_mut().into_iter().flatten().filter_map(Value::as_object_mut) {
        group.remove("interval");
        let rules = group.get_mut("rules").and_then(Value::as_array_mut).into_iter().flatten();
        rules.filter_map(Value::as_object_mut).for_each(|rule| drop(rule.remove("for")));
    }
    rules
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::from_value;

    /// A pod `web` with these labels, whose container `exporter` has the port `metrics`.
    fn pods(labels: Value) -> [Arc<Pod>; 1] {
        let metadata = json!({"name": "web", "namespace": "shop", "labels": labels});
        let containers = json!([{"name": "exporter", "ports": [{"name": "metrics", "containerPort": 9090}]}]);
        let pod = json!({"metadata": metadata, "spec": {"containers": containers}, "status": {"podIP": "a"}});
        [Arc::new(from_value(pod).unwrap())]
    }

    /// The EndpointSlice of a Service, with the pod `web` behind a port of this name.
    fn slice(service: &str, port: &str) -> EndpointSlice {
        let metadata = json!({"name": service, "namespace": "shop", "labels": {"kubernetes.io/service-name": service}});
        let slice = json!({"metadata": metadata, "addressType": "IPv4", "ports": [{"name": port, "port": 9090}],
            "endpoints": [{"addresses": ["10.0.0.1"], "targetRef": {"name": "web"}}]});
        from_value(slice).unwrap()
    }

    #[test]
    fn a_monitor_targets_every_pod_behind_the_selected_services() {
        let service = |name: &str, namespace: &str| {
            json!({
                "kind": "Service",
                "metadata": {"name": name, "namespace": namespace, "labels": {"app": "web"}},
            })
        };
        let slices = [slice("web", "metrics"), slice("other", "http")];
        let live = Live { slices: &slices, pods: &[] };
        for (selector, namespaces, expected) in [
            (json!({"matchLabels": {"app": "web"}}), json!(null), 1),
            (json!({"matchLabels": {"app": "db"}}), json!(null), 0),
            (json!({"matchLabels": {"app": "web"}}), json!({"matchNames": ["elsewhere"]}), 0),
            (json!({}), json!({"any": true}), 1),
        ] {
            let spec =
                json!({"selector": selector, "namespaceSelector": namespaces, "endpoints": [{"port": "metrics"}]});
            let monitor =
                json!({"kind": "ServiceMonitor", "metadata": {"name": "m", "namespace": "shop"}, "spec": spec});
            let found = targets(&[service("web", "shop"), service("other", "shop"), monitor], &live);
            assert_eq!(found.len(), expected, "{spec}");
            for target in found {
                assert_eq!((target.address.as_str(), target.labels["service"].as_str()), ("10.0.0.1:9090", "web"));
            }
        }
    }

    #[test]
    fn metric_relabelings_are_passed_to_prometheus() {
        let rule = json!({"sourceLabels": ["__name__"], "regex": "go_.*", "targetLabel": "of", "action": "replace"});
        let spec = json!({"selector": {}, "podMetricsEndpoints": [{"port": "metrics", "metricRelabelings": [rule]}]});
        let monitor = json!({"kind": "PodMonitor", "metadata": {"name": "m", "namespace": "shop"}, "spec": spec});
        let found = targets(&[monitor], &Live { slices: &[], pods: &pods(json!({})) });
        assert_eq!(
            configuration(&found, "rules")["scrape_configs"][0]["metric_relabel_configs"],
            json!([{"source_labels": ["__name__"], "regex": "go_.*", "target_label": "of", "action": "replace"}])
        );
    }

    #[test]
    fn relabelings_are_passed_to_prometheus_with_the_labels_that_they_read() {
        let label = "__meta_kubernetes_pod_label_app";
        let endpoints = json!([{"port": "metrics", "relabelings": [{"sourceLabels": [label], "action": "drop"}]}]);
        let metadata = json!({"name": "web", "namespace": "shop"});
        let slices = [slice("web", "metrics")];
        let pods = pods(json!({"app": "web"}));
        for (kind, field) in [("ServiceMonitor", "endpoints"), ("PodMonitor", "podMetricsEndpoints")] {
            let monitor = json!({"kind": kind, "metadata": metadata, "spec": {"selector": {}, field: endpoints}});
            let service = json!({"kind": "Service", "metadata": metadata});
            let found = targets(&[monitor, service], &Live { slices: &slices, pods: &pods });
            let scrape = &configuration(&found, "rules")["scrape_configs"][0];
            assert_eq!(scrape["relabel_configs"], json!([{"source_labels": [label], "action": "drop"}]), "{kind}");
            assert_eq!(scrape["static_configs"][0]["labels"][label], "web", "{kind}");
        }
    }

    #[test]
    fn targets_have_the_labels_that_the_operator_copies() {
        let metadata = |labels: Value| json!({"name": "web", "namespace": "shop", "labels": labels});
        let service = json!({"kind": "Service", "metadata": metadata(json!({"a.io/team": "red", "app": "front"}))});
        let slices = [slice("web", "metrics")];
        let pods = pods(json!({"app": "back", "job": "other"}));
        for (kind, mut spec, label, expected) in [
            ("ServiceMonitor", json!({}), "container", "exporter"),
            ("ServiceMonitor", json!({"targetLabels": ["a.io/team"]}), "a_io_team", "red"),
            ("ServiceMonitor", json!({"targetLabels": ["app"], "podTargetLabels": ["app"]}), "app", "back"),
            ("ServiceMonitor", json!({"jobLabel": "app"}), "job", "front"),
            ("ServiceMonitor", json!({"jobLabel": "absent", "podTargetLabels": ["job"]}), "job", "web"),
            ("PodMonitor", json!({}), "container", "exporter"),
            ("PodMonitor", json!({"podTargetLabels": ["app"]}), "app", "back"),
            ("PodMonitor", json!({"jobLabel": "app"}), "job", "back"),
        ] {
            let field = if kind == "PodMonitor" { "podMetricsEndpoints" } else { "endpoints" };
            spec[field] = json!([{"port": "metrics"}]);
            spec["selector"] = json!({});
            let monitor = json!({"kind": kind, "metadata": metadata(json!({})), "spec": spec});
            let found = targets(&[monitor, service.clone()], &Live { slices: &slices, pods: &pods });
            assert_eq!(found[0].labels[label], expected, "{kind} {spec}");
        }
    }

    #[test]
    fn only_the_monitor_with_an_invalid_rule_has_no_targets() {
        let monitor = |name: &str, regex: &str| {
            let endpoint = json!({"port": "metrics", "metricRelabelings": [{"action": "drop", "regex": regex}]});
            let spec = json!({"selector": {}, "podMetricsEndpoints": [{"port": "metrics"}, endpoint]});
            json!({"kind": "PodMonitor", "metadata": {"name": name, "namespace": "shop"}, "spec": spec})
        };
        let pods = pods(json!({}));
        let found = targets(&[monitor("invalid", "("), monitor("valid", "a")], &Live { slices: &[], pods: &pods });
        let monitors: Vec<&str> = found.iter().map(|target| target.monitor.as_str()).collect();
        assert_eq!(monitors, ["valid", "valid"]);
    }

    #[test]
    fn only_replayed_rules_wait() {
        let group = json!({"name": "shop", "interval": "1h", "rules": [{"alert": "ShopDown", "for": "5m"}]});
        let rule = json!({"kind": "PrometheusRule", "metadata": {"name": "r"}, "spec": {"groups": [group]}});
        let rules = rules(&[rule]);
        assert_eq!(rules["groups"][0]["interval"], "1h");
        assert_eq!(without_waiting(&rules), json!({"groups": [{"name": "r/shop", "rules": [{"alert": "ShopDown"}]}]}));
    }

    #[test]
    fn targets_that_are_gone_keep_their_labels() {
        let labels: BTreeMap<String, String> = [("job".to_owned(), "web".to_owned())].into();
        let target = Target {
            monitor: "m".into(),
            address: "10.0.0.1:80".into(),
            path: "/".into(),
            scheme: "http".into(),
            labels,
            relabelings: vec![json!({"target_label": "__address__", "replacement": "10.0.0.2:80"})],
            metric_relabelings: vec![],
        };
        let gone = gone(&[target.clone(), target.clone()]);
        for (gone, address) in gone.iter().zip(["127.0.0.2:9", "127.0.0.3:9"]) {
            let last = json!({"target_label": "__address__", "replacement": address});
            assert_eq!(gone.relabelings, [target.relabelings[0].clone(), last]);
            assert_eq!(gone.labels, target.labels);
        }
    }

    #[test]
    fn pods_without_a_monitor_are_scraped_by_annotations_or_contract() {
        let scrape =
            |name: &str, value: &str| json!({"prometheus.io/scrape": "true", format!("prometheus.io/{name}"): value});
        for (found_by, annotations, expected) in [
            ("annotations", scrape("port", "90"), &["http://a:90/metrics"][..]),
            ("annotations", scrape("port", "web"), &["http://a:80/metrics", "http://a:81/metrics"]),
            ("annotations", scrape("path", "/m"), &["http://a:80/m", "http://a:81/m"]),
            ("annotations", scrape("scheme", "https"), &["https://a:80/metrics", "https://a:81/metrics"]),
            ("annotations", scrape("scrape", "True"), &[]),
            ("annotations", json!({}), &[]),
            ("workload", scrape("port", "90"), &["http://a:70/stats"]),
            ("monitor", scrape("port", "90"), &[]),
        ] {
            let promised =
                format!("{{name: web, foundBy: {found_by}, workload: web, portName: m, port: 70, path: /stats}}");
            let promised: policy::Target = gauntlet_manifests::yaml::parse("system.yaml", &promised).unwrap();
            let containers = json!([{"name": "web", "ports": [{"containerPort": 80}, {"containerPort": 81}]}]);
            let pod = json!({
                "metadata": {"annotations": annotations},
                "spec": {"containers": containers},
                "status": {"podIP": "a"},
            });
            let found = without_monitor(&promised, &from_value(pod).unwrap());
            let urls: Vec<String> =
                found.iter().map(|target| format!("{}://{}{}", target.scheme, target.address, target.path)).collect();
            assert_eq!(urls, expected, "{found_by} {annotations}");
        }
    }

    #[test]
    fn credentials_limits_and_the_verification_of_certificates_are_not_implemented() {
        for (spec, expected) in [
            (json!({"endpoints": [{"port": "web", "interval": "30s"}]}), &[][..]),
            (json!({"endpoints": [{"scheme": "https", "tlsConfig": {"insecureSkipVerify": true}}]}), &[]),
            (json!({"endpoints": [{"scheme": "https"}]}), &["insecureSkipVerify: false"]),
            (json!({"sampleLimit": 1, "podMetricsEndpoints": [{"basicAuth": {}}]}), &["sampleLimit", "basicAuth"]),
        ] {
            let found: Vec<String> =
                unimplemented_settings(&json!({"spec": spec})).into_iter().map(|setting| setting.name).collect();
            assert_eq!(found, expected, "{spec}");
        }
    }
}
