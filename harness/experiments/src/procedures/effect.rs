//! Checks whether a procedure had its expected effect. Pure.

use crate::procedures::section::Effect;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{jobs, nodes, ready};
use gauntlet_core::contract::Deployment;
use k8s_openapi::api::apps::v1;
use k8s_openapi::api::core::v1::{Pod, PodTemplateSpec};
use kube::ResourceExt;
use std::collections::{BTreeMap, BTreeSet};

/// Pod templates of Deployments, by namespace and name.
pub type Templates = BTreeMap<(String, String), PodTemplateSpec>;

/// An expected effect, with the state before the first command.
pub struct Expected<'a> {
    deployment: Deployment<'a>,
    effect: &'a Effect,
    node: Option<&'a str>,
    templates: &'a Templates,
    /// Uids of the pods or the Job that must be replaced.
    old: BTreeSet<String>,
}

impl<'a> Expected<'a> {
    /// `node` is the node to drain; `templates` are those that a rollback must restore.
    pub fn new(
        deployment: Deployment<'a>,
        effect: &'a Effect,
        node: Option<&'a str>,
        templates: &'a Templates,
        snapshot: &Snapshot,
    ) -> Self {
        let mut expected = Self { deployment, effect, node, templates, old: BTreeSet::new() };
        expected.old = match effect {
            Effect::RolledOut(_) | Effect::RolledBack(_) => {
                let workloads: Vec<WorkloadRef> = expected.workloads().collect();
                workloads.iter().flat_map(|workload| workload.pods(snapshot)).filter_map(|pod| pod.uid()).collect()
            }
            Effect::JobSucceeded(_) => {
                let found = |job: WorkloadRef| ready::find(&snapshot.jobs, (&job.namespace, &job.name));
                expected.workloads().filter_map(found).filter_map(|job| job.uid()).collect()
            }
            Effect::Drained => {
                snapshot.pods.iter().filter(|pod| leaves(pod, node)).filter_map(|pod| pod.uid()).collect()
            }
            Effect::Reloaded(_) => BTreeSet::new(),
        };
        expected
    }

    /// Whether there is anything on which the effect can be observed.
    pub fn can_show(&self) -> bool {
        !self.old.is_empty()
    }

    /// The parts of the effect that are still missing.
    pub fn unmet(&self, snapshot: &Snapshot) -> Vec<String> {
        match self.effect {
            Effect::RolledOut(_) | Effect::RolledBack(_) => {
                self.workloads().filter_map(|workload| self.unmet_by_deployment(&workload, snapshot)).collect()
            }
            Effect::JobSucceeded(_) => self.workloads().filter_map(|job| self.unmet_by_job(&job, snapshot)).collect(),
            Effect::Drained => self.unmet_by_node(snapshot).into_iter().collect(),
            Effect::Reloaded(_) => vec![],
        }
    }

    fn workloads(&self) -> impl Iterator<Item = WorkloadRef> {
        let named = self.effect.workloads().iter().filter_map(move |name| self.deployment.workload(name));
        named.map(|workload| WorkloadRef::new(workload.kind.as_str(), &workload.namespace.value, &workload.name.value))
    }

    fn unmet_by_deployment(&self, workload: &WorkloadRef, snapshot: &Snapshot) -> Option<String> {
        let name = &workload.name;
        let Some(found) = ready::find(&snapshot.deployments, (&workload.namespace, &workload.name)) else {
            return Some(format!("there is no Deployment {name}"));
        };
        let left = workload.pods(snapshot).filter(|pod| self.is_old(pod)).count();
        if left > 0 {
            return Some(format!("{left} old pods of {name} remain"));
        }
        if !is_complete(found) {
            return Some(format!("{name} is not rolled out"));
        }
        let before = self.templates.get(&(workload.namespace.clone(), name.clone()));
        let is_back = before == found.spec.as_ref().map(|spec| &spec.template);
        (matches!(self.effect, Effect::RolledBack(_)) && !is_back)
            .then(|| format!("{name} does not have the template from before its release"))
    }

