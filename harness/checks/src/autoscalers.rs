//! Whether an autoscaler has added and removed pods as it should.

use crate::scaling::down::{ScaleDown, ScaledDown};
use crate::scaling::up::RateDeviation;
use gauntlet_findings::duration::micros;
use gauntlet_findings::finding::{AsExpected, TimedOut};
use gauntlet_findings::words::seconds;
use gauntlet_findings::{Finding, findings};
use gauntlet_recording::{Check, CheckResult, Metric, Unit, check_kinds, names};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::time::Duration;

check_kinds! {
    pub MAXIMUM_STARTS = "maximum-starts", "{subject} can run its autoscaler's maximum number of replicas",
        "{subject} cannot reach its autoscaler's maxReplicas: {finding}";
    pub SCALES_OUT = "scales-out", "the autoscaler of {subject} adds pods up to its maximum",
        "the autoscaler of {subject} does not add pods up to its maximum: {finding}";
    pub SCALE_UP_PACE = "scale-up-pace", "the autoscaler of {subject} adds pods at the promised rate",
        "the autoscaler of {subject} does not add pods at the promised rate: {finding}";
    pub SCALES_IN = "scales-in", "the autoscaler of {subject} removes pods after the load, down to its minimum",
        "the autoscaler of {subject} does not remove pods as it should: {finding}";
}

findings! {
    AddedTooFast { pods: u32, allowed: u32 } = "added-too-fast"
        => format!("{pods} pods existed when the scale-up policies allowed only {allowed}");
    BelowMinimum { pods: u32, least: u32 } = "below-minimum"
        => format!("{pods} pods are left, promised at least {least}");
    RemovedTooSoon { after_us: u64, window_us: Option<u64> } = "removed-too-soon" => {
        let promised = window_us.map_or("none".to_owned(), |us| format!("none within {}", seconds(us)));
        format!("a pod was removed after {}, promised {promised}", seconds(*after_us))
    };
    RemovedTooFast { pods: u32, allowed: u32 } = "removed-too-fast"
        => format!("{pods} pods were left at a time when its policies require at least {allowed}");
}

/// Scale-up counts as stalled after this long without a new pod.
pub const STALLED_AFTER: Duration = Duration::from_secs(75);

/// How long the last pods may take to become ready.
pub const READY_WITHIN: Duration = Duration::from_secs(60);

/// The replicas that an autoscaler wants before the load and under it.
#[derive(Serialize, Deserialize)]
pub struct ScaleUp {
    pub check: Check,
    pub before: i32,
    pub wanted: i32,
}

impl ScaleUp {
    pub fn check(&self) -> CheckResult {
        let wanted = self.wanted;
        if wanted <= self.before {
            return self.check.failed(timed_out(STALLED_AFTER, format!("it wants {wanted} pods, as before")));
        }
        self.check.passed(AsExpected).with(Metric::new(names::PODS_AT_MOST, wanted.into(), Unit::Pods))
    }
}

/// The pods of a workload at the end of the wait for its autoscaler's maximum.
#[derive(Serialize, Deserialize)]
pub struct Maximum {
    pub check: Check,
    /// Describes the missing pods; `None` if all pods are ready.
    pub shortfall: Option<String>,
    pub lacks_only_room: bool,
    /// The refusal by a ResourceQuota, if that is the only obstacle.
    pub quota: Option<Finding>,
    pub is_simulated: bool,
}

impl Maximum {
    pub fn check(&self) -> CheckResult {
        let Some(shortfall) = self.shortfall.clone() else { return self.check.passed(AsExpected) };
        let late = timed_out(READY_WITHIN, shortfall);
        match &self.quota {
            // Inconclusive, because the capacity of a simulated node is made up, and a real cluster may add nodes.
            _ if self.lacks_only_room && self.is_simulated => self.check.inconclusive(late),
            // Skipped, because these nodes are limited by the machine that runs the test, so a rerun would not help.
            _ if self.lacks_only_room => self.check.skipped(late),
            Some(quota) => self.check.failed(quota.clone()),
            None => self.check.failed(late),
        }
    }
}

/// The desired replicas over time. All times count from the start of the replica history.
#[derive(Serialize, Deserialize)]
pub struct Pace {
    pub check: Check,
    /// As in `spec.behavior.scaleUp`.
    pub rules: Value,
    pub steps: Vec<(Duration, u32)>,
    pub maximum: u32,
    pub loaded: Duration,
    pub now: Duration,
    /// The same moment in microseconds since 1970.
    pub now_us: u64,
}

impl Pace {
    pub fn check(&self) -> Option<CheckResult> {
        let Self { check, steps, maximum, now, .. } = self;
        Some(match crate::scaling::up::ScaleUp::from_rules(&self.rules).judge(steps, *maximum, self.loaded, *now) {
            // The autoscaler may still add pods in time, so there is no result yet. The `maximum-starts` check reports
            // that the wait ended before the maximum was reached.
            None if steps.last().is_none_or(|(_, pods)| pods < maximum) => return None,
            None => check.passed(AsExpected),
            Some(RateDeviation::TooFast { pods, allowed }) => check.failed(AddedTooFast { pods, allowed }),
            Some(RateDeviation::TooSlow { before, pods, due, after, at }) => {
                let at_ms = self.now_us.saturating_sub(micros(*now - at)) / 1000;
                check.failed(timed_out(after, format!("from {before} to {pods}, promised {due}"))).at(at_ms)
            }
        })
    }
}

/// The desired replicas since the end of the load, until `now`.
#[derive(Serialize, Deserialize)]
pub struct Removals {
    pub check: Check,
    pub rules: Value,
    pub steps: Vec<(Duration, u32)>,
    pub minimum: u32,
    pub now: Duration,
}

impl Removals {
    pub fn check(&self) -> CheckResult {
        let check = &self.check;
        let minimum = self.minimum;
        let rules = ScaleDown::from_rules(&self.rules);
        let Some(outcome) = rules.judge(&self.steps, minimum, self.now) else {
            return check.inconclusive(timed_out(self.now, "its number of pods is changing".to_owned()));
        };
        match outcome {
            ScaledDown::ToMinimum(after) => check.passed(Finding::took(after, None)),
            ScaledDown::NotAtAll => check.passed(AsExpected),
            ScaledDown::BelowMinimum(pods) => check.failed(BelowMinimum { pods, least: minimum }),
            ScaledDown::TooSoon(after) => {
                let after_us = micros(after);
                let window_us = rules.window().map(micros);
                check.failed(RemovedTooSoon { after_us, window_us })
            }
            ScaledDown::TooFast { pods, allowed } => check.failed(RemovedTooFast { pods, allowed }),
            ScaledDown::TooLate(pods, after) => {
                check.failed(timed_out(after, format!("{pods} pods, and its minimum is {minimum}")))
            }
        }
    }
}

pub(crate) fn timed_out(after: Duration, last_seen: String) -> Finding {
    Finding::from(TimedOut { after_us: micros(after), limit_us: None, last_seen: Some(last_seen) })
}
