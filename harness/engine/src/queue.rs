//! Which scenario a worker runs next. Does no I/O.
//!
//! Smoke tests, and scenarios that failed in an earlier run, come first. A worker then continues with the scenarios
//! that come later in the plan, because the plan is ordered so that each scenario can reuse the cluster of the previous
//! ones. Finally, the worker runs the scenarios that it jumped over.

use std::time::Duration;

/// A scenario that has not begun.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Queued {
    /// The scenario's index in the plan.
    pub position: usize,
    pub repetition: u32,
    /// As in [`Planned`](crate::plan::Planned).
    pub trial: Option<u32>,
    /// Scenarios with a lower rank are more likely to fail.
    pub rank: usize,
    pub expected: Duration,
    /// Whether no other scenario can use the cluster after this one.
    pub is_last: bool,
}

/// Removes and returns the next scenario for a worker. `position` is the plan index of the last scenario that disturbed
/// the worker's cluster. With several `workers`, the longest scenario goes first if it takes at least `1 / workers` of
/// the total queued time, because the other workers would otherwise end up waiting for it.
pub(crate) fn take(queue: &mut Vec<Queued>, position: Option<usize>, workers: u32) -> Option<Queued> {
    let all: Duration = queue.iter().map(|queued| queued.expected).sum();
    let longest = (0..queue.len()).rev().max_by_key(|at| queue[*at].expected);
    let critical = longest.filter(|at| workers > 1 && queue[*at].expected * workers >= all);
    let order = |queued: Queued| {
        (queued.repetition, queued.rank, queued.is_last, Some(queued.position) < position, queued.position)
    };
    let next = critical.or_else(|| (0..queue.len()).min_by_key(|at| order(queue[*at])))?;
    Some(queue.remove(next))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The order in which one worker takes these scenarios. Each scenario is given as its rank and its duration in
    /// seconds.
    fn order(scenarios: &[(usize, u64)], workers: u32) -> Vec<usize> {
        let queued = |(position, (rank, seconds)): (usize, &(usize, u64))| Queued {
            position,
            repetition: 1,
            trial: None,
            rank: *rank,
            expected: Duration::from_secs(*seconds),
            is_last: false,
        };
        let mut queue: Vec<Queued> = scenarios.iter().enumerate().map(queued).collect();
        let mut taken: Vec<usize> = vec![];
        while let Some(next) = take(&mut queue, taken.last().copied(), workers) {
            taken.push(next.position);
        }
        taken
    }

    #[test]
    fn likely_failures_come_first_and_then_what_fits_the_same_cluster() {
        assert_eq!(order(&[(1, 9), (1, 9), (0, 9), (1, 9), (1, 90)], 1), [2, 3, 4, 0, 1]);
    }

    #[test]
    fn the_deployment_is_uninstalled_after_the_scenarios_that_were_passed_over() {
        let earlier =
            Queued { position: 0, repetition: 1, trial: None, rank: 0, expected: Duration::ZERO, is_last: false };
        let mut queue = vec![earlier, Queued { position: 2, is_last: true, ..earlier }];
        assert_eq!(take(&mut queue, Some(1), 1), Some(earlier));
    }

    #[test]
    fn a_scenario_that_would_end_last_begins_early() {
        assert_eq!(order(&[(0, 9), (1, 9), (1, 9), (1, 30)], 2)[0], 3);
        assert_eq!(order(&[(0, 9), (1, 9), (1, 9), (1, 20)], 2)[0], 0);
    }
}
