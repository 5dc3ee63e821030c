//! Finds the persistent volume that is bound to a pod's PVC.

use embedded_apimachinery::Store;
use embedded_apimachinery::object::{self, Object};
use embedded_apimachinery::pvcs::{check_owner, pvc_name, pvc_names};
use embedded_apimachinery::resource::{PERSISTENT_VOLUME_CLAIMS, PERSISTENT_VOLUMES};
use serde_json::Value;

/// Whether a PVC of the pod is still to be bound. Kubernetes' scheduler waits for that before it binds the pod, so
/// the kubelet reports no error for such a PVC.
pub fn has_unbound_pvc(store: &Store, pod: &Value) -> bool {
    pvc_names(pod).iter().any(|name| {
        let pvc = store.get(&PERSISTENT_VOLUME_CLAIMS, object::namespace(pod), name);
        pvc.is_some_and(|pvc| object::str_at(&pvc, "/status/phase") != "Bound")
    })
}

/// The persistent volume behind one of a pod's volumes; `None` for volumes without a PVC.
pub fn persistent_volume(store: &Store, pod: &Value, source: &Value) -> Option<Result<Object, String>> {
    pvc_name(pod, source).map(|name| bound_volume(store, pod, source, &name))
}

fn bound_volume(store: &Store, pod: &Value, source: &Value, name: &str) -> Result<Object, String> {
    let pvc = store
        .get(&PERSISTENT_VOLUME_CLAIMS, object::namespace(pod), name)
        .ok_or_else(|| format!("persistentvolumeclaim \"{name}\" not found"))?;
    check_owner(pod, source, &pvc)?;
    let volume = object::str_at(&pvc, "/spec/volumeName");
    if object::str_at(&pvc, "/status/phase") != "Bound" || volume.is_empty() {
        return Err(format!("persistentvolumeclaim \"{name}\" is not bound"));
    }
    store.get(&PERSISTENT_VOLUMES, "", volume).ok_or_else(|| format!("persistentvolume \"{volume}\" not found"))
}
