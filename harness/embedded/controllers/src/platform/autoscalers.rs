//! The HorizontalPodAutoscaler controller: scales workloads by their pods' resource usage, within bounds and rate
//! limits.
//!
//! - [`utilization`]: the replica count that a metric proposes
//! - [`behavior`]: stabilization and rate limits
//!
//! Rules: kubernetes.io/docs/tasks/run-application/horizontal-pod-autoscale. Clusters without `metrics.k8s.io` only keep
//! workloads within their bounds, as Kubernetes does without a metrics server.

pub mod behavior;
pub mod utilization;

use std::collections::HashMap;
use std::time::Duration;

use behavior::History;
use chrono::{DateTime, Utc};
use embedded_apimachinery::object::{self, int_at, list_at, str_at};
use embedded_apimachinery::resource::{
    CUSTOM_RESOURCE_DEFINITIONS, DEPLOYMENTS, HORIZONTAL_POD_AUTOSCALERS, POD_METRICS, PODS, REPLICA_SETS,
    REPLICATION_CONTROLLERS, STATEFUL_SETS,
};
use embedded_apimachinery::selector::LabelSelector;
use embedded_apimachinery::{GroupResource, Object, ObjectKey, Status, timestamp};
use serde_json::{Value, json};
use utilization::{Measured, Proposal};

use crate::runtime::{Action, Change, Controller, Plan, Report, View};

/// The scalable resources, by kind.
const TARGETS: [(&str, GroupResource); 4] = [
    ("Deployment", DEPLOYMENTS),
    ("StatefulSet", STATEFUL_SETS),
    ("ReplicaSet", REPLICA_SETS),
    ("ReplicationController", REPLICATION_CONTROLLERS),
];

/// `--horizontal-pod-autoscaler-sync-period`.
const PERIOD: Duration = Duration::from_secs(15);

#[derive(Default)]
pub struct Autoscalers {
    known: HashMap<ObjectKey, Known>,
}

/// The controller's state for one autoscaler.
#[derive(Default)]
struct Known {
    uid: String,
    history: History,
    /// When its metrics were last evaluated.
    measured: Option<DateTime<Utc>>,
}

impl Controller for Autoscalers {
    fn component(&self) -> &'static str {
        "horizontal-pod-autoscaler"
    }

    fn watches(&self) -> Vec<GroupResource> {
        let others = [HORIZONTAL_POD_AUTOSCALERS, PODS, POD_METRICS, CUSTOM_RESOURCE_DEFINITIONS];
        others.into_iter().chain(TARGETS.map(|(_, resource)| resource)).collect()
    }

    /// Of a target's changes only `spec.replicas` triggers a reconcile; the periodic sync picks up the rest.
    fn keys(&self, view: &View, change: &Change) -> Vec<ObjectKey> {
        let concerns = |field: &str| {
            let value = |object: &Option<Object>| object.as_deref().map(|object| object["spec"][field].clone());
            value(&change.before) != value(&change.after)
        };
        if change.resource == HORIZONTAL_POD_AUTOSCALERS {
            let fields = ["minReplicas", "maxReplicas", "metrics", "behavior", "scaleTargetRef"];
            return if fields.into_iter().any(concerns) { vec![change.key()] } else { Vec::new() };
        }
        if !TARGETS.iter().any(|(_, resource)| *resource == change.resource) || !concerns("replicas") {
            return Vec::new();
        }
        let target = change.key();
        let scales = |autoscaler: &Value| {
            resource_of(autoscaler) == Some(change.resource.clone()) && target_name(autoscaler) == target.name
        };
        let autoscalers = view.list(&HORIZONTAL_POD_AUTOSCALERS, &target.namespace);
        autoscalers.filter(|autoscaler| scales(autoscaler)).map(|autoscaler| ObjectKey::of(autoscaler)).collect()
    }

    fn plan(&mut self, view: &View, key: &ObjectKey, now: DateTime<Utc>) -> Plan {
        let Some(autoscaler) = view.get(&HORIZONTAL_POD_AUTOSCALERS, key) else {
            self.known.remove(key);
            return Plan::default();
        };
        let known = self.known.entry(key.clone()).or_default();
        if known.uid != object::uid(autoscaler) {
            *known = Known { uid: object::uid(autoscaler).to_owned(), ..Known::default() };
        }
        let mut plan = known.reconcile(view, autoscaler, now);
        plan.recheck_after(known.due(now));
        plan
    }
}

