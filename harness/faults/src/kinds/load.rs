//! `cpu-load`, `moderate-cpu-load` and `load-below-target`: simulate load on a workload's pods until its autoscaler
//! observes it. Healing restores the replica count.

use crate::Disturbance;
use crate::autoscaler::{Autoscaler, NoCpuAutoscaler, Scaled, autoscalers, measured};
use crate::disturbance::{FaultContext, Proven};
use crate::kind::{Hits, Injection, Kind, Properties, Reach, Site, some, targets_in};
use crate::target::Targets;
use async_trait::async_trait;
use gauntlet_checks::experiment::recording::Effect;
use gauntlet_checks::scaling::is_disabled;
use gauntlet_cluster::access::{Access, error_message};
use gauntlet_cluster::live::LiveContext;
use gauntlet_cluster::poll::{NotYet, Pace};
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{Cluster, not_yet};
use gauntlet_findings::error::WithContext;
use gauntlet_findings::words::plural;
use gauntlet_findings::{Error, findings};
use gauntlet_model::{Capability, Situation};
use k8s_openapi::api::autoscaling::v2::{HorizontalPodAutoscaler, MetricStatus};
use kube::Api;
use kube::api::{Patch, PatchParams};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::time::Duration;

findings! {
    ReplicasRestored { workload: String, replicas: i32 } = "replicas-restored"
        => format!("{workload} has {} again", plural(replicas.unsigned_abs() as usize, "pod"));
    CpuUsed { autoscaler: String, percent: i32 } = "cpu-used"
        => format!("{autoscaler} sees pods use {percent} % of the CPU that they request");
}

/// How long the autoscaler may take to observe the load. Metrics are collected every 15 s and autoscalers sync every 15
/// s, and a busy machine takes longer.
const SHOWS_WITHIN: Duration = Duration::from_secs(60);

/// How long scaling down may take. Dozens of pods may have to terminate, each within its grace period.
const GONE_WITHIN: Duration = Duration::from_secs(180);

/// Pods that an autoscaler manages were under load.
pub const LOADED: Situation = Situation::unplanned("loaded", "while its pods are busy", "while its pods are busy");
/// Autoscalers removed pods that were not needed any more.
pub const SCALED_DOWN: Situation =
    Situation::planned("scaled-down", "while autoscalers remove pods", "while autoscalers remove pods");

/// The usage of `cpu-load`, as a multiple of the autoscaler's target: high enough to force a scale-up to the maximum.
const HIGH: u32 = 20;
/// The same for `moderate-cpu-load`: enough to add a few pods.
const MODERATE: u32 = 4;

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct CpuLoad(pub Targets);

#[async_trait]
impl Kind for CpuLoad {
    targets_in!(0);

    fn properties(&self) -> Properties {
        Properties::new(Hits::Workloads).has(Effect::HighLoad).needs(Capability::LoadPods).during(LOADED)
    }

    async fn reach(&self, ctx: &LiveContext) -> Result<Reach, Error> {
        Ok(autoscaled(ctx))
    }

    async fn prepare(&self, site: Site<'_>) -> Result<Injection, Error> {
        let load = |autoscaler: Autoscaler| LoadPods::new(autoscaler.target_utilization * HIGH, None, autoscaler);
        Ok(Injection::of(measured(site.ctx, &site.chosen.workloads).await?.into_iter().map(load)))
    }
}

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct ModerateCpuLoad(pub Targets);

#[async_trait]
impl Kind for ModerateCpuLoad {
    targets_in!(0);

    fn properties(&self) -> Properties {
        Properties::new(Hits::Workloads).has(Effect::ModerateLoad).needs(Capability::LoadPods).during(SCALED_DOWN)
    }

    async fn reach(&self, ctx: &LiveContext) -> Result<Reach, Error> {
        Ok(autoscaled(ctx))
    }

    /// Healing scales down to the autoscaler's minimum, unless scale-down is disabled.
    async fn prepare(&self, site: Site<'_>) -> Result<Injection, Error> {
        let load = |mut autoscaler: Autoscaler| {
            if let Ok(minimum) = i32::try_from(autoscaler.minimum)
                && !is_disabled(&autoscaler.scale_down)
            {
                autoscaler.scaled.replicas = minimum;
            }
            LoadPods::new(autoscaler.target_utilization * MODERATE, None, autoscaler)
        };
        Ok(Injection::of(measured(site.ctx, &site.chosen.workloads).await?.into_iter().map(load)))
    }
}

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct LoadBelowTarget(pub Targets);

#[async_trait]
impl Kind for LoadBelowTarget {
    targets_in!(0);

    fn properties(&self) -> Properties {
        Properties::new(Hits::Workloads).has(Effect::LowLoad).needs(Capability::LoadPods).during(LOADED)
    }

    async fn reach(&self, ctx: &LiveContext) -> Result<Reach, Error> {
        Ok(autoscaled(ctx))
    }

