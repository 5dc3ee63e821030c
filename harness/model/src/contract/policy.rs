//! The contract's entries for quorums, node sizes, Ingresses and monitoring.

use super::reference::{OverlayFilter, Ref};
use super::series::Series;
use gauntlet_findings::duration::HumanDuration;
use gauntlet_manifests::yaml::Located;
use serde::Deserialize;
use std::collections::BTreeMap;

/// How many members a replicated workload needs to do its work.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Quorum {
    /// The workload whose pods are counted.
    pub workload: Ref,
    /// The minimum number of ready pods during voluntary disruptions.
    pub min_ready: Located<u32>,
    /// Whether rollouts must also keep that many pods ready. This depends on the rollout strategy, not on a PDB.
    #[serde(default)]
    pub during_rollouts: bool,
    /// Whether that many pods must also survive the loss of any one zone. This depends on where the pods are placed.
    #[serde(default)]
    pub after_zone_loss: bool,
    /// Why the workload needs that many pods.
    pub because: String,
    /// The id of the promise that this entry is checked for.
    pub promise: Ref,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: OverlayFilter,
}

/// The nodes that everything has to fit on. Sizes are Kubernetes quantities.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Nodes {
    /// The number of nodes, for overlays without `nodes` of their own.
    pub count: Located<u32>,
    /// Each node's CPUs.
    pub cpu: Located<String>,
    /// Each node's memory.
    pub memory: Located<String>,
    /// Each node's disk size, for volumes.
    pub storage: Located<String>,
    /// The id of the promise that this entry is checked for.
    pub promise: Ref,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: OverlayFilter,
}

/// An Ingress and the routes that it has to have.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Ingress {
    /// The name of the Ingress. If no Ingress has this name, the Ingress is found by its host and its workloads.
    pub name: Located<String>,
    /// The host that the Ingress must have a rule for.
    pub host: Option<String>,
    /// The entry of `certificates` whose Secret the Ingress must use for TLS.
    pub tls: Option<Ref>,
    /// The paths that the Ingress must have.
    pub routes: Vec<Route>,
    /// The annotations that the Ingress must have. `*` in a value stands for anything.
    #[serde(default)]
    pub annotations: BTreeMap<String, String>,
    /// The id of the promise that this entry is checked for. Without it, the manifests are not compared with the entry.
    pub promise: Option<Ref>,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: OverlayFilter,
}

/// A path of an Ingress, and the workload whose Service it leads to.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Route {
    /// The path, as the Ingress has it.
    pub path: String,
    /// The workload that gets the requests.
    pub workload: Ref,
    /// The port of the workload's pods that gets the requests.
    pub port: Located<u16>,
    /// Clients keep WebSockets open on this route, idle for more than a minute.
    #[serde(default)]
    pub websocket: bool,
    /// HTTP responses on this route may take more than a minute to begin.
    #[serde(default)]
    pub slow_responses: bool,
}

/// What Prometheus scrapes, and the alerts and metrics that people rely on.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Monitoring {
    /// The workload or `network` peer that is Prometheus. Defaults to any pod in the namespace `monitoring`.
    pub from: Option<Ref>,
    /// The ports that Prometheus must be able to scrape.
    pub targets: Vec<Target>,
    /// The alerts that PrometheusRules must define.
    #[serde(default)]
    pub alerts: Vec<Alert>,
    /// Metrics that clients of the monitoring rely on.
    #[serde(default)]
    pub metrics: Vec<Metric>,
    /// The id of the promise that this entry is checked for. Without it, the manifests are not compared with the entry.
    pub promise: Option<Ref>,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: OverlayFilter,
}

/// A port of a workload that serves metrics.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Target {
    /// The name by which alerts and reports refer to the target. If the port has several ServiceMonitors, the one with
    /// this name is checked.
    pub name: String,
    /// How Prometheus finds the pods.
    #[serde(default)]
    pub found_by: Discovery,
    /// The workload whose pods are scraped.
    pub workload: Ref,
    /// The name of the port in the Service. If the port has several endpoints, the one with this name is checked.
    pub port_name: String,
    /// The port number in the pods.
    pub port: Located<u16>,
    /// The path of the metrics.
    pub path: String,
    /// The scrape interval that the ServiceMonitor must have.
    pub interval: Option<HumanDuration>,
}

/// How Prometheus finds the pods of a target.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize, serde::Serialize, schemars::JsonSchema)]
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
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Alert {
    /// The name of the alert. If no rule has this name, the rule is found by its expression.
    pub name: String,
    /// The alert's PromQL expression. Differences in white space are ignored.
    pub expression: String,
    /// The alert's `severity` label.
    pub severity: String,
    /// How long the expression must hold before the alert fires.
    #[serde(rename = "for")]
    pub pending_for: HumanDuration,
    /// The scrape target whose loss the alert reports. The alert must stay silent while only other targets are down.
    pub target: Option<Ref>,
    /// Example series for which the alert must fire. If the expression compares one metric with a number, they are
    /// derived from it.
    #[serde(default)]
    pub fires_when: Vec<Series>,
    /// The same series in the healthy state, in which the alert must not fire. Series that are not listed here are
    /// absent in that state.
    #[serde(default)]
    pub silent_when: Vec<Series>,
}

impl Alert {
    /// Whether the alert's expression uses the `up` metric.
    pub fn is_about_targets(&self) -> bool {
        words(&self.expression).any(|word| word == "up")
    }
}

/// The tokens of a PromQL expression that may be metric names.
pub fn words(expression: &str) -> impl Iterator<Item = &str> {
    expression.split(|c: char| !(c.is_alphanumeric() || c == '_' || c == ':'))
}

/// A metric that a workload has to export.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Metric {
    /// The name of the metric.
    pub name: String,
    /// The workload that exports the metric.
    pub workload: Ref,
}
