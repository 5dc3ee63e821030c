//! The test dataset in Redis.

use super::{Cluster, Sentinel, Single};
use crate::driver::replicated::NoCli;
use crate::driver::test_data::{Agent, TestData};
use async_trait::async_trait;
use gauntlet_cluster::exec::Unanswered;
use gauntlet_cluster::not_yet;
use gauntlet_cluster::poll::NotYet;
use gauntlet_findings::Finding;
use gauntlet_histories::history::SLOTS;
use gauntlet_model::contract::store::Store;
use gauntlet_recording::dataset::Snapshot;
use gauntlet_recording::dataset::keys::OWN;
use serde_json::Value;

/// The number of data types that every shard must hold for a comparison to be meaningful.
const DATA_TYPES: usize = 6;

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
        let full = dump.within(OWN).kinds_by_shard().values().filter(|kinds| kinds.len() == DATA_TYPES).count();
        (full < self.primaries as usize).then(|| format!("{full} of {} shards hold keys of every type", self.primaries))
    }

    async fn takes_data(&self, agent: &dyn Agent) -> Result<(), NotYet> {
        let slots = view(agent).await?["writable_slots"].as_u64().unwrap_or(0);
        if slots == u64::from(SLOTS) { Ok(()) } else { Err(not_yet!("{slots} of {SLOTS} slots take writes")) }
    }

    async fn is_at_rest(&self, agent: &dyn Agent) -> Result<(), NotYet> {
        let moving: Vec<String> =
            view(agent).await?["nodes"].as_array().into_iter().flatten().filter_map(moving).collect();
        if moving.is_empty() { Ok(()) } else { Err(NotYet(moving.join("; "))) }
    }
}

async fn view(agent: &dyn Agent) -> Result<Value, Unanswered> {
    serde_json::from_str(&agent.run("cluster-view").await?).map_err(|error| Unanswered::Unexpected(error.to_string()))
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
