//! PVCs that are meant for a workload, and that none of its containers uses.

use super::{Lint, Problem, is_named_after};
use gauntlet_findings::built_in_check::{BuiltInCheck, KEEPS_DATA};
use gauntlet_findings::findings;
use gauntlet_manifests::stores::is_store;
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, list, nested};
use serde_json::Value;

findings! {
    Unmounted { pvc: String } = "pvc-not-mounted"
        => format!("no container mounts its PVC {pvc}, so the PVC preserves no data when a pod is replaced");
    NotUsed { workload: String } = "pvc-not-used"
        => format!(
            "no pod uses it, and {workload} has no PVC, so that workload loses its data when its pods are replaced"
        );
}

pub(super) fn pvcs(_: &Lint<'_, '_>, workload: &Workload<'_>) -> Vec<(BuiltInCheck, Problem)> {
    // A Job may list a PVC without mounting it, only to make Kubernetes bind the PVC.
    if !workload.is_serving() {
        return vec![];
    }
    let mounts = workload
        .all_containers()
        .flat_map(|container| list(container, "volumeMounts").chain(list(container, "volumeDevices")));
    let used: Vec<&str> = mounts.filter_map(|mount| mount["name"].as_str()).collect();
    let templates =
        list(&workload.manifest.object["spec"], "volumeClaimTemplates").map(|template| &template["metadata"]);
    let named = list(workload.spec(), "volumes").filter(|volume| volume["persistentVolumeClaim"].is_object());
    let pvcs = templates.chain(named).filter_map(|volume| volume["name"].as_str());
    let pvcs: Vec<&str> = pvcs.collect();
    let has_other_disk = list(workload.spec(), "volumes")
        .any(|volume| ["hostPath", "nfs", "csi"].iter().any(|kind| volume[*kind].is_object()));
    let loses_data =
        workload.containers().any(is_store) && !has_other_disk && !pvcs.iter().any(|pvc| used.contains(pvc));
    let problem = |pvc: &str| (KEEPS_DATA, Problem::new(pvc, Unmounted { pvc: pvc.to_owned() }).error_if(loses_data));
    pvcs.into_iter().filter(|pvc| !used.contains(pvc)).map(problem).collect()
}

/// Reports a PVC that nothing refers to, if its name begins with the name of a workload that has no PVC.
pub(super) fn unused(lint: &Lint<'_, '_>, pvc: &Manifest) -> Vec<(BuiltInCheck, Problem)> {
    if lint.manifests.all.iter().any(|manifest| names_pvc(&manifest.object["spec"], pvc.name())) {
        return vec![];
    }
    let is_intended_user = |workload: &&Workload<'_>| {
        let has_pvcs = list(&workload.manifest.object["spec"], "volumeClaimTemplates").next().is_some()
            || list(workload.spec(), "volumes").any(|volume| volume["persistentVolumeClaim"].is_object());
        let has_matching_name = workload.namespace == pvc.namespace() && is_named_after(pvc.name(), workload.name);
        has_matching_name && workload.is_serving() && !has_pvcs
    };
    let intended_user =
        lint.manifests.workloads.iter().filter(is_intended_user).max_by_key(|workload| workload.name.len());
    let workload = intended_user.map(|workload| format!("{} {}", workload.kind, workload.name));
    Vec::from_iter(workload.map(|workload| (KEEPS_DATA, Problem::warning(workload.clone(), NotUsed { workload }))))
}

/// Whether a field such as `claimName` has the value `name`, at any depth of a pod template or a custom resource.
fn names_pvc(value: &Value, name: &str) -> bool {
    let mut fields = nested(value).filter_map(Value::as_object).flatten();
    fields.any(|(key, field)| *field == *name && ["claim", "pvc"].iter().any(|word| key.to_lowercase().contains(word)))
}

#[cfg(test)]
mod tests {
    use crate::fixtures::workload;
    use crate::lint::tests::warned;
    use serde_json::json;

    #[test]
    fn a_pvc_needs_a_container_that_uses_it() {
        let templates = json!([{"metadata": {"name": "data"}}]);
        let named = json!([{"name": "data", "persistentVolumeClaim": {"claimName": "db"}}]);
        for (kind, field, expected) in [
            ("StatefulSet", "volumeMounts", false),
            ("StatefulSet", "volumeDevices", false),
            ("StatefulSet", "env", true),
            ("Deployment", "volumeMounts", false),
            ("Deployment", "env", true),
            ("Job", "env", false),
        ] {
            let mut object = workload(kind, "db", json!({"containers": [{"name": "db", field: [{"name": "data"}]}]}));
            match kind {
                "StatefulSet" => object["spec"]["volumeClaimTemplates"] = templates.clone(),
                _ => object["spec"]["template"]["spec"]["volumes"] = named.clone(),
            }
            assert_eq!(warned(&object.to_string()).concat().contains("PVC data"), expected, "{kind} {field}");
        }
    }

    #[test]
    fn a_pvc_that_is_named_after_a_workload_needs_a_user() {
        let mounted = json!([{"name": "data", "persistentVolumeClaim": {"claimName": "db-data"}}]);
        for (pvc, volumes, of_operator, expected) in [
            ("db-data", json!([{"name": "data", "emptyDir": {}}]), "", true),
            ("db-data", mounted.clone(), "", false),
            ("db-restored", mounted, "", false),
            ("db-data", json!([]), "db-data", false),
            ("exports", json!([]), "", false),
            ("dbt-data", json!([]), "", false),
        ] {
            let objects = [
                workload("Deployment", "db", json!({"containers": [{}], "volumes": volumes})),
                json!({"kind": "PersistentVolumeClaim", "metadata": {"name": pvc}}),
                json!({"kind": "Backup", "metadata": {"name": "b"}, "spec": {"sourcePVC": of_operator}}),
            ];
            let warnings = warned(&objects.map(|object| object.to_string()).join("\n---\n")).concat();
            assert_eq!(warnings.contains("no pod uses it"), expected, "{pvc} {volumes} {of_operator}");
        }
    }
}
