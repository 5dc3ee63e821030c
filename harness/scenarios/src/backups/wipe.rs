//! A fault that deletes all data through the store's own commands, as an administrator might by mistake. Healing needs
//! no action, because the empty store accepts writes.

use super::dataset::TestDataset;
use async_trait::async_trait;
use gauntlet_cluster::poll::poll_until;
use gauntlet_faults::fault::FaultContext;
use gauntlet_faults::wipe::StoreWiped;
use gauntlet_faults::{Disturbance, Fault};
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_recording::Proof;
use std::sync::Arc;
use std::time::Duration;

findings! {
    StoreEmpty = "store-empty" => "none of the previous data can be read";
    StoreTakesData = "store-takes-data" => "the store accepts writes";
}

const SHOWS_WITHIN: Duration = Duration::from_secs(60);

pub struct Wipe<'a> {
    pub store: String,
    pub dataset: &'a TestDataset<'a>,
}

#[async_trait]
impl Fault for Wipe<'_> {
    fn disturbance(&self) -> Arc<dyn Disturbance> {
        Arc::new(StoreWiped { store: self.store.clone() })
    }

    async fn act(&mut self, _: &FaultContext) -> Result<(), Error> {
        self.dataset.wipe().await
    }

    async fn took_effect(&self, fault_context: &FaultContext) -> Proof {
        self.prove(fault_context, &format!("{} to be empty", self.store), StoreState::Empty).await
    }

    async fn is_healed(&self, fault_context: &FaultContext) -> Proof {
        self.prove(fault_context, &format!("{} to accept writes", self.store), StoreState::TakesData).await
    }
}

/// The state to wait for.
#[derive(Clone, Copy)]
enum StoreState {
    Empty,
    TakesData,
}

impl Wipe<'_> {
    async fn observe_state(&self, wanted: StoreState) -> Result<Finding, String> {
        if matches!(wanted, StoreState::TakesData) {
            return self.dataset.takes_data().await.map(|()| Finding::from(StoreTakesData));
        }
        let dump = self.dataset.dump().await?;
        if dump.is_empty() { Ok(StoreEmpty.into()) } else { Err(format!("still there: {}", dump.summary())) }
    }

    async fn prove(&self, fault_context: &FaultContext, what: &str, wanted: StoreState) -> Proof {
        let poll = async || self.observe_state(wanted).await;
        let polled = poll_until(fault_context.progress.as_ref(), what, SHOWS_WITHIN, poll).await;
        polled.map_or_else(|late| Proof::Missing(late.into()), Proof::Shown)
    }
}
