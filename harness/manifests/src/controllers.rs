//! Finds the controllers, such as operators, among the manifests by their RBAC permissions. Also reads the status of a
//! custom resource to tell whether its controller has finished reconciling it.

use super::pod_template::service_account;
use super::workload::Workload;
use super::{Manifest, Manifests, custom, list, rights};

const ARGO: &str = "argoproj.io";

/// The workloads whose RBAC permissions allow them to create other workloads.
pub fn find<'a>(manifests: &Manifests<'a>) -> Vec<Workload<'a>> {
    workloads_allowed_to(manifests, &["create"], &rights::RUN_PODS)
}

fn workloads_allowed_to<'a>(manifests: &Manifests<'a>, verbs: &[&str], resources: &[&str]) -> Vec<Workload<'a>> {
    let all = manifests
        .all
        .iter()
        .filter_map(|manifest| Workload::started_by(manifest).or_else(|| Workload::from_manifest(manifest)));
    let running = all.filter(|workload| workload.initial_replicas() > 0);
    running
        .filter(|workload| {
            rights::may_use(manifests, (workload.namespace, service_account(workload.spec())), verbs, resources)
        })
        .collect()
}

/// Whether a custom resource only holds configuration: a workload may read it, but is not expected to update its
/// status.
pub fn is_settings(manifests: &Manifests<'_>, resource: &Manifest) -> bool {
    if (resource.group(), resource.kind()) == (ARGO, "AppProject") {
        return true;
    }
    let mut definitions = manifests.by_kind("CustomResourceDefinition");
    let Some(definition) = definitions.find(|definition| custom::defines(definition, resource)) else { return false };
    let definition = &definition.object["spec"];
    let plural = definition["names"]["plural"].as_str().unwrap_or_default();
    if workloads_allowed_to(manifests, &["get", "list", "watch"], &[plural]).is_empty() {
        return false;
    }
    let crd_has = |path: &str| {
        list(definition, "versions").any(|version| version.pointer(path).is_some_and(|value| *value != false))
    };
    let is_written =
        !workloads_allowed_to(manifests, &["update", "patch"], &[plural, &format!("{plural}/status")]).is_empty();
    if crd_has("/subresources/status") || crd_has("/schema/openAPIV3Schema/properties/status") {
        return !is_written && find(manifests).is_empty();
    }
    !is_written || !crd_has("/schema/openAPIV3Schema/x-kubernetes-preserve-unknown-fields")
}

/// Returns whether a custom resource's controller has finished reconciling it, or `None` if the status does not say.
///
/// Understands the conditions of the kstatus convention (`Ready`, `Reconciling` and `Stalled`), and the status of an
/// Argo CD Application.
pub fn is_done(live: &Manifest) -> Option<bool> {
    let status = &live.object["status"];
    if (live.group(), live.kind()) == (ARGO, "Application") {
        let mut conditions = list(status, "conditions").filter_map(|condition| condition["type"].as_str());
        let has_ended = status["operationState"]["phase"].as_str().is_none_or(|phase| phase == "Succeeded");
        return Some(
            has_ended
                && status["sync"]["status"] == "Synced"
                && !conditions.any(|condition| condition.ends_with("Error")),
        );
    }
    let is_true =
        |name: &str| Some(list(status, "conditions").find(|condition| condition["type"] == name)?["status"] == "True");
    let is_unfinished = ["Reconciling", "Stalled"].iter().any(|name| is_true(name) == Some(true));
    if is_unfinished { Some(false) } else { is_true("Ready") }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_resource_is_settings_if_it_is_read_and_gets_no_status() {
        let closed = json!({});
        let open = json!({"schema": {"openAPIV3Schema": {"x-kubernetes-preserve-unknown-fields": true}}});
        let with_status = json!({"subresources": {"status": {}}});
        for (version, verb, expected) in [
            (&closed, "*", true),
            (&closed, "delete", false),
            (&open, "watch", true),
            (&open, "*", false),
            (&with_status, "watch", true),
            (&with_status, "*", false),
        ] {
            let objects = [
                json!({"apiVersion": "example.com/v1", "kind": "Flag"}),
                json!({"kind": "CustomResourceDefinition", "spec": {"group": "example.com",
                    "names": {"kind": "Flag", "plural": "flags"}, "versions": [version]}}),
                json!({"kind": "Deployment"}),
                json!({"kind": "Role", "rules": [{"resources": ["flags"], "verbs": [verb]}]}),
                json!({"kind": "RoleBinding", "roleRef": {"kind": "Role", "name": "a"},
                    "subjects": [{"kind": "ServiceAccount", "name": "default"}]}),
            ];
            let mut all = Manifest::rendered(&objects);
            all.iter_mut().for_each(|manifest| manifest.object["metadata"]["name"] = "a".into());
            assert_eq!(is_settings(&Manifests::new(&all), &all[0]), expected, "{version} {verb}");
        }
    }

    #[test]
    fn a_status_may_say_whether_its_controller_is_done() {
        let synced = json!({"status": "Synced"});
        for (kind, status, expected) in [
            ("Db", json!({"synced": true}), None),
            ("Db", json!({"conditions": [{"type": "Ready", "status": "True"}]}), Some(true)),
            ("Db", json!({"conditions": [{"type": "Ready", "status": "Unknown"}]}), Some(false)),
            ("Application", json!(null), Some(false)),
            ("Application", json!({"sync": synced}), Some(true)),
            ("Application", json!({"sync": synced, "conditions": [{"type": "ComparisonError"}]}), Some(false)),
            ("Application", json!({"sync": synced, "operationState": {"phase": "Running"}}), Some(false)),
        ] {
            let live = Manifest::rendered(&[json!({"apiVersion": "argoproj.io/v1", "kind": kind, "status": status})]);
            assert_eq!(is_done(&live[0]), expected, "{status}");
        }
    }
}
