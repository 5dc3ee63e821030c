//! Which acknowledged writes a store may lose, from its settings and the faults that hit it.

use super::{Hit, SETTLES_WITHIN_US};
use crate::checks::input::Allowance;
use crate::duration::micros;
use crate::interval::{FaultInterval, Impact};
use gauntlet_histories::checkers::TimeWindow;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::time::Duration;

/// Linux writes back older data by itself (`vm.dirty_expire_centisecs`). A store that syncs no sooner may lose all that
/// a test has written.
pub const WRITTEN_BACK: Duration = Duration::from_secs(30);
/// An interval between syncs starts when the last one has finished, and a busy disk takes longer.
/// Redis falls a second behind before it blocks its clients.
const SYNC_LAG: Duration = Duration::from_secs(1);
/// Writes of this time may not have reached an asynchronous replica.
const REPLICATION_LAG_US: u64 = 1_000_000;

/// The settings of a store that decide what a fault may cost.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Tolerance {
    pub persistence: Persistence,
    /// `None` if no member has a copy of another's data.
    pub replicas: Option<Replicas>,
    /// The contract's limit. It never allows a loss that the settings do not explain.
    pub share: Option<Share>,
}

/// When a server has an acknowledged write on disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Persistence {
    /// It is a cache.
    Never,
    /// It saves a snapshot when it is shut down gracefully.
    AtStop,
    /// It writes at once, and syncs within this time; zero means before it acknowledges.
    SyncedWithin(Duration),
}

/// How members stand in for each other.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Replicas {
    pub failover: Failover,
    /// A member that is away for less than this is not replaced.
    pub detects_after: Duration,
    /// How long a member acknowledges writes that reach no other: zero if replication is synchronous,
    /// `None` if the settings have no limit.
    pub acknowledges_alone_for: Option<Duration>,
}

/// When a store must answer although members are away.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Failover {
    /// It serves without any so many members.
    pub spare: usize,
    /// The time until it does.
    pub within: Duration,
}

/// A limit of lost writes, and the promise that sets it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Share {
    pub allowance: Allowance,
    pub promise: String,
}

/// When writes were acknowledged that may be lost.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct LossWindows {
    /// They may have reached no disk, whoever has confirmed them.
    pub unsynced: Vec<TimeWindow>,
    /// They may be lost up to the [`Share`].
    pub tolerated: Vec<TimeWindow>,
}

/// The time before a power loss whose writes a store may lose, if it syncs within this time.
pub fn unsynced_time(synced_within: Duration) -> Duration {
    if synced_within.is_zero() { Duration::ZERO } else { synced_within + SYNC_LAG }
}

impl Tolerance {
    /// Whether these faults may cost all its data to the store that has the keys of these workloads.
    pub fn may_lose_all_in(&self, faults: &[FaultInterval], workload: &str, members: &BTreeSet<String>) -> bool {
        self.loss_windows(&super::hits(faults, workload, members)).is_none()
    }

    /// `None` if everything may be lost.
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
            // With replicas, the share is that of a failover.
            let is_limited = self.share.is_some() && self.replicas.is_none();
            let list = if is_limited { &mut windows.tolerated } else { &mut windows.unsynced };
            list.push(onset(hit).widened(micros(time), 0));
        }
        Some(windows)
    }

    fn may_lose_all(&self, hit: &Hit<'_>) -> bool {
        let is_replaced = self.replicas.is_some_and(|replicas| has_lasted(hit, replicas.detects_after));
        match (self.persistence, hit.target.impact) {
            (Persistence::SyncedWithin(_), _) => self.unsynced(hit).is_some_and(|time| time >= WRITTEN_BACK),
            (_, Impact::Partitioned) | (Persistence::AtStop, Impact::Stopped) => false,
            // A primary that returns empty before it is replaced empties its replicas too.
            (_, Impact::KeptDown | Impact::Paused | Impact::Unreachable) => {
                !is_replaced || self.is_beyond_failover(hit)
            }
            _ => true,
        }
    }

    fn is_beyond_failover(&self, hit: &Hit<'_>) -> bool {
        self.replicas.is_none_or(|replicas| hit.lost > replicas.failover.spare)
    }

    /// The time before the hit whose writes may be on no disk and in no memory.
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

    /// When a primary may have acknowledged writes that its successor lacks.
    fn unreplicated(&self, hit: &Hit<'_>) -> Vec<TimeWindow> {
        let whole = hit.target.window.widened(REPLICATION_LAG_US, SETTLES_WITHIN_US);
        match (hit.target.impact, self.acknowledges_alone_for) {
            _ if self.is_synchronous() => vec![],
            (Impact::Partitioned, Some(limit)) => vec![onset(hit).widened(REPLICATION_LAG_US, micros(limit))],
            // It acknowledges nothing while it is away, and takes itself for the primary when it returns.
            (impact, _) if impact.is_absence() => {
                vec![onset(hit).widened(REPLICATION_LAG_US, 0), TimeWindow { from_us: hit.fault.window.to_us, ..whole }]
            }
            _ => vec![whole],
        }
    }
}

/// The time within which the fault took effect.
fn onset(hit: &Hit<'_>) -> TimeWindow {
    TimeWindow { to_us: hit.fault.effective_us, ..hit.fault.window }
}

fn has_lasted(hit: &Hit<'_>, time: Duration) -> bool {
    hit.fault.window.length_us() >= micros(time)
}
