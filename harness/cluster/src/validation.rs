//! Validates objects by creating them on an API server that runs no workloads. This shows which objects the server
//! refuses, and how it defaults the others.

use crate::Kubernetes;
use crate::access::{Access, error_message};
use crate::apply::{api_for, await_served, name_of, resolve};
use crate::newer_kind::NewerKind;
use crate::notice::notice;
use async_trait::async_trait;
use futures::{StreamExt, TryStreamExt};
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_manifests::admission::Answers;
use gauntlet_manifests::{is_of_kubernetes, sops};
use kube::discovery::{Discovery, Scope};
use serde_json::{Map, Value, json};
use std::collections::BTreeSet;
use std::net::IpAddr;

/// Supplies API servers that validate objects.
#[async_trait]
pub trait Validator: Send + Sync {
    /// Validates the objects on an API server of the given version, or of the validator's default version.
    async fn answers(&self, objects: &[Value], version: Option<Kubernetes>) -> Answers;
}

/// The kinds that other objects depend on. They are created first, in these two stages.
const EARLY_STAGES: [&[&str]; 2] =
    [&["Namespace", "CustomResourceDefinition"], &["PriorityClass", "RuntimeClass", "StorageClass"]];

/// Kinds that are submitted only as a dry run, because real objects of these kinds would disturb the validation of the
/// others. For example, a webhook would make the server call a pod that does not run, and a ResourceQuota would make it
/// refuse objects because no quota controller runs. Other kinds would cause refusals that depend on timing.
const DRY_RUN_KINDS: [&str; 6] = [
    "APIService",
    "LimitRange",
    "MutatingWebhookConfiguration",
    "ResourceQuota",
    "ValidatingAdmissionPolicyBinding",
    "ValidatingWebhookConfiguration",
];

/// Common kinds that no other object's validation depends on. A dry run gives the same answer, and spares the server
/// storing them.
const INDEPENDENT_KINDS: [&str; 11] = [
    "ConfigMap",
    "CronJob",
    "DaemonSet",
    "Deployment",
    "HorizontalPodAutoscaler",
    "Ingress",
    "Job",
    "NetworkPolicy",
    "PodDisruptionBudget",
    "Service",
    "StatefulSet",
];

/// The size in bytes from which etcd may refuse an object.
const LARGE: usize = 1024 * 1024;

/// How many requests are sent concurrently. The number is high because the server delays each request for a custom
/// resource by two seconds if the resource's CRD was just created.
const AT_ONCE: usize = 64;

/// Submits the objects, and returns the server's answer for each. The Namespaces and RuntimeClasses that the objects
/// name are assumed to exist. Objects of undefined custom kinds are skipped, and duplicates are not reported.
pub async fn answers(access: &Access, objects: &[Value]) -> Answers {
    let stage = |object: &Value| EARLY_STAGES.iter().position(|kinds| kinds.iter().any(|kind| object["kind"] == *kind));
    let mut answers_by_index = vec![Ok(Value::Null); objects.len()];
    let mut kinds = discover(access).await?;
    for current in [Some(0), Some(1), None] {
        // Take node ports in order: if two Services ask for the same, the same one must be refused in every run.
        let in_stage = objects.iter().enumerate().filter(|(_, object)| stage(object) == current);
        let (services, others): (Vec<_>, Vec<_>) = in_stage.partition(|(_, object)| takes_node_ports(object));
        for (objects, at_once) in [(services, 1), (others, AT_ONCE)] {
            let mut requests = Vec::new();
            for (at, object) in objects {
                let kinds = &kinds;
                requests.push(async move { Ok::<_, Error>((at, submit(access, kinds, object).await?)) });
            }
            let answers: Vec<_> = futures::stream::iter(requests).buffered(at_once).try_collect().await?;
            answers.into_iter().for_each(|(at, answer)| answers_by_index[at] = answer);
        }
        if current == Some(0) {
            kinds = discover(access).await?;
            for object in assumed_objects(objects) {
                // Ignore a refusal here. If the name is invalid, the objects that use it are refused too.
                let _ = submit(access, &kinds, &object).await?;
            }
        }
    }
    Ok(answers_by_index)
}

fn takes_node_ports(object: &Value) -> bool {
    object["kind"] == "Service" && ["NodePort", "LoadBalancer"].iter().any(|name| object["spec"]["type"] == *name)
}

