//! The ability of a replicated store to count the members that have its current data.

use super::members::Members;
use async_trait::async_trait;
use futures::future::BoxFuture;
use std::collections::BTreeMap;

/// The members in sync, the primary among them, for each shard or stream. The keys are words such as `stream ORDERS`.
pub type Copies = BTreeMap<String, usize>;

/// The key of a store that has no shards.
pub const ALL_DATA: &str = "the data";

/// The answer of the store's client to the command `peers`, which is sent only if this is awaited.
pub type PeerStatus<'a> = BoxFuture<'a, Result<String, String>>;

#[async_trait]
pub trait Redundancy: Sync {
    /// Asks the members.
    ///
    /// # Errors
    /// None of them answers.
    async fn copies(&self, members: Members<'_>, peers: PeerStatus<'_>) -> Result<Copies, String>;
}
