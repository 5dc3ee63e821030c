//! How long the probes of pods tolerate a failure, and what has happened to their containers.

use gauntlet_checks::callers::{ContainerExits, Exits};
use gauntlet_cluster::ready::terminations;
use gauntlet_cluster::running::containers_and_sidecars;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::pods::status_of;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use k8s_openapi::api::core::v1::{Container, Event, Pod, Probe};
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use std::collections::BTreeMap;
use std::time::Duration;

/// The exit codes of a process that SIGKILL or SIGTERM has ended.
const SIGNALLED: [i32; 2] = [137, 143];

fn seconds(number: Option<i32>, default: u64) -> Duration {
    Duration::from_secs(number.map_or(default, |number| number.max(0) as u64))
}

/// The first failure may come a whole period after the fault.
fn time_to_fail(probe: &Probe) -> Duration {
    let timeout = seconds(probe.timeout_seconds, 1);
    let attempts = probe.failure_threshold.unwrap_or(3).max(1) as u32 + 1;
    seconds(probe.period_seconds, 10).max(timeout) * attempts + timeout
}

/// How long it takes, from `now`, until every liveness and readiness probe of the pod has reached its failure
/// threshold, assuming that all probe attempts fail.
fn tolerance(pod: &Pod, now: Timestamp) -> Duration {
    let probe_time = |container: &Container, probe: &Probe| {
        let status = status_of(pod, &container.name);
        let started = status.and_then(|status| status.state.as_ref()?.running.as_ref()?.started_at.as_ref());
        let age = started.and_then(|at| Duration::try_from(now.duration_since(at.0)).ok()).unwrap_or_default();
        seconds(probe.initial_delay_seconds, 0).saturating_sub(age) + time_to_fail(probe)
    };
    let containers = pod.spec.iter().flat_map(containers_and_sidecars);
    let probes = containers.flat_map(|container| {
        [&container.liveness_probe, &container.readiness_probe]
            .into_iter()
            .flatten()
            .map(move |probe| (container, probe))
    });
    probes.map(|(container, probe)| probe_time(container, probe)).max().unwrap_or_default()
}

/// The longest [`tolerance`] of the workload's pods at this time, in microseconds since 1970.
pub fn tolerated(workload: &WorkloadRef, snapshot: &Snapshot, at_us: u64) -> Duration {
    let at = Timestamp::from_microsecond(at_us.cast_signed()).unwrap_or_default();
    workload.pods(snapshot).map(|pod| tolerance(pod, at)).max().unwrap_or_default()
}

/// The longest time from the start of a failure until the container's liveness probe reaches its failure threshold.
pub fn liveness_fails_after(pod: &Pod, container: &str) -> Option<Duration> {
    let probe = pod.spec.as_ref()?.containers.iter().find(|other| other.name == container)?.liveness_probe.as_ref()?;
    Some(time_to_fail(probe))
}

/// What has happened to the containers of each workload.
pub async fn exits(ctx: &ScenarioContext, workloads: &[&WorkloadRef]) -> Result<Vec<Exits>, Error> {
    let mut events: BTreeMap<&str, Vec<Event>> =
        workloads.iter().map(|workload| (workload.namespace.as_str(), vec![])).collect();
    for (namespace, events) in &mut events {
        let api = Api::<Event>::namespaced(ctx.access().client.clone(), namespace);
        let listed = api.list(&ListParams::default().fields("involvedObject.kind=Pod")).await;
        *events = listed.with_context(|| format!("cannot list the events of {namespace}"))?.items;
    }
    let snapshot = ctx.view().snapshot();
    let exits = |workload: &&WorkloadRef| {
        workload.pods(&snapshot).flat_map(|pod| pod_history(pod, &events[workload.namespace.as_str()])).collect()
    };
    Ok(workloads.iter().map(exits).collect())
}

