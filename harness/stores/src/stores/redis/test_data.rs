//! The test dataset in Redis, and the loss of a shard during a backup.

use super::live::Nodes;
use super::topology::{Node, Topology};
use super::{Cluster, Sentinel, Single};
use crate::driver::Members;
use crate::driver::replicated::NoCli;
use crate::driver::test_data::{Agent, Outage, PartialOutages, TestData};
use async_trait::async_trait;
use gauntlet_core::contract::store::Store;
use gauntlet_core::dataset::Snapshot;
use gauntlet_core::dataset::keys::OWN;
use gauntlet_core::{Error, Finding, Seed, Situation};
use gauntlet_histories::history::SLOTS;
use serde_json::Value;

/// A whole shard of a store was down.
const SHARD_DOWN: Situation = Situation::unplanned("shard-down", "while a shard is down", "after the loss of a shard");

/// Types that every shard must hold for a comparison to show anything.
const KINDS: usize = 6;

impl TestData for Single {}

impl TestData for Sentinel {}

#[async_trait]
impl TestData for Cluster {
    fn obstacle(&self, store: &Store) -> Option<Finding> {
        store.cli.is_empty().then(|| NoCli { store: store.name.value.clone() }.into())
    }

    /// The keys that the scenario's clients write are compared too.
    fn arguments(&self, command: &str, load: &str) -> Vec<String> {
        if command == "dump" { vec!["--prefix".to_owned(), load.to_owned()] } else { vec![] }
    }

    fn gap(&self, filled: &Snapshot) -> Option<String> {
        let Snapshot::Keys(dump) = filled else { return None };
        let full = dump.within(OWN).kinds_by_shard().values().filter(|kinds| kinds.len() == KINDS).count();
        (full < self.primaries as usize).then(|| format!("{full} of {} shards hold keys of every type", self.primaries))
    }

    async fn takes_data(&self, agent: &dyn Agent) -> Result<(), String> {
        let slots = view(agent).await?["writable_slots"].as_u64().unwrap_or(0);
        if slots == u64::from(SLOTS) { Ok(()) } else { Err(format!("{slots} of {SLOTS} slots take writes")) }
    }

    async fn is_at_rest(&self, agent: &dyn Agent) -> Result<(), String> {
        let moving: Vec<String> =
            view(agent).await?["nodes"].as_array().into_iter().flatten().filter_map(moving).collect();
        if moving.is_empty() { Ok(()) } else { Err(moving.join("; ")) }
    }

    fn partial_outages(&self) -> Option<&dyn PartialOutages> {
        Some(self)
    }
}

async fn view(agent: &dyn Agent) -> Result<Value, String> {
    serde_json::from_str(&agent.run("cluster-view").await?).map_err(|error| error.to_string())
}

/// Why a node may still receive data: it is loading its files, or syncing from its primary.
fn moving(node: &Value) -> Option<String> {
    let address = node["address"].as_str().unwrap_or("a node");
    let link = node["master_link_status"].as_str();
    match node["error"].as_str() {
        Some(why) => Some(format!("{address}: {why}")),
        None => link.filter(|link| *link != "up").map(|link| format!("the link of {address} to its primary is {link}")),
    }
}

/// All nodes of a shard go down, the primary last, so that no replica takes over.
#[async_trait]
impl PartialOutages for Cluster {
    async fn choose(&self, members: Members<'_>) -> Result<Vec<Outage>, Error> {
        let nodes = Nodes(members);
        let view = nodes.topology().await?;
        let pods = |shard: Vec<&Node>| shard.into_iter().map(|node| nodes.existing_pod_of(node)).collect();
        let shards: Vec<Vec<String>> = shards(&view).into_iter().map(pods).collect::<Result<_, Error>>()?;
        let first = members.store.endpoints.first().and_then(|endpoint| endpoint.split(['.', ':']).next());
        let pods = victim(&shards, first.unwrap_or_default(), members.ctx.seed);
        let pods = pods.ok_or_else(|| Error::harness("no shard has a primary"))?;
        let shard = |pods: &Vec<String>| pods.join(" with ");
        members.ctx.report_choice(&shard(&pods), &shards.iter().map(shard).collect::<Vec<String>>());
        Ok(vec![Outage { situation: SHARD_DOWN, word: "shard", pods, readable: false, copied: false }])
    }
}

/// The nodes of each shard, its primary last.
fn shards(view: &Topology) -> Vec<Vec<&Node>> {
    let mut primaries: Vec<&Node> = view.primaries().collect();
    primaries.sort_by(|a, b| a.slots.cmp(&b.slots));
    let replicas =
        |primary: &Node| view.nodes.iter().filter(|node| node.primary.as_ref() == Some(&primary.id)).collect();
    primaries
        .into_iter()
        .map(|primary| {
            let mut nodes: Vec<&Node> = replicas(primary);
            nodes.push(primary);
            nodes
        })
        .collect()
}

/// Picks a random shard, avoiding that of `first` if possible: a client that discovers the cluster through `first`
/// would fail however it handles the missing shard.
fn victim(shards: &[Vec<String>], first: &str, seed: Seed) -> Option<Vec<String>> {
    let others: Vec<Vec<String>> = shards.iter().filter(|pods| !pods.iter().any(|pod| pod == first)).cloned().collect();
    let from: &[Vec<String>] = if others.is_empty() { shards } else { &others };
    seed.choose("shard", from).cloned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn names(names: &[&str]) -> Vec<String> {
        names.iter().map(|name| (*name).to_owned()).collect()
    }

    #[test]
    fn a_shard_is_lost_with_its_replicas_first() {
        let view =
            "a 10.0.0.1:1@2,r-0 myself,master - 0 0 1 connected 0-5\nb 10.0.0.2:1@2,r-1 slave a 0 0 1 connected\n";
        let view = Topology::parse(view).unwrap();
        let ids: Vec<&str> = shards(&view)[0].iter().map(|node| node.id.as_str()).collect();
        assert_eq!(ids, ["b", "a"]);
    }

    #[test]
    fn the_shard_of_the_first_endpoint_is_lost_only_where_there_is_no_other() {
        let shards = [names(&["r-3", "r-0"]), names(&["r-4", "r-1"]), names(&["r-5", "r-2"])];
        for seed in 0..20 {
            assert_ne!(victim(&shards, "r-3", Seed(seed)).unwrap(), shards[0]);
        }
        assert_eq!(victim(&shards[..1], "r-0", Seed(1)).unwrap(), shards[0]);
        assert_eq!(victim(&[], "r-0", Seed(1)), None);
    }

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
