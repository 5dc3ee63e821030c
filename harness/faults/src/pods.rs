//! The pods and containers that faults hit, and how they are found again.

use crate::disturbance::FaultContext;
use gauntlet_cluster::exec::ContainerRef;
use gauntlet_cluster::ready::{is_running, statuses};
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{Cluster, node_loss, not_yet, volumes};
use gauntlet_findings::error::WithContext;
use gauntlet_findings::{Error, findings};
use k8s_openapi::api::core::v1::{ContainerStatus, Pod};
use kube::ResourceExt;
use kube::api::Api;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::Duration;

findings! {
    pub PodDeleted { pod: String } = "pod-deleted" => format!("{pod} has been deleted since the fault hit it");
    /// A name of schema 5, which may only go with a new schema.
    pub PodsGone { gone: usize, of: usize } = "pods-gone" => format!("{gone} of {of} pods are gone");
    pub GoneBefore = "pods-gone-before" => "the pods were gone before the fault";
}

/// How long the cluster may take to act on a request.
pub(crate) const SHOWS_WITHIN: Duration = Duration::from_secs(30);

/// Identifies a pod, including its uid, so that a replacement with the same name does not match.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct PodId {
    pub namespace: String,
    pub name: String,
    pub uid: String,
}

impl PodId {
    pub fn from_pod(pod: &Pod) -> Self {
        let namespace = pod.namespace().unwrap_or_default();
        Self { namespace, name: pod.name_any(), uid: pod.uid().unwrap_or_default() }
    }

    /// The pod, unless it is gone.
    pub(crate) fn find<'a>(&self, snapshot: &'a Snapshot) -> Option<&'a Arc<Pod>> {
        snapshot.pod(&self.namespace, &self.name).filter(|pod| pod.metadata.uid.as_ref() == Some(&self.uid))
    }

    /// Whether the pod is neither terminating nor gone.
    pub(crate) fn stays(&self, snapshot: &Snapshot) -> bool {
        self.find(snapshot).is_some_and(|pod| pod.metadata.deletion_timestamp.is_none())
    }

    /// Deletes the pod. If `grace_period_seconds` is `None`, the pod's own grace period applies. Returns whether the
    /// pod still existed.
    pub(crate) async fn delete(&self, cluster: &dyn Cluster, grace_period_seconds: Option<u32>) -> Result<bool, Error> {
        let Self { namespace, name, uid } = self;
        node_loss::delete_pod(cluster.access(), (namespace, name), Some(uid.clone()), grace_period_seconds).await
    }
}

/// The pod that has this name now. Read from the API, since the watch cache lags.
pub(crate) async fn live_pod(cluster: &dyn Cluster, namespace: &str, name: &str) -> Result<Option<Pod>, Error> {
    let api: Api<Pod> = Api::namespaced(cluster.access().client.clone(), namespace);
    api.get_opt(name).await.with_context(|| format!("cannot get pod {namespace}/{name}"))
}

/// One container of a pod, by their names.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ContainerId {
    pub namespace: String,
    pub pod: String,
    pub container: String,
}

impl ContainerId {
    pub fn new(namespace: impl Into<String>, pod: impl Into<String>, container: impl Into<String>) -> Self {
        Self { namespace: namespace.into(), pod: pod.into(), container: container.into() }
    }

    pub(crate) fn place(&self) -> ContainerRef<'_> {
        ContainerRef { namespace: &self.namespace, pod: &self.pod, container: &self.container }
    }

    pub(crate) fn is_in(&self, pod: &Pod) -> bool {
        pod.namespace().as_ref() == Some(&self.namespace) && pod.name_any() == self.pod
    }

    pub(crate) fn status(&self, snapshot: &Snapshot) -> Option<ContainerStatus> {
        status_of(snapshot.pod(&self.namespace, &self.pod)?, &self.container).cloned()
    }

    /// How long the container may take to start, including the restart back-off that earlier faults may have caused.
    pub(crate) fn starts_within(&self, snapshot: &Snapshot) -> Duration {
        SHOWS_WITHIN + back_off(self.status(snapshot).map_or(0, |status| status.restart_count))
    }

    /// Waits until the container runs, since an earlier fault may have killed it. Returns its pod and its status, or
    /// `None` if it does not start.
    pub(crate) async fn started(&self, ctx: &FaultContext) -> Option<(PodId, ContainerStatus)> {
        let Self { namespace, pod, container } = self;
        ctx.view.complete().await;
        let runs = |snapshot: &Snapshot| {
            let pod = snapshot.pod(namespace, pod).ok_or(not_yet!("there is no such pod"))?;
            let status = self.status(snapshot).filter(is_running).ok_or(not_yet!("it does not run"))?;
            Ok((PodId::from_pod(pod), status))
        };
        let within = self.starts_within(&ctx.view.snapshot());
        ctx.watch(&format!("{namespace}/{pod} {container} to run"), within, runs).await.ok()
    }
}

/// The status of a container, an init container or a sidecar.
pub fn status_of<'a>(pod: &'a Pod, container: &str) -> Option<&'a ContainerStatus> {
    statuses(pod).find(|status| status.name == container)
}

/// The longest time for which a kubelet delays the next start of a container with this many restarts. The first restart
/// is immediate. The delay then starts at 10 s and doubles up to five minutes (Kubernetes documentation, Pod
/// Lifecycle).
fn back_off(restarts: i32) -> Duration {
    Duration::from_secs(match restarts {
        ..=0 => 0,
        1..=5 => 5 << restarts,
        _ => 300,
    })
}

/// The names of these pods.
pub(crate) fn names(pods: &[PodId]) -> Vec<String> {
    pods.iter().map(|pod| pod.name.clone()).collect()
}

/// Returns the PVCs that the StatefulSet created for this pod from its `volumeClaimTemplates`. The pod's other PVCs are
/// left out, because nothing would recreate them, and they may hold backups.
pub(crate) fn own_pvcs(pod: &Pod) -> Vec<String> {
    let suffix = format!("-{}", pod.name_any());
    volumes::pvcs_of(pod).into_iter().filter(|pvc| pvc.ends_with(&suffix)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_container_that_was_killed_before_gets_longer_to_return() {
        assert_eq!([0, 1, 2, 5, 6, 100].map(|restarts| back_off(restarts).as_secs()), [0, 10, 20, 160, 300, 300]);
    }
}
