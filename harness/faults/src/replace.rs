//! Replaces pods, by a rolling restart of workloads or by killing or stopping single pods. There is nothing to
//! heal: controllers create new pods, which is what scenarios check.

use crate::disturbance::Disturbance;
use crate::fault::{Fault, FaultContext};
use async_trait::async_trait;
use futures::future::{join_all, try_join_all};
use gauntlet_cluster::Cluster;
use gauntlet_cluster::access::error_message;
use gauntlet_cluster::poll::TimedOut;
use gauntlet_cluster::ready::{find, is_running, statuses};
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_findings::error::WithContext;
use gauntlet_findings::words::{is, plural};
use gauntlet_findings::{Error, findings};
use gauntlet_recording::Proof;
use gauntlet_recording::interval::Impact;
use k8s_openapi::api::apps::v1::{DaemonSet, Deployment, StatefulSet};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use kube::api::{Api, DeleteParams, Preconditions};
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::Duration;

findings! {
    pub PodsGone { gone: usize, of: usize } = "pods-gone"
        => format!("{gone} of {} {} gone", plural(*of, "pod"), is(*gone as u64));
    pub KilledAndGone { pods: usize, containers: usize } = "pods-killed" => {
        let killed = plural(*containers, "container");
        format!("SIGKILL ended {killed}, and {} {} gone", plural(*pods, "pod"), is(*pods as u64))
    };
    ForceDeleted { pods: Vec<String> } = "pods-force-deleted"
        => format!("without access to the node, {} got a forced deletion in place of SIGKILL", pods.join(", "));
    PodsStopping { pods: usize } = "pods-stopping"
        => format!("{} {} terminating or gone", plural(*pods, "pod"), is(*pods as u64));
    GoneBefore = "pods-gone-before" => "the pods were gone before the fault";
    pub RolloutBegun { workloads: usize } = "rollout-begun"
        => format!("the rollout of {} has begun", plural(*workloads, "workload"));
    pub NothingToHeal = "nothing-to-heal" => "the new pods stay, so there is nothing to heal";
}

/// How long the cluster may take to act on a request.
pub(crate) const SHOWS_WITHIN: Duration = Duration::from_secs(30);

/// The usual upper bound on the time until a deletion appears in the watch cache.
const SEEN_WITHIN: Duration = Duration::from_secs(2);

/// How long a node may take to kill a pod's containers.
const KILLS_WITHIN: Duration = Duration::from_secs(20);

/// How long killed containers stay down if their pod is never deleted, for example because Gauntlet dies first.
const DOWN_FOR: Duration = Duration::from_secs(60);

/// Restarts workloads as `kubectl rollout restart` does, all at once.
pub struct RollingRestart {
    workloads: Vec<WorkloadRef>,
    /// Each workload's generation before the restart.
    before: Vec<i64>,
}

impl RollingRestart {
    /// `workloads` are Deployments, StatefulSets and DaemonSets that roll out automatically.
    pub fn new(workloads: Vec<WorkloadRef>) -> Self {
        Self { workloads, before: vec![] }
    }

    fn generations(&self, snapshot: &Snapshot) -> Vec<Option<(i64, i64)>> {
        self.workloads.iter().map(|workload| generation(workload, snapshot)).collect()
    }
}

/// A workload's `generation` and `observedGeneration`.
pub(crate) fn generation(workload: &WorkloadRef, snapshot: &Snapshot) -> Option<(i64, i64)> {
    macro_rules! of {
        ($objects:expr) => {{
            let object = find(&$objects, (&workload.namespace, &workload.name))?;
            Some((object.metadata.generation?, object.status.as_ref()?.observed_generation?))
        }};
    }
    match workload.kind.as_str() {
        "Deployment" => of!(snapshot.deployments),
        "StatefulSet" => of!(snapshot.stateful_sets),
        "DaemonSet" => of!(snapshot.daemon_sets),
        _ => None,
    }
}

#[async_trait]
impl Fault for RollingRestart {
    fn disturbance(&self) -> Arc<dyn Disturbance> {
        Arc::new(WorkloadsRestarted {
            workloads: self.workloads.iter().map(|workload| workload.name.clone()).collect(),
        })
    }

