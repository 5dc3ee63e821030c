//! Decides from the counters of a group of operations whether the group is served again. Does no I/O.
//!
//! Operations are divided into consecutive samples. The group has recovered once a sample has enough successes and few
//! enough failures. If a few percent of the operations keep failing, a short sample will eventually have no failure by
//! luck. So if no operation may fail, a failure ends the sample, and may make the next one longer.

use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The minimum number of successes in a sample.
pub const SAMPLE: u64 = 20;

/// The minimum number of successes in a sample if no failure is allowed, and some operations have already failed. If
/// 10% of the operations still fail, only one such sample in 200 has no failure.
const SAMPLE_AFTER_FAILURES: u64 = 50;

/// If no failure is allowed, a sample needs this many times as many successes as the longest earlier sample that had a
/// failure.
const GROWTH: u64 = 4;

/// A sample that has lasted this long needs only [`SAMPLE`] successes.
const LONGEST_SAMPLE: Duration = Duration::from_secs(20);

/// The counts of a group's completed operations.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tally {
    pub ok: u64,
    pub failed: u64,
}

/// The current sample of one group.
pub struct Sampler {
    may_fail_percent: u64,
    before: Tally,
    began: Duration,
    needed: u64,
    has_recovered: bool,
}

impl Sampler {
    pub fn new(before: Tally, may_fail_percent: u64) -> Self {
        let needed = if may_fail_percent == 0 && before.failed > 0 { SAMPLE_AFTER_FAILURES } else { SAMPLE };
        Self { may_fail_percent, before, began: Duration::ZERO, needed, has_recovered: false }
    }

    /// Whether the group has recovered, given its counters `now`. `at` is the time since the first reading.
    pub fn has_recovered(&mut self, now: Tally, at: Duration) -> bool {
        let ok = now.ok.saturating_sub(self.before.ok);
        let failed = now.failed.saturating_sub(self.before.failed);
        let is_complete = ok >= self.needed || (ok >= SAMPLE && at >= self.began + LONGEST_SAMPLE);
        let is_strict = self.may_fail_percent == 0;
        if failed * 100 <= (ok + failed) * self.may_fail_percent {
            self.has_recovered |= is_complete;
        } else if is_complete || is_strict {
            self.before = now;
            self.began = at;
            self.needed = if is_strict { self.needed.max(SAMPLE_AFTER_FAILURES).max(ok * GROWTH) } else { SAMPLE };
        }
        self.has_recovered
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_group_recovers_with_a_sample_of_new_successes_and_few_failures() {
        // The totals are five seconds apart.
        for (why, may_fail_percent, totals, expected) in [
            ("earlier successes do not count", 100, &[(500, 0), (519, 0)][..], false),
            ("earlier failures do not count", 15, &[(0, 500), (10, 500), (20, 501)], true),
            ("only the old connection works", 15, &[(0, 0), (20, 20), (40, 40)], false),
            ("a good sample follows a bad one", 15, &[(0, 0), (20, 200), (40, 200)], true),
            ("a store refuses most operations", 50, &[(0, 0), (20, 200)], false),
            ("nothing has failed", 0, &[(0, 0), (20, 0)], true),
            ("a short sample may be luck", 0, &[(0, 9), (30, 9)], false),
            ("so may one after a nearly clean one", 0, &[(0, 9), (30, 10), (90, 10)], false),
            ("a last failure", 0, &[(0, 9), (30, 10), (150, 10)], true),
            ("a slow client", 0, &[(0, 9), (5, 9), (10, 9), (15, 9), (20, 9)], true),
        ] {
            let tallies: Vec<Tally> = totals.iter().map(|&(ok, failed)| Tally { ok, failed }).collect();
            let mut sampler = Sampler::new(tallies[0], may_fail_percent);
            let mut moments = tallies.iter().zip((0..).map(|number| Duration::from_secs(5 * number)));
            assert_eq!(moments.any(|(tally, at)| sampler.has_recovered(*tally, at)), expected, "{why}");
        }
    }
}
