//! Volumes that were provisioned for a run's claims and would outlive them, because their reclaim policy is `Retain`.
//!
//! They have no run label. Changing their policy to `Delete` makes their provisioner remove them with their data.

use crate::access::{Access, error_message};
use gauntlet_core::Error;
use gauntlet_core::error::WithContext;
use k8s_openapi::api::core::v1::{Namespace, PersistentVolume};
use kube::ResourceExt;
use kube::api::{Api, ListParams, Patch, PatchParams};
use kube::runtime::conditions::is_deleted;
use kube::runtime::wait::await_condition;
use serde_json::json;
use tokio::time::{Instant, timeout_at};

/// Provisioners set this annotation, and delete only volumes that have it.
const PROVISIONED_BY: &str = "pv.kubernetes.io/provisioned-by";

/// Changes the policy of the retained volumes of these namespaces, and returns them. A user who may not list volumes
/// gets none.
///
/// # Errors
/// An API request failed.
pub async fn release(access: &Access, namespaces: &[Namespace]) -> Result<Vec<PersistentVolume>, Error> {
    let api: Api<PersistentVolume> = Api::all(access.client.clone());
    let mut volumes = match api.list(&ListParams::default()).await {
        Ok(found) => found.items,
        Err(kube::Error::Api(status)) if status.code == 403 => vec![],
        Err(error) => return Err(error).with_context(|| "cannot list volumes"),
    };
    volumes.retain(|volume| namespaces.iter().any(|namespace| is_retained_for(volume, namespace)));
    for volume in &volumes {
        // With its UID, the patch does not apply to a replacement of the same name.
        let change = json!({"metadata": {"uid": volume.uid()}, "spec": {"persistentVolumeReclaimPolicy": "Delete"}});
        let changed = api.patch(&volume.name_any(), &PatchParams::default(), &Patch::Merge(change)).await;
        changed.map_err(|error| left(volume, &error_message(&error)))?;
    }
    Ok(volumes)
}

/// Waits until a released volume is gone.
///
/// # Errors
/// It still exists at the deadline, or cannot be watched.
pub async fn await_deleted(access: &Access, volume: &PersistentVolume, until: Instant) -> Result<(), Error> {
    let api: Api<PersistentVolume> = Api::all(access.client.clone());
    let (name, uid) = (volume.name_any(), volume.uid().unwrap_or_default());
    match timeout_at(until, await_condition(api, &name, is_deleted(&uid))).await {
        Ok(gone) => gone.map(drop).map_err(|error| left(volume, &error.to_string())),
        Err(_) => Err(left(volume, "its provisioner has not deleted it by the deadline")),
    }
}

fn left(volume: &PersistentVolume, why: &str) -> Error {
    let name = volume.name_any();
    Error::harness(format!("cannot remove the volume {name}, which was provisioned for this run: {why}"))
        .hint(format!("see its state with `kubectl describe persistentvolume {name}`"))
}

/// Whether a retained volume was provisioned for a claim in this namespace. An older volume has somebody's data: it was
/// kept from an earlier namespace of that name, or existed before a claim of the run was bound to it.
fn is_retained_for(volume: &PersistentVolume, namespace: &Namespace) -> bool {
    let Some(spec) = &volume.spec else { return false };
    let is_newer = namespace.creation_timestamp().is_some_and(|made| volume.creation_timestamp() >= Some(made));
    is_newer
        && volume.annotations().contains_key(PROVISIONED_BY)
        && spec.persistent_volume_reclaim_policy.as_deref() == Some("Retain")
        && spec.claim_ref.as_ref().is_some_and(|claim| claim.namespace == namespace.metadata.name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::from_value;

    #[test]
    fn only_volumes_that_were_provisioned_for_the_namespace_are_released() {
        let made = |second: u8| format!("2026-01-01T00:00:{second}Z");
        let namespace = from_value(json!({"metadata": {"name": "shop", "creationTimestamp": made(20)}})).unwrap();
        for (second, annotation, policy, of, expected) in [
            (21, PROVISIONED_BY, "Retain", "shop", true),
            (20, PROVISIONED_BY, "Retain", "shop", true),
            (19, PROVISIONED_BY, "Retain", "shop", false),
            (21, "other", "Retain", "shop", false),
            (21, PROVISIONED_BY, "Delete", "shop", false),
            (21, PROVISIONED_BY, "Retain", "bank", false),
        ] {
            let volume = json!({"metadata": {"creationTimestamp": made(second), "annotations": {annotation: "p"}},
                "spec": {"persistentVolumeReclaimPolicy": policy, "claimRef": {"namespace": of}}});
            assert_eq!(is_retained_for(&from_value(volume.clone()).unwrap(), &namespace), expected, "{volume}");
        }
    }
}
