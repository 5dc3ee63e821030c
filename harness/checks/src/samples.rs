//! Analyses a client's requests while a dependency is slow: which requests never end, and how latency and errors
//! compare with the *control*, a baseline sample from before the fault.

use gauntlet_findings::words::milliseconds;
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_histories::history::{Attempt, History, OperationGroup};
use gauntlet_recording::quantile::quantile;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;

/// Test machines are noisy, so the median latency counts as normal up to `SLOWER_AT_MOST` times the control's median,
/// plus `NOISE_US`.
const SLOWER_AT_MOST: u64 = 3;
const NOISE_US: u64 = 100_000;

/// By how many percentage points the failure rate may exceed that of the control.
const MORE_FAILURES: usize = 5;

/// The lowest acceptable request rate, as a percentage of the control's rate. A client's rate drops when too many of
/// its requests are waiting for a response.
const RATE_PERCENT: usize = 70;

/// The requests of one group that began in a window.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sample {
    /// How long each request took, in microseconds and in ascending order. Unfinished requests count until `now_us`.
    pub times: Vec<u64>,
    pub failed: usize,
}

/// The samples of all groups of all clients.
pub fn samples<'a>(
    histories: impl Iterator<Item = &'a History>,
    window: TimeWindow,
    now_us: u64,
) -> BTreeMap<OperationGroup, Sample> {
    let mut samples: BTreeMap<OperationGroup, Sample> = BTreeMap::new();
    for attempt in histories.flat_map(|history| &history.attempts) {
        let Attempt { group: Some(group), invoked, completed, .. } = attempt else { continue };
        let sample = samples.entry(group.clone()).or_default();
        if window.contains(invoked.wall_us) {
            sample.times.push(completed.map_or(now_us, |at| at.wall_us).saturating_sub(invoked.wall_us));
            sample.failed += usize::from(completed.is_some() && !attempt.is_ok());
        }
    }
    samples.values_mut().for_each(|sample| sample.times.sort_unstable());
    samples
}

impl Sample {
    fn median_us(&self) -> u64 {
        quantile(&self.times, 50).unwrap_or_default()
    }

    /// Whether this sample is as good as the `control` sample, which covers a window of the same length.
    pub fn is_like(&self, control: &Self) -> bool {
        let percent = |sample: &Self| sample.failed * 100 / sample.times.len().max(1);
        self.times.len() * 100 >= control.times.len() * RATE_PERCENT
            && self.median_us() <= control.median_us() * SLOWER_AT_MOST + NOISE_US
            && percent(self) <= percent(control) + MORE_FAILURES
    }
}

impl fmt::Display for Sample {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} requests, {} failed, median {}", self.times.len(), self.failed, milliseconds(self.median_us()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_histories::checkers::testing;
    use gauntlet_histories::history::{Operation, Outcome};

    #[test]
    fn a_sample_is_like_the_control_unless_it_is_slower_fails_more_or_is_smaller() {
        let sample = |count, ms: u64, failed| Sample { times: vec![ms * 1000; count], failed };
        for (after, expected) in [
            (sample(50, 125, 2), true),
            (sample(50, 135, 0), false),
            (sample(50, 10, 3), false),
            (sample(30, 10, 0), false),
            (sample(0, 0, 0), false),
        ] {
            assert_eq!(after.is_like(&sample(50, 10, 0)), expected, "{after}");
        }
    }

    #[test]
    fn a_request_that_has_not_ended_counts_until_now_and_has_not_failed() {
        let group = OperationGroup::Service("web".into());
        let attempt = |(begin, end, outcome): (u64, Option<u64>, Outcome)| Attempt {
            group: Some(group.clone()),
            ..testing::attempt(Operation::Connect { target: "web".into() }, begin, end, outcome, None)
        };
        let attempts = [(1, Some(9), Outcome::Ok), (10, None, Outcome::Unknown), (11, Some(13), Outcome::Failed)];
        let history = History { attempts: attempts.map(attempt).into(), observations: vec![] };
        let found = samples([&history].into_iter(), TimeWindow { from_us: 10, to_us: 20 }, 50);
        assert_eq!(found[&group], Sample { times: vec![2, 40], failed: 1 });
    }
}
