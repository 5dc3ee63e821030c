//! The kinds of stores, each with the settings that a contract gives under `kind`.

use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The kind of a store, with the settings that its clients and checks need.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
#[schemars(rename = "StoreKind")]
pub enum StoreSettings {
    /// A Redis Cluster.
    RedisCluster(Cluster),
    /// A single Redis. Replicas of it are a workload of their own.
    Redis(Single),
    /// A Redis primary and its replicas in one workload, with Sentinel. `endpoints` lead to the Sentinels.
    RedisSentinel(Sentinel),
    /// PostgreSQL: one server, or several of which one is the primary. `endpoints` must then lead to the current
    /// primary.
    Postgres(Postgres),
    /// NATS servers with JetStream.
    NatsJetstream(JetStream),
    /// NATS servers without JetStream. Only their answers show that, so a contract cannot name this kind.
    #[serde(skip)]
    CoreNats(CoreNats),
    /// etcd. Each endpoint is a member, which is queried for its leader.
    Etcd,
    /// MySQL or MariaDB. `endpoints` lead to the server that accepts writes.
    Mysql(Mysql),
}

/// A Redis Cluster.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[schemars(rename = "RedisCluster")]
pub struct Cluster {
    /// The number of primaries; at least 3.
    pub primaries: u32,
    /// The number of replicas of each primary.
    pub replicas_per_primary: u32,
    /// The configured `cluster-node-timeout`, in milliseconds. The failover budget is computed from the live value.
    pub node_timeout_ms: u64,
    /// Whether Redis writes an append-only file and syncs it at least every second. Otherwise it is a cache, which may
    /// lose all data.
    pub append_only: bool,
}

/// A single Redis.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[schemars(rename = "Redis")]
pub struct Single {
    /// Whether Redis writes an append-only file and syncs it at least every second. Otherwise it is a cache, which may
    /// lose all data.
    pub append_only: bool,
    /// For an inferred store: whether the server has a PVC, and saves a snapshot on graceful shutdown.
    #[serde(skip)]
    pub saves: bool,
    /// For an inferred store: how many servers report that they are replicas.
    #[serde(skip)]
    pub replicas: u32,
    /// Whether several servers report that they are primaries. Clients then use the first.
    #[serde(skip)]
    pub is_sharded: bool,
}

/// A Redis primary with replicas, one of which Sentinel promotes when it is lost.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[schemars(rename = "RedisSentinel")]
pub struct Sentinel {
    /// The number of replicas; at least 1.
    pub replicas: u32,
    /// Whether Redis writes an append-only file and syncs it at least every second.
    pub append_only: bool,
    /// For an inferred store: the live value of `down-after-milliseconds`.
    #[serde(skip)]
    pub down_after: Option<Duration>,
}

/// A PostgreSQL database.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Postgres {
    /// The database that clients write to.
    pub database: String,
    /// The user that clients log in as.
    pub user: String,
}

/// etcd, which has no settings.
pub struct Etcd;

/// A database of MySQL or MariaDB.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Mysql {
    /// The database that clients write to.
    pub database: String,
    /// The user that clients log in as. It must be allowed to create and drop tables there.
    pub user: String,
}

/// NATS servers with JetStream.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct JetStream {
    /// The number of servers.
    pub servers: u32,
    /// The number of replicas of every stream.
    pub stream_replicas: u32,
    /// The names of the system's streams.
    pub streams: Vec<String>,
    /// How often the servers sync to disk: a duration, or `always`. Without it, JetStream's default of two minutes
    /// is assumed.
    #[serde(default)]
    pub sync_interval: Option<String>,
    /// For an inferred store: the servers whose certificates do not cover their names, although the other servers' do.
    #[serde(skip)]
    pub misnamed: Vec<NameNotCovered>,
}

#[derive(Debug, Clone)]
pub struct CoreNats {
    pub servers: usize,
}

/// A server whose certificate does not cover the name that clients use.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NameNotCovered {
    /// The server's pod or address.
    pub server: String,
    pub name: String,
    /// The names that the certificate has instead.
    pub covers: Vec<String>,
}

impl NameNotCovered {
    /// `presented` holds the names in the certificate, as rustls formats them: for example, `DnsName("nats.shop.svc")`.
    pub fn new(server: &str, name: &str, presented: &[String]) -> Self {
        let plain = |presented: &String| {
            let inner = presented.split_once('(').and_then(|(_, rest)| rest.strip_suffix(')'));
            inner.unwrap_or(presented).trim_matches('"').to_owned()
        };
        Self { server: server.to_owned(), name: name.to_owned(), covers: presented.iter().map(plain).collect() }
    }
}
