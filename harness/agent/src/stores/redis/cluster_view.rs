//! `agent store redis cluster-view`: the state of each node of a Redis Cluster, and how many slots accept a write.
//! Prints one JSON document to stdout. An unresponsive node is reported in the document and does not fail the command.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures::future::join_all;
use gauntlet_histories::history::slot_of;
use redis::Value;
use serde::Serialize;

use super::router::{Range, Router};

/// The prefix of the keys that test whether a slot range accepts writes. They expire after a minute.
const PREFIX: &str = "gauntlet-view";

const QUERY_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Debug, Serialize)]
pub struct View {
    /// Every configured node, in order.
    pub nodes: Vec<NodeView>,
    /// Number of slots in the ranges that accepted a write.
    pub writable_slots: u32,
}

#[derive(Debug, Serialize)]
pub struct NodeView {
    pub address: String,
    /// Why the node could not be queried.
    pub error: Option<String>,
    /// The status of a replica's link to its primary, `up` or `down`. `None` for a primary.
    pub master_link_status: Option<String>,
}

/// Queries the nodes that the environment names.
///
/// # Errors
/// The environment names no cluster.
pub async fn view() -> Result<View> {
    let router = Router::from_env(QUERY_TIMEOUT)?;
    ensure!(router.settings.is_cluster(), "REDIS_CLUSTER_ADDRESSES is not set; it names the nodes to query");
    let nodes = join_all(router.settings.cluster.iter().map(|node| node_view(&router, node))).await;
    // If no node returns a slot map, there are no ranges to write to.
    if let Err(error) = router.refresh().await {
        tracing::warn!("{error:#}");
    }
    let ranges = router.map().ranges;
    let writes = join_all(ranges.iter().map(|range| write(&router, range))).await;
    let writable = ranges.iter().zip(writes).filter(|(_, written)| written.is_ok());
    let writable_slots = writable.map(|(range, _)| u32::from(range.to - range.from) + 1).sum();
    Ok(View { nodes, writable_slots })
}

async fn node_view(router: &Router, address: &str) -> NodeView {
    let (master_link_status, error) = match link_status(router, address).await {
        Ok(status) => (status, None),
        Err(error) => (None, Some(format!("{error:#}"))),
    };
    NodeView { address: address.into(), error, master_link_status }
}

/// Queries the status of a replica's link to its primary. Also sends `CLUSTER INFO`, `CLUSTER NODES` and `CONFIG GET`.
/// Their replies are ignored, but the query fails if the node refuses one of them.
async fn link_status(router: &Router, address: &str) -> Result<Option<String>> {
    let mut connection = router.inspect(address).await?;
    let mut pipeline = redis::pipe();
    pipeline.cmd("INFO").arg("replication").cmd("CLUSTER").arg("INFO").cmd("CLUSTER").arg("NODES");
    pipeline.cmd("CONFIG").arg("GET").arg("cluster-node-timeout");
    let (replication, ..): (String, Value, Value, Value) =
        pipeline.query_async(&mut connection).await.with_context(|| format!("{address} does not answer"))?;
    Ok(fields(&replication).get("master_link_status").map(|status| (*status).to_owned()))
}

pub(super) fn fields(text: &str) -> BTreeMap<&str, &str> {
    text.lines().filter_map(|line| line.trim().split_once(':')).collect()
}

pub(super) async fn write(router: &Router, range: &Range) -> Result<()> {
    let key = key_within(router.prefix(), range)
        .with_context(|| format!("no key was found for slots {} to {}", range.from, range.to))?;
    let mut connection = router.connect(&range.owner).await?;
    let mut set = redis::cmd("SET");
    set.arg(key).arg("1").arg("EX").arg(60);
    let answer: Value = set.query_async(&mut connection).await?;
    ensure!(answer == Value::Okay, "{} did not reply OK", range.owner);
    Ok(())
}

/// Finds a key in the slot range. For a single slot this takes about 16384 attempts.
pub(super) fn key_within(allowed_prefix: &str, range: &Range) -> Option<String> {
    (0..1_000_000)
        .map(|number| format!("{allowed_prefix}{PREFIX}:{number}"))
        .find(|key| (range.from..=range.to).contains(&slot_of(key)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_slot_has_a_key() {
        let range = Range { from: 0, to: 0, owner: String::new() };
        assert_eq!(slot_of(&key_within("", &range).unwrap()), 0);
    }
}
