//! Checks that autoscalers add pods as fast as the contract says, and no faster. If the contract promises no rate,
//! nothing is checked, because the check would only test Kubernetes' own controller.

use super::replicas::ReplicaHistory;
use super::target::{Target, merged};
use crate::clients::now_us;
use gauntlet_checks::autoscalers::{Pace, SCALE_UP_PACE};
use gauntlet_checks::scaling::is_disabled;
use gauntlet_engine::ScenarioContext;
use std::time::Duration;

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
