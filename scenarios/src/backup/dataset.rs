//! The test dataset, independent of the kind of store.

use async_trait::async_trait;
use gauntlet_core::Error;
use gauntlet_core::dataset::Compared;
use gauntlet_core::dataset::postgres::RecoveryMoment;
use std::time::Duration;

/// Writes, reads and deletes the test dataset in a store.
#[async_trait]
pub trait TestDataset: Send + Sync {
    /// Everything that was read, as digests.
    type Dump: Clone + Send + Sync;

    /// Writes the data of a cycle to every part of the store. Returns a summary.
    async fn fill(&self, cycle: u32) -> Result<String, Error>;

    /// # Errors
    /// Not all of it could be read.
    async fn dump(&self) -> Result<Self::Dump, String>;

    /// A human-readable summary of a dump's size.
    fn summary(&self, dump: &Self::Dump) -> String;

    /// Whether the dump has none of the dataset.
    fn is_empty(&self, dump: &Self::Dump) -> bool;

    /// Pairs two dumps, to be compared and saved.
    fn compared(&self, before: Self::Dump, now: Self::Dump) -> Compared;

    /// Deletes everything through the store itself.
    async fn wipe(&self) -> Result<(), Error>;

    /// Checks that every part of the store accepts writes.
    async fn takes_data(&self) -> Result<(), String>;

    /// Checks that the store has settled after a restore: no member is loading, replaying a log or catching up.
    ///
    /// # Errors
    /// What is still going on, or why that is not known.
    async fn is_at_rest(&self) -> Result<(), String>;

    /// The current time as a recovery target. Waits up to `within` for the store's log to be archived up to it.
    async fn moment(&self, _within: Duration) -> Result<RecoveryMoment, Error> {
        Err(Error::harness("point-in-time recovery is supported only for PostgreSQL"))
    }
}
