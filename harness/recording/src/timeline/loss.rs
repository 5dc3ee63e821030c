//! Summarizes the lost writes of a history: when they were acknowledged, and how many writes around them survived.

use gauntlet_histories::checkers::TimeWindow;
use gauntlet_histories::history::{Attempt, History, Observation, Operation};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The longest plausible time between the first and the last lost write: one day. No scenario lasts this long, so a
/// longer time means that the history has wrong timestamps.
const LONGEST_US: u64 = 86_400_000_000;

/// A fault can explain a loss whose last write was acknowledged up to this long before or after the fault.
const IN_FLIGHT_US: u64 = 2_000_000;

/// The acknowledged writes of one client that are lost. Times are those of acknowledgements,
/// in milliseconds since 1970.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Loss {
    pub from_ms: u64,
    pub to_ms: u64,
    /// The number of lost writes in each second, starting with the second that contains `from_ms`.
    pub per_second: Vec<u32>,
    /// Acknowledged writes before the first lost one.
    pub others_before: usize,
    /// Acknowledged writes between the first and the last that are not known to be lost.
    pub others_among: usize,
    /// The first acknowledged write after the last lost one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next_ms: Option<u64>,
}

impl Loss {
    /// Summarizes the lost writes of a history. `lost_us` are the times at which the lost writes were acknowledged.
    /// `None` if there are none, or they are more than a day apart.
    pub fn from_history(history: &History, lost_us: &[u64]) -> Option<Self> {
        let lost: BTreeSet<u64> = lost_us.iter().copied().collect();
        let first = *lost.first()?;
        let last = *lost.last()?;
        if last - first > LONGEST_US {
            return None;
        }
        let others = others_us(history, &lost);
        let second = |at_us: u64| usize::try_from(at_us / 1_000_000 - first / 1_000_000).unwrap_or(0);
        let mut per_second = vec![0; second(last) + 1];
        lost_us.iter().for_each(|at| per_second[second(*at)] += 1);
        Some(Self {
            from_ms: first / 1000,
            to_ms: last / 1000,
            per_second,
            others_before: others.iter().filter(|at| **at < first).count(),
            others_among: others.iter().filter(|at| (first..last).contains(*at)).count(),
            next_ms: others.iter().filter(|at| **at > last).min().map(|at| at / 1000),
        })
    }

    /// Whether the writes may have been lost during this window, which is typically the time of a fault. The loss is
    /// dated between the last lost write and the next write that survived. The time of the first lost write is ignored,
    /// since a fault may destroy data of any age.
    pub fn is_during(&self, time: TimeWindow) -> bool {
        let end = TimeWindow { from_us: self.to_ms * 1000, to_us: self.next_ms.unwrap_or(self.to_ms) * 1000 };
        end.overlaps(time.widened(IN_FLIGHT_US, IN_FLIGHT_US))
    }

    pub fn count(&self) -> u64 {
        self.per_second.iter().copied().map(u64::from).sum()
    }
}

/// Returns the acknowledgement times of the writes that are not in `lost`. A write to a record that several clients
/// share is included only if its value appears in the record's final state. Otherwise nothing shows that the write
/// survived, since a later write may have overwritten it.
fn others_us(history: &History, lost: &BTreeSet<u64>) -> Vec<u64> {
    let mut kept: BTreeSet<&String> = BTreeSet::new();
    for observation in &history.observations {
        if let Observation::Shared { values, .. } = observation {
            kept.extend(values);
        }
    }
    let is_counted = |attempt: &&Attempt| match &attempt.op {
        Operation::Shared { step, .. } => step.value().is_some_and(|value| kept.contains(value)),
        _ => true,
    };
    history.attempts.iter().filter(is_counted).filter_map(acknowledged_us).filter(|at| !lost.contains(at)).collect()
}

/// Returns the wall-clock time at which a write was acknowledged, or `None` if the attempt is not a successful write.
pub(super) fn acknowledged_us(attempt: &Attempt) -> Option<u64> {
    let is_write = attempt.op.is_write() || matches!(attempt.op, Operation::JobSubmit { .. });
    attempt.completed.filter(|_| is_write && attempt.is_ok()).map(|at| at.wall_us)
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_histories::checkers::testing::attempt;
    use gauntlet_histories::history::{Outcome, Step};

    #[test]
    fn a_shared_record_survives_a_loss_only_if_it_is_found_in_the_end() {
        let create = |(name, at_us): (&str, u64)| {
            let op = Operation::Shared { record: name.into(), step: Step::Create { value: name.into() } };
            attempt(op, at_us, Some(at_us), Outcome::Ok, None)
        };
        let history = History {
            attempts: [("kept", 1), ("deleted", 2), ("lost", 3)].map(create).into(),
            observations: vec![Observation::Shared { record: "kept".into(), values: vec!["kept".into()] }],
        };
        let lost_us = acknowledged_us(&history.attempts[2]).unwrap();
        assert_eq!(Loss::from_history(&history, &[lost_us]).unwrap().others_before, 1);
    }
}
