//! Collects what a failing container shows: the end of its log, what killed it, and how its probes were answered. A
//! cause outside of the deployment makes a failure inconclusive only if this evidence leaves room for that cause.

use crate::killed::{self, KilledByProbe};
use gauntlet_checks::slowness;
use gauntlet_checks::startup::StartupCause;
use gauntlet_checks::startup::symptoms::{End, Symptoms, final_error};
use gauntlet_cluster::Access;
use gauntlet_cluster::diagnostics::learn_secrets;
use gauntlet_cluster::exec::{self, ContainerRef};
use gauntlet_cluster::ready::{self, is_running, statuses};
use gauntlet_cluster::startup::Problem;
use gauntlet_cluster::view::Snapshot;
use gauntlet_findings::Finding;
use gauntlet_recording::{CheckResult, Redactor};
use k8s_openapi::api::core::v1::{ContainerStatus, Pod};
use k8s_openapi::jiff::{SignedDuration, Timestamp};
use kube::ResourceExt;

/// Lines of a container's log that a result quotes.
const QUOTED_LINES: usize = 5;

/// Number of log lines to read. An error may be followed by a long stack trace, and the redactor may need earlier lines
/// to recognize a secret.
const READ_LINES: i64 = 200;

/// A restarted container has got past its last crash once it has run this much longer than it did then.
const OUTLASTS_BY: SignedDuration = SignedDuration::from_secs(5);

/// The value of a finding that quotes [`Symptoms::defect`].
const DEFECT: &str = "defect";

/// What one failing container shows. The default stands for a problem without a container.
#[derive(Debug, Default)]
pub struct Evidence {
    /// The last lines of the log, redacted.
    pub log: Vec<String>,
    /// Why the container was killed, unless it exited by itself.
    pub kill: Option<Finding>,
    pub symptoms: Symptoms,
}

impl Evidence {
    pub async fn of_problem(access: &Access, snapshot: &Snapshot, redactor: &Redactor, problem: &Problem) -> Self {
        let Some(pod) = problem.pod_in(snapshot) else { return Self::default() };
        let Some(status) = statuses(pod).find(|status| problem.container.as_ref() == Some(&status.name)) else {
            return Self::default();
        };
        Self::read(access, redactor, pod, status, problem.is_crash() || keeps_ending(status, ready::now())).await
    }

    /// The evidence of the pod's container that has ended since `since`, or else of one that is not ready or is probed
    /// for its liveness.
    pub(crate) async fn of_pod(access: &Access, redactor: &Redactor, pod: &Pod, since: Timestamp) -> Self {
        let is_init = |status: &ContainerStatus| {
            let mut init_statuses = pod.status.iter().flat_map(|all| all.init_container_statuses.iter().flatten());
            init_statuses.any(|init| init.name == status.name)
        };
        let has_ended = |status: &&ContainerStatus| {
            ready::terminations(pod, &status.name).next().is_some_and(|end| {
                let has_completed = end.exit_code == 0 && is_init(status);
                !has_completed && end.finished_at.as_ref().is_none_or(|at| at.0 >= since)
            })
        };
        if let Some(status) = statuses(pod).find(has_ended) {
            return Self::read(access, redactor, pod, status, true).await;
        }
        let is_probed = |status: &&ContainerStatus| {
            let mut containers = pod.spec.iter().flat_map(|spec| &spec.containers);
            containers.any(|container| container.name == status.name && container.liveness_probe.is_some())
        };
        match statuses(pod).find(|status| !status.ready).or_else(|| statuses(pod).find(is_probed)) {
            Some(status) => Self::read(access, redactor, pod, status, false).await,
            None => Self::default(),
        }
    }

    /// `has_ended` selects the attempt that has ended last, instead of one that runs.
    async fn read(access: &Access, redactor: &Redactor, pod: &Pod, status: &ContainerStatus, has_ended: bool) -> Self {
        let events = killed::events(access, pod).await;
        let kill = killed::cause(pod, Some(&status.name), &events);
        let by_probe = kill.as_ref().and_then(Finding::read::<KilledByProbe>);
        let answer = match &by_probe {
            Some(by_probe) => by_probe.answer.clone(),
            None => killed::last_answer(&status.name, &events),
        };
        let answer = answer.map(|answer| redactor.text(&answer));
        let end = if ready::was_oom_killed(pod, &status.name) {
            End::OutOfMemory
        } else if has_ended && by_probe.is_none() {
            End::Exited(ready::terminations(pod, &status.name).next().map(|end| end.exit_code))
        } else {
            End::Running(answer.as_deref())
        };
        let log = log(access, redactor, pod, &status.name, has_ended && is_running(status)).await;
        let symptoms = Symptoms::new(&log, end);
        Self { log: quoted(&log), kill, symptoms }
    }

    pub(crate) fn killed_by_probe(&self) -> Option<KilledByProbe> {
        self.kill.as_ref()?.read()
    }

    /// The cause to report. The status of a pod does not tell a crash from a kill by a probe.
    pub(crate) fn cause(&self, seen: StartupCause) -> StartupCause {
        match (seen, self.killed_by_probe()) {
            (StartupCause::CrashLoop { restarts, .. }, Some(KilledByProbe { probe, answer, .. })) => {
                let answer = answer.as_deref().and_then(|answer| answer.split_once("probe failed:"));
                let answer = answer.map(|(_, answer)| answer.trim().to_owned()).filter(|answer| !answer.is_empty());
                StartupCause::KilledByProbe { restarts, probe, answer }
            }
            (seen, _) => seen,
        }
    }

