//! The provisioner of persistent volumes. Each volume is a directory on this machine. Like any external provisioner, it
//! creates, expands and deletes volumes, and leaves binding them to Kubernetes.
//!
//! Rules: kubernetes.io/docs/concepts/storage/dynamic-provisioning.

pub(crate) mod pod;

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use embedded_apimachinery::object::{self, annotation, str_at};
use embedded_apimachinery::quantity::Quantity;
use embedded_apimachinery::recorder::Recorder;
use embedded_apimachinery::resource::{PERSISTENT_VOLUME_CLAIMS, PERSISTENT_VOLUMES, STORAGE_CLASSES};
use embedded_apimachinery::{Api, Object, Result, Status, Store};
use serde_json::{Value, json};

use crate::separate_volumes;

/// The provisioner name for StorageClasses whose volumes can be used on every node, like network storage.
pub const PROVISIONER: &str = "gauntlet.dev/host-path";

/// The provisioner name for StorageClasses whose volumes stay on the node they were provisioned for. As on K3s, these
/// volumes cannot be expanded.
pub const LOCAL_PROVISIONER: &str = "rancher.io/local-path";

const PROVISIONERS: [&str; 2] = [PROVISIONER, LOCAL_PROVISIONER];

/// The name of the default StorageClass.
const STANDARD_CLASS: &str = "standard";

/// Kubernetes sets this annotation on a PVC once the provisioner is to act.
const STORAGE_PROVISIONER: &str = "volume.kubernetes.io/storage-provisioner";
const SELECTED_NODE: &str = "volume.kubernetes.io/selected-node";
const PROVISIONED_BY: &str = "pv.kubernetes.io/provisioned-by";

const REQUEST: &str = "/spec/resources/requests/storage";

/// The pause after a failed step.
const RETRY: Duration = Duration::from_secs(1);

#[derive(Debug, PartialEq)]
enum Step {
    Create {
        pvc: Object,
        volume: Value,
    },
    /// Updates the capacity in the PersistentVolume and the PVC. The directory has no size limit, so it does not
    /// change.
    Expand {
        pvc: Object,
        volume: Object,
    },
    Delete(Object),
}

/// Provisions volumes below `root`, and never returns. With `are_separate`, each volume gets its own file system.
pub(crate) async fn run(api: Arc<dyn Api>, store: Arc<Store>, root: PathBuf, are_separate: bool) {
    run_as(&PROVISIONERS, api, store, root, are_separate).await;
}

/// As [`run`], but creates volumes only for PVCs whose provisioner is one of `provisioners`.
async fn run_as(provisioners: &[&str], api: Arc<dyn Api>, store: Arc<Store>, root: PathBuf, are_separate: bool) {
    let recorder = Recorder::new(api.clone(), PROVISIONER, "");
    let mut watcher = store.watch(&[PERSISTENT_VOLUME_CLAIMS, PERSISTENT_VOLUMES, STORAGE_CLASSES]);
    loop {
        watcher.drain();
        let mut wait = Duration::MAX;
        for step in plan(provisioners, &store, &root) {
            match take(api.as_ref(), &recorder, step, are_separate).await {
                // The store was out of date. Its next change triggers a new plan.
                Err(status) if status.is_conflict() || status.is_not_found() => {}
                Err(status) => {
                    tracing::warn!(%status, "volumes are not up to date");
                    wait = RETRY;
                }
                Ok(()) => {}
            }
        }
        let _ = tokio::time::timeout(wait, watcher.next()).await;
    }
}

fn plan(provisioners: &[&str], store: &Store, root: &Path) -> Vec<Step> {
    let pvcs = store.list(&PERSISTENT_VOLUME_CLAIMS, None).into_iter().filter(|pvc| !object::is_deleting(pvc));
    let released = store.list(&PERSISTENT_VOLUMES, None).into_iter().filter(|volume| should_delete(volume, root));
    pvcs.filter_map(|pvc| for_pvc(provisioners, store, pvc, root)).chain(released.map(Step::Delete)).collect()
}

