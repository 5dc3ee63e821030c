//! Corrects an inferred Redis by what its servers report: manifests need not show how it persists data,
//! or how many primaries it has.

use super::{Cluster, Sentinel, Single};
use crate::driver::{self, bind};
use gauntlet_core::contract::store::Store;
use serde::Deserialize;
use std::time::Duration;

/// The output of the agent's command `probe`.
#[derive(Deserialize)]
struct Running {
    primaries: u32,
    members: u32,
    append_only: bool,
    saves: bool,
    /// `cluster-node-timeout` or `down-after-milliseconds`; `None` if `CONFIG` is disabled.
    timeout_ms: Option<u64>,
}

pub fn correct(store: &mut Store, probed: &str) -> Result<(), String> {
    let running: Running =
        serde_json::from_str(probed).map_err(|error| format!("cannot parse the agent's output: {error}"))?;
    let append_only = running.append_only && !store.is_cache();
    let saves = running.saves && !store.is_cache();
    let replicas = (running.members / running.primaries.max(1)).saturating_sub(1);
    store.kind = if driver::is::<Cluster>(store) {
        if running.timeout_ms.is_none() {
            store.cli.clear();
        }
        let primaries = running.primaries;
        let node_timeout_ms = running.timeout_ms.unwrap_or_default();
        bind(Cluster { primaries, replicas_per_primary: replicas, node_timeout_ms, append_only })
    } else if driver::is::<Sentinel>(store) {
        bind(Sentinel { replicas, append_only, down_after: running.timeout_ms.map(Duration::from_millis) })
    } else {
        bind(Single { append_only, saves })
    };
    Ok(())
}
