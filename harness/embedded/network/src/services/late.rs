//! Records updates of Service rules that took longer than the simulated delays allow. During such an update, clients
//! were routed to outdated endpoints, and the deployment under test is not to blame for that.
//!
//! The duration of an update is counted from when this process saw the change of a Service or an EndpointSlice. A delay
//! in the EndpointSlice controller is therefore not included.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use crate::delays::Delays;
use parking_lot::Mutex;

/// How long loading the rules may take, beyond the simulated delays.
const LOADED_WITHIN: Duration = Duration::from_secs(1);

/// The number of late updates that are kept. Older ones are forgotten.
const KEPT: usize = 100;

/// The most recent late updates. Each range begins when the rules should have been loaded, and ends when they were.
/// Clones share the same data.
#[derive(Clone, Debug, Default)]
pub struct LateUpdates(Arc<Mutex<VecDeque<Range<SystemTime>>>>);

impl LateUpdates {
    /// Records an update if it was late. `update` lasts from the change until the rules were loaded.
    pub(super) fn note(&self, update: Range<SystemTime>, delays: Delays) {
        let due = update.start + delays.min_sync_period + delays.sync_latency;
        let overdue = update.end.duration_since(due).unwrap_or_default();
        if overdue <= LOADED_WITHIN {
            return;
        }
        tracing::warn!(?overdue, "the rules of Services were updated late");
        let mut updates = self.0.lock();
        if updates.len() == KEPT {
            updates.pop_front();
        }
        updates.push_back(due..update.end);
    }

    /// Returns the late updates, oldest first. Their time ranges do not overlap.
    pub fn all(&self) -> Vec<Range<SystemTime>> {
        self.0.lock().iter().cloned().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn update(from_ms: u64, to_ms: u64) -> Range<SystemTime> {
        let at = |ms| SystemTime::UNIX_EPOCH + Duration::from_millis(ms);
        at(from_ms)..at(to_ms)
    }

    #[test]
    fn simulated_delays_do_not_make_an_update_late() {
        let min_sync_period = Duration::from_secs(1);
        let sync_latency = Duration::from_millis(130);
        let late = LateUpdates::default();
        let delays = Delays { min_sync_period, sync_latency, ..Delays::default() };
        for update in [update(0, 2_130), update(3_000, 5_131), update(9_000, 6_000)] {
            late.note(update, delays);
        }
        assert_eq!(late.all(), [update(4_130, 5_131)]);
    }

    #[test]
    fn the_oldest_updates_are_forgotten() {
        let late = LateUpdates::default();
        (0..=KEPT as u64).for_each(|n| late.note(update(n * 2_000, n * 2_000 + 1_500), Delays::default()));
        assert_eq!((late.all().len(), &late.all()[0]), (KEPT, &update(2_000, 3_500)));
    }
}
