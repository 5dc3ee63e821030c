//! Persistent volume claims: which volume a pod gets for one.

use embedded_apimachinery::Store;
use embedded_apimachinery::claims::{check_owner, claim_name, claim_names};
use embedded_apimachinery::object::{self, Object};
use embedded_apimachinery::resource::{PERSISTENT_VOLUME_CLAIMS, PERSISTENT_VOLUMES};
use serde_json::Value;

/// Whether a claim of the pod is still to be bound. Kubernetes' scheduler waits for that before it binds the pod, so
/// the kubelet reports no error for such a claim.
pub fn await_binding(store: &Store, pod: &Value) -> bool {
    claim_names(pod).iter().any(|name| {
        let claim = store.get(&PERSISTENT_VOLUME_CLAIMS, object::namespace(pod), name);
        claim.is_some_and(|claim| object::str_at(&claim, "/status/phase") != "Bound")
    })
}

/// The persistent volume behind one of a pod's volumes; `None` for volumes without a claim.
pub fn persistent_volume(store: &Store, pod: &Value, source: &Value) -> Option<Result<Object, String>> {
    claim_name(pod, source).map(|name| bound_volume(store, pod, source, &name))
}

fn bound_volume(store: &Store, pod: &Value, source: &Value, name: &str) -> Result<Object, String> {
    let claim = store
        .get(&PERSISTENT_VOLUME_CLAIMS, object::namespace(pod), name)
        .ok_or_else(|| format!("persistentvolumeclaim \"{name}\" not found"))?;
    check_owner(pod, source, &claim)?;
    let volume = object::str_at(&claim, "/spec/volumeName");
    if object::str_at(&claim, "/status/phase") != "Bound" || volume.is_empty() {
        return Err(format!("persistentvolumeclaim \"{name}\" is not bound"));
    }
    store.get(&PERSISTENT_VOLUMES, "", volume).ok_or_else(|| format!("persistentvolume \"{volume}\" not found"))
}