fn for_pvc(provisioners: &[&str], store: &Store, pvc: Object, root: &Path) -> Option<Step> {
    let name = format!("pvc-{}", object::uid(&pvc));
    let Some(volume) = store.get(&PERSISTENT_VOLUMES, "", &name) else {
        let is_wanted =
            is_builtin(annotation(&pvc, STORAGE_PROVISIONER)) && str_at(&pvc, "/spec/volumeName").is_empty();
        let class = store.get(&STORAGE_CLASSES, "", str_at(&pvc, "/spec/storageClassName")).filter(|_| is_wanted)?;
        let is_served = provisioners.contains(&provisioner_of(&pvc, &class));
        return is_served.then(|| Step::Create { volume: new_volume(&name, &pvc, &class, root), pvc });
    };
    let size = |pointer| pvc.pointer(pointer).and_then(Quantity::from_json);
    let has_grown = size("/status/capacity/storage")? < size(REQUEST)?;
    (has_grown && annotation(&volume, PROVISIONED_BY) == Some(PROVISIONER)).then_some(Step::Expand { pvc, volume })
}

fn is_builtin(provisioner: Option<&str>) -> bool {
    matches!(provisioner, Some(PROVISIONER | LOCAL_PROVISIONER))
}

/// Returns the name of the provisioner that serves a PVC. On kind, the class `standard` has node-local volumes, which
/// cannot be shared between nodes. Its `ReadWriteMany` and `ReadOnlyMany` PVCs therefore go to [`PROVISIONER`].
fn provisioner_of<'a>(pvc: &Value, class: &'a Value) -> &'a str {
    let mut modes = pvc["spec"]["accessModes"].as_array().into_iter().flatten();
    let is_multi_node = modes.any(|mode| mode == "ReadWriteMany" || mode == "ReadOnlyMany");
    if is_multi_node && object::name(class) == STANDARD_CLASS { PROVISIONER } else { str_at(class, "/provisioner") }
}

fn new_volume(name: &str, pvc: &Value, class: &Value, root: &Path) -> Value {
    let namespace = object::namespace(pvc);
    let pvc_name = object::name(pvc);
    let provisioner = provisioner_of(pvc, class);
    let mut volume = json!({
        "apiVersion": "v1", "kind": "PersistentVolume",
        "metadata": {"name": name, "annotations": {PROVISIONED_BY: provisioner}},
        "spec": {
            "capacity": {"storage": pvc.pointer(REQUEST)},
            "hostPath": {"path": root.join(format!("{name}_{namespace}_{pvc_name}")), "type": "DirectoryOrCreate"},
            "accessModes": pvc["spec"]["accessModes"], "volumeMode": pvc["spec"]["volumeMode"],
            "claimRef": {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "namespace": namespace, "name": pvc_name,
                "uid": object::uid(pvc)},
            "persistentVolumeReclaimPolicy": class["reclaimPolicy"], "storageClassName": object::name(class),
        },
    });
    if let Some(node) = annotation(pvc, SELECTED_NODE).filter(|_| provisioner == LOCAL_PROVISIONER) {
        let node_requirement = json!({"key": "kubernetes.io/hostname", "operator": "In", "values": [node]});
        volume["spec"]["nodeAffinity"] =
            json!({"required": {"nodeSelectorTerms": [{"matchExpressions": [node_requirement]}]}});
    }
    volume
}

fn directory(volume: &Value) -> &Path {
    Path::new(str_at(volume, "/spec/hostPath/path"))
}

/// Whether the volume is released and must be deleted. Its path must be directly below `root`: any client can create a
/// PersistentVolume that claims to come from this provisioner, and could otherwise have any directory of the host
/// removed.
fn should_delete(volume: &Value, root: &Path) -> bool {
    let is_inside = directory(volume).parent() == Some(root) && directory(volume).file_name().is_some();
    let is_released = volume["status"]["phase"] == "Released" && !object::is_deleting(volume);
    let is_unwanted = is_released && volume["spec"]["persistentVolumeReclaimPolicy"] == "Delete";
    is_unwanted && is_inside && is_builtin(annotation(volume, PROVISIONED_BY))
}

/// Creates a volume's directory. Idempotent, because a step may be repeated before the store shows its result.
fn make(directory: &Path, is_separate: bool) -> std::io::Result<()> {
    let is_new = !directory.exists();
    fs::create_dir_all(directory)?;
    if is_separate && is_new {
        separate_volumes::create(directory)?;
    }
    fs::set_permissions(directory, fs::Permissions::from_mode(0o777))
}

