//! Applies CPU load until an autoscaler has scaled up, and then removes the load. The autoscaler must scale down to its
//! minimum, after its stabilization window and as fast as its policies allow, which takes minutes.

use super::promised::merged;
use crate::experiments::autoscaler::promised::{check_of, promised_rules};
use crate::experiments::recorder::Recorder;
use gauntlet_checks::autoscalers::{Removals, SCALES_IN};
use gauntlet_checks::experiment::Answer;
use gauntlet_checks::scaling::down::{ScaleDown, ScaledDown};
use gauntlet_checks::scaling::is_disabled;
use gauntlet_cluster::clock::now_us;
use gauntlet_cluster::not_yet;
use gauntlet_cluster::view::Snapshot;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::autoscaler::Autoscaler;
use gauntlet_faults::kinds::load::SCALED_DOWN;
use gauntlet_findings::duration::micros;
use gauntlet_findings::words::seconds;
use gauntlet_findings::{Error, Finding, built_in_check, findings};
use gauntlet_recording::Check;
use serde_json::Value;
use std::time::Duration;

findings! {
    ScaleDownDisabled = "scale-down-disabled" => "`selectPolicy: Disabled` prevents scale-down";
    PodsStillNeeded = "pods-still-needed" => "the autoscaler's metrics require these pods even without the load";
    SlowScaleDown { us: u64 } = "slow-scale-down" => {
        let takes = seconds(*us);
        format!("`spec.behavior.scaleDown` allows scale-down to take {takes}, which is longer than the test's timeout")
    };
    NoPodAdded { after_us: u64 } = "no-pod-added"
        => format!("no pod was added within {} under load, so that none could be removed", seconds(*after_us));
}

/// The timeout for the first added pod. By default, an autoscaler adds pods as soon as it sees the load.
const ADDED_WITHIN: Duration = Duration::from_secs(90);

/// The longest wait for a scale-down.
const LONGEST_SCALE_DOWN: Duration = Duration::from_secs(1500);

/// The autoscalers that the load can test. Every other autoscaler gets a result that says why not.
pub async fn testable(ctx: &ScenarioContext, targets: Vec<Autoscaler>) -> Vec<Autoscaler> {
    let mut testable = Vec::new();
    for target in targets {
        testable.extend(ScaleDownTest::prepare(ctx, target).await.map(|case| case.target));
    }
    testable
}

/// Stops the load once pods were added, and waits for the scale-down.
pub async fn watch(ctx: &ScenarioContext, recorder: &Recorder<'_>, target: Autoscaler) -> Result<Answer, Error> {
    let mut answer = Answer::default();
    if let Some(case) = ScaleDownTest::prepare(ctx, target).await {
        case.watch(ctx, recorder, &mut answer).await?;
    }
    Ok(answer)
}

/// An autoscaler, and how it has to remove pods.
struct ScaleDownTest {
    target: Autoscaler,
    /// As in `spec.behavior.scaleDown`.
    rules: Value,
    check: Check,
}

impl ScaleDownTest {
    /// Returns `None` if the result is already known without load, or cannot be determined.
    async fn prepare(ctx: &ScenarioContext, target: Autoscaler) -> Option<Self> {
        let mut check = check_of(ctx, &target, SCALES_IN).when(SCALED_DOWN);
        if check.promise == built_in_check::SCALES.id {
            built_in_check::SCALES_DOWN.id.clone_into(&mut check.promise);
        }
        let mut promised = &Value::Null;
        if let Some((promise, rules)) = promised_rules(ctx, &target, "scaleDown") {
            check.promise = promise.to_owned();
            promised = rules;
        }
        if is_disabled(&target.scale_down) && !is_disabled(promised) && check.promise != built_in_check::SCALES_DOWN.id
        {
            ctx.check_step(&check, Err(ScaleDownDisabled.into()));
            return None;
        }
        let rules = merged(&target.scale_down, promised);
        let scale_down_time = ScaleDown::from_rules(&rules).takes_at_most(target.minimum + 1, target.minimum);
        if scale_down_time > LONGEST_SCALE_DOWN {
            let slow = Finding::from(SlowScaleDown { us: micros(scale_down_time) });
            ctx.record(check.inconclusive(slow));
            return None;
        }
        if let Err(why) = target.is_measured(ctx).await {
            ctx.record(check.inconclusive(why));
            return None;
        }
        Some(Self { target, rules, check })
    }

    async fn watch(&self, ctx: &ScenarioContext, recorder: &Recorder<'_>, answer: &mut Answer) -> Result<(), Error> {
        let scaled = &self.target.scaled;
        let workload = self.target.workload();
        let has_more = |snapshot: &Snapshot| match workload.counts(snapshot) {
            Some((_, wanted)) if wanted > scaled.replicas => Ok(()),
            _ => Err(not_yet!("no pod was added")),
        };
        let what = format!("further pods of {}", scaled.name);
        let added = ctx.view().until(&what, ADDED_WITHIN, ctx.progress(), has_more).await;
        scaled.remove_load(ctx.cluster()).await?;
        if added.is_err() {
            let none = Finding::from(NoPodAdded { after_us: micros(ADDED_WITHIN) });
            answer.result(self.check.inconclusive(none));
            return Ok(());
        }
        let from_us = now_us();
        let minimum = self.target.minimum;
        let seen = || (recorder.replicas_since(&workload, from_us), Duration::from_micros(now_us() - from_us));
        let judge = async || {
            let (steps, now) = seen();
            let wanted = steps.last().map_or(0, |(_, wanted)| *wanted);
            let judged = ScaleDown::from_rules(&self.rules).judge(&steps, minimum, now);
            judged.ok_or_else(|| not_yet!("{wanted} pods, and its minimum is {minimum}"))
        };
        recorder.sample_cluster();
        let what = format!("the autoscaler of {} to remove pods", scaled.name);
        let judged = ctx.poll_until(&what, LONGEST_SCALE_DOWN, judge).await;
        let (steps, now) = seen();
        let is_needed = matches!(judged, Ok(ScaledDown::TooLate(..))) && self.target.wants_no_fewer(ctx).await;
        match judged {
            Ok(_) if is_needed => answer.result(self.check.inconclusive(PodsStillNeeded)),
            Ok(_) => {
                answer.input(Removals { check: self.check.clone(), rules: self.rules.clone(), steps, minimum, now });
            }
            Err(late) => answer.result(self.check.inconclusive(late.finding(None))),
        }
        Ok(())
    }
}
