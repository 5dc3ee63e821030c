//! Per-second throughput, errors and latency from a history.

use crate::quantile::quantile;
use gauntlet_histories::history::{Attempt, History, OperationGroup, Outcome};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Per-second statistics of one client's operations, or of one group of them. All lists are of equal length; entry `n`
/// starts at `from_ms + n * step_ms`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Series {
    /// The store or pipeline that the client uses.
    pub client: String,
    /// The part of the scenario that the client worked in, such as `control` or `fault`.
    pub part: String,
    /// The failure domain, such as a shard; absent for the series of all the client's operations.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group: Option<OperationGroup>,
    pub from_ms: u64,
    pub step_ms: u64,
    /// Successes, by when they were acknowledged.
    pub ok: Vec<u32>,
    /// Refusals, by when they were answered.
    pub failed: Vec<u32>,
    /// Unknown outcomes, by when the client gave up; those of a client that died, by when they were begun.
    pub unknown: Vec<u32>,
    /// The median latency of successful operations in milliseconds; `None` for a step without any.
    pub p50_ms: Vec<Option<f64>>,
    pub p95_ms: Vec<Option<f64>>,
    pub p99_ms: Vec<Option<f64>>,
}

const STEP_MS: u64 = 1000;

/// The series for the whole client, followed by one for each group of operations if there are several.
pub fn series(history: &History, client: &str, part: &str) -> Vec<Series> {
    let ends = history.attempts.iter().map(end_ms);
    let Some(first) = ends.clone().min() else { return vec![] };
    let Some(last) = ends.max() else { return vec![] };
    let from_ms = first / STEP_MS * STEP_MS;
    let steps = usize::try_from((last - from_ms) / STEP_MS + 1).unwrap_or(0);
    let mut by_group: BTreeMap<Option<&OperationGroup>, Vec<&Attempt>> = BTreeMap::new();
    for attempt in &history.attempts {
        by_group.entry(attempt.group.as_ref()).or_default().push(attempt);
    }
    let all = history.attempts.iter().collect::<Vec<_>>();
    let mut groups = vec![(None, all)];
    if by_group.len() > 1 {
        groups.extend(by_group.into_iter().filter_map(|(name, attempts)| Some((Some(name?.clone()), attempts))));
    }
    let to_series = |(group, attempts): (Option<OperationGroup>, Vec<&Attempt>)| Series {
        group,
        ..fold(&attempts, client, part, from_ms, steps)
    };
    groups.into_iter().map(to_series).collect()
}

fn end_ms(attempt: &Attempt) -> u64 {
    attempt.ended_us() / 1000
}

fn fold(attempts: &[&Attempt], client: &str, part: &str, from_ms: u64, steps: usize) -> Series {
    let mut ok = vec![0_u32; steps];
    let mut failed = vec![0_u32; steps];
    let mut unknown = vec![0_u32; steps];
    let mut latencies: Vec<Vec<u64>> = vec![vec![]; steps];
    for attempt in attempts {
        let step = usize::try_from((end_ms(attempt) - from_ms) / STEP_MS).unwrap_or(0).min(steps - 1);
        match attempt.outcome {
            Outcome::Ok => ok[step] += 1,
            Outcome::Refused | Outcome::Failed => failed[step] += 1,
            Outcome::Unknown => unknown[step] += 1,
        }
        if attempt.outcome == Outcome::Ok
            && let Some(completed) = attempt.completed
        {
            latencies[step].push(completed.mono_us.saturating_sub(attempt.invoked.mono_us));
        }
    }
    latencies.iter_mut().for_each(|second| second.sort_unstable());
    let percentile = |percent| latencies.iter().map(|second| quantile_ms(second, percent)).collect();
    Series {
        client: client.to_owned(),
        part: part.to_owned(),
        group: None,
        from_ms,
        step_ms: STEP_MS,
        ok,
        failed,
        unknown,
        p50_ms: percentile(50),
        p95_ms: percentile(95),
        p99_ms: percentile(99),
    }
}

fn quantile_ms(sorted_us: &[u64], percent: usize) -> Option<f64> {
    Some(quantile(sorted_us, percent)? as f64 / 1000.0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_histories::checkers::testing;
    use gauntlet_histories::history::Operation;

    fn shard(name: &str) -> OperationGroup {
        OperationGroup::Shard(name.into())
    }

    fn attempt(id: u64, group: &str, begin_ms: u64, end_ms: Option<u64>, outcome: Outcome) -> Attempt {
        let op = Operation::JobSubmit { name: id.to_string() };
        let attempt = testing::attempt(op, begin_ms * 1000, end_ms.map(|ms| ms * 1000), outcome, None);
        Attempt { id, group: Some(shard(group)), ..attempt }
    }

    #[test]
    fn operations_count_in_the_second_in_which_they_ended() {
        let attempts = vec![
            attempt(1, "a", 10_100, Some(10_110), Outcome::Ok),
            attempt(2, "b", 10_200, Some(10_230), Outcome::Ok),
            attempt(3, "a", 10_900, Some(12_100), Outcome::Failed),
            attempt(4, "b", 12_500, None, Outcome::Unknown),
        ];
        let series = series(&History { attempts, observations: vec![] }, "redis", "fault");
        let groups: Vec<Option<OperationGroup>> = series.iter().map(|s| s.group.clone()).collect();
        assert_eq!(groups, [None, Some(shard("a")), Some(shard("b"))]);
        let all = &series[0];
        assert_eq!((all.from_ms, all.step_ms), (10_000, 1000));
        assert_eq!((&all.ok[..], &all.failed[..], &all.unknown[..]), (&[2, 0, 0][..], &[0, 0, 1][..], &[0, 0, 1][..]));
        assert_eq!(all.p50_ms, [Some(10.0), None, None]);
        assert_eq!(all.p99_ms, [Some(30.0), None, None]);
        assert_eq!(series[1].ok, [1, 0, 0], "a group has the axis of the whole");
    }

    #[test]
    fn empty_history_has_no_series() {
        assert!(series(&History::default(), "redis", "fault").is_empty());
    }

    #[test]
    fn percentiles_are_of_values_that_were_seen() {
        let sorted: Vec<u64> = (1..=100).map(|n| n * 1000).collect();
        for (percent, expected) in [(50, 50.0), (95, 95.0), (99, 99.0)] {
            assert_eq!(quantile_ms(&sorted, percent), Some(expected));
        }
        assert_eq!(quantile_ms(&[7000], 50), Some(7.0));
        assert_eq!(quantile_ms(&[], 50), None);
    }
}
