//! `kill`: ends the processes of pods with SIGKILL, and deletes the pods. There is nothing to heal: controllers create
//! new pods, which is what scenarios check.

use crate::Disturbance;
use crate::disturbance::{FaultContext, Proven, recorded};
use crate::kind::{Hits, Injection, Kind, Properties, Site, targets_in};
use crate::pods::{GoneBefore, PodId, SHOWS_WITHIN, live_pod, names};
use crate::target::Targets;
use async_trait::async_trait;
use futures::future::join_all;
use gauntlet_checks::experiment::recording::Effect;
use gauntlet_cluster::poll::{NotYet, TimedOut};
use gauntlet_cluster::ready::{is_running, statuses};
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{Cluster, not_yet};
use gauntlet_findings::words::{is, plural};
use gauntlet_findings::{Error, findings};
use gauntlet_recording::interval::Impact;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::sync::OnceLock;
use std::time::Duration;

findings! {
    pub KilledAndGone { pods: usize, containers: usize } = "pods-killed" => {
        let killed = plural(*containers, "container");
        format!("SIGKILL ended {killed}, and {} {} gone", plural(*pods, "pod"), is(*pods as u64))
    };
    ForceDeleted { pods: Vec<String> } = "pods-force-deleted"
        => format!("without access to the node, {} got a forced deletion in place of SIGKILL", pods.join(", "));
}

/// The usual upper bound on the time until a deletion appears in the watch cache.
const SEEN_WITHIN: Duration = Duration::from_secs(2);
/// How long a node may take to kill a pod's containers.
const KILLS_WITHIN: Duration = Duration::from_secs(20);
/// How long killed containers stay down if their pod is never deleted, for example because Gauntlet dies first.
const DOWN_FOR: Duration = Duration::from_secs(60);

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct Kill(pub Targets);

#[async_trait]
impl Kind for Kill {
    targets_in!(0);

    fn properties(&self) -> Properties {
        Properties::new(Hits::Pods).has(Effect::Replaced).at_once()
    }

    async fn prepare(&self, site: Site<'_>) -> Result<Injection, Error> {
        Ok(Injection::of([KillPods::new(site.pods())]))
    }
}

/// Kills all containers of some pods at once (SIGKILL), and then deletes the pods without a grace period. Without
/// access to nodes, the pods are only deleted, so the kubelet may still send the stop signal.
#[derive(Debug, Serialize, Deserialize)]
pub struct KillPods {
    /// The names of the pods.
    pub(super) pods: Vec<String>,
    #[serde(skip)]
    victims: Vec<PodId>,
    /// The pods that still existed when the fault was injected, each with the number of its killed containers. The
    /// number is `None` if the pod was only deleted.
    #[serde(skip)]
    hit: OnceLock<Vec<(String, Option<usize>)>>,
}

impl KillPods {
    pub fn new(victims: Vec<PodId>) -> Self {
        Self { pods: names(&victims), victims, hit: OnceLock::new() }
    }

    /// Waits until the deleted pods are gone.
    pub(crate) async fn gone(&self, ctx: &FaultContext) -> Result<(), TimedOut<NotYet>> {
        let gone = |snapshot: &Snapshot| match self.victims.iter().find(|pod| pod.find(snapshot).is_some()) {
            Some(pod) => Err(not_yet!("{} is still there", pod.name)),
            None => Ok(()),
        };
        ctx.watch("the deleted pods to be gone", SHOWS_WITHIN, gone).await
    }

    /// The proof of how the pods ended. Call this only once they are gone.
    fn proof(&self) -> Proven {
        let hit = recorded(&self.hit)?;
        if hit.is_empty() && !self.pods.is_empty() {
            return Err(GoneBefore.into());
        }
        let only_deleted = hit.iter().filter(|(_, killed)| killed.is_none());
        Ok(match hit.iter().map(|(_, killed)| *killed).sum::<Option<usize>>() {
            Some(containers) => KilledAndGone { pods: hit.len(), containers }.into(),
            None => ForceDeleted { pods: only_deleted.map(|(pod, _)| pod.clone()).collect() }.into(),
        })
    }
}

#[async_trait]
impl Disturbance for KillPods {
    fn description(&self) -> String {
        format!("kill and delete {}", self.pods.join(", "))
    }

    async fn inject(&self, ctx: &FaultContext) -> Result<(), Error> {
        let cluster = ctx.cluster.as_ref();
        let ended = join_all(self.victims.iter().map(async |pod| {
            let killed = kill(pod, cluster).await?;
            let existed = pod.delete(cluster, Some(0)).await?;
            Ok::<_, Error>((existed || killed.is_some()).then(|| (pod.name.clone(), killed)))
        }));
        let hit: Vec<_> = ended.await.into_iter().collect::<Result<_, _>>()?;
        self.hit.get_or_init(|| hit.into_iter().flatten().collect());
        // Wait briefly for the watch cache, so that the next fault does not mistake these pods for running ones. The
        // proof checks later that they are really gone.
        let _ = tokio::time::timeout(SEEN_WITHIN, self.gone(ctx)).await;
        Ok(())
    }

    async fn took_effect(&self, ctx: &FaultContext) -> Proven {
        self.gone(ctx).await?;
        self.proof()
    }

    fn impact(&self, pod: &Pod) -> Option<Impact> {
        self.may_end(pod).then_some(Impact::Killed)
    }

    fn may_lose_logs(&self, pod: &Pod) -> bool {
        self.may_end(pod)
    }

    fn may_end(&self, pod: &Pod) -> bool {
        self.pods.contains(&pod.name_any())
    }
}

/// Kills the pod's containers and returns their number; `None` if it is gone, or the run has no access to nodes.
async fn kill(victim: &PodId, cluster: &dyn Cluster) -> Result<Option<usize>, Error> {
    let Ok(containers) = cluster.containers() else { return Ok(None) };
    let killing = containers.kill(&victim.namespace, &victim.name, &victim.uid, DOWN_FOR);
    let error = match tokio::time::timeout(KILLS_WITHIN, killing).await {
        Ok(Ok(killed)) => return Ok(Some(killed)),
        Ok(Err(error)) => error,
        Err(_) => Error::harness(format!("its node did not answer within {} s", KILLS_WITHIN.as_secs())),
    };
    match live_pod(cluster, &victim.namespace, &victim.name).await?.filter(|pod| PodId::from_pod(pod) == *victim) {
        None => Ok(None),
        Some(pod) if !statuses(&pod).any(is_running) => Ok(Some(0)),
        Some(_) => Err(error.doing(format!("cannot kill the containers of {}", victim.name))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_proof_of_a_kill_says_how_the_pods_ended() {
        for (killed, expected) in [
            (vec![Some(2), Some(1)], Ok(KilledAndGone { pods: 2, containers: 3 }.into())),
            (vec![Some(2), None], Ok(ForceDeleted { pods: vec!["b".into()] }.into())),
            (vec![], Err(GoneBefore.into())),
        ] {
            let hit: Vec<_> = ["a", "b"].map(String::from).into_iter().zip(killed).collect();
            let kill = KillPods { hit: hit.into(), ..KillPods::new(vec![PodId::from_pod(&Pod::default()); 2]) };
            assert_eq!(kill.proof(), expected);
        }
    }
}
