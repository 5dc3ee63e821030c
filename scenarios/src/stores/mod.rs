//! The kinds of stores, a folder for each: its [driver](crate::driver) and its scenarios.
//!
//! The experiments that several kinds share:
//! - `restart`: all pods are lost
//! - `failover`: the primary is lost
//! - `partition`: the primary is cut off or frozen
//! - `consensus`: members that vote are lost or cut off

mod confirmation;
mod consensus;
pub mod etcd;
mod failover;
pub mod mysql;
pub mod nats;
mod partition;
pub mod postgres;
#[cfg(test)]
mod recognition_tests;
pub mod redis;
mod restart;
mod section;

pub use confirmation::confirm;
pub use partition::StorePartition;
pub use section::SECTION;

use crate::driver::bind;
use gauntlet_core::contract::candidate::Candidate;
use gauntlet_core::contract::store::StoreKind;
use gauntlet_core::manifests::container::Container;
use gauntlet_engine::Scenario;
use serde::Deserialize;

/// The kind of a store, with what its clients and checks have to know of it.
#[derive(Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
#[schemars(rename = "StoreKind")]
enum Kind {
    /// A Redis Cluster.
    RedisCluster(redis::Cluster),
    /// A single Redis. Replicas of it are a workload of their own.
    Redis(redis::Single),
    /// A Redis primary and its replicas in one workload, with Sentinel. `endpoints` lead to the Sentinels.
    RedisSentinel(redis::Sentinel),
    /// PostgreSQL: one server, or several of which one is the primary. `endpoints` then lead to that one, whichever it
    /// is. Clients connect without TLS.
    Postgres(postgres::Postgres),
    /// NATS servers with JetStream.
    NatsJetstream(nats::JetStream),
    /// etcd. Each endpoint is a member, which is queried for its leader. Clients use neither TLS nor authentication.
    Etcd,
    /// MySQL or MariaDB. `endpoints` lead to the server that accepts writes. Clients connect without TLS.
    Mysql(mysql::Mysql),
}

impl From<Kind> for StoreKind {
    fn from(kind: Kind) -> Self {
        match kind {
            Kind::RedisCluster(driver) => bind(driver),
            Kind::Redis(driver) => bind(driver),
            Kind::RedisSentinel(driver) => bind(driver),
            Kind::Postgres(driver) => bind(driver),
            Kind::NatsJetstream(driver) => bind(driver),
            Kind::Etcd => bind(etcd::Etcd),
            Kind::Mysql(driver) => bind(driver),
        }
    }
}

/// The stores that a container may be the server of.
fn recognise(server: &Container<'_>) -> Vec<Candidate> {
    let kinds = [redis::recognise, nats::recognise, etcd::recognise, postgres::recognise, mysql::recognise];
    kinds.into_iter().filter_map(|recognise| recognise(server)).collect()
}

/// The scenarios of all kinds.
pub fn scenarios() -> Vec<&'static dyn Scenario> {
    [redis::SCENARIOS, nats::SCENARIOS, etcd::SCENARIOS, postgres::SCENARIOS, mysql::SCENARIOS].concat()
}
