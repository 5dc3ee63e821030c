//! Controllers for everything that is not a workload.
//!
//! - [`config`]: cluster settings; [`catalog`]: the known object kinds
//! - [`namespace_defaults`]: each namespace's default ServiceAccount and CA ConfigMap
//! - [`autoscalers`]: HorizontalPodAutoscalers; [`disruption`]: PodDisruptionBudgets
//! - [`endpoints`]: EndpointSlices and Endpoints
//! - [`nodes`]: node lifecycle and taints; [`zones`]: eviction limits when many nodes are unready
//! - [`evictions`]: taint-based eviction; [`pod_gc`]: pod garbage collection
//! - [`quota`]: ResourceQuota usage
//! - [`volumes`]: binding and provisioning of volumes
//! - [`garbage`]: garbage collection by owner reference; [`namespaces`]: namespace deletion

use std::collections::{BTreeSet, HashMap};

use embedded_apimachinery::{object, timestamp};
use serde_json::{Value, json};

use crate::runtime::Controller;

pub mod autoscalers;
pub mod catalog;
pub mod config;
pub mod disruption;
pub mod endpoints;
pub mod evictions;
pub mod garbage;
pub mod namespace_defaults;
pub mod namespaces;
pub mod nodes;
pub mod pod_gc;
pub mod quota;
pub mod volumes;
pub mod zones;

pub use config::Config;

/// All platform controllers, ready to run.
pub fn controllers(config: &Config) -> Vec<Box<dyn Controller>> {
    vec![
        Box::new(namespace_defaults::NamespaceDefaults { certificate: config.ca_certificate.clone() }),
        Box::new(autoscalers::Autoscalers::default()),
        Box::new(disruption::DisruptionBudgets),
        Box::new(endpoints::EndpointSlices),
        Box::new(endpoints::LegacyEndpoints),
        Box::new(garbage::GarbageCollector),
        Box::new(namespaces::Namespaces { grace: config.namespace_grace }),
        Box::new(nodes::NodeLifecycle {
            grace: config.node_grace,
            since: chrono::Utc::now(),
            pod_network: config.pod_network,
            registered: BTreeSet::new(),
            evicted: None,
        }),
        Box::new(evictions::TaintEviction::default()),
        Box::new(volumes::VolumeBinder { root: config.volumes_root.clone() }),
        Box::new(volumes::VolumeProtection),
        Box::new(volumes::EphemeralVolumes),
        Box::new(quota::Quotas),
        Box::new(pod_gc::PodCollector {
            quarantine: config.node_grace.min(pod_gc::QUARANTINE),
            missing: HashMap::new(),
        }),
    ]
}

/// The pod with a `DisruptionTarget` condition that has this reason and message.
fn disruption_target(pod: &Value, (reason, message): (&str, &str)) -> Value {
    let mut pod = pod.clone();
    let condition = json!({"type": "DisruptionTarget", "observedGeneration": object::generation(&pod), "status": "True",
        "lastProbeTime": null, "lastTransitionTime": timestamp::now(), "reason": reason, "message": message});
    let conditions = object::map_at_mut(&mut pod, &["status"]).entry("conditions").or_insert_with(|| json!([]));
    if let Value::Array(conditions) = conditions {
        conditions.retain(|c| object::str_at(c, "/type") != "DisruptionTarget");
        conditions.push(condition);
    }
    pod
}
