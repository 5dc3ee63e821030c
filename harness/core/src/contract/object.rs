//! Promises about fields of individual objects that no other table covers: settings, images, probes, resources,
//! quotas, storage classes, permissions.

use super::reference::{OverlayFilter, Ref};
use crate::yaml::Located;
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
    #[serde(default)]
    pub name: Option<String>,
    /// The namespace of the object. Without it, objects of all namespaces are meant.
    #[serde(default)]
    pub namespace: Option<Ref>,
    /// Required fields. Lists may have further elements.
    #[serde(default)]
    pub has: Value,
    /// Required fields whose lists must have no further elements.
    #[serde(default)]
    pub exactly: Value,
    /// Fields that may be absent, and otherwise must have these values: for promises that rely on a default.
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
    /// Fields that must not all match.
    #[serde(default)]
    pub lacks: Value,
    /// The id of the promise that this entry is checked for.
    pub promise: Ref,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: OverlayFilter,
}

impl ObjectFields {
    /// Whether this entry is about that object.
    pub fn refers_to(&self, kind: &str, namespace: &str, name: &str) -> bool {
        self.kind.value == kind
            && self.name.as_deref().is_none_or(|own| own == name)
            && self.namespace.as_ref().is_none_or(|own| own.value == namespace)
    }

    /// The `scaleUp` or `scaleDown` rules of `spec.behavior`, if this entry promises them of an autoscaler.
    pub fn scaling_rules(&self, direction: &str) -> Option<&Value> {
        let is_autoscaler = self.kind.value == "HorizontalPodAutoscaler" && !self.absent;
        let rules = [&self.exactly, &self.has].map(|fields| &fields["spec"]["behavior"][direction]);
        rules.into_iter().find(|rules| is_autoscaler && rules.is_object())
    }
}
