//! The startup and rollout timeout of a deployment without a contract, derived from its probe settings.

use gauntlet_core::manifests::Manifests;
use gauntlet_core::manifests::workload::Workload;
use serde_json::Value;

/// In seconds. Scenarios have deadlines of twenty minutes.
const MIN_SECONDS: u64 = 300;
const MAX_SECONDS: u64 = 900;

/// Seconds allowed per pod on top of probe delays: for the old pod's termination, volumes and the image pull.
const FOR_EACH_POD: u64 = 45;

/// The steady state timeout, in seconds.
pub fn steady_within(known: &Manifests<'_>) -> u64 {
    let longest = known.workloads.iter().filter(|workload| workload.is_serving()).map(|workload| {
        // Pods of a StatefulSet are replaced one by one, and those of a Deployment by quarters.
        let turns = if workload.kind == "StatefulSet" { workload.replicas() } else { workload.replicas().min(4) };
        turns.saturating_mul(until_available(workload).saturating_add(FOR_EACH_POD))
    });
    longest.max().unwrap_or(0).clamp(MIN_SECONDS, MAX_SECONDS)
}

/// Seconds until a pod counts as available, if its programs respond immediately.
fn until_available(workload: &Workload<'_>) -> u64 {
    let of_probe = |probe: &Value| {
        let number = |key: &str, default: u64| probe[key].as_u64().unwrap_or(default).min(MAX_SECONDS);
        let waits = number("initialDelaySeconds", 0) + number("periodSeconds", 10) * number("successThreshold", 1);
        if probe.is_null() { 0 } else { waits }
    };
    let probed = workload
        .containers()
        .map(|container| of_probe(&container["startupProbe"]) + of_probe(&container["readinessProbe"]));
    let settled = workload.manifest.object["spec"]["minReadySeconds"].as_u64().unwrap_or(0);
    probed.max().unwrap_or(0).saturating_add(settled)
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_core::manifests::Manifest;
    use serde_json::json;

    #[test]
    fn pods_that_are_probed_late_and_start_in_turn_get_more_time() {
        let late = json!({"initialDelaySeconds": 30, "periodSeconds": 15, "successThreshold": 3});
        for (kind, replicas, probe, seconds) in [
            ("StatefulSet", 3, &json!({}), 300),
            ("StatefulSet", 5, &late, 600),
            ("StatefulSet", 50, &late, 900),
            ("Deployment", 50, &late, 480),
        ] {
            let spec = json!({"containers": [{"readinessProbe": probe}]});
            let template = json!({"metadata": {"labels": {"app": "db"}}, "spec": spec});
            let object =
                json!({"kind": kind, "metadata": {"name": "db"}, "spec": {"replicas": replicas, "template": template}});
            assert_eq!(steady_within(&Manifests::new(&Manifest::rendered(&[object]))), seconds, "{kind} {replicas}");
        }
    }
}