impl Known {
    /// The time until the next evaluation of the metrics.
    fn due(&self, now: DateTime<Utc>) -> Duration {
        let since = self.measured.and_then(|last| (now - last).to_std().ok()).unwrap_or_default();
        PERIOD.checked_sub(since).filter(|rest| !rest.is_zero()).unwrap_or(PERIOD)
    }

    fn reconcile(&mut self, view: &View, autoscaler: &Object, now: DateTime<Utc>) -> Plan {
        let mut next = Next::of(autoscaler);
        let (resource, target) = match target(view, autoscaler) {
            Ok((_, target)) if object::is_deleting(target) => return Plan::default(),
            Ok(found) => found,
            Err(why) => {
                let message = format!("the HPA controller was unable to get the target's current scale: {why}");
                next.condition("AbleToScale", false, "FailedGetScale", message);
                return next.plan(autoscaler);
            }
        };
        let spec = &autoscaler["spec"];
        let replicas = int_at(target, "/spec/replicas").unwrap_or(1);
        next.status["currentReplicas"] = int_at(target, "/status/replicas").unwrap_or(0).into();
        let able = "the HPA controller was able to get the target's current scale";
        next.condition("AbleToScale", true, "SucceededGetScale", able);
        if replicas == 0 {
            let off = "scaling is disabled since the replica count of the target is zero";
            next.condition("ScalingActive", false, "ScalingDisabled", off);
            return next.plan(autoscaler);
        }
        let (wanted, reason) = match bounded(spec, replicas) {
            Some((wanted, reason)) => (wanted, reason.to_owned()),
            // A change of the target's replicas does not shorten the sync period.
            None if self.measured.is_some_and(|last| (now - last).to_std().unwrap_or_default() < PERIOD) => {
                return Plan::default();
            }
            None => {
                self.measured = Some(now);
                match self.measure(view, autoscaler, target, &mut next, now) {
                    Some(decided) => decided,
                    None => return next.plan(autoscaler),
                }
            }
        };
        next.status["desiredReplicas"] = wanted.into();
        let scale = (wanted != replicas).then(|| scaled(autoscaler, resource, target, wanted, &reason));
        if scale.is_some() {
            self.history.scaled(wanted - replicas, now);
            next.status["lastScaleTime"] = timestamp::format(now).into();
            let done = format!("the HPA controller was able to update the target scale to {wanted}");
            next.condition("AbleToScale", true, "SucceededRescale", done);
        }
        let mut plan = next.plan(autoscaler);
        plan.actions.extend(scale);
        plan
    }

