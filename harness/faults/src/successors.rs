//! Tracks pods that are replaced during a traffic fault, so that the fault and its proof also cover the new pods. A
//! *party* is a source or destination of the disturbed traffic. A *path* is a connection that is tried as a proof.

use crate::paths::{Path, Target, runs};
use crate::pods::PodId;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::traffic::{Party, identity};
use gauntlet_cluster::view::Snapshot;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;

/// Builds a party that selects the pods which the workload starts from now on. Pods that `other_side` names are
/// excluded, so that no pod is on both sides of the fault.
pub fn new_pods(workload: &WorkloadRef, other_side: &[Party], snapshot: &Snapshot) -> Party {
    let running = workload.pods(snapshot).filter(|pod| runs(pod)).filter_map(|pod| pod.uid());
    let on_other_side = other_side.iter().filter_map(|party| match party {
        Party::Pod { namespace, name } if *namespace == workload.namespace => Some(name.clone()),
        _ => None,
    });
    Party::Workload {
        namespace: workload.namespace.clone(),
        workload: format!("{}/{}", workload.kind, workload.name),
        except: running.chain(on_other_side).collect(),
    }
}

/// Updates paths that were chosen in the snapshot `before`: a pod that has since been replaced is swapped for its
/// replacement in `now`. Paths without a running pod at both ends are dropped.
pub fn current_paths(paths: &[Path], before: &Snapshot, now: &Snapshot) -> Vec<Path> {
    let current = |path: &Path| {
        let pod = successor(before.pod(&path.namespace, &path.pod)?, before, now)?;
        let mut to = path.to.clone();
        if let Target::Pod { namespace, name } = &mut to {
            *name = successor(before.pod(namespace, name)?, before, now)?;
        }
        let is_loop = to == Target::Pod { namespace: path.namespace.clone(), name: pod.clone() };
        (!is_loop).then(|| Path { pod, to, ..path.clone() })
    };
    paths.iter().filter_map(current).collect()
}

/// Whether a pod at an end of these paths has been deleted.
pub fn is_any_deleted(paths: &[Path], before: &Snapshot, now: &Snapshot) -> bool {
    let is_deleted =
        |namespace: &str, name: &str| before.pod(namespace, name).is_some_and(|pod| !PodId::from_pod(pod).stays(now));
    paths.iter().any(|path| {
        is_deleted(&path.namespace, &path.pod)
            || matches!(&path.to, Target::Pod { namespace, name } if is_deleted(namespace, name))
    })
}

/// The name of `old` if that pod still runs, or else the name of a new running pod of its workload.
fn successor(old: &Pod, before: &Snapshot, now: &Snapshot) -> Option<String> {
    let old = identity(old);
    let staying = now.pods.iter().filter(|pod| runs(pod) && pod.metadata.deletion_timestamp.is_none());
    let matching = staying.map(|pod| identity(pod)).filter(|pod| {
        let is_new = || before.pod(&pod.namespace, &pod.name).is_none_or(|known| !runs(known));
        let is_sibling = pod.workload.is_some() && pod.workload == old.workload;
        pod.namespace == old.namespace && (pod.name == old.name || is_sibling && is_new())
    });
    matching.map(|pod| pod.name).min_by_key(|name| (*name != old.name, name.clone()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use std::sync::Arc;

    /// A snapshot of running pods. The first letter of a pod's name is the name of its workload.
    fn snapshot(names: &[&str]) -> Snapshot {
        let pod = |name: &&str| {
            let owner = json!({"kind": "DaemonSet", "name": name.get(..1)});
            let uid = format!("uid-{name}");
            let metadata = json!({"namespace": "ns", "name": name, "uid": uid, "ownerReferences": [owner]});
            Arc::new(serde_json::from_value(json!({"metadata": metadata, "status": {"phase": "Running"}})).unwrap())
        };
        Snapshot { pods: names.iter().map(pod).collect(), ..Snapshot::default() }
    }

    #[test]
    fn a_path_moves_to_the_replacement_of_its_pod_and_never_to_another_pod() {
        let before = snapshot(&["a1", "a2", "b1"]);
        let to = Target::Pod { namespace: "ns".into(), name: "b1".into() };
        let paths = [Path { namespace: "ns".into(), pod: "a1".into(), to, port: 80 }];
        for (names, expected, is_deleted) in [
            (["a0", "a1", "b1"], "ns/a1 to ns/b1 port 80", false),
            (["a2", "a3", "b2"], "ns/a3 to ns/b2 port 80", true),
            (["a2", "b1", "c1"], "", true),
            (["a1", "a2", "c1"], "", true),
        ] {
            let now = snapshot(&names);
            assert_eq!(current_paths(&paths, &before, &now).iter().map(Path::to_string).collect::<String>(), expected);
            assert_eq!(is_any_deleted(&paths, &before, &now), is_deleted, "{names:?}");
        }
    }

    #[test]
    fn new_pods_are_those_that_neither_ran_before_nor_belong_to_the_other_side() {
        let party = new_pods(&WorkloadRef::new("DaemonSet", "ns", "a"), &[Party::pod("ns", "a2")], &snapshot(&["a1"]));
        let later = snapshot(&["a1", "a2", "a3", "b1"]);
        let named: Vec<bool> = later.pods.iter().map(|pod| party.names(&identity(pod))).collect();
        assert_eq!(named, [false, false, true, false]);
    }
}
