//! The `forEach` key of an experiment. It repeats the experiment for each store (a database or message broker) that has
//! certain features. The steps refer to the current store as `$store`.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The placeholder for the store's workload, valid wherever a step names a workload.
pub const STORE: &str = "$store";

/// What the experiment is repeated for.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "ExperimentSubjects")]
pub struct ForEach {
    /// The stores. In the steps, `$store` is the workload of one of them.
    pub store: StoreFilter,
}

/// Selects the stores. By default all stores are selected.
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
    /// The store has replicas, and nothing promotes one.
    FixedPrimary,
    /// Sentinels choose the store's primary.
    Sentinels,
    /// A majority of the store's members has to agree on each write.
    Voters,
    /// The store keeps its data in streams of messages.
    Streams,
    /// The store's servers forward messages to each other, and store none.
    Routes,
    /// The store writes to disk what it acknowledges, and not only at a graceful shutdown.
    SyncedWrites,
}

impl Feature {
    /// Whether the feature is about the roles of a store's members, such as primary, replica or voter.
    pub fn needs_members(self) -> bool {
        !matches!(self, Self::Streams | Self::Routes | Self::SyncedWrites)
    }
}
