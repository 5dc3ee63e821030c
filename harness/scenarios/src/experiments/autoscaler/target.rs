//! Autoscalers that can scale up on CPU usage, and their target workloads.

use gauntlet_checks::conformance::identity;
use gauntlet_checks::experiment::recording::ClusterState;
use gauntlet_cluster::access::error_message;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::load::Scaled;
use gauntlet_findings::built_in_check::BuiltInCheck;
use gauntlet_findings::{Error, Finding, built_in_check, findings};
use gauntlet_manifests::{Manifest, Manifests, list};
use gauntlet_model::Situation;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::object::ObjectFields;
use gauntlet_model::lint::LimitedUse;
use gauntlet_recording::{Check, CheckKind, Subject};
use k8s_openapi::api::autoscaling::v2::{
    HorizontalPodAutoscaler, HorizontalPodAutoscalerCondition, HorizontalPodAutoscalerStatus,
};
use kube::Api;
use serde_json::Value;
use std::time::Duration;

/// Pods that an autoscaler manages were under load.
pub const LOADED: Situation = Situation::unplanned("loaded", "while its pods are busy", "while its pods are busy");

findings! {
    NotMeasured { message: String } = "not-measured" => message.clone();
    NoAutoscaler = "no-autoscaler" => "it has no HorizontalPodAutoscaler";
    pub NoCpuAutoscaler = "no-cpu-autoscaler" => "no autoscaler can scale up on CPU usage";
}

/// Timeout for an autoscaler to get pod metrics. Metrics are scraped every 15 s, and a pod has none in its first
/// seconds.
const MEASURED_WITHIN: Duration = Duration::from_secs(90);

