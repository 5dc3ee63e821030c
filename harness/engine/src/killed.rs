//! Explains why a container was killed: which probe failed, or which memory limit was exceeded.

use gauntlet_checks::startup::symptoms::Answer;
use gauntlet_cluster::{Access, ready};
use gauntlet_findings::{Finding, findings};
use gauntlet_recording::CheckResult;
use k8s_openapi::api::core::v1::{Container, Event, Pod, Probe};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use kube::ResourceExt;
use kube::api::{Api, ListParams};
use serde::Deserialize;
use serde_json::json;

findings! {
    OutOfMemory { container: String, limit: Option<String> } = "out-of-memory" => match limit {
        Some(limit) => format!("the container {container} was OOMKilled; its memory limit is {limit}"),
        None => format!("the container {container} was OOMKilled; it has no memory limit, so its pod or node ran out"),
    };
    #[derive(Deserialize)]
    pub(crate) KilledByProbe {
        container: String,
        probe: String,
        settings: String,
        answer: Option<String>,
    } = "killed-by-probe" => {
        let answer = answer.as_ref().map_or(String::new(), |answer| format!("\n{}", answer.trim()));
        format!("the container {container} was killed by its {probe} probe ({settings}){answer}")
    };
}

/// Why the named container, or else any container of the pod, was last killed. `None` if it exited by itself.
pub(crate) async fn why(access: &Access, pod: &Pod, container: Option<&str>) -> Option<Finding> {
    cause(pod, container, &events(access, pod).await)
}

/// The Events of a pod. Without them, a failure is still reported, but does not name the probe.
pub(crate) async fn events(access: &Access, pod: &Pod) -> Vec<Event> {
    let api: Api<Event> = Api::namespaced(access.client.clone(), &pod.namespace().unwrap_or_default());
    let listed = api.list(&ListParams::default().fields(&format!("involvedObject.name={}", pod.name_any()))).await;
    let listed = listed.inspect_err(|error| tracing::warn!(%error, "cannot list the events of {}", pod.name_any()));
    let mut events = listed.map(|list| list.items).unwrap_or_default();
    // The pod of a StatefulSet has the name of the pod that it replaces.
    events.retain(|event| event.involved_object.uid.is_none() || event.involved_object.uid == pod.metadata.uid);
    events
}

/// The kubelet's message about the last failure of any probe of the container.
pub(crate) fn last_answer(container: &str, events: &[Event]) -> Option<String> {
    let failures = events.iter().filter(|event| event.reason.as_deref() == Some("Unhealthy"));
    let failures = failures.filter(|event| may_be_about(event, container));
    failures.max_by_key(|event| event.last_timestamp.clone())?.message.clone()
}

/// Whether an Event of a pod is about this container, or does not say. Its path is as in `spec.containers{web}`.
fn may_be_about(event: &Event, container: &str) -> bool {
    event.involved_object.field_path.as_ref().is_none_or(|path| path.ends_with(&format!("{{{container}}}")))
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
        let since = since.filter(|event| may_be_about(event, &container.name));
        let matching =
            since.filter(|event| event.message.as_ref().is_some_and(|text| text.to_lowercase().starts_with(&prefix)));
        matching.max_by_key(|event| event.last_timestamp.clone())?.message.clone()
    };
    let probes = [("liveness", &container.liveness_probe), ("startup", &container.startup_probe)];
    probes.into_iter().find_map(|(probe, specified)| {
        latest(format!("container {} failed {probe} probe", container.name))?;
        let specified = specified.as_ref()?;
        let answer = latest(format!("{probe} probe failed"));
        let advice = advice(container, specified, answer.as_deref(), has_been_ready(pod, container, started));
        let settings = settings(specified);
        let container = container.name.clone();
        let finding = Finding::from(KilledByProbe { container, probe: probe.to_owned(), settings, answer });
        Some(match advice {
            Some(advice) => finding.hint(&advice),
            None => finding,
        })
    })
}

/// Whether the container has passed its readiness probe at some time since it `started`.
fn has_been_ready(pod: &Pod, container: &Container, started: &Time) -> bool {
    let mut conditions = pod.status.iter().flat_map(|status| status.conditions.iter().flatten());
    let has_changed = conditions.any(|condition| {
        condition.type_ == "Ready" && condition.last_transition_time.as_ref().is_some_and(|at| at > started)
    });
    container.readiness_probe.is_some() && has_changed
}

/// What to do about a probe that has killed its container. More time helps only a program that has not answered yet.
fn advice(container: &Container, probe: &Probe, answer: Option<&str>, has_been_ready: bool) -> Option<String> {
    match Answer::from_message(answer?) {
        Answer::WrongRequest => Some(match probe.http_get.as_ref().and_then(|get| get.path.as_ref()) {
            Some(path) => format!("the program answers, but does not serve {path}; correct the probe's path"),
            None => "correct what the probe asks for".to_owned(),
        }),
        Answer::Denied => Some("the program answers, but asks for credentials; probe something that needs none".into()),
        Answer::Unhealthy => None,
        Answer::NotYet => match undeclared_port(container, probe) {
            Some(port) => Some(format!("the probe asks port {port}, which is not among the container's ports")),
            None if has_been_ready || container.startup_probe.is_some() => None,
            None => Some("if the program only needs longer to start, add a startupProbe".to_owned()),
        },
    }
}

/// The port of the probe, if the container lists only others.
fn undeclared_port(container: &Container, probe: &Probe) -> Option<i32> {
    let http = probe.http_get.as_ref().map(|get| &get.port);
    let IntOrString::Int(port) = http.or(probe.tcp_socket.as_ref().map(|socket| &socket.port))? else { return None };
    let declared = container.ports.as_ref().filter(|ports| !ports.is_empty())?;
    declared.iter().all(|declared| declared.container_port != *port).then_some(*port)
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
    fn a_startup_probe_is_advised_only_for_a_program_that_has_not_answered_yet() {
        let refused = "dial tcp 10.0.0.4:80: connect: connection refused";
        for (port, answer, has_been_ready, expected) in [
            (80, refused, false, Some("add a startupProbe")),
            (80, "HTTP probe failed with statuscode: 503", false, Some("add a startupProbe")),
            (80, refused, true, None),
            (81, refused, false, Some("port 81")),
            (80, "HTTP probe failed with statuscode: 404", false, Some("does not serve /alive")),
            (80, "HTTP probe failed with statuscode: 403", false, Some("credentials")),
            (80, "HTTP probe failed with statuscode: 500", false, None),
        ] {
            let container = from_value(json!({"name": "c", "ports": [{"containerPort": 80}]})).unwrap();
            let probe = from_value(json!({"httpGet": {"path": "/alive", "port": port}})).unwrap();
            let found = advice(&container, &probe, Some(&format!("Liveness probe failed: {answer}")), has_been_ready);
            assert_eq!(found.is_some(), expected.is_some(), "{answer}: {found:?}");
            assert!(found.zip(expected).is_none_or(|(found, words)| found.contains(words)), "{answer}");
        }
    }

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
