//! Adds the stores of the manifests that the contract does not list, and default objectives where it has none.

use super::Model;
use crate::stores::infer_stores;
use gauntlet_core::contract::objective::{Consensus, Failover, Objectives};
use gauntlet_core::contract::reference::Ref;
use gauntlet_core::contract::section::Section;
use gauntlet_core::contract::store::Store;
use gauntlet_core::contract::{Contract, OverlayContract};
use gauntlet_core::manifests::Manifests;
use gauntlet_core::problem::Problems;

pub(super) fn add(
    model: &mut Model,
    written: OverlayContract<'_>,
    known: &Manifests<'_>,
    sections: &[Section],
) -> Result<(), Problems> {
    let mut observed = written.contract.clone();
    infer_stores(&mut observed, known, sections)?;
    observed.stores.retain(|store| store.inferred.as_ref().is_some_and(|signs| !signs.is_manager));
    let listed = |workload: &str| written.stores().find(|store| store.workload.value == workload);
    let contract = &mut model.contract;
    for store in observed.stores.clone() {
        match listed(&store.workload) {
            Some(listed) if is_same_kind(listed, &store) && !has_obstacle(&store) => {
                add_objectives(contract, written, listed, &observed.objectives);
                let fails_over =
                    observed.objectives.failover.iter().any(|objective| objective.store.value == store.name.value);
                let may_have_replicas = observed.stores.iter().filter(|other| is_same_kind(other, &store)).count() > 1;
                if fails_over || may_have_replicas {
                    add_cli(contract, listed, &store);
                }
            }
            // The kind of store that the contract states overrides the inferred kind.
            Some(_) => {}
            None => {
                let store = contract.with_free_name(store);
                add_objectives(contract, written, &store, &observed.objectives);
                add_container(contract, &store);
                contract.stores.push(store);
            }
        }
    }
    Ok(())
}

fn has_obstacle(store: &Store) -> bool {
    store.inferred.as_ref().is_some_and(|signs| signs.obstacle.is_some())
}

fn is_same_kind(one: &Store, other: &Store) -> bool {
    one.kind.image == other.kind.image && one.kind.is_indirect == other.kind.is_indirect
}

/// Adds the default objectives that the contract lacks for a store. `defaults` name each store after its workload. The
/// objectives belong to the store's promise, if it has one.
fn add_objectives(contract: &mut Contract, written: OverlayContract<'_>, store: &Store, defaults: &Objectives) {
    let promise =
        |default: &Ref| store.promise.as_ref().filter(|id| written.is_promised(id)).unwrap_or(default).clone();
    let failover = defaults.failover.iter().find(|objective| objective.store.value == store.workload.value);
    if let Some(default) = failover.filter(|_| written.failover(&store.name).is_none()) {
        contract.objectives.failover.push(Failover {
            store: store.name.clone(),
            promise: promise(&default.promise),
            ..default.clone()
        });
    }
    let consensus = defaults.consensus.iter().find(|objective| objective.store.value == store.workload.value);
    if let Some(default) = consensus.filter(|_| written.consensus(&store.name).is_none()) {
        contract.objectives.consensus.push(Consensus {
            store: store.name.clone(),
            promise: promise(&default.promise),
            ..default.clone()
        });
    }
}

/// Without a `cli`, the members of a listed store could not be asked for their roles.
fn add_cli(contract: &mut Contract, listed: &Store, inferred: &Store) {
    if let Some(entry) = contract.stores.iter_mut().find(|store| store.name == listed.name && store.cli.is_empty()) {
        entry.cli.clone_from(&inferred.cli);
        add_container(contract, inferred);
    }
}

/// Commands for a store run in the main container of its workload.
fn add_container(contract: &mut Contract, store: &Store) {
    let members = contract.workloads.iter_mut().filter(|workload| workload.name.value == store.workload.value);
    for workload in members.filter(|workload| workload.container.is_none()) {
        workload.container = store.inferred.as_ref().map(|signs| signs.container.clone());
    }
}
