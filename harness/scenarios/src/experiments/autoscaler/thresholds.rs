//! Checks that autoscalers act at the promised utilization targets. An autoscaler must add no pod while CPU and memory
//! usage are below the targets, and must add pods once either is above. Each usage level needs only one evaluation by
//! the autoscaler, because its status shows both the usage that it saw and its decision.

use crate::experiments::autoscaler::promised::check_of;
use gauntlet_checks::experiment::Answer;
use gauntlet_checks::thresholds::{Decisions, NoDecision, Step, THRESHOLDS};
use gauntlet_cluster::poll::{NotYet, TimedOut};
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::autoscaler::Autoscaler;
use gauntlet_findings::Error;
use k8s_openapi::api::autoscaling::v2::HorizontalPodAutoscalerStatus;
use std::fmt::{self, Display, Formatter};
use std::time::Duration;

/// Autoscalers evaluate metrics every 15 s; a busy machine takes longer.
const DECIDES_WITHIN: Duration = Duration::from_secs(60);

/// Pods without metrics dampen a scale-up, so a decision not to scale up counts only if it lasts for two more
/// evaluations.
const CONFIRMED_AFTER: Duration = Duration::from_secs(35);

/// The autoscalers that have promised targets, and get metrics.
pub async fn testable(ctx: &ScenarioContext, targets: Vec<Autoscaler>) -> Vec<Autoscaler> {
    let mut testable = Vec::new();
    for target in targets {
        let is_promised = !target.promised_steps(ctx).is_empty();
        if is_promised && target.unreachable.is_none() && target.is_measured(ctx).await.is_ok() {
            testable.push(target);
        }
    }
    testable
}

/// Raises the usage above each promised target in turn, and returns the autoscaler's decisions.
pub async fn observe(ctx: &ScenarioContext, target: &Autoscaler) -> Result<Answer, Error> {
    let mut answer = Answer::default();
    let steps = target.promised_steps(ctx);
    if steps.is_empty() {
        return Ok(answer);
    }
    let mut decisions = Vec::new();
    for step in steps {
        if step.adds {
            ctx.note(format!("pods of {} report {step}", target.scaled.name));
            target.scaled.replace_load(ctx.cluster(), step.cpu, step.memory).await?;
        }
        decisions.push((step, await_decision(ctx, target, step).await.map_err(Undecided::at_timeout)));
    }
    answer.input(Decisions { check: check_of(ctx, target, THRESHOLDS), decisions });
    Ok(answer)
}

/// Waits for the autoscaler's decision at this usage: whether it adds pods.
async fn await_decision(ctx: &ScenarioContext, target: &Autoscaler, step: Step) -> Result<bool, TimedOut<Undecided>> {
    let what = format!("{} to decide at {step}", target.name);
    let adds = ctx.poll_until(&what, DECIDES_WITHIN, || read_decision(ctx, target, step)).await?;
    if adds || !step.adds {
        return Ok(adds);
    }
    let has_added = async || match read_decision(ctx, target, step).await {
        Ok(true) => Ok(()),
        Ok(false) => Err(Undecided::NoneAdded),
        Err(why) => Err(why),
    };
    match ctx.poll_until(&what, CONFIRMED_AFTER, has_added).await {
        Ok(()) => Ok(true),
        Err(late) if late.last_seen == Undecided::NoneAdded => Ok(false),
        Err(late) => Err(late),
    }
}

async fn read_decision(ctx: &ScenarioContext, target: &Autoscaler, step: Step) -> Result<bool, Undecided> {
    let status = target.status(ctx).await.map_err(|NotYet(why)| Undecided::Unclear(why))?;
    let pods = target.workload().counts(&ctx.view().snapshot());
    decision(&status, step, target.scaled.replicas, pods)
}

/// Why an autoscaler's status is no final decision.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Undecided {
    /// The autoscaler has not added a pod so far.
    NoneAdded,
    /// `spec.behavior.scaleUp` delays the pods that the autoscaler wants.
    Delayed,
    /// The last observed state.
    Unclear(String),
}

impl Undecided {
    fn at_timeout(late: TimedOut<Self>) -> NoDecision {
        NoDecision { is_delayed: late.last_seen == Self::Delayed, finding: late.finding(None) }
    }
}

