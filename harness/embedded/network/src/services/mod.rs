//! Implements Services. They are compiled to one nftables table, which is updated in one transaction whenever a Service
//! or an EndpointSlice changes.
//!
//! - [`frontends`], [`endpoints`]: the backends of each Service port (pure)
//! - [`nft`]: the nftables table for these ports and backends (pure)
//! - `health`: the ports at which nodes answer the health checks of load balancers
//! - [`late`]: updates that took too long
//!
//! These rules apply only to new connections: an established one keeps its endpoint, as with kube-proxy. A UDP flow
//! keeps its endpoint for as long as that is serving.

pub mod endpoints;
pub mod frontends;
pub(crate) mod health;
pub mod late;
pub mod nft;

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use embedded_apimachinery::Store;
use embedded_apimachinery::resource::{ENDPOINT_SLICES, NODES, SERVICES};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use crate::conntrack::UdpFlows;
use crate::delays::Delays;
use crate::netns::NetNs;
use crate::nft::LoadedTable;
use late::LateUpdates;

/// The operation that an error message names when the table cannot be loaded.
pub(crate) const WHAT: &str = "load the rules of Services with `nft`";

/// Changes within this time are batched.
const BATCH_WINDOW: Duration = Duration::from_millis(3);

/// After a failed load, the rules are retried after this time even if nothing changes.
const RETRY: Duration = Duration::from_secs(1);

/// Keeps the rules of `namespace` in sync with Services and EndpointSlices, until `shutdown`. Each update is delayed by
/// a random latency, and the rules change at most once in `min_sync_period`, like those of kube-proxy.
pub async fn run(store: Arc<Store>, namespace: NetNs, delays: Delays, late: LateUpdates, shutdown: CancellationToken) {
    let mut watcher = store.watch(&[SERVICES, ENDPOINT_SLICES]);
    let mut table = LoadedTable::new(WHAT);
    let mut flows = UdpFlows::default();
    let shortest = BATCH_WINDOW.max(delays.sync_latency / 4);
    // The time of the oldest change that the rules do not reflect yet.
    let mut pending_since = None;
    for update in 0_u64.. {
        watcher.drain();
        // Nodes are not watched: what matters of them does not change, and their heartbeats would hold up real updates.
        let [services, slices, nodes] = [SERVICES, ENDPOINT_SLICES, NODES].map(|resource| store.list(&resource, None));
        let frontends = frontends::compile(&services, &slices, &nodes);
        let mut retry = Duration::MAX;
        let next = Instant::now() + delays.min_sync_period;
        let loaded = async {
            table.load(&namespace, nft::table(&frontends)).await?;
            flows.keep_to(&namespace, frontends::udp_targets(&frontends, &nodes)).await
        };
        if let Err(error) = loaded.await {
            tracing::error!(%error, "services are not up to date");
            retry = RETRY;
        } else if let Some(since) = pending_since.take() {
            late.note(since..SystemTime::now(), delays);
        }
        let changed = async {
            watcher.next().await;
            pending_since.get_or_insert_with(SystemTime::now);
            let latency = delays.draw.skewed_short(&format!("Service rules {update}"), shortest, delays.sync_latency);
            tokio::time::sleep_until(next.max(Instant::now() + latency)).await;
        };
        tokio::select! {
            () = shutdown.cancelled() => return,
            () = changed => {}
            () = tokio::time::sleep(retry) => {}
        }
    }
}
