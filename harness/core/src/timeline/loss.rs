//! When the lost writes of a history were acknowledged, and which others survive around them.

use gauntlet_histories::history::{Attempt, History, Operation};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// No scenario lasts so long: the history has wrong times.
const LONGEST_US: u64 = 86_400_000_000;

/// The acknowledged writes of one client that are lost. Times are those of acknowledgements,
/// in milliseconds since 1970.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Loss {
    pub from_ms: u64,
    pub to_ms: u64,
    /// Their number in each second, from the whole second that has `from_ms`.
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
    /// `lost_us` are the times at which the lost writes were acknowledged. `None` if there are none,
    /// or they are more than a day apart.
    pub fn from_history(history: &History, lost_us: &[u64]) -> Option<Self> {
        let lost: BTreeSet<u64> = lost_us.iter().copied().collect();
        let first = *lost.first()?;
        let last = *lost.last()?;
        if last - first > LONGEST_US {
            return None;
        }
        let others: Vec<u64> =
            history.attempts.iter().filter_map(acknowledged_us).filter(|at| !lost.contains(at)).collect();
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

    pub fn count(&self) -> u64 {
        self.per_second.iter().copied().map(u64::from).sum()
    }
}

/// When a write was acknowledged; `None` for other operations and outcomes.
pub(super) fn acknowledged_us(attempt: &Attempt) -> Option<u64> {
    let is_write = matches!(
        attempt.op,
        Operation::Write { .. }
            | Operation::Publish { .. }
            | Operation::WriteRecord { .. }
            | Operation::JobSubmit { .. }
    );
    attempt.completed.filter(|_| is_write && attempt.is_ok()).map(|at| at.wall_us)
}