/// Whether storing the object changes neither its own answer nor another. Only the storage refuses a `resourceVersion`,
/// or an object for its size.
fn need_not_be_stored(object: &Value) -> bool {
    INDEPENDENT_KINDS.iter().any(|kind| object["kind"] == *kind)
        && !takes_node_ports(object)
        && object["metadata"]["resourceVersion"].is_null()
        && object.to_string().len() < LARGE
}

async fn discover(access: &Access) -> Result<Discovery, Error> {
    access.kinds().await.with_context(|| "cannot discover the API's kinds")
}

/// The Namespaces and RuntimeClasses that the objects name but do not define, which a cluster is expected to have. If
/// the objects define any RuntimeClass, no other RuntimeClass is assumed.
fn assumed_objects(objects: &[Value]) -> Vec<Value> {
    let named =
        |pointer| objects.iter().filter_map(|object| object.pointer(pointer)?.as_str()).collect::<BTreeSet<&str>>();
    let class = |name| {
        json!({
            "apiVersion": "node.k8s.io/v1",
            "kind": "RuntimeClass",
            "metadata": {"name": name},
            "handler": "runc",
        })
    };
    let has_classes = objects.iter().any(|object| object["kind"] == "RuntimeClass");
    let classes = named("/spec/runtimeClassName").into_iter().filter(|_| !has_classes).map(class);
    let defined = objects.iter().filter(|object| object["kind"] == "Namespace");
    let defined: BTreeSet<&str> = defined.filter_map(|object| object["metadata"]["name"].as_str()).collect();
    named("/metadata/namespace")
        .into_iter()
        .filter(|name| !defined.contains(name))
        .map(crate::namespaces::object)
        .chain(classes)
        .collect()
}

/// A copy of a Service without the fields whose validity depends on a cluster's address ranges.
fn for_any_network(service: &Value) -> Value {
    let mut service = service.clone();
    let Some(spec) = service.get_mut("spec").and_then(Value::as_object_mut) else { return service };
    let has_value = |spec: &Map<String, Value>, key: &str, is_wanted: fn(&str) -> bool| {
        let values = spec.get(key).map(|value| value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice));
        values.unwrap_or_default().iter().filter_map(Value::as_str).any(is_wanted)
    };
    for key in ["clusterIP", "clusterIPs"] {
        if has_value(spec, key, |address| address.parse::<IpAddr>().is_ok()) {
            spec.remove(key);
        }
    }
    if has_value(spec, "ipFamilies", |family| family == "IPv6")
        || has_value(spec, "ipFamilyPolicy", |policy| policy == "RequireDualStack")
    {
        spec.retain(|key, _| !key.starts_with("ipFamil"));
    }
    service
}

/// Creates an object, and returns it as the server stores it, or the server's reason for refusing it. Returns null if
/// there is no stored object to show: for a CRD, a duplicate, an encrypted object or an unknown custom kind.
async fn submit(access: &Access, kinds: &Discovery, object: &Value) -> Result<Result<Value, String>, Error> {
    if sops::is_unreadable(object) {
        return Ok(Ok(Value::Null));
    }
    // Replace the values that SOPS has encrypted with `{}`, which every type of Secret accepts.
    let object = &sops::with_values(object, &|_| "{}".to_owned());
    let [version, kind] = ["apiVersion", "kind"].map(|key| object[key].as_str().unwrap_or_default());
    let Ok((resource, capabilities)) = resolve(kinds, object) else {
        let group = version.split_once('/').map_or("", |(group, _)| group);
        let is_known = is_of_kubernetes(group) || kinds.has_group(group);
        let refusal = format!("no matches for kind \"{kind}\" in version \"{version}\"");
        return Ok(match NewerKind::of(object) {
            Some(newer) if newer.is_lost_by_fallback() => {
                notice(format!("{} is not checked by an API server: {newer}", name_of(object)));
                Ok(Value::Null)
            }
            Some(newer) => Err(format!("{refusal}: {newer}")),
            None if is_known => Err(refusal),
            None => Ok(Value::Null),
        });
    };
    let is_namespaced = capabilities.scope == Scope::Namespaced;
    let namespace = object["metadata"]["namespace"].as_str().filter(|name| !name.is_empty()).unwrap_or("default");
    if is_namespaced && !namespace.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-') {
        return Ok(Err(format!("invalid namespace \"{namespace}\"")));
    }
    let url = api_for(access, &resource, is_namespaced.then_some(namespace), is_namespaced).resource_url().to_owned();
    if kind == "CustomResourceDefinition" {
        return Ok(define(access, &url, object).await?.map_or(Ok(Value::Null), Err));
    }
    let object = if (version, kind) == ("v1", "Service") { &for_any_network(object) } else { object };
    match send(access, http::Method::POST, &url, object, DRY_RUN_KINDS.contains(&kind) || need_not_be_stored(object))
        .await?
    {
        // The namespace exists already, as built-in ones do. Update it, so that Pod Security Admission validates and
        // enforces its labels.
        Err((409, _)) if kind == "Namespace" => {
            let url = format!("{url}/{}", object["metadata"]["name"].as_str().unwrap_or_default());
            Ok(send(access, http::Method::PUT, &url, object, false).await?.map_err(|(_, message)| message))
        }
        Err((409, _)) => Ok(Ok(Value::Null)),
        answer => Ok(answer.map_err(|(_, message)| message)),
    }
}

