//! Measures availability as the longest *gap*, which is a time in which no operation succeeded. Gaps are measured
//! overall, and for each group of operations that fail together, such as those on one shard.
//!
//! A gap counts only while a client was trying: a client that made no attempt during the gap has observed nothing.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::TimeWindow;
use super::anomaly::{Counted, Shortfall};
use crate::history::{Attempt, History, OperationGroup, Outcome};

/// A time without success, in microseconds on the wall clock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Gap {
    pub from_us: u64,
    pub to_us: u64,
    /// The longest part of the gap in which no attempt was in flight.
    pub untried_us: u64,
}

impl Gap {
    pub fn length_us(&self) -> u64 {
        self.to_us.saturating_sub(self.from_us)
    }
}

/// The availability of one group of operations.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Availability {
    pub ok: u64,
    /// The number of failed operations, including refused ones.
    pub failed: u64,
    pub unknown: u64,
    /// The longest time without a success that begins in the checked span. A gap is measured up to the next success,
    /// even beyond the span, or to the end of the history if no success follows.
    pub longest_gap: Gap,
}

/// The availability overall and of each group.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    pub overall: Availability,
    pub groups: BTreeMap<OperationGroup, Availability>,
    /// Why the history has too little data for the gaps to be conclusive.
    pub insufficient: Vec<Shortfall>,
}

impl Report {
    /// The group with the longest gap, or the overall availability if there are no groups.
    pub fn worst(&self) -> (Option<&OperationGroup>, &Availability) {
        let worst = self.groups.iter().max_by_key(|(_, group)| group.longest_gap.length_us());
        match worst {
            Some((name, group)) if group.longest_gap.length_us() >= self.overall.longest_gap.length_us() => {
                (Some(name), group)
            }
            _ => (None, &self.overall),
        }
    }
}

/// Measures the availability of the attempts that `select` picks, from the gaps that begin between `from_us` and
/// `to_us` (wall clock). The history is insufficient unless each group, and all attempts together, have at least
/// `min_successes` successes in that span.
pub fn check(
    history: &History,
    from_us: u64,
    to_us: u64,
    min_successes: u64,
    select: impl Fn(&Attempt) -> bool,
) -> Report {
    let is_selected_and_recent = |attempt: &&Attempt| select(attempt) && under_way(attempt).1 >= from_us;
    let attempts: Vec<&Attempt> = history.attempts.iter().filter(is_selected_and_recent).collect();
    let mut by_group: BTreeMap<OperationGroup, Vec<&Attempt>> = BTreeMap::new();
    for attempt in &attempts {
        if let Some(group) = &attempt.group {
            by_group.entry(group.clone()).or_default().push(attempt);
        }
    }
    let mut report = Report { overall: measure(&attempts, from_us, to_us), ..Report::default() };
    report.groups = by_group.into_iter().map(|(name, attempts)| (name, measure(&attempts, from_us, to_us))).collect();
    let groups = report.groups.iter().map(|(name, group)| (Some(name), group));
    let all = std::iter::once((None, &report.overall)).chain(groups);
    report.insufficient = all.flat_map(|(name, group)| shortfalls(name, group, min_successes)).collect();
    report
}

/// Like [`check`], but measures each worker of the client separately, and reports the one with the longest gap.
/// Otherwise a worker that keeps its connections open could hide that new connections fail.
pub fn check_workers(history: &History, from_us: u64, to_us: u64, select: impl Fn(&Attempt) -> bool) -> Report {
    let selected = history.attempts.iter().filter(|attempt| select(attempt));
    let workers: BTreeSet<u32> = selected.map(|attempt| attempt.process).collect();
    let worker_report =
        |worker| check(history, from_us, to_us, 0, |attempt| attempt.process == worker && select(attempt));
    let worst = workers.into_iter().map(worker_report).max_by_key(|report| report.overall.longest_gap.length_us());
    worst.unwrap_or_else(|| check(history, from_us, to_us, 0, &select))
}

