//! Computes the *effective* form of an object. That form includes the settings that its containers inherit or import,
//! such as variables from ConfigMaps, and has port names resolved.
//!
//! This module does not know the API server's own defaults. [`add_defaults`] copies them from the object as an API
//! server has stored it.

use super::Context;
use gauntlet_manifests::pod_template::spec_path;
use gauntlet_manifests::workload::{PROBES, container_ports};
use gauntlet_manifests::{Manifest, list, target_port};
use gauntlet_model::lint::default_of;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// Fields that an API server allocates anew for each object. They are not defaults, so they are not copied.
const ALLOCATED_FIELDS: [&str; 4] = ["clusterIP", "clusterIPs", "healthCheckNodePort", "nodePort"];

/// Security settings that containers inherit from their pod.
const INHERITED_SETTINGS: [&str; 4] = ["runAsUser", "runAsGroup", "runAsNonRoot", "seccompProfile"];

/// Adds the fields that an API server has stored and the manifest omits.
pub fn add_defaults(written: &mut Value, stored: &Value) {
    match (written, stored) {
        (written @ Value::Null, _) => *written = stored.clone(),
        (Value::Object(written), Value::Object(stored)) => {
            for (key, stored) in stored.iter().filter(|(key, _)| !ALLOCATED_FIELDS.contains(&key.as_str())) {
                add_defaults(written.entry(key).or_insert(Value::Null), stored);
            }
        }
        (Value::Array(written), Value::Array(stored)) => {
            written.iter_mut().zip(stored).for_each(|(written, stored)| add_defaults(written, stored));
        }
        _ => {}
    }
}

pub fn object(context: &Context<'_>, manifest: &Manifest) -> Value {
    let mut object = manifest.object.clone();
    let namespace = manifest.namespace();
    if let Some(pod) = spec_path(&object).and_then(|path| object.pointer_mut(path)) {
        add_implied_to_pod(context, namespace, pod);
    }
    let spec = &manifest.object["spec"];
    match manifest.kind() {
        "Service" => items(&mut object, "/spec/ports").for_each(|port| {
            add_defaults(port, &json!({"targetPort": target_port(port)}));
        }),
        "Ingress" => {
            let paths = items(&mut object, "/spec/rules").flat_map(|rule| items(rule, "/http/paths"));
            for backend in paths.filter_map(|path| path.pointer_mut("/backend/service")) {
                let Some(port) = service_port(context, namespace, backend) else { continue };
                backend["port"] = json!({"name": port["name"], "number": port["port"]});
            }
        }
        "IngressRoute" => {
            for backend in items(&mut object, "/spec/routes").flat_map(|route| items(route, "/services")) {
                let namespace = backend["namespace"].as_str().unwrap_or(namespace);
                let Some(port) = service_port(context, namespace, backend) else { continue };
                backend["port"] = port["port"].clone();
            }
        }
        "RoleBinding" => items(&mut object, "/subjects")
            .filter(|subject| subject["kind"] == "ServiceAccount")
            .for_each(|subject| add_defaults(subject, &json!({"namespace": namespace}))),
        "ResourceQuota" => {
            let hard = json!({"requests.cpu": spec["hard"]["cpu"], "requests.memory": spec["hard"]["memory"]});
            add_defaults(&mut object, &json!({"spec": {"hard": hard}}));
        }
        // The HPA controller applies this default itself, so it is missing from the object that the API server stores.
        "HorizontalPodAutoscaler" if spec["behavior"].is_object() => {
            add_defaults(&mut object["spec"]["behavior"], &json!({"scaleDown": {"stabilizationWindowSeconds": 300}}));
        }
        _ => {}
    }
    object
}

/// Returns the Service port that the backend of an Ingress or IngressRoute refers to, by name or by number.
fn service_port<'a>(context: &Context<'a>, namespace: &str, backend: &Value) -> Option<&'a Value> {
    let service = context.object("Service", namespace, backend["name"].as_str()?)?;
    let port = &backend["port"];
    let wanted = [&port["name"], &port["number"], port].into_iter().find(|value| !value.is_null())?;
    list(&service["spec"], "ports")
        .find(|service_port| service_port["name"] == *wanted || service_port["port"] == *wanted)
}

fn add_implied_to_pod(context: &Context<'_>, namespace: &str, pod: &mut Value) {
    let sidecars =
        list(pod, "initContainers").filter(|container| container["restartPolicy"] == "Always").cloned().collect();
    append(pod, "containers", sidecars);
    let inherited = pod["securityContext"].clone();
    for pointer in ["/containers", "/initContainers"] {
        for container in items(pod, pointer) {
            for key in INHERITED_SETTINGS.into_iter().filter(|key| !inherited[key].is_null()) {
                add_defaults(container, &json!({"securityContext": {key: inherited[key]}}));
            }
            resolve_probes(container);
            add_resources(context, namespace, container);
            add_variables(context, namespace, container);
        }
    }
    for key in INHERITED_SETTINGS {
        let all = list(pod, "containers").chain(list(pod, "initContainers"));
        let mut values: Vec<Value> = all.map(|container| container["securityContext"][key].clone()).collect();
        values.dedup();
        if values.len() == 1 && !values[0].is_null() {
            add_defaults(pod, &json!({"securityContext": {key: values[0]}}));
        }
    }
}

