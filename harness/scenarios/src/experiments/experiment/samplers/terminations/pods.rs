//! Tracks when pods began to terminate. This module does no I/O.

use gauntlet_checks::shutdowns::Termination;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The pods that have begun to terminate, by their uids.
#[derive(Default)]
pub struct Terminations(BTreeMap<String, Termination>);

impl Terminations {
    pub fn observe(&mut self, pod: Pod, at_us: u64) {
        let Some(uid) = pod.uid() else { return };
        let Some(deadline) = &pod.metadata.deletion_timestamp else { return };
        let deadline = deadline.0.as_second();
        let grace_seconds = pod.metadata.deletion_grace_period_seconds.unwrap_or(0);
        // Keep the first deadline and grace period, since the kubelet's final deletion changes both.
        if let Some(known) = self.0.get_mut(&uid) {
            known.pod = json!(pod);
            return;
        }
        // Kubernetes rounds timestamps down to seconds, so add one second to get the latest time at which the
        // termination can have begun.
        let latest_us = u64::try_from(deadline - grace_seconds + 1).map_or(at_us, |seconds| seconds * 1_000_000);
        self.0.insert(uid, Termination { begun_us: at_us.min(latest_us), grace_seconds, deadline, pod: json!(pod) });
    }

    pub fn for_pod(&self, pod: &Pod) -> Option<&Termination> {
        self.0.get(pod.metadata.uid.as_ref()?)
    }
}

/// Keeps only each pod's status and the names of the containers for which `is_judged` is true, because a pod's spec may
/// contain secrets.
pub fn reduced(mut pods: Vec<Termination>, is_judged: impl Fn(&Value) -> bool) -> Vec<Termination> {
    for Termination { pod, .. } in &mut pods {
        let judged =
            pod["spec"]["containers"].as_array().into_iter().flatten().filter(|container| is_judged(container));
        let containers: Vec<Value> = judged.map(|container| json!({"name": container["name"]})).collect();
        let metadata = json!({"name": pod["metadata"]["name"]});
        *pod = json!({"metadata": metadata, "spec": {"containers": containers}, "status": pod["status"]});
    }
    pods
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_checks::shutdowns::Shutdowns;
    use gauntlet_findings::Outcome;
    use gauntlet_recording::Check;

    fn pod(grace: i64, state: &Value) -> Pod {
        let status =
            json!({"name": "c", "image": "i", "imageID": "", "ready": false, "restartCount": 0, "state": state});
        let metadata = json!({"uid": "u", "deletionGracePeriodSeconds": grace,
            "deletionTimestamp": format!("1970-01-01T00:00:{}Z", 10 + grace)});
        let pod = json!({
            "metadata": metadata,
            "spec": {"containers": [{"name": "c"}]},
            "status": {"containerStatuses": [status]},
        });
        serde_json::from_value(pod).unwrap()
    }

    #[test]
    fn only_a_kill_at_the_end_of_the_grace_period_is_a_warning() {
        let ended = |code: i32, second: u8| {
            json!({
                "terminated": {"exitCode": code, "finishedAt": format!("1970-01-01T00:00:{second}Z")},
            })
        };
        let runs = json!({"running": {}});
        for (state, counts, expected) in [
            (ended(137, 40), true, Outcome::Warning),
            (ended(137, 40), false, Outcome::Passed),
            (ended(137, 12), true, Outcome::Passed),
            (ended(143, 40), true, Outcome::Passed),
            (runs.clone(), true, Outcome::Skipped),
        ] {
            let mut seen = Terminations::default();
            seen.observe(pod(30, &runs), 13_000_000);
            seen.observe(pod(0, &state), 41_000_000);
            let pods: Vec<Termination> = seen.0.into_values().collect();
            assert_eq!(pods[0].begun_us, 11_000_000);
            assert_eq!(
                Shutdowns { check: Check::new("s", "c", "p"), pods: reduced(pods, |_| counts) }
                    .check()
                    .unwrap()
                    .outcome,
                expected,
                "{state}"
            );
        }
    }
}
