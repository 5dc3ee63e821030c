//! Tracks the number of serving pods of each Service during a scenario. Any time without a serving pod matters, even if
//! clients barely notice it: a stub that replaces the real program starts instantly, and the gap would be much longer
//! with the real program.

use crate::context::InspectionContext;
use gauntlet_cluster::ready::is_ready;
use gauntlet_cluster::view::Snapshot;
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_manifests::endpoint::Endpoint;
use gauntlet_manifests::selector;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use std::collections::BTreeMap;

/// Per endpoint: changes in the number of serving pods, with times in microseconds since 1970.
#[derive(Debug, Default)]
pub struct ServingPods(BTreeMap<String, Vec<(u64, usize)>>);

impl ServingPods {
    pub fn observe(&mut self, endpoints: &[Endpoint], snapshot: &Snapshot, at_us: u64) {
        for endpoint in endpoints {
            // Terminating pods do not count. A `preStop` hook may keep an old pod serving until a stub has started, but
            // the real program would take longer to start.
            let serving = snapshot.pods.iter().filter(|pod| is_behind(endpoint, pod) && is_ready(pod)).count();
            let moments = self.0.entry(endpoint.name.clone()).or_default();
            if moments.last().is_none_or(|(_, last)| *last != serving) {
                moments.push((at_us, serving));
            }
        }
    }

    /// The longest part of `window` in which the endpoint had no serving pod. The result is an empty window if there
    /// was always a pod, and `None` if nothing was recorded before `window` ended.
    fn longest_without(&self, endpoint: &str, window: TimeWindow) -> Option<TimeWindow> {
        let moments =
            self.0.get(endpoint).filter(|moments| moments.first().is_some_and(|moment| moment.0 <= window.to_us))?;
        let ends = moments.iter().skip(1).map(|(at, _)| *at).chain([u64::MAX]);
        let without = moments.iter().zip(ends).filter(|((_, serving), _)| *serving == 0);
        let inside = |from: u64, to: u64| {
            let from_us = from.max(window.from_us);
            TimeWindow { from_us, to_us: to.min(window.to_us).max(from_us) }
        };
        let gaps = without.map(|((from, _), to)| inside(*from, to));
        Some(gaps.max_by_key(|gap| gap.to_us - gap.from_us).unwrap_or(TimeWindow { to_us: window.from_us, ..window }))
    }
}

impl InspectionContext {
    /// Returns the longest part of `window` in which the endpoint had no serving pod. The result is an empty window if
    /// there was always a pod, and `None` if the endpoint was not observed.
    pub fn longest_without_pods(&self, endpoint: &Endpoint, window: TimeWindow) -> Option<TimeWindow> {
        let serving = self.noticed.serving_pods.lock();
        serving.longest_without(&endpoint.name, window)
    }
}

fn is_behind(endpoint: &Endpoint, pod: &Pod) -> bool {
    pod.namespace().as_deref() == Some(&endpoint.namespace) && selector::carries(pod.labels(), &endpoint.labels)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use std::sync::Arc;

    /// Each string of `moments` is one second, with one letter per pod: `r`eady, `u`nready, or `l`eaving but still
    /// serving.
    fn longest(moments: &[&str], window: (u64, u64)) -> Option<u64> {
        let labels = BTreeMap::from([("app".to_owned(), "web".to_owned())]);
        let endpoint = Endpoint { name: "web".into(), namespace: "shop".into(), labels, ..Endpoint::default() };
        let pod = |state: char| {
            let deleted = (state == 'l').then_some("2026-01-01T00:00:00Z");
            let ready = if state == 'u' { "False" } else { "True" };
            let pod = json!({
                "metadata": {
                    "name": "web-0",
                    "namespace": "shop",
                    "labels": {"app": "web"},
                    "deletionTimestamp": deleted,
                },
                "status": {"conditions": [{"type": "Ready", "status": ready}]},
            });
            Arc::new(serde_json::from_value(pod).unwrap())
        };
        let mut serving = ServingPods::default();
        for (second, moment) in (0..).zip(moments) {
            let snapshot = Snapshot { pods: moment.chars().map(pod).collect(), ..Snapshot::default() };
            serving.observe(std::slice::from_ref(&endpoint), &snapshot, second);
        }
        serving
            .longest_without("web", TimeWindow { from_us: window.0, to_us: window.1 })
            .map(|gap| gap.to_us - gap.from_us)
    }

    #[test]
    fn a_service_is_without_pods_while_none_is_ready() {
        assert_eq!(longest(&["rr", "lr", "ru", "rr"], (0, 9)), Some(0));
        assert_eq!(longest(&["rr", "ll", "uu", "", "ur"], (0, 9)), Some(3));
        assert_eq!(longest(&["rr", "lluu", "llrr", "rr"], (0, 9)), Some(1), "all were terminating at once");
        assert_eq!(longest(&["rr", "uu"], (0, 9)), Some(8));
        // Outages before and after the window do not count.
        assert_eq!(longest(&["uu", "rr", "uu"], (1, 2)), Some(0));
        assert_eq!(longest(&[], (0, 9)), None, "nothing was recorded");
    }
}
