//! Chooses the HorizontalPodAutoscalers that a load can test, and says what is expected of each.
//!
//! - `promised`: what the contract says of them

mod promised;

use gauntlet_checks::autoscalers::{SCALES_IN, SCALES_OUT};
use gauntlet_checks::experiment::recording::{Course, Effect, LoadedAutoscaler};
use gauntlet_checks::scaling::down::ScaleDown;
use gauntlet_checks::scaling::is_disabled;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::autoscaler::{Autoscaler, autoscalers};
use gauntlet_faults::kind::Reach;
use gauntlet_faults::kinds::load::SCALED_DOWN;
use gauntlet_findings::built_in_check::{self, BuiltInCheck};
use gauntlet_findings::duration::micros;
use gauntlet_findings::words::seconds;
use gauntlet_findings::{Finding, findings};
use gauntlet_model::contract::OverlayContract;
use gauntlet_recording::{Check, Subject};
use promised::{check_of, merged, promised_rules};
use serde_json::Value;
use std::time::Duration;

findings! {
    UseIsLimited { limited: gauntlet_model::lint::LimitedUse } = "use-is-limited" => limited.to_string();
    NotScaledByLoad = "not-scaled-by-load"
        => "the autoscaler has no target for CPU utilization, or no room to add pods";
    ScaleDownDisabled = "scale-down-disabled" => "`selectPolicy: Disabled` prevents scale-down";
    SlowScaleDown { us: u64 } = "slow-scale-down" => {
        let takes = seconds(*us);
        format!("`spec.behavior.scaleDown` allows scale-down to take {takes}, which is longer than the test's timeout")
    };
}

/// The longest wait for a scale-down.
pub const LONGEST_SCALE_DOWN: Duration = Duration::from_secs(1500);

/// The ids of the promises that an autoscaler scenario tests: the promises about autoscalers, and the promises about
/// their scaling rules for `direction`, which is `scaleUp` or `scaleDown`.
///
/// # Errors
/// The deployment has no autoscaler, and none is promised.
pub fn promises<'a>(
    deployment: OverlayContract<'a>,
    expected: BuiltInCheck,
    direction: &str,
) -> Result<Vec<&'a str>, Finding> {
    let is_promised = deployment.autoscalers().next().is_some() || deployment.expects(&expected);
    if !is_promised && !deployment.contract.has_autoscalers {
        return Err(promised::NoAutoscaler.into());
    }
    let rules =
        deployment.objects().filter(|object| object.scaling_rules(direction).is_some()).map(|object| &object.promise);
    let promises = deployment.autoscalers().map(|autoscaler| autoscaler.promise).chain(rules);
    Ok(promises.map(|promise| promise.as_str()).collect())
}

/// Narrows the reach of a load to the autoscalers that it can test. Every other autoscaler that the contract promises
/// or the deployment has gets a result that says why not. Any other reach stays as it is.
pub async fn testable(ctx: &ScenarioContext, effect: Effect, reach: Reach) -> Reach {
    match effect {
        Effect::HighLoad => promised::record_absent(ctx, SCALES_OUT, &built_in_check::SCALES),
        Effect::ModerateLoad => promised::record_absent(ctx, SCALES_IN, &built_in_check::SCALES_DOWN),
        Effect::LowLoad => {}
        _ => return reach,
    }
    if effect != Effect::LowLoad {
        reach?;
    }
    let all = autoscalers(ctx.deployed_objects(), &ctx.view().snapshot());
    if effect == Effect::HighLoad {
        record_untested(ctx, &all);
    }
    let mut testable = Vec::new();
    for target in &all {
        let is_testable = match effect {
            Effect::HighLoad => can_scale_up(ctx, target).await,
            Effect::ModerateLoad => can_scale_down(ctx, target).await,
            _ => {
                let is_promised = !target.promised_steps(ctx).is_empty();
                is_promised && target.unreachable.is_none() && target.is_measured(ctx).await.is_ok()
            }
        };
        if is_testable {
            testable.push(target.workload());
        }
    }
    Ok(testable)
}

