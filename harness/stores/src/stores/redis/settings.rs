//! The settings that the contract specifies for Redis.

use crate::driver::setting::{SYNC_INTERVAL, Setting};
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::store::Store;
use gauntlet_recording::check_kinds;

check_kinds! {
    APPEND_ONLY_FILE = "append-only-file", "{subject} has the promised `appendonly` setting",
        "{subject} is not deployed as promised: {finding}";
    NODE_TIMEOUT = "node-timeout", "{subject} has the promised node timeout",
        "{subject} is not deployed as promised: {finding}";
}

/// The default `cluster-node-timeout`, after which nodes consider a peer failed.
pub const NODE_TIMEOUT_MS: u64 = 15_000;

/// The required settings of the append-only file. With `appendOnly: false` nothing is required, so the server may still
/// write such a file.
pub fn append_only_settings(append_only: bool, store: &Store) -> Vec<Setting<'_>> {
    let file = Setting::new(APPEND_ONLY_FILE, "appendonly", "yes", "no", store.durability());
    let sync = Setting::new(SYNC_INTERVAL, "appendfsync", "everysec", "everysec", store.durability());
    if append_only {
        vec![file, Setting { stricter: Some("always"), enabled_by: Some("appendonly"), ..sync }]
    } else {
        vec![]
    }
}

pub fn node_timeout<'a>(ms: u64, deployment: OverlayContract<'a>, store: &'a Store) -> Setting<'a> {
    let promised = deployment.failover(&store.name.value).filter(|failover| !failover.is_inferred);
    let promise = promised.map(|failover| &failover.promise).or(store.promise.as_ref());
    Setting::new(NODE_TIMEOUT, "cluster-node-timeout", &ms.to_string(), &NODE_TIMEOUT_MS.to_string(), promise)
}
