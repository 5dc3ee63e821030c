//! Detects pods that lose readiness or are replaced.

use crate::containers::restarts;
use gauntlet_cluster::ready::is_ready;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use k8s_openapi::api::core::v1::{Node, Pod};
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Labels that identify a pod's template revision.
const REVISIONS: [&str; 2] = ["pod-template-hash", "controller-revision-hash"];

/// The pods of one workload that were ready when a baseline snapshot was taken, by UID.
#[derive(Debug, Clone, Default)]
pub struct ReadyPods(BTreeMap<String, Arc<Pod>>);

impl ReadyPods {
    pub fn from_snapshot(workload: &WorkloadRef, snapshot: &Snapshot) -> Self {
        let ready = workload.pods(snapshot).filter(|pod| is_ready(pod));
        Self(ready.filter_map(|pod| Some((pod.uid()?, Arc::clone(pod)))).collect())
    }

    /// The pods that have not been continuously ready since the baseline.
    pub fn unready(&self, workload: &WorkloadRef, snapshot: &Snapshot) -> Vec<Arc<Pod>> {
        let now = workload.pods(snapshot).filter(|pod| pod.metadata.deletion_timestamp.is_none());
        // The cluster's clock may differ from this machine's, so cluster timestamps are compared only with each other.
        let has_lost_readiness = |pod: &&Arc<Pod>| {
            let baseline = self.first(pod);
            baseline.is_some_and(|baseline| !is_ready(pod) || became_ready(pod) != became_ready(baseline))
        };
        now.filter(has_lost_readiness).cloned().collect()
    }

    /// Whether the pod may have restarted since the baseline: its restart count has grown, it is not ready, or it was
    /// not in the baseline.
    pub fn has_restarted(&self, pod: &Pod) -> bool {
        self.first(pod).is_none_or(|first| restarts(pod) > restarts(first) || !is_ready(pod))
    }

    /// Whether the same pod was ready at the baseline, and one of its containers has restarted since.
    pub fn has_stayed_and_restarted(&self, pod: &Pod) -> bool {
        self.first(pod).is_some_and(|first| restarts(pod) > restarts(first))
    }

    /// The same pod as it was at the baseline; `None` if it was not ready then, or did not exist.
    fn first(&self, pod: &Pod) -> Option<&Arc<Pod>> {
        self.0.get(&pod.uid()?)
    }

    /// The pods that were replaced by pods of the same revision, although their nodes are ready and schedulable.
    pub fn moved(&self, workload: &WorkloadRef, snapshot: &Snapshot) -> Vec<String> {
        let now: BTreeMap<String, &Arc<Pod>> = workload
            .pods(snapshot)
            .filter(|pod| pod.metadata.deletion_timestamp.is_none() && !has_failed(pod))
            .filter_map(|pod| Some((pod.uid()?, pod)))
            .collect();
        let new: Vec<&Arc<Pod>> =
            now.iter().filter(|(uid, _)| !self.0.contains_key(*uid)).map(|(_, pod)| *pod).collect();
        let gone = self.0.iter().filter(|(uid, _)| !now.contains_key(*uid)).map(|(_, pod)| pod);
        let is_replaced = |pod: &&Arc<Pod>| new.iter().any(|other| revision(other) == revision(pod));
        let is_on_node = |pod: &&Arc<Pod>| {
            let name = pod.spec.as_ref().and_then(|spec| spec.node_name.as_deref());
            snapshot.nodes.iter().any(|node| Some(node.name_any().as_str()) == name && is_in_use(node))
        };
        gone.filter(is_replaced).filter(is_on_node).map(|pod| pod.name_any()).collect()
    }
}

/// A pod evicted by the kubelet remains in the API in phase `Failed`.
fn has_failed(pod: &Pod) -> bool {
    pod.status.as_ref().is_some_and(|status| status.phase.as_deref() == Some("Failed"))
}

/// Returns the last transition time of the pod's `Ready` condition, which has a resolution of one second.
fn became_ready(pod: &Pod) -> Option<Timestamp> {
    let conditions = pod.status.iter().flat_map(|status| status.conditions.iter().flatten());
    let ready = conditions.into_iter().find(|condition| condition.type_ == "Ready")?;
    ready.last_transition_time.as_ref().map(|time| time.0)
}

fn revision(pod: &Pod) -> Option<&String> {
    REVISIONS.iter().find_map(|label| pod.labels().get(*label))
}

/// Whether the node is schedulable and ready. If it is not, its pods are expected to move.
fn is_in_use(node: &Node) -> bool {
    let is_cordoned = node.spec.as_ref().and_then(|spec| spec.unschedulable).unwrap_or(false);
    let conditions = node.status.iter().flat_map(|status| status.conditions.iter().flatten());
    !is_cordoned && conditions.into_iter().all(|condition| condition.type_ != "Ready" || condition.status == "True")
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn pod(uid: &str, revision: &str, ready: &str, since: &str) -> Value {
        let owner =
            json!({"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db", "uid": "s", "controller": true});
        json!({
            "metadata": {"name": uid, "namespace": "shop", "uid": uid, "ownerReferences": [owner],
                "labels": {"controller-revision-hash": revision}},
            "spec": {"nodeName": "n", "containers": []},
            "status": {"conditions": [{"type": "Ready", "status": ready, "lastTransitionTime": since}]},
        })
    }

    fn snapshot(pods: &[Value], closed: bool) -> Snapshot {
        let node = json!({"metadata": {"name": "n"}, "spec": {"unschedulable": closed}});
        Snapshot {
            pods: pods.iter().map(|pod| Arc::new(serde_json::from_value(pod.clone()).unwrap())).collect(),
            nodes: vec![Arc::new(serde_json::from_value(node).unwrap())],
            ..Snapshot::default()
        }
    }

    #[test]
    fn pods_that_were_ready_have_to_stay_so_where_they_are() {
        let workload = WorkloadRef::new("StatefulSet", "shop", "db");
        let early = "2026-01-01T00:00:00Z";
        let late = "2026-01-01T00:00:20Z";
        let first = ReadyPods::from_snapshot(&workload, &snapshot(&[pod("a", "1", "True", early)], false));
        let mut evicted = pod("a", "1", "False", late);
        evicted["status"]["phase"] = "Failed".into();
        for (now, closed, unready, moved) in [
            (vec![pod("a", "1", "True", early)], false, 0, 0),
            (vec![pod("a", "1", "False", late)], false, 1, 0),
            (vec![pod("a", "1", "True", late)], false, 1, 0),
            (vec![pod("b", "1", "True", late)], false, 0, 1),
            (vec![evicted, pod("b", "1", "True", late)], false, 1, 1),
            // A new revision, fewer replicas, a drained node.
            (vec![pod("b", "2", "True", late)], false, 0, 0),
            (vec![], false, 0, 0),
            (vec![pod("b", "1", "True", late)], true, 0, 0),
        ] {
            let snapshot = snapshot(&now, closed);
            let found = (first.unready(&workload, &snapshot).len(), first.moved(&workload, &snapshot).len());
            assert_eq!(found, (unready, moved), "{now:?} {closed}");
        }
    }
}
