//! The runner of experiments: control, injection, observation, healing, recovery and judgement.
//!
//! An [`Experiment`] says which clients run, which faults it has, and what must hold. [`run`] does the rest.

use crate::clients::{
    Fleet, Histories, Load, StatedLimits, now_us, start_load, start_probes, start_probes_with, start_writers,
};
use futures::future::{OptionFuture, try_join_all};
use gauntlet_chaos::Fault;
use gauntlet_core::checks::kinds::STEADY_STATE;
use gauntlet_core::event::Phase;
use gauntlet_core::{Control, Error, Situation};
use gauntlet_engine::ScenarioContext;
pub use gauntlet_engine::experiment::Observed;
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_histories::history::History;
use std::collections::BTreeMap;
use std::sync::OnceLock;
use std::time::Duration;

/// The faults of one step, which are injected together.
pub type Faults = Vec<Box<dyn Fault>>;

/// Puts faults of one type into a list for a step.
pub fn faults<F: Fault + 'static>(faults: impl IntoIterator<Item = F>) -> Faults {
    faults.into_iter().map(|fault| Box::new(fault) as Box<dyn Fault>).collect()
}

/// Steps that each inject faults under the same load. Steps are counted from 0.
pub trait Experiment: Send {
    /// What is seen while the faults of a step are in place.
    type Seen: Send + Sync;

    fn clients(&self) -> Clients {
        Clients::All(Load::every_ms(50))
    }

    /// Runs after the control, and returns the number of steps. With none, a result must say why.
    fn prepare(&mut self, _on: &Stage<'_>) -> impl Future<Output = Result<usize, Error>> + Send {
        async { Ok(1) }
    }

    /// What the system goes through in a step, in the words of its results. It is asked for after the step's faults.
    fn situation(&self, step: usize) -> Situation;

    /// The limits that the contract states for a step, in place of the judge's defaults.
    fn limits(&self, _ctx: &ScenarioContext, _step: usize) -> Vec<StatedLimits> {
        vec![]
    }

    /// A step without faults is left out.
    fn faults(&mut self, on: &Stage<'_>, step: usize) -> impl Future<Output = Result<Faults, Error>> + Send;

    /// Runs once the faults are proven to have an effect. They are healed when it returns.
    fn observe(&mut self, on: &Stage<'_>, step: usize) -> impl Future<Output = Result<Self::Seen, Error>> + Send;

    /// Checks that the system recovers, and returns whether it has. Otherwise no further step is taken.
    fn recover(
        &mut self,
        on: &mut Stage<'_>,
        step: usize,
        observed: &Observed<Self::Seen>,
    ) -> impl Future<Output = Result<bool, Error>> + Send;

    /// Adds checks to those of the judge, if at least one step was taken.
    fn add_checks(&self, _ctx: &ScenarioContext, _record: &Record<Self::Seen>) {}
}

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

/// The running clients.
pub struct Stage<'a> {
    /// Its endpoints are those that answer without a fault.
    pub ctx: &'a ScenarioContext,
    /// The client of the Services, or with [`Clients::OfData`] those of the data.
    pub fleet: Fleet<'a>,
    /// The clients beside that of the Services.
    pub writers: Option<Fleet<'a>>,
    control: Control,
}

/// What happened in an experiment.
pub struct Record<T> {
    /// Those of [`Stage::fleet`].
    pub histories: Histories,
    /// Those of [`Stage::writers`].
    pub of_writers: Option<Histories>,
    /// The steps that were taken; at least one.
    pub steps: Vec<Observed<T>>,
    /// From the first injection until the faults of the last step began to be healed.
    pub during: TimeWindow,
}

/// Responses from each Service that show that it is available. More would dilute the share of failed requests.
pub const SERVED: u64 = 50;

pub const SERVED_WITHIN: Duration = Duration::from_secs(30);

impl<'a> Stage<'a> {
    fn fleets(&mut self) -> impl Iterator<Item = &mut Fleet<'a>> {
        std::iter::once(&mut self.fleet).chain(&mut self.writers)
    }

    /// Judges all clients, and returns the histories of [`Stage::fleet`] and of [`Stage::writers`].
    async fn finish(self, is_steady: bool) -> Result<(Histories, Option<Histories>), Error> {
        let histories = self.fleet.finish_after_recovery(is_steady).await;
        let of_writers = OptionFuture::from(self.writers.map(|fleet| fleet.finish_after_recovery(is_steady))).await;
        Ok((histories?, of_writers.transpose()?))
    }

