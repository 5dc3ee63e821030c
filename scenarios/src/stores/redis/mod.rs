//! Redis and Valkey: as a cluster, with Sentinel, or as a single primary.
//!
//! - `driver`, `test_data`, [`tls`]: the three kinds
//! - `recognition`, `survey`: what manifests and servers show of an inferred one
//! - [`topology`]: one node's view of its cluster, and what several views agree on
//! - `live`, `sentinels`: querying the nodes and the Sentinels
//! - `replication`: whether replicas are in sync with their primaries
//! - `redundancy`: how many servers have the data of each shard
//! - `leadership`: which servers accept writes
//! - `settings`: the promised settings, and whether nodes run with them
//! - `placement`: whether they can fail over when a Kubernetes node is lost
//! - `failover`, `sentinel`, `quorum_loss`: the scenario `redis.failover`

mod driver;
mod failover;
mod leadership;
mod live;
mod login;
mod needs;
mod placement;
mod quorum;
mod quorum_loss;
mod recognition;
mod redundancy;
mod replication;
mod restore;
mod sentinel;
mod sentinels;
mod settings;
mod survey;
mod test_data;
pub mod tls;
pub mod topology;

pub(super) use needs::needs;
pub(super) use recognition::recognise;

use crate::backup::BackupScenario;
use gauntlet_engine::Scenario;
use serde::Deserialize;
use std::time::Duration;

/// A Redis Cluster.
#[derive(Debug, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[schemars(rename = "RedisCluster")]
pub struct Cluster {
    /// The number of primaries; at least 3.
    primaries: u32,
    /// The number of replicas of each primary.
    replicas_per_primary: u32,
    /// The configured `cluster-node-timeout`, in milliseconds. The failover budget is computed from the live value.
    node_timeout_ms: u64,
    /// Whether it writes an append-only file and syncs it at least every second. Otherwise it is a cache, which may
    /// lose all data.
    append_only: bool,
}

/// A single Redis.
#[derive(Debug, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[schemars(rename = "Redis")]
pub struct Single {
    /// Whether it writes an append-only file and syncs it at least every second. Otherwise it is a cache, which may
    /// lose all data.
    append_only: bool,
    /// Whether an inferred one has a volume claim, and saves a snapshot when it is stopped.
    #[serde(skip)]
    saves: bool,
    /// How many servers of an inferred one say that they are replicas.
    #[serde(skip)]
    replicas: u32,
    /// Whether several of them say that they are primaries. Clients then use the first.
    #[serde(skip)]
    is_sharded: bool,
}

/// A Redis primary with replicas, one of which Sentinel promotes when it is lost.
#[derive(Debug, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[schemars(rename = "RedisSentinel")]
pub struct Sentinel {
    /// The number of replicas; at least 1.
    replicas: u32,
    /// Whether it writes an append-only file and syncs it at least every second.
    append_only: bool,
    /// The live `down-after-milliseconds` of an inferred one.
    #[serde(skip)]
    down_after: Option<Duration>,
    /// The live `quorum` of an inferred one.
    #[serde(skip)]
    quorum: usize,
}

impl Sentinel {
    /// How many of so many Sentinels a failover needs.
    fn needed(&self, sentinels: usize) -> usize {
        sentinels::needed(self.quorum, sentinels)
    }
}

/// The replication of a Redis that is no cluster.
struct OnePrimary;

pub const SCENARIOS: &[&dyn Scenario] = &[
    &failover::RedisFailover,
    &BackupScenario {
        name: "backup.redis",
        summary: "every shard is backed up under load, lost, and restored: keys have type, value and expiry again",
        kind: "Redis Cluster",
        is_meant: crate::driver::is::<Cluster>,
        tries_outage: false,
        refuses: |_| vec![],
    },
];