/// Whether the autoscaler has added pods at this step's usage. `before` is the workload's earlier number of pods, and
/// `pods` has its current numbers of ready and desired pods.
fn decision(
    status: &HorizontalPodAutoscalerStatus,
    step: Step,
    before: i32,
    pods: Option<(i32, i32)>,
) -> Result<bool, Undecided> {
    for (resource, simulated) in [("cpu", step.cpu), ("memory", step.memory)] {
        let metrics = status.current_metrics.iter().flatten().filter_map(|metric| metric.resource.as_ref());
        let observed =
            metrics.filter(|metric| metric.name == resource).find_map(|metric| metric.current.average_utilization);
        match observed {
            Some(observed) if i64::from(observed).abs_diff(i64::from(simulated)) <= 1 => {}
            Some(observed) => return Err(Undecided::Unclear(format!("it sees {observed} % of {resource}"))),
            None if simulated == 0 => {}
            None => return Err(Undecided::Unclear(format!("it has no utilization of {resource}"))),
        }
    }
    let has_reason =
        |reason: &str| status.conditions.iter().flatten().any(|condition| condition.reason.as_deref() == Some(reason));
    let desired = status.desired_replicas;
    let current = status.current_replicas.unwrap_or_default();
    match pods {
        _ if !has_reason("ValidMetricFound") => {
            Err(Undecided::Unclear("it cannot compute the replica count".to_owned()))
        }
        Some((_, wanted)) if desired > before.max(current) && wanted >= desired => Ok(true),
        _ if has_reason("ScaleUpStabilized") || has_reason("ScaleUpLimit") => Err(Undecided::Delayed),
        Some((ready, wanted)) if desired <= before && ready == wanted => Ok(false),
        _ => Err(Undecided::Unclear("its pods are changing".to_owned())),
    }
}

impl Display for Undecided {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::NoneAdded => "it has added no pod",
            Self::Delayed => "`spec.behavior.scaleUp` delays further pods",
            Self::Unclear(state) => state.as_str(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_checks::thresholds::steps;
    use serde_json::{from_value, json};

    const HIGH: Step = Step { cpu: 63, memory: 94, adds: true };

    #[test]
    fn each_promised_target_is_exceeded_alone() {
        for (cpu, memory, expected) in [
            (Some(70), Some(80), vec![(63, 72, false), (82, 72, true), (63, 94, true)]),
            (Some(50), None, vec![(45, 0, false), (59, 0, true)]),
            (None, None, vec![]),
        ] {
            let found: Vec<_> = steps(cpu, memory).iter().map(|step| (step.cpu, step.memory, step.adds)).collect();
            assert_eq!(found, expected);
        }
    }

    #[test]
    fn a_decision_counts_only_at_the_simulated_usage() {
        let valid = "ValidMetricFound";
        // Columns: the memory usage that the autoscaler sees, its conditions, its current and desired replicas, the
        // workload's ready and desired pods, and the expected decision.
        for (memory, reasons, (current, desired), pods, expected) in [
            (Some(93), vec![valid], (3, 4), (3, 4), Some(true)),
            (Some(94), vec![valid], (3, 3), (3, 3), Some(false)),
            (Some(72), vec![valid], (3, 4), (3, 4), None),
            (None, vec![valid], (3, 3), (3, 3), None),
            (Some(94), vec!["FailedGetResourceMetric"], (3, 3), (3, 3), None),
            (Some(94), vec![valid, "ScaleUpStabilized"], (3, 3), (3, 3), None),
            // Three undecided cases: the pod is not added yet, the pod was added earlier, and one pod is not ready.
            (Some(94), vec![valid], (3, 4), (3, 3), None),
            (Some(94), vec![valid], (4, 4), (4, 4), None),
            (Some(94), vec![valid], (3, 3), (2, 3), None),
        ] {
            let metrics = [("cpu", Some(63)), ("memory", memory)].map(|(name, percent)| {
                json!({"type": "Resource", "resource": {"name": name, "current": {"averageUtilization": percent}}})
            });
            let conditions = reasons.iter().map(|reason| json!({"type": "Any", "status": "True", "reason": reason}));
            let conditions: Vec<_> = conditions.collect();
            let status = json!({"currentReplicas": current, "desiredReplicas": desired,
                "currentMetrics": metrics, "conditions": conditions});
            let found = decision(&from_value(status.clone()).unwrap(), HIGH, 3, Some(pods));
            assert_eq!(found.ok(), expected, "{status} {pods:?}");
        }
    }
}
