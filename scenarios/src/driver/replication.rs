//! The ability of a store to say whether its replicas can take over.

use super::members::Members;
use async_trait::async_trait;
use gauntlet_core::contract::store::Store;
use gauntlet_core::{Error, Situation};
use gauntlet_engine::ScenarioContext;

/// It is used for stores with several members and a `cli` that are inferred, or promise a failover.
#[async_trait]
pub trait Replication: Sync {
    /// Returns whether the replicas are in sync, and records a result for `promise` if something is wrong.
    async fn check_in_sync(&self, members: Members<'_>, promise: &str) -> bool;

    /// On which nodes the primaries and their replicas are now; `None` if no node can be lost wherever they are.
    async fn placement<'a>(&self, _members: Members<'a>) -> Result<Option<Box<dyn Placement + 'a>>, Error> {
        Ok(None)
    }
}

/// The roles and nodes of a store's members before a fault.
#[async_trait]
pub trait Placement: Send + Sync {
    /// Whether replicas can take over from the primaries on these nodes.
    fn can_fail_over(&self, lost: &[String]) -> bool;

    /// Checks that the members on other nodes serve everything, at the latest one failover from now.
    async fn check_served(&self, lost: &[String], situation: &Situation);
}

fn promised(ctx: &ScenarioContext) -> Vec<(&Store, &dyn Replication, &str)> {
    let deployment = ctx.deployment();
    let stores = deployment.stores().filter(|it| !it.cli.is_empty() && super::tolerance::members(deployment, it) > 1);
    let promised = stores.filter_map(|store| {
        let of_failover = deployment.failover(&store.name.value).map(|it| it.promise.as_str());
        let promise = of_failover.or(store.has_observed_members().then(|| super::durability(store)))?;
        Some((store, super::for_store(store).replication()?, promise))
    });
    promised.collect()
}

/// Checks that the replicas of every store are in sync. Otherwise it is not in its steady state,
/// even if its pods are ready.
///
/// # Errors
/// Such a store has no workload.
pub async fn check(ctx: &ScenarioContext) -> Result<(), Error> {
    for (store, replication, promise) in promised(ctx) {
        replication.check_in_sync(Members::new(ctx, store)?, promise).await;
    }
    Ok(())
}

/// The placement of each store that must fail over when a node is lost.
///
/// # Errors
/// The members of such a store do not report their roles.
pub async fn placements(ctx: &ScenarioContext) -> Result<Vec<Box<dyn Placement + '_>>, Error> {
    let mut placements = Vec::new();
    for (store, replication, _) in promised(ctx) {
        placements.extend(replication.placement(Members::new(ctx, store)?).await?);
    }
    Ok(placements)
}

/// Names a node without which such a store cannot fail over. Earlier failovers may have gathered its primaries there.
pub async fn why_node_is_needed(ctx: &ScenarioContext) -> Option<String> {
    let stores = match placements(ctx).await {
        Ok(stores) => stores,
        Err(error) => return Some(error.message),
    };
    let is_needed = |node: &&String| stores.iter().any(|store| !store.can_fail_over(std::slice::from_ref(node)));
    let node = ctx.cluster().workers().iter().find(is_needed)?;
    Some(format!("a store cannot fail over without {node}, which earlier faults may have caused"))
}
