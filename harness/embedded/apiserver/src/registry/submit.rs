//! In-process validation of objects, for checking manifests without a cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use embedded_apimachinery::resource::{NAMESPACES, RUNTIME_CLASSES, SERVICE_ACCOUNTS};
use embedded_apimachinery::{Actor, Api, Result, Status, Store, object};
use embedded_schema::{FieldValidation, decode};
use serde_json::{Value, json};

use super::{ApiServer, Options, WriteOptions};
use crate::versions;

/// Kinds that are created first, because other objects depend on them.
const FIRST: [&str; 6] =
    ["Namespace", "CustomResourceDefinition", "PriorityClass", "RuntimeClass", "StorageClass", "ServiceAccount"];

/// The index and error message of each object that an API server would reject. Referenced namespaces are assumed to
/// exist. Objects of undefined custom kinds are skipped, and duplicates are not reported.
pub fn refusals(objects: &[Value]) -> Vec<(usize, String)> {
    let server = ApiServer::new(Arc::new(Store::default()), Options::default());
    prepare(&server, objects);
    let mut places: Vec<usize> = (0..objects.len()).collect();
    let rank = |kind: &Value| match FIRST.iter().position(|first| *kind == **first) {
        Some(place) => place,
        // No controller computes quota usage here, and a quota without a status rejects everything that it limits.
        None if *kind == "ResourceQuota" => usize::MAX,
        None => FIRST.len(),
    };
    places.sort_by_key(|place| rank(&objects[*place]["kind"]));
    let refused = places.into_iter().filter_map(|place| match server.submit(&objects[place]) {
        Err(status) if !status.is_already_exists() => Some((place, status.message)),
        _ => None,
    });
    let mut refused: Vec<(usize, String)> = refused.collect();
    refused.sort_unstable();
    refused
}

/// Creates the objects' namespaces, each with its default ServiceAccount. If the objects include no RuntimeClass, the
/// classes that pods name are assumed to exist.
fn prepare(server: &ApiServer, objects: &[Value]) {
    let actor = Actor::system("gauntlet");
    let named = objects.iter().filter_map(|object| object["metadata"]["namespace"].as_str());
    let declared = objects.iter().filter(|object| object["kind"] == "Namespace").map(object::name);
    for namespace in named.chain(declared).chain(["default"]).collect::<BTreeSet<&str>>() {
        // Duplicates and invalid namespace names surface when the objects are submitted.
        let _ = server.create(&actor, &NAMESPACES, "", json!({"metadata": {"name": namespace}}));
        let _ = server.create(&actor, &SERVICE_ACCOUNTS, namespace, json!({"metadata": {"name": "default"}}));
    }
    if objects.iter().any(|object| object["kind"] == "RuntimeClass") {
        return;
    }
    let pods = objects.iter().filter(|object| object["kind"] == "Pod");
    for name in pods.filter_map(|pod| pod["spec"]["runtimeClassName"].as_str()) {
        let class = json!({"metadata": {"name": name}, "handler": "runc"});
        let _ = server.create(&actor, &RUNTIME_CLASSES, "", class);
    }
}

impl ApiServer {
    /// Creates an object as `kubectl create --validate=strict` would.
    fn submit(&self, object: &Value) -> Result<()> {
        let text = |key: &str| object[key].as_str().unwrap_or_default();
        let (api_version, kind) = (text("apiVersion"), text("kind"));
        let Some(resource) = self.catalog.by_kind(api_version, kind) else {
            // Removed built-in groups have no dot in their name.
            let group = api_version.split_once('/').map_or("", |(group, _)| group);
            let is_custom = group.contains('.') && !self.catalog.groups().iter().any(|served| served == group);
            let message = format!("no matches for kind \"{kind}\" in version \"{api_version}\"");
            return if is_custom { Ok(()) } else { Err(Status::new(404, "NotFound", message)) };
        };
        let mut object = match &resource.schema {
            Some(schema) => decode::decode_value(schema, object.clone(), FieldValidation::Strict)?.object,
            None => object.clone(),
        };
        let target = self.stored(&resource.id)?;
        versions::to_stored(&resource, &target, &mut object);
        let namespace = object["metadata"]["namespace"].as_str().unwrap_or("default").to_owned();
        let namespace = if resource.namespaced { namespace.as_str() } else { "" };
        let (name, labels) = (object::name(&object).to_owned(), object::labels(&object));
        match self.create_object(&target, namespace, object, &WriteOptions::default()) {
            Err(status) if status.is_already_exists() && target.id == NAMESPACES => {
                self.label_namespace(&name, &labels)
            }
            created => created.map(drop),
        }
    }