/// Finds the outages that begin in the window, among the attempts that `select` picks. An outage is a time without
/// success in which the client kept trying. Outages are found for each group, and with `by_worker` for each worker of a
/// group. If the client was idle during a gap, the parts before and after count as separate outages.
pub fn outages(
    history: &History,
    window: TimeWindow,
    by_worker: bool,
    select: impl Fn(&Attempt) -> bool,
) -> Vec<(Option<&OperationGroup>, Gap)> {
    let mut series: BTreeMap<(Option<&OperationGroup>, Option<u32>), Vec<&Attempt>> = BTreeMap::new();
    for attempt in history.attempts.iter().filter(|attempt| select(attempt)) {
        series.entry((attempt.group.as_ref(), by_worker.then_some(attempt.process))).or_default().push(attempt);
    }
    // If any attempt has a group, ignore the attempts that have none.
    if series.keys().any(|(group, _)| group.is_some()) {
        series.retain(|(group, _), _| group.is_some());
    }
    let mut outages = Vec::new();
    for ((group, _), attempts) in series {
        let busy = busy_times(&attempts);
        for gap in gaps(&attempts, window.from_us, window.to_us) {
            let part = |busy: &TimeWindow| Gap {
                from_us: gap.from_us.max(busy.from_us),
                to_us: gap.to_us.min(busy.to_us),
                untried_us: 0,
            };
            let parts = busy.iter().map(part).filter(|part| part.length_us() > 0 && part.from_us <= window.to_us);
            outages.extend(parts.map(|part| (group, part)));
        }
    }
    outages
}

/// The times in which attempts followed each other with pauses of at most [`IDLE_US`].
fn busy_times(attempts: &[&Attempt]) -> Vec<TimeWindow> {
    let mut under_way: Vec<(u64, u64)> = attempts.iter().map(|attempt| under_way(attempt)).collect();
    under_way.sort_unstable();
    let mut busy: Vec<TimeWindow> = Vec::new();
    for (from_us, to_us) in under_way {
        match busy.last_mut() {
            Some(last) if from_us.saturating_sub(last.to_us) <= IDLE_US => last.to_us = last.to_us.max(to_us),
            _ => busy.push(TimeWindow { from_us, to_us }),
        }
    }
    busy
}

/// When an attempt began and ended. One that never completed has no end.
fn under_way(attempt: &Attempt) -> (u64, u64) {
    (attempt.invoked.wall_us, attempt.completed.map_or(u64::MAX, |at| at.wall_us))
}

/// The number of failed requests out of a total.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Share {
    pub failed: u64,
    pub of: u64,
}

/// Finds the `span_us`-long part of the window in which the highest share of requests failed. A request belongs to the
/// part in which it began. A part with `n` failures is considered only if it has at least `min_requests(n)` requests.
/// If no such part is worse than the whole window, the result is the share of the whole window.
pub fn worst_share(
    history: &History,
    window: TimeWindow,
    span_us: u64,
    min_requests: impl Fn(u64) -> u64,
    select: impl Fn(&Attempt) -> bool,
) -> Share {
    let selected =
        history.attempts.iter().filter(|attempt| select(attempt) && window.contains(attempt.invoked.wall_us));
    let mut requests: Vec<(u64, u64)> =
        selected.map(|attempt| (attempt.invoked.wall_us, u64::from(!attempt.is_ok()))).collect();
    requests.sort_unstable();
    let mut worst = Share { failed: requests.iter().map(|(_, failed)| failed).sum(), of: requests.len() as u64 };
    // Slide a part of length `span_us` over the requests. The part reaches from index `first` to index `last`.
    let mut first = 0;
    let mut failed = 0;
    for (last, (at, is_failed)) in requests.iter().enumerate() {
        failed += is_failed;
        while at - requests[first].0 > span_us {
            failed -= requests[first].1;
            first += 1;
        }
        let share = Share { failed, of: (last - first + 1) as u64 };
        // Ignore a part that would begin before the window. Also wait until the part includes all requests that began
        // at the time `at`.
        let covers_full_span =
            at - window.from_us >= span_us && requests.get(last + 1).is_none_or(|(next, _)| next > at);
        if covers_full_span && share.of >= min_requests(failed) && share.failed * worst.of > worst.failed * share.of {
            worst = share;
        }
    }
    worst
}

