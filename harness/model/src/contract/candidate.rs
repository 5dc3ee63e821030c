//! A workload that looks like a store in the manifests. The code for each kind of store creates these candidates, for
//! `init` and for runs without a contract.

use super::store::Inferred;
use gauntlet_manifests::container::ConfigValue;
use serde_json::Value;

#[derive(Default)]
pub struct Candidate {
    /// The `kind` that the store's entry in a contract would have.
    pub kind: Value,
    pub inferred: Inferred,
    pub port: u16,
    pub endpoints: Vec<String>,
    /// As [`StoreKind::is_indirect`](super::store::StoreKind::is_indirect).
    pub is_indirect: bool,
    pub cli: Vec<String>,
    pub init_job: Option<String>,
    pub password: Option<ConfigValue>,
    pub redundancy: Option<Redundancy>,
    /// Why Gauntlet's clients cannot use the store.
    pub obstacle: Option<String>,
    /// What the manifests leave unclear about the store. In a generated contract, a person has to complete the store's
    /// entry. A run queries the cluster instead.
    pub doubt: Option<String>,
}

/// How a store survives the loss of a member. Each variant holds the default limits for the contract's objective of the
/// same name, `failover` or `consensus`.
pub enum Redundancy {
    Failover(Vec<(&'static str, Value)>),
    Consensus(Vec<(&'static str, Value)>),
}
