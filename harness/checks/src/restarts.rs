//! Finds the containers that were restarted between two moments.

use gauntlet_findings::findings;
use gauntlet_findings::words::list;
use gauntlet_recording::check::{Check, CheckResult};
use gauntlet_recording::check_kinds;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

check_kinds! {
    pub SURVIVORS_KEEP_RUNNING = "survivors-keep-running", "no other container restarts{during}";
}

findings! {
    NoSurvivor = "no-survivor" => "the fault left no member running";
    pub Restarted { pods: Vec<String>, restarted: Vec<Restart> } = "restarted"
        => {
            let restarts = restarted.iter().map(|restart| match restart.now {
                Some(now) => format!("{} restarted ({} restarts before, {now} now)", restart.pod, restart.before),
                None => format!("{} has no container any more", restart.pod),
            });
            let restarts: Vec<String> = restarts.collect();
            if restarts.is_empty() { format!("the same containers in {}", list(pods)) } else { restarts.join("; ") }
        }
        => "{finding}, though no fault was injected there";
}

/// One container of each observed pod, by pod name.
pub type Running = BTreeMap<String, Instance>;

/// The identity and the restart count of a container at one moment.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Instance {
    pub id: Option<String>,
    pub restarts: i32,
    /// When the previous container exited, or else when this one started, in milliseconds since 1970.
    pub since_ms: Option<u64>,
}

/// The containers that were restarted, replaced or removed.
pub fn restarts(before: &Running, now: &Running) -> Vec<Restart> {
    let restart = |(pod, was): (&String, &Instance)| {
        let now = now.get(pod);
        let is_same = now.is_some_and(|now| now.id == was.id && now.restarts == was.restarts);
        let restart = || Restart { pod: pod.clone(), before: was.restarts, now: now.map(|now| now.restarts) };
        (!is_same).then(restart)
    };
    before.iter().filter_map(restart).collect()
}

/// The time of the earliest of `restarts`, in milliseconds since 1970, if known.
pub fn first_ms(restarts: &[Restart], now: &Running) -> Option<u64> {
    restarts.iter().filter_map(|restart| now.get(&restart.pod)?.since_ms).min()
}

/// A container that was restarted or replaced.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Restart {
    pub pod: String,
    /// The restart count at the earlier moment.
    pub before: i32,
    /// The restart count at the later moment; `None` if the pod no longer has the container.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub now: Option<i32>,
}

/// Checks that the containers which no fault targeted were not restarted or replaced.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Survivors {
    pub check: Check,
    pub before: Running,
    pub after: Running,
    /// The time at which `after` was observed, in microseconds since 1970.
    pub at_us: u64,
}

impl Survivors {
    pub fn check(&self) -> CheckResult {
        if self.before.is_empty() {
            return self.check.inconclusive(NoSurvivor);
        }
        let restarted = restarts(&self.before, &self.after);
        let at_ms = first_ms(&restarted, &self.after).unwrap_or(self.at_us / 1000);
        let are_kept = restarted.is_empty();
        let finding = Restarted { pods: self.before.keys().cloned().collect(), restarted };
        if are_kept { self.check.passed(finding) } else { self.check.failed(finding).at(at_ms) }
    }
}
