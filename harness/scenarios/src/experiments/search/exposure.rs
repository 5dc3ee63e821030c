//! Counts how often each workload was hit by each kind of fault, and by each pair of overlapping faults. These counts
//! are the workload's *exposure*. Only faults with a proven effect count. Does no I/O.

use super::space::{SearchSpace, may_share_step};
use super::trial_result::TrialResult;
use crate::experiments::schedule::Step;
use gauntlet_faults::Fault;
use gauntlet_recording::FaultRecord;
use gauntlet_recording::search::Exposure;
use std::collections::BTreeMap;
use std::ops::Range;

/// The exposure of each workload, by workload name.
pub type Exposures = BTreeMap<String, Exposure>;

/// A fault of a schedule that has had its effect.
pub struct Proven<'a> {
    fault: &'a Fault,
    workloads: Vec<&'a str>,
    /// The time from the fault's injection until it was healed and its pods had returned, in microseconds since 1970.
    time_us: Range<u64>,
}

/// All faults and pairs to which the workloads could be exposed, each with a count of 0.
pub fn possible(space: &SearchSpace) -> Exposures {
    let faults: Vec<Fault> = space.faults().into_values().flatten().collect();
    let kinds: BTreeMap<String, &Fault> = faults.iter().map(|fault| (fault.key(), fault)).collect();
    let mut all = Exposures::new();
    for fault in &faults {
        let others = kinds.iter().filter(|(_, other)| may_share_step(fault, other));
        let pairs: BTreeMap<String, usize> = others.map(|(key, _)| (key.clone(), 0)).collect();
        for workload in space.targets_of(fault) {
            let exposure = all.entry(workload.to_owned()).or_default();
            exposure.kinds.insert(fault.key(), 0);
            exposure.pairs.insert(fault.key(), pairs.clone());
        }
    }
    all
}

/// The proven faults of a trial, step by step. A fault record is attributed to the fault whose injection began most
/// recently before the record's start.
pub fn proven<'a>(trial_result: &'a TrialResult, space: &'a SearchSpace) -> Vec<Vec<Proven<'a>>> {
    let log = &trial_result.log;
    let begins_us = || log.injections_us.iter().flat_map(BTreeMap::values).copied();
    let of_fault = |step: &'a Step, index: usize, from_us: u64| {
        let next_us = begins_us().filter(|at| *at > from_us).min().unwrap_or(u64::MAX);
        let fault = &step.faults[index].fault;
        let records = trial_result.trial.observations.faults.iter().filter_map(|record| times_us(fault, record));
        let to_us =
            records.filter(|record| (from_us..next_us).contains(&record.start)).map(|record| record.end).max()?;
        Some(Proven { fault, workloads: targets_of(space, step, index), time_us: from_us..to_us })
    };
    let of_step = |(step, begins): (&'a Step, &BTreeMap<usize, u64>)| {
        begins.iter().filter_map(|(index, from_us)| of_fault(step, *index, *from_us)).collect()
    };
    log.steps.iter().zip(&log.injections_us).map(of_step).collect()
}

/// The time during which a fault had an effect. An instantaneous fault has nothing to heal, so its record is closed
/// only at the end of its step.
fn times_us(fault: &Fault, record: &FaultRecord) -> Option<Range<u64>> {
    let interval = record.interval.as_ref()?;
    let returns = interval.targets.iter().map(|target| target.window.to_us);
    let over_us = if fault.lasts() { interval.window.to_us } else { interval.effective_us };
    Some(interval.window.from_us..returns.fold(over_us, u64::max))
}

fn targets_of<'a>(space: &'a SearchSpace, step: &'a Step, index: usize) -> Vec<&'a str> {
    let timed = &step.faults[index];
    let earlier = timed.same_pods().find_map(|id| step.position(id));
    if let Some(earlier) = earlier { targets_of(space, step, earlier) } else { space.targets_of(&timed.fault) }
}

/// Counts the faults of one step.
pub fn add(all: &mut Exposures, step: &[Proven<'_>]) {
    for (index, current) in step.iter().enumerate() {
        let overlaps = |proven: &Proven<'_>| {
            proven.time_us.start < current.time_us.end && current.time_us.start < proven.time_us.end
        };
        let others = || step.iter().enumerate().filter(|(other, proven)| *other != index && overlaps(proven));
        for workload in &current.workloads {
            let exposure = all.entry((*workload).to_owned()).or_default();
            *exposure.kinds.entry(current.fault.key()).or_default() += 1;
            let pairs = exposure.pairs.entry(current.fault.key()).or_default();
            others().for_each(|(_, other)| *pairs.entry(other.fault.key()).or_default() += 1);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_faults::kinds::crash::Crash;
    use gauntlet_faults::kinds::kill::Kill;
    use gauntlet_faults::target::Target;
    use gauntlet_recording::Proof;
    use gauntlet_recording::verdict::FaultId;
    use serde_json::json;

    #[test]
    fn a_kill_is_over_when_its_pods_have_returned_and_not_with_its_step() {
        let target = json!({"namespace": "a", "workload": "web", "pods": [], "impact": "killed", "replicas": 1,
            "remaining": 0, "window": {"from_us": 1, "to_us": 5}});
        let interval =
            json!({"kind": "a", "window": {"from_us": 1, "to_us": 30}, "effective_us": 2, "targets": [target]});
        let record = FaultRecord {
            interval: serde_json::from_value(interval).unwrap(),
            ..FaultRecord::new(FaultId::new("a", 1), "a", Proof::unchecked().into())
        };
        let web = || Target::One("web".into()).into();
        assert_eq!(times_us(&Kill(web()).into(), &record), Some(1..5));
        assert_eq!(times_us(&Crash(web()).into(), &record), Some(1..30));
    }
}
