//! Replaces pods, by a rolling restart of workloads or by force-deleting single pods. There is nothing to heal:
//! controllers create new pods, which is what scenarios check.

use crate::disturbance::Disturbance;
use crate::fault::{Fault, FaultContext};
use async_trait::async_trait;
use futures::future::try_join_all;
use gauntlet_cluster::Cluster;
use gauntlet_cluster::access::error_message;
use gauntlet_cluster::poll::TimedOut;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_core::interval::Impact;
use gauntlet_core::words::{is, plural};
use gauntlet_core::{Error, Proof, findings};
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
    pub RolloutBegun { workloads: usize } = "rollout-begun"
        => format!("the rollout of {} has begun", plural(*workloads, "workload"));
    pub NothingToHeal = "nothing-to-heal" => "the new pods stay, so there is nothing to heal";
}

/// How long the cluster may take to act on a request.
pub(crate) const SHOWS_WITHIN: Duration = Duration::from_secs(30);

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
    let is_it = |namespace: Option<String>, name: String| {
        namespace.as_ref() == Some(&workload.namespace) && name == workload.name
    };
    macro_rules! of {
        ($objects:expr) => {{
            let object = $objects.iter().find(|object| is_it(object.namespace(), object.name_any()))?;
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
                Some(place) => Err(format!("not yet for {}", self.workloads[place].name)),
                None => Ok(()),
            }
        };
        let progress = fault_context.progress.as_ref();
        match fault_context.view.wait_for("controllers to begin the restart", SHOWS_WITHIN, progress, waiting).await {
            Ok(()) => Proof::Shown(RolloutBegun { workloads: self.workloads.len() }.into()),
            Err(late) => Proof::Missing(late.into()),
        }
    }

    async fn is_healed(&self, _: &FaultContext) -> Proof {
        Proof::Shown(NothingToHeal.into())
    }
}

/// Deletes pods with a grace period of zero, all at once: their processes are killed.
pub struct KillPods {
    pods: Vec<PodId>,
}

/// Identifies a pod, including its uid, so that a replacement with the same name does not match.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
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
}

impl KillPods {
    pub fn new(pods: Vec<PodId>) -> Self {
        Self { pods }
    }

    /// Waits until the deleted pods are gone.
    pub(crate) async fn gone(&self, fault_context: &FaultContext) -> Result<(), TimedOut<String>> {
        let gone = |snapshot: &Snapshot| {
            let is_there = |pod: &&PodId| snapshot.pods.iter().any(|other| PodId::from_pod(other) == **pod);
            match self.pods.iter().find(is_there) {
                Some(pod) => Err(format!("{} is still there", pod.name)),
                None => Ok(()),
            }
        };
        let progress = fault_context.progress.as_ref();
        fault_context.view.wait_for("the deleted pods to be gone", SHOWS_WITHIN, progress, gone).await
    }
}

#[async_trait]
impl Fault for KillPods {
    fn disturbance(&self) -> Arc<dyn Disturbance> {
        Arc::new(PodsForceDeleted { pods: self.pods.iter().map(|pod| pod.name.clone()).collect() })
    }

    async fn act(&mut self, fault_context: &FaultContext) -> Result<(), Error> {
        let client = &fault_context.cluster.access().client;
        try_join_all(self.pods.iter().map(async |pod| {
            let api: Api<Pod> = Api::namespaced(client.clone(), &pod.namespace);
            let preconditions = Preconditions { uid: Some(pod.uid.clone()), resource_version: None };
            let parameters =
                DeleteParams { preconditions: Some(preconditions), ..DeleteParams::default().grace_period(0) };
            let deleted = api.delete(&pod.name, &parameters).await;
            deleted.map_err(|error| {
                Error::harness(format!("cannot delete pod {}/{}: {}", pod.namespace, pod.name, error_message(&error)))
            })
        }))
        .await
        .map(drop)
    }

    async fn took_effect(&self, fault_context: &FaultContext) -> Proof {
        match self.gone(fault_context).await {
            Ok(()) => Proof::Shown(PodsGone { gone: self.pods.len(), of: self.pods.len() }.into()),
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

    /// Pods that are not replaced are not affected.
    fn may_end(&self, _: &Pod) -> bool {
        false
    }
}

/// These pods were force-deleted. There is nothing to heal.
#[derive(Debug, Serialize, Deserialize)]
pub struct PodsForceDeleted {
    pub pods: Vec<String>,
}

#[async_trait]
impl Disturbance for PodsForceDeleted {
    fn name() -> &'static str {
        "kill-pods"
    }

    fn impact(&self, pod: &Pod) -> Option<Impact> {
        self.may_end(pod).then_some(Impact::Killed)
    }

    fn description(&self) -> String {
        format!("force-delete {}", self.pods.join(", "))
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
