//! Pods that ResourceQuotas and LimitRanges reject: containers that omit a counted resource, and pods that exceed a
//! limit.

use super::{Lint, MistakeKind, Problem};
use crate::conformance::quantity;
use crate::expectation::{Expectation, STARTS};
use crate::manifests::workload::Workload;
use crate::manifests::{Manifest, list};
use serde_json::Value;

/// Sums of fractions are not exact.
const ROUNDING: f64 = 1.000_001;

impl<'a> Lint<'a, '_> {
    /// Containers that omit a resource that a quota counts, and pods that exceed the quota.
    pub(super) fn quota(&self, quota: &'a Manifest) -> Vec<(Expectation, Problem)> {
        let (namespace, spec) = (quota.namespace(), &quota.object["spec"]);
        let has_defaults = self.manifests.of_kind("LimitRange").any(|limits| limits.namespace() == namespace);
        if !spec["scopes"].is_null() || !spec["scopeSelector"].is_null() {
            return vec![];
        }
        let containers = || {
            let pods = self.pods.iter().filter(|pods| pods.namespace == namespace);
            pods.flat_map(|pods| list(pods.spec, "containers").chain(list(pods.spec, "initContainers")))
        };
        let lacking = |counted: &String| {
            let (of, resource) = counted.split_once('.').unwrap_or(("requests", counted));
            let is_from_contract = |container: &Value| stated(container, of, resource).is_some();
            let is_counted =
                !has_defaults && ["cpu", "memory"].contains(&resource) && ["requests", "limits"].contains(&of);
            let container =
                containers().find(|container| is_counted && !is_from_contract(container))?["name"].as_str()?;
            let about = format!("{container} {counted}");
            let (counted, container) = (counted.clone(), container.to_owned());
            Some((STARTS, Problem::new(about, MistakeKind::UncountedContainer { counted, container })))
        };
        let hard = || spec["hard"].as_object().into_iter().flatten();
        let exceeded = hard().filter_map(|(counted, most)| {
            let (wanted, most) = (self.wanted(namespace, counted)?, amount(most)?);
            let mistake = || MistakeKind::ExceededQuota {
                counted: counted.clone(),
                allowed: plain(&spec["hard"][counted]),
                wanted: format!("{wanted:.2}").replace(".00", ""),
            };
            (wanted > most * ROUNDING).then(|| (STARTS, Problem::new(counted, mistake())))
        });
        hard().map(|(counted, _)| counted).filter_map(lacking).chain(exceeded).collect()
    }

    /// The total of a counted resource that the long-running pods of a namespace need.
    fn wanted(&self, namespace: &str, counted: &str) -> Option<f64> {
        let workloads = self.manifests.workloads.iter().filter(|it| it.namespace == namespace && it.is_serving());
        // A DaemonSet's pod count depends on the number of nodes.
        let workloads = workloads.filter(|workload| workload.kind != "DaemonSet");
        let (of, resource) = counted.split_once('.').unwrap_or(("requests", counted));
        let of_pod = |workload: &Workload<'a>| match (of, resource) {
            (_, "pods") => Some(1.0),
            ("requests" | "limits", "cpu" | "memory") => workload.containers().map(|it| stated(it, of, resource)).sum(),
            _ => None,
        };
        workloads.map(|workload| Some(of_pod(workload)? * workload.initial_replicas() as f64)).sum()
    }

    /// Containers whose limits exceed the maximum of a LimitRange.
    pub(super) fn limits(&self, limits: &'a Manifest) -> Vec<(Expectation, Problem)> {
        let most = |resource: &str| {
            let mut ranges = list(&limits.object["spec"], "limits").filter(|range| range["type"] == "Container");
            ranges.find_map(|range| Some(&range["max"][resource]).filter(|most| !most.is_null()))
        };
        let of_container = |container: &'a Value| {
            ["cpu", "memory"].into_iter().filter_map(move |resource| {
                let most = most(resource)?;
                let wanted = stated(container, "limits", resource)?;
                let (name, limit) = (container["name"].as_str()?, &container["resources"]["limits"][resource]);
                let mistake = MistakeKind::ExceededLimit {
                    resource: resource.to_owned(),
                    allowed: plain(most),
                    container: name.to_owned(),
                    limit: plain(limit),
                };
                let problem = Problem::new(format!("{name} {resource}"), mistake);
                (wanted > amount(most)? * ROUNDING).then_some((STARTS, problem))
            })
        };
        let pods = self.pods.iter().filter(|pods| pods.namespace == limits.namespace());
        pods.flat_map(|pods| list(pods.spec, "containers")).flat_map(of_container).collect()
    }
}

/// Parses a quantity into cores, bytes or a count.
pub(crate) fn amount(value: &Value) -> Option<f64> {
    value.as_str().map_or_else(|| value.as_f64(), quantity::parse)
}

fn plain(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// A container's request or limit for a resource. A missing request defaults to the limit.
fn stated(container: &Value, of: &str, resource: &str) -> Option<f64> {
    let amounts = &container["resources"];
    amount(&amounts[of][resource]).or_else(|| amount(&amounts["limits"][resource]).filter(|_| of == "requests"))
}
