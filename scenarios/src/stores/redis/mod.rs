//! Redis, as a cluster or a single server.
//!
//! - `driver`, `test_data`, [`tls`]: the two kinds
//! - [`topology`]: one node's view of its cluster, and what several views agree on
//! - `live`: querying the nodes
//! - `replication`: whether replicas are in sync with their primaries
//! - `settings`: the promised settings, and whether nodes run with them
//! - `placement`: whether they can fail over when a Kubernetes node is lost
//! - `failover`: the scenario `redis.failover`

mod driver;
mod failover;
mod live;
mod placement;
mod replication;
mod settings;
mod test_data;
pub mod tls;
pub mod topology;

use crate::backup::BackupScenario;
use gauntlet_engine::Scenario;
use serde::Deserialize;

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
}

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