    /// Adds why the container was killed to the result, and which causes are ruled out.
    pub fn explained(&self, result: CheckResult) -> CheckResult {
        marked(killed::explained(result, self.kill.clone()), &self.symptoms)
    }
}

/// Notes in the result which causes the symptoms rule out, for [`has_defect`] and [`slowness::may_explain`].
pub(crate) fn marked(mut result: CheckResult, symptoms: &Symptoms) -> CheckResult {
    if let Some(defect) = symptoms.defect() {
        result.finding.values.insert(DEFECT.to_owned(), defect.into());
    }
    CheckResult { finding: slowness::ruled_out_if(!symptoms.may_be_slowness(), result.finding), ..result }
}

/// Whether the failure was seen to be the workload's own, so that nothing around the workload explains it.
pub fn has_defect(result: &CheckResult) -> bool {
    result.finding.values.contains_key(DEFECT)
}

/// The last lines of a log, after its error if a long stack trace has followed that.
fn quoted(log: &[String]) -> Vec<String> {
    let from = log.len().saturating_sub(QUOTED_LINES);
    match final_error(log).filter(|at| *at < from) {
        Some(at) => [&[log[at].clone(), "…".to_owned()][..], &log[from + 2..]].concat(),
        None => log[from..].to_vec(),
    }
}

/// Whether the container's last attempt has ended, and the one that runs, if any, has not got further.
fn keeps_ending(status: &ContainerStatus, now: Timestamp) -> bool {
    let Some(end) =
        [&status.state, &status.last_state].into_iter().flatten().find_map(|state| state.terminated.as_ref())
    else {
        return false;
    };
    let Some(running) = status.state.as_ref().and_then(|state| state.running.as_ref()) else { return true };
    match (&end.started_at, &end.finished_at, &running.started_at) {
        (Some(from), Some(to), Some(again)) => now.duration_since(again.0) < to.0.duration_since(from.0) + OUTLASTS_BY,
        _ => false,
    }
}

/// The end of a container's log, redacted and without timestamps. Falls back to the log of the other attempt, then to
/// the termination message.
async fn log(access: &Access, redactor: &Redactor, pod: &Pod, container: &str, previous: bool) -> Vec<String> {
    let namespace = pod.namespace().unwrap_or_default();
    let place = ContainerRef { namespace: &namespace, pod: &pod.name_any(), container };
    // Read the Secrets again for redaction, because a controller may have created new ones a moment ago.
    if let Err(error) = learn_secrets(access, redactor, &[namespace.clone()].into()).await {
        return vec![format!("warning: the log is not shown, since it cannot be redacted: {error}")];
    }
    for previous in [previous, !previous] {
        let text = exec::logs(access, place, previous, Some(READ_LINES)).await;
        if let Ok(text) = text.inspect_err(|error| tracing::debug!(%error, "no log of {place}"))
            && !text.trim().is_empty()
        {
            let message = |line: &str| line.split_once(' ').map_or(line, |(_, message)| message).to_owned();
            return redactor.text(&text).lines().map(message).collect();
        }
    }
    // A container that failed to start has no log, only a termination message.
    ready::termination_message(pod, container).map(|text| redactor.text(&text)).into_iter().collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_restarted_container_has_got_past_its_crash_once_it_has_run_longer() {
        let at = |second: u8| format!("2026-01-01T00:00:{second}Z");
        let crashed = json!({"terminated": {"exitCode": 1, "startedAt": at(10), "finishedAt": at(14)}});
        let runs = json!({"running": {"startedAt": at(20)}});
        for (state, last, now, expected) in [
            (json!({"waiting": {}}), crashed.clone(), 50, true),
            (runs.clone(), crashed.clone(), 23, true),
            (runs.clone(), crashed, 40, false),
            (runs, json!({}), 21, false),
        ] {
            let status = serde_json::from_value(json!({"name": "web", "state": state, "lastState": last})).unwrap();
            assert_eq!(keeps_ending(&status, at(now).parse().unwrap()), expected, "{state} {now}");
        }
    }

    #[test]
    fn an_error_is_quoted_however_long_its_stack_trace_is() {
        let frames = (1..=9).map(|number| format!(" at {number}"));
        let log: Vec<String> = ["Error: no table".to_owned()].into_iter().chain(frames).collect();
        assert_eq!(quoted(&log), ["Error: no table", "…", " at 7", " at 8", " at 9"]);
        assert_eq!(quoted(&log[..2]), log[..2]);
    }

    #[test]
    fn a_kill_by_a_probe_is_no_crash() {
        let answer = Some("Liveness probe failed: HTTP probe failed with statuscode: 404".to_owned());
        let kill = KilledByProbe { container: "web".into(), probe: "liveness".into(), settings: String::new(), answer };
        let crash = || StartupCause::CrashLoop { restarts: 2, exit_code: Some(0) };
        let killed = Evidence { kill: Some(kill.into()), ..Evidence::default() };
        assert_eq!(
            Finding::from(killed.cause(crash())).message,
            "its liveness probe kills its container (2 restarts): HTTP probe failed with statuscode: 404"
        );
        assert_eq!(Evidence::default().cause(crash()), crash());
    }
}