async fn take(api: &dyn Api, recorder: &Recorder, step: Step, are_separate: bool) -> Result<()> {
    match step {
        Step::Create { pvc, volume } => {
            let path = directory(&volume);
            let made = make(path, are_separate);
            let created =
                async { api.create(&PERSISTENT_VOLUMES, made.map(|()| &volume).map_err(Status::internal)?).await };
            match created.await {
                Err(status) if !status.is_conflict() => {
                    recorder.warning(&pvc, "ProvisioningFailed", &status.message);
                    return Err(status);
                }
                created => created?,
            };
            let text = format!("Successfully provisioned volume {}", object::name(&volume));
            recorder.normal(&pvc, "ProvisioningSucceeded", text);
        }
        Step::Expand { pvc, volume } => {
            let size = json!({"storage": pvc.pointer(REQUEST)});
            api.modify(&PERSISTENT_VOLUMES, "", volume, &|volume| volume["spec"]["capacity"] = size.clone()).await?;
            let grow = |pvc: &mut Value| pvc["status"]["capacity"] = size.clone();
            api.modify(&PERSISTENT_VOLUME_CLAIMS, "status", pvc, &grow).await?;
        }
        Step::Delete(volume) => {
            if directory(&volume).exists() {
                if are_separate {
                    separate_volumes::remove(directory(&volume)).map_err(Status::internal)?;
                }
                fs::remove_dir_all(directory(&volume)).map_err(Status::internal)?;
            }
            api.delete(&PERSISTENT_VOLUMES, &volume).await?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pvc_gets_a_volume_once_kubernetes_asks_for_it_and_a_local_one_stays_on_its_node() {
        for (provisioner, is_asked, expected) in [
            (PROVISIONER, false, None),
            (PROVISIONER, true, Some(false)),
            (LOCAL_PROVISIONER, true, Some(true)),
            ("ebs.csi.aws.com", true, None),
        ] {
            let store = Store::default();
            store.add(&STORAGE_CLASSES, "", json!({"metadata": {"name": "fast"}, "provisioner": provisioner}));
            let annotations = json!({SELECTED_NODE: "node-1", STORAGE_PROVISIONER: is_asked.then_some(provisioner)});
            let pvc =
                json!({"metadata": {"name": "data", "annotations": annotations}, "spec": {"storageClassName": "fast"}});
            store.add(&PERSISTENT_VOLUME_CLAIMS, "ns", pvc);
            let is_local = match &plan(&PROVISIONERS, &store, Path::new("/volumes"))[..] {
                [Step::Create { volume, .. }] => Some(volume["spec"]["nodeAffinity"].is_object()),
                _ => None,
            };
            assert_eq!(is_local, expected, "{provisioner} {is_asked}");
        }
    }

    #[test]
    fn beside_a_local_provisioner_only_pvcs_for_many_nodes_are_served() {
        for (mode, expected) in [("ReadWriteOnce", None), ("ReadWriteMany", Some(false))] {
            let store = Store::default();
            let class = json!({"metadata": {"name": STANDARD_CLASS}, "provisioner": LOCAL_PROVISIONER});
            store.add(&STORAGE_CLASSES, "", class);
            let annotations = json!({SELECTED_NODE: "node-1", STORAGE_PROVISIONER: LOCAL_PROVISIONER});
            let pvc = json!({"metadata": {"name": "data", "annotations": annotations},
                "spec": {"storageClassName": STANDARD_CLASS, "accessModes": [mode]}});
            store.add(&PERSISTENT_VOLUME_CLAIMS, "ns", pvc);
            let is_local = match &plan(&[PROVISIONER], &store, Path::new("/volumes"))[..] {
                [Step::Create { volume, .. }] => Some(volume["spec"]["nodeAffinity"].is_object()),
                _ => None,
            };
            assert_eq!(is_local, expected, "{mode}");
        }
    }

    #[test]
    fn only_released_directories_of_this_provisioner_are_deleted() {
        for (path, phase, policy, expected) in [
            ("/volumes/a", "Released", "Delete", true),
            ("/volumes/a", "Bound", "Delete", false),
            ("/volumes/a", "Released", "Retain", false),
            ("/volumes/..", "Released", "Delete", false),
            ("/etc", "Released", "Delete", false),
        ] {
            let volume = json!({"metadata": {"annotations": {PROVISIONED_BY: PROVISIONER}}, "status": {"phase": phase},
                "spec": {"hostPath": {"path": path}, "persistentVolumeReclaimPolicy": policy}});
            assert_eq!(should_delete(&volume, Path::new("/volumes")), expected, "{volume}");
        }
    }
}
