//! Determines whether pods were only slow: their probes timed out, or their containers are still being created.
//! Does no I/O.

use crate::containers::{restarts, terminated};
use k8s_openapi::api::core::v1::{ContainerStateTerminated, Event, Pod, Probe};
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt;
use std::sync::Arc;
use std::time::Duration;

/// Exit codes of containers that the kubelet stopped: graceful exit, `SIGTERM`, `SIGKILL`. Other codes come from the
/// program.
const EXIT_CODES_OF_KILLED: [i32; 3] = [0, 143, 137];

/// The interval in which pods were *late*: their probes timed out, or their containers were still being created. Times
/// are in microseconds since 1970.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Late {
    pub from_us: u64,
    pub to_us: u64,
    /// The longest timeout of the pods' probes.
    pub timeout: Duration,
}

/// The interval since `since` in which these pods were late. `None` if one of the pods was not late, or has any other
/// known problem.
pub fn only_late(events: &[Event], pods: &[Arc<Pod>], since: Timestamp, now: Timestamp) -> Option<Late> {
    let each = pods.iter().map(|pod| late(events, pod, since, now));
    let each: Vec<Late> = each.collect::<Option<_>>()?;
    each.into_iter().reduce(|one, other| Late {
        from_us: one.from_us.min(other.from_us),
        to_us: one.to_us.max(other.to_us),
        timeout: one.timeout.max(other.timeout),
    })
}

fn late(events: &[Event], pod: &Pod, since: Timestamp, now: Timestamp) -> Option<Late> {
    let timeout = longest_timeout(pod);
    let is_about_pod = |event: &&Event| {
        let about = &event.involved_object;
        about.kind.as_deref() == Some("Pod") && about.name == pod.metadata.name && about.namespace == pod.namespace()
    };
    let mut times = Vec::new();
    let mut killed = 0;
    let mut is_backing_off = false;
    for event in events.iter().filter(is_about_pod) {
        let Some((first, last)) = times_of(event).filter(|(_, last)| *last >= since) else { continue };
        let message = event.message.as_deref().unwrap_or_default();
        match event.reason.as_deref() {
            Some("Unhealthy") if is_timeout(message) => times.push((first.max(since), last)),
            // A probe script with its own timeout fails without output. Such a failure is tolerated, but does not by
            // itself show that the pod was late.
            Some("Unhealthy") if message.trim_end().ends_with(" probe failed:") => {}
            Some("Killing") if is_by_probe(message) => killed += event.count.unwrap_or(1),
            Some("BackOff") if message.starts_with("Back-off restarting ") => is_backing_off = true,
            _ if event.type_.as_deref() == Some("Warning") => return None,
            _ => {}
        }
    }
    let has_ended = |end: &&ContainerStateTerminated| end.finished_at.as_ref().is_none_or(|at| at.0 >= since);
    let was_killed = |end: &ContainerStateTerminated| {
        killed > 0 && end.reason.as_deref() != Some("OOMKilled") && EXIT_CODES_OF_KILLED.contains(&end.exit_code)
    };
    // Only the last termination is visible, so infer earlier crashes from the restart count.
    let has_crashed = is_backing_off && restarts(pod) > killed;
    if has_crashed || !terminated(pod).into_iter().filter(has_ended).all(was_killed) {
        return None;
    }
    if times.is_empty() && is_being_created(pod) {
        times.push((since, now));
    }
    let first = times.iter().map(|(first, _)| *first).min()?;
    let last = times.iter().map(|(_, last)| *last).max()?;
    let us = |time: Timestamp| u64::try_from(time.as_microsecond()).unwrap_or(0);
    // An Event is recorded when the probe ends, so start the interval one probe timeout earlier. End it one second
    // later, because Event times have a resolution of one second.
    let waited = u64::try_from(timeout.as_micros()).unwrap_or(0);
    Some(Late { from_us: us(first).saturating_sub(waited), to_us: us(last) + 1_000_000, timeout })
}

