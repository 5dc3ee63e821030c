//! Warnings about what this cluster accepts and, unlike Kubernetes, does not carry out.

use embedded_apimachinery::GroupResource;
use embedded_apimachinery::object::{bool_at, int_at, list_at, str_at};
use embedded_apimachinery::resource::{
    CUSTOM_RESOURCE_DEFINITIONS, MUTATING_WEBHOOK_CONFIGURATIONS, PODS, SERVICES, VALIDATING_ADMISSION_POLICY_BINDINGS,
    VALIDATING_WEBHOOK_CONFIGURATIONS,
};
use serde_json::Value;

use crate::admission::pod_template;

const WEBHOOKS: &str = "this cluster calls no webhooks";
const POLICIES: &str = "this cluster evaluates no ValidatingAdmissionPolicies";
const RULES: &str = "this cluster evaluates no rules of x-kubernetes-validations";
const LOCAL_TRAFFIC: &str = "this cluster ignores externalTrafficPolicy: a node port leads to endpoints on every node";
const LOCAL_ENDPOINTS: &str = "this cluster ignores internalTrafficPolicy: pods reach endpoints on every node";
const HOST_PORTS: &str = "this cluster uses hostPort for scheduling only: the node's port does not lead to the pod";
const SHARED_PROCESSES: &str = "this cluster ignores shareProcessNamespace: each container sees only its own processes";

/// One warning for each such feature that an object uses.
pub fn warnings(id: &GroupResource, object: &Value) -> impl Iterator<Item = &'static str> {
    let pod = if *id == PODS { Some(object) } else { pod_template(id, object) };
    let features = [
        (WEBHOOKS, [MUTATING_WEBHOOK_CONFIGURATIONS, VALIDATING_WEBHOOK_CONFIGURATIONS].contains(id)),
        (POLICIES, *id == VALIDATING_ADMISSION_POLICY_BINDINGS),
        (RULES, *id == CUSTOM_RESOURCE_DEFINITIONS && has_rules(&object["spec"])),
        (LOCAL_TRAFFIC, *id == SERVICES && str_at(object, "/spec/externalTrafficPolicy") == "Local"),
        (LOCAL_ENDPOINTS, *id == SERVICES && str_at(object, "/spec/internalTrafficPolicy") == "Local"),
        (HOST_PORTS, pod.is_some_and(needs_forwarding)),
        (SHARED_PROCESSES, pod.is_some_and(|pod| bool_at(pod, "/spec/shareProcessNamespace"))),
    ];
    features.into_iter().filter_map(|(warning, is_used)| is_used.then_some(warning))
}

/// Whether a part of a CustomResourceDefinition has validation rules, at any depth.
fn has_rules(part: &Value) -> bool {
    match part {
        Value::Object(fields) => {
            !list_at(part, "/x-kubernetes-validations").is_empty() || fields.values().any(has_rules)
        }
        Value::Array(items) => items.iter().any(has_rules),
        _ => false,
    }
}

/// Whether a pod has a host port that its node would have to forward. With `hostNetwork` it listens there itself.
fn needs_forwarding(pod: &Value) -> bool {
    let containers = ["/spec/initContainers", "/spec/containers"].into_iter().flat_map(|list| list_at(pod, list));
    let mut ports = containers.flat_map(|container| list_at(container, "/ports"));
    !bool_at(pod, "/spec/hostNetwork") && ports.any(|port| int_at(port, "/hostPort").is_some_and(|number| number > 0))
}

#[cfg(test)]
mod tests {
    use embedded_apimachinery::resource::{CRON_JOBS, DEPLOYMENTS};
    use serde_json::json;

    use super::*;

    #[test]
    fn only_features_in_use_are_warned_about() {
        let sharing = |shares: bool| json!({"spec": {"shareProcessNamespace": shares}});
        let workload = |pod: Value| json!({"spec": {"template": pod}});
        let listening = |port: u16, host_network: bool| {
            let container = json!({"ports": [{"hostPort": port}]});
            json!({"spec": {"hostNetwork": host_network, "containers": [container]}})
        };
        let service = |policy: &str| json!({"spec": {"externalTrafficPolicy": policy}});
        let definition = |rules: Value| {
            let schema = json!({"properties": {"spec": {"x-kubernetes-validations": rules}}});
            json!({"spec": {"versions": [{"schema": {"openAPIV3Schema": schema}}]}})
        };
        for (id, object, expected) in [
            (MUTATING_WEBHOOK_CONFIGURATIONS, json!({}), vec![WEBHOOKS]),
            (VALIDATING_ADMISSION_POLICY_BINDINGS, json!({}), vec![POLICIES]),
            (CUSTOM_RESOURCE_DEFINITIONS, definition(json!([{"rule": "self.a > 0"}])), vec![RULES]),
            (CUSTOM_RESOURCE_DEFINITIONS, definition(json!([])), vec![]),
            (SERVICES, service("Local"), vec![LOCAL_TRAFFIC]),
            (SERVICES, json!({"spec": {"internalTrafficPolicy": "Local"}}), vec![LOCAL_ENDPOINTS]),
            (SERVICES, service("Cluster"), vec![]),
            (DEPLOYMENTS, workload(listening(80, false)), vec![HOST_PORTS]),
            (PODS, listening(80, true), vec![]),
            (PODS, listening(0, false), vec![]),
            (PODS, sharing(true), vec![SHARED_PROCESSES]),
            (PODS, sharing(false), vec![]),
            (DEPLOYMENTS, workload(sharing(true)), vec![SHARED_PROCESSES]),
            (CRON_JOBS, json!({"spec": {"jobTemplate": workload(sharing(true))}}), vec![SHARED_PROCESSES]),
            (GroupResource::new("example.com", "things"), workload(sharing(true)), vec![]),
        ] {
            assert_eq!(warnings(&id, &object).collect::<Vec<_>>(), expected, "{id} {object}");
        }
    }
}