    async fn act(&mut self, fault_context: &FaultContext) -> Result<(), Error> {
        fault_context.view.complete().await;
        let before = self.generations(&fault_context.view.snapshot());
        self.before = before.into_iter().map(|generation| generation.map_or(0, |(now, _)| now)).collect();
        let client = &fault_context.cluster.access().client;
        try_join_all(self.workloads.iter().map(async |workload| {
            let WorkloadRef { kind, namespace, name, .. } = workload;
            let restarted = match kind.as_str() {
                "Deployment" => Api::<Deployment>::namespaced(client.clone(), namespace).restart(name).await.map(drop),
                "StatefulSet" => {
                    Api::<StatefulSet>::namespaced(client.clone(), namespace).restart(name).await.map(drop)
                }
                "DaemonSet" => Api::<DaemonSet>::namespaced(client.clone(), namespace).restart(name).await.map(drop),
                _ => Ok(()),
            };
            restarted.map_err(|error| {
                Error::harness(format!("cannot restart {kind} {namespace}/{name}: {}", error_message(&error)))
            })
        }))
        .await
        .map(drop)
    }

    async fn took_effect(&self, fault_context: &FaultContext) -> Proof {
        let waiting = |snapshot: &Snapshot| {
            let now = self.generations(snapshot);
            let acted_on = |(generation, before): (&Option<(i64, i64)>, &i64)| {
                generation.is_some_and(|(now, observed)| now > *before && observed >= now)
            };
            match now.iter().zip(&self.before).position(|pair| !acted_on(pair)) {
                Some(index) => Err(format!("not yet for {}", self.workloads[index].name)),
                None => Ok(()),
            }
        };
        let shown = RolloutBegun { workloads: self.workloads.len() }.into();
        fault_context.prove("controllers to begin the restart", SHOWS_WITHIN, waiting, shown).await
    }

    async fn is_healed(&self, _: &FaultContext) -> Proof {
        Proof::Shown(NothingToHeal.into())
    }
}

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

    /// Kills the pod's containers and returns their number; `None` if it is gone, or the run has no access to nodes.
    async fn kill(&self, cluster: &dyn Cluster) -> Result<Option<usize>, Error> {
        let Ok(containers) = cluster.containers() else { return Ok(None) };
        let killing = containers.kill(&self.namespace, &self.name, &self.uid, DOWN_FOR);
        let error = match tokio::time::timeout(KILLS_WITHIN, killing).await {
            Ok(Ok(killed)) => return Ok(Some(killed)),
            Ok(Err(error)) => error,
            Err(_) => Error::harness(format!("its node did not answer within {} s", KILLS_WITHIN.as_secs())),
        };
        match live_pod(cluster, &self.namespace, &self.name).await?.filter(|pod| Self::from_pod(pod) == *self) {
            None => Ok(None),
            Some(pod) if !statuses(&pod).any(is_running) => Ok(Some(0)),
            Some(_) => Err(error.doing(format!("cannot kill the containers of {}", self.name))),
        }
    }

    /// Deletes the pod. If `grace_period_seconds` is `None`, the pod's own grace period applies. Returns whether the
    /// pod still existed.
    pub(crate) async fn delete(&self, cluster: &dyn Cluster, grace_period_seconds: Option<u32>) -> Result<bool, Error> {
        let Self { namespace, name, uid } = self;
        let api: Api<Pod> = Api::namespaced(cluster.access().client.clone(), namespace);
        let preconditions = Some(Preconditions { uid: Some(uid.clone()), resource_version: None });
        match api.delete(name, &DeleteParams { preconditions, grace_period_seconds, ..DeleteParams::default() }).await {
            Ok(_) => Ok(true),
            Err(kube::Error::Api(status)) if matches!(status.code, 404 | 409) => Ok(false),
            Err(error) => {
                Err(Error::harness(format!("cannot delete pod {namespace}/{name}: {}", error_message(&error))))
            }
        }
    }
}

