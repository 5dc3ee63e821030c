//! Decides when the data read after a restore is final: the store has settled, and two reads agree.

use gauntlet_checks::input::Read;
use gauntlet_engine::ScenarioContext;
use gauntlet_recording::dataset::Snapshot;
use gauntlet_recording::dataset::comparison::DatasetComparison;
use gauntlet_stores::dataset::TestDataset;
use parking_lot::Mutex;
use std::time::{Duration, Instant};

/// How long a restored store may take to load its data and catch up, so that clients can read everything.
const SETTLES_WITHIN: Duration = Duration::from_secs(60);

/// The minimum interval between two reads that must agree.
const MIN_INTERVAL: Duration = Duration::from_secs(1);

/// Reads the test dataset repeatedly, until it equals `before`, stops changing, or the timeout expires. Returns the
/// last read, paired with `before`.
pub async fn settled(ctx: &ScenarioContext, dataset: &TestDataset<'_>, before: &Snapshot) -> Read {
    let started = Instant::now();
    let readings = Mutex::new(Readings::default());
    let poll = async || {
        let at = started.elapsed();
        let read = Read::new(before, dataset.dump().await.map_err(|why| why.to_string()));
        let comparison = read.compare().ok();
        if comparison.as_ref().is_some_and(DatasetComparison::is_same) {
            return Ok(read);
        }
        let is_at_rest = comparison.is_some() && dataset.is_at_rest().await.is_ok();
        let comparison = comparison.filter(|_| is_at_rest);
        let is_final = readings.lock().is_final(at, comparison);
        if is_final { Ok(read) } else { Err(read) }
    };
    let settled = ctx.poll_until("all data to be as it was", SETTLES_WITHIN, poll).await;
    settled.unwrap_or_else(|late| late.last_seen)
}

/// Successive reads of a settled store.
#[derive(Debug, Default)]
struct Readings {
    /// The result of the last comparison, and the time since which every read has had that result.
    same: Option<(Duration, DatasetComparison)>,
}

impl Readings {
    /// Whether the result is final: it has been the same for at least [`MIN_INTERVAL`]. `comparison` is `None` if the
    /// store was unreadable or had not settled, which resets the interval.
    fn is_final(&mut self, at: Duration, comparison: Option<DatasetComparison>) -> bool {
        if let Some((since, same)) = &self.same
            && let Some(comparison) = &comparison
            && same == comparison
        {
            return at.saturating_sub(*since) >= MIN_INTERVAL;
        }
        self.same = comparison.map(|comparison| (at, comparison));
        false
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_recording::dataset::comparison::DatasetItems;
    use std::collections::BTreeMap;

    fn missing(missing: usize) -> Option<DatasetComparison> {
        let items = DatasetItems::Keys;
        let places = BTreeMap::new();
        let examples = vec![];
        Some(DatasetComparison { items, total: 9, missing, changed: 0, added: 0, places, examples })
    }

    #[test]
    fn a_reading_is_final_once_another_a_second_later_agrees_and_the_store_was_at_rest() {
        for (readings, expected) in [
            (&[(0, missing(9))][..], false),
            (&[(0, missing(9)), (500, missing(9))], false),
            (&[(0, missing(9)), (500, missing(9)), (1000, missing(9))], true),
            // Data is still arriving.
            (&[(0, missing(9)), (500, missing(5)), (1000, missing(5))], false),
            // The store is loading, or cannot be read.
            (&[(0, missing(9)), (500, None), (1000, missing(9))], false),
            (&[(0, None), (5000, None)], false),
        ] {
            let mut seen = Readings::default();
            let is_final = readings
                .iter()
                .fold(false, |_, (ms, comparison)| seen.is_final(Duration::from_millis(*ms), comparison.clone()));
            assert_eq!(is_final, expected, "{readings:?}");
        }
    }
}
