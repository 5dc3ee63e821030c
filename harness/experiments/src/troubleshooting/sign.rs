//! Detects symptoms from the status of pods, Services and autoscalers. Pure.

use super::section::Sign;
use gauntlet_cluster::ready::{is_finished, is_ready, statuses};
use gauntlet_cluster::volumes::claims_of;
use k8s_openapi::api::autoscaling::v2::HorizontalPodAutoscaler;
use k8s_openapi::api::core::v1::{Container, ContainerStatus, PersistentVolumeClaim, Pod};
use k8s_openapi::api::discovery::v1::EndpointSlice;
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

/// How long a Job may run, or a pod be pending, until it counts as stuck.
const STUCK_AFTER: Duration = Duration::from_secs(30);

/// How often each container has restarted, by pod and container.
pub type Restarts = BTreeMap<(String, String), i32>;

pub fn restarts(pods: &[Arc<Pod>]) -> Restarts {
    let of_pod = |pod: &Arc<Pod>| {
        let name = pod.name_any();
        statuses(pod).map(|it| ((name.clone(), it.name.clone()), it.restart_count)).collect::<Vec<_>>()
    };
    pods.iter().flat_map(of_pod).collect()
}

/// Whether one of these pods shows the sign. `before` holds the restart counts before the mistake.
pub fn shows_on_pods(sign: &Sign, pods: &[&Arc<Pod>], before: &Restarts, now: Timestamp) -> bool {
    let is_old = |pod: &Pod| age(pod, now).is_some_and(|age| age > STUCK_AFTER);
    let is_pending = |pod: &Pod| pod.status.as_ref().and_then(|status| status.phase.as_deref()) == Some("Pending");
    pods.iter().any(|pod| match sign {
        Sign::Status(status) => has_status(pod, status),
        Sign::NotReady => fails_readiness(pod, now),
        Sign::Restarted => has_restarted(pod, before),
        Sign::StaysPending => is_pending(pod) && is_old(pod),
        Sign::Unfinished => !is_finished(pod) && is_old(pod),
        _ => false,
    })
}

pub fn ready_endpoints(slices: &[EndpointSlice]) -> usize {
    let endpoints = slices.iter().flat_map(|slice| slice.endpoints.iter().flatten());
    // Unknown counts as ready.
    let is_ready = |ready: Option<bool>| ready.unwrap_or(true);
    endpoints.filter(|it| is_ready(it.conditions.as_ref().and_then(|conditions| conditions.ready))).count()
}

/// The pending claim that makes one of these pods unschedulable.
pub fn pending_claim(pods: &[&Arc<Pod>], claims: &[PersistentVolumeClaim]) -> Option<String> {
    let is_pending = |name: &str| {
        let claim = claims.iter().find(|claim| claim.name_any() == name);
        claim.and_then(|claim| claim.status.as_ref()?.phase.as_deref()) == Some("Pending")
    };
    let waiting = pods.iter().filter(|pod| is_unschedulable(pod));
    waiting.flat_map(|pod| claims_of(pod)).find(|name| is_pending(name))
}

/// Why the autoscaler cannot compute a replica count.
pub fn not_scaled(autoscaler: &HorizontalPodAutoscaler) -> Option<String> {
    let conditions = autoscaler.status.as_ref()?.conditions.as_ref()?;
    let inactive = conditions.iter().find(|it| it.type_ == "ScalingActive" && it.status == "False")?;
    Some(inactive.message.clone().unwrap_or_default())
}

/// Whether the pod is unschedulable. The phase is not enough: every new pod is briefly `Pending`.
fn is_unschedulable(pod: &Pod) -> bool {
    let mut conditions = pod.status.iter().flat_map(|status| status.conditions.iter().flatten());
    conditions.any(|condition| condition.type_ == "PodScheduled" && condition.status == "False")
}

