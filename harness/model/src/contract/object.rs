//! The entries under `objects`: promises about any fields of individual objects, such as images, probes, resources or
//! permissions. They are compared with the manifests. Some of them, such as PDBs and autoscalers, are also tested on a
//! cluster.

use super::reference::{OverlayFilter, Ref};
use super::workload::WorkloadEntry;
use gauntlet_manifests::selector::selects;
use gauntlet_manifests::yaml::Located;
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeMap;

/// Expected fields of an object in the manifests, written as a partial object. In strings `*` is a wildcard, unless the
/// string is just `*`. Values are compared by their meaning.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct ObjectFields {
    /// The kind of the object.
    pub kind: Located<String>,
    /// The name of the object. Without it, every object of the kind is meant.
    pub name: Option<String>,
    /// The namespace of the object. Without it, objects of all namespaces are meant.
    pub namespace: Option<Ref>,
    /// Required fields. Lists may have further elements.
    #[serde(default)]
    pub has: Value,
    /// Required fields whose lists must have no further elements.
    #[serde(default)]
    pub exactly: Value,
    /// Fields that may be absent, but must have these values if they are set. Use this for promises that rely on a
    /// default.
    #[serde(default)]
    pub if_set: Value,
    /// The elements of lists in `has` and `exactly` must appear in the given order.
    #[serde(default)]
    pub in_order: bool,
    /// Required variables of a workload after `envFrom` and `env` are applied, by container name. A list allows any of
    /// its values. A variable from a Secret counts as absent.
    #[serde(default)]
    pub environment: BTreeMap<String, BTreeMap<String, Value>>,
    /// No such object may exist. If `has` is given, only objects that match it count.
    #[serde(default)]
    pub absent: bool,
    /// Fields that the object must not have. The check fails only if all of these fields match.
    #[serde(default)]
    pub lacks: Value,
    /// The id of the promise that this entry is checked for.
    pub promise: Ref,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: OverlayFilter,
}

/// A promised PDB.
#[derive(Debug, Clone, Copy)]
pub struct Pdb<'a> {
    pub workload: &'a WorkloadEntry,
    pub allows: Disruption,
    pub promise: &'a Ref,
}

/// The limit that a PDB sets, as a number of pods.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Disruption {
    MinAvailable(u32),
    MaxUnavailable(u32),
}

/// A promised HorizontalPodAutoscaler. A number is `None` if the entry leaves it open.
#[derive(Debug, Clone, Copy)]
pub struct Autoscaler<'a> {
    pub workload: &'a WorkloadEntry,
    pub min_replicas: Option<u32>,
    /// The target of average CPU use, in percent of the request.
    pub cpu_percent: Option<u32>,
    /// The target of average memory use, in percent of the request.
    pub memory_percent: Option<u32>,
    pub promise: &'a Ref,
}

/// The default requests and limits that a LimitRange is promised to give to containers without their own.
#[derive(Debug, Clone, Copy)]
pub struct DefaultResources<'a> {
    pub namespace: &'a str,
    /// The item of a LimitRange that has `default` or `defaultRequest`.
    pub item: &'a Value,
    pub promise: &'a Ref,
}

impl ObjectFields {
    /// Whether this entry applies to the object with this kind, namespace and name.
    pub fn refers_to(&self, kind: &str, namespace: &str, name: &str) -> bool {
        self.kind.value == kind
            && self.name.as_deref().is_none_or(|stated| stated == name)
            && self.namespace.as_ref().is_none_or(|stated| stated.value == namespace)
    }

    /// Returns the rules that this entry requires under an autoscaler's `spec.behavior`. `direction` is `scaleUp` or
    /// `scaleDown`.
    pub fn scaling_rules(&self, direction: &str) -> Option<&Value> {
        self.required("HorizontalPodAutoscaler", &format!("/spec/behavior/{direction}"))
            .filter(|rules| rules.is_object())
    }

    /// The PDB that this entry promises. `None` unless the entry gives a number of pods, and its selector matches
    /// exactly one of these workloads.
    pub(super) fn pdb<'a>(&'a self, workloads: impl Iterator<Item = &'a WorkloadEntry>) -> Option<Pdb<'a>> {
        let required = |pointer| self.required("PodDisruptionBudget", pointer);
        let pods = |pointer| required(pointer).and_then(number);
        let min_available = pods("/spec/minAvailable").map(Disruption::MinAvailable);
        let allows = min_available.or(pods("/spec/maxUnavailable").map(Disruption::MaxUnavailable))?;
        let selector = required("/spec/selector")?;
        let serving = workloads.filter(|workload| workload.kind.is_serving() && self.covers_namespace_of(workload));
        let selected: Vec<_> = serving.filter(|workload| selects(selector, &workload.labels)).collect();
        let [workload] = selected[..] else { return None };
        Some(Pdb { workload, allows, promise: &self.promise })
    }