    /// The replica count that the metrics call for, and the reason. `None` if no metric is usable.
    fn measure(
        &mut self,
        view: &View,
        autoscaler: &Object,
        target: &Object,
        next: &mut Next,
        now: DateTime<Utc>,
    ) -> Option<(i64, String)> {
        let replicas = int_at(target, "/spec/replicas").unwrap_or(1);
        let selector = LabelSelector::from_object(target.pointer("/spec/selector")).unwrap_or_default();
        let pods = view.list(&PODS, object::namespace(target)).filter(|pod| selector.matches_object(pod));
        let pods = pods.map(|pod| Measured { pod, metrics: view.get(&POD_METRICS, &ObjectKey::of(pod)) });
        let pods: Vec<Measured<'_>> = pods.collect();
        let metrics = list_at(autoscaler, "/spec/metrics").iter();
        let found: Vec<Result<Proposal, _>> =
            metrics.map(|metric| utilization::proposal(metric, &pods, replicas, has_metrics(view), now)).collect();
        let failed = found.iter().find_map(|found| found.as_ref().err());
        let highest = found.iter().flatten().max_by_key(|proposal| proposal.replicas);
        let current = |found: &Result<Proposal, _>| match found {
            Ok(proposal) => proposal.current.clone(),
            Err(_) => json!({"type": ""}),
        };
        next.status["currentMetrics"] = found.iter().map(current).collect();
        // A failed metric might need more replicas, so the remaining metrics may only scale up.
        let usable = highest.filter(|highest| failed.is_none() || highest.replicas > replicas);
        let Some(proposal) = usable else {
            if let Some((reason, why)) = failed {
                let message = format!("the HPA was unable to compute the replica count: {why}");
                next.condition("ScalingActive", false, reason, message);
                next.warning = Some((reason, why.clone()));
            }
            return None;
        };
        let active = format!("the HPA was able to successfully calculate a replica count from {}", proposal.name);
        next.condition("ScalingActive", true, "ValidMetricFound", active);
        let decision = self.history.decide(&autoscaler["spec"], replicas, proposal.replicas, now);
        next.condition("AbleToScale", true, decision.able.0, decision.able.1);
        next.condition("ScalingLimited", decision.is_limited, decision.limit.0, decision.limit.1);
        let reason = match decision.replicas > replicas {
            true => format!("{} above target", proposal.name),
            false => "All metrics below target".to_owned(),
        };
        Some((decision.replicas, reason))
    }
}

/// An autoscaler's next status.
struct Next {
    status: Value,
    warning: Option<(&'static str, String)>,
}

impl Next {
    fn of(autoscaler: &Object) -> Self {
        Self { status: autoscaler["status"].clone(), warning: None }
    }

    fn condition(&mut self, kind: &str, is_true: bool, reason: &str, message: impl Into<String>) {
        let status = if is_true { "True" } else { "False" };
        let mut conditions = list_at(&self.status, "/conditions").to_vec();
        let known = conditions.iter_mut().find(|condition| condition["type"] == kind);
        let since =
            known.as_ref().filter(|known| known["status"] == status).map(|known| known["lastTransitionTime"].clone());
        let condition = json!({"type": kind, "status": status, "lastTransitionTime": since.unwrap_or_else(|| timestamp::now().into()),
            "reason": reason, "message": message.into()});
        match known {
            Some(known) => *known = condition,
            None => conditions.push(condition),
        }
        self.status["conditions"] = conditions.into();
    }

    fn plan(self, autoscaler: &Object) -> Plan {
        let mut plan = Plan::default();
        if let Some((reason, message)) = self.warning {
            plan.push(Action::warning(autoscaler, reason, message));
        }
        if self.status != autoscaler["status"] {
            plan.push(Action::set_status(HORIZONTAL_POD_AUTOSCALERS, autoscaler, self.status));
        }
        plan
    }
}

fn has_metrics(view: &View) -> bool {
    view.get(&CUSTOM_RESOURCE_DEFINITIONS, &ObjectKey::new("", POD_METRICS.to_string())).is_some()
}

fn target<'a>(view: &'a View, autoscaler: &Value) -> Result<(GroupResource, &'a Object), String> {
    let reference = &autoscaler["spec"]["scaleTargetRef"];
    let resource = resource_of(autoscaler).ok_or_else(|| {
        format!("no matches for kind {:?} in group {:?}", str_at(reference, "/kind"), target_group(reference))
    })?;
    let name = target_name(autoscaler);
    let found = view.get(&resource, &ObjectKey::new(object::namespace(autoscaler), name));
    found.map(|target| (resource.clone(), target)).ok_or_else(|| Status::not_found(&resource, name).message)
}