    fn unmet_by_job(&self, job: &WorkloadRef, snapshot: &Snapshot) -> Option<String> {
        let found = ready::find(&snapshot.jobs, (&job.namespace, &job.name));
        if found.and_then(|found| found.uid()).is_some_and(|uid| self.old.contains(&uid)) {
            return Some(format!("{} has not been recreated", job.name));
        }
        match jobs::ended(snapshot, &job.namespace, &job.name) {
            Ok(ended) if ended.succeeded => None,
            Ok(ended) => Some(format!("{} has failed: {}", job.name, ended.why)),
            Err(state) => Some(format!("{}: {state}", job.name)),
        }
    }

    fn unmet_by_node(&self, snapshot: &Snapshot) -> Option<String> {
        let node = self.node?;
        let left = snapshot.pods.iter().filter(|pod| self.is_old(pod)).count();
        let found = snapshot.nodes.iter().find(|it| it.name_any() == node);
        let is_cordoned = found.is_none_or(|it| it.spec.as_ref().is_some_and(|spec| spec.unschedulable == Some(true)));
        match (left, is_cordoned) {
            (0, false) if nodes::is_ready(snapshot, node) => None,
            (0, _) => Some(format!("{node} is cordoned or not ready")),
            (left, _) => Some(format!("{left} pods have not left {node}")),
        }
    }

    fn is_old(&self, pod: &Pod) -> bool {
        pod.uid().is_some_and(|uid| self.old.contains(&uid))
    }
}

/// Whether a drain evicts the pod: it skips DaemonSet pods and finished pods.
fn leaves(pod: &Pod, node: Option<&str>) -> bool {
    let is_there = node.is_some() && pod.spec.as_ref().and_then(|spec| spec.node_name.as_deref()) == node;
    let mut owners = pod.owner_references().iter().filter(|owner| owner.controller == Some(true));
    is_there && !ready::is_finished(pod) && owners.any(|owner| !["DaemonSet", "Node"].contains(&owner.kind.as_str()))
}

/// Whether all pods of a Deployment are updated and available, as `kubectl rollout status` determines it.
pub fn is_complete(deployment: &v1::Deployment) -> bool {
    let Some(spec) = &deployment.spec else { return false };
    let Some(status) = &deployment.status else { return false };
    let wanted = spec.replicas.unwrap_or(1);
    let counts = [status.replicas, status.updated_replicas, status.available_replicas];
    status.observed_generation >= deployment.metadata.generation
        && counts.iter().all(|count| count.unwrap_or(0) == wanted)
}

