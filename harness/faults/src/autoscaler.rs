//! The autoscalers that can scale up on CPU usage, and their workloads.

use gauntlet_checks::experiment::recording::ClusterState;
use gauntlet_checks::thresholds::{Step, steps};
use gauntlet_cluster::access::{Access, error_message, unless_missing};
use gauntlet_cluster::live::LiveContext;
use gauntlet_cluster::not_yet;
use gauntlet_cluster::poll::NotYet;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_manifests::{Manifest, Manifests, list};
use gauntlet_model::lint::LimitedUse;
use k8s_openapi::api::apps::v1::{Deployment, StatefulSet};
use k8s_openapi::api::autoscaling::v2::{
    HorizontalPodAutoscaler, HorizontalPodAutoscalerCondition, HorizontalPodAutoscalerStatus,
};
use kube::Api;
use kube::api::{Patch, PatchParams};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::time::Duration;

findings! {
    NotMeasured { message: String } = "not-measured" => message.clone();
    pub NoCpuAutoscaler = "no-cpu-autoscaler" => "no autoscaler can scale up on CPU usage";
}

/// Timeout for an autoscaler to get pod metrics. Metrics are scraped every 15 s, and a pod has none in its first
/// seconds.
const MEASURED_WITHIN: Duration = Duration::from_secs(90);

/// An autoscaler, and what it scales.
#[derive(Debug, Clone, PartialEq)]
pub struct Autoscaler {
    pub name: String,
    pub scaled: Scaled,
    /// Target CPU utilization, in percent of the request.
    pub target_utilization: u32,
    pub maximum: i32,
    pub minimum: u32,
    /// `spec.behavior.scaleUp`, or null.
    pub scale_up: Value,
    /// `spec.behavior.scaleDown`, or null.
    pub scale_down: Value,
    /// Set if CPU limits keep the pods from ever reaching the target. The simulated load would not reveal that.
    pub unreachable: Option<LimitedUse>,
}

/// The autoscalers that can scale up on CPU usage.
pub fn autoscalers(objects: &[Value], snapshot: &Snapshot) -> Vec<Autoscaler> {
    with_replicas(objects, |workload| Some(workload.counts(snapshot)?.1))
}

fn with_replicas(objects: &[Value], replicas_of: impl Fn(&WorkloadRef) -> Option<i32>) -> Vec<Autoscaler> {
    let manifests = Manifest::rendered(objects);
    let manifests = Manifests::new(&manifests);
    let target = |scaler: &Manifest| {
        let spec = &scaler.object["spec"];
        let scaled = manifests.workloads.iter().find(|workload| workload.is_scaled_by(scaler))?;
        let workload = WorkloadRef::new(scaled.kind, scaled.namespace, scaled.name);
        let replicas = replicas_of(&workload)?;
        let unreachable = gauntlet_model::lint::unreachable(scaled, spec);
        let maximum = i32::try_from(spec["maxReplicas"].as_i64()?).ok()?;
        let labels = scaled.labels().into_iter().map(|(name, value)| (name.to_owned(), value.to_owned()));
        let scaled = Scaled {
            namespace: workload.namespace,
            kind: workload.kind,
            name: workload.name,
            labels: labels.collect(),
            replicas,
        };
        let name = scaler.name().to_owned();
        let minimum = spec["minReplicas"].as_u64().and_then(|number| u32::try_from(number).ok()).unwrap_or(1);
        let [scale_up, scale_down] = ["scaleUp", "scaleDown"].map(|direction| spec["behavior"][direction].clone());
        let target = Autoscaler {
            name,
            scaled,
            target_utilization: target_utilization(spec)?,
            maximum,
            minimum,
            scale_up,
            scale_down,
            unreachable,
        };
        (replicas > 0 && replicas < maximum).then_some(target)
    };
    manifests.by_kind("HorizontalPodAutoscaler").filter_map(target).collect()
}

