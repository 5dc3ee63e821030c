//! The check that autoscalers act at the promised targets. Each level of usage needs only one evaluation by the
//! autoscaler, because its status shows both the usage that it saw and its decision.

use super::answer::{Answer, Undecided};
use super::reader::Reader;
use super::recording::{AutoscalerStatus, Effect, Level, LoadedAutoscaler};
use super::scaling::loaded;
use crate::autoscalers::timed_out;
use crate::thresholds::{Decision, Decisions, NoDecision, Step, THRESHOLDS};
use gauntlet_findings::duration::micros;
use std::time::Duration;

/// Autoscalers evaluate metrics every 15 s; a busy machine takes longer.
const DECIDES_WITHIN: Duration = Duration::from_secs(60);

/// Pods without metrics dampen a scale-up, so a decision not to scale up counts only if it lasts for two more
/// evaluations.
const CONFIRMED_AFTER: Duration = Duration::from_secs(35);

const DELAYED: &str = "`spec.behavior.scaleUp` delays further pods";

/// What one status shows.
#[derive(Debug, PartialEq, Eq)]
enum Shown {
    /// Whether pods were added.
    Decision(bool),
    /// `spec.behavior.scaleUp` delays the pods that the autoscaler wants.
    Delay,
    Unclear(String),
}

pub fn thresholds(reader: &Reader<'_>, answer: &mut Answer) -> Result<(), Undecided> {
    for autoscaler in loaded(reader, Effect::LowLoad).filter(|autoscaler| !autoscaler.course.levels.is_empty()) {
        let decided = |level: &Level| Ok((level.step, autoscaler.decision(reader, level)?));
        let decisions = autoscaler.course.levels.iter().map(decided).collect::<Result<_, Undecided>>()?;
        answer.input(Decisions { check: autoscaler.check.named(THRESHOLDS), decisions });
    }
    Ok(())
}

impl LoadedAutoscaler {
    /// Whether the autoscaler has added pods at this level.
    ///
    /// # Errors
    /// The samples show no final decision, and end before its time limit.
    pub fn decision(&self, reader: &Reader<'_>, level: &Level) -> Result<Decision, Undecided> {
        let mut limit_us = level.began_us + micros(DECIDES_WITHIN);
        let mut is_confirming = false;
        for (at_us, status) in &level.samples {
            let workload = self.state(reader.recording.state_at(*at_us));
            let pods = workload
                .and_then(|workload| Some((workload.pods.iter().filter(|pod| pod.is_ready).count(), workload.wanted?)));
            let shown = match status {
                Ok(status) => shown(status, level.step, self.before, pods),
                Err(error) => Shown::Unclear(error.to_string()),
            };
            let late = |is_delayed: bool, seen: String| {
                let finding = timed_out(Duration::from_micros(at_us.saturating_sub(level.began_us)), seen);
                Ok(Err(NoDecision { is_delayed, finding }))
            };
            match shown {
                Shown::Decision(adds) if adds || !level.step.adds => return Ok(Ok(adds)),
                Shown::Decision(_) if !is_confirming => {
                    is_confirming = true;
                    limit_us = at_us + micros(CONFIRMED_AFTER);
                }
                _ if *at_us < limit_us => {}
                Shown::Decision(adds) => return Ok(Ok(adds)),
                Shown::Delay => return late(true, DELAYED.to_owned()),
                Shown::Unclear(seen) => return late(false, seen),
            }
        }
        Err(Undecided::Lacks(format!("a decision at {}", level.step)))
    }
}

/// `before` is the workload's earlier number of pods, and `pods` has its current numbers of ready and desired pods.
fn shown(status: &AutoscalerStatus, step: Step, before: u32, pods: Option<(usize, usize)>) -> Shown {
    for (resource, simulated) in [("cpu", step.cpu), ("memory", step.memory)] {
        match status.usage.get(resource) {
            Some(observed) if observed.abs_diff(simulated) <= 1 => {}
            Some(observed) => return Shown::Unclear(format!("it sees {observed} % of {resource}")),
            None if simulated == 0 => {}
            None => return Shown::Unclear(format!("it has no utilization of {resource}")),
        }
    }
    let has_reason = |wanted: &str| status.reasons.iter().any(|reason| reason == wanted);
    let desired = status.desired;
    match pods {
        _ if !has_reason("ValidMetricFound") => Shown::Unclear("it cannot compute the replica count".to_owned()),
        Some((_, wanted)) if desired > before.max(status.current) && wanted >= desired as usize => {
            Shown::Decision(true)
        }
        _ if has_reason("ScaleUpStabilized") || has_reason("ScaleUpLimit") => Shown::Delay,
        Some((ready, wanted)) if desired <= before && ready == wanted => Shown::Decision(false),
        _ => Shown::Unclear("its pods are changing".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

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
            let mut status = AutoscalerStatus { current, desired, ..AutoscalerStatus::default() };
            status.usage.insert("cpu".to_owned(), 63);
            status.usage.extend(memory.map(|percent| ("memory".to_owned(), percent)));
            status.reasons.extend(reasons.iter().map(|reason| (*reason).to_owned()));
            let found = shown(&status, Step { cpu: 63, memory: 94, adds: true }, 3, Some(pods));
            let decision = if let Shown::Decision(adds) = found { Some(adds) } else { None };
            assert_eq!(decision, expected, "{memory:?} {reasons:?} {current} {desired} {pods:?}");
        }
    }
}
