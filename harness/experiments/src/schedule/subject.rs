//! The subjects of an experiment: it runs once for each store that has some features, and calls that one `$store`.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// What stands for the workload of the store, wherever a step names a workload.
pub const STORE: &str = "$store";

/// What the experiment is repeated for.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "ExperimentSubjects")]
pub struct ForEach {
    /// The stores. In the steps, `$store` is the workload of one of them.
    pub store: StoreFilter,
}

/// Which stores are meant. By default all are.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StoreFilter {
    /// Only the store with this name.
    pub name: Option<String>,
    /// Only stores with all of these features.
    #[serde(default)]
    pub has: Vec<Feature>,
    /// Only stores with none of these features.
    #[serde(default)]
    pub lacks: Vec<Feature>,
}

/// A property of a store.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "StoreFeature")]
pub enum Feature {
    /// A replica is promoted when the primary is lost.
    Failover,
    /// It has replicas, and nothing promotes one.
    FixedPrimary,
    /// Sentinels choose its primary.
    Sentinels,
    /// A majority of its members has to agree on each write.
    Voters,
    /// Its data is in streams of messages.
    Streams,
    /// Its servers pass messages on to each other, and store none.
    Routes,
    /// It writes to disk what it acknowledges, and not only at a graceful shutdown.
    SyncedWrites,
}

impl Feature {
    /// Whether it is about the status of a store's members.
    pub fn needs_members(self) -> bool {
        !matches!(self, Self::Streams | Self::Routes | Self::SyncedWrites)
    }
}