    /// The autoscaler that this entry promises. `None` unless the entry's `scaleTargetRef` has the kind and the name of
    /// one of these workloads.
    pub(super) fn autoscaler<'a>(
        &'a self,
        mut workloads: impl Iterator<Item = &'a WorkloadEntry>,
    ) -> Option<Autoscaler<'a>> {
        let required = |pointer| self.required("HorizontalPodAutoscaler", pointer);
        let target = required("/spec/scaleTargetRef")?;
        let workload = workloads.find(|workload| {
            target["kind"] == workload.kind.as_str()
                && target["name"] == workload.name.value
                && self.covers_namespace_of(workload)
        })?;
        let percent = |resource: &str| {
            let metrics = required("/spec/metrics")?.as_array()?;
            let metric = metrics.iter().find(|metric| metric["resource"]["name"] == resource)?;
            number(&metric["resource"]["target"]["averageUtilization"])
        };
        Some(Autoscaler {
            workload,
            min_replicas: required("/spec/minReplicas").and_then(number),
            cpu_percent: percent("cpu"),
            memory_percent: percent("memory"),
            promise: &self.promise,
        })
    }

    /// The default resources that this entry promises. `None` unless the entry is about the LimitRanges of one
    /// namespace, and has defaults.
    pub(super) fn default_resources(&self) -> Option<DefaultResources<'_>> {
        let items = self.required("LimitRange", "/spec/limits")?.as_array()?;
        let item = items.iter().find(|item| item["default"].is_object() || item["defaultRequest"].is_object())?;
        Some(DefaultResources { namespace: self.namespace.as_ref()?.as_str(), item, promise: &self.promise })
    }

    /// Returns the value that this entry requires at a JSON pointer. Returns `None` unless the entry is about objects
    /// of `kind`.
    fn required(&self, kind: &str, pointer: &str) -> Option<&Value> {
        let value = self.exactly.pointer(pointer).or_else(|| self.has.pointer(pointer));
        value.filter(|_| self.kind.value == kind && !self.absent)
    }

    /// Whether the entry applies to the namespace of the workload.
    fn covers_namespace_of(&self, workload: &WorkloadEntry) -> bool {
        self.namespace.as_ref().is_none_or(|namespace| namespace.value == workload.namespace.value)
    }
}

fn number(value: &Value) -> Option<u32> {
    u32::try_from(value.as_u64()?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Contract;

    fn contract(kind: &str, spec: &str) -> Contract {
        let text = format!(
            "
name: shop
overlays: {{production: {{path: deploy}}}}
promises: [{{id: runs, says: The shop runs}}]
workloads:
  - {{name: web, kind: Deployment, namespace: shop, labels: {{app: shop, tier: web}}}}
  - {{name: api, kind: Deployment, namespace: shop, labels: {{app: shop, tier: api}}}}
objects: [{{kind: {kind}, namespace: shop, has: {{spec: {{{spec}}}}}, promise: runs}}]
"
        );
        Contract::parse("system.yaml", &text).unwrap()
    }

    #[test]
    fn a_pdb_is_tested_if_it_has_a_number_of_pods_for_one_workload() {
        for (spec, expected) in [
            ("minAvailable: 2, selector: {matchLabels: {tier: api}}", Some(("api", Disruption::MinAvailable(2)))),
            ("maxUnavailable: 1, selector: {matchLabels: {tier: web}}", Some(("web", Disruption::MaxUnavailable(1)))),
            ("maxUnavailable: 50%, selector: {matchLabels: {tier: web}}", None),
            ("maxUnavailable: 1, selector: {matchLabels: {app: shop}}", None),
            ("maxUnavailable: 1", None),
        ] {
            let contract = contract("PodDisruptionBudget", spec);
            let pdb = contract.for_overlay(None).unwrap().pdbs().next();
            assert_eq!(pdb.map(|pdb| (pdb.workload.name.as_str(), pdb.allows)), expected, "{spec}");
        }
    }

    #[test]
    fn an_autoscaler_is_tested_if_it_has_the_kind_and_name_of_a_workload() {
        let metrics = "metrics: [{resource: {name: memory, target: {averageUtilization: 80}}}]";
        for (target, expected) in [
            ("{kind: Deployment, name: api}", Some(("api", None, Some(80)))),
            ("{kind: StatefulSet, name: api}", None),
            ("{name: api}", None),
        ] {
            let contract = contract("HorizontalPodAutoscaler", &format!("scaleTargetRef: {target}, {metrics}"));
            let scaler = contract.for_overlay(None).unwrap().autoscalers().next();
            let found = scaler.map(|scaler| (scaler.workload.name.as_str(), scaler.cpu_percent, scaler.memory_percent));
            assert_eq!(found, expected, "{target}");
        }
    }
}
