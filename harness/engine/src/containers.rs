//! Reads container terminations and restarts from a pod's status.

use gauntlet_cluster::running;
use k8s_openapi::api::core::v1::{ContainerStateTerminated, Pod};

/// The total restart count of the pod's containers.
pub(crate) fn restarts(pod: &Pod) -> i32 {
    running::statuses(pod).iter().map(|status| status.restart_count).sum()
}

/// The terminated states of the pod's containers, both current and last.
pub(crate) fn terminated(pod: &Pod) -> Vec<&ContainerStateTerminated> {
    let states = running::statuses(pod).iter().flat_map(|status| [&status.state, &status.last_state]);
    states.flatten().filter_map(|state| state.terminated.as_ref()).collect()
}
