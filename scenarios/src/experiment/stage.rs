//! The clients of an experiment, from their control to the judgement of their histories.

use crate::clients::{
    Fleet, Histories, Load, StatedLimits, start_load, start_probes, start_probes_with, start_writers,
};
use futures::future::{OptionFuture, try_join_all};
use gauntlet_core::{Control, Error, Situation};
use gauntlet_engine::ScenarioContext;
use gauntlet_histories::history::History;
use std::collections::BTreeMap;
use std::sync::OnceLock;
use std::time::Duration;

/// Responses from each Service that show that it is available. More would dilute the share of failed requests.
pub const SERVED: u64 = 50;

pub const SERVED_WITHIN: Duration = Duration::from_secs(30);

/// Who uses the system during an experiment.
#[derive(Debug, Clone, Copy)]
pub enum Clients {
    /// The clients of stores, pipelines and records.
    OfData(Load),
    /// Requests to every Service.
    OfServices,
    /// Requests to every Service, and beside them the clients of stores, pipelines and records with this load.
    All(Load),
}

impl Clients {
    pub const USUAL: Self = Self::All(Load::every_ms(50));
}

/// The running clients.
pub struct Stage<'a> {
    /// Its endpoints are those that answer without a fault.
    pub ctx: &'a ScenarioContext,
    /// The client of the Services, or with [`Clients::OfData`] those of the data.
    pub fleet: Fleet<'a>,
    /// The clients beside that of the Services.
    pub writers: Option<Fleet<'a>>,
    pub control: Control,
}

impl<'a> Stage<'a> {
    /// Runs the control and starts the clients. `None` if no Service answers without a fault.
    /// `narrowed` keeps the context without the Services that do not.
    ///
    /// # Errors
    /// The clients could not be started.
    pub async fn start(
        ctx: &'a ScenarioContext,
        narrowed: &'a OnceLock<ScenarioContext>,
        clients: Clients,
    ) -> Result<Option<Self>, Error> {
        Ok(Some(match clients {
            Clients::OfData(load) => {
                let (control, fleet) = start_load(ctx, load).await?;
                Self { ctx, fleet, writers: None, control }
            }
            Clients::OfServices => {
                let Some((ctx, control, fleet)) = start_probes(ctx, narrowed).await? else { return Ok(None) };
                Self { ctx, fleet, writers: None, control }
            }
            Clients::All(load) => {
                let of_services = Load { is_patient: load.is_patient, ..Load::SERVICES };
                let Some((ctx, control, fleet)) = start_probes_with(ctx, narrowed, of_services).await? else {
                    return Ok(None);
                };
                let (control, writers) = start_writers(ctx, narrowed, control, load).await?;
                Self { ctx, fleet, writers, control }
            }
        }))
    }

    fn fleets(&mut self) -> impl Iterator<Item = &mut Fleet<'a>> {
        std::iter::once(&mut self.fleet).chain(&mut self.writers)
    }

    /// Names what the system goes through from now on, and the limits that are stated for it.
    pub fn enter(&mut self, situation: &Situation, limits: &[StatedLimits]) {
        self.fleets().for_each(|fleet| fleet.enter_with(situation.clone(), limits.to_vec()));
    }

    /// Waits for a success of every client. An outage counts from the last one, which would be in the step before.
    pub(super) async fn separate_steps(&self) -> Result<(), Error> {
        let waits: Vec<_> =
            std::iter::once(&self.fleet).chain(&self.writers).map(|it| it.progress(1, SERVED_WITHIN)).collect();
        try_join_all(waits).await.map(drop)
    }

    /// Checks that stores have their members and all clients are served again, and returns whether both hold.
    pub(super) async fn have_clients_recovered(&mut self) -> Result<bool, Error> {
        let checks: Vec<_> = self.fleets().map(Fleet::has_recovered).collect();
        Ok(try_join_all(checks).await?.into_iter().all(|has_recovered| has_recovered))
    }

    /// Judges all clients, and returns the histories of [`Stage::fleet`] and of [`Stage::writers`].
    /// `recovery` says whether the system is steady. An error does not take back what clients have seen under a fault.
    ///
    /// # Errors
    /// That of `recovery`, or a history could not be fetched.
    pub async fn finish(self, recovery: Result<bool, Error>) -> Result<(Histories, Option<Histories>), Error> {
        let is_steady =
            if self.ctx.fault_intervals().is_empty() { recovery.clone()? } else { matches!(recovery, Ok(true)) };
        let histories = self.fleet.finish_after_recovery(is_steady).await;
        let of_writers = OptionFuture::from(self.writers.map(|fleet| fleet.finish_after_recovery(is_steady))).await;
        recovery?;
        Ok((histories?, of_writers.transpose()?))
    }

    /// As [`Fleet::peek`], for all clients.
    ///
    /// # Errors
    /// A history could not be fetched.
    pub async fn peek(&self) -> Result<BTreeMap<&'a str, History>, Error> {
        let mut histories = self.fleet.peek().await?;
        if let Some(writers) = &self.writers {
            histories.extend(writers.peek().await?);
        }
        Ok(histories)
    }

    /// Waits until every Service has answered again. The histories show which has not.
    ///
    /// # Errors
    /// The client does not answer.
    pub async fn await_service(&self) -> Result<(), Error> {
        self.fleet.await_service(SERVED, SERVED_WITHIN).await
    }
}
