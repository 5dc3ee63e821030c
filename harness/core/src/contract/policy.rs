//! Rules around the workloads: budgets, quorums, quota, autoscaling, ingress, monitoring.

use super::model::{Only, Ref};
use super::series::Series;
use super::workload::Resources;
use crate::duration::HumanDuration;
use crate::yaml::Located;
use serde::Deserialize;
use std::collections::BTreeMap;

/// How many members a replicated workload needs to do its work.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Quorum {
    pub workload: Ref,
    /// The minimum number of ready pods during voluntary disruptions.
    pub min_ready: Located<u32>,
    /// Whether rollouts keep that many ready too. Their strategy decides that, not a disruption budget.
    #[serde(default)]
    pub during_rollouts: bool,
    /// Whether the loss of any one zone leaves that many pods too. Their placement decides that.
    #[serde(default)]
    pub after_zone_loss: bool,
    pub because: String,
    pub promise: Ref,
    #[serde(default)]
    pub overlays: Only,
}

/// A PodDisruptionBudget.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Budget {
    pub name: Located<String>,
    pub workload: Ref,
    pub allows: Disruption,
    pub promise: Ref,
    #[serde(default)]
    pub overlays: Only,
}

/// The limit that a PodDisruptionBudget sets, as a number of pods.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Disruption {
    MinAvailable(u32),
    MaxUnavailable(u32),
}

/// A ResourceQuota.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Quota {
    pub name: Located<String>,
    pub namespace: Ref,
    pub hard: BTreeMap<String, String>,
    #[serde(default)]
    pub promise: Option<Ref>,
    #[serde(default)]
    pub overlays: Only,
}

/// The defaults that a LimitRange sets for containers without requests or limits.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Limits {
    pub namespace: Ref,
    pub default: Resources,
    #[serde(default)]
    pub promise: Option<Ref>,
    #[serde(default)]
    pub overlays: Only,
}

/// The nodes that everything has to fit on. Sizes are Kubernetes quantities.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Nodes {
    /// For overlays without a number of their own.
    pub count: Located<u32>,
    pub cpu: Located<String>,
    pub memory: Located<String>,
    /// Each node's disk size, for volumes.
    pub storage: Located<String>,
    pub promise: Ref,
    #[serde(default)]
    pub overlays: Only,
}

/// A HorizontalPodAutoscaler.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Autoscaler {
    pub workload: Ref,
    /// Without it, any minimum.
    #[serde(default)]
    pub min: Option<Located<u32>>,
    /// Without it, any maximum above the minimum.
    #[serde(default)]
    pub max: Option<u32>,
    /// Percent of the request.
    #[serde(default)]
    pub cpu_percent: Option<u32>,
    #[serde(default)]
    pub memory_percent: Option<u32>,
    #[serde(default)]
    pub promise: Option<Ref>,
    #[serde(default)]
    pub overlays: Only,
}

/// An Ingress and the routes that it has to have.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Ingress {
    pub name: Located<String>,
    #[serde(default)]
    pub host: Option<String>,
    #[serde(default)]
    pub tls: Option<Ref>,
    pub routes: Vec<Route>,
    /// `*` in a value stands for anything.
    #[serde(default)]
    pub annotations: BTreeMap<String, String>,
    #[serde(default)]
    pub promise: Option<Ref>,
    #[serde(default)]
    pub overlays: Only,
}

/// A path of an Ingress, and the workload whose Service it leads to.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Route {
    pub path: String,
    pub workload: Ref,
    pub port: Located<u16>,
    /// Clients keep WebSockets open on this route, idle for more than a minute.
    #[serde(default)]
    pub websocket: bool,
    /// HTTP responses on this route may take more than a minute to begin.
    #[serde(default)]
    pub slow_responses: bool,
}

/// What Prometheus scrapes, and the alerts and metrics that people rely on.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Monitoring {
    /// The workload or `network` peer that is Prometheus. Defaults to any pod in the namespace `monitoring`.
    #[serde(default)]
    pub from: Option<Ref>,
    pub targets: Vec<Target>,
    #[serde(default)]
    pub alerts: Vec<Alert>,
    /// Metrics that clients of the monitoring rely on.
    #[serde(default)]
    pub metrics: Vec<Metric>,
    #[serde(default)]
    pub promise: Option<Ref>,
    #[serde(default)]
    pub overlays: Only,
}

/// A port of a workload that serves metrics.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Target {
    /// The name of its ServiceMonitor, if it has one.
    pub name: String,
    #[serde(default)]
    pub found_by: Discovery,
    pub workload: Ref,
    pub port_name: String,
    pub port: Located<u16>,
    pub path: String,
    #[serde(default)]
    pub interval: Option<HumanDuration>,
}

/// How Prometheus finds the pods of a target.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Discovery {
    /// By a ServiceMonitor.
    #[default]
    Monitor,
    /// By `prometheus.io/scrape`, `prometheus.io/port`, `prometheus.io/path` and `prometheus.io/scheme` of the pods.
    Annotations,
    /// No discovery in the manifests: the pods are scraped directly at the promised port and path.
    Workload,
}

/// A promised alert.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Alert {
    pub name: String,
    pub expression: String,
    pub severity: String,
    #[serde(rename = "for")]
    pub lasting: HumanDuration,
    /// The scrape target whose loss it reports. It must stay silent while only other targets are down.
    #[serde(default)]
    pub target: Option<Ref>,
    /// Series under which it has to fire. They follow from the expression where it compares one metric with a number.
    #[serde(default)]
    pub fires_when: Vec<Series>,
    /// The same series in the healthy state; those that are not listed are absent then.
    #[serde(default)]
    pub silent_when: Vec<Series>,
}

impl Alert {
    /// Whether its expression uses the `up` metric.
    pub fn is_about_targets(&self) -> bool {
        words(&self.expression).any(|word| word == "up")
    }
}

/// The tokens of a PromQL expression that may be metric names.
pub fn words(expression: &str) -> impl Iterator<Item = &str> {
    expression.split(|c: char| !(c.is_alphanumeric() || c == '_' || c == ':'))
}

/// A metric that a workload has to export.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Metric {
    pub name: String,
    pub workload: Ref,
}
