//! Default namespace for objects that specify none, as with `kubectl apply --namespace` and `helm install --namespace`.

use super::{Manifest, OWN_GROUPS};
use serde_json::Value;

/// Built-in cluster-scoped kinds: `kubectl api-resources --namespaced=false`.
pub const CLUSTER_SCOPED: [&str; 30] = [
    "APIService",
    "CSIDriver",
    "CSINode",
    "CertificateSigningRequest",
    "ClusterRole",
    "ClusterRoleBinding",
    "ClusterTrustBundle",
    "CustomResourceDefinition",
    "DeviceClass",
    "DeviceTaintRule",
    "FlowSchema",
    "IPAddress",
    "IngressClass",
    "MutatingAdmissionPolicy",
    "MutatingAdmissionPolicyBinding",
    "MutatingWebhookConfiguration",
    "Namespace",
    "Node",
    "PersistentVolume",
    "PriorityClass",
    "PriorityLevelConfiguration",
    "RuntimeClass",
    "ServiceCIDR",
    "StorageClass",
    "StorageVersionMigration",
    "ValidatingAdmissionPolicy",
    "ValidatingAdmissionPolicyBinding",
    "ValidatingWebhookConfiguration",
    "VolumeAttachment",
    "VolumeAttributesClass",
];

/// Sets the given namespace on objects that specify none. Cluster-scoped objects are unchanged. Custom resources count
/// as namespaced unless their definition is in the manifests and says otherwise.
pub fn with_default_namespace(mut manifests: Vec<Manifest>, namespace: Option<&str>) -> Vec<Manifest> {
    let Some(namespace) = namespace else { return manifests };
    let definitions = manifests.iter().filter(|manifest| manifest.kind() == "CustomResourceDefinition");
    let cluster_scoped_crds =
        definitions.map(|manifest| &manifest.object["spec"]).filter(|spec| spec["scope"] == "Cluster");
    let cluster_scoped_crds: Vec<[Value; 2]> =
        cluster_scoped_crds.map(|spec| [spec["group"].clone(), spec["names"]["kind"].clone()]).collect();
    for manifest in &mut manifests {
        let is_cluster_scoped = match OWN_GROUPS.contains(&manifest.group()) {
            true => CLUSTER_SCOPED.contains(&manifest.kind()),
            false => {
                cluster_scoped_crds.iter().any(|[group, kind]| *group == manifest.group() && *kind == manifest.kind())
            }
        };
        if is_cluster_scoped || manifest.stated_namespace().is_some() {
            continue;
        }
        if let Some(metadata) = manifest.object.get_mut("metadata").and_then(Value::as_object_mut) {
            metadata.insert("namespace".to_owned(), namespace.into());
        }
    }
    manifests
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_namespaced_objects_without_a_namespace_get_the_default() {
        let definition = |kind: &str, scope: &str| {
            let spec = json!({"group": "example.com", "scope": scope, "names": {"kind": kind}});
            json!({
                "apiVersion": "apiextensions.k8s.io/v1",
                "kind": "CustomResourceDefinition",
                "metadata": {"name": kind},
                "spec": spec,
            })
        };
        for (version, kind, stated, expected) in [
            ("v1", "ConfigMap", None, Some("shop")),
            ("v1", "ConfigMap", Some(""), Some("shop")),
            ("v1", "ConfigMap", Some("other"), Some("other")),
            ("apps/v1", "Deployment", None, Some("shop")),
            ("rbac.authorization.k8s.io/v1", "RoleBinding", None, Some("shop")),
            ("rbac.authorization.k8s.io/v1", "ClusterRoleBinding", None, None),
            ("v1", "Namespace", None, None),
            ("v1", "PersistentVolume", None, None),
            ("storage.k8s.io/v1", "CSIDriver", None, None),
            ("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration", None, None),
            ("example.com/v1", "Shop", None, Some("shop")),
            ("postgresql.cnpg.io/v1", "Cluster", None, Some("shop")),
            ("example.com/v1", "Node", None, Some("shop")),
            ("example.com/v1", "Region", None, None),
            ("example.org/v1", "Region", None, Some("shop")),
        ] {
            let mut object = json!({"apiVersion": version, "kind": kind, "metadata": {"name": "web"}});
            if let Some(stated) = stated {
                object["metadata"]["namespace"] = stated.into();
            }
            let definitions = [definition("Shop", "Namespaced"), definition("Region", "Cluster")];
            let all = Manifest::rendered(&[&[object][..], &definitions].concat());
            let placed = with_default_namespace(all, Some("shop"));
            assert_eq!(placed[0].stated_namespace(), expected, "{version} {kind} {stated:?}");
            assert!(placed[1..].iter().all(|definition| definition.stated_namespace().is_none()));
        }
    }

    #[test]
    fn subjects_of_bindings_stay_as_they_are() {
        let binding = json!({
            "apiVersion": "rbac.authorization.k8s.io/v1",
            "kind": "RoleBinding",
            "metadata": {"name": "web"},
            "subjects": [{"kind": "ServiceAccount", "name": "web"}],
        });
        let placed = with_default_namespace(Manifest::rendered(std::slice::from_ref(&binding)), Some("shop"));
        assert_eq!(placed[0].object["subjects"], binding["subjects"]);
    }
}