    /// Checks that the steady state returns `within` this time, and that all clients are served again.
    /// Returns whether both hold.
    ///
    /// # Errors
    /// A history could not be fetched.
    pub async fn check_recovery(
        &mut self,
        promise: &str,
        situation: &Situation,
        within: Duration,
    ) -> Result<bool, Error> {
        if !self.ctx.check_steady_state(&self.ctx.check(STEADY_STATE, promise).when(situation.clone()), within).await {
            return Ok(false);
        }
        let checks: Vec<_> = self.fleets().map(Fleet::has_recovered).collect();
        Ok(try_join_all(checks).await?.into_iter().all(|has_recovered| has_recovered))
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

    /// Checks that the steady state returns within the contract's time, and returns whether it does.
    pub async fn check_steady_state(&self, promise: &str, situation: Situation) -> bool {
        let check = self.ctx.check(STEADY_STATE, promise).when(situation);
        self.ctx.check_steady_state(&check, self.ctx.deployment().contract.steady_state.within.0).await
    }

    /// Waits until every Service has answered again. The histories show which has not.
    ///
    /// # Errors
    /// The client does not answer.
    pub async fn await_service(&self) -> Result<(), Error> {
        self.fleet.await_service(SERVED, SERVED_WITHIN).await
    }
}

/// Runs the clients without a fault, and then through the experiment's steps.
/// A fault without proof of its effect ends the experiment, and makes the verdict inconclusive.
///
/// # Errors
/// Clients or faults could not be handled. The engine heals what is left.
pub async fn run(ctx: &ScenarioContext, mut experiment: impl Experiment) -> Result<(), Error> {
    let narrowed = OnceLock::new();
    let Some(mut on) = start(ctx, &narrowed, experiment.clients()).await? else { return Ok(()) };
    let ctx = on.ctx;
    let mut steps = Vec::new();
    let taken = take_steps(&mut experiment, &mut on, &mut steps).await;
    // An error does not take back what clients have seen under a fault.
    let is_steady = if ctx.fault_intervals().is_empty() { taken.clone()? } else { matches!(taken, Ok(true)) };
    let finished = on.finish(is_steady).await;
    taken?;
    let (histories, of_writers) = finished?;
    let (Some(first), Some(last)) = (steps.first(), steps.last()) else { return Ok(()) };
    let during = TimeWindow { from_us: first.injected_us, to_us: last.observed_us };
    ctx.phase(Phase::Judge);
    experiment.add_checks(ctx, &Record { histories, of_writers, steps, during });
    Ok(())
}

/// Adds each step that was taken to `steps`, and returns whether the system has recovered from the last.
async fn take_steps<E: Experiment>(
    experiment: &mut E,
    on: &mut Stage<'_>,
    steps: &mut Vec<Observed<E::Seen>>,
) -> Result<bool, Error> {
    for step in 0..experiment.prepare(on).await? {
        let faults = experiment.faults(on, step).await?;
        if faults.is_empty() {
            continue;
        }
        let limits = experiment.limits(on.ctx, step);
        on.fleets().for_each(|fleet| fleet.enter_with(experiment.situation(step), limits.clone()));
        let observe = Box::pin(observe(experiment, on, step, steps));
        let Some(observed) = on.ctx.with_faults(faults, &on.control, observe).await? else { return Ok(false) };
        let recovery = experiment.recover(on, step, &observed).await;
        steps.push(observed);
        if !recovery? {
            return Ok(false);
        }
    }
    Ok(!steps.is_empty())
}

/// Observes a step. A run that pauses at a failure also judges the histories so far, since most failures would
/// otherwise show only when the fault is gone. `steps` are those before, and stay as they are.
async fn observe<E: Experiment>(
    experiment: &mut E,
    on: &Stage<'_>,
    step: usize,
    steps: &mut Vec<Observed<E::Seen>>,
) -> Result<E::Seen, Error> {
    let from_us = now_us();
    let seen = experiment.observe(on, step).await?;
    let Some(preview) = on.ctx.preview() else { return Ok(seen) };
    let to_us = now_us();
    let histories = on.fleet.preview(&preview).await?;
    if let Some(writers) = &on.writers {
        writers.preview(&preview).await?;
    }
    let during = TimeWindow { from_us, to_us };
    let mut all = std::mem::take(steps);
    all.push(Observed {
        seen,
        injected_us: from_us,
        effective_us: from_us,
        observed_us: to_us,
        first_healed_us: to_us,
        healed_us: to_us,
    });
    let mut record = Record { histories, of_writers: None, steps: all, during };
    experiment.add_checks(&preview, &record);
    let own = record.steps.pop().ok_or_else(|| Error::harness("the record of the step is gone"))?;
    *steps = record.steps;
    Ok(own.seen)
}

/// Runs the control and starts the clients. `None` if no Service answers without a fault.
async fn start<'a>(
    ctx: &'a ScenarioContext,
    narrowed: &'a OnceLock<ScenarioContext>,
    clients: Clients,
) -> Result<Option<Stage<'a>>, Error> {
    Ok(Some(match clients {
        Clients::OfData(load) => {
            let (control, fleet) = start_load(ctx, load).await?;
            Stage { ctx, fleet, writers: None, control }
        }
        Clients::OfServices => {
            let Some((ctx, control, fleet)) = start_probes(ctx, narrowed).await? else { return Ok(None) };
            Stage { ctx, fleet, writers: None, control }
        }
        Clients::All(load) => {
            let of_services = Load { is_patient: load.is_patient, ..Load::SERVICES };
            let Some((ctx, control, fleet)) = start_probes_with(ctx, narrowed, of_services).await? else {
                return Ok(None);
            };
            let (control, writers) = start_writers(ctx, narrowed, control, load).await?;
            Stage { ctx, fleet, writers, control }
        }
    }))
}
