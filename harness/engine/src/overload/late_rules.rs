//! Watches for late updates of the cluster's Service rules, which route requests from a Service to its pods.

use super::EVERY;
use gauntlet_cluster::Cluster;
use gauntlet_histories::checkers::TimeWindow;
use std::sync::Arc;
use tokio::sync::watch;
use tokio_util::task::AbortOnDropHandle;

/// Polls the cluster for late updates of Service rules until dropped.
pub(crate) struct LateRules {
    updates: watch::Receiver<Vec<TimeWindow>>,
    _asking: AbortOnDropHandle<()>,
}

impl LateRules {
    pub fn watch(cluster: Arc<dyn Cluster>) -> Self {
        let (sender, updates) = watch::channel(vec![]);
        let ask = async move {
            loop {
                let late = cluster.late_service_rules().await;
                // Keep the previous list if the new one is empty, because that may mean that the cluster did not
                // answer.
                if !late.is_empty() {
                    sender.send_replace(late);
                }
                tokio::time::sleep(EVERY).await;
            }
        };
        Self { updates, _asking: AbortOnDropHandle::new(tokio::spawn(ask)) }
    }

    /// The times in which the rules were out of date.
    pub fn updates(&self) -> Vec<TimeWindow> {
        self.updates.borrow().clone()
    }
}
