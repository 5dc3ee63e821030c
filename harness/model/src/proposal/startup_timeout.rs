//! The startup and rollout timeout of a deployment without a contract, derived from its probe settings.

use gauntlet_manifests::Manifests;
use gauntlet_manifests::workload::Workload;
use serde_json::Value;

/// The bounds of the timeout. The maximum stays below the twenty minutes that a scenario may take.
const MIN_SECONDS: u64 = 300;
const MAX_SECONDS: u64 = 900;

/// Seconds allowed per pod on top of probe delays: for the old pod's termination, volumes and the image pull.
const SECONDS_PER_POD: u64 = 45;

/// The steady state timeout, in seconds.
pub fn steady_within(manifests: &Manifests<'_>) -> u64 {
    let longest = manifests.workloads.iter().filter(|workload| workload.is_serving()).map(|workload| {
        // A rollout replaces the pods of a StatefulSet one by one, and a quarter of a Deployment's pods at a time.
        let batches = if workload.kind == "StatefulSet" { workload.replicas() } else { workload.replicas().min(4) };
        batches.saturating_mul(until_available(workload).saturating_add(SECONDS_PER_POD))
    });
    longest.max().unwrap_or(0).clamp(MIN_SECONDS, MAX_SECONDS)
}

/// Seconds until a pod counts as available, if its programs respond immediately.
fn until_available(workload: &Workload<'_>) -> u64 {
    let probe_seconds = |probe: &Value| {
        let number = |key: &str, default: u64| probe[key].as_u64().unwrap_or(default).min(MAX_SECONDS);
        let waits = number("initialDelaySeconds", 0) + number("periodSeconds", 10) * number("successThreshold", 1);
        if probe.is_null() { 0 } else { waits }
    };
    let probed = workload
        .containers()
        .map(|container| probe_seconds(&container["startupProbe"]) + probe_seconds(&container["readinessProbe"]));
    let min_ready_seconds = workload.manifest.object["spec"]["minReadySeconds"].as_u64().unwrap_or(0);
    probed.max().unwrap_or(0).saturating_add(min_ready_seconds)
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_manifests::Manifest;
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
