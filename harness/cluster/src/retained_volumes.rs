//! Removes the volumes that were provisioned for a run's PVCs and would outlive them, because their reclaim policy is
//! `Retain`.
//!
//! These volumes have no run label. Changing their policy to `Delete` makes their provisioner remove them with their
//! data.

use crate::access::{Access, error_message, run_of};
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use k8s_openapi::api::core::v1::{Namespace, PersistentVolume};
use kube::ResourceExt;
use kube::api::{Api, ListParams, Patch, PatchParams};
use kube::runtime::conditions::is_deleted;
use kube::runtime::wait::await_condition;
use serde_json::json;
use tokio::time::{Instant, timeout_at};

/// Sets the reclaim policy to `Delete` on the retained volumes of these namespaces. Returns each volume, or the error
/// that prevented the change. The result is empty if the user may not list volumes.
pub async fn stop_retaining(access: &Access, namespaces: &[Namespace]) -> Vec<Result<PersistentVolume, Error>> {
    let api: Api<PersistentVolume> = Api::all(access.client.clone());
    let mut volumes = match api.list(&ListParams::default()).await {
        Ok(found) => found.items,
        Err(kube::Error::Api(status)) if status.code == 403 => vec![],
        Err(error) => return vec![Err(error).with_context(|| "cannot list volumes")],
    };
    volumes.retain(|volume| namespaces.iter().any(|namespace| is_retained_for(volume, namespace)));
    let mut results = Vec::new();
    for volume in volumes {
        // The patch includes the UID, so that it cannot change a newer volume of the same name.
        let change = json!({"metadata": {"uid": volume.uid()}, "spec": {"persistentVolumeReclaimPolicy": "Delete"}});
        let changed = api.patch(&volume.name_any(), &PatchParams::default(), &Patch::Merge(change)).await;
        results.push(changed.map_err(|error| not_removed_error(&volume, &error_message(&error))));
    }
    results
}

/// Waits until a volume that is no longer retained is gone.
///
/// # Errors
/// It still exists at the deadline, or cannot be watched.
pub async fn await_deleted(access: &Access, volume: &PersistentVolume, until: Instant) -> Result<(), Error> {
    let api: Api<PersistentVolume> = Api::all(access.client.clone());
    let name = volume.name_any();
    let uid = volume.uid().unwrap_or_default();
    match timeout_at(until, await_condition(api, &name, is_deleted(&uid))).await {
        Ok(gone) => gone.map(drop).map_err(|error| not_removed_error(volume, &error.to_string())),
        Err(_) => Err(not_removed_error(volume, "its provisioner has not deleted it by the deadline")),
    }
}

fn not_removed_error(volume: &PersistentVolume, why: &str) -> Error {
    let name = volume.name_any();
    Error::harness(format!("cannot remove the volume {name}, which was provisioned for this run: {why}"))
        .hint(format!("see its state with `kubectl describe persistentvolume {name}`"))
}

/// Whether a volume was provisioned for the PVC with this UID. Provisioners name it `pvc-UID`. Any other volume that
/// the PVC is bound to existed before, and may have another user's data.
fn is_provisioned_for(volume: &str, pvc_uid: &str) -> bool {
    !pvc_uid.is_empty() && volume.contains(pvc_uid)
}

/// Whether the volume has the policy `Retain` and was provisioned for a PVC in this namespace. A volume that is older
/// than the namespace does not count, because it comes from an earlier namespace of the same name. A volume with a run
/// label does not count either, because it was created from manifests and not by a provisioner.
fn is_retained_for(volume: &PersistentVolume, namespace: &Namespace) -> bool {
    let Some((spec, pvc)) = volume.spec.as_ref().and_then(|spec| Some((spec, spec.claim_ref.as_ref()?))) else {
        return false;
    };
    namespace.creation_timestamp().is_some_and(|made| volume.creation_timestamp() >= Some(made))
        && run_of(volume).is_none()
        && spec.persistent_volume_reclaim_policy.as_deref() == Some("Retain")
        && pvc.namespace == namespace.metadata.name
        && is_provisioned_for(&volume.name_any(), pvc.uid.as_deref().unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::access::RUN_LABEL;
    use serde_json::from_value;

    #[test]
    fn only_volumes_that_were_provisioned_for_the_namespace_are_changed() {
        let made = |second: u8| format!("2026-01-01T00:00:{second}Z");
        let namespace = from_value(json!({"metadata": {"name": "shop", "creationTimestamp": made(20)}})).unwrap();
        for (pointer, value, expected) in [
            ("/metadata/creationTimestamp", json!(made(21)), true),
            ("/metadata/creationTimestamp", json!(made(20)), true),
            ("/metadata/creationTimestamp", json!(made(19)), false),
            ("/metadata/name", json!("pvc-9999"), false),
            ("/metadata/labels", json!({RUN_LABEL: "run"}), false),
            ("/spec/persistentVolumeReclaimPolicy", json!("Delete"), false),
            ("/spec/claimRef/namespace", json!("bank"), false),
            ("/spec/claimRef/uid", json!(null), false),
        ] {
            let mut volume = json!({"metadata": {"name": "pvc-1234", "creationTimestamp": made(30), "labels": {}},
                "spec": {"persistentVolumeReclaimPolicy": "Retain", "claimRef": {"namespace": "shop", "uid": "1234"}}});
            *volume.pointer_mut(pointer).unwrap() = value;
            assert_eq!(is_retained_for(&from_value(volume.clone()).unwrap(), &namespace), expected, "{volume}");
        }
    }
}