/// The autoscalers of these workloads, once they have metrics.
///
/// # Errors
/// A workload has no autoscaler, or its autoscaler gets no metrics.
pub async fn measured(ctx: &LiveContext, workloads: &[WorkloadRef]) -> Result<Vec<Autoscaler>, Error> {
    let targets = autoscalers(ctx.deployed_objects(), &ctx.view().snapshot());
    let mut found = Vec::new();
    for WorkloadRef { namespace, name, .. } in workloads {
        let target = targets.iter().find(|target| target.scaled.namespace == *namespace && target.scaled.name == *name);
        let target = target.ok_or_else(|| Error::input(format!("no autoscaler can scale {name} up on CPU usage")))?;
        let measured = target.is_measured(ctx).await;
        measured.map_err(|why| Error::harness(format!("the autoscaler of {name} has no metrics: {why}")))?;
        found.push(target.clone());
    }
    Ok(found)
}

/// The autoscalers of these workloads, as they were `before` the load.
pub fn loaded(ctx: &LiveContext, workloads: &[WorkloadRef], before: &ClusterState) -> Vec<Autoscaler> {
    let replicas = |workload: &WorkloadRef| {
        workloads.iter().find(|loaded| (&loaded.namespace, &loaded.name) == (&workload.namespace, &workload.name))?;
        i32::try_from(before.workload(&workload.namespace, &workload.name)?.wanted?).ok()
    };
    with_replicas(ctx.deployed_objects(), replicas)
}

/// Target CPU utilization, in percent of the request. An autoscaler without `spec.metrics` scales on CPU.
fn target_utilization(spec: &Value) -> Option<u32> {
    /// The Kubernetes default.
    const DEFAULT: u32 = 80;
    let mut metrics = list(spec, "metrics").peekable();
    if metrics.peek().is_none() {
        return Some(
            spec["targetCPUUtilizationPercentage"]
                .as_u64()
                .and_then(|number| number.try_into().ok())
                .unwrap_or(DEFAULT),
        );
    }
    let cpu = metrics.find(|metric| metric["resource"]["name"] == "cpu")?;
    u32::try_from(cpu["resource"]["target"]["averageUtilization"].as_u64()?).ok()
}

impl Autoscaler {
    pub fn workload(&self) -> WorkloadRef {
        WorkloadRef::new(&self.scaled.kind, &self.scaled.namespace, &self.scaled.name)
    }

    /// The usage levels for the autoscaler's promised targets. Empty if the contract has no target for it.
    pub fn promised_steps(&self, ctx: &LiveContext) -> Vec<Step> {
        let promised =
            ctx.overlay_contract().autoscalers().find(|scaler| scaler.workload.name.value == self.scaled.name);
        promised.map(|scaler| steps(scaler.cpu_percent, scaler.memory_percent)).unwrap_or_default()
    }

    /// Waits until the autoscaler has pod metrics.
    ///
    /// # Errors
    /// The wait timed out. The finding has the message of the autoscaler's condition.
    pub async fn is_measured(&self, ctx: &LiveContext) -> Result<(), Finding> {
        let look = async || {
            let conditions = self.conditions(ctx).await?;
            let mut unable =
                conditions.iter().filter(|condition| condition.type_ == "AbleToScale" && condition.status == "False");
            if let Some(condition) = unable.next() {
                return Err(NotYet(condition.message.clone().unwrap_or_default()));
            }
            let active = conditions.into_iter().find(|condition| condition.type_ == "ScalingActive");
            let active = active.ok_or(not_yet!("its controller has not reconciled it"))?;
            if active.status == "True" { Ok(()) } else { Err(NotYet(active.message.unwrap_or_default())) }
        };
        let what = format!("{} to get pod metrics", self.name);
        let measured = ctx.poll_until(&what, MEASURED_WITHIN, look).await;
        measured.map_err(|late| Finding::from(NotMeasured { message: late.last_seen.0 }))
    }

