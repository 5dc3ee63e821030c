//! Finds PVCs that a non-root container cannot write to, because a newly provisioned disk belongs to root. A run does
//! not show this error: local provisioners, such as the embedded cluster's, hand out directories that anyone can write
//! to.

use super::{Lint, Problem};
use gauntlet_findings::built_in_check::{BuiltInCheck, STARTS};
use gauntlet_findings::findings;
use gauntlet_manifests::list;
use gauntlet_manifests::workload::Workload;
use serde_json::Value;

findings! {
    VolumeOfRoot { container: String, user: u64, volume: String } = "volume-of-root"
        => format!(
            "its container {container} runs as user {user} and the pods have no fsGroup, so it cannot write to \
             the volume {volume} if that is a new disk, which is owned by root: set securityContext.fsGroup"
        );
}

/// A StorageClass whose name contains one of these words is assumed to provide directories instead of disks.
const DIRECTORY_CLASSES: [&str; 3] = ["local", "hostpath", "nfs"];

pub(super) fn unwritable<'a>(lint: &Lint<'a, '_>, workload: &Workload<'a>) -> Vec<(BuiltInCheck, Problem)> {
    let pod_security = &workload.spec()["securityContext"];
    if !pod_security["fsGroup"].is_null() {
        return vec![];
    }
    let user_of = |container: &Value| {
        container["securityContext"]["runAsUser"]
            .as_u64()
            .or(pod_security["runAsUser"].as_u64())
            .filter(|user| *user != 0)
    };
    let problem = |volume: &str| {
        let is_written = |mount: &Value| mount["name"] == volume && mount["readOnly"] != true;
        let writers = workload.all_containers().filter(|container| list(container, "volumeMounts").any(is_written));
        // A container that may run as root can change the volume's owner.
        let users: Vec<(&Value, u64)> =
            writers.map(|writer| Some((writer, user_of(writer)?))).collect::<Option<_>>()?;
        let (container, user) = *users.first()?;
        let container = container["name"].as_str()?.to_owned();
        Some((STARTS, Problem::warning(volume, VolumeOfRoot { container, user, volume: volume.to_owned() })))
    };
    new_disks(lint, workload).into_iter().filter_map(problem).collect()
}

/// Returns the names of the workload's volumes whose PVCs may be provisioned as new, empty disks.
fn new_disks<'a>(lint: &Lint<'a, '_>, workload: &Workload<'a>) -> Vec<&'a str> {
    let templates = list(&workload.manifest.object["spec"], "volumeClaimTemplates");
    let templates = templates.filter_map(|template| Some((template["metadata"]["name"].as_str()?, &template["spec"])));
    let named = list(workload.spec(), "volumes").filter_map(|volume| {
        let source = Some(&volume["persistentVolumeClaim"]).filter(|source| source["readOnly"] != true)?;
        let pvc = lint.manifests.find("PersistentVolumeClaim", workload.namespace, source["claimName"].as_str()?)?;
        Some((volume["name"].as_str()?, &pvc.object["spec"]))
    });
    templates.chain(named).filter(|(_, pvc)| is_new_disk(pvc)).map(|(name, _)| name).collect()
}

fn is_new_disk(pvc: &Value) -> bool {
    let class = pvc["storageClassName"].as_str();
    let is_directory =
        class.is_some_and(|class| class.is_empty() || DIRECTORY_CLASSES.iter().any(|word| class.contains(word)));
    let has_existing_data =
        ["volumeName", "selector", "dataSource", "dataSourceRef"].iter().any(|key| !pvc[*key].is_null());
    !is_directory && !has_existing_data && list(pvc, "accessModes").all(|mode| mode != "ReadWriteMany")
}

#[cfg(test)]
mod tests {
    use crate::lint::tests::warned;
    use serde_json::json;

    #[test]
    fn a_user_other_than_root_needs_a_group_or_a_container_that_hands_the_disk_over() {
        let mounts = json!([{"name": "data", "mountPath": "/data"}]);
        let by_root = json!([{"name": "chown", "securityContext": {"runAsUser": 0}, "volumeMounts": mounts}]);
        for (security, init, pvc, expected) in [
            (json!({"runAsUser": 1000}), json!([]), json!({}), true),
            (
                json!({"runAsUser": 1000}),
                json!([{"name": "wait", "securityContext": {"runAsUser": 0}}]),
                json!({}),
                true,
            ),
            (json!({"runAsUser": 1000}), by_root, json!({}), false),
            (json!({"runAsUser": 1000, "fsGroup": 1000}), json!([]), json!({}), false),
            (json!({"runAsUser": 1000}), json!([]), json!({"storageClassName": "local-path"}), false),
            (json!({"runAsUser": 1000}), json!([]), json!({"accessModes": ["ReadWriteMany"]}), false),
            (json!({"runAsNonRoot": true}), json!([]), json!({}), false),
        ] {
            let pod = json!({"securityContext": security, "initContainers": init,
                "containers": [{"name": "db", "volumeMounts": mounts}]});
            let set = json!({"kind": "StatefulSet", "metadata": {"name": "db"}, "spec": {
                "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": pvc}],
                "template": {"metadata": {"labels": {"app": "db"}}, "spec": pod}}});
            assert_eq!(warned(&set.to_string()).concat().contains("fsGroup"), expected, "{pod} {pvc}");
        }
    }
}
