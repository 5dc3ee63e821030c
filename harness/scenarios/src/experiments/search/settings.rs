//! The options of a search.

use gauntlet_recording::shard::Shard;
use std::time::Duration;

/// What the user has asked for.
#[derive(Debug, Clone, Copy, Default)]
pub struct Settings {
    /// How long the search lasts. No new round begins after this time.
    pub length: Duration,
    /// How long smaller schedules are tried for each finding. With `None`, the first failure ends the search.
    pub shrink_for: Option<Duration>,
    pub shard: Option<Shard>,
}
