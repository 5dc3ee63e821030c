//! Reads and changes the replica counts and PVCs of StatefulSets.

use crate::access::{Access, WithApiContext, unless_missing};
use gauntlet_findings::Error;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use kube::ResourceExt;
use kube::api::{Api, DeleteParams, Patch, PatchParams};
use serde_json::json;

/// Returns the desired number of replicas of a StatefulSet.
pub async fn replicas(access: &Access, namespace: &str, stateful_set: &str) -> Result<i32, Error> {
    let api: Api<StatefulSet> = Api::namespaced(access.client.clone(), namespace);
    let found = api.get(stateful_set).await;
    let found = found.with_api_context(|| format!("cannot get StatefulSet {stateful_set}"))?;
    Ok(found.spec.and_then(|spec| spec.replicas).unwrap_or(1))
}

/// # Errors
/// The API request failed.
pub async fn scale(access: &Access, namespace: &str, stateful_set: &str, replicas: i32) -> Result<(), Error> {
    let api: Api<StatefulSet> = Api::namespaced(access.client.clone(), namespace);
    let patch = Patch::Merge(json!({"spec": {"replicas": replicas}}));
    api.patch_scale(stateful_set, &PatchParams::default(), &patch)
        .await
        .map(drop)
        .with_api_context(|| format!("cannot scale {stateful_set} to {replicas}"))
}

/// Names of the PVCs that a pod mounts.
pub fn pvcs_of(pod: &Pod) -> Vec<String> {
    let volumes = pod.spec.iter().flat_map(|spec| spec.volumes.iter().flatten());
    volumes.filter_map(|volume| Some(volume.persistent_volume_claim.as_ref()?.claim_name.clone())).collect()
}

/// The uid and phase of a PVC; `None` if it does not exist.
pub async fn pvc(access: &Access, namespace: &str, name: &str) -> Result<Option<(String, String)>, Error> {
    let api: Api<PersistentVolumeClaim> = Api::namespaced(access.client.clone(), namespace);
    let found = api.get_opt(name).await;
    let found = found.with_api_context(|| format!("cannot get PVC {name}"))?;
    Ok(found.map(|pvc| {
        let phase = pvc.status.as_ref().and_then(|status| status.phase.clone()).unwrap_or_default();
        (pvc.uid().unwrap_or_default(), phase)
    }))
}

/// # Errors
/// The API request failed. A missing PVC counts as deleted.
pub async fn delete_pvc(access: &Access, namespace: &str, name: &str) -> Result<(), Error> {
    let api: Api<PersistentVolumeClaim> = Api::namespaced(access.client.clone(), namespace);
    unless_missing(api.delete(name, &DeleteParams::default()).await)
        .with_api_context(|| format!("cannot delete PVC {name}"))
}
