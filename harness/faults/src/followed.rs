//! Injects a fault into a container again and again, so that the fault also hits new processes and restarted
//! containers.

use crate::crash::started;
use crate::fault::FaultContext;
use crate::replace::PodId;
use gauntlet_cluster::Cluster;
use gauntlet_cluster::exec::ContainerRef;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::task::JoinSet;

/// The pause between two injections.
pub(crate) const PAUSE: Duration = Duration::from_millis(250);

/// The target container of a fault that is injected repeatedly until it is healed.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Followed {
    namespace: String,
    pod: String,
    container: String,
    /// Whether the repeated injections have been stopped. Clones share this flag. It is not journalled, because the
    /// injections stop when the process that makes them dies.
    #[serde(skip)]
    is_over: Arc<Mutex<bool>>,
}

impl Followed {
    pub fn new(namespace: impl Into<String>, pod: impl Into<String>, container: impl Into<String>) -> Self {
        Self { namespace: namespace.into(), pod: pod.into(), container: container.into(), is_over: Arc::default() }
    }

    pub(crate) fn place(&self) -> ContainerRef<'_> {
        ContainerRef { namespace: &self.namespace, pod: &self.pod, container: &self.container }
    }

    pub(crate) fn is_in(&self, pod: &Pod) -> bool {
        pod.namespace().as_ref() == Some(&self.namespace) && pod.name_any() == self.pod
    }

    /// Waits until the container runs, and returns its pod.
    pub(crate) async fn started(&self, fault_context: &FaultContext) -> Option<PodId> {
        started(fault_context, &self.namespace, &self.pod, &self.container).await.map(|(pod, _)| pod)
    }

    /// Starts a task that calls `inject` at intervals. The task ends when `inject` returns `false`, the pod is gone,
    /// [`Self::end`] is called, or the returned set is dropped.
    pub(crate) fn repeat<F: Future<Output = bool> + Send>(
        &self,
        fault_context: &FaultContext,
        pod: PodId,
        inject: impl Fn(Arc<dyn Cluster>) -> F + Send + 'static,
    ) -> JoinSet<()> {
        let FaultContext { cluster, view, .. } = fault_context.clone();
        let is_over = self.is_over.clone();
        let mut task = JoinSet::new();
        task.spawn(async move {
            loop {
                tokio::time::sleep(PAUSE).await;
                let is_over = is_over.lock().await;
                if *is_over || pod.find(&view.snapshot()).is_none() || !inject(cluster.clone()).await {
                    return;
                }
            }
        });
        task
    }

    /// Stops the repeated injections, and waits for the one in progress to finish.
    pub(crate) async fn end(&self) {
        *self.is_over.lock().await = true;
    }
}
