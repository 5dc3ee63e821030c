//! Object state as kube-state-metrics series, which alerts about pods and workloads depend on. A snapshot of the
//! metrics that alerts use most. Pure.
//!
//! Names and labels: github.com/kubernetes/kube-state-metrics, `docs/metrics`.

use gauntlet_cluster::ready::{is_finished, is_ready};
use gauntlet_cluster::view::Snapshot;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use std::collections::{BTreeMap, BTreeSet};

const PHASES: [&str; 5] = ["Pending", "Running", "Succeeded", "Failed", "Unknown"];

/// Lines of the Prometheus text format, grouped by metric as the format requires.
#[derive(Default)]
struct Series(BTreeMap<&'static str, String>);

impl Series {
    /// Adds a series. `owner` holds the name of the label that identifies the object, and the object itself. Object
    /// names never need escaping.
    fn add(
        &mut self,
        metric: &'static str,
        owner: (&str, &impl ResourceExt),
        extra_labels: &[(&str, &str)],
        value: i32,
    ) {
        let name = owner.1.name_any();
        let namespace = owner.1.namespace();
        let namespace_label = namespace.as_deref().map(|namespace| ("namespace", namespace));
        let labels = namespace_label.into_iter().chain([(owner.0, name.as_str())]).chain(extra_labels.iter().copied());
        let labels: Vec<String> = labels.map(|(label, value)| format!("{label}=\"{value}\"")).collect();
        self.0.entry(metric).or_default().push_str(&format!("{metric}{{{}}} {value}\n", labels.join(",")));
    }

    fn pod(&mut self, pod: &Pod) {
        let owner = ("pod", pod);
        let status = pod.status.clone().unwrap_or_default();
        for phase in PHASES {
            self.add(
                "kube_pod_status_phase",
                owner,
                &[("phase", phase)],
                (status.phase.as_deref() == Some(phase)).into(),
            );
        }
        for (condition, holds) in [("true", is_ready(pod)), ("false", !is_ready(pod)), ("unknown", false)] {
            self.add("kube_pod_status_ready", owner, &[("condition", condition)], holds.into());
        }
        for container in status.container_statuses.iter().flatten() {
            let labels = [("container", container.name.as_str())];
            self.add("kube_pod_container_status_restarts_total", owner, &labels, container.restart_count);
            self.add("kube_pod_container_status_ready", owner, &labels, container.ready.into());
        }
    }

    fn workloads(&mut self, snapshot: &Snapshot, namespaces: &BTreeSet<&str>) {
        for deployment in snapshot.deployments.iter().filter(|deployment| is_in(&***deployment, namespaces)) {
            let owner = ("deployment", &**deployment);
            let status = deployment.status.clone().unwrap_or_default();
            for (metric, count) in [
                ("kube_deployment_spec_replicas", deployment.spec.as_ref().and_then(|spec| spec.replicas)),
                ("kube_deployment_status_replicas", status.replicas),
                ("kube_deployment_status_replicas_ready", status.ready_replicas),
                ("kube_deployment_status_replicas_available", status.available_replicas),
                ("kube_deployment_status_replicas_unavailable", status.unavailable_replicas),
                ("kube_deployment_status_replicas_updated", status.updated_replicas),
            ] {
                self.add(metric, owner, &[], count.unwrap_or(0));
            }
        }
        for set in snapshot.stateful_sets.iter().filter(|stateful_set| is_in(&***stateful_set, namespaces)) {
            let owner = ("statefulset", &**set);
            let status = set.status.clone().unwrap_or_default();
            self.add(
                "kube_statefulset_replicas",
                owner,
                &[],
                set.spec.as_ref().and_then(|spec| spec.replicas).unwrap_or(0),
            );
            self.add("kube_statefulset_status_replicas", owner, &[], status.replicas);
            self.add("kube_statefulset_status_replicas_ready", owner, &[], status.ready_replicas.unwrap_or(0));
        }
    }
}

fn is_in(object: &impl ResourceExt, namespaces: &BTreeSet<&str>) -> bool {
    object.namespace().is_some_and(|namespace| namespaces.contains(namespace.as_str()))
}

/// Whether a signal ended a container, as faults do. Running out of memory is the pod's own failure.
fn was_killed(pod: &Pod) -> bool {
    let containers = pod.status.iter().flat_map(|status| status.container_statuses.iter().flatten());
    containers
        .filter_map(|container| container.state.as_ref()?.terminated.as_ref())
        .any(|ended| ended.exit_code > 128 && ended.reason.as_deref() != Some("OOMKilled"))
}

/// The supported `wanted` metrics for objects in these namespaces, in Prometheus text format. Pods that have neither
/// finished nor become ready are omitted, since in the steady state they are starting jobs.
/// So are pods that terminate or were killed by a signal, which earlier faults leave behind.
pub fn metrics(snapshot: &Snapshot, namespaces: &BTreeSet<&str>, wanted: &BTreeSet<&str>) -> String {
    let mut series = Series::default();
    let is_settled = |pod: &Pod| {
        (is_ready(pod) || (is_finished(pod) && !was_killed(pod))) && pod.metadata.deletion_timestamp.is_none()
    };
    for pod in snapshot.pods.iter().filter(|pod| is_in(&***pod, namespaces) && is_settled(pod)) {
        series.pod(pod);
    }
    series.workloads(snapshot, namespaces);
    series.0.into_iter().filter(|(metric, _)| wanted.contains(metric)).map(|(_, lines)| lines).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{from_value, json};
    use std::sync::Arc;

    fn snapshot() -> Snapshot {
        let pod = |namespace: &str, name: &str, phase: &str, ready: &str| {
            let containers = json!([{"name": "web", "image": "i", "imageID": "", "ready": true, "restartCount": 2}]);
            let status = json!({
                "phase": phase,
                "conditions": [{"type": "Ready", "status": ready}],
                "containerStatuses": containers,
            });
            Arc::new(from_value(json!({"metadata": {"namespace": namespace, "name": name}, "status": status})).unwrap())
        };
        let spec = json!({"replicas": 3, "selector": {}, "template": {}});
        let web = json!({"metadata": {"namespace": "shop", "name": "web"}, "spec": spec, "status": {"replicas": 3}});
        Snapshot {
            pods: vec![
                pod("shop", "a", "Running", "True"),
                pod("shop", "b", "Pending", "False"),
                pod("jobs", "d", "Failed", "False"),
                pod("bank", "c", "Running", "True"),
            ],
            deployments: vec![Arc::new(from_value(web).unwrap())],
            ..Snapshot::default()
        }
    }

    #[test]
    fn wanted_metrics_describe_the_objects_of_the_deployment() {
        for (metric, expected) in [
            ("kube_deployment_spec_replicas", &["{namespace=\"shop\",deployment=\"web\"} 3"][..]),
            ("kube_deployment_status_replicas_unavailable", &["{namespace=\"shop\",deployment=\"web\"} 0"]),
            ("kube_pod_container_status_restarts_total", &["{namespace=\"shop\",pod=\"a\",container=\"web\"} 2"]),
            ("kube_lease_owner", &[]),
        ] {
            let text = metrics(&snapshot(), &["shop"].into(), &[metric].into());
            assert_eq!(text.lines().map(|line| &line[metric.len()..]).collect::<Vec<_>>(), expected, "{metric}");
        }
    }

    #[test]
    fn a_pod_that_fails_by_itself_was_not_killed() {
        for (code, reason, expected) in [(137, "Error", true), (137, "OOMKilled", false), (1, "Error", false)] {
            let state = json!({"terminated": {"exitCode": code, "reason": reason}});
            let status =
                json!({"name": "job", "image": "i", "imageID": "", "ready": false, "restartCount": 0, "state": state});
            let pod = from_value(json!({"status": {"containerStatuses": [status]}})).unwrap();
            assert_eq!(was_killed(&pod), expected, "{code} {reason}");
        }
    }

    #[test]
    fn a_failed_pod_has_series() {
        let text = metrics(&snapshot(), &["jobs"].into(), &["kube_pod_status_phase"].into());
        assert!(text.contains("pod=\"d\",phase=\"Failed\"} 1\n"), "{text}");
    }

    #[test]
    fn a_pod_has_a_series_for_every_phase_and_is_in_one() {
        let text = metrics(&snapshot(), &["shop"].into(), &["kube_pod_status_phase"].into());
        let on: Vec<&str> = text.lines().filter(|line| line.ends_with(" 1")).collect();
        assert_eq!(
            (text.lines().count(), on),
            (5, vec!["kube_pod_status_phase{namespace=\"shop\",pod=\"a\",phase=\"Running\"} 1"])
        );
    }
}
