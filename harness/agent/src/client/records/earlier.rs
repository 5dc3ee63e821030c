//! Keeps a sample of the records from a client's earlier sessions. The sample is needed because a fault may damage old
//! records and spare new ones, for example if it makes the application reuse ids.
//!
//! A session checks only those sampled records that are still intact when the session begins.

use std::sync::Arc;

use futures::{StreamExt, stream};
use parking_lot::Mutex;

use super::record::{Record, any_of};
use super::{CONCURRENCY, RecordsClient};
use crate::client::api::ConnectionMode;

/// Each session adds its first records to the sample, up to this number. The same number of the oldest records in the
/// sample are never evicted.
const PER_SESSION: usize = 8;
const MAX_RECORDS: usize = 32;

/// The sample, with the oldest record first. Clones share it.
#[derive(Clone, Default)]
pub struct EarlierRecords(Arc<Mutex<Vec<Record>>>);

/// The sampled records that were intact when a session began. `seen_us` is the wall-clock time of that check.
#[derive(Clone, Default)]
pub(super) struct Inherited {
    pub records: Vec<Record>,
    pub seen_us: u64,
}

impl EarlierRecords {
    pub(super) fn add(&self, session_records: impl Iterator<Item = Record>) {
        let mut sample = self.0.lock();
        sample.extend(session_records.take(PER_SESSION));
        while sample.len() > MAX_RECORDS {
            let dropped = any_of(&sample[PER_SESSION..]).cloned();
            sample.retain(|record| Some(record) != dropped.as_ref());
        }
    }
}

impl RecordsClient {
    /// Reads the sampled records and returns the intact ones. Damaged records are dropped from the sample, since their
    /// damage belongs to an earlier session.
    pub(super) async fn intact_earlier_records(&self) -> Vec<Record> {
        let sample = self.earlier.0.lock().clone();
        let reads =
            sample.into_iter().map(|record| async move { (self.read(&record, ConnectionMode::New).await, record) });
        let mut reads = stream::iter(Vec::from_iter(reads)).buffered(CONCURRENCY);
        let mut intact = Vec::new();
        while let Some((read, record)) = reads.next().await {
            match read {
                Ok(Some(found)) if found == record.value => intact.push(record),
                Ok(_) => self.earlier.0.lock().retain(|earlier| *earlier != record),
                Err(failure) => tracing::warn!("an earlier record is left out: {}", failure.message()),
            }
        }
        intact
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_sample_does_not_grow_and_keeps_the_oldest_records() {
        let earlier = EarlierRecords::default();
        earlier.add(std::iter::repeat_with(Record::new));
        let oldest = earlier.0.lock().clone();
        (0..50).for_each(|_| earlier.add(std::iter::repeat_with(Record::new)));
        let sample = earlier.0.lock();
        assert_eq!((sample.len(), &sample[..PER_SESSION]), (MAX_RECORDS, oldest.as_slice()));
    }
}
