//! `stop`: deletes pods with their grace period. There is nothing to heal: controllers create new pods.

use crate::Disturbance;
use crate::disturbance::{FaultContext, Proven, recorded};
use crate::kind::{Hits, Injection, Kind, Properties, Site, targets_in};
use crate::pods::{GoneBefore, PodId, SHOWS_WITHIN, names};
use crate::target::Targets;
use async_trait::async_trait;
use futures::future::try_join_all;
use gauntlet_checks::experiment::recording::Effect;
use gauntlet_cluster::not_yet;
use gauntlet_cluster::view::Snapshot;
use gauntlet_findings::words::{is, plural};
use gauntlet_findings::{Error, findings};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::sync::OnceLock;

findings! {
    PodsStopping { pods: usize } = "pods-stopping"
        => format!("{} {} terminating or gone", plural(*pods, "pod"), is(*pods as u64));
}

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct Stop(pub Targets);

#[async_trait]
impl Kind for Stop {
    targets_in!(0);

    fn properties(&self) -> Properties {
        Properties::new(Hits::Pods).has(Effect::Replaced).at_once()
    }

    async fn prepare(&self, site: Site<'_>) -> Result<Injection, Error> {
        Ok(Injection::of([StopPods::new(site.pods())]))
    }
}

/// Deletes pods as `kubectl delete` does, all at once: they get their hooks, their stop signal and their grace period.
#[derive(Debug, Serialize, Deserialize)]
pub struct StopPods {
    /// The names of the pods.
    pods: Vec<String>,
    #[serde(skip)]
    victims: Vec<PodId>,
    /// How many of the pods still existed.
    #[serde(skip)]
    hit: OnceLock<usize>,
}

impl StopPods {
    pub fn new(victims: Vec<PodId>) -> Self {
        Self { pods: names(&victims), victims, hit: OnceLock::new() }
    }
}

/// This disturbance does not implement `impact`, because the engine detects graceful shutdowns by watching the cluster.
#[async_trait]
impl Disturbance for StopPods {
    fn description(&self) -> String {
        format!("stop {} gracefully", self.pods.join(", "))
    }

    async fn inject(&self, ctx: &FaultContext) -> Result<(), Error> {
        let existed = try_join_all(self.victims.iter().map(|pod| pod.delete(ctx.cluster.as_ref(), None))).await?;
        self.hit.get_or_init(|| existed.into_iter().map(usize::from).sum());
        Ok(())
    }

    async fn took_effect(&self, ctx: &FaultContext) -> Proven {
        let stopping = |snapshot: &Snapshot| match self.victims.iter().find(|pod| pod.stays(snapshot)) {
            Some(pod) => Err(not_yet!("{} is not terminating", pod.name)),
            None => Ok(()),
        };
        ctx.watch("the deleted pods to terminate", SHOWS_WITHIN, stopping).await?;
        match *recorded(&self.hit)? {
            0 => Err(GoneBefore.into()),
            pods => Ok(PodsStopping { pods }.into()),
        }
    }

    fn may_end(&self, pod: &Pod) -> bool {
        self.pods.contains(&pod.name_any())
    }

    fn may_stop(&self, _: &str, pod: &Pod) -> bool {
        self.may_end(pod)
    }
}
