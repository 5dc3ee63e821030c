//! Stops the API server until the fault is healed. The caller may also name pods to kill just before the outage. The
//! scheduler is then stopped first, so that the pods' replacements cannot start, and the cluster has work to catch up
//! on afterwards.
//!
//! The fault is proven when new connections to the API server are refused. If the API server is behind a proxy, the
//! connections may fail in another way, and the provider must then confirm that no API server runs. The fault is healed
//! when the API server reports ready, nodes renew their leases, and watches are up to date.

use crate::disturbance::Disturbance;
use crate::fault::{Fault, FaultContext};
use crate::outage::heartbeats;
use crate::replace::{KillPods, PodId};
use async_trait::async_trait;
use gauntlet_cluster::access::Readiness;
use gauntlet_cluster::nodes::Heartbeat;
use gauntlet_cluster::poll::poll_until;
use gauntlet_cluster::{Access, Cluster};
use gauntlet_findings::{Error, findings};
use gauntlet_model::Capability;
use gauntlet_recording::Proof;
use gauntlet_recording::interval::Impact;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::Duration;

findings! {
    ApiRefuses { message: String } = "api-refuses" => format!("the API server refuses a new connection: {message}");
    ApiBack = "api-back" => "the API server is ready, nodes renew their leases, and watches are current";
}

/// How long the API server may take to stop, since it first finishes the requests in flight.
const STOPS_WITHIN: Duration = Duration::from_secs(30);

/// How long the cluster may take to recover. Nodes renew their leases every 10 s, and watches back off after a long
/// interruption.
const BACK_WITHIN: Duration = Duration::from_secs(120);

/// Stops the API server until healed.
pub struct ApiOutage {
    /// Pods to delete just before the outage.
    pods: Vec<PodId>,
    /// The nodes' last heartbeats before the outage.
    heartbeats: Vec<Heartbeat>,
}

impl ApiOutage {
    pub const NEEDS: Capability = Capability::StopApi;

    /// `pods` are deleted just before the outage; the list may be empty.
    pub fn new(pods: Vec<PodId>) -> Self {
        Self { pods, heartbeats: vec![] }
    }

    async fn is_back(&self, fault_context: &FaultContext) -> Result<(), String> {
        match probe_readiness(fault_context).await? {
            Readiness::Ready => {}
            Readiness::Unready(why) | Readiness::Refused(why) | Readiness::Unreachable(why) => return Err(why),
        }
        let now = heartbeats(fault_context, fault_context.cluster.workers()).await.map_err(|error| error.message)?;
        let mut heartbeats_by_node = fault_context.cluster.workers().iter().zip(self.heartbeats.iter().zip(&now));
        if let Some((node, _)) = heartbeats_by_node.find(|(_, (before, now))| before.renewed == now.renewed) {
            return Err(format!("{node} has not renewed its lease since the outage"));
        }
        fault_context.view.check_current(fault_context.cluster.access()).await
    }
}

/// Probes the API server's readiness over a new connection.
async fn probe_readiness(fault_context: &FaultContext) -> Result<Readiness, String> {
    let access = Access::from_kubeconfig(&fault_context.cluster.access().kubeconfig).await;
    Ok(access.map_err(|error| error.message)?.readiness().await)
}

/// Returns the connection's error message if the `answer` proves that the API server is down, and `Err` otherwise. A
/// refused connection is such a proof. A timeout or a reset can also happen while the server runs, so it counts only if
/// the provider confirms that no API server runs (`is_seen_stopped`).
fn refusal(answer: Readiness, is_seen_stopped: bool) -> Result<String, String> {
    match answer {
        Readiness::Refused(why) => Ok(why),
        Readiness::Unreachable(why) if is_seen_stopped => Ok(format!("it runs on no node; {why}")),
        Readiness::Unreachable(why) => Err(format!("the connection was not refused, but failed: {why}")),
        Readiness::Unready(why) => Err(format!("it answers that it is not ready: {why}")),
        Readiness::Ready => Err("it answers and is ready".to_owned()),
    }
}

