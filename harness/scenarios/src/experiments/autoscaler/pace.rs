//! Checks that autoscalers add pods as fast as the contract says, and no faster. If the contract promises no rate,
//! nothing is checked, because the check would only test Kubernetes' own controller.

use super::replicas::ReplicaHistory;
use super::target::{Target, merged, timed_out};
use crate::clients::now_us;
use gauntlet_checks::scaling::is_disabled;
use gauntlet_checks::scaling::up::{RateDeviation, ScaleUp};
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::duration::micros;
use gauntlet_findings::finding::AsExpected;
use gauntlet_findings::findings;
use gauntlet_recording::{Check, CheckResult, check_kinds};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::time::Duration;

check_kinds! {
    SCALE_UP_PACE = "scale-up-pace", "the autoscaler of {subject} adds pods at the promised rate",
        "the autoscaler of {subject} does not add pods at the promised rate: {finding}";
}

findings! {
    AddedTooFast { pods: u32, allowed: u32 } = "added-too-fast"
        => format!("{pods} pods existed when the scale-up policies allowed only {allowed}");
}

/// Records whether the scale-up rate so far is as promised. `loaded` is the time in `history` by which the autoscaler
/// had seen the load.
pub fn check(ctx: &ScenarioContext, target: &Target, history: &ReplicaHistory, loaded: Duration) {
    let promised = target.promised_rules(ctx, "scaleUp");
    let Some((promise, rules)) = promised.filter(|(_, rules)| !is_disabled(rules)) else { return };
    let mut check = target.check(ctx, SCALE_UP_PACE);
    check.promise = promise.to_owned();
    history.note(&ctx.view().snapshot());
    ctx.check_input(Pace {
        check,
        rules: merged(&target.scale_up, rules),
        steps: history.steps(),
        maximum: target.maximum.unsigned_abs(),
        loaded,
        now: history.now(),
        now_us: now_us(),
    });
}

/// The desired replicas over time. All times count from the start of the replica history.
#[derive(Serialize, Deserialize)]
pub struct Pace {
    check: Check,
    /// As in `spec.behavior.scaleUp`.
    rules: Value,
    steps: Vec<(Duration, u32)>,
    maximum: u32,
    loaded: Duration,
    now: Duration,
    /// The same moment in microseconds since 1970.
    now_us: u64,
}

impl Pace {
    pub fn check(&self) -> Option<CheckResult> {
        let Self { check, steps, maximum, now, .. } = self;
        Some(match ScaleUp::from_rules(&self.rules).judge(steps, *maximum, self.loaded, *now) {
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