/// The pod that has this name now. Read from the API, since the watch cache lags.
pub(crate) async fn live_pod(cluster: &dyn Cluster, namespace: &str, name: &str) -> Result<Option<Pod>, Error> {
    let api: Api<Pod> = Api::namespaced(cluster.access().client.clone(), namespace);
    api.get_opt(name).await.with_context(|| format!("cannot get pod {namespace}/{name}"))
}

/// Kills all containers of some pods at once (SIGKILL), and then deletes the pods without a grace period. Without
/// access to nodes, the pods are only deleted, so the kubelet may still send the stop signal.
pub struct KillPods {
    pods: Vec<PodId>,
    /// The pods that still existed when the fault was injected, each with the number of its killed containers. The
    /// number is `None` if the pod was only deleted.
    hit: Vec<(String, Option<usize>)>,
}

impl KillPods {
    pub fn new(pods: Vec<PodId>) -> Self {
        Self { pods, hit: vec![] }
    }

    /// Waits until the deleted pods are gone.
    pub(crate) async fn gone(&self, fault_context: &FaultContext) -> Result<(), TimedOut<String>> {
        let gone = |snapshot: &Snapshot| match self.pods.iter().find(|pod| pod.find(snapshot).is_some()) {
            Some(pod) => Err(format!("{} is still there", pod.name)),
            None => Ok(()),
        };
        let progress = fault_context.progress.as_ref();
        fault_context.view.wait_for("the deleted pods to be gone", SHOWS_WITHIN, progress, gone).await
    }

    /// The proof of how the pods ended. Call this only once they are gone.
    fn proof(&self) -> Proof {
        if self.hit.is_empty() && !self.pods.is_empty() {
            return Proof::Missing(GoneBefore.into());
        }
        let only_deleted = self.hit.iter().filter(|(_, killed)| killed.is_none());
        Proof::Shown(match self.hit.iter().map(|(_, killed)| *killed).sum::<Option<usize>>() {
            Some(containers) => KilledAndGone { pods: self.hit.len(), containers }.into(),
            None => ForceDeleted { pods: only_deleted.map(|(pod, _)| pod.clone()).collect() }.into(),
        })
    }
}

#[async_trait]
impl Fault for KillPods {
    fn disturbance(&self) -> Arc<dyn Disturbance> {
        Arc::new(PodsKilled { pods: self.pods.iter().map(|pod| pod.name.clone()).collect() })
    }

    async fn act(&mut self, fault_context: &FaultContext) -> Result<(), Error> {
        let cluster = fault_context.cluster.as_ref();
        let ended = join_all(self.pods.iter().map(async |pod| {
            let killed = pod.kill(cluster).await?;
            let existed = pod.delete(cluster, Some(0)).await?;
            Ok::<_, Error>((existed || killed.is_some()).then(|| (pod.name.clone(), killed)))
        }));
        for hit in ended.await {
            self.hit.extend(hit?);
        }
        // Wait briefly for the watch cache, so that the next fault does not mistake these pods for running ones. The
        // proof checks later that they are really gone.
        let _ = tokio::time::timeout(SEEN_WITHIN, self.gone(fault_context)).await;
        Ok(())
    }

    async fn took_effect(&self, fault_context: &FaultContext) -> Proof {
        match self.gone(fault_context).await {
            Ok(()) => self.proof(),
            Err(late) => Proof::Missing(late.into()),
        }
    }

    async fn is_healed(&self, _: &FaultContext) -> Proof {
        Proof::Shown(NothingToHeal.into())
    }
}

/// Deletes pods as `kubectl delete` does, all at once: they get their hooks, their stop signal and their grace period.
pub struct StopPods {
    pods: Vec<PodId>,
    /// How many of the pods still existed.
    hit: usize,
}

impl StopPods {
    pub fn new(pods: Vec<PodId>) -> Self {
        Self { pods, hit: 0 }
    }
}

#[async_trait]
impl Fault for StopPods {
    fn disturbance(&self) -> Arc<dyn Disturbance> {
        Arc::new(PodsStopped { pods: self.pods.iter().map(|pod| pod.name.clone()).collect() })
    }

    async fn act(&mut self, fault_context: &FaultContext) -> Result<(), Error> {
        let existed =
            try_join_all(self.pods.iter().map(|pod| pod.delete(fault_context.cluster.as_ref(), None))).await?;
        self.hit = existed.into_iter().map(usize::from).sum();
        Ok(())
    }