fn shortfalls(name: Option<&OperationGroup>, group: &Availability, min_successes: u64) -> Vec<Shortfall> {
    let mut shortfalls = Vec::from_iter(Shortfall::too_few(Counted::Successes(name.cloned()), group.ok, min_successes));
    let untried_us = group.longest_gap.untried_us;
    if untried_us > IDLE_US {
        shortfalls.push(Shortfall::Idle { group: name.cloned(), ms: untried_us / 1000 });
    }
    shortfalls
}

/// A client that makes no attempt for longer than this, in microseconds, counts as idle. Shorter pauses are normal
/// between two attempts.
const IDLE_US: u64 = 2_000_000;

fn measure(attempts: &[&Attempt], from_us: u64, to_us: u64) -> Availability {
    let began_before_span_end = |attempt: &&&Attempt| attempt.invoked.wall_us <= to_us;
    let count_with_outcome =
        |outcome| attempts.iter().filter(began_before_span_end).filter(|a| a.outcome == outcome).count() as u64;
    let gaps = gaps(attempts, from_us, to_us);
    // Of several equally long gaps, take the first.
    let mut longest_gap = gaps.iter().rev().copied().max_by_key(Gap::length_us).unwrap_or_default();
    longest_gap.untried_us = longest_untried(attempts, &longest_gap);
    Availability {
        ok: gaps.len() as u64 - 1,
        failed: count_with_outcome(Outcome::Refused) + count_with_outcome(Outcome::Failed),
        unknown: count_with_outcome(Outcome::Unknown),
        longest_gap,
    }
}

/// The gaps before, between and after the successes in the span. There is one more gap than there are successes.
fn gaps(attempts: &[&Attempt], from_us: u64, to_us: u64) -> Vec<Gap> {
    let mut successes: Vec<u64> = attempts
        .iter()
        .filter(|attempt| attempt.is_ok())
        .filter_map(|attempt| attempt.completed)
        .map(|at| at.wall_us)
        .filter(|at| *at >= from_us)
        .collect();
    successes.sort_unstable();
    let successes_in_span = successes.partition_point(|at| *at <= to_us);
    // A gap that begins in the span lasts until the success that ends it, wherever that is.
    let end = successes.get(successes_in_span).copied().unwrap_or_else(|| last_activity(attempts).max(to_us));
    let begins = std::iter::once(from_us).chain(successes[..successes_in_span].iter().copied());
    let ends = successes[..successes_in_span].iter().copied().chain([end]);
    begins.zip(ends).map(|(from_us, to_us)| Gap { from_us, to_us, untried_us: 0 }).collect()
}

fn last_activity(attempts: &[&Attempt]) -> u64 {
    attempts.iter().map(|attempt| attempt.ended_us()).max().unwrap_or(0)
}

/// The longest time within `gap` in which no attempt was in flight, in microseconds.
fn longest_untried(attempts: &[&Attempt], gap: &Gap) -> u64 {
    let mut under_way: Vec<(u64, u64)> = attempts
        .iter()
        .map(|attempt| under_way(attempt))
        .filter(|(begin, end)| *begin < gap.to_us && *end > gap.from_us)
        .collect();
    under_way.sort_unstable();
    let mut longest = 0;
    let mut tried_until = gap.from_us;
    for (begin, end) in under_way.into_iter().chain([(gap.to_us, gap.to_us)]) {
        longest = longest.max(begin.saturating_sub(tried_until));
        tried_until = tried_until.max(end);
    }
    longest
}

#[cfg(test)]
#[path = "availability_tests.rs"]
mod tests;