/// Records a skipped check for each autoscaler that the contract promises but that is not among the `targets`.
/// Otherwise its promise could pass just because another autoscaler with the same promise was tested.
fn record_untested(ctx: &ScenarioContext, targets: &[Autoscaler]) {
    for scaler in ctx.overlay_contract().autoscalers() {
        let name = scaler.workload.name.as_str();
        if targets.iter().all(|target| target.scaled.name != name) {
            let check = ctx.check(SCALES_OUT, scaler.promise.as_str()).about(Subject::workload(name));
            ctx.record(check.skipped(NotScaledByLoad));
        }
    }
}

async fn can_scale_up(ctx: &ScenarioContext, target: &Autoscaler) -> bool {
    if target.scale_up.is_null() && target.scale_down.is_null() {
        ctx.note(format!("{} has no `spec.behavior`: it is tested with the default one", target.name));
    }
    let measured = match target.unreachable {
        Some(limited) => Err(UseIsLimited { limited }.into()),
        None => target.is_measured(ctx).await,
    };
    measured.is_ok() || ctx.check_step(&check_of(ctx, target, SCALES_OUT), measured)
}

async fn can_scale_down(ctx: &ScenarioContext, target: &Autoscaler) -> bool {
    let (check, rules) = expected_scale_down(ctx, target);
    let is_promised = check.promise != built_in_check::SCALES_DOWN.id;
    let may_be_disabled = promised_rules(ctx, target, "scaleDown").is_some_and(|(_, rules)| is_disabled(rules));
    if is_disabled(&target.scale_down) && is_promised && !may_be_disabled {
        return ctx.check_step(&check, Err(ScaleDownDisabled.into()));
    }
    let takes = ScaleDown::from_rules(&rules).takes_at_most(target.minimum + 1, target.minimum);
    if takes > LONGEST_SCALE_DOWN {
        ctx.record(check.inconclusive(SlowScaleDown { us: micros(takes) }));
        return false;
    }
    target.is_measured(ctx).await.map_err(|why| ctx.record(check.inconclusive(why))).is_ok()
}

/// The check of the scale-down, and its rules as in `spec.behavior.scaleDown`.
fn expected_scale_down(ctx: &ScenarioContext, target: &Autoscaler) -> (Check, Value) {
    let mut check = check_of(ctx, target, SCALES_IN).when(SCALED_DOWN);
    if let Some((promise, rules)) = promised_rules(ctx, target, "scaleDown") {
        check.promise = promise.to_owned();
        return (check, merged(&target.scale_down, rules));
    }
    if check.promise == built_in_check::SCALES.id {
        built_in_check::SCALES_DOWN.id.clone_into(&mut check.promise);
    }
    (check, merged(&target.scale_down, &Value::Null))
}

/// The autoscaler as checks read it, before the course of a load with this effect.
pub fn recorded(ctx: &ScenarioContext, target: &Autoscaler, effect: Effect) -> LoadedAutoscaler {
    let (check, rules) = if effect == Effect::ModerateLoad {
        let (check, rules) = expected_scale_down(ctx, target);
        (check.clone(), Some((check.promise, rules)))
    } else {
        let promised = promised_rules(ctx, target, "scaleUp").filter(|(_, rules)| !is_disabled(rules));
        let rules = promised.map(|(promise, rules)| (promise.to_owned(), merged(&target.scale_up, rules)));
        (check_of(ctx, target, SCALES_OUT), rules)
    };
    LoadedAutoscaler {
        namespace: target.scaled.namespace.clone(),
        workload: target.scaled.name.clone(),
        check,
        before: target.scaled.replicas.unsigned_abs(),
        minimum: target.minimum,
        maximum: target.maximum.unsigned_abs(),
        rules,
        has_simulated_nodes: ctx.cluster().is_simulated(),
        course: Course::default(),
    }
}
