//! Takes the API server away until healed. Right before, pods are deleted without notice. The scheduler is stopped by then, so that
//! their replacements cannot start before the API server is back: there is something to catch up with.
//!
//! The proof asks over connections of its own: the API server has to refuse them. It is back when it calls itself ready, nodes give
//! signs of life again, and watches show what it has.

use crate::disturbance::Disturbance;
use crate::fault::{Fault, FaultContext};
use crate::replace::{KillPods, PodId};
use async_trait::async_trait;
use futures::future::try_join_all;
use gauntlet_cluster::Access;
use gauntlet_cluster::access::Readiness;
use gauntlet_cluster::nodes::{self, Heartbeat};
use gauntlet_cluster::poll::poll_until;
use gauntlet_core::{Capability, Error, Observed, Proof};
use std::time::Duration;

/// An API server may finish what it has begun.
const AWAY_WITHIN: Duration = Duration::from_secs(30);

/// Nodes give a sign of life every 10 s, and watches that were interrupted for long pause between their tries.
const BACK_WITHIN: Duration = Duration::from_secs(120);

/// Stops the API server until healed.
pub struct ApiOutage {
    /// Deleted right before.
    pods: Vec<PodId>,
    /// The last signs of life of the nodes before.
    heartbeats: Vec<Heartbeat>,
}

impl ApiOutage {
    pub const NEEDS: Capability = Capability::StopApi;

    /// These pods are deleted right before; there may be none.
    pub fn new(pods: Vec<PodId>) -> Self {
        Self { pods, heartbeats: vec![] }
    }

    async fn is_back(&self, fault_context: &FaultContext) -> Result<(), String> {
        match ask(fault_context).await? {
            Readiness::Ready => {}
            Readiness::Unready(why) | Readiness::Refused(why) | Readiness::Unreachable(why) => return Err(why),
        }
        let now = heartbeats(fault_context).await.map_err(|error| error.message)?;
        let mut heard = fault_context.cluster.workers().iter().zip(self.heartbeats.iter().zip(&now));
        if let Some((node, _)) = heard.find(|(_, (before, now))| before.renewed == now.renewed) {
            return Err(format!("{node} has given no sign of life since"));
        }
        fault_context.view.check_current(fault_context.cluster.access()).await
    }
}

/// Over a connection that is made for it.
async fn ask(fault_context: &FaultContext) -> Result<Readiness, String> {
    let access = Access::from_kubeconfig(&fault_context.cluster.access().kubeconfig).await;
    Ok(access.map_err(|error| error.message)?.readiness().await)
}

/// What a refused connection said, or what happened instead: an API server that is slow or resets connections may still work.
fn refusal(answer: Readiness) -> Result<String, String> {
    match answer {
        Readiness::Refused(why) => Ok(why),
        Readiness::Unreachable(why) => Err(format!("the connection was not refused, but failed: {why}")),
        Readiness::Unready(why) => Err(format!("it answers that it is not ready: {why}")),
        Readiness::Ready => Err("it answers and is ready".to_owned()),
    }
}

async fn heartbeats(fault_context: &FaultContext) -> Result<Vec<Heartbeat>, Error> {
    let (cluster, access) = (&fault_context.cluster, fault_context.cluster.access());
    try_join_all(cluster.workers().iter().map(|node| nodes::heartbeat(access, node))).await
}

#[async_trait]
impl Fault for ApiOutage {
    fn disturbance(&self) -> Disturbance {
        Disturbance::ApiOutage { pods: self.pods.iter().map(|pod| pod.name.clone()).collect() }
    }

    async fn act(&mut self, fault_context: &FaultContext) -> Result<(), Error> {
        let lifecycle = fault_context.cluster.api_lifecycle()?;
        if !self.pods.is_empty() {
            lifecycle.stop_scheduler().await?;
            let mut loss = KillPods::new(self.pods.clone());
            loss.act(fault_context).await?;
            if let Proof::Missing(why) = loss.took_effect(fault_context).await {
                return Err(Error::harness(why));
            }
        }
        self.heartbeats = heartbeats(fault_context).await?;
        lifecycle.stop_api().await
    }

    async fn took_effect(&self, fault_context: &FaultContext) -> Proof {
        let look = async || refusal(ask(fault_context).await?);
        let what = "the API server to refuse connections";
        match poll_until(fault_context.progress.as_ref(), what, AWAY_WITHIN, look).await {
            Ok(message) => Proof::Shown(Observed::ApiRefuses { message }),
            Err(late) => Proof::Missing(late.to_string()),
        }
    }

    async fn is_healed(&self, fault_context: &FaultContext) -> Proof {
        let look = async || self.is_back(fault_context).await;
        let what = "the API server to be ready, nodes to be heard and watches to go on";
        let back = poll_until(fault_context.progress.as_ref(), what, BACK_WITHIN, look).await;
        // Requests that failed meanwhile were to fail.
        let _ = fault_context.cluster.access().retry_stats.take_summary();
        match back {
            Ok(()) => Proof::Shown(Observed::ApiBack),
            Err(late) => Proof::Missing(late.to_string()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_refused_connection_shows_that_the_api_server_is_away() {
        for (answer, is_away) in [
            (Readiness::Refused("Connection refused (os error 111)".into()), true),
            (Readiness::Unreachable("Connection reset by peer (os error 104)".into()), false),
            (Readiness::Unreachable("no answer within 10 s".into()), false),
            (Readiness::Unready("etcd failed".into()), false),
            (Readiness::Ready, false),
        ] {
            assert_eq!(refusal(answer.clone()).is_ok(), is_away, "{answer:?}");
        }
    }
}