    async fn took_effect(&self, fault_context: &FaultContext) -> Proof {
        let stopping = |snapshot: &Snapshot| match self.pods.iter().find(|pod| pod.stays(snapshot)) {
            Some(pod) => Err(format!("{} is not terminating", pod.name)),
            None => Ok(()),
        };
        let progress = fault_context.progress.as_ref();
        match fault_context.view.wait_for("the deleted pods to terminate", SHOWS_WITHIN, progress, stopping).await {
            Ok(()) if self.hit == 0 => Proof::Missing(GoneBefore.into()),
            Ok(()) => Proof::Shown(PodsStopping { pods: self.hit }.into()),
            Err(late) => Proof::Missing(late.into()),
        }
    }

    async fn is_healed(&self, _: &FaultContext) -> Proof {
        Proof::Shown(NothingToHeal.into())
    }
}

/// Every pod of these workloads is replaced according to their update strategies. There is nothing to heal.
#[derive(Debug, Serialize, Deserialize)]
pub struct WorkloadsRestarted {
    pub workloads: Vec<String>,
}

#[async_trait]
impl Disturbance for WorkloadsRestarted {
    fn name() -> &'static str {
        "rolling-restart"
    }

    fn description(&self) -> String {
        format!("restart {}", self.workloads.join(", "))
    }

    async fn heal(&self, _: &dyn Cluster) -> Result<(), Error> {
        Ok(())
    }

    /// Always false. A rolling restart deletes pods, but never terminates the containers of a pod that stays.
    fn may_end(&self, _: &Pod) -> bool {
        false
    }

    fn may_stop(&self, workload: &str, _: &Pod) -> bool {
        self.workloads.iter().any(|name| name == workload)
    }
}

/// These pods were killed and deleted. There is nothing to heal.
#[derive(Debug, Serialize, Deserialize)]
pub struct PodsKilled {
    pub pods: Vec<String>,
}

#[async_trait]
impl Disturbance for PodsKilled {
    fn name() -> &'static str {
        "kill-pods"
    }

    fn impact(&self, pod: &Pod) -> Option<Impact> {
        self.may_end(pod).then_some(Impact::Killed)
    }

    fn description(&self) -> String {
        format!("kill and delete {}", self.pods.join(", "))
    }

    async fn heal(&self, _: &dyn Cluster) -> Result<(), Error> {
        Ok(())
    }

    fn may_lose_logs(&self, pod: &Pod) -> bool {
        self.may_end(pod)
    }

    fn may_end(&self, pod: &Pod) -> bool {
        self.pods.contains(&pod.name_any())
    }
}

/// These pods were deleted with their grace period. There is nothing to heal.
#[derive(Debug, Serialize, Deserialize)]
pub struct PodsStopped {
    pub pods: Vec<String>,
}

/// This disturbance does not implement `impact`, because the engine detects graceful shutdowns by watching the cluster.
#[async_trait]
impl Disturbance for PodsStopped {
    fn name() -> &'static str {
        "stop-pods"
    }

    fn description(&self) -> String {
        format!("stop {} gracefully", self.pods.join(", "))
    }

    async fn heal(&self, _: &dyn Cluster) -> Result<(), Error> {
        Ok(())
    }

    fn may_end(&self, pod: &Pod) -> bool {
        self.pods.contains(&pod.name_any())
    }

    fn may_stop(&self, _: &str, pod: &Pod) -> bool {
        self.may_end(pod)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_proof_of_a_kill_says_how_the_pods_ended() {
        for (killed, expected) in [
            (vec![Some(2), Some(1)], Proof::Shown(KilledAndGone { pods: 2, containers: 3 }.into())),
            (vec![Some(2), None], Proof::Shown(ForceDeleted { pods: vec!["b".into()] }.into())),
            (vec![], Proof::Missing(GoneBefore.into())),
        ] {
            let hit = ["a", "b"].map(String::from).into_iter().zip(killed).collect();
            assert_eq!(KillPods { pods: vec![PodId::from_pod(&Pod::default()); 2], hit }.proof(), expected);
        }
    }
}
