//! Resource usage of pods and nodes, as the objects of `metrics.k8s.io` for `kubectl top` and autoscalers.
//!
//! Rules: kubernetes.io/docs/tasks/debug/debug-cluster/resource-metrics-pipeline.

use std::collections::{BTreeMap, HashMap};
use std::time::Duration;

use chrono::{DateTime, Utc};
use embedded_apimachinery::object::ObjectKey;
use embedded_apimachinery::resource::{NODES, PODS};
use embedded_apimachinery::timestamp;
use serde_json::{Value, json};

use super::NodeAgent;
use super::power::Phase;
use super::slot::Slot;
use crate::runtime::Usage;

/// The latest measurement.
#[derive(Clone, Default)]
pub struct LatestMetrics {
    /// `PodMetrics` objects.
    pub pods: Vec<Value>,
    /// `NodeMetrics` objects.
    pub nodes: Vec<Value>,
}

/// `--metric-resolution` of the metrics server.
const RESOLUTION: Duration = Duration::from_secs(15);

/// The shortest window that gives a meaningful CPU rate.
const SHORTEST_WINDOW: Duration = Duration::from_secs(1);

/// A container's usage at one time.
#[derive(Clone, Copy)]
struct Sample {
    usage: Usage,
    at: DateTime<Utc>,
}

/// CPU in nanocores, and memory in bytes.
#[derive(Clone, Copy, Default)]
struct Rate {
    cpu: u128,
    memory: u64,
}

impl Rate {
    /// The rate since the previous sample, or since the container's start.
    fn from_samples(now: Sample, before: Option<Sample>, since: DateTime<Utc>) -> Option<Self> {
        let before = before.unwrap_or(Sample { usage: Usage::default(), at: since });
        let window = (now.at - before.at).to_std().ok().filter(|window| *window >= SHORTEST_WINDOW)?;
        let used = now.usage.cpu.saturating_sub(before.usage.cpu);
        Some(Self { cpu: used.as_nanos() * 1_000_000_000 / window.as_nanos(), memory: now.usage.memory })
    }

    fn plus(self, other: Self) -> Self {
        Self { cpu: self.cpu + other.cpu, memory: self.memory + other.memory }
    }

    fn json(self) -> Value {
        json!({"cpu": format!("{}n", self.cpu), "memory": format!("{}Ki", self.memory / 1024)})
    }
}

impl NodeAgent {
    pub fn metrics(&self) -> LatestMetrics {
        self.measured.lock().clone()
    }

    /// Measures periodically, and whenever a simulated load changes. Never returns.
    pub(super) async fn measure(&self) {
        let mut samples: HashMap<String, Sample> = HashMap::new();
        let mut ticks = tokio::time::interval(RESOLUTION);
        loop {
            tokio::select! {
                _ = ticks.tick() => {}
                () = self.measure_now.notified() => {}
            }
            samples = self.measure_once(&samples).await;
        }
    }

    async fn measure_once(&self, before: &HashMap<String, Sample>) -> HashMap<String, Sample> {
        let usage = self.machine.runtime.usage().await;
        let at = Utc::now();
        let samples = usage.into_iter().map(|(id, usage)| (id, Sample { usage, at }));
        let samples: HashMap<String, Sample> = samples.collect();
        let nodes_on = self.nodes.values().filter(|node| node.power.phase() == Phase::On);
        let mut nodes: BTreeMap<String, Rate> = nodes_on.map(|node| (node.name.clone(), Rate::default())).collect();
        let mut pods = Vec::new();
        for (key, node, containers) in self.running() {
            let Some(pod) = self.machine.store.get(&PODS, &key.namespace, &key.name) else { continue };
            let rate = |slot: &Slot| {
                let running = slot.running()?;
                let rate =
                    Rate::from_samples(*samples.get(&running.id)?, before.get(&running.id).copied(), running.since)?;
                let cpu = self.simulated(&pod, &slot.name, "cpu").map_or(rate.cpu, |milli| milli * 1_000_000);
                let memory = self.simulated(&pod, &slot.name, "memory");
                let memory = memory.and_then(|milli| u64::try_from(milli / 1000).ok()).unwrap_or(rate.memory);
                Some((slot.name.clone(), Rate { cpu, memory }))
            };
            let rates: Vec<(String, Rate)> = containers.iter().filter_map(rate).collect();
            let sum = rates.iter().fold(Rate::default(), |sum, (_, rate)| sum.plus(*rate));
            let node_total = nodes.entry(node).or_default();
            *node_total = node_total.plus(sum);
            if rates.is_empty() {
                continue;
            }
            let containers = rates.into_iter().map(|(name, rate)| json!({"name": name, "usage": rate.json()}));
            pods.push(object("PodMetrics", &pod, "containers", containers.collect(), at));
        }
        let nodes = nodes.into_iter().filter_map(|(name, rate)| {
            Some(object("NodeMetrics", &*self.machine.store.get(&NODES, "", &name)?, "usage", rate.json(), at))
        });
        *self.measured.lock() = LatestMetrics { pods, nodes: nodes.collect() };
        samples
    }

    /// Lists the pods on nodes that are on. Each entry has the pod, the name of its node and its containers.
    fn running(&self) -> Vec<(ObjectKey, String, Vec<Slot>)> {
        let pods = self.pods.lock();
        let is_on = |node: &String| self.nodes.get(node).is_some_and(|node| node.power.phase() == Phase::On);
        let found = pods.iter().filter(|(_, entry)| is_on(&entry.node)).map(|(key, entry)| {
            let slots = entry.directory.lock().values().cloned().collect();
            (key.clone(), entry.node.clone(), slots)
        });
        found.collect()
    }
}

/// Builds a `PodMetrics` or `NodeMetrics` object, with the name, namespace and labels of the pod or node `of`.
fn object(kind: &str, of: &Value, field: &str, usage: Value, at: DateTime<Utc>) -> Value {
    let of = &of["metadata"];
    let at = timestamp::format(at);
    let mut metadata = json!({"name": of["name"], "creationTimestamp": at});
    for key in ["namespace", "labels"].into_iter().filter(|key| !of[key].is_null()) {
        metadata[key] = of[key].clone();
    }
    json!({"apiVersion": "metrics.k8s.io/v1beta1", "kind": kind, "metadata": metadata, "timestamp": at,
        "window": format!("{}s", RESOLUTION.as_secs()), field: usage})
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rate_is_over_the_time_since_the_sample_before_or_the_start() {
        let at = |seconds: i64| timestamp::parse("2030-01-01T00:00:00Z").unwrap() + chrono::TimeDelta::seconds(seconds);
        let sample = |seconds: i64, cpu: u64| Sample {
            usage: Usage { cpu: Duration::from_secs(cpu), memory: 2048 },
            at: at(seconds),
        };
        let text = |rate: Option<Rate>| rate.map(|rate| rate.json().to_string());
        let half = Some(r#"{"cpu":"500000000n","memory":"2Ki"}"#.to_owned());
        assert_eq!(text(Rate::from_samples(sample(30, 15), Some(sample(10, 5)), at(0))), half);
        assert_eq!(text(Rate::from_samples(sample(10, 5), None, at(0))), half);
        assert_eq!(text(Rate::from_samples(sample(0, 0), None, at(0))), None);
    }
}
