//! Injects a fault into a container again and again, so that the fault also hits new processes and restarted
//! containers.

use crate::disturbance::FaultContext;
use crate::pods::{ContainerId, PodId};
use gauntlet_cluster::Cluster;
use serde::{Deserialize, Serialize};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::task::JoinSet;

/// The pause between two injections.
pub(crate) const PAUSE: Duration = Duration::from_millis(250);

/// The target container of a fault that is injected repeatedly until it is healed.
#[derive(Debug, Serialize, Deserialize)]
pub struct Followed {
    #[serde(flatten)]
    pub id: ContainerId,
    /// Whether the repeated injections have been stopped. They also stop when the process that makes them dies.
    #[serde(skip)]
    is_over: Arc<Mutex<bool>>,
    #[serde(skip)]
    task: OnceLock<JoinSet<()>>,
}

impl Followed {
    pub fn new(id: ContainerId) -> Self {
        Self { id, is_over: Arc::default(), task: OnceLock::new() }
    }

    /// Starts a task that calls `inject` at intervals. The task ends when `inject` returns `false`, the pod is gone,
    /// [`Self::end`] is called, or this value is dropped.
    pub(crate) fn repeat<F: Future<Output = bool> + Send>(
        &self,
        ctx: &FaultContext,
        pod: PodId,
        inject: impl Fn(Arc<dyn Cluster>) -> F + Send + 'static,
    ) {
        let FaultContext { cluster, view, .. } = ctx.clone();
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
        self.task.get_or_init(|| task);
    }

    /// Stops the repeated injections, and waits for the one in progress to finish.
    pub(crate) async fn end(&self) {
        *self.is_over.lock().await = true;
    }
}