/// Whether `kubectl get pods` may show this status.
fn has_status(pod: &Pod, wanted: &str) -> bool {
    if wanted == "Pending" {
        return is_unschedulable(pod);
    }
    let reason = |status: &ContainerStatus| {
        let state = status.state.as_ref()?;
        let waiting = state.waiting.as_ref().and_then(|waiting| waiting.reason.clone());
        waiting.or(state.terminated.as_ref().and_then(|ended| ended.reason.clone()))
    };
    // The terminated state lasts only until the restart, which may be immediate.
    let last_end = |status: &ContainerStatus| {
        let ended = status.last_state.as_ref().filter(|_| !status.ready)?.terminated.as_ref()?;
        ended.reason.clone()
    };
    statuses(pod).any(|status| [reason(status), last_end(status)].iter().flatten().any(|reason| reason == wanted))
}

fn has_restarted(pod: &Pod, before: &Restarts) -> bool {
    let name = pod.name_any();
    statuses(pod).any(|status| {
        let known = before.get(&(name.clone(), status.name.clone())).copied().unwrap_or(0);
        status.restart_count > known
    })
}

fn age(pod: &Pod, now: Timestamp) -> Option<Duration> {
    Duration::try_from(now.duration_since(pod.metadata.creation_timestamp.as_ref()?.0)).ok()
}

/// Whether a container has run for so long without being ready that its readiness probe must have failed.
fn fails_readiness(pod: &Pod, now: Timestamp) -> bool {
    let statuses = || pod.status.iter().flat_map(|status| status.container_statuses.iter().flatten());
    let fails = |container: &Container| {
        let Some(allowed) = time_to_fail(container) else { return false };
        let Some(status) = statuses().find(|status| status.name == container.name && !status.ready) else {
            return false;
        };
        let running = status.state.as_ref().and_then(|state| state.running.as_ref());
        let started = running.and_then(|running| running.started_at.as_ref());
        let age = started.and_then(|started| Duration::try_from(now.duration_since(started.0)).ok());
        age.is_some_and(|age| age > allowed)
    };
    !is_ready(pod) && pod.spec.iter().flat_map(|spec| &spec.containers).any(fails)
}

