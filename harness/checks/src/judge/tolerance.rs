//! Decides which acknowledged writes a store may lose, based on the store's settings and on the faults that hit it.

use super::{Hit, SETTLES_WITHIN_US};
use crate::input::Allowance;
use gauntlet_findings::duration::micros;
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_recording::interval::{FaultInterval, Impact};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::time::Duration;

/// Linux writes dirty pages to disk after this time (`vm.dirty_expire_centisecs`). A store whose sync interval is at
/// least this long may lose everything that a test has written.
pub const WRITTEN_BACK: Duration = Duration::from_secs(30);
/// Extra time on top of a store's sync interval: the interval starts only when the previous sync has finished, and a
/// busy disk takes longer. Redis falls a second behind before it blocks its clients.
const SYNC_LAG: Duration = Duration::from_secs(1);
/// Writes that were acknowledged within this time before a fault may not have reached an asynchronous replica.
const REPLICATION_LAG_US: u64 = 1_000_000;

/// The settings of a store that determine which writes it may lose in a fault.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Tolerance {
    pub persistence: Persistence,
    /// How the store replicates; `None` if no member has a copy of another's data.
    pub replicas: Option<Replicas>,
    /// The contract's limit on lost writes. The limit does not excuse a loss: a write may be lost only if the store's
    /// settings explain the loss too.
    pub share: Option<Share>,
}

/// When a server persists an acknowledged write to disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Persistence {
    /// The server is a cache, and persists nothing.
    Never,
    /// The server saves a snapshot when it is shut down gracefully.
    AtStop,
    /// The server writes to its files at once, and syncs them within this time. Zero means that it syncs before it
    /// acknowledges.
    SyncedWithin(Duration),
}

/// How the members of a replicated store take over from each other.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Replicas {
    pub failover: Failover,
    /// The failure detection timeout: no failover happens if a member is down for less than this.
    pub detects_after: Duration,
    /// How long a member may keep acknowledging writes that reach no other member. The time is zero if replication is
    /// synchronous, and `None` if the store's settings do not limit it.
    pub acknowledges_alone_for: Option<Duration>,
}

/// How many members a store can lose, and how soon it must then serve again.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Failover {
    /// The number of members that the store can lose and still serve.
    pub spare: usize,
    /// The time within which the store must serve again.
    pub within: Duration,
}

/// A limit of lost writes, and the promise that sets it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Share {
    pub allowance: Allowance,
    pub promise: String,
}

/// The time windows in which a store may have acknowledged writes that it is allowed to lose.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct LossWindows {
    /// Writes in these windows may not have reached any disk, even if a replica confirmed them.
    pub unsynced: Vec<TimeWindow>,
    /// Writes in these windows may be lost up to the limit of the [`Share`].
    pub tolerated: Vec<TimeWindow>,
}

/// Returns the time before a power loss in which acknowledged writes may be lost, for a store that syncs its files
/// within `synced_within`.
pub fn unsynced_time(synced_within: Duration) -> Duration {
    if synced_within.is_zero() { Duration::ZERO } else { synced_within + SYNC_LAG }
}

impl Tolerance {
    /// Whether these faults may destroy all data of the store that runs in `workload` and `members`.
    pub fn may_lose_all_in(&self, faults: &[FaultInterval], workload: &str, members: &BTreeSet<String>) -> bool {
        self.loss_windows(&super::hits(faults, workload, members)).is_none()
    }

    /// Returns the windows in which the store may have acknowledged writes that these hits destroy. Returns `None` if
    /// all data may be lost.
    pub(super) fn loss_windows(&self, hits: &[Hit<'_>]) -> Option<LossWindows> {
        let is_cache = self.persistence == Persistence::Never && self.replicas.is_none();
        let mut windows = LossWindows::default();
        match &self.share {
            None if is_cache || hits.iter().any(|hit| self.may_lose_all(hit)) => return None,
            Some(share) if share.allowance == Allowance::NONE => return Some(windows),
            _ => {}
        }
        for hit in hits {
            windows.tolerated.extend(self.replicas.iter().flat_map(|replicas| replicas.unreplicated(hit)));
            let Some(time) = self.unsynced(hit) else { continue };
            // For a store with replicas, the contract's limit applies to failovers, and not to unsynced writes.
            let is_limited = self.share.is_some() && self.replicas.is_none();
            let list = if is_limited { &mut windows.tolerated } else { &mut windows.unsynced };
            list.push(onset(hit).widened(micros(time), 0));
        }
        Some(windows)
    }

    fn may_lose_all(&self, hit: &Hit<'_>) -> bool {
        let has_failed_over = self.replicas.is_some_and(|replicas| has_lasted(hit, replicas.detects_after));
        match (self.persistence, hit.target.impact) {
            (Persistence::SyncedWithin(_), _) => self.unsynced(hit).is_some_and(|time| time >= WRITTEN_BACK),
            (_, Impact::Partitioned) | (Persistence::AtStop, Impact::Stopped) => false,
            // If a primary restarts empty before a failover has replaced it, its replicas copy the empty data set.
            (_, Impact::KeptDown | Impact::Paused | Impact::Unreachable) => {
                !has_failed_over || self.is_beyond_failover(hit)
            }
            _ => true,
        }
    }

    fn is_beyond_failover(&self, hit: &Hit<'_>) -> bool {
        self.replicas.is_none_or(|replicas| hit.lost > replicas.failover.spare)
    }

    /// Returns the time before the hit in which acknowledged writes may be lost because they were not yet synced to
    /// disk. Returns `None` if the hit is not a power loss, if the store syncs every write, or if a replica takes over.
    fn unsynced(&self, hit: &Hit<'_>) -> Option<Duration> {
        let Persistence::SyncedWithin(within) = self.persistence else { return None };
        let takes_over = |replicas: Replicas| replicas.is_synchronous() || has_lasted(hit, replicas.failover.within);
        let has_copy = !self.is_beyond_failover(hit) && self.replicas.is_some_and(takes_over);
        (hit.target.impact == Impact::PoweredOff && !within.is_zero() && !has_copy).then(|| unsynced_time(within))
    }
}

impl Replicas {
    fn is_synchronous(&self) -> bool {
        self.acknowledges_alone_for == Some(Duration::ZERO)
    }

    /// The windows in which a primary may have acknowledged writes that the new primary never received.
    fn unreplicated(&self, hit: &Hit<'_>) -> Vec<TimeWindow> {
        let whole = hit.target.window.widened(REPLICATION_LAG_US, SETTLES_WITHIN_US);
        match (hit.target.impact, self.acknowledges_alone_for) {
            _ if self.is_synchronous() => vec![],
            (Impact::Partitioned, Some(limit)) => vec![onset(hit).widened(REPLICATION_LAG_US, micros(limit))],
            // The old primary acknowledges nothing while it is down, but still acts as the primary for a while after it
            // returns.
            (impact, _) if impact.is_absence() => {
                vec![onset(hit).widened(REPLICATION_LAG_US, 0), TimeWindow { from_us: hit.fault.window.to_us, ..whole }]
            }
            _ => vec![whole],
        }
    }
}

/// The window from the injection of the fault until it had taken effect.
fn onset(hit: &Hit<'_>) -> TimeWindow {
    TimeWindow { to_us: hit.fault.effective_us, ..hit.fault.window }
}

fn has_lasted(hit: &Hit<'_>, time: Duration) -> bool {
    hit.fault.window.length_us() >= micros(time)
}
