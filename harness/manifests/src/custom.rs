//! Custom resources, and the objects that operators create for them.

use super::autoscaler::KEDA;
use super::{Manifest, bare_pods, is_of_kubernetes, list};
use serde_json::{Value, json};

/// API groups whose operators add no workloads that the manifests do not show. These groups are for routing, scaling,
/// certificates and Secrets. KEDA does create pods for a ScaledJob, but their template is in the ScaledJob's manifest.
const PASSIVE_GROUPS: [&str; 10] = [
    "autoscaling.k8s.io",
    "bitnami.com",
    "cert-manager.io",
    "external-secrets.io",
    "gateway.networking.k8s.io",
    KEDA,
    "networking.istio.io",
    "security.istio.io",
    "traefik.io",
    "traefik.containo.us",
];
const MONITORS: [&str; 4] = ["PodMonitor", "Probe", "PrometheusRule", "ServiceMonitor"];

/// Whether a custom resource is of a well-known kind for which no operator creates pods or Services.
pub fn is_passive(custom: &Manifest) -> bool {
    PASSIVE_GROUPS.contains(&custom.group()) || MONITORS.contains(&custom.kind())
}

/// Returns the custom resources for which an operator may create pods or Services. If `only_defined` is set, a resource
/// is returned only if its CustomResourceDefinition is among the manifests.
pub fn active(manifests: &[Manifest], only_defined: bool) -> Vec<&Manifest> {
    let is_wanted = |custom: &&Manifest| !only_defined || manifests.iter().any(|manifest| defines(manifest, custom));
    manifests.iter().filter(|manifest| manifest.is_custom() && !is_passive(manifest)).filter(is_wanted).collect()
}

pub(super) fn defines(definition: &Manifest, custom: &Manifest) -> bool {
    let spec = &definition.object["spec"];
    definition.kind() == "CustomResourceDefinition"
        && spec["group"] == custom.group()
        && spec["names"]["kind"] == custom.kind()
}

fn owners(object: &Value) -> impl Iterator<Item = &Value> {
    list(&object["metadata"], "ownerReferences")
}

/// Whether a custom resource owns the object.
pub fn has_custom_owner(object: &Value) -> bool {
    let mut versions = owners(object).filter_map(|owner| owner["apiVersion"].as_str()?.split_once('/'));
    versions.any(|(group, _)| !is_of_kubernetes(group))
}

/// Whether the object is a bare, long-running pod that an operator is expected to recreate if it is deleted. Gauntlet
/// treats such a pod as a workload.
pub fn is_kept_pod(object: &Value) -> bool {
    bare_pods::is_long_running(object)
        && (has_custom_owner(object) || object["metadata"]["annotations"][bare_pods::KEPT].is_string())
}

/// Whether the object runs to completion: it is a Job, or a pod that is not long-running.
pub fn is_transient(object: &Value) -> bool {
    object["kind"] == "Job" || (object["kind"] == "Pod" && !bare_pods::is_long_running(object))
}

/// Whether a controller under test, such as an operator, created the object `live`. This is assumed if the object is in
/// no manifest, and Kubernetes itself did not create it.
pub fn is_created(live: &Manifest, manifests: &[Manifest]) -> bool {
    let is_applied = |manifest: &Manifest| {
        (manifest.kind(), manifest.namespace(), manifest.name()) == (live.kind(), live.namespace(), live.name())
    };
    let built_in_owner_kinds: &[&str] = match live.kind() {
        "Pod" => &bare_pods::MANAGED_BY,
        "ReplicaSet" => &["Deployment"],
        "Job" => &["CronJob"],
        _ => &[],
    };
    let is_managed = owners(&live.object).any(|owner| built_in_owner_kinds.iter().any(|kind| owner["kind"] == *kind));
    // The PVCs of StatefulSets have no owner.
    let is_created_by_kubernetes =
        is_managed || live.kind() == "PersistentVolumeClaim" || live.name() == "kube-root-ca.crt";
    (!is_created_by_kubernetes || has_custom_owner(&live.object)) && !manifests.iter().any(is_applied)
}