    async fn prepare(&self, site: Site<'_>) -> Result<Injection, Error> {
        let load = |autoscaler: Autoscaler| {
            let low = *autoscaler.promised_steps(site.ctx).first()?;
            Some(LoadPods::new(low.cpu, Some(low.memory), autoscaler))
        };
        Ok(Injection::of(measured(site.ctx, &site.chosen.workloads).await?.into_iter().filter_map(load)))
    }
}

fn autoscaled(ctx: &LiveContext) -> Reach {
    let all = autoscalers(ctx.deployed_objects(), &ctx.view().snapshot());
    some(all.iter().map(Autoscaler::workload).collect(), NoCpuAutoscaler)
}

/// Load on one workload.
#[derive(Debug, Serialize, Deserialize)]
pub struct LoadPods {
    scaled: Scaled,
    /// Percent of the pods' CPU request.
    percent: u32,
    /// Percent of the pods' memory request.
    #[serde(skip)]
    memory_percent: Option<u32>,
    #[serde(skip)]
    autoscaler: String,
}

impl LoadPods {
    fn new(percent: u32, memory_percent: Option<u32>, autoscaler: Autoscaler) -> Self {
        Self { scaled: autoscaler.scaled, percent, memory_percent, autoscaler: autoscaler.name }
    }

    /// Sets Kubernetes' default `spec.behavior` on an autoscaler that has none. Without that field, the controller
    /// applies its highest recommendation of the last five minutes, even if that adds pods. So after Gauntlet has
    /// removed a load and scaled down, the controller would scale up again. The next load could then not show at which
    /// usage the autoscaler adds pods.
    async fn set_default_behavior(&self, access: &Access) -> Result<(), Error> {
        let api: Api<HorizontalPodAutoscaler> = Api::namespaced(access.client.clone(), &self.scaled.namespace);
        let doing = || format!("cannot set the default behavior of {}", self.autoscaler);
        if api.get(&self.autoscaler).await.with_context(doing)?.spec.behavior.is_none() {
            let defaults = Patch::Merge(json!({"spec": {"behavior": {"scaleUp": {}}}}));
            api.patch(&self.autoscaler, &PatchParams::default(), &defaults).await.with_context(doing)?;
        }
        Ok(())
    }

    /// The CPU utilization last observed by the autoscaler, in percent.
    async fn observed_cpu_percent(&self, access: &Access) -> Result<i32, NotYet> {
        let api: Api<HorizontalPodAutoscaler> = Api::namespaced(access.client.clone(), &self.scaled.namespace);
        let autoscaler = api.get(&self.autoscaler).await.map_err(|error| NotYet(error_message(&error)))?;
        let metrics = autoscaler.status.and_then(|status| status.current_metrics).unwrap_or_default();
        metrics.iter().find_map(cpu_percent).ok_or(not_yet!("it has no CPU metrics for the pods"))
    }
}

/// CPU utilization in percent of the request, if this is a CPU metric.
fn cpu_percent(metric: &MetricStatus) -> Option<i32> {
    let resource = metric.resource.as_ref().filter(|resource| resource.name == "cpu")?;
    resource.current.average_utilization
}

#[async_trait]
impl Disturbance for LoadPods {
    fn description(&self) -> String {
        format!("simulate that pods of {} use {} % of their CPU requests", self.scaled.name, self.percent)
    }

    async fn inject(&self, ctx: &FaultContext) -> Result<(), Error> {
        let Scaled { namespace, labels, .. } = &self.scaled;
        let id = self.scaled.load_id();
        self.set_default_behavior(ctx.cluster.access()).await?;
        ctx.cluster.pod_load()?.load(&id, namespace, labels, self.percent, self.memory_percent).await
    }

    async fn took_effect(&self, ctx: &FaultContext) -> Proven {
        let what = format!("{} to see the load", self.autoscaler);
        // Accept a quarter of the simulated load, because newly started pods report no load yet and lower the average.
        let min_percent = i32::try_from(self.percent / 4).unwrap_or(i32::MAX);
        let look = async || match self.observed_cpu_percent(ctx.cluster.access()).await {
            Ok(percent) if percent >= min_percent => Ok(percent),
            Ok(percent) => Err(not_yet!("it sees {percent} %")),
            Err(why) => Err(why),
        };
        let percent = ctx.poll(Pace::BackOff, &what, SHOWS_WITHIN, look).await?;
        Ok(CpuUsed { autoscaler: self.autoscaler.clone(), percent }.into())
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        self.scaled.restore(cluster).await
    }

    async fn is_healed(&self, ctx: &FaultContext) -> Proven {
        let Scaled { namespace, kind, name, replicas, .. } = &self.scaled;
        let workload = WorkloadRef::new(kind, namespace, name);
        let what = format!("{name} to have {replicas} pods again");
        let is_back = |snapshot: &Snapshot| match workload.pods(snapshot).count() {
            count if i32::try_from(count) == Ok(*replicas) => Ok(()),
            count => Err(not_yet!("it has {count}")),
        };
        let shown = ReplicasRestored { workload: name.clone(), replicas: *replicas };
        ctx.prove(&what, GONE_WITHIN, is_back, shown).await
    }
}