#[async_trait]
impl Fault for ApiOutage {
    fn disturbance(&self) -> Arc<dyn Disturbance> {
        Arc::new(ApiServerStopped { pods: self.pods.iter().map(|pod| pod.name.clone()).collect() })
    }

    async fn act(&mut self, fault_context: &FaultContext) -> Result<(), Error> {
        let lifecycle = fault_context.cluster.api_lifecycle()?;
        if !self.pods.is_empty() {
            lifecycle.stop_scheduler().await?;
            let mut kill_pods = KillPods::new(self.pods.clone());
            kill_pods.act(fault_context).await?;
            kill_pods.gone(fault_context).await.map_err(|late| Error::harness(late.to_string()))?;
        }
        self.heartbeats = heartbeats(fault_context, fault_context.cluster.workers()).await?;
        lifecycle.stop_api().await
    }

    async fn took_effect(&self, fault_context: &FaultContext) -> Proof {
        let is_seen_stopped = async || fault_context.cluster.api_lifecycle()?.is_seen_stopped().await;
        let probe = async || {
            let is_seen_stopped = is_seen_stopped().await.map_err(|error| error.message)?;
            refusal(probe_readiness(fault_context).await?, is_seen_stopped)
        };
        let what = "the API server to refuse connections";
        match poll_until(fault_context.progress.as_ref(), what, STOPS_WITHIN, probe).await {
            Ok(message) => Proof::Shown(ApiRefuses { message }.into()),
            Err(late) => Proof::Missing(late.into()),
        }
    }

    async fn is_healed(&self, fault_context: &FaultContext) -> Proof {
        let probe = async || self.is_back(fault_context).await;
        let what = "the API server to be ready, nodes to renew their leases and watches to resume";
        let back = poll_until(fault_context.progress.as_ref(), what, BACK_WITHIN, probe).await;
        // Discard the retry statistics: failures during the outage were expected.
        let _ = fault_context.cluster.access().retry_stats.take_summary();
        match back {
            Ok(()) => Proof::Shown(ApiBack.into()),
            Err(late) => Proof::Missing(late.into()),
        }
    }
}

/// The API server is stopped. `pods` were killed just before, which needs no healing.
#[derive(Debug, Serialize, Deserialize)]
pub struct ApiServerStopped {
    pub pods: Vec<String>,
}

#[async_trait]
impl Disturbance for ApiServerStopped {
    fn name() -> &'static str {
        "api-outage"
    }

    fn impact(&self, pod: &Pod) -> Option<Impact> {
        self.may_end(pod).then_some(Impact::Killed)
    }

    fn description(&self) -> String {
        if self.pods.is_empty() {
            return "stop the API server".to_owned();
        }
        format!("kill {} and stop the API server", self.pods.join(", "))
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        cluster.api_lifecycle()?.start_api().await
    }

    fn stops_control_plane(&self) -> bool {
        true
    }

    fn may_end(&self, pod: &Pod) -> bool {
        self.pods.contains(&pod.name_any())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failed_connection_proves_an_api_outage_only_if_it_is_refused_or_no_api_server_runs() {
        for (answer, alone, if_seen_stopped) in [
            (Readiness::Refused("Connection refused (os error 111)".into()), true, true),
            (Readiness::Unreachable("Connection reset by peer (os error 104)".into()), false, true),
            (Readiness::Unreachable("no answer within 10 s".into()), false, true),
            (Readiness::Unready("etcd failed".into()), false, false),
            (Readiness::Ready, false, false),
        ] {
            let is_proven = [false, true].map(|is_seen_stopped| refusal(answer.clone(), is_seen_stopped).is_ok());
            assert_eq!(is_proven, [alone, if_seen_stopped], "{answer:?}");
        }
    }
}