fn pod_history(pod: &Pod, events: &[Event]) -> Exits {
    let count = |prefix: &str| {
        let pod_events = events.iter().filter(|event| event.involved_object.uid == pod.uid());
        let matching =
            pod_events.filter(|event| event.message.as_ref().is_some_and(|message| message.starts_with(prefix)));
        matching.map(|event| event.count.unwrap_or(1)).sum()
    };
    let container_ends = |container: &Container| {
        let end = terminations(pod, &container.name).next().filter(|end| end.reason.as_deref() != Some("OOMKilled"));
        let ends = ContainerExits {
            restarts: status_of(pod, &container.name).map_or(0, |status| status.restart_count),
            kills: count(&format!("Container {} failed liveness probe", container.name)),
            error_statuses: count("Liveness probe failed: HTTP probe failed with statuscode"),
            was_signalled: container.liveness_probe.is_some()
                && end.is_some_and(|end| SIGNALLED.contains(&end.exit_code)),
        };
        (format!("{}/{}", pod.name_any(), container.name), ends)
    };
    pod.spec.iter().flat_map(containers_and_sidecars).map(container_ends).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_checks::callers::{ended, has_error_status};
    use serde_json::{Value, json};

    fn pod(mut container: Value, status: Value) -> Pod {
        container["name"] = "web".into();
        let mut of_container = json!({"name": "web", "image": "", "imageID": "", "ready": true, "restartCount": 0,
            "state": {"running": {"startedAt": "1970-01-01T00:00:00Z"}}});
        of_container.as_object_mut().unwrap().extend(status.as_object().cloned().unwrap_or_default());
        let pod = json!({"metadata": {"name": "web-0", "uid": "u"}, "spec": {"containers": [container]},
            "status": {"containerStatuses": [of_container]}});
        serde_json::from_value(pod).unwrap()
    }

    #[test]
    fn the_most_patient_probe_decides_with_what_is_left_of_its_delay() {
        for (container, expected) in [
            (json!({}), 0),
            (json!({"livenessProbe": {}}), 41),
            (json!({"livenessProbe": {"periodSeconds": 1}, "readinessProbe": {"periodSeconds": 2}}), 9),
            (json!({"livenessProbe": {"periodSeconds": 1, "timeoutSeconds": 5, "failureThreshold": 1}}), 15),
            (json!({"livenessProbe": {"initialDelaySeconds": 45, "failureThreshold": 6}}), 25 + 71),
        ] {
            let found = tolerance(&pod(container.clone(), json!({})), Timestamp::from_second(20).unwrap());
            assert_eq!(found.as_secs(), expected, "{container}");
        }
    }

    #[test]
    fn only_an_answer_of_the_program_is_an_error_status() {
        for (message, expected) in [
            ("Liveness probe failed: HTTP probe failed with statuscode: 503", true),
            ("Readiness probe failed: HTTP probe failed with statuscode: 503", false),
            ("Liveness probe failed: context deadline exceeded", false),
        ] {
            let event = json!({"metadata": {}, "involvedObject": {"uid": "u"}, "message": message});
            let pod = pod(json!({}), json!({}));
            let event = serde_json::from_value(event).unwrap();
            assert_eq!(has_error_status(&pod_history(&pod, &[]), &pod_history(&pod, &[event])), expected, "{message}");
        }
    }

    #[test]
    fn a_kill_by_the_liveness_probe_is_distinguished_from_an_exit() {
        let event = |uid: &str, message: &str| -> Event {
            serde_json::from_value(json!({"metadata": {}, "involvedObject": {"uid": uid}, "message": message})).unwrap()
        };
        let restarted = |code: i32, reason: &str| {
            json!({
                "restartCount": 1,
                "lastState": {"terminated": {"exitCode": code, "reason": reason}},
            })
        };
        let kill = "Container web failed liveness probe, will be restarted";
        let probed = json!({"livenessProbe": {}});
        for (status, events, expected) in [
            (json!({}), vec![event("other", kill), event("u", "Stopping container web")], [0, 0]),
            (json!({}), vec![event("u", kill)], [1, 0]),
            (restarted(0, "Completed"), vec![event("u", kill)], [1, 0]),
            (restarted(137, "Error"), vec![], [1, 0]),
            (restarted(137, "OOMKilled"), vec![], [0, 1]),
            (restarted(1, "Error"), vec![], [0, 1]),
        ] {
            let before = pod_history(&pod(probed.clone(), json!({})), &[]);
            let now = pod_history(&pod(probed.clone(), status.clone()), &events);
            assert_eq!(ended(&before, &now).map(|containers| containers.len()), expected, "{status}");
        }
    }
}
