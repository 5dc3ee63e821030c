//! Deletes everything in a store through the store itself, as somebody might by mistake. Nothing has to be done to
//! heal it: the empty store takes new data.

use super::dataset::TestDataset;
use async_trait::async_trait;
use gauntlet_chaos::fault::FaultContext;
use gauntlet_chaos::{Disturbance, Fault};
use gauntlet_cluster::poll::poll_until;
use gauntlet_core::{Error, Observed, Proof};
use std::time::Duration;

const SHOWS_WITHIN: Duration = Duration::from_secs(60);

pub struct Wipe<'a, K: TestDataset> {
    pub store: String,
    pub kept: &'a K,
}

#[async_trait]
impl<K: TestDataset> Fault for Wipe<'_, K> {
    fn disturbance(&self) -> Disturbance {
        Disturbance::Wipe { store: self.store.clone() }
    }

    async fn act(&mut self, _: &FaultContext) -> Result<(), Error> {
        self.kept.wipe().await
    }

    async fn took_effect(&self, fault_context: &FaultContext) -> Proof {
        self.shown(fault_context, &format!("{} to be empty", self.store), StoreState::Empty).await
    }

    async fn is_healed(&self, fault_context: &FaultContext) -> Proof {
        self.shown(fault_context, &format!("{} to take data", self.store), StoreState::TakesData).await
    }
}

/// What is waited for.
#[derive(Clone, Copy)]
enum StoreState {
    Empty,
    TakesData,
}

impl<K: TestDataset> Wipe<'_, K> {
    async fn look(&self, wanted: StoreState) -> Result<Observed, String> {
        if matches!(wanted, StoreState::TakesData) {
            return self.kept.takes_data().await.map(|()| Observed::StoreTakesData);
        }
        let dump = self.kept.dump().await?;
        if self.kept.is_empty(&dump) {
            Ok(Observed::StoreEmpty)
        } else {
            Err(format!("still there: {}", self.kept.summary(&dump)))
        }
    }

    async fn shown(&self, fault_context: &FaultContext, what: &str, wanted: StoreState) -> Proof {
        let look = async || self.look(wanted).await;
        let shown = poll_until(fault_context.progress.as_ref(), what, SHOWS_WITHIN, look).await;
        shown.map_or_else(|late| Proof::Missing(late.to_string()), Proof::Shown)
    }
}