fn scaled(autoscaler: &Object, resource: GroupResource, target: &Object, replicas: i64, reason: &str) -> Action {
    let mut scaled = Value::clone(target);
    scaled["spec"]["replicas"] = replicas.into();
    let message = format!("New size: {replicas}; reason: {reason}");
    Action::update(resource, scaled).reported(Report {
        about: autoscaler.clone(),
        failed: ("FailedRescale", format!("{message}; error: {{error}}")),
        done: ("SuccessfulRescale", message),
    })
}

fn resource_of(autoscaler: &Value) -> Option<GroupResource> {
    let reference = &autoscaler["spec"]["scaleTargetRef"];
    let (kind, group) = (str_at(reference, "/kind"), target_group(reference));
    TARGETS.into_iter().find(|(name, resource)| *name == kind && resource.group == group).map(|(_, resource)| resource)
}

/// The group of a target's `apiVersion`. The version is ignored: the API's preferred one is used.
fn target_group(reference: &Value) -> &str {
    str_at(reference, "/apiVersion").split_once('/').map_or("", |(group, _)| group)
}

fn target_name(autoscaler: &Value) -> &str {
    str_at(autoscaler, "/spec/scaleTargetRef/name")
}

/// If the replica count is outside the autoscaler's bounds: the bound to scale to, and the reason.
fn bounded(spec: &Value, replicas: i64) -> Option<(i64, &'static str)> {
    let (least, most) = (int_at(spec, "/minReplicas").unwrap_or(1), int_at(spec, "/maxReplicas").unwrap_or(i64::MAX));
    match replicas {
        _ if replicas > most => Some((most, "Current number of replicas above Spec.MaxReplicas")),
        _ if replicas < least => Some((least, "Current number of replicas below Spec.MinReplicas")),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::Cluster;

    /// A cluster with a Deployment of `replicas` replicas, which an autoscaler keeps between 2 and 4.
    fn cluster(replicas: i64) -> Cluster {
        let mut cluster = Cluster::new(vec![Box::new(Autoscalers::default())]);
        let labels = json!({"app": "web"});
        let spec = json!({"replicas": replicas, "selector": {"matchLabels": labels}});
        cluster.create(&DEPLOYMENTS, json!({"metadata": {"name": "web"}, "spec": spec}));
        let container = json!({"name": "c", "resources": {"requests": {"cpu": "100m"}}});
        for n in 0..replicas {
            let name = format!("web-{n}");
            cluster.create(
                &PODS,
                json!({"metadata": {"name": name, "labels": labels}, "spec": {"containers": [container]}}),
            );
        }
        cluster.start_pods();
        let target = json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"});
        let cpu = json!({"name": "cpu", "target": {"type": "Utilization", "averageUtilization": 50}});
        let metrics = json!([{"type": "Resource", "resource": cpu}]);
        let spec = json!({"scaleTargetRef": target, "minReplicas": 2, "maxReplicas": 4, "metrics": metrics});
        let autoscaler =
            json!({"kind": "HorizontalPodAutoscaler", "metadata": {"name": "web"}, "spec": spec, "status": {}});
        cluster.create(&HORIZONTAL_POD_AUTOSCALERS, autoscaler);
        cluster.settle();
        cluster
    }

    /// Like `cluster`, with metrics that report `cpu` for each pod.
    fn measured(replicas: i64, cpu: &str) -> Cluster {
        let cluster = cluster(0);
        let definition = json!({"metadata": {"name": "pods.metrics.k8s.io"}});
        embedded_apimachinery::Store::create(&cluster.store, &CUSTOM_RESOURCE_DEFINITIONS, definition).unwrap();
        for n in 0..replicas {
            let usage = json!([{"name": "c", "usage": {"cpu": cpu}}]);
            cluster.create(&POD_METRICS, json!({"metadata": {"name": format!("web-{n}")}, "containers": usage}));
            let container = json!({"name": "c", "resources": {"requests": {"cpu": "100m"}}});
            let metadata = json!({"name": format!("web-{n}"), "labels": {"app": "web"}});
            cluster.create(&PODS, json!({"metadata": metadata, "spec": {"containers": [container]}}));
        }
        cluster.start_pods();
        cluster.list(&PODS).iter().for_each(|pod| {
            cluster.modify(&PODS, object::name(pod), "status", &|pod| {
                pod["status"]["startTime"] = timestamp::now().into()
            });
        });
        let mut cluster = cluster;
        cluster.modify(&DEPLOYMENTS, "web", "", &|web| web["spec"]["replicas"] = replicas.into());
        cluster.settle();
        cluster
    }

    fn replicas(cluster: &Cluster) -> Value {
        cluster.find(&DEPLOYMENTS, "web").unwrap()["spec"]["replicas"].clone()
    }

    fn condition(cluster: &Cluster, kind: &str) -> String {
        let autoscaler = cluster.find(&HORIZONTAL_POD_AUTOSCALERS, "web").unwrap();
        let condition = object::condition(&autoscaler, kind).unwrap();
        format!("{} {}", str_at(condition, "/status"), str_at(condition, "/reason"))
    }

    #[test]
    fn a_workload_is_kept_within_the_bounds_of_its_autoscaler_also_without_metrics() {
        for (given, expected) in [(1, 2), (2, 2), (3, 3), (9, 4), (0, 0)] {
            assert_eq!(replicas(&cluster(given)), json!(expected), "{given}");
        }
        let event = "HorizontalPodAutoscaler/web: SuccessfulRescale: New size: 2; reason: Current number of replicas \
                     below Spec.MinReplicas";
        assert_eq!(cluster(1).events()[0], event);
        assert_eq!(condition(&cluster(2), "ScalingActive"), "False FailedGetResourceMetric");
        assert_eq!(condition(&cluster(0), "ScalingActive"), "False ScalingDisabled");
    }

    #[test]
    fn a_target_is_found_by_the_group_of_its_kind() {
        for (version, kind, expected) in [
            ("apps/v1", "Deployment", Some(DEPLOYMENTS)),
            ("apps/v1beta1", "StatefulSet", Some(STATEFUL_SETS)),
            ("v1", "ReplicationController", Some(REPLICATION_CONTROLLERS)),
            ("extensions/v1beta1", "Deployment", None),
            ("v1", "Deployment", None),
            ("argoproj.io/v1alpha1", "Rollout", None),
        ] {
            let target = json!({"apiVersion": version, "kind": kind, "name": "web"});
            assert_eq!(resource_of(&json!({"spec": {"scaleTargetRef": target}})), expected, "{version} {kind}");
        }
    }

    #[test]
    fn an_unknown_target_is_not_scaled() {
        let mut cluster = cluster(2);
        cluster.modify(&HORIZONTAL_POD_AUTOSCALERS, "web", "", &|scaler| {
            scaler["spec"]["scaleTargetRef"]["apiVersion"] = "extensions/v1beta1".into();
        });
        cluster.modify(&DEPLOYMENTS, "web", "", &|web| web["spec"]["replicas"] = 9.into());
        cluster.settle();
        assert_eq!((replicas(&cluster), condition(&cluster, "AbleToScale")), (json!(9), "False FailedGetScale".into()));
    }

    #[test]
    fn high_usage_scales_up_to_the_maximum() {
        let busy = measured(2, "75m");
        assert_eq!(replicas(&busy), json!(3));
        assert_eq!(condition(&busy, "ScalingActive"), "True ValidMetricFound");
        assert_eq!(condition(&busy, "AbleToScale"), "True SucceededRescale");
        let very_busy = measured(2, "400m");
        assert_eq!(replicas(&very_busy), json!(4));
        assert_eq!(condition(&very_busy, "ScalingLimited"), "True TooManyReplicas");
        assert_eq!(replicas(&measured(2, "50m")), json!(2));
    }
}
