//! Whether an autoscaler adds pods above its promised targets, and none below.

use gauntlet_findings::Finding;
use gauntlet_recording::property::{Compared, PropertyDifference};
use gauntlet_recording::{Check, CheckResult, check_kinds};
use serde::{Deserialize, Serialize};
use std::fmt::{self, Display, Formatter};

check_kinds! {
    pub THRESHOLDS = "thresholds", "the autoscaler of {subject} adds pods above its promised targets, and none below",
        "the autoscaler of {subject} does not scale at the promised thresholds: {finding}";
}

/// A level of simulated usage, in percent of the requests, and whether the autoscaler must add pods at that level.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Step {
    pub cpu: u32,
    pub memory: u32,
    pub adds: bool,
}

impl Display for Step {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(f, "{} % CPU and {} % memory", self.cpu, self.memory)
    }
}

/// The usage levels to try: first both resources below their promised targets, then each in turn above its target. A
/// resource without a promise stays idle.
pub fn steps(cpu: Option<u32>, memory: Option<u32>) -> Vec<Step> {
    let below = |target: Option<u32>| target.map_or(0, |target| target * 9 / 10);
    // Exceed the target by more than the autoscaler's tolerance of 10 %, even after the autoscaler rounds the usage
    // down.
    let above = |target: u32| target * 115 / 100 + 2;
    let low = Step { cpu: below(cpu), memory: below(memory), adds: false };
    let by_cpu = cpu.map(|target| Step { cpu: above(target), adds: true, ..low });
    let by_memory = memory.map(|target| Step { memory: above(target), adds: true, ..low });
    [cpu.or(memory).map(|_| low), by_cpu, by_memory].into_iter().flatten().collect()
}

/// The autoscaler has not decided in time.
#[derive(Clone, Serialize, Deserialize)]
pub struct NoDecision {
    /// Whether `spec.behavior.scaleUp` was delaying the scale-up, so that the autoscaler only needed more time.
    pub is_delayed: bool,
    pub finding: Finding,
}

/// Whether pods were added.
pub type Decision = Result<bool, NoDecision>;

#[derive(Serialize, Deserialize)]
pub struct Decisions {
    pub check: Check,
    pub decisions: Vec<(Step, Decision)>,
}

impl Decisions {
    pub fn check(&self) -> CheckResult {
        let check = &self.check;
        let added = |adds: bool| if adds { "more" } else { "no more" };
        let mut properties = Vec::new();
        let mut differences = Vec::new();
        let mut undecided_steps = Vec::new();
        for (step, decision) in self.decisions.clone() {
            match decision {
                Ok(adds) if adds == step.adds => properties.push(format!("{} pods at {step}", added(adds))),
                Ok(adds) => {
                    differences.push(PropertyDifference::new(format!("pods at {step}"), added(step.adds), added(adds)));
                }
                Err(why) => undecided_steps.push(why),
            }
        }
        match undecided_steps.into_iter().min_by_key(|undecided| undecided.is_delayed) {
            _ if !differences.is_empty() => check.failed(Compared { properties, differences }),
            Some(NoDecision { is_delayed: false, finding: why }) => check.inconclusive(why),
            Some(NoDecision { is_delayed: true, finding: why }) => check.skipped(why),
            None => check.passed(Compared { properties, differences }),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_findings::Outcome;

    const LOW: Step = Step { cpu: 63, memory: 72, adds: false };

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
    fn thresholds_hold_only_if_every_step_was_decided_as_promised() {
        let open = |is_delayed: bool| NoDecision { is_delayed, finding: Finding::quote("late") };
        for (low, high, outcome) in [
            (Ok(false), Ok(true), Outcome::Passed),
            (Ok(true), Err(open(false)), Outcome::Failed),
            (Ok(false), Ok(false), Outcome::Failed),
            (Ok(false), Err(open(true)), Outcome::Skipped),
            (Err(open(true)), Err(open(false)), Outcome::Inconclusive),
        ] {
            let check = Check::new("autoscaler.load", THRESHOLDS, "p");
            assert_eq!(Decisions { check, decisions: vec![(LOW, low), (HIGH, high)] }.check().outcome, outcome);
        }
    }
}
