//! Checks that autoscalers add pods as fast as the contract says, and no faster. If the contract promises no rate,
//! nothing is checked, because the check would only test Kubernetes' own controller.

use super::promised::merged;
use crate::experiments::autoscaler::promised::{check_of, promised_rules};
use crate::experiments::recorder::Recorder;
use gauntlet_checks::autoscalers::{Pace, SCALE_UP_PACE};
use gauntlet_checks::scaling::is_disabled;
use gauntlet_cluster::clock::now_us;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::autoscaler::Autoscaler;
use std::time::Duration;

/// The scale-up since `began_us`. `loaded` is the time from then by which the autoscaler had seen the load.
pub fn since(
    ctx: &ScenarioContext,
    recorder: &Recorder<'_>,
    target: &Autoscaler,
    began_us: u64,
    loaded: Duration,
) -> Option<Pace> {
    let promised = promised_rules(ctx, target, "scaleUp");
    let (promise, rules) = promised.filter(|(_, rules)| !is_disabled(rules))?;
    let mut check = check_of(ctx, target, SCALE_UP_PACE);
    check.promise = promise.to_owned();
    recorder.sample_cluster();
    Some(Pace {
        check,
        rules: merged(&target.scale_up, rules),
        steps: recorder.replicas_since(&target.workload(), began_us),
        maximum: target.maximum.unsigned_abs(),
        loaded,
        now: Duration::from_micros(now_us() - began_us),
        now_us: now_us(),
    })
}
