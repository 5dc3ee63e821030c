//! Detects containers that exit with an error during a fault, in pods that the fault does not target. Gauntlet cannot
//! tell whether such a container depends on the fault's target. The exit is therefore reported as a remark, and fails
//! no check.

use super::{OUT_OF_MEMORY, first_end};
use crate::context::InspectionContext;
use crate::killed;
use gauntlet_findings::findings;
use k8s_openapi::api::core::v1::{ContainerStateTerminated, Pod};
use kube::ResourceExt;

findings! {
    UntargetedPodExited { pod: String, exit_code: i32, scenario: String } = "untargeted-pod-exited" => format!(
            "skipped: a container of {pod} exited with code {exit_code} during {scenario}, though no fault was \
             injected there; it may depend on the fault's target"
        );
}

impl InspectionContext {
    /// Reports, for each workload, the first container that has exited with an error in a pod that no fault targeted.
    /// OOM kills have their own check.
    pub(crate) async fn report_untargeted_pods(&self) {
        let disturbances = self.faults.injected.lock().clone();
        if disturbances.is_empty() {
            return;
        }
        let snapshot = self.view().snapshot();
        for (workload, ready) in self.workloads.iter().zip(self.noticed.ready_pods.iter()) {
            if !workload.is_serving() {
                continue;
            }
            let is_untargeted = |pod: &Pod, end: &ContainerStateTerminated| {
                end.exit_code != 0
                    && end.reason.as_deref() != Some(OUT_OF_MEMORY)
                    && ready.has_stayed_and_restarted(pod)
                    && !disturbances.iter().any(|disturbance| disturbance.may_end(pod))
            };
            let Some(ended) = first_end(workload, &snapshot, self.noticed.begun, is_untargeted) else { continue };
            let Some(pod) = workload.pods(&snapshot).find(|pod| pod.name_any() == ended.pod) else { continue };
            let exited =
                UntargetedPodExited { pod: ended.pod, exit_code: ended.exit_code, scenario: self.name.clone() };
            self.remark(killed::with_cause(exited.into(), killed::why(self.access(), pod, None).await));
        }
    }
}
