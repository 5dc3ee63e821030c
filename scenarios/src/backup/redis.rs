//! The test dataset in a Redis Cluster.

use super::dataset::TestDataset;
use super::take::Target;
use crate::redis::live::Members;
use crate::workload::tool::Tool;
use async_trait::async_trait;
use gauntlet_core::Error;
use gauntlet_core::contract::store::StoreKind;
use gauntlet_core::dataset::Compared;
use gauntlet_core::dataset::redis::RedisDump;
use gauntlet_core::error::WithContext;
use gauntlet_core::history::SLOTS;
use gauntlet_engine::ScenarioContext;
use serde_json::Value;
use std::time::Duration;

/// The prefix of the dataset's keys, which only Gauntlet writes.
const OWN: &str = "gauntlet-kept:";

/// Types that every shard must hold for a comparison to show anything.
const KINDS: usize = 6;

const READS_WITHIN: Duration = Duration::from_secs(90);

pub struct RedisDataset<'a> {
    ctx: &'a ScenarioContext,
    members: Members<'a>,
    tool: Tool<'a>,
    primaries: usize,
}

impl<'a> RedisDataset<'a> {
    /// # Errors
    /// The store cannot be queried.
    pub fn new(ctx: &'a ScenarioContext, target: Target<'a>, tool: Tool<'a>) -> Result<Self, Error> {
        let primaries = match target.store.kind {
            StoreKind::RedisCluster { primaries, .. } => primaries as usize,
            _ => 1,
        };
        Ok(Self { ctx, members: Members::of(ctx, target.store)?, tool, primaries })
    }

    /// The prefix of the keys that the scenario's load writes.
    fn load(&self) -> String {
        format!("gauntlet-{}-load-", self.ctx.slug())
    }
}

#[async_trait]
impl TestDataset for RedisDataset<'_> {
    type Dump = RedisDump;

    async fn fill(&self, cycle: u32) -> Result<String, Error> {
        let cycle = cycle.to_string();
        let prefix = OWN.trim_end_matches(':');
        let words = ["dataset", "redis-fill", "--prefix", prefix, "--cycle", &cycle];
        let filled = self.tool.tell(&words, READS_WITHIN).await;
        filled.map_err(|why| Error::harness(format!("cannot write the test dataset to the store: {why}")))?;
        let dump = self.dump().await.map_err(|why| Error::harness(format!("cannot read the test dataset: {why}")))?;
        let dump = dump.within(OWN);
        let shards = dump.kinds_by_shard();
        let full = shards.values().filter(|kinds| kinds.len() == KINDS).count();
        if full < self.primaries {
            return Err(Error::harness(format!("{full} of {} shards hold keys of every type", self.primaries)));
        }
        Ok(format!("{} keys of {KINDS} types on {full} shards", dump.keys.len()))
    }

    async fn dump(&self) -> Result<RedisDump, String> {
        let load = self.load();
        let words = ["dataset", "redis-dump", "--prefix", OWN, "--prefix", &load];
        let text = self.tool.ask(&words, READS_WITHIN).await?;
        serde_json::from_str(&text).map_err(|error| format!("cannot parse the dump: {error}"))
    }

    fn summary(&self, dump: &RedisDump) -> String {
        dump.summary()
    }

    fn is_empty(&self, dump: &RedisDump) -> bool {
        dump.keys.is_empty()
    }

    fn compared(&self, before: RedisDump, now: RedisDump) -> Compared {
        Compared::Redis { before, now, own: OWN.to_owned() }
    }

    async fn wipe(&self) -> Result<(), Error> {
        let views = self.members.views(None).await;
        let view = views.first().ok_or_else(|| Error::harness("no node of the Redis Cluster answers"))?;
        for node in view.primaries() {
            let pod = self.members.pod_of(node);
            let pod = pod.ok_or_else(|| Error::harness(format!("no pod has the address {}", node.address)))?;
            let answer = self.members.tell(&pod, &["FLUSHALL"]).await.with_context(|| format!("cannot flush {pod}"))?;
            if answer.trim() != "OK" {
                return Err(Error::harness(format!("{pod} does not flush: {}", answer.trim())));
            }
        }
        Ok(())
    }

    async fn takes_data(&self) -> Result<(), String> {
        let view = self.tool.ask(&["redis-cluster-view"], READS_WITHIN).await?;
        let view: Value = serde_json::from_str(&view).map_err(|error| error.to_string())?;
        let slots = view["writable_slots"].as_u64().unwrap_or(0);
        if slots == u64::from(SLOTS) { Ok(()) } else { Err(format!("{slots} of {SLOTS} slots take writes")) }
    }

    async fn is_at_rest(&self) -> Result<(), String> {
        let view = self.tool.ask(&["redis-cluster-view"], READS_WITHIN).await?;
        let view: Value = serde_json::from_str(&view).map_err(|error| error.to_string())?;
        let moving: Vec<String> = view["nodes"].as_array().into_iter().flatten().filter_map(moving).collect();
        if moving.is_empty() { Ok(()) } else { Err(moving.join("; ")) }
    }
}

/// Why a node may still receive data: it is loading its files, or syncing from its primary.
fn moving(node: &Value) -> Option<String> {
    let (address, link) = (node["address"].as_str().unwrap_or("a node"), node["master_link_status"].as_str());
    match node["error"].as_str() {
        Some(why) => Some(format!("{address}: {why}")),
        None => link.filter(|link| *link != "up").map(|link| format!("the link of {address} to its primary is {link}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_node_that_loads_or_copies_its_primary_is_not_at_rest() {
        for (node, is_moving) in [
            (json!({"address": "r-0:6379", "error": null, "role": "master", "master_link_status": null}), false),
            (json!({"address": "r-0:6379", "error": null, "role": "slave", "master_link_status": "up"}), false),
            (json!({"address": "r-0:6379", "error": null, "role": "slave", "master_link_status": "down"}), true),
            (json!({"address": "r-0:6379", "error": "LOADING Redis is loading the dataset in memory"}), true),
        ] {
            assert_eq!(moving(&node).is_some(), is_moving, "{node}");
        }
    }
}
