//! The connection pools that pods keep to a database.

use gauntlet_core::contract::check::Validation;
use gauntlet_core::contract::reference::{OverlayFilter, Ref};
use gauntlet_core::contract::section::Entry;
use serde::Deserialize;

/// Connection pools that pods keep to a database, which must accept all their connections.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Connections {
    /// The entry of `stores` that the pools connect to; a PostgreSQL.
    pub store: Ref,
    /// All pools that connect to it.
    pub pools: Vec<Pool>,
    /// The id of the promise that this entry is checked for.
    pub promise: Ref,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: OverlayFilter,
}

/// A pool of connections in each pod of a workload.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Pool {
    /// The workload whose pods have one pool each.
    pub workload: Ref,
    /// The most connections that one pool opens.
    pub size: PoolSize,
}

/// How many connections a pool has at most.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum PoolSize {
    /// This number of connections.
    Fixed(u32),
    /// The value of the containers' environment variable of this name.
    Variable(String),
}

impl Entry for Connections {
    const KEY: &'static str = "connections";
    const DESCRIPTION: &'static str = "Connection pools that a PostgreSQL must have room for.";

    fn promise(&self) -> Option<&Ref> {
        Some(&self.promise)
    }

    fn overlays(&self) -> &OverlayFilter {
        &self.overlays
    }

    fn validate(&self, validation: &mut Validation<'_>) {
        validation.store(&self.store);
        self.pools.iter().for_each(|pool| validation.workload(&pool.workload));
    }
}
