//! Builds the tolerances (allowed downtime and data loss) that several kinds of stores share. Checks apply them to the
//! faults that have hit a store.

use gauntlet_checks::input::Allowance;
use gauntlet_checks::judge::{Failover, Persistence, Replicas, Share, Tolerance};
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::store::Store;
use std::time::Duration;

/// The default time limit for a failover. It is longer than Sentinel, a Redis Cluster, Patroni and Raft need to replace
/// a primary with their default settings.
pub const FAILS_OVER_WITHIN: Duration = Duration::from_secs(60);
/// The default time until a failed primary is detected. This is the default of Sentinel's `down-after-milliseconds`,
/// and of Patroni's `ttl`.
pub const DETECTS_AFTER: Duration = Duration::from_secs(30);

/// The tolerance of a store in which no member has a copy of another's data.
pub fn without_replicas(store: &Store) -> Tolerance {
    let synced_within = super::for_store(store).synced_within().filter(|_| !store.is_cache());
    let persistence = synced_within.map_or(Persistence::Never, Persistence::SyncedWithin);
    Tolerance { persistence, replicas: None, share: None }
}

/// The tolerance of a store that acknowledges a write once a majority of its `voters` have it.
pub fn with_consensus(deployment: OverlayContract<'_>, store: &Store, voters: u32) -> Tolerance {
    let within =
        deployment.consensus(&store.name.value).map_or(FAILS_OVER_WITHIN, |objective| objective.resume.at_most.0);
    let failover = Failover { spare: voters.saturating_sub(1) as usize / 2, within };
    let replicas = Replicas { failover, detects_after: Duration::ZERO, acknowledges_alone_for: Some(Duration::ZERO) };
    Tolerance { replicas: (voters > 1).then_some(replicas), ..without_replicas(store) }
}

/// The tolerance of a database with one primary. Replicas may lack the last writes, unless the contract promises
/// otherwise.
pub fn with_primary(deployment: OverlayContract<'_>, store: &Store) -> Tolerance {
    let keeps_all =
        store.durability().map(|promise| Share { allowance: Allowance::NONE, promise: promise.value.clone() });
    // If no failover manager was seen and no operator could act as one, the primary must return with all its data.
    let has_fixed_primary = store.has_observed_members()
        && deployment.failover(&store.name).is_none()
        && !deployment.contract.origin.has_operators;
    Tolerance {
        replicas: (members(deployment, store) > 1 && !has_fixed_primary)
            .then(|| asynchronous(deployment, store, DETECTS_AFTER)),
        share: failover_share(deployment, store).or(keeps_all),
        ..without_replicas(store)
    }
}

/// Describes asynchronous replicas. A replica is required to take over only if the store has an objective under
/// `failover`.
pub fn asynchronous(deployment: OverlayContract<'_>, store: &Store, detects_after: Duration) -> Replicas {
    let objective = deployment.failover(&store.name.value);
    let promised = objective.filter(|objective| !objective.is_inferred).map(|objective| objective.budget.at_most.0);
    let within = promised.unwrap_or(FAILS_OVER_WITHIN.max(detects_after * 2));
    let failover = Failover { spare: usize::from(objective.is_some()), within };
    Replicas { failover, detects_after, acknowledges_alone_for: None }
}

/// The limit on lost writes that the contract sets under `failover`.
pub fn failover_share(deployment: OverlayContract<'_>, store: &Store) -> Option<Share> {
    let objective = deployment.failover(&store.name.value).filter(|objective| !objective.is_inferred)?;
    let allowance = Allowance { plain_percent: objective.plain_loss_percent, replicated: objective.replicated_loss };
    Some(Share { allowance, promise: objective.promise.value.clone() })
}

/// The limit on lost writes that the contract sets under `drain`.
pub fn drain_share(deployment: OverlayContract<'_>) -> Option<Share> {
    let drain = deployment.contract.objectives.drain.as_ref().filter(|drain| deployment.is_promised(&drain.promise))?;
    let allowance = Allowance { plain_percent: drain.plain_loss_percent, replicated: 0 };
    Some(Share { allowance, promise: drain.promise.value.clone() })
}

/// The number of the store's members.
pub fn members(deployment: OverlayContract<'_>, store: &Store) -> u32 {
    store.workloads().map(|name| deployment.workload(name).map_or(1, |workload| deployment.replicas(workload))).sum()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::driver;

    #[test]
    fn a_listed_store_has_the_tolerance_of_its_settings_and_the_share_of_its_contract() {
        let synced = |seconds| Persistence::SyncedWithin(Duration::from_secs(seconds));
        for (system, overlay, store, expected) in [
            ("cordum", "production", "redis", (synced(1), Some(1), Some(1.0))),
            ("cordum", "production", "nats", (synced(1), Some(1), None)),
            ("cordum", "helm", "redis", (synced(1), None, None)),
            ("cordum", "base", "redis", (Persistence::Never, None, None)),
            ("ledger", "production", "postgres", (synced(0), Some(1), Some(0.0))),
            ("pinboard", "sentinel", "board", (synced(1), Some(0), None)),
        ] {
            let contract = crate::systems::load(system).unwrap().contract;
            let deployment = contract.for_overlay(Some(overlay)).unwrap();
            let store = deployment.store(store).unwrap();
            let Tolerance { persistence, replicas, share } = driver::for_store(store).tolerance(deployment, store);
            let found = (
                persistence,
                replicas.map(|replicas| replicas.failover.spare),
                share.map(|share| share.allowance.plain_percent),
            );
            assert_eq!(found, expected, "{system} {overlay}");
        }
    }
}