    /// Adds labels to a namespace that was created in advance. Pod Security Admission validates and enforces them.
    fn label_namespace(&self, name: &str, labels: &BTreeMap<String, String>) -> Result<()> {
        let mut add = |namespace: &mut Value| {
            for (key, value) in labels {
                object::set_label(namespace, key, value);
            }
            Ok(())
        };
        self.modify(&Actor::system("gauntlet"), &NAMESPACES, "", name, "", &mut add).map(drop)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refusals_carry_the_api_error_message() {
        let pod = |fields: Value| {
            let mut container = json!({"name": "web", "image": "web:1"});
            container.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
            json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web", "namespace": "shop"},
                "spec": {"containers": [container]}})
        };
        for (object, expected) in [
            (pod(json!({})), None),
            (pod(json!({"imagePullPolicy": "Sometimes"})), Some("Unsupported value: \"Sometimes\"")),
            (pod(json!({"comand": ["a"]})), Some("unknown field \"spec.containers[0].comand\"")),
            (
                json!({"apiVersion": "extensions/v1beta1", "kind": "Ingress", "metadata": {"name": "a"}}),
                Some("no matches"),
            ),
            (json!({"apiVersion": "example.com/v1", "kind": "Shop", "metadata": {"name": "a"}}), None),
        ] {
            let refused = refusals(std::slice::from_ref(&object));
            let rejection = refused.first().map(|(_, message)| message.as_str());
            assert_eq!(rejection.is_some(), expected.is_some(), "{rejection:?} {object}");
            assert!(expected.is_none_or(|expected| rejection.unwrap().contains(expected)), "{rejection:?}");
        }
    }

    #[test]
    fn pod_security_labels_of_namespaces_are_validated_and_enforced() {
        for (name, level, expected) in [
            ("shop", "privileged", None),
            ("shop", "baseline", Some((0, "violates PodSecurity"))),
            ("default", "baseline", Some((0, "violates PodSecurity"))),
            ("shop", "strict", Some((1, "Invalid value"))),
        ] {
            let pod = json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web", "namespace": name},
                "spec": {"hostPID": true, "containers": [{"name": "web", "image": "web:1"}]}});
            let namespace = json!({"apiVersion": "v1", "kind": "Namespace",
                "metadata": {"name": name, "labels": {"pod-security.kubernetes.io/enforce": level}}});
            let refused = refusals(&[pod, namespace]);
            assert_eq!(refused.len(), usize::from(expected.is_some()), "{name} {level}: {refused:?}");
            assert!(expected.is_none_or(|(at, text)| refused[0].0 == at && refused[0].1.contains(text)), "{refused:?}");
        }
    }

    #[test]
    fn node_ports_must_be_in_range() {
        let service = |node_port: u16| {
            json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "dns"}, "spec": {"type": "NodePort", "ports": [
                {"name": "tcp", "port": 53, "nodePort": node_port},
                {"name": "udp", "port": 53, "protocol": "UDP", "nodePort": node_port}]}})
        };
        assert!(refusals(&[service(30_053)]).is_empty());
        let refused = refusals(&[service(8080)]);
        assert!(refused[0].1.contains("The range of valid ports is 30000-32767"), "{refused:?}");
    }

    #[test]
    fn dependencies_may_be_listed_after_their_dependents() {
        let definition = json!({"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
            "metadata": {"name": "shops.example.com"}, "spec": {"group": "example.com", "scope": "Namespaced",
                "names": {"plural": "shops", "singular": "shop", "kind": "Shop", "listKind": "ShopList"},
                "versions": [{"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema":
                    {"type": "object", "properties": {"spec": {"type": "object", "required": ["size"],
                        "properties": {"size": {"type": "integer"}}}}}}}]}});
        let shop = json!({"apiVersion": "example.com/v1", "kind": "Shop", "metadata": {"name": "a"}, "spec": {}});
        let refused = refusals(&[shop, definition]);
        assert!(matches!(&refused[..], [(0, message)] if message.contains("spec.size")), "{refused:?}");
    }
}