    /// Whether the autoscaler is down to the pods that its metrics ask for, so that neither its stabilization window
    /// nor its policies are keeping extra pods.
    pub async fn wants_no_fewer(&self, ctx: &LiveContext) -> bool {
        let conditions = self.conditions(ctx).await.unwrap_or_default();
        let is_settled = |condition: &HorizontalPodAutoscalerCondition| match condition.type_.as_str() {
            "ScalingActive" => condition.status == "True",
            "AbleToScale" => condition.reason.as_deref() == Some("ReadyForNewScale"),
            "ScalingLimited" => condition.status == "False",
            _ => true,
        };
        !conditions.is_empty() && conditions.iter().all(is_settled)
    }

    async fn conditions(&self, ctx: &LiveContext) -> Result<Vec<HorizontalPodAutoscalerCondition>, NotYet> {
        Ok(self.status(ctx).await?.conditions.unwrap_or_default())
    }

    /// The autoscaler's status.
    ///
    /// # Errors
    /// The message of the failed API request.
    pub async fn status(&self, ctx: &LiveContext) -> Result<HorizontalPodAutoscalerStatus, NotYet> {
        let api: Api<HorizontalPodAutoscaler> = Api::namespaced(ctx.access().client.clone(), &self.scaled.namespace);
        let found = api.get(&self.name).await.map_err(|error| NotYet(error_message(&error)))?;
        Ok(found.status.unwrap_or_default())
    }
}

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
    pub(crate) fn load_id(&self) -> String {
        format!("{}/{}", self.namespace, self.name)
    }

    /// Removes the load and leaves scaling down to the autoscaler.
    pub async fn remove_load(&self, cluster: &dyn gauntlet_cluster::Cluster) -> Result<(), Error> {
        cluster.pod_load()?.unload(&self.load_id()).await
    }

    /// Scales the workload back to its original replica count, and replaces the load of an active `load` fault
    /// with a new load. `cpu` and `memory` are percentages of the pods' resource requests. Healing the fault also
    /// removes the new load.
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

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{from_value, json};
    use std::sync::Arc;

    fn found(replicas: i32, spec: &Value) -> Vec<Autoscaler> {
        let metadata = json!({"name": "web", "namespace": "shop"});
        let labels = json!({"app": "web"});
        let template = json!({"metadata": {"labels": labels}, "spec": {"containers": [{"name": "c"}]}});
        let spec_of_web = json!({"replicas": replicas, "selector": {"matchLabels": labels}, "template": template});
        let mut web = json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": spec_of_web});
        let mut scaler = json!({
            "kind": "HorizontalPodAutoscaler",
            "metadata": {"name": "web-hpa", "namespace": "shop"},
            "spec": spec,
        });
        scaler["spec"]["scaleTargetRef"] = json!({"kind": "Deployment", "name": "web"});
        let objects = [web.clone(), scaler];
        web["status"] = json!({"replicas": replicas});
        let snapshot = Snapshot { deployments: vec![Arc::new(from_value(web).unwrap())], ..Snapshot::default() };
        autoscalers(&objects, &snapshot)
    }

    #[test]
    fn only_autoscalers_that_can_scale_up_on_cpu_are_tested() {
        let by = |name: &str| {
            json!([{
                "type": "Resource",
                "resource": {"name": name, "target": {"averageUtilization": 70}},
            }])
        };
        for (replicas, spec, target_utilization) in [
            (2, json!({"maxReplicas": 5, "metrics": by("cpu")}), Some(70)),
            (2, json!({"maxReplicas": 5}), Some(80)),
            (2, json!({"maxReplicas": 5, "targetCPUUtilizationPercentage": 50}), Some(50)),
            (2, json!({"maxReplicas": 5, "metrics": by("memory")}), None),
            (5, json!({"maxReplicas": 5, "metrics": by("cpu")}), None),
            (0, json!({"maxReplicas": 5, "metrics": by("cpu")}), None),
        ] {
            let found = found(replicas, &spec);
            assert_eq!(found.first().map(|target| target.target_utilization), target_utilization, "{replicas} {spec}");
        }
    }
}