/// Whether an operator created the object `created` for the custom resource `custom`.
///
/// If `created` has an owner of the same kind as `custom`, that owner must be `custom`. Otherwise the name of `custom`
/// must appear in the name, labels or annotations of `created`. This fallback is needed because an operator may set no
/// owner, or may make an intermediate resource the owner.
pub fn is_for(created: &Manifest, custom: &Manifest) -> bool {
    let metadata_maps =
        ["labels", "annotations"].into_iter().filter_map(|key| created.object["metadata"][key].as_object());
    // A label or an annotation may give the resource's name as `NAME`, as `NAMESPACE/NAME`, or in Argo CD's form
    // `NAME:GROUP/KIND:NAMESPACE/OBJECT`.
    let mut names =
        metadata_maps.flatten().filter_map(|(_, mark)| mark.as_str()?.split(':').next()?.rsplit(['/', '_']).next());
    let has_name_in_metadata = names.any(|name| name == custom.name());
    let is_in_same_namespace = custom.stated_namespace().is_none_or(|namespace| namespace == created.namespace());
    let name_contains_resource = format!("-{}-", created.name()).contains(&format!("-{}-", custom.name()));
    let is_custom_resource = |owner: &Value| owner["kind"] == custom.kind() && owner["name"] == custom.name();
    let has_owner_of_same_kind = owners(&created.object).any(|owner| owner["kind"] == custom.kind());
    match has_owner_of_same_kind {
        true => is_in_same_namespace && owners(&created.object).any(is_custom_resource),
        false => has_name_in_metadata || (is_in_same_namespace && name_contains_resource),
    }
}

/// The definition of a namespaced kind that accepts any content. The first version is the stored one.
pub fn open_definition<'a>(
    group: &str,
    kind: &str,
    plural: &str,
    versions: impl IntoIterator<Item = &'a str>,
) -> Value {
    let schema = json!({"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}});
    let version = |(at, name)| json!({"name": name, "served": true, "storage": at == 0, "schema": schema});
    let versions: Vec<Value> = versions.into_iter().enumerate().map(version).collect();
    // The API server requires this annotation for groups below k8s.io.
    let annotations = json!({"api-approved.kubernetes.io": "unapproved"});
    json!({
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": format!("{plural}.{group}"), "annotations": annotations},
        "spec": {
            "group": group,
            "scope": "Namespaced",
            "names": {"kind": kind, "plural": plural},
            "versions": versions,
        },
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn object(version: &str, kind: &str, name: &str, owner: Option<[&str; 3]>) -> Manifest {
        let owners: Vec<Value> = owner
            .iter()
            .map(|[version, kind, name]| json!({"apiVersion": version, "kind": kind, "name": name}))
            .collect();
        let metadata = json!({"name": name, "namespace": "shop", "ownerReferences": owners});
        Manifest { object: json!({"apiVersion": version, "kind": kind, "metadata": metadata}), file: String::new() }
    }

    #[test]
    fn an_operator_has_created_what_no_manifest_and_no_controller_of_kubernetes_has() {
        let manifests = [object("apps/v1", "Deployment", "operator", None)];
        for (live, expected) in [
            (object("apps/v1", "Deployment", "operator", None), false),
            (object("apps/v1", "StatefulSet", "db", Some(["example.com/v1", "Db", "db"])), true),
            (object("apps/v1", "StatefulSet", "db", None), true),
            (object("v1", "Pod", "db", Some(["v1", "ConfigMap", "db"])), true),
            (object("v1", "Pod", "db-0", Some(["example.com/v1", "StatefulSet", "db"])), true),
            (object("v1", "Pod", "db-0", Some(["apps/v1", "StatefulSet", "db"])), false),
            (object("v1", "ConfigMap", "kube-root-ca.crt", None), false),
        ] {
            assert_eq!(is_created(&live, &manifests), expected, "{}", live.object);
        }
    }

    #[test]
    fn only_a_long_running_pod_of_a_controller_is_expected_back() {
        let custom = Some(["example.com/v1", "Db", "db"]);
        for (name, owner, policy, expected) in [
            ("db-1", custom, "Always", true),
            ("db-1", custom, "Never", false),
            ("db-24567", custom, "Always", true),
            ("db-1", None, "Always", false),
        ] {
            let mut pod = object("v1", "Pod", name, owner).object;
            pod["spec"] = json!({"restartPolicy": policy});
            assert_eq!(is_kept_pod(&pod), expected, "{pod}");
        }
    }

    #[test]
    fn what_was_created_for_one_resource_does_not_count_for_another() {
        let custom = object("example.com/v1", "Db", "db", None);
        for (name, owner, expected) in [
            ("data", Some(["example.com/v1", "Db", "db"]), true),
            ("main-db", None, true),
            ("db-pods", Some(["example.com/v1", "PodSet", "db-pods"]), true),
            ("db-2", Some(["example.com/v1", "Db", "db-2"]), false),
            ("dbx", None, false),
        ] {
            assert_eq!(is_for(&object("v1", "Service", name, owner), &custom), expected, "{name}");
        }
    }
}