/// An autoscaler, and what it scales.
#[derive(Debug, Clone, PartialEq)]
pub struct Target {
    pub autoscaler: String,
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
pub fn targets(objects: &[Value], snapshot: &Snapshot) -> Vec<Target> {
    with_replicas(objects, |workload| Some(workload.counts(snapshot)?.1))
}

fn with_replicas(objects: &[Value], replicas_of: impl Fn(&WorkloadRef) -> Option<i32>) -> Vec<Target> {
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
        let autoscaler = scaler.name().to_owned();
        let minimum = spec["minReplicas"].as_u64().and_then(|number| u32::try_from(number).ok()).unwrap_or(1);
        let [scale_up, scale_down] = ["scaleUp", "scaleDown"].map(|direction| spec["behavior"][direction].clone());
        let target = Target {
            autoscaler,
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
pub async fn measured(ctx: &ScenarioContext, workloads: &[WorkloadRef]) -> Result<Vec<Target>, Error> {
    let targets = targets(ctx.deployed_objects(), &ctx.view().snapshot());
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
pub fn loaded(ctx: &ScenarioContext, workloads: &[WorkloadRef], before: &ClusterState) -> Vec<Target> {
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

impl Target {
    pub fn workload(&self) -> WorkloadRef {
        WorkloadRef::new(&self.scaled.kind, &self.scaled.namespace, &self.scaled.name)
    }

    /// A check of this autoscaler, under the contract's promise if there is one.
    pub fn check(&self, ctx: &ScenarioContext, name: CheckKind) -> Check {
        let promised =
            ctx.overlay_contract().autoscalers().find(|scaler| scaler.workload.name.value == self.scaled.name);
        let promise = promised.map(|scaler| scaler.promise);
        let check = ctx.check(name, promise.map_or(built_in_check::SCALES.id, |promise| promise.as_str()));
        check.when(LOADED).about(Subject::workload(&self.scaled.name))
    }

    /// The rules that the contract promises for this autoscaler's `spec.behavior`, and the id of that promise.
    /// `direction` is `scaleUp` or `scaleDown`.
    pub fn promised_rules<'a>(&self, ctx: &'a ScenarioContext, direction: &str) -> Option<(&'a str, &'a Value)> {
        let deployment = ctx.overlay_contract();
        let all = Manifest::rendered(ctx.deployed_objects());
        let manifests = Manifests::new(&all);
        let names_autoscaler = |entry: &&ObjectFields| {
            let found = identity::objects(deployment, &manifests, entry);
            found
                .iter()
                .any(|manifest| manifest.name() == self.autoscaler && manifest.namespace() == self.scaled.namespace)
        };
        deployment
            .objects()
            .filter(names_autoscaler)
            .find_map(|entry| Some((entry.promise.as_str(), entry.scaling_rules(direction)?)))
    }

    /// Waits until the autoscaler has pod metrics.
    ///
    /// # Errors
    /// The wait timed out. The finding has the message of the autoscaler's condition.
    pub async fn is_measured(&self, ctx: &ScenarioContext) -> Result<(), Finding> {
        let look = async || {
            let conditions = self.conditions(ctx).await?;
            let mut unable =
                conditions.iter().filter(|condition| condition.type_ == "AbleToScale" && condition.status == "False");
            if let Some(condition) = unable.next() {
                return Err(condition.message.clone().unwrap_or_default());
            }
            let active = conditions.into_iter().find(|condition| condition.type_ == "ScalingActive");
            let active = active.ok_or_else(|| "its controller has not reconciled it".to_owned())?;
            if active.status == "True" { Ok(()) } else { Err(active.message.unwrap_or_default()) }
        };
        let what = format!("{} to get pod metrics", self.autoscaler);
        let measured = ctx.poll_until(&what, MEASURED_WITHIN, look).await;
        measured.map_err(|late| Finding::from(NotMeasured { message: late.last_seen }))
    }

    /// Whether the autoscaler is down to the pods that its metrics ask for, so that neither its stabilization window
    /// nor its policies are keeping extra pods.
    pub async fn wants_no_fewer(&self, ctx: &ScenarioContext) -> bool {
        let conditions = self.conditions(ctx).await.unwrap_or_default();
        let is_settled = |condition: &HorizontalPodAutoscalerCondition| match condition.type_.as_str() {
            "ScalingActive" => condition.status == "True",
            "AbleToScale" => condition.reason.as_deref() == Some("ReadyForNewScale"),
            "ScalingLimited" => condition.status == "False",
            _ => true,
        };
        !conditions.is_empty() && conditions.iter().all(is_settled)
    }

    async fn conditions(&self, ctx: &ScenarioContext) -> Result<Vec<HorizontalPodAutoscalerCondition>, String> {
        Ok(self.status(ctx).await?.conditions.unwrap_or_default())
    }

    /// The autoscaler's status.
    ///
    /// # Errors
    /// The message of the failed API request.
    pub async fn status(&self, ctx: &ScenarioContext) -> Result<HorizontalPodAutoscalerStatus, String> {
        let api: Api<HorizontalPodAutoscaler> = Api::namespaced(ctx.access().client.clone(), &self.scaled.namespace);
        let found = api.get(&self.autoscaler).await.map_err(|error| error_message(&error))?;
        Ok(found.status.unwrap_or_default())
    }
}

/// Records a failed check for each promised autoscaler that the deployment lacks.
pub fn record_absent(ctx: &ScenarioContext, name: CheckKind, expected: &BuiltInCheck) {
    let manifests = Manifest::rendered(ctx.deployed_objects());
    let scalers = manifests.iter().filter(|manifest| manifest.kind() == "HorizontalPodAutoscaler");
    let scaled: Vec<&Value> = scalers.map(|scaler| &scaler.object["spec"]["scaleTargetRef"]["name"]).collect();
    let has_keda_scaler = manifests.iter().any(|manifest| manifest.kind() == "ScaledObject");
    if scaled.is_empty() && !has_keda_scaler && ctx.overlay_contract().expects(expected) {
        ctx.record_absent(ctx.check(name, expected.id), NoAutoscaler);
    }
    for promised in ctx.overlay_contract().autoscalers() {
        let workload = promised.workload.name.as_str();
        if scaled.iter().all(|target| **target != workload) {
            let check = ctx.check(name, promised.promise.as_str()).about(Subject::workload(workload));
            ctx.record_absent(check, NoAutoscaler);
        }
    }
}

/// Whether the deployment has or promises an autoscaler. The error says why the scenario is skipped.
pub fn has_autoscaler(deployment: OverlayContract<'_>, expected: &BuiltInCheck) -> Result<(), Finding> {
    let has_one = deployment.contract.has_autoscalers
        || deployment.autoscalers().next().is_some()
        || deployment.expects(expected);
    has_one.then_some(()).ok_or(Finding::from(NoAutoscaler))
}

/// The deployed rules, overridden by the promised ones.
pub fn merged(deployed: &Value, promised: &Value) -> Value {
    let fields = [deployed, promised].into_iter().filter_map(Value::as_object).flatten();
    Value::Object(fields.map(|(name, value)| (name.clone(), value.clone())).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{from_value, json};
    use std::sync::Arc;

    fn found(replicas: i32, spec: &Value) -> Vec<Target> {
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
        targets(&objects, &snapshot)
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

    #[test]
    fn promised_rules_override_deployed_ones() {
        let deployed = json!({"stabilizationWindowSeconds": 0, "selectPolicy": "Min"});
        let promised = json!({"stabilizationWindowSeconds": 300});
        let expected = json!({"stabilizationWindowSeconds": 300, "selectPolicy": "Min"});
        assert_eq!(merged(&deployed, &promised), expected);
        assert_eq!(merged(&deployed, &Value::Null), deployed);
    }
}
