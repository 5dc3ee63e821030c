//! Checks that a retained cluster still matches its record, and that the changes can be rolled out on it.

use super::changes::{Changes, Contents};
use super::record::Record;
use crate::release::Release;
use crate::removal::workload;
use gauntlet_cluster::apply::{self, api_among};
use gauntlet_cluster::provider::run_of;
use gauntlet_cluster::startup::unmet_conditions;
use gauntlet_cluster::view::View;
use gauntlet_cluster::{Access, Cluster};
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_manifests::digest::hash_objects;
use gauntlet_manifests::resolved_image::ResolvedImage;
use k8s_openapi::jiff::Timestamp;
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;

/// The annotations that change when a workload is restarted by Gauntlet or by `kubectl rollout restart`.
const RESTART_ANNOTATIONS: [&str; 4] = [
    "kube.kubernetes.io/restartedAt",
    "kubectl.kubernetes.io/restartedAt",
    "deployment.kubernetes.io/revision",
    "deprecated.daemonset.template.generation",
];

/// # Errors
/// The reason why a new cluster is needed.
pub async fn check(cluster: &dyn Cluster, record: &Record, release: &Release, changes: &Changes) -> Result<(), Error> {
    let access = cluster.access();
    let late = cluster.late_images().await?;
    if let Some((image, _)) = late.iter().find(|(_, resolved)| matches!(resolved, ResolvedImage::Real { .. })) {
        return Err(Error::harness(format!(
            "{image} has run, which no manifest names and which may have been rebuilt"
        )));
    }
    let live = live_digests(access, &record.contents).await?;
    if let Some(name) = record.live.keys().find(|name| live.get(*name) != record.live.get(*name)) {
        return Err(Error::harness(format!("{name} was changed on the retained cluster")));
    }
    let in_place: Vec<Value> =
        changes.applied.iter().filter(|object| !changes.deleted.contains(object)).cloned().collect();
    if let Some(refusal) = apply::refusals(access, run_of(cluster.id()), in_place).await?.first() {
        return Err(Error::harness(format!("{} cannot be updated: {}", refusal.object, refusal.message)));
    }
    let mut staying = release.workloads.to_vec();
    staying.retain(|kept| kept.is_serving() && changes.objects().all(|object| workload(object) != *kept));
    let view = View::watch(access);
    view.complete().await;
    // `Timestamp::MAX` accepts containers that have only just started. That is safe, because the run waits for the
    // steady state later.
    let unready = unmet_conditions(&staying, &view.snapshot(), Timestamp::MAX).pop();
    unready
        .map_or(Ok(()), |workload| Err(Error::harness(format!("the retained cluster has not recovered: {workload}"))))
}

/// The digests of the live objects, by name. Jobs are left out, since they may be deleted when they end.
pub async fn live_digests(access: &Access, contents: &Contents) -> Result<BTreeMap<String, String>, Error> {
    let kinds = access.kinds().await.with_context(|| "cannot discover the API's kinds")?;
    let mut digests = BTreeMap::new();
    for (name, entry) in &contents.objects {
        let object = &entry.reference;
        let Some(api) = api_among(access, &kinds, object).filter(|_| object["kind"] != "Job") else { continue };
        let live = api.get_opt(&workload(object).name).await.with_context(|| format!("cannot get {name}"))?;
        digests.insert(name.clone(), digest(json!(live)));
    }
    Ok(digests)
}

/// The digest of an object, without its status and without the metadata that the API server or a restart changes.
fn digest(mut object: Value) -> String {
    object["status"] = Value::Null;
    let labels = object["metadata"]["labels"].take();
    let annotations = ["/metadata", "/spec/template/metadata"].map(|path| take_annotations(&mut object, path));
    object["metadata"] = json!({"labels": labels, "annotations": annotations});
    hash_objects(&[object])
}

/// Removes the annotations from the metadata at `path`, and returns those that a restart does not change.
fn take_annotations(object: &mut Value, path: &str) -> Map<String, Value> {
    let metadata = object.pointer_mut(path).and_then(Value::as_object_mut);
    let Some(Value::Object(mut annotations)) = metadata.and_then(|metadata| metadata.remove("annotations")) else {
        return Map::new();
    };
    annotations.retain(|key, _| !RESTART_ANNOTATIONS.contains(&key.as_str()));
    annotations
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_edit_changes_the_digest_and_a_restart_does_not() {
        let deployed = json!({"metadata": {}, "spec": {"replicas": 2, "template": {"metadata": {}}}, "status": {}});
        for (pointer, value, is_same) in [
            ("/status", json!({"replicas": 1}), true),
            ("/metadata", json!({"generation": 2}), true),
            ("/spec/template/metadata", json!({"annotations": {"kube.kubernetes.io/restartedAt": "now"}}), true),
            ("/metadata", json!({"annotations": {"deployment.kubernetes.io/revision": "2"}}), true),
            ("/metadata", json!({"annotations": {"nginx.ingress.kubernetes.io/ssl-redirect": "false"}}), false),
            ("/spec/template/metadata", json!({"annotations": {"sidecar.istio.io/inject": "false"}}), false),
            ("/spec/replicas", json!(3), false),
            ("", Value::Null, false),
        ] {
            let mut live = deployed.clone();
            *live.pointer_mut(pointer).unwrap() = value;
            assert_eq!(digest(live) == digest(deployed.clone()), is_same, "{pointer}");
        }
    }
}