/// Dry-runs a CRD as written, and then creates it without its conversion webhook. Returns why the CRD was refused or is
/// not served, if so.
async fn define(access: &Access, url: &str, definition: &Value) -> Result<Option<String>, Error> {
    let mut refusal = None;
    let mut without_conversion = definition.clone();
    if without_conversion["spec"].is_object() && !without_conversion["spec"]["conversion"].is_null() {
        refusal = send(access, http::Method::POST, url, definition, true).await?.err();
        without_conversion["spec"]["conversion"] = Value::Null;
    }
    Ok(match send(access, http::Method::POST, url, &without_conversion, false).await?.err().or(refusal) {
        Some((409, _)) => None,
        Some((_, message)) => Some(message),
        None => await_served(access, definition).await.err(),
    })
}

/// Sends an object to the API server. Returns the object as the server stores it, or the status code and message with
/// which the server refuses it.
async fn send(
    access: &Access,
    method: http::Method,
    url: &str,
    object: &Value,
    is_dry: bool,
) -> Result<Result<Value, (u16, String)>, Error> {
    let doing = || "cannot ask the API server";
    let uri = format!("{url}?fieldValidation=Strict{}", if is_dry { "&dryRun=All" } else { "" });
    let request = http::Request::builder().method(method).uri(uri).header("content-type", "application/json");
    match access.client.request_text(request.body(object.to_string().into_bytes()).with_context(doing)?).await {
        Ok(text) => Ok(Ok(serde_json::from_str(&text).with_context(doing)?)),
        Err(kube::Error::Api(status)) if status.code <= 500 && ![401, 429].contains(&status.code) => {
            Ok(Err((status.code, status.message)))
        }
        Err(error) => Err(Error::harness(error_message(&error)).doing(doing())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_namespace_of_the_manifests_is_not_replaced_by_an_assumed_one() {
        let pod = |namespace| json!({"kind": "Pod", "metadata": {"namespace": namespace}});
        let assumed_objects =
            assumed_objects(&[json!({"kind": "Namespace", "metadata": {"name": "own"}}), pod("own"), pod("other")]);
        assert_eq!(assumed_objects.iter().map(|object| &object["metadata"]["name"]).collect::<Vec<_>>(), ["other"]);
    }

    #[test]
    fn an_object_is_stored_if_that_may_change_an_answer() {
        for (object, is_stored) in [
            (json!({"kind": "Deployment"}), false),
            (json!({"kind": "Service", "spec": {"type": "ClusterIP"}}), false),
            (json!({"kind": "Service", "spec": {"type": "NodePort"}}), true),
            (json!({"kind": "ServiceAccount"}), true),
            (json!({"kind": "Deployment", "metadata": {"resourceVersion": "7"}}), true),
            (json!({"kind": "Job", "spec": "x".repeat(LARGE)}), true),
        ] {
            assert_eq!(!need_not_be_stored(&object), is_stored, "{}", object["kind"]);
        }
    }

    #[test]
    fn only_what_depends_on_address_ranges_is_taken_from_a_service() {
        for (spec, is_kept) in [
            (json!({"clusterIP": "172.20.0.11", "clusterIPs": ["172.20.0.11"]}), false),
            (json!({"ipFamilyPolicy": "RequireDualStack", "ipFamilies": ["IPv4", "IPv6"]}), false),
            (json!({"clusterIP": "None", "ipFamilyPolicy": "Both"}), true),
            (json!({"clusterIP": "172.20.0"}), true),
        ] {
            assert_eq!(for_any_network(&json!({"spec": spec}))["spec"], if is_kept { spec } else { json!({}) });
        }
    }
}
