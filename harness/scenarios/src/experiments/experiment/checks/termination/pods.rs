//! Tracks when pods began to terminate, and whether a container was killed at the end of its grace period. This module
//! does no I/O.

use gauntlet_cluster::running;
use gauntlet_findings::finding::AsExpected;
use gauntlet_findings::{Finding, findings};
use gauntlet_recording::{Check, CheckResult, check_kinds};
use k8s_openapi::api::core::v1::{Container, ContainerStateTerminated, ContainerStatus, Pod, PodSpec};
use kube::ResourceExt;
use kube::api::ObjectMeta;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

check_kinds! {
    pub STOPS_IN_TIME = "stops-in-time", "containers of {subject} exit within their grace period";
}

findings! {
    KilledAfterGrace { pod: String, container: String, seconds: i64 } = "killed-after-grace"
        => format!(
            "the container {container} of {pod} did not exit on its stop signal within its grace period of \
             {seconds} s, and was killed"
        )
        => format!(
            "the container {container} of {{subject}} did not exit on its stop signal, and was killed after \
             {seconds} s"
        );
    EndNotSeen { pod: String } = "end-not-seen" => format!("{pod} was not seen to terminate");
}

const HANDLE_SIGTERM: &str = "the first process of a container ignores its stop signal unless it handles it, \
    and a shell does not pass it on: start the program with `exec`, and handle the signal. \
    If it needs longer, raise terminationGracePeriodSeconds";

/// The exit code after SIGKILL.
const KILLED: i32 = 137;

/// The pods that have begun to terminate, by their uids.
#[derive(Default)]
pub struct Terminations(BTreeMap<String, Termination>);

#[derive(Clone, Serialize, Deserialize)]
pub struct Termination {
    /// When the termination began, in microseconds since 1970. The value may be up to a second later than the true
    /// time.
    pub begun_us: u64,
    grace_seconds: i64,
    /// The end of the grace period, in seconds since 1970.
    deadline: i64,
    /// The pod as it was last seen.
    pod: Pod,
}

impl Terminations {
    pub fn observe(&mut self, pod: Pod, at_us: u64) {
        let Some(uid) = pod.uid() else { return };
        let Some(deadline) = &pod.metadata.deletion_timestamp else { return };
        let deadline = deadline.0.as_second();
        let grace_seconds = pod.metadata.deletion_grace_period_seconds.unwrap_or(0);
        // Keep the first deadline and grace period, since the kubelet's final deletion changes both.
        if let Some(known) = self.0.get_mut(&uid) {
            known.pod = pod;
            return;
        }
        // Kubernetes rounds timestamps down to seconds, so add one second to get the latest time at which the
        // termination can have begun.
        let latest_us = u64::try_from(deadline - grace_seconds + 1).map_or(at_us, |seconds| seconds * 1_000_000);
        self.0.insert(uid, Termination { begun_us: at_us.min(latest_us), grace_seconds, deadline, pod });
    }

    pub fn for_pod(&self, pod: &Pod) -> Option<&Termination> {
        self.0.get(pod.metadata.uid.as_ref()?)
    }
}

impl Termination {
    /// Whether the pod's containers have ended. A pod without a grace period is removed before its node reports
    /// anything.
    pub fn has_ended(&self) -> bool {
        self.grace_seconds == 0 || running::statuses(&self.pod).iter().all(|status| end(status).is_some())
    }

    fn was_killed(&self, container: &Container) -> bool {
        let status = running::statuses(&self.pod).iter().find(|status| status.name == container.name);
        let killed_at =
            status.and_then(end).filter(|end| end.exit_code == KILLED).and_then(|end| end.finished_at.as_ref());
        self.grace_seconds == 0 || killed_at.is_some_and(|at| at.0.as_second() >= self.deadline - 1)
    }
}

fn end(status: &ContainerStatus) -> Option<&ContainerStateTerminated> {
    status.state.as_ref()?.terminated.as_ref()
}

/// The terminations of the pods of one workload.
#[derive(Serialize, Deserialize)]
pub struct Shutdowns {
    check: Check,
    pods: Vec<Termination>,
}

impl Shutdowns {
    /// Keeps only each pod's status and the names of the containers for which `is_judged` is true, because a pod's spec
    /// may contain secrets.
    pub fn new(check: Check, mut pods: Vec<Termination>, is_judged: impl Fn(&Container) -> bool) -> Self {
        for Termination { pod, .. } in &mut pods {
            let counted = pod.spec.iter().flat_map(|spec| &spec.containers).filter(|container| is_judged(container));
            let containers =
                counted.map(|kept| Container { name: kept.name.clone(), ..Container::default() }).collect();
            pod.spec = Some(PodSpec { containers, ..PodSpec::default() });
            pod.metadata = ObjectMeta { name: pod.metadata.name.take(), ..ObjectMeta::default() };
        }
        Self { check, pods }
    }

    pub fn check(&self) -> Option<CheckResult> {
        judge(&self.check, &self.pods)
    }
}

/// `None` if no pod has begun to terminate.
fn judge(check: &Check, pods: &[Termination]) -> Option<CheckResult> {
    let killed = pods.iter().find_map(|termination| {
        let container = termination
            .pod
            .spec
            .as_ref()?
            .containers
            .iter()
            .find(|each_container| termination.was_killed(each_container))?;
        Some(KilledAfterGrace {
            pod: termination.pod.name_any(),
            container: container.name.clone(),
            seconds: termination.grace_seconds,
        })
    });
    Some(match killed {
        Some(killed) => check.warning(Finding::from(killed).hint(HANDLE_SIGTERM)),
        None if pods.iter().any(Termination::has_ended) => check.passed(AsExpected),
        None => check.skipped(EndNotSeen { pod: pods.first()?.pod.name_any() }),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_findings::Outcome;
    use serde_json::{Value, json};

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
                Shutdowns::new(Check::new("s", "c", "p"), pods.to_vec(), |_| counts).check().unwrap().outcome,
                expected,
                "{state}"
            );
        }
    }
}
