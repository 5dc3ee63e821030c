//! The PVCs of a pod.

use serde_json::Value;

use crate::object::{self, list_at, str_at};

/// Returns the names of the PVCs that a pod uses, including those of its generic ephemeral volumes.
pub fn pvc_names(pod: &Value) -> Vec<String> {
    list_at(pod, "/spec/volumes").iter().filter_map(|volume| pvc_name(pod, volume)).collect()
}

/// The PVC behind one of a pod's volumes; `None` for volumes without one.
pub fn pvc_name(pod: &Value, volume: &Value) -> Option<String> {
    if is_ephemeral(volume) {
        return Some(format!("{}-{}", object::name(pod), str_at(volume, "/name")));
    }
    Some(volume.pointer("/persistentVolumeClaim/claimName")?.as_str()?.to_owned())
}

/// Whether a pod's volume is a generic ephemeral volume, whose PVC is created for the pod and deleted with it.
fn is_ephemeral(volume: &Value) -> bool {
    volume.get("ephemeral").is_some_and(Value::is_object)
}

/// Checks that a pod may use `pvc`, which was found by name for one of the pod's volumes.
///
/// # Errors
/// The volume is ephemeral, and the pod does not own the PVC. The PVC may belong to an earlier pod with the same name.
pub fn check_owner(pod: &Value, volume: &Value, pvc: &Value) -> Result<(), String> {
    if !is_ephemeral(volume) || object::is_controlled_by(pvc, pod) {
        return Ok(());
    }
    let namespace = object::namespace(pod);
    let pvc = object::name(pvc);
    let pod = object::name(pod);
    Err(format!("PVC {namespace}/{pvc} was not created for pod {namespace}/{pod} (pod is not owner)"))
}
