//! Test datasets in the old overlay's stores, which the new stores of the same names must hold after the migration.

use gauntlet_backups::dataset::TestDataset;
use gauntlet_core::checks::input::{Dataset, Read};
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::store::Store;
use gauntlet_core::dataset::Snapshot;
use gauntlet_core::{Check, Error, Subject};
use gauntlet_engine::ScenarioContext;
use gauntlet_stores::driver;
use std::time::Duration;

/// How long a store may take until clients can read everything.
const SETTLES_WITHIN: Duration = Duration::from_secs(60);

/// Stores of both overlays, and what the old ones held.
pub struct MovedData<'a>(Vec<MovedStore<'a>>);

struct MovedStore<'a> {
    old: &'a Store,
    new: &'a Store,
    /// What the new store must hold.
    before: Snapshot,
}

impl<'a> MovedData<'a> {
    /// Fills and dumps the old overlay's stores. `ctx` is the old overlay's context.
    ///
    /// # Errors
    /// A store does not accept the data.
    pub async fn fill(ctx: &'a ScenarioContext, after: Deployment<'a>) -> Result<Self, Error> {
        let mut stores = Vec::new();
        for (old, new) in pairs(ctx.deployment(), after) {
            let dataset = TestDataset::open(ctx, old).await?;
            dataset.fill(1).await?;
            let mut before = dataset.read().await?;
            driver::for_store(new).test_data().after_migration(&mut before);
            stores.push(MovedStore { old, new, before });
        }
        Ok(Self(stores))
    }

    /// Checks that the new stores hold the old ones' data. `ctx` is the new release's context.
    ///
    /// # Errors
    /// A client of a new store does not run.
    pub async fn check(&self, ctx: &ScenarioContext, check: &Check) -> Result<(), Error> {
        for store in &self.0 {
            let dataset = TestDataset::open(ctx, store.new).await?.moved_from(store.old);
            check_dataset(ctx, check, store.new, &dataset, &store.before).await;
        }
        Ok(())
    }
}

/// Checks that a store holds what was read `before`.
pub async fn check_dataset(
    ctx: &ScenarioContext,
    check: &Check,
    store: &Store,
    dataset: &TestDataset<'_>,
    before: &Snapshot,
) {
    let look = async || {
        let read = Read::new(before, dataset.dump().await);
        let is_same = read.compare().is_ok_and(|comparison| comparison.is_same());
        if is_same { Ok(read) } else { Err(read) }
    };
    let what = format!("{} to have everything", store.name.as_str());
    let settled = ctx.poll_until(&what, SETTLES_WITHIN, look).await;
    let read = settled.unwrap_or_else(|late| late.last_seen);
    let check = check.clone().about(Subject::store(store.name.as_str()));
    ctx.check_input(Dataset { check, read });
}

/// Stores with the same name and client protocol in both overlays.
fn pairs<'a>(before: Deployment<'a>, after: Deployment<'a>) -> Vec<(&'a Store, &'a Store)> {
    let pairs = before.stores().filter_map(|old| Some((old, after.store(&old.name.value)?)));
    pairs.filter(|(old, new)| driver::for_store(old).protocol() == driver::for_store(new).protocol()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::systems;
    use serde_json::json;

    #[test]
    fn stores_are_paired_by_name_and_streams_need_the_new_replica_count() {
        let contract = systems::load("cordum").unwrap().contract;
        let before = contract.deployment(Some("base")).unwrap();
        let after = contract.deployment(None).unwrap();
        let pairs = pairs(before, after);
        assert_eq!(pairs.iter().map(|(old, _)| old.name.as_str()).collect::<Vec<_>>(), ["redis", "nats"]);
        let dump = |replicas: u32| -> Snapshot {
            let stream = json!({"replicas": replicas, "subjects": [], "messages": {}, "consumers": {}});
            serde_json::from_value(json!({"streams": {"streams": {"CORDUM_JOBS": stream}}})).unwrap()
        };
        let mut expected = dump(1);
        driver::for_store(pairs[1].1).test_data().after_migration(&mut expected);
        assert_eq!(expected, dump(3));
    }
}
