//! Redis and Valkey: as a cluster, with Sentinel, or as a single primary.
//!
//! - `driver`, `test_data`: the drivers and the test dataset of these three kinds
//! - `recognition`, `survey`: detecting a Redis from its manifests and from its running servers
//! - [`topology`]: one node's view of its cluster, and what several views agree on
//! - `live`, `sentinels`: querying the nodes and the Sentinels
//! - `status`: the status of a Redis with one primary; `cluster_status`: that of a cluster
//! - `settings`: the promised settings

mod cluster_status;
mod credentials;
mod driver;
mod live;
mod needs;
mod recognition;
mod restore;
mod sentinels;
mod settings;
mod status;
mod survey;
mod test_data;
pub mod topology;

pub(super) use needs::needs;
pub(super) use recognition::recognise;

use crate::driver::downcast;
use gauntlet_model::contract::store::Store;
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
    /// Whether Redis writes an append-only file and syncs it at least every second. Otherwise it is a cache, which may
    /// lose all data.
    append_only: bool,
}

/// A single Redis.
#[derive(Debug, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[schemars(rename = "Redis")]
pub struct Single {
    /// Whether Redis writes an append-only file and syncs it at least every second. Otherwise it is a cache, which may
    /// lose all data.
    append_only: bool,
    /// For an inferred store: whether the server has a PVC, and saves a snapshot on graceful shutdown.
    #[serde(skip)]
    saves: bool,
    /// For an inferred store: how many servers report that they are replicas.
    #[serde(skip)]
    replicas: u32,
    /// Whether several servers report that they are primaries. Clients then use the first.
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
    /// Whether Redis writes an append-only file and syncs it at least every second.
    append_only: bool,
    /// For an inferred store: the live value of `down-after-milliseconds`.
    #[serde(skip)]
    down_after: Option<Duration>,
}

/// Whether an inferred store has several primaries but no replicas.
pub(super) fn has_lone_primaries(store: &Store) -> bool {
    let is_lone = |cluster: &Cluster| cluster.primaries > 1 && cluster.replicas_per_primary == 0 && store.is_inferred();
    downcast(store).is_some_and(is_lone)
        || downcast(store).is_some_and(|single: &Single| single.is_sharded && single.replicas == 0)
}
