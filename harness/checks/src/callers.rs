//! Whether a liveness probe has restarted a workload because one of its dependencies was down.

use gauntlet_findings::duration::micros;
use gauntlet_findings::findings;
use gauntlet_findings::words::{list, seconds};
use gauntlet_recording::{Check, CheckResult, check_kinds};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

check_kinds! {
    pub NOT_RESTARTED = "caller-not-restarted", "{subject} is not restarted by its liveness probe{during}";
}

findings! {
    #[derive(serde::Deserialize)]
    pub KilledForDependency { containers: Vec<String>, dependency: String } = "killed-for-dependency"
        => format!(
            "the liveness probe killed {}\n\
             hint: let only the readiness probe depend on {dependency}, since a restart does not bring it back",
            list(containers)
        )
        => format!(
            "{{subject}} was restarted by its liveness probe, which needs its dependency {dependency},{{during}}"
        );
    NotKilled { us: u64, exited: Vec<String> } = "not-killed" => match exited.is_empty() {
        true => format!("no restart in {}", seconds(*us)),
        false => format!("{} exited without a failed probe, and was started again", list(exited)),
    };
    ProbesOutlastFault { us: u64, tolerated_us: u64 } = "probes-outlast-fault"
        => format!("its probes tolerate {}, and the fault ended after {}", seconds(*tolerated_us), seconds(*us));
}

/// Probes that tolerate more than this are not waited for.
pub const LONGEST_OUTAGE: Duration = Duration::from_secs(300);

/// The state of a caller's containers before an outage and after the recovery, and the length of the outage.
#[derive(Serialize, Deserialize)]
pub struct Restarts {
    pub check: Check,
    pub dependency: String,
    pub before: Exits,
    pub after: Exits,
    pub length: Duration,
    pub tolerated: Duration,
}

impl Restarts {
    pub fn check(&self) -> CheckResult {
        let [killed, exited] = ended(&self.before, &self.after);
        let us = micros(self.length);
        if !killed.is_empty() {
            self.check.failed(KilledForDependency { containers: killed, dependency: self.dependency.clone() })
        } else if self.tolerated > self.length {
            self.check.skipped(ProbesOutlastFault { us, tolerated_us: micros(self.tolerated) })
        } else {
            self.check.passed(NotKilled { us, exited })
        }
    }
}

/// What has happened to one container so far.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ContainerExits {
    pub restarts: i32,
    /// How often the liveness probe has killed the container. This comes from events, which also cover a container that
    /// is still in its grace period.
    pub kills: i32,
    /// How often the liveness probe got an HTTP error status.
    pub error_statuses: i32,
    /// Whether the container has a liveness probe and was last ended by a signal. This is a fallback, since events may
    /// be dropped.
    pub was_signalled: bool,
}

/// The exits of each container, keyed by `POD/CONTAINER`.
pub type Exits = BTreeMap<String, ContainerExits>;

/// Two lists: the containers that a liveness probe has killed between `before` and `now`, and the containers that have
/// exited by themselves.
pub fn ended(before: &Exits, now: &Exits) -> [Vec<String>; 2] {
    let mut killed = vec![];
    let mut exited = vec![];
    for (container, now) in now {
        let Some(before) = before.get(container) else { continue };
        let has_restarted = now.restarts > before.restarts;
        if now.kills > before.kills || (has_restarted && now.was_signalled) {
            killed.push(container.clone());
        } else if has_restarted {
            exited.push(container.clone());
        }
    }
    [killed, exited]
}

/// Whether a liveness probe received an HTTP error status between `before` and `now`. Unlike a probe timeout, an error
/// status cannot be blamed on an overloaded test machine.
pub fn has_error_status(before: &Exits, now: &Exits) -> bool {
    now.iter().any(|(container, now)| {
        before.get(container).is_some_and(|earlier| now.error_statuses > earlier.error_statuses)
    })
}
