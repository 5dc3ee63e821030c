//! Reads which containers run in a pod. Does no I/O.

use gauntlet_checks::restarts::{Instance, Restart};
use k8s_openapi::api::core::v1::{Container, ContainerStatus, Pod, PodSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::ResourceExt;
use std::collections::BTreeSet;

/// Identifies the current instance of a container, so that a later restart can be detected.
pub fn instance(status: &ContainerStatus) -> Instance {
    let since_ms = since(status).and_then(|at| u64::try_from(at.0.as_millisecond()).ok());
    Instance { id: status.container_id.clone(), restarts: status.restart_count, since_ms }
}

/// Returns the time at which the container last terminated or, if it never has, the time at which it started.
fn since(status: &ContainerStatus) -> Option<&Time> {
    let states = [&status.state, &status.last_state].into_iter().flatten();
    let ended = states.filter_map(|state| state.terminated.as_ref()?.finished_at.as_ref()).next();
    ended.or_else(|| status.state.as_ref()?.running.as_ref()?.started_at.as_ref())
}

/// The statuses of a pod's containers, without its init containers.
pub fn statuses(pod: &Pod) -> &[ContainerStatus] {
    pod.status.as_ref().and_then(|status| status.container_statuses.as_deref()).unwrap_or_default()
}

/// The containers of a pod, each named `pod/container`, or just `pod` if the pod has only one. Containers that have not
/// been created yet are left out, so that their first start is not mistaken for a restart.
pub fn containers(pod: &Pod) -> Vec<(String, Instance)> {
    let statuses = statuses(pod);
    let name = |container: &str| match statuses {
        [_] => pod.name_any(),
        _ => format!("{}/{container}", pod.name_any()),
    };
    let created = statuses.iter().filter(|status| status.container_id.is_some() || status.restart_count > 0);
    created.map(|status| (name(&status.name), instance(status))).collect()
}

/// Returns the names of the pods in which these restarts happened. `Restart::pod` is either `pod` or `pod/container`,
/// as in [`containers`].
pub fn pods(restarts: &[Restart]) -> BTreeSet<String> {
    restarts.iter().map(|restart| restart.pod.split('/').next().unwrap_or_default().to_owned()).collect()
}

/// The containers that run together: the regular ones, and init containers with `restartPolicy: Always`.
pub fn containers_and_sidecars(spec: &PodSpec) -> impl Iterator<Item = &Container> {
    let sidecars =
        spec.init_containers.iter().flatten().filter(|container| container.restart_policy.as_deref() == Some("Always"));
    spec.containers.iter().chain(sidecars)
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_checks::restarts::{Running, first_ms, restarts};
    use serde_json::json;

    fn running(entries: &[(&str, &str, i32)]) -> Running {
        let instance = |id: &str, restarts| Instance { id: Some(id.to_owned()), restarts, since_ms: None };
        entries.iter().map(|(pod, id, count)| ((*pod).to_owned(), instance(id, *count))).collect()
    }

    #[test]
    fn a_container_that_was_restarted_or_is_gone_is_not_the_same() {
        let before = running(&[("a", "1", 0), ("b", "2", 3)]);
        assert!(restarts(&before, &running(&[("a", "1", 0), ("b", "2", 3), ("c", "9", 9)])).is_empty());
        let restart = |now| [Restart { pod: "b".into(), before: 3, now }];
        assert_eq!(restarts(&before, &running(&[("a", "1", 0), ("b", "4", 4)])), restart(Some(4)));
        assert_eq!(restarts(&before, &running(&[("a", "1", 0)])), restart(None));
        let mut none = before.clone();
        none.insert("a".to_owned(), Instance::default());
        assert_eq!(restarts(&before, &none).len(), 1);
    }

    #[test]
    fn restart_time_is_when_the_previous_container_exited() {
        let status = |state, last| {
            let status = json!({"name": "c", "image": "i", "imageID": "i", "ready": true, "restartCount": 1,
                "containerID": "new", "state": state, "lastState": last});
            instance(&serde_json::from_value(status).unwrap())
        };
        let running_since = |at: &str| json!({"running": {"startedAt": at}});
        let ended = |at: &str| json!({"terminated": {"exitCode": 137, "finishedAt": at}});
        let one = "1970-01-01T00:00:07Z";
        let two = "1970-01-01T00:00:09Z";
        for (now, at_ms) in [
            (status(running_since(two), ended(one)), Some(7_000)),
            (status(ended(one), json!({})), Some(7_000)),
            (status(running_since(two), json!({})), Some(9_000)),
            (status(json!({"waiting": {"reason": "r"}}), json!({})), None),
        ] {
            let before = running(&[("a", "old", 0)]);
            let now = [("a".to_owned(), now)].into();
            assert_eq!(first_ms(&restarts(&before, &now), &now), at_ms);
        }
    }
}
