//! Reports the stores that a scenario leaves out. Restart and failover scenarios test one store of a type. The clients
//! of the other stores run too and lose nothing, so their promises would otherwise count as held.

use crate::workload::checks::SERVED_AGAIN;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::store::{Store, StoreKind};
use gauntlet_core::{Finding, Subject, findings};
use gauntlet_engine::ScenarioContext;
use std::collections::BTreeSet;
use std::iter::repeat;
use std::mem::discriminant;

findings! {
    OtherStoreTested { store: String } = "other-store-tested"
        => format!("the scenario tests only one store of this type, {store}");
}

/// What a scenario tests of a store.
#[derive(Debug, Clone, Copy)]
pub enum Tested {
    /// It survives the loss of a member.
    Failover,
    /// It keeps its data when all members restart.
    Durability,
}

/// Records what is `tested` of the `store` as not judged for the other stores of its type.
pub fn record_other_stores(ctx: &ScenarioContext, store: &Store, tested: Tested) {
    for (other, promise) in other_stores(ctx.deployment(), store, tested) {
        let check = ctx.check(SERVED_AGAIN, promise).about(Subject::client(other));
        let reason = Finding::from(OtherStoreTested { store: store.name.value.clone() });
        ctx.record(check.not_judged(reason));
    }
}

/// The name of each other store of the type, with each of its promises about what is `tested`.
fn other_stores<'a>(deployment: Deployment<'a>, store: &Store, tested: Tested) -> Vec<(&'a str, &'a str)> {
    let of_type = deployment.stores().filter(|other| discriminant(&other.kind) == discriminant(&store.kind));
    let others = of_type.filter(|other| other.name.value != store.name.value);
    others.flat_map(|other| repeat(other.name.as_str()).zip(promises(deployment, other, tested))).collect()
}

fn promises<'a>(deployment: Deployment<'a>, store: &'a Store, tested: Tested) -> BTreeSet<&'a str> {
    let name = store.name.as_str();
    let own = [store.promise.as_ref(), store.durability_promise.as_ref()];
    let objectives =
        [deployment.failover(name).map(|it| &it.promise), deployment.consensus(name).map(|it| &it.promise)];
    let promises = match (tested, &store.kind) {
        (Tested::Durability, _) => own.to_vec(),
        (Tested::Failover, StoreKind::Postgres { .. }) => objectives.to_vec(),
        // The other types have no restart scenario.
        (Tested::Failover, _) => [own, objectives].concat(),
    };
    promises.into_iter().flatten().map(|promise| promise.as_str()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_core::Contract;

    const SHOP: &str = "
name: shop
title: A shop
document: none
overlays: {production: {path: deploy, default: true}}
promises:
  - {id: keeps, says: data is kept, reference: README}
  - {id: fails-over, says: a replica takes over, reference: README}
prerequisites: {namespaces: [shop]}
images: []
workloads:
  - {name: db, kind: StatefulSet, namespace: shop, labels: {app: db}, replicas: 3, ports: [{name: sql, port: 5432}]}
stores:
  - &db
    name: orders
    kind: {postgres: {database: shop, user: shop}}
    workload: db
    port: 5432
    endpoints: ['db.shop.svc:5432']
    promise: keeps
  - {<<: *db, name: users}
  - {<<: *db, name: logs}
  - {<<: *db, name: locks, kind: etcd}
  - {<<: *db, name: leases, kind: etcd, durabilityPromise: fails-over}
steadyState: {within: 5m}
objectives:
  failover:
    - {store: users, budget: {atMost: 1m}, plainLossPercent: 0, replicatedLoss: 0, rejoinWithin: 2m, promise: fails-over}
";

    #[test]
    fn other_stores_of_the_type_are_reported_if_they_promise_what_is_tested() {
        let contract = Contract::parse("system.yaml", SHOP).unwrap();
        let deployment = contract.deployment(None).unwrap();
        for (store, tested, expected) in [
            ("orders", Tested::Durability, &[("users", "keeps"), ("logs", "keeps")][..]),
            ("orders", Tested::Failover, &[("users", "fails-over")]),
            ("users", Tested::Failover, &[]),
            ("locks", Tested::Failover, &[("leases", "fails-over"), ("leases", "keeps")]),
        ] {
            let others = other_stores(deployment, deployment.store(store).unwrap(), tested);
            assert_eq!(others, expected, "{store} {tested:?}");
        }
    }
}
