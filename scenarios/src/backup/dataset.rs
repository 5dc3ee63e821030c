//! Known data in a store, whatever the store is.

use async_trait::async_trait;
use gauntlet_core::Error;
use gauntlet_core::dataset::Compared;
use gauntlet_core::dataset::postgres::RecoveryMoment;
use std::time::Duration;

/// A store that known data is put into, read from and deleted in.
#[async_trait]
pub trait TestDataset: Send + Sync {
    /// Everything that was read, as digests.
    type Dump: Clone + Send + Sync;

    /// Puts the data of a cycle into every part of the store. What it took, in words.
    async fn fill(&self, cycle: u32) -> Result<String, Error>;

    /// # Errors
    /// Not all of it could be read.
    async fn dump(&self) -> Result<Self::Dump, String>;

    /// How much that is, in words.
    fn summary(&self, dump: &Self::Dump) -> String;

    /// Whether nothing of it is there.
    fn is_empty(&self, dump: &Self::Dump) -> bool;

    /// Both, to be compared and kept.
    fn compared(&self, before: Self::Dump, now: Self::Dump) -> Compared;

    /// Deletes everything through the store itself.
    async fn wipe(&self) -> Result<(), Error>;

    /// Whether every part of the store takes new data, or what is seen instead.
    async fn takes_data(&self) -> Result<(), String>;

    /// Whether all that a restore has brought can be read, and nothing more comes in by itself: no member loads, replays a log, or
    /// catches up with others.
    ///
    /// # Errors
    /// What is still going on, or why that is not known.
    async fn is_at_rest(&self) -> Result<(), String>;

    /// The present moment, once what the store has logged up to there is archived, or was not `within` that time.
    async fn moment(&self, _within: Duration) -> Result<RecoveryMoment, Error> {
        Err(Error::harness("only of a PostgreSQL is it known how to recover to a moment"))
    }
}
