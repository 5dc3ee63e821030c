//! Detects pods that wait for a volume while another pod of the same workload uses that volume on another node.

use super::problems::WorkloadRef;
use super::references::Existing;
use crate::ready::{is_ready, node_of, statuses};
use crate::view::Snapshot;
use crate::volumes::pvcs_of;
use gauntlet_checks::startup::StartupCause;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;

/// The label that tells the revisions of a Deployment apart.
const REVISION: &str = "pod-template-hash";

impl WorkloadRef {
    /// Returns the cause `VolumeInUse` if the pod cannot attach its volume because a ready pod of the same workload
    /// uses that volume on another node.
    pub(super) fn kept_volume(&self, pod: &Pod, snapshot: &Snapshot, existing: &Existing) -> Option<StartupCause> {
        // The Multi-Attach event remains after the pod has got its volume, so ignore it once a container has started.
        let has_begun = statuses(pod).any(|status| {
            status.state.as_ref().is_some_and(|state| state.running.is_some() || state.terminated.is_some())
        });
        if has_begun || !existing.was_kept_out(&self.namespace, &pod.name_any()) {
            return None;
        }
        let mut exclusive_pvcs = pvcs_of(pod);
        exclusive_pvcs.retain(|pvc| existing.is_exclusive(&self.namespace, pvc));
        let mut others = self.pods(snapshot).filter(|other| is_ready(other) && node_of(other) != node_of(pod));
        let (pvc, other) = others.find_map(|other| {
            let pvc = pvcs_of(other).into_iter().find(|pvc| exclusive_pvcs.contains(pvc))?;
            Some((pvc, other))
        })?;
        let is_update = self.kind == "Deployment" && other.labels().get(REVISION) != pod.labels().get(REVISION);
        Some(StartupCause::VolumeInUse { pvc, pod: other.name_any(), is_update })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::startup::fixtures::{container, replica, status};
    use serde_json::{Value, json};
    use std::sync::Arc;

    fn pod(name: &str, revision: &str, node: &str, state: &Value, is_ready: bool) -> Arc<Pod> {
        let spec =
            json!({"nodeName": node, "volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": "data"}}]});
        replica(name, "web", revision, spec, status(None, is_ready, &[container(state.clone(), is_ready)]))
    }

    fn existing(mode: &str, has_event: bool) -> Existing {
        let mut existing = Existing::default();
        let metadata = json!({"name": "data", "namespace": "shop"});
        let pvc = json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": metadata,
            "spec": {"accessModes": [mode]}});
        existing.insert("PersistentVolumeClaim", &[serde_json::from_value(pvc).unwrap()]);
        let message = "Multi-Attach error for volume \"pvc-1\" Volume is already used by pod(s) a";
        let event = json!({"metadata": {"name": "e"}, "reason": "FailedAttachVolume", "message": message,
            "involvedObject": {"kind": "Pod", "namespace": "shop", "name": "b"}});
        existing.note_events(if has_event { vec![serde_json::from_value(event).unwrap()] } else { vec![] });
        existing
    }

    #[test]
    fn a_volume_is_kept_by_a_ready_pod_of_the_workload_on_another_node() {
        let in_use = |is_update| Some(StartupCause::VolumeInUse { pvc: "data".into(), pod: "a".into(), is_update });
        let waits = json!({"waiting": {"reason": "ContainerCreating"}});
        let runs = json!({"running": {}});
        for (revision, node, state, mode, has_event, is_other_ready, expected) in [
            ("1", "n2", &waits, "ReadWriteOnce", true, true, in_use(false)),
            ("2", "n2", &waits, "ReadWriteOnce", true, true, in_use(true)),
            ("1", "n1", &waits, "ReadWriteOnce", true, true, None),
            ("1", "n2", &runs, "ReadWriteOnce", true, true, None),
            ("1", "n2", &waits, "ReadWriteMany", true, true, None),
            ("1", "n2", &waits, "ReadWriteOnce", false, true, None),
            ("1", "n2", &waits, "ReadWriteOnce", true, false, None),
        ] {
            let waiting = pod("b", revision, node, state, false);
            // Pod `a` belongs to the Deployment even if it is from an earlier revision.
            let pods = vec![pod("a", "1", "n1", &runs, is_other_ready), waiting.clone()];
            let snapshot = Snapshot { pods, ..Snapshot::default() };
            let workload = WorkloadRef::new("Deployment", "shop", "web");
            let found = workload.kept_volume(&waiting, &snapshot, &existing(mode, has_event));
            assert_eq!(found, expected, "{revision} {node} {state} {mode} {has_event} {is_other_ready}");
        }
    }
}
