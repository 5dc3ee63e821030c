//! The ability of a replicated store to say how many of its members it needs.

use super::members::Members;
use super::redundancy::PeerStatus;
use async_trait::async_trait;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::store::Store;
use k8s_openapi::api::core::v1::Pod;
use std::sync::Arc;

/// How many of some pods a store needs.
pub struct Quorum {
    pub pods: Vec<Arc<Pod>>,
    pub needed: usize,
    /// Completes "… are needed, since".
    pub because: String,
    /// Whether the pods form one cluster that stops without their majority, so that they must have a disruption budget.
    pub needs_budget: bool,
    /// The fewest pods whose loss stops the store if they have the wrong roles. `None` if roles do not matter.
    pub critical: Option<usize>,
}

impl Quorum {
    /// That of pods that are the `voters` of a cluster.
    pub fn from_majority(pods: Vec<Arc<Pod>>, voters: usize, because: &str) -> Self {
        Self { pods, needed: voters / 2 + 1, because: because.to_owned(), needs_budget: true, critical: None }
    }
}

#[async_trait]
pub trait Quorums: Sync {
    /// Asks the members while all of them are up.
    ///
    /// # Errors
    /// They do not answer, or have no leader.
    async fn find(&self, members: Members<'_>, peers: PeerStatus<'_>) -> Result<Vec<Quorum>, String>;
}

/// The stores with several members that have this ability.
pub fn stores(deployment: Deployment<'_>) -> Vec<(&Store, &dyn Quorums)> {
    let replicated = deployment.stores().filter(|store| super::tolerance::members(deployment, store) > 1);
    replicated.filter_map(|store| Some((store, super::for_store(store).quorums(deployment, store)?))).collect()
}
