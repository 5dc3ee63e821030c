//! `restart`: begins a rolling restart of workloads. There is nothing to heal.

use crate::Disturbance;
use crate::disturbance::{FaultContext, Proven, recorded};
use crate::kind::{Hits, Injection, Kind, Properties, Reach, Site, some, targets_in};
use crate::pods::SHOWS_WITHIN;
use crate::target::Targets;
use async_trait::async_trait;
use futures::future::try_join_all;
use gauntlet_checks::experiment::recording::Effect;
use gauntlet_cluster::access::error_message;
use gauntlet_cluster::live::LiveContext;
use gauntlet_cluster::not_yet;
use gauntlet_cluster::ready::find;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_findings::words::plural;
use gauntlet_findings::{Error, findings};
use gauntlet_model::Situation;
use gauntlet_stores::clients::tool::ToolPod;
use k8s_openapi::api::apps::v1::{DaemonSet, Deployment, StatefulSet};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use kube::api::Api;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::sync::OnceLock;
use std::time::Duration;

findings! {
    RolloutBegun { workloads: usize } = "rollout-begun"
        => format!("the rollout of {} has begun", plural(*workloads, "workload"));
    NothingRolls = "nothing-rolls" => "no workload replaces its pods by itself";
}

/// How long old pods are awaited after a rollout: somewhat more than the default grace period.
pub const GONE_WITHIN: Duration = Duration::from_secs(40);

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct Restart(pub Targets);

#[async_trait]
impl Kind for Restart {
    targets_in!(0);

    fn properties(&self) -> Properties {
        Properties::new(Hits::Workloads).has(Effect::RolledOut).at_once().during(Situation::Restarted)
    }

    async fn reach(&self, ctx: &LiveContext) -> Result<Reach, Error> {
        let snapshot = ctx.view().snapshot();
        let serving = ctx.workloads.iter().filter(|workload| workload.is_serving()).cloned();
        let (workloads, others): (Vec<_>, Vec<_>) = serving.partition(|workload| rolls(workload, &snapshot));
        for WorkloadRef { kind, name, .. } in others {
            ctx.progress().note(&format!("{kind} {name} is not restarted: nothing replaces its pods by itself"));
        }
        Ok(some(workloads, NothingRolls))
    }

    /// Waits until the previous step's terminating pods are gone. Errors during the restart might otherwise be
    /// attributed to those pods, and be tolerated.
    async fn before_step<'a>(&self, ctx: &'a LiveContext) -> Result<Option<ToolPod<'a>>, Error> {
        let are_gone = |snapshot: &Snapshot| {
            let mut pods = ctx.workloads.iter().flat_map(|workload| workload.pods(snapshot));
            let terminating = pods.find(|pod| pod.metadata.deletion_timestamp.is_some());
            terminating.map_or(Ok(()), |pod| Err(not_yet!("{} is terminating", pod.name_any())))
        };
        if let Err(late) = ctx.view().wait_for("old pods to end", GONE_WITHIN, ctx.progress(), are_gone).await {
            ctx.progress().note(&late.to_string());
        }
        Ok(None)
    }

    async fn prepare(&self, site: Site<'_>) -> Result<Injection, Error> {
        Ok(Injection::of([RollingRestart::new(site.chosen.workloads.clone())]))
    }
}

/// Whether the workload's controller replaces its pods automatically.
pub fn rolls(workload: &WorkloadRef, snapshot: &Snapshot) -> bool {
    match workload.kind.as_str() {
        // A paused Deployment is included on purpose: its restart never completes, and Gauntlet reports that.
        "Deployment" => true,
        "StatefulSet" => {
            let object = find(&snapshot.stateful_sets, (&workload.namespace, &workload.name));
            let strategy = object.and_then(|set| set.spec.as_ref()?.update_strategy.as_ref()?.type_.clone());
            object.is_some() && strategy.as_deref() != Some("OnDelete")
        }
        "DaemonSet" => {
            let object = find(&snapshot.daemon_sets, (&workload.namespace, &workload.name));
            let strategy = object.and_then(|set| set.spec.as_ref()?.update_strategy.as_ref()?.type_.clone());
            object.is_some() && strategy.as_deref() != Some("OnDelete")
        }
        _ => false,
    }
}

/// Restarts workloads as `kubectl rollout restart` does, all at once.
#[derive(Debug, Serialize, Deserialize)]
pub struct RollingRestart {
    /// The names of the workloads.
    workloads: Vec<String>,
    #[serde(skip)]
    victims: Vec<WorkloadRef>,
    /// The generation that the restart gives each workload.
    #[serde(skip)]
    awaited: OnceLock<Vec<(WorkloadRef, i64)>>,
}

impl RollingRestart {
    /// `victims` are Deployments, StatefulSets and DaemonSets that roll out automatically.
    pub fn new(victims: Vec<WorkloadRef>) -> Self {
        let workloads = victims.iter().map(|workload| workload.name.clone()).collect();
        Self { workloads, victims, awaited: OnceLock::new() }
    }
}

#[async_trait]
impl Disturbance for RollingRestart {
    fn description(&self) -> String {
        format!("restart {}", self.workloads.join(", "))
    }

    async fn inject(&self, ctx: &FaultContext) -> Result<(), Error> {
        ctx.view.complete().await;
        let snapshot = ctx.view.snapshot();
        let next =
            |workload: &WorkloadRef| (workload.clone(), generation(workload, &snapshot).map_or(0, |(now, _)| now) + 1);
        self.awaited.get_or_init(|| self.victims.iter().map(next).collect());
        let client = &ctx.cluster.access().client;
        try_join_all(self.victims.iter().map(async |workload| {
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

    async fn took_effect(&self, ctx: &FaultContext) -> Proven {
        prove_begun(ctx, "controllers to begin the restart", recorded(&self.awaited)?).await
    }

    /// Always false. A rolling restart deletes pods, but never terminates the containers of a pod that stays.
    fn may_end(&self, _: &Pod) -> bool {
        false
    }

    fn may_stop(&self, workload: &str, _: &Pod) -> bool {
        self.workloads.iter().any(|name| name == workload)
    }
}

/// Proves that the controller of each workload has seen this generation of it.
pub(super) async fn prove_begun(ctx: &FaultContext, what: &str, awaited: &[(WorkloadRef, i64)]) -> Proven {
    let have_begun = |snapshot: &Snapshot| {
        for (workload, wanted) in awaited {
            if generation(workload, snapshot).is_none_or(|(_, observed)| observed < *wanted) {
                return Err(not_yet!("not yet for {}", workload.name));
            }
        }
        Ok(())
    };
    ctx.prove(what, SHOWS_WITHIN, have_begun, RolloutBegun { workloads: awaited.len() }).await
}

/// A workload's `generation` and `observedGeneration`.
fn generation(workload: &WorkloadRef, snapshot: &Snapshot) -> Option<(i64, i64)> {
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
