//! Containers that exit with an error during a fault, in pods that the fault does not target. They may depend on the
//! target, which cannot be determined, so they are reported as remarks and break no promise.

use super::{OUT_OF_MEMORY, first_end};
use crate::context::ScenarioContext;
use gauntlet_chaos::disturbance::Disturbance;
use gauntlet_core::findings;
use k8s_openapi::api::core::v1::{ContainerStateTerminated, Pod};
use kube::ResourceExt;
use std::sync::PoisonError;

findings! {
    BystanderExited { pod: String, exit_code: i32, scenario: String } = "bystander-exited" => format!(
            "not judged: a container of {pod} exited with code {exit_code} during {scenario}, though no fault was \
             injected there; it may depend on the fault's target"
        );
}

impl ScenarioContext {
    /// Reports the first such container of each workload since the scenario began. OOM kills have their own check.
    pub(crate) fn report_bystanders(&self) {
        let disturbances = self.disturbances.lock().unwrap_or_else(PoisonError::into_inner).clone();
        if disturbances.is_empty() {
            return;
        }
        let snapshot = self.view().snapshot();
        for (workload, ready) in self.workloads.iter().zip(self.ready_pods.iter()).filter(|(it, _)| it.is_serving()) {
            let is_bystander = |pod: &Pod, end: &ContainerStateTerminated| {
                end.exit_code != 0
                    && end.reason.as_deref() != Some(OUT_OF_MEMORY)
                    && ready.has_stayed_and_restarted(pod)
                    && !disturbances.iter().any(|disturbance| may_end(disturbance, pod))
            };
            let Some(ended) = first_end(workload, &snapshot, self.begun, is_bystander) else { continue };
            self.remark(BystanderExited { pod: ended.pod, exit_code: ended.exit_code, scenario: self.name.clone() });
        }
    }
}

/// Whether the disturbance itself may terminate the pod's containers. True for disturbances without a specific target.
fn may_end(disturbance: &Disturbance, pod: &Pod) -> bool {
    match disturbance {
        Disturbance::HoldContainer { namespace, pod: held, .. } => {
            pod.namespace().as_ref() == Some(namespace) && pod.name_any() == *held
        }
        Disturbance::NodeOutage { nodes, .. } => {
            let node = pod.spec.as_ref().and_then(|spec| spec.node_name.as_ref());
            node.is_none_or(|node| nodes.contains(node))
        }
        Disturbance::KillPods { pods } | Disturbance::ApiOutage { pods } => pods.contains(&pod.name_any()),
        // Pods that are not replaced are not affected.
        Disturbance::RollingRestart { .. } | Disturbance::Cordon { .. } => false,
        _ => true,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_chaos::outage::Outage;
    use serde_json::json;

    #[test]
    fn a_pod_is_a_bystander_only_where_it_is_known_what_a_fault_touches() {
        let pod =
            json!({"metadata": {"namespace": "shop", "name": "web-0"}, "spec": {"nodeName": "n1", "containers": []}});
        let pod: Pod = serde_json::from_value(pod).unwrap();
        let hold = |namespace: &str, pod: &str| Disturbance::HoldContainer {
            namespace: namespace.into(),
            pod: pod.into(),
            container: "web".into(),
        };
        let stop = |node: &str| Disturbance::NodeOutage { nodes: vec![node.into()], outage: Outage::Stop };
        for (disturbance, expected) in [
            (hold("shop", "web-0"), true),
            (hold("shop", "web-1"), false),
            (hold("bank", "web-0"), false),
            (stop("n1"), true),
            (stop("n2"), false),
            (Disturbance::KillPods { pods: vec!["web-0".into()] }, true),
            (Disturbance::KillPods { pods: vec!["db-0".into()] }, false),
            (Disturbance::ApiOutage { pods: vec!["db-0".into()] }, false),
            (Disturbance::RollingRestart { workloads: vec!["web".into()] }, false),
            (Disturbance::Wipe { store: "db".into() }, true),
        ] {
            assert_eq!(may_end(&disturbance, &pod), expected, "{disturbance}");
        }
    }
}
