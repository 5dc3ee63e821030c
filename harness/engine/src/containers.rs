//! What a pod's status says of the ends and restarts of its containers.

use k8s_openapi::api::core::v1::{ContainerStateTerminated, Pod};

/// The total restart count of the pod's containers.
pub(crate) fn restarts(pod: &Pod) -> i32 {
    let statuses = pod.status.iter().flat_map(|status| status.container_statuses.iter().flatten());
    statuses.map(|status| status.restart_count).sum()
}

/// The terminated states of the pod's containers, both current and last.
pub(crate) fn terminated(pod: &Pod) -> Vec<&ContainerStateTerminated> {
    let statuses = pod.status.iter().flat_map(|status| status.container_statuses.iter().flatten());
    let states = statuses.flat_map(|status| [&status.state, &status.last_state]);
    states.flatten().filter_map(|state| state.terminated.as_ref()).collect()
}