/// When an event was first and last seen.
fn times_of(event: &Event) -> Option<(Timestamp, Timestamp)> {
    let series_end = event.series.as_ref().and_then(|series| series.last_observed_time.as_ref()).map(|time| time.0);
    let once = event.event_time.as_ref().map(|time| time.0);
    let last = event.last_timestamp.as_ref().map(|time| time.0).or(series_end).or(once)?;
    Some((event.first_timestamp.as_ref().map(|time| time.0).or(once).unwrap_or(last), last))
}

/// Whether a container was killed because of a failed probe: `Container web failed liveness probe, will be restarted`.
fn is_by_probe(message: &str) -> bool {
    ["failed liveness probe", "failed startup probe"].iter().any(|why| message.contains(why))
}

/// Whether the kubelet's message reports a probe timeout, as opposed to a failure response or a refused connection.
fn is_timeout(message: &str) -> bool {
    if let Some((_, why)) = message.split_once(" probe errored and resulted in unknown state: ") {
        return why.starts_with("rpc error: code = DeadlineExceeded");
    }
    let Some((_, why)) = message.split_once(" probe failed: ") else { return false };
    let request_error = why.strip_prefix("Get \"").and_then(|rest| rest.split_once("\": ")).map(|(_, why)| why);
    let connection_error = request_error.unwrap_or(why);
    request_error.is_some_and(|why| why.contains("Client.Timeout exceeded") || why.contains("deadline exceeded"))
        || (connection_error.starts_with("dial tcp ") && connection_error.ends_with(": i/o timeout"))
        || why.starts_with("command timed out: ")
        || (why.starts_with("command \"") && why.ends_with("\" timed out"))
        || why.starts_with("timeout: health rpc did not complete within ")
        || why.starts_with("timeout: failed to connect service ")
}

fn longest_timeout(pod: &Pod) -> Duration {
    let containers =
        pod.spec.iter().flat_map(|spec| spec.containers.iter().chain(spec.init_containers.iter().flatten()));
    let probes = containers
        .flat_map(|container| [&container.startup_probe, &container.readiness_probe, &container.liveness_probe]);
    let seconds = |probe: &Probe| u64::try_from(probe.timeout_seconds.unwrap_or(1)).unwrap_or(1).max(1);
    Duration::from_secs(probes.flatten().map(seconds).max().unwrap_or(1))
}

/// Whether a container of the pod is in `ContainerCreating`.
fn is_being_created(pod: &Pod) -> bool {
    let statuses = pod.status.iter().flat_map(|status| status.container_statuses.iter().flatten());
    let mut waiting = statuses.filter_map(|status| status.state.as_ref()?.waiting.as_ref()?.reason.as_deref());
    waiting.any(|reason| reason == "ContainerCreating")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_attempt_without_an_answer_is_a_timeout() {
        let get = "Get \"http://10.0.0.1:80/\": ";
        for (why, expected) in [
            (format!("{get}context deadline exceeded (Client.Timeout exceeded while awaiting headers)"), true),
            (format!("{get}net/http: request canceled (Client.Timeout exceeded while awaiting headers)"), true),
            (format!("{get}dial tcp 10.0.0.1:80: i/o timeout"), true),
            (format!("{get}dial tcp 10.0.0.1:80: connect: connection refused"), false),
            (format!("{get}EOF"), false),
            ("HTTP probe failed with statuscode: 500".into(), false),
            ("dial tcp 10.0.0.1:80: i/o timeout".into(), true),
            ("dial tcp 10.0.0.1:80: connect: connection refused".into(), false),
            ("command timed out: \"redis-cli ping\" timed out after 1s".into(), true),
            ("timeout: health rpc did not complete within 1s".into(), true),
            ("service unhealthy (responded with \"NOT_SERVING\")".into(), false),
            // The output of an exec probe's command, not a timeout that the kubelet reports.
            ("the database has a context deadline exceeded".into(), false),
            (String::new(), false),
        ] {
            assert_eq!(is_timeout(&format!("Readiness probe failed: {why}")), expected, "{why}");
        }
        let errored = "Liveness probe errored and resulted in unknown state: ";
        assert!(is_timeout(&format!("{errored}rpc error: code = DeadlineExceeded desc = context deadline exceeded")));
        assert!(!is_timeout(&format!("{errored}rpc error: code = NotFound desc = no such container")));
    }
}