/// Resolves the port names in a container's probes. A probe can name only the ports of its own container.
fn resolve_probes(container: &mut Value) {
    let ports: BTreeMap<String, u16> = container_ports(container).collect();
    for pointer in
        PROBES.iter().flat_map(|probe| ["httpGet", "tcpSocket"].map(|handler| format!("/{probe}/{handler}/port")))
    {
        if let Some(port) = container.pointer_mut(&pointer)
            && let Some(number) = port.as_str().and_then(|name| ports.get(name))
        {
            *port = json!(number);
        }
    }
}

/// Fills in a container's resources: its requests default to its limits, and then both default to those of a
/// LimitRange.
fn add_resources(context: &Context<'_>, namespace: &str, container: &mut Value) {
    if let Some(limits) = container.pointer("/resources/limits").cloned() {
        add_defaults(container, &json!({"resources": {"requests": limits}}));
    }
    let ranges = context.manifests.by_kind("LimitRange").filter(|range| range.namespace() == namespace);
    for item in ranges.flat_map(|range| list(&range.object["spec"], "limits")) {
        for (section, resource) in
            [("requests", "cpu"), ("requests", "memory"), ("limits", "cpu"), ("limits", "memory")]
        {
            let Some(amount) = default_of(item, section, resource) else { continue };
            add_defaults(container, &json!({"resources": {section: {resource: amount}}}));
        }
    }
}

/// Adds to the container's `env` the variables that it imports with `envFrom` from ConfigMaps and from the contract's
/// Secrets. Also fills in the values of variables that refer to a ConfigMap.
fn add_variables(context: &Context<'_>, namespace: &str, container: &mut Value) {
    let values = context.manifests.environment(namespace, container);
    let mut imported: BTreeMap<String, Value> =
        values.iter().map(|(name, value)| (name.clone(), json!({"name": name, "value": value}))).collect();
    for source in list(container, "envFrom") {
        let prefix = source["prefix"].as_str().unwrap_or_default();
        let from = &source["secretRef"];
        let secrets = context.deployment.secrets().filter(|secret| secret.namespace.value == namespace);
        for key in secrets.filter(|secret| from["name"] == secret.name.as_str()).flat_map(|secret| secret.values.keys())
        {
            let name = format!("{prefix}{key}");
            let from = json!({"secretKeyRef": {"name": from["name"], "key": key, "optional": from["optional"]}});
            imported.entry(name.clone()).or_insert_with(|| json!({"name": name, "valueFrom": from}));
        }
    }
    for variable in items(container, "/env") {
        let name = variable["name"].as_str().unwrap_or_default();
        imported.remove(name);
        variable["value"] = json!(values.get(name));
    }
    append(container, "env", imported.into_values().collect());
}

/// Adds fields that the object does not have, but whose effect it achieves by other means. For example, pod
/// anti-affinity also counts as a topology spread constraint. These added fields can satisfy a field that the contract
/// requires, but are ignored when checking for fields that it forbids.
pub fn add_implied(context: &Context<'_>, manifest: &Manifest, object: &mut Value) {
    if let Some(pod) = spec_path(object).and_then(|path| object.pointer_mut(path)) {
        let anti_affinity = &pod["affinity"]["podAntiAffinity"];
        let preferred =
            list(anti_affinity, "preferredDuringSchedulingIgnoredDuringExecution").map(|term| &term["podAffinityTerm"]);
        let terms =
            list(anti_affinity, "requiredDuringSchedulingIgnoredDuringExecution").chain(preferred).cloned().collect();
        append(pod, "topologySpreadConstraints", terms);
    }
    if manifest.kind() == "NetworkPolicy" && object["spec"].is_object() {
        add_policies(context, manifest, &mut object["spec"]);
    }
}

/// Replaces the rules in `spec` with the rules of all NetworkPolicies that select the same pods, since such policies
/// add up.
fn add_policies(context: &Context<'_>, policy: &Manifest, spec: &mut Value) {
    let selected = |policy: &Manifest| -> Vec<&str> {
        let selector = &policy.object["spec"]["podSelector"];
        context.manifests.selected(policy.namespace(), selector).map(|workload| workload.name).collect()
    };
    let selected_workloads = selected(policy);
    let equivalent_specs = context
        .manifests
        .by_kind("NetworkPolicy")
        .filter(|other| !selected_workloads.is_empty() && selected(other) == selected_workloads);
    let equivalent_specs: Vec<&Value> = equivalent_specs.map(|other| &other.object["spec"]).collect();
    if equivalent_specs.len() < 2 {
        return;
    }
    spec["policyTypes"] = json!([]);
    for (direction, key) in [("Ingress", "ingress"), ("Egress", "egress")] {
        let restricts = |spec: &&Value| match list(spec, "policyTypes").next() {
            Some(_) => list(spec, "policyTypes").any(|policy_type| policy_type == direction),
            None => key == "ingress" || list(spec, key).next().is_some(),
        };
        spec[key] =
            equivalent_specs.iter().copied().filter(restricts).flat_map(|policy| list(policy, key)).cloned().collect();
        if equivalent_specs.iter().any(restricts) {
            append(spec, "policyTypes", vec![json!(direction)]);
        }
    }
}

/// The objects in the list at a JSON pointer.
pub fn items<'a>(object: &'a mut Value, pointer: &str) -> impl Iterator<Item = &'a mut Value> + use<'a> {
    object
        .pointer_mut(pointer)
        .and_then(Value::as_array_mut)
        .into_iter()
        .flatten()
        .filter(|element| element.is_object())
}

fn append(object: &mut Value, key: &str, more: Vec<Value>) {
    if !more.is_empty() {
        object[key] = list(object, key).cloned().chain(more).collect();
    }
}