/// Whether a Deployment runs the images of that template, and no others.
pub fn has_images_of(deployment: &v1::Deployment, before: &PodTemplateSpec) -> bool {
    fn images(template: &PodTemplateSpec) -> Vec<Option<&String>> {
        let containers =
            template.spec.iter().flat_map(|spec| spec.init_containers.iter().flatten().chain(&spec.containers));
        containers.map(|container| container.image.as_ref()).collect()
    }
    is_complete(deployment) && deployment.spec.as_ref().is_some_and(|spec| images(&spec.template) == images(before))
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_core::yaml;
    use serde_json::{Value, json};
    use std::sync::Arc;

    const SHOP: &str = "
name: shop
title: A shop
document: none
overlays: {production: {path: deploy, default: true}}
promises: []
prerequisites: {namespaces: [shop]}
workloads:
  - {name: web, kind: Deployment, namespace: shop, labels: {app: web}}
  - {name: init, kind: Job, namespace: shop, labels: {app: init}}
";

    fn deployment(image: &str, updated: i32) -> Arc<v1::Deployment> {
        let template = json!({"spec": {"containers": [{"name": "web", "image": image}]}});
        let deployment = json!({"metadata": {"name": "web", "namespace": "shop", "generation": 2},
            "spec": {"replicas": 1, "selector": {}, "template": template},
            "status": {"observedGeneration": 2, "replicas": 1, "updatedReplicas": updated, "availableReplicas": 1}});
        Arc::new(serde_json::from_value(deployment).unwrap())
    }

    fn pod(uid: &str) -> Arc<Pod> {
        let owner =
            json!({"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "web-1", "uid": "r", "controller": true});
        let pod = json!({
            "metadata": {
                "name": uid,
                "namespace": "shop",
                "uid": uid,
                "labels": {"pod-template-hash": "1"},
                "ownerReferences": [owner],
            },
            "spec": {"nodeName": "one", "containers": []},
        });
        Arc::new(serde_json::from_value(pod).unwrap())
    }

    /// The unmet parts of an effect after commands changed `before` to `after`.
    fn lacking(effect: &str, before: &Snapshot, after: &Snapshot) -> Vec<String> {
        let contract = crate::systems::parse("system.yaml", SHOP).unwrap();
        let effect: Effect = yaml::parse("system.yaml", effect).unwrap();
        let template = deployment("web:1", 1).spec.as_ref().unwrap().template.clone();
        let templates = [(("shop".to_owned(), "web".to_owned()), template)].into();
        let expected = Expected::new(contract.deployment(None).unwrap(), &effect, Some("one"), &templates, before);
        assert!(expected.can_show(), "{effect:?}");
        expected.unmet(after)
    }

    #[test]
    fn a_rollout_is_complete_once_all_pods_are_replaced() {
        let snapshot_with = |image: &str, updated, uid: &str| Snapshot {
            deployments: vec![deployment(image, updated)],
            pods: vec![pod(uid)],
            ..Snapshot::default()
        };
        let first = snapshot_with("web:1", 1, "a");
        let second = snapshot_with("web:2", 1, "b");
        for (effect, before, after, is_met) in [
            ("{rolled-out: [web]}", &first, &first, false),
            ("{rolled-out: [web]}", &first, &snapshot_with("web:2", 0, "b"), false),
            ("{rolled-out: [web]}", &first, &second, true),
            ("{rolled-back: [web]}", &second, &second, false),
            // A new release, not a rollback.
            ("{rolled-back: [web]}", &second, &snapshot_with("web:3", 1, "c"), false),
            ("{rolled-back: [web]}", &second, &snapshot_with("web:1", 1, "c"), true),
            ("{rolled-out: [web]}", &first, &Snapshot::default(), false),
        ] {
            assert_eq!(lacking(effect, before, after).is_empty(), is_met, "{effect}");
        }
    }

    #[test]
    fn a_job_must_be_recreated_and_succeed() {
        let snapshot_with = |uid: &str, end: &str| {
            let conditions = json!([{"type": end, "status": "True"}]);
            let job: Value = json!({"metadata": {"name": "init", "namespace": "shop", "uid": uid},
                "status": {"conditions": conditions}});
            Snapshot { jobs: vec![Arc::new(serde_json::from_value(job).unwrap())], ..Snapshot::default() }
        };
        let before = snapshot_with("a", "Complete");
        for (after, is_met) in [
            (snapshot_with("a", "Complete"), false),
            (snapshot_with("b", "Failed"), false),
            (snapshot_with("b", "Suspended"), false),
            (snapshot_with("b", "Complete"), true),
            (Snapshot::default(), false),
        ] {
            assert_eq!(lacking("{job-succeeded: init}", &before, &after).is_empty(), is_met);
        }
    }

    #[test]
    fn a_node_is_drained_once_its_pods_have_left_and_it_is_uncordoned() {
        let snapshot_with = |uid: &str, unschedulable: bool| {
            let node = json!({"metadata": {"name": "one"}, "spec": {"unschedulable": unschedulable},
                "status": {"conditions": [{"type": "Ready", "status": "True"}]}});
            let nodes = vec![Arc::new(serde_json::from_value(node).unwrap())];
            Snapshot { nodes, pods: vec![pod(uid)], ..Snapshot::default() }
        };
        for (after, is_met) in
            [(snapshot_with("a", false), false), (snapshot_with("b", true), false), (snapshot_with("b", false), true)]
        {
            assert_eq!(lacking("drained", &snapshot_with("a", false), &after).is_empty(), is_met);
        }
    }
}