/// How long a readiness probe takes to reach its failure threshold.
fn time_to_fail(container: &Container) -> Option<Duration> {
    let probe = container.readiness_probe.as_ref()?;
    let seconds = probe.initial_delay_seconds.unwrap_or(0)
        + probe.period_seconds.unwrap_or(10) * probe.failure_threshold.unwrap_or(3);
    Some(Duration::from_secs(u64::try_from(seconds).unwrap_or(0)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, from_value, json};

    fn pod(state: &Value, conditions: &Value) -> Arc<Pod> {
        let status =
            json!({"name": "web", "image": "i", "imageID": "", "ready": false, "restartCount": 1, "state": state});
        let probe = json!({"initialDelaySeconds": 1, "periodSeconds": 3});
        let volume = json!({"name": "data", "persistentVolumeClaim": {"claimName": "data"}});
        let pod = json!({"metadata": {"name": "web-1", "creationTimestamp": "2026-01-01T00:00:00Z"},
            "spec": {"containers": [{"name": "web", "readinessProbe": probe}], "volumes": [volume]},
            "status": {"conditions": conditions, "containerStatuses": [status]}});
        Arc::new(from_value(pod).unwrap())
    }

    fn unscheduled() -> Value {
        json!([{"type": "PodScheduled", "status": "False", "reason": "Unschedulable"}])
    }

    fn after(seconds: u64) -> Timestamp {
        let started: Timestamp = "2026-01-01T00:00:00Z".parse().unwrap();
        started + Duration::from_secs(seconds)
    }

    #[test]
    fn a_status_is_the_one_that_kubectl_prints() {
        let waiting = |reason: &str| json!({"waiting": {"reason": reason}});
        for (state, conditions, wanted, expected) in [
            (waiting("ImagePullBackOff"), json!([]), "ImagePullBackOff", true),
            (waiting("ErrImageNeverPull"), json!([]), "ImagePullBackOff", false),
            (json!({"terminated": {"exitCode": 137, "reason": "OOMKilled"}}), json!([]), "OOMKilled", true),
            (json!({}), unscheduled(), "Pending", true),
            // It has only just been created.
            (json!({}), json!([]), "Pending", false),
        ] {
            assert_eq!(has_status(&pod(&state, &conditions), wanted), expected, "{wanted} {state}");
        }
    }

    #[test]
    fn last_termination_counts_until_the_container_is_ready() {
        let last = json!({"terminated": {"exitCode": 137, "reason": "OOMKilled"}});
        for (ready, expected) in [(false, true), (true, false)] {
            let mut pod = json!(*pod(&json!({"running": {}}), &json!([])));
            pod["status"]["containerStatuses"][0]["lastState"] = last.clone();
            pod["status"]["containerStatuses"][0]["ready"] = ready.into();
            assert_eq!(has_status(&from_value(pod).unwrap(), "OOMKilled"), expected, "{ready}");
        }
    }

    #[test]
    fn a_readiness_probe_has_failed_once_its_time_is_over() {
        let running = pod(&json!({"running": {"startedAt": "2026-01-01T00:00:00Z"}}), &json!([]));
        for (seconds, expected) in [(5, false), (10, false), (11, true)] {
            assert_eq!(fails_readiness(&running, after(seconds)), expected, "{seconds}");
        }
    }

    #[test]
    fn only_restarts_since_the_mistake_count() {
        let pod = pod(&json!({}), &json!([]));
        let known = restarts(std::slice::from_ref(&pod));
        assert!(!has_restarted(&pod, &known), "it had restarted before");
        assert!(has_restarted(&pod, &Restarts::new()), "it is new");
    }

    #[test]
    fn a_job_is_stuck_once_its_pod_is_old() {
        let pod = pod(&json!({}), &json!([]));
        for (seconds, expected) in [(30, false), (31, true)] {
            assert_eq!(shows_on_pods(&Sign::Unfinished, &[&pod], &Restarts::new(), after(seconds)), expected);
        }
    }

    #[test]
    fn only_an_old_pod_that_has_not_started_stays_pending() {
        for (phase, seconds, expected) in [("Pending", 30, false), ("Pending", 31, true), ("Running", 31, false)] {
            let mut pod = Pod::clone(&pod(&json!({}), &json!([])));
            pod.status.get_or_insert_default().phase = Some(phase.to_owned());
            let shows = shows_on_pods(&Sign::StaysPending, &[&Arc::new(pod)], &Restarts::new(), after(seconds));
            assert_eq!(shows, expected, "{phase} {seconds}");
        }
    }

    #[test]
    fn pending_claim_counts_only_if_its_pod_is_unschedulable() {
        let claim =
            |phase: &str| from_value(json!({"metadata": {"name": "data"}, "status": {"phase": phase}})).unwrap();
        for (conditions, phase, expected) in [
            (unscheduled(), "Pending", Some("data")),
            (unscheduled(), "Bound", None),
            // The volume may be about to be provisioned.
            (json!([]), "Pending", None),
        ] {
            let found = pending_claim(&[&pod(&json!({}), &conditions)], &[claim(phase)]);
            assert_eq!(found.as_deref(), expected, "{phase}");
        }
    }

    #[test]
    fn inactive_autoscaler_reports_its_reason() {
        for (status, expected) in [("False", Some("no metrics")), ("True", None)] {
            let condition = json!({"type": "ScalingActive", "status": status, "message": "no metrics"});
            let spec = json!({"maxReplicas": 3, "scaleTargetRef": {"kind": "Deployment", "name": "web"}});
            let autoscaler = json!({"spec": spec, "status": {"desiredReplicas": 1, "conditions": [condition]}});
            assert_eq!(not_scaled(&from_value(autoscaler).unwrap()).as_deref(), expected, "{status}");
        }
    }

    #[test]
    fn only_ready_endpoints_count() {
        let endpoint = |ready: Value| json!({"addresses": ["10.0.0.1"], "conditions": {"ready": ready}});
        let slice = json!({"addressType": "IPv4", "endpoints": [endpoint(json!(true)), endpoint(json!(false))]});
        assert_eq!(ready_endpoints(&[from_value(slice).unwrap()]), 1);
        assert_eq!(ready_endpoints(&[]), 0);
    }
}
