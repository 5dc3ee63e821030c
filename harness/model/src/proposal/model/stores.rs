//! Adds the stores of the manifests that the contract does not list, and default objectives where it has none.

use super::Model;
use crate::contract::objective::{Consensus, Failover, Objectives};
use crate::contract::reference::Ref;
use crate::contract::section::Section;
use crate::contract::store::Store;
use crate::contract::{Contract, OverlayContract};
use crate::proposal::stores::infer_stores;
use gauntlet_findings::problem::Problems;
use gauntlet_manifests::Manifests;

pub(super) fn add(
    model: &mut Model,
    user_contract: OverlayContract<'_>,
    manifests: &Manifests<'_>,
    sections: &[Section],
) -> Result<(), Problems> {
    let mut inferred_contract = user_contract.contract.clone();
    infer_stores(&mut inferred_contract, manifests, sections)?;
    // Keep only the stores that hold data, and not the managers that monitor them, such as Redis Sentinel.
    inferred_contract.stores.retain(|store| store.inferred.as_ref().is_some_and(|inference| !inference.is_manager));
    let listed = |workload: &str| user_contract.stores().find(|store| store.workload.value == workload);
    let contract = &mut model.contract;
    for store in inferred_contract.stores.clone() {
        match listed(&store.workload) {
            Some(listed) if is_same_kind(listed, &store) && !has_obstacle(&store) => {
                add_objectives(contract, user_contract, listed, &inferred_contract.objectives);
                let fails_over = inferred_contract
                    .objectives
                    .failover
                    .iter()
                    .any(|objective| objective.store.value == store.name.value);
                let may_have_replicas =
                    inferred_contract.stores.iter().filter(|other| is_same_kind(other, &store)).count() > 1;
                if fails_over || may_have_replicas {
                    add_cli(contract, listed, &store);
                }
            }
            // The kind of store that the contract states overrides the inferred kind.
            Some(_) => {}
            None => {
                let store = contract.with_free_name(store);
                add_objectives(contract, user_contract, &store, &inferred_contract.objectives);
                add_container(contract, &store);
                contract.stores.push(store);
            }
        }
    }
    Ok(())
}

fn has_obstacle(store: &Store) -> bool {
    store.inferred.as_ref().is_some_and(|inference| inference.obstacle.is_some())
}

fn is_same_kind(one: &Store, other: &Store) -> bool {
    one.kind.image == other.kind.image && one.kind.is_indirect == other.kind.is_indirect
}

/// Adds the default objectives that the contract lacks for a store. In `defaults`, each store has the name of its
/// workload. The added objectives belong to the store's promise, if the store has one.
fn add_objectives(contract: &mut Contract, user_contract: OverlayContract<'_>, store: &Store, defaults: &Objectives) {
    let promise =
        |default: &Ref| store.promise.as_ref().filter(|id| user_contract.is_promised(id)).unwrap_or(default).clone();
    let failover = defaults.failover.iter().find(|objective| objective.store.value == store.workload.value);
    if let Some(default) = failover.filter(|_| user_contract.failover(&store.name).is_none()) {
        contract.objectives.failover.push(Failover {
            store: store.name.clone(),
            promise: promise(&default.promise),
            ..default.clone()
        });
    }
    let consensus = defaults.consensus.iter().find(|objective| objective.store.value == store.workload.value);
    if let Some(default) = consensus.filter(|_| user_contract.consensus(&store.name).is_none()) {
        contract.objectives.consensus.push(Consensus {
            store: store.name.clone(),
            promise: promise(&default.promise),
            ..default.clone()
        });
    }
}

/// Gives a listed store the inferred `cli` if it has none, so that its members can be asked for their roles.
fn add_cli(contract: &mut Contract, listed: &Store, inferred: &Store) {
    if let Some(entry) = contract.stores.iter_mut().find(|store| store.name == listed.name && store.cli.is_empty()) {
        entry.cli.clone_from(&inferred.cli);
        add_container(contract, inferred);
    }
}

/// Makes the store's container the main container of its workload, unless one is set, because commands for the store
/// run there.
fn add_container(contract: &mut Contract, store: &Store) {
    let members = contract.workloads.iter_mut().filter(|workload| workload.name.value == store.workload.value);
    for workload in members.filter(|workload| workload.container.is_none()) {
        workload.container = store.inferred.as_ref().map(|inference| inference.container.clone());
    }
}
