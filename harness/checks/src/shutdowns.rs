//! Whether a container was killed at the end of its grace period.

use gauntlet_findings::finding::AsExpected;
use gauntlet_findings::{Finding, findings};
use gauntlet_recording::{Check, CheckResult, check_kinds};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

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

#[derive(Clone, Serialize, Deserialize)]
pub struct Termination {
    /// When the termination began, in microseconds since 1970. The value may be up to a second later than the true
    /// time.
    pub begun_us: u64,
    pub grace_seconds: i64,
    /// The end of the grace period, in seconds since 1970.
    pub deadline: i64,
    /// The pod as it was last seen, in the form of the API.
    pub pod: Value,
}

/// The terminations of the pods of one workload.
#[derive(Serialize, Deserialize)]
pub struct Shutdowns {
    pub check: Check,
    pub pods: Vec<Termination>,
}

impl Termination {
    /// Whether the pod's containers have ended. A pod without a grace period is removed before its node reports
    /// anything.
    pub fn has_ended(&self) -> bool {
        self.grace_seconds == 0 || self.statuses().all(|status| status["state"]["terminated"].is_object())
    }

    fn statuses(&self) -> impl Iterator<Item = &Value> {
        self.pod["status"]["containerStatuses"].as_array().into_iter().flatten()
    }

    fn name(&self) -> String {
        self.pod["metadata"]["name"].as_str().unwrap_or_default().to_owned()
    }

    /// The first container that was killed at the end of the grace period.
    fn killed(&self) -> Option<KilledAfterGrace> {
        let is_at_deadline = |end: &Value| {
            let at = end["finishedAt"].as_str().and_then(|at| OffsetDateTime::parse(at, &Rfc3339).ok());
            end["exitCode"] == KILLED && at.is_some_and(|at| at.unix_timestamp() >= self.deadline - 1)
        };
        let was_killed = |name: &&str| {
            self.grace_seconds == 0
                || self
                    .statuses()
                    .any(|status| status["name"] == *name && is_at_deadline(&status["state"]["terminated"]))
        };
        let mut names =
            self.pod["spec"]["containers"].as_array()?.iter().filter_map(|container| container["name"].as_str());
        let container = names.find(was_killed)?.to_owned();
        Some(KilledAfterGrace { pod: self.name(), container, seconds: self.grace_seconds })
    }
}

impl Shutdowns {
    /// `None` if no pod has begun to terminate.
    pub fn check(&self) -> Option<CheckResult> {
        Some(match self.pods.iter().find_map(Termination::killed) {
            Some(killed) => self.check.warning(Finding::from(killed).hint(HANDLE_SIGTERM)),
            None if self.pods.iter().any(Termination::has_ended) => self.check.passed(AsExpected),
            None => self.check.skipped(EndNotSeen { pod: self.pods.first()?.name() }),
        })
    }
}
