//! `api-outage` and `api-outage-after-kill`: stop the API server until healed. Before pods are killed, the scheduler
//! is stopped, so that their replacements cannot start, and the cluster has work to catch up on afterwards.
//!
//! The fault is proven when new connections to the API server are refused. If the API server is behind a proxy, the
//! connections may fail in another way, and the provider must then confirm that no API server runs. The fault is healed
//! when the API server reports ready, nodes renew their leases, and watches are up to date.

use crate::Disturbance;
use crate::disturbance::{FaultContext, Proven};
use crate::kind::{Hits, Injection, Kind, Properties, Site, targets_in};
use crate::kinds::kill::KillPods;
use crate::kinds::node_outage::heartbeats;
use crate::pods::PodId;
use crate::target::Targets;
use async_trait::async_trait;
use gauntlet_checks::experiment::recording::Effect;
use gauntlet_cluster::access::Readiness;
use gauntlet_cluster::nodes::Heartbeat;
use gauntlet_cluster::poll::{NotYet, Pace};
use gauntlet_cluster::{Access, Cluster, not_yet};
use gauntlet_findings::{Error, findings};
use gauntlet_model::{Capability, Situation};
use gauntlet_recording::interval::Impact;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::sync::OnceLock;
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

const API_AWAY: Situation =
    Situation::unplanned("api-away", "while the API server is down", "after the API server was down");

pub struct ApiOutage;

#[async_trait]
impl Kind for ApiOutage {
    fn properties(&self) -> Properties {
        Properties::new(Hits::Other).has(Effect::ApiDown).needs(Capability::StopApi).during(API_AWAY)
    }

    async fn prepare(&self, _: Site<'_>) -> Result<Injection, Error> {
        Ok(Injection::of([StopApi::new(vec![])]))
    }
}

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct ApiOutageAfterKill(pub Targets);

#[async_trait]
impl Kind for ApiOutageAfterKill {
    targets_in!(0);

    fn properties(&self) -> Properties {
        Properties { hits: Hits::Pods, ..ApiOutage.properties() }
    }

    async fn prepare(&self, site: Site<'_>) -> Result<Injection, Error> {
        Ok(Injection::of([StopApi::new(site.pods())]))
    }
}

/// Stops the API server until healed.
#[derive(Debug, Serialize, Deserialize)]
pub struct StopApi {
    /// The pods that are killed just before the outage, which needs no healing.
    #[serde(flatten)]
    kill: KillPods,
    /// The nodes' last heartbeats before the outage.
    #[serde(skip)]
    heartbeats: OnceLock<Vec<Heartbeat>>,
}

impl StopApi {
    /// `pods` are deleted just before the outage; the list may be empty.
    pub fn new(pods: Vec<PodId>) -> Self {
        Self { kill: KillPods::new(pods), heartbeats: OnceLock::new() }
    }

    async fn is_back(&self, ctx: &FaultContext) -> Result<(), NotYet> {
        match probe_readiness(ctx).await? {
            Readiness::Ready => {}
            Readiness::Unready(why) | Readiness::Refused(why) | Readiness::Unreachable(why) => return Err(NotYet(why)),
        }
        let now = heartbeats(ctx, ctx.cluster.workers()).await?;
        let mut heartbeats_by_node =
            ctx.cluster.workers().iter().zip(self.heartbeats.get().into_iter().flatten().zip(&now));
        if let Some((node, _)) = heartbeats_by_node.find(|(_, (before, now))| before.renewed == now.renewed) {
            return Err(not_yet!("{node} has not renewed its lease since the outage"));
        }
        ctx.view.check_current(ctx.cluster.access()).await.map_err(NotYet)
    }
}

/// Probes the API server's readiness over a new connection.
async fn probe_readiness(ctx: &FaultContext) -> Result<Readiness, NotYet> {
    let access = Access::from_kubeconfig(&ctx.cluster.access().kubeconfig).await;
    Ok(access?.readiness().await)
}

/// Returns the connection's error message if the `answer` proves that the API server is down, and `Err` otherwise. A
/// refused connection is such a proof. A timeout or a reset can also happen while the server runs, so it counts only if
/// the provider confirms that no API server runs (`is_seen_stopped`).
fn refusal(answer: Readiness, is_seen_stopped: bool) -> Result<String, NotYet> {
    match answer {
        Readiness::Refused(why) => Ok(why),
        Readiness::Unreachable(why) if is_seen_stopped => Ok(format!("it runs on no node; {why}")),
        Readiness::Unreachable(why) => Err(not_yet!("the connection was not refused, but failed: {why}")),
        Readiness::Unready(why) => Err(not_yet!("it answers that it is not ready: {why}")),
        Readiness::Ready => Err(not_yet!("it answers and is ready")),
    }
}

#[async_trait]
impl Disturbance for StopApi {
    fn description(&self) -> String {
        if self.kill.pods.is_empty() {
            return "stop the API server".to_owned();
        }
        format!("kill {} and stop the API server", self.kill.pods.join(", "))
    }

    async fn inject(&self, ctx: &FaultContext) -> Result<(), Error> {
        let lifecycle = ctx.cluster.api_lifecycle()?;
        if !self.kill.pods.is_empty() {
            lifecycle.stop_scheduler().await?;
            self.kill.inject(ctx).await?;
            self.kill.gone(ctx).await.map_err(|late| Error::harness(late.to_string()))?;
        }
        let before = heartbeats(ctx, ctx.cluster.workers()).await?;
        self.heartbeats.get_or_init(|| before);
        lifecycle.stop_api().await
    }

    async fn took_effect(&self, ctx: &FaultContext) -> Proven {
        let is_seen_stopped = async || ctx.cluster.api_lifecycle()?.is_seen_stopped().await;
        let probe = async || {
            let is_seen_stopped = is_seen_stopped().await?;
            refusal(probe_readiness(ctx).await?, is_seen_stopped)
        };
        let what = "the API server to refuse connections";
        let message = ctx.poll(Pace::BackOff, what, STOPS_WITHIN, probe).await?;
        Ok(ApiRefuses { message }.into())
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        cluster.api_lifecycle()?.start_api().await
    }

    async fn is_healed(&self, ctx: &FaultContext) -> Proven {
        let probe = async || self.is_back(ctx).await;
        let what = "the API server to be ready, nodes to renew their leases and watches to resume";
        let back = ctx.poll(Pace::BackOff, what, BACK_WITHIN, probe).await;
        // Discard the retry statistics: failures during the outage were expected.
        let _ = ctx.cluster.access().retry_stats.take_summary();
        back?;
        Ok(ApiBack.into())
    }

    fn impact(&self, pod: &Pod) -> Option<Impact> {
        self.may_end(pod).then_some(Impact::Killed)
    }

    fn stops_control_plane(&self) -> bool {
        true
    }

    fn may_end(&self, pod: &Pod) -> bool {
        self.kill.pods.contains(&pod.name_any())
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
