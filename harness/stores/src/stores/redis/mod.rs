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

use gauntlet_model::contract::store::Store;
use gauntlet_model::contract::store_settings::{Cluster, Sentinel, Single, StoreSettings};

/// Whether an inferred store has several primaries but no replicas.
pub(super) fn has_lone_primaries(store: &Store) -> bool {
    match &store.kind.settings {
        Some(StoreSettings::RedisCluster(cluster)) => {
            cluster.primaries > 1 && cluster.replicas_per_primary == 0 && store.is_inferred()
        }
        Some(StoreSettings::Redis(single)) => single.is_sharded && single.replicas == 0,
        _ => false,
    }
}
