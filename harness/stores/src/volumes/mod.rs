//! Supports tests of volumes. [`section`] has the contract's promises about volumes, and [`own`] creates test PVCs.
//! This module tells whether a volume's node affinity keeps a pod from being scheduled.

pub mod own;
pub mod section;

use gauntlet_cluster::poll::NotYet;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};

/// The two wordings with which the scheduler rejects a node because the pod's volume is on another node.
const CONFLICTS: [&str; 2] = ["volume node affinity conflict", "PersistentVolume's node affinity"];

pub fn class(pvc: &PersistentVolumeClaim) -> Option<&str> {
    pvc.spec.as_ref()?.storage_class_name.as_deref()
}

/// `Ok(true)` if the pod is scheduled, `Ok(false)` if its volume's node affinity prevents that. Any other state is an
/// error.
pub fn is_scheduled(pod: &Pod) -> Result<bool, NotYet> {
    if pod.spec.as_ref().is_some_and(|spec| spec.node_name.is_some()) {
        return Ok(true);
    }
    let mut conditions = pod.status.iter().flat_map(|status| status.conditions.iter().flatten());
    let message = conditions
        .find(|condition| condition.type_ == "PodScheduled")
        .and_then(|condition| condition.message.as_deref());
    match message {
        Some(message) if CONFLICTS.iter().any(|conflict| message.contains(conflict)) => Ok(false),
        message => Err(NotYet(message.unwrap_or("it is pending").to_owned())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_a_conflict_of_the_volume_shows_that_it_is_bound() {
        for (node, message, expected) in [
            (Some("b"), "", Some(true)),
            (None, "0/3 nodes are available: 1 node(s) had volume node affinity conflict", Some(false)),
            (None, "0/3 nodes are available: 1 node(s) didn't match PersistentVolume's node affinity", Some(false)),
            (None, "0/3 nodes are available: 1 Too many pods, 2 node(s) didn't match Pod's node affinity", None),
        ] {
            let conditions = json!([{"type": "PodScheduled", "status": "False", "message": message}]);
            let pod = json!({"spec": {"nodeName": node, "containers": []}, "status": {"conditions": conditions}});
            assert_eq!(is_scheduled(&serde_json::from_value(pod).unwrap()).ok(), expected, "{message}");
        }
    }
}
