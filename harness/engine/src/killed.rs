//! Explains why a container was killed: which probe failed, or which memory limit was exceeded.

use gauntlet_cluster::{Access, ready};
use gauntlet_core::{CheckResult, Finding, findings};
use k8s_openapi::api::core::v1::{Container, Event, Pod, Probe};
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use serde_json::json;

findings! {
    OutOfMemory { container: String, limit: Option<String> } = "out-of-memory" => match limit {
        Some(limit) => format!("the container {container} was OOMKilled; its memory limit is {limit}"),
        None => format!("the container {container} was OOMKilled; it has no memory limit, so its pod or node ran out"),
    };
    KilledByProbe {
        container: String,
        probe: &'static str,
        settings: String,
        answer: Option<String>,
    } = "killed-by-probe" => {
        let answer = answer.as_ref().map_or(String::new(), |answer| format!("\n{}", answer.trim()));
        format!("the container {container} was killed by its {probe} probe ({settings}){answer}")
    };
}

/// Why the named container, or else any container of the pod, was last killed. `None` if it exited by itself.
pub(crate) async fn why(access: &Access, pod: &Pod, container: Option<&str>) -> Option<Finding> {
    let api: Api<Event> = Api::namespaced(access.client.clone(), &pod.namespace()?);
    let listed = api.list(&ListParams::default().fields(&format!("involvedObject.name={}", pod.name_any()))).await;
    // Without Events, the failure is still reported, but does not name the probe.
    let listed = listed.inspect_err(|error| tracing::warn!(%error, "cannot list the events of {}", pod.name_any()));
    cause(pod, container, &listed.map(|list| list.items).unwrap_or_default())
}

/// Like [`why`], given the pod's Events. Without Events, only an OOM kill can be detected.
pub(crate) fn cause(pod: &Pod, container: Option<&str>, events: &[Event]) -> Option<Finding> {
    let spec = pod.spec.as_ref()?;
    let all = spec.containers.iter().chain(spec.init_containers.iter().flatten());
    all.filter(|status| container.is_none_or(|name| status.name == name)).find_map(|status| {
        if !ready::was_oom_killed(pod, &status.name) {
            return by_probe(pod, status, events);
        }
        let limit =
            status.resources.as_ref().and_then(|resources| Some(resources.limits.as_ref()?.get("memory")?.0.clone()));
        Some(OutOfMemory { container: status.name.clone(), limit }.into())
    })
}

fn by_probe(pod: &Pod, container: &Container, events: &[Event]) -> Option<Finding> {
    let started = ready::terminations(pod, &container.name).next()?.started_at.as_ref()?;
    let latest = |prefix: String| {
        let since = events.iter().filter(|event| event.last_timestamp.as_ref().is_some_and(|at| at > started));
        let matching =
            since.filter(|event| event.message.as_ref().is_some_and(|text| text.to_lowercase().starts_with(&prefix)));
        matching.max_by_key(|event| event.last_timestamp.clone())?.message.clone()
    };
    let probes = [("liveness", &container.liveness_probe), ("startup", &container.startup_probe)];
    probes.into_iter().find_map(|(probe, specified)| {
        latest(format!("container {} failed {probe} probe", container.name))?;
        let settings = settings(specified.as_ref()?);
        let answer = latest(format!("{probe} probe failed"));
        let finding = Finding::from(KilledByProbe { container: container.name.clone(), probe, settings, answer });
        Some(match container.startup_probe {
            None => finding.hint("if the program only needs longer to start, add a startupProbe"),
            Some(_) => finding,
        })
    })
}

/// The settings that decide when a probe gives up.
fn settings(probe: &Probe) -> String {
    let delay = probe.initial_delay_seconds.unwrap_or(0);
    let period = probe.period_seconds.unwrap_or(10);
    let timeout = probe.timeout_seconds.unwrap_or(1);
    let failures = probe.failure_threshold.unwrap_or(3);
    format!(
        "initialDelaySeconds {delay}, periodSeconds {period}, timeoutSeconds {timeout}, failureThreshold {failures}"
    )
}

/// Adds the cause of a kill to a finding. The cause also becomes the finding's summary.
pub(crate) fn with_cause(mut finding: Finding, cause: Option<Finding>) -> Finding {
    let Some(cause) = cause else { return finding };
    finding.message = format!("{}\n{cause}", finding.message);
    finding.values.insert("killed".to_owned(), json!(cause));
    finding.summarized(format!("{{subject}}: {}", cause.message.lines().next().unwrap_or_default()))
}

/// As [`with_cause`], for a result.
pub(crate) fn explained(result: CheckResult, cause: Option<Finding>) -> CheckResult {
    CheckResult { finding: with_cause(result.finding, cause), ..result }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::from_value;

    #[test]
    fn a_kill_is_explained_by_the_limit_or_by_a_probe_that_failed_since_the_container_started() {
        let at = |second: u8| format!("2026-01-01T00:00:{second}Z");
        for (reason, message, second, expected) in [
            ("OOMKilled", "", 30, Some("its memory limit is 64Mi")),
            ("Error", "Container c failed liveness probe, will be restarted", 30, Some("its liveness probe")),
            ("Error", "Container c failed startup probe, will be restarted", 30, Some("periodSeconds 7")),
            ("Error", "Container c failed liveness probe, will be restarted", 10, None),
            ("Error", "Container d failed liveness probe, will be restarted", 30, None),
            ("Error", "Liveness probe failed: refused", 30, None),
        ] {
            let container = json!({"name": "c", "resources": {"limits": {"memory": "64Mi"}},
                "livenessProbe": {}, "startupProbe": {"periodSeconds": 7}});
            let status = json!({"name": "c", "image": "i", "imageID": "", "ready": false, "restartCount": 1,
                "lastState": {"terminated": {"exitCode": 137, "reason": reason, "startedAt": at(20)}}});
            let pod = json!({"spec": {"containers": [container]}, "status": {"containerStatuses": [status]}});
            let event = json!({"metadata": {}, "involvedObject": {}, "message": message, "lastTimestamp": at(second)});
            let found = cause(&from_value(pod).unwrap(), None, &[from_value(event).unwrap()]);
            assert_eq!(found.is_some(), expected.is_some(), "{message}");
            assert!(found.zip(expected).is_none_or(|(found, words)| found.message.contains(words)), "{message}");
        }
    }
}
