//! Orders operations in real time, and finds writes that a store has put in a different order.

use std::collections::HashMap;

use crate::history::{Attempt, History, Stamp};

/// One time line for all clients of a history, in microseconds since 1970. Each client's monotonic clock is anchored at
/// its first wall-clock reading, so that later jumps of the wall clock do not reorder operations.
pub(super) struct Clock<'a> {
    first: HashMap<&'a str, Stamp>,
}

impl<'a> Clock<'a> {
    pub fn new(history: &'a History) -> Self {
        let mut first = HashMap::new();
        for attempt in &history.attempts {
            let known = first.entry(attempt.client.as_str()).or_insert(attempt.invoked);
            *known = attempt.invoked.min(*known);
        }
        Self { first }
    }

    pub fn began(&self, attempt: &Attempt) -> u64 {
        self.at(attempt, attempt.invoked)
    }

    /// Returns the time at which the attempt completed, if it succeeded. An attempt with an unknown outcome has no such
    /// time, because it may take effect at any later time.
    pub fn succeeded(&self, attempt: &Attempt) -> Option<u64> {
        attempt.completed.filter(|_| attempt.is_ok()).map(|stamp| self.at(attempt, stamp))
    }

    /// Whether `earlier` had succeeded before `later` began.
    pub fn precedes(&self, earlier: &Attempt, later: &Attempt) -> bool {
        self.succeeded(earlier).is_some_and(|at_us| at_us < self.began(later))
    }

    fn at(&self, attempt: &Attempt, stamp: Stamp) -> u64 {
        let first = self.first.get(attempt.client.as_str()).unwrap_or(&stamp);
        first.wall_us.saturating_add(stamp.mono_us.saturating_sub(first.mono_us))
    }
}

/// A write, its position in the store (a sequence number or a revision), and the earliest and latest time at which it
/// can have taken effect.
pub(super) struct Placed<'a> {
    pub name: &'a str,
    pub position: u64,
    pub not_before_us: u64,
    pub not_after_us: Option<u64>,
}

/// Finds pairs of writes in which the write that took effect first has the higher position in the store. Overlapping
/// writes may be in either order. The writes are visited in the order of their positions. Each is compared with only
/// one of the writes visited before it: the one that started last.
pub(super) fn inversions(mut writes: Vec<Placed<'_>>) -> Vec<(&str, &str)> {
    writes.sort_by_key(|write| (write.position, write.not_before_us));
    let mut pairs = Vec::new();
    let mut latest_starting: Option<&Placed<'_>> = None;
    for write in &writes {
        if let Some(last) = latest_starting
            && write.not_after_us.is_some_and(|at_us| at_us < last.not_before_us)
        {
            pairs.push((write.name, last.name));
        }
        if latest_starting.is_none_or(|last| last.not_before_us < write.not_before_us) {
            latest_starting = Some(write);
        }
    }
    pairs
}
