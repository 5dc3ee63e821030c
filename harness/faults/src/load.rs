//! Simulates load on a workload's pods until its autoscaler observes it. Healing restores the replica count.

use crate::disturbance::Disturbance;
use crate::fault::{Fault, FaultContext};
use async_trait::async_trait;
use gauntlet_cluster::Cluster;
use gauntlet_cluster::access::{Access, error_message, unless_missing};
use gauntlet_cluster::poll::poll_until;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_findings::error::WithContext;
use gauntlet_findings::words::plural;
use gauntlet_findings::{Error, findings};
use gauntlet_model::Capability;
use gauntlet_recording::Proof;
use k8s_openapi::api::apps::v1::{Deployment, StatefulSet};
use k8s_openapi::api::autoscaling::v2::{HorizontalPodAutoscaler, MetricStatus};
use kube::Api;
use kube::api::{Patch, PatchParams};
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::collections::BTreeMap;
use std::sync::Arc;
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

/// The scaled workload and its original replica count.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Scaled {
    pub namespace: String,
    /// `Deployment` or `StatefulSet`.
    pub kind: String,
    pub name: String,
    /// The labels of the workload's pods.
    pub labels: BTreeMap<String, String>,
    pub replicas: i32,
}

impl Scaled {
    fn load_id(&self) -> String {
        format!("{}/{}", self.namespace, self.name)
    }

    /// Removes the load and leaves scaling down to the autoscaler.
    ///
    /// # Errors
    /// The cluster does not respond.
    pub async fn remove_load(&self, cluster: &dyn gauntlet_cluster::Cluster) -> Result<(), Error> {
        cluster.pod_load()?.unload(&self.load_id()).await
    }

    /// Scales the workload back to its original replica count, and replaces the load of an active [`LoadPods`] fault
    /// with a new load. `cpu` and `memory` are percentages of the pods' resource requests. Healing the fault also
    /// removes the new load.
    ///
    /// # Errors
    /// The cluster does not respond.
    pub async fn replace_load(
        &self,
        cluster: &dyn gauntlet_cluster::Cluster,
        cpu: u32,
        memory: u32,
    ) -> Result<(), Error> {
        self.restore(cluster).await?;
        cluster.pod_load()?.load(&self.load_id(), &self.namespace, &self.labels, cpu, Some(memory)).await
    }

    /// Removes the load, and sets the original replica count directly, because an autoscaler would wait for minutes
    /// before it scales down.
    pub(crate) async fn restore(&self, cluster: &dyn gauntlet_cluster::Cluster) -> Result<(), Error> {
        self.remove_load(cluster).await?;
        unless_missing(self.scale(cluster.access()).await).map_err(|error| {
            Error::harness(format!("cannot scale {} to {}: {}", self.name, self.replicas, error_message(&error)))
        })
    }

    async fn scale(&self, access: &Access) -> Result<(), kube::Error> {
        let patch = Patch::Merge(json!({"spec": {"replicas": self.replicas}}));
        let client = access.client.clone();
        let parameters = PatchParams::default();
        if self.kind == "StatefulSet" {
            let api: Api<StatefulSet> = Api::namespaced(client, &self.namespace);
            return api.patch_scale(&self.name, &parameters, &patch).await.map(drop);
        }
        let api: Api<Deployment> = Api::namespaced(client, &self.namespace);
        api.patch_scale(&self.name, &parameters, &patch).await.map(drop)
    }
}

/// Load on one workload.
pub struct LoadPods {
    scaled: Scaled,
    autoscaler: String,
    /// Percent of the pods' CPU request.
    percent: u32,
    /// Percent of the pods' memory request.
    memory_percent: Option<u32>,
}

impl LoadPods {
    pub const NEEDS: Capability = Capability::LoadPods;

    pub fn new(scaled: Scaled, autoscaler: impl Into<String>, percent: u32) -> Self {
        Self { scaled, autoscaler: autoscaler.into(), percent, memory_percent: None }
    }

    /// Also simulates memory usage, in percent of the request.
    #[must_use]
    pub fn with_memory(self, percent: u32) -> Self {
        Self { memory_percent: Some(percent), ..self }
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
    async fn observed_cpu_percent(&self, access: &Access) -> Result<i32, String> {
        let api: Api<HorizontalPodAutoscaler> = Api::namespaced(access.client.clone(), &self.scaled.namespace);
        let autoscaler = api.get(&self.autoscaler).await.map_err(|error| error_message(&error))?;
        let metrics = autoscaler.status.and_then(|status| status.current_metrics).unwrap_or_default();
        metrics.iter().find_map(cpu_percent).ok_or_else(|| "it has no CPU metrics for the pods".to_owned())
    }
}

/// CPU utilization in percent of the request, if this is a CPU metric.
fn cpu_percent(metric: &MetricStatus) -> Option<i32> {
    let resource = metric.resource.as_ref().filter(|resource| resource.name == "cpu")?;
    resource.current.average_utilization
}

#[async_trait]
impl Fault for LoadPods {
    fn disturbance(&self) -> Arc<dyn Disturbance> {
        Arc::new(PodsLoaded { scaled: self.scaled.clone(), percent: self.percent })
    }

    async fn act(&mut self, fault_context: &FaultContext) -> Result<(), Error> {
        let Scaled { namespace, labels, .. } = &self.scaled;
        let id = self.scaled.load_id();
        self.set_default_behavior(fault_context.cluster.access()).await?;
        fault_context.cluster.pod_load()?.load(&id, namespace, labels, self.percent, self.memory_percent).await
    }

    async fn took_effect(&self, fault_context: &FaultContext) -> Proof {
        let what = format!("{} to see the load", self.autoscaler);
        // Accept a quarter of the simulated load, because newly started pods report no load yet and lower the average.
        let min_percent = i32::try_from(self.percent / 4).unwrap_or(i32::MAX);
        let look = async || match self.observed_cpu_percent(fault_context.cluster.access()).await {
            Ok(percent) if percent >= min_percent => Ok(percent),
            Ok(percent) => Err(format!("it sees {percent} %")),
            Err(why) => Err(why),
        };
        match poll_until(fault_context.progress.as_ref(), &what, SHOWS_WITHIN, look).await {
            Ok(percent) => Proof::Shown(CpuUsed { autoscaler: self.autoscaler.clone(), percent }.into()),
            Err(late) => Proof::Missing(late.into()),
        }
    }

    async fn is_healed(&self, fault_context: &FaultContext) -> Proof {
        let Scaled { namespace, kind, name, replicas, .. } = &self.scaled;
        let workload = WorkloadRef::new(kind, namespace, name);
        let what = format!("{name} to have {replicas} pods again");
        let is_back = |snapshot: &Snapshot| match workload.pods(snapshot).count() {
            count if i32::try_from(count) == Ok(*replicas) => Ok(()),
            count => Err(format!("it has {count}")),
        };
        let shown = ReplicasRestored { workload: name.clone(), replicas: *replicas }.into();
        fault_context.prove(&what, GONE_WITHIN, is_back, shown).await
    }
}

/// Pods report high CPU usage, so their autoscaler adds replicas.
#[derive(Debug, Serialize, Deserialize)]
pub struct PodsLoaded {
    pub scaled: Scaled,
    pub percent: u32,
}

#[async_trait]
impl Disturbance for PodsLoaded {
    fn name() -> &'static str {
        "load-pods"
    }

    fn description(&self) -> String {
        format!("simulate that pods of {} use {} % of their CPU requests", self.scaled.name, self.percent)
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        self.scaled.restore(cluster).await
    }
}
