//! Groups bare pods into workloads. A bare pod is one that an operator or another controller under test creates
//! directly, without a Deployment or a StatefulSet.

use super::list;
use serde_json::Value;

/// The annotation with which [`as_workloads`] marks the pods that it returns. It is never set on a cluster.
pub(super) const KEPT: &str = "gauntlet.test/kept";

/// If a pod's owner has one of these kinds, Kubernetes itself created the pod.
pub const MANAGED_BY: [&str; 6] = ["DaemonSet", "Job", "Node", "ReplicaSet", "ReplicationController", "StatefulSet"];

/// Whether the object is a pod that is meant to keep running: it has `restartPolicy: Always` or a readiness probe.
pub fn is_long_running(object: &Value) -> bool {
    let spec = &object["spec"];
    object["kind"] == "Pod"
        && (spec["restartPolicy"] == "Always"
            || list(spec, "containers").any(|container| container["readinessProbe"].is_object()))
}

/// The workload name for a group of pods with generated names, such as `web-pods` for `web-x7k2p`. `prefix` is the
/// pod's `generateName`. Returns `None` if the pod's name is not generated, since such a pod is expected to be
/// recreated under the same name.
pub fn group_name(name: &str, prefix: Option<&str>) -> Option<String> {
    let is_generated = |part: &str| match part.contains(|character: char| character.is_ascii_digit()) {
        true => part.len() >= 3 && part.parse::<u8>().is_err(),
        // Kubernetes' random names have no vowels.
        false => part.len() >= 5 && !part.contains(['a', 'e', 'i', 'o', 'u', 'y']),
    };
    let mut stem = prefix.map_or(name, |prefix| prefix.trim_end_matches(['-', '.']));
    while let Some((start, _)) = stem.rsplit_once('-').filter(|(_, last)| prefix.is_none() && is_generated(last)) {
        stem = start;
    }
    (stem != name).then(|| format!("{stem}-pods"))
}

/// Calls [`group_name`] with the pod's `name` and `generateName`.
pub fn group_of(pod: &Value) -> Option<String> {
    group_name(pod["metadata"]["name"].as_str()?, pod["metadata"]["generateName"].as_str())
}

/// Turns the long-running pods in `created` into workloads, and leaves the other objects unchanged. Pods with the same
/// [`group_name`] are merged into one Pod object, which has that name, the labels that the pods share, and the number
/// of pods in `spec.replicas`.
pub fn as_workloads(created: Vec<Value>) -> Vec<Value> {
    let (pods, others): (Vec<Value>, Vec<Value>) = created.into_iter().partition(is_long_running);
    let mut workloads: Vec<Value> = Vec::new();
    for mut pod in pods {
        pod["metadata"]["annotations"][KEPT] = "true".into();
        if let Some(name) = group_of(&pod) {
            pod["metadata"]["name"] = name.into();
            pod["spec"]["replicas"] = 1.into();
        }
        let is_same =
            |other: &Value| ["namespace", "name"].iter().all(|key| other["metadata"][key] == pod["metadata"][key]);
        match workloads.iter().position(is_same) {
            Some(at) => join(&mut workloads[at], &pod),
            None => workloads.push(pod),
        }
    }
    [others, workloads].concat()
}

fn join(group: &mut Value, pod: &Value) {
    group["spec"]["replicas"] = (group["spec"]["replicas"].as_u64().unwrap_or(1) + 1).into();
    if let Some(labels) = group["metadata"]["labels"].as_object_mut() {
        labels.retain(|key, value| pod["metadata"]["labels"][key] == *value);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_generated_names_make_a_group() {
        for (name, prefix, expected) in [
            ("db-1", None, None),
            ("shop-cache", None, None),
            ("shop-mysql", None, None),
            ("db-24567", None, Some("db-pods")),
            ("db-5f6d-xkcdz", None, Some("db-pods")),
            ("dbxkcdz", Some("db"), Some("db-pods")),
        ] {
            assert_eq!(group_name(name, prefix).as_deref(), expected, "{name}");
        }
    }

    #[test]
    fn long_running_pods_of_a_group_are_its_replicas() {
        let pods = [("web-x7k2p", "Always"), ("web-b4n9q", "Always"), ("web-c5d6f", "Never")].map(|(name, policy)| {
            let metadata = json!({"name": name, "labels": {"app": "web", "own": name}});
            json!({"kind": "Pod", "metadata": metadata, "spec": {"restartPolicy": policy}})
        });
        let [ending, group] = &as_workloads(pods.to_vec())[..] else { panic!("two workloads are expected") };
        assert_eq!(*ending, pods[2]);
        assert_eq!(group["spec"]["replicas"], 2);
        assert_eq!(group["metadata"]["labels"], json!({"app": "web"}));
    }
}
