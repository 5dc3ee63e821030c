//! A fault that deletes all data through the store's own commands, as an administrator might by mistake. Healing needs
//! no action, because the empty store accepts writes.

use crate::Disturbance;
use crate::disturbance::{FaultContext, Proven};
use async_trait::async_trait;
use gauntlet_cluster::live::LiveContext;
use gauntlet_cluster::not_yet;
use gauntlet_cluster::poll::Pace;
use gauntlet_findings::{Error, findings};
use gauntlet_model::contract::store::Store;
use gauntlet_stores::dataset::TestDataset;
use serde::{Deserialize, Serialize};
use std::time::Duration;

findings! {
    StoreEmpty = "store-empty" => "none of the previous data can be read";
    StoreTakesData = "store-takes-data" => "the store accepts writes";
}

const SHOWS_WITHIN: Duration = Duration::from_secs(60);

/// Deletes all data of one store. Only a restore brings it back.
#[derive(Serialize, Deserialize)]
pub struct Wipe {
    /// The name of the store.
    store: String,
    #[serde(skip)]
    deployed: Option<(LiveContext, Store)>,
}

impl Wipe {
    pub fn new(ctx: &LiveContext, store: &Store) -> Self {
        Self { store: store.name.value.clone(), deployed: Some((ctx.clone(), store.clone())) }
    }

    async fn dataset(&self) -> Result<TestDataset<'_>, Error> {
        let (ctx, store) =
            self.deployed.as_ref().ok_or_else(|| Error::harness("the journal has no client of the store"))?;
        TestDataset::open(ctx, store).await
    }
}

#[async_trait]
impl Disturbance for Wipe {
    fn description(&self) -> String {
        format!("delete everything in {}", self.store)
    }

    async fn inject(&self, _: &FaultContext) -> Result<(), Error> {
        self.dataset().await?.wipe().await
    }

    async fn took_effect(&self, ctx: &FaultContext) -> Proven {
        let dataset = self.dataset().await?;
        let is_empty = async || {
            let dump = dataset.dump().await?;
            if dump.is_empty() { Ok(()) } else { Err(not_yet!("still there: {}", dump.summary())) }
        };
        ctx.poll(Pace::BackOff, &format!("{} to be empty", self.store), SHOWS_WITHIN, is_empty).await?;
        Ok(StoreEmpty.into())
    }

    async fn is_healed(&self, ctx: &FaultContext) -> Proven {
        let dataset = self.dataset().await?;
        let takes_data = || dataset.takes_data();
        ctx.poll(Pace::BackOff, &format!("{} to accept writes", self.store), SHOWS_WITHIN, takes_data).await?;
        Ok(StoreTakesData.into())
    }
}
