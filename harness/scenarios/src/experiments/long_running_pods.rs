//! Whether a deployment has pods that a fault can hit.

use gauntlet_findings::{Finding, findings};
use gauntlet_model::contract::OverlayContract;

findings! {
    NoServingWorkload = "no-serving-workload" => "the deployment has only Jobs";
}

/// Checks that the deployment has long-running pods.
///
/// # Errors
/// The deployment has no long-running pods.
pub(crate) fn has_long_running_pods(deployment: OverlayContract<'_>) -> Result<(), Finding> {
    let mut workloads = deployment.workloads();
    workloads.any(|workload| workload.kind.is_serving()).then_some(()).ok_or(Finding::from(NoServingWorkload))
}
