//! Pure functions that describe why a pod or container is not running and so cannot be queried.

use crate::{ready, running};
use k8s_openapi::api::core::v1::{ContainerStatus, Pod};
use kube::ResourceExt;

/// Describes why the pod is not running, as in `not running (CrashLoopBackOff)`; `None` if a container runs.
pub fn not_running(pod: &Pod) -> Option<String> {
    let statuses = running::statuses(pod);
    if statuses.iter().any(ready::is_running) {
        return None;
    }
    let reason = statuses.iter().find_map(reason).or_else(|| pod.status.as_ref()?.phase.clone());
    Some(format!("not running ({})", reason.unwrap_or_else(|| "no status".to_owned())))
}

/// Returns the name of each container that has never started, with the reason.
pub fn never_started(pod: &Pod) -> Vec<(String, String)> {
    let status = pod.status.clone().unwrap_or_default();
    let spec = pod.spec.clone().unwrap_or_default();
    let names = spec.init_containers.into_iter().flatten().chain(spec.containers).map(|container| container.name);
    let absent = names.filter_map(|name| match ready::statuses(pod).find(|status| status.name == name) {
        None => Some((name, status.phase.clone().unwrap_or_else(|| "not on a node".to_owned()))),
        Some(status) => {
            let waits = status.state.as_ref().is_none_or(|state| state.running.is_none() && state.terminated.is_none());
            let why = || reason(status).unwrap_or_else(|| "no reason is given".to_owned());
            (waits && status.restart_count == 0).then(|| (name, why()))
        }
    });
    absent.collect()
}

/// Returns the names of the pods that a StatefulSet should have but that are not among `pods`, such as `db-1`.
pub fn without_pod(workload: &str, replicas: u32, pods: &[&Pod]) -> Vec<String> {
    let names: Vec<String> = pods.iter().map(|pod| pod.name_any()).collect();
    (0..replicas).map(|number| format!("{workload}-{number}")).filter(|name| !names.contains(name)).collect()
}

fn reason(status: &ContainerStatus) -> Option<String> {
    let state = status.state.as_ref()?;
    let waiting = state.waiting.as_ref().and_then(|waiting| waiting.reason.clone());
    let ended = || {
        let ended = state.terminated.as_ref()?;
        Some(ended.reason.clone().unwrap_or_else(|| format!("exited with {}", ended.exit_code)))
    };
    waiting.or_else(ended)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn pod(phase: &str, state: Option<Value>) -> Pod {
        let status = |state| json!([{"name": "db", "state": state}]);
        let pod = json!({"metadata": {"name": "db-0"}, "spec": {"containers": [{"name": "db"}]},
            "status": {"phase": phase, "containerStatuses": state.map(status)}});
        serde_json::from_value(pod).unwrap()
    }

    #[test]
    fn containers_that_do_not_run_are_reported_with_a_reason() {
        let waiting = |reason: &str| Some(json!({"waiting": {"reason": reason}}));
        for (pod, why, absent) in [
            (pod("Running", Some(json!({"running": {}}))), None, None),
            (pod("Running", waiting("CrashLoopBackOff")), Some("CrashLoopBackOff"), Some("CrashLoopBackOff")),
            (pod("Pending", waiting("ErrImagePull")), Some("ErrImagePull"), Some("ErrImagePull")),
            (pod("Pending", None), Some("Pending"), Some("Pending")),
            (pod("Failed", Some(json!({"terminated": {"exitCode": 3}}))), Some("exited with 3"), None),
        ] {
            assert_eq!(not_running(&pod), why.map(|why| format!("not running ({why})")), "{pod:?}");
            let expected: Vec<(String, String)> =
                absent.map(|why| ("db".to_owned(), why.to_owned())).into_iter().collect();
            assert_eq!(never_started(&pod), expected);
        }
    }

    #[test]
    fn members_that_have_no_pod_are_named() {
        let one = pod("Running", None);
        assert_eq!(without_pod("db", 3, &[&one]), ["db-1", "db-2"]);
    }
}
