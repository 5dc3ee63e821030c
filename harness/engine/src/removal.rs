//! Deletes objects or their pods, and waits until they are gone. Used for hooks, and for outdated objects on a reused
//! cluster.

use crate::startup::Start;
use gauntlet_cluster::apply::{api_among, name_of};
use gauntlet_cluster::poll::{Pace, poll_with};
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{Access, Progress, not_yet};
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use kube::api::{Api, DeleteParams, Preconditions};
use serde_json::Value;
use std::sync::Arc;
use std::time::Duration;

/// Longer than the usual grace periods of pods.
const GONE_WITHIN: Duration = Duration::from_secs(300);

const PACE: Pace = Pace::Every(Duration::from_millis(200));

/// A reference to the object as a workload. Does not check that the object's kind is a workload kind.
pub fn workload(object: &Value) -> WorkloadRef {
    let text = |pointer| object.pointer(pointer).and_then(Value::as_str).unwrap_or("default");
    WorkloadRef::new(text("/kind"), text("/metadata/namespace"), text("/metadata/name"))
}

/// Deletes objects, and waits until they and their pods are gone.
pub async fn delete(start: Start<'_>, objects: &[Value], progress: &dyn Progress) -> Result<(), Error> {
    let access = start.cluster.access();
    let kinds = access.kinds().await.with_context(|| "cannot discover the API's kinds")?;
    let found = Vec::from_iter(objects.iter().filter_map(|object| Some((object, api_among(access, &kinds, object)?))));
    for (object, api) in &found {
        let deleted = api.delete(&workload(object).name, &DeleteParams::foreground()).await;
        unless_gone(deleted).with_context(|| format!("cannot delete {}", name_of(object)))?;
    }
    let look = || async {
        let snapshot = start.view.snapshot();
        delete_pods(access, &pods(objects, &snapshot)).await?;
        for (object, api) in &found {
            let workload = workload(object);
            let live = api.get_opt(&workload.name).await.with_context(|| format!("cannot get {}", name_of(object)))?;
            // The steady state is read from the watch cache, which must not still show the old Job as complete.
            if live.is_some() || (workload.kind == "Job" && workload.exists(&snapshot)) {
                return Err(Error::harness(format!("{} still exists", name_of(object))));
            }
        }
        Ok(())
    };
    let gone = poll_with(PACE, progress, "the end of old objects", GONE_WITHIN, look).await;
    gone.map_err(|late| Error::harness(late.to_string()))?;
    restart(start, objects, progress).await
}

/// Deletes the pods that these workloads have now, and waits until they are gone.
pub async fn restart(start: Start<'_>, workloads: &[Value], progress: &dyn Progress) -> Result<(), Error> {
    let old = pods(workloads, &start.view.snapshot());
    delete_pods(start.cluster.access(), &old).await?;
    let are_gone = |snapshot: &Snapshot| {
        let left = snapshot.pods.iter().find(|pod| old.iter().any(|old| old.metadata.uid == pod.metadata.uid));
        left.map_or(Ok(()), |pod| Err(not_yet!("{} still exists", pod.name_any())))
    };
    start.view.until("the end of old pods", GONE_WITHIN, progress, are_gone).await
}

fn pods(workloads: &[Value], snapshot: &Snapshot) -> Vec<Arc<Pod>> {
    workloads.iter().flat_map(|object| Vec::from_iter(workload(object).pods(snapshot).cloned())).collect()
}

/// Deletes pods quickly. No client is using them, so only pods with PVCs get their full grace period.
async fn delete_pods(access: &Access, pods: &[Arc<Pod>]) -> Result<(), Error> {
    for pod in pods {
        let volumes = pod.spec.as_ref().and_then(|spec| spec.volumes.as_deref()).unwrap_or_default();
        let parameters = DeleteParams {
            grace_period_seconds: volumes.iter().all(|volume| volume.persistent_volume_claim.is_none()).then_some(1),
            preconditions: Some(Preconditions { uid: pod.uid(), resource_version: None }),
            ..DeleteParams::default()
        };
        let api: Api<Pod> = Api::namespaced(access.client.clone(), &pod.namespace().unwrap_or_default());
        let name = pod.name_any();
        unless_gone(api.delete(&name, &parameters).await).with_context(|| format!("cannot delete pod {name}"))?;
    }
    Ok(())
}

/// Ignores the error of a deletion if the object no longer exists (404), or was replaced by another of its name (409).
pub fn unless_gone<T>(deleted: Result<T, kube::Error>) -> Result<(), kube::Error> {
    match deleted {
        Err(kube::Error::Api(status)) if [404, 409].contains(&status.code) => Ok(()),
        other => other.map(drop),
    }
}
