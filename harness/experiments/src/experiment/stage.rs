//! The clients of an experiment, from their control to the judgement of their histories.

use crate::clients::{Client, Fleet, Histories, Load, start_all};
use gauntlet_core::{Control, Error};
use gauntlet_engine::ScenarioContext;

/// The running clients: all that the model allows.
pub struct Stage<'a> {
    pub ctx: &'a ScenarioContext,
    pub fleet: Fleet<'a>,
    pub control: Control,
}

impl<'a> Stage<'a> {
    /// Starts the clients, and runs their control. `None` if nothing answers without a fault.
    ///
    /// # Errors
    /// The clients could not be started.
    pub async fn start(ctx: &'a ScenarioContext, load: Load) -> Result<Option<Self>, Error> {
        Self::start_series(ctx, 1, load, vec![]).await
    }

    /// As [`Self::start`], with the arguments of [`start_all`].
    ///
    /// # Errors
    /// As [`Self::start`].
    pub async fn start_series(
        ctx: &'a ScenarioContext,
        series: usize,
        load: Load,
        further: Vec<Client<'a>>,
    ) -> Result<Option<Self>, Error> {
        let started = Box::pin(start_all(ctx, series, load, further)).await?;
        Ok(started.map(|(control, fleet)| Self { ctx, fleet, control }))
    }

    /// Judges all clients, and returns their histories. `recovery` says whether the system is steady.
    /// An error does not take back what clients have seen under a fault.
    ///
    /// # Errors
    /// That of `recovery`, or a history could not be fetched.
    pub async fn finish(self, recovery: Result<bool, Error>) -> Result<Histories, Error> {
        let is_steady =
            if self.ctx.fault_intervals().is_empty() { recovery.clone()? } else { matches!(recovery, Ok(true)) };
        let histories = self.fleet.finish_after_recovery(is_steady).await;
        recovery.and(histories)
    }
}
