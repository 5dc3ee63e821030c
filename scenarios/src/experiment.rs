//! The runner of experiments: control, injection, observation, healing, recovery and judgement.
//!
//! An [`Experiment`] says which clients run, which faults it has, and what must hold. [`run`] does the rest.

use crate::clients::{Fleet, Histories, Load, Writers, checks, now_us, start_load, start_probes, start_probes_with};
use futures::future::try_join_all;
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

    /// What the system goes through in a step, for results that the runner records.
    /// It is asked for after the step's faults.
    fn situation(&self, _step: usize) -> Option<Situation> {
        None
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

    /// Checks what the clients recorded, if at least one step was taken.
    fn judge(&self, ctx: &ScenarioContext, record: &Record<Self::Seen>);
}

/// Who uses the system during an experiment.
#[derive(Debug, Clone, Copy)]
pub enum Clients {
    /// The clients of stores, pipelines and records. The experiment judges the data of the first two.
    OfData(Load),
    /// Requests to every Service.
    OfServices,
    /// Requests to every Service, and beside them the clients of stores, pipelines and records with this load.
    /// The runner judges their data.
    All(Load),
}

/// The running clients.
pub struct Stage<'a> {
    /// Its endpoints are those that answer without a fault.
    pub ctx: &'a ScenarioContext,
    /// The client of the Services, or with [`Clients::OfData`] those of the data.
    pub fleet: Fleet<'a>,
    /// The clients beside that of the Services.
    pub writers: Option<Writers<'a>>,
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
    /// From the first injection until the end of the last recovery.
    pub until_recovered: TimeWindow,
}

/// Responses from each Service that show that it is available. More would dilute the share of failed requests.
pub const SERVED: u64 = 50;

pub const SERVED_WITHIN: Duration = Duration::from_secs(30);

impl<'a> Stage<'a> {
    fn fleets(&mut self) -> impl Iterator<Item = &mut Fleet<'a>> {
        std::iter::once(&mut self.fleet).chain(self.writers.as_mut().map(Writers::fleet_mut))
    }

    /// As [`Fleet::enter`], for all clients.
    pub fn enter(&mut self, situation: &Situation) {
        self.fleets().for_each(|fleet| fleet.enter(situation.clone()));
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
            histories.extend(writers.fleet().peek().await?);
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

impl<T> Record<T> {
    /// Checks that Services with several pods were served in the window, with the default limit of unavailability.
    pub fn check_services(&self, ctx: &ScenarioContext, situation: &Situation, window: TimeWindow) {
        checks::services_served(ctx, &self.histories, situation, window, checks::SHORTEST_LIMIT);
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
    let mut is_steady = false;
    let mut recovered_us = 0;
    for step in 0..experiment.prepare(&on).await? {
        let faults = experiment.faults(&on, step).await?;
        if faults.is_empty() {
            continue;
        }
        is_steady = false;
        experiment.situation(step).iter().for_each(|situation| on.enter(situation));
        let observe = Box::pin(observe(&mut experiment, &on, step, &mut steps));
        let Some(observed) = ctx.with_faults(faults, &on.control, observe).await? else { break };
        is_steady = experiment.recover(&mut on, step, &observed).await?;
        recovered_us = now_us();
        steps.push(observed);
        if !is_steady {
            break;
        }
    }
    let histories = on.fleet.finish_after_recovery(is_steady).await?;
    let (Some(first), Some(last)) = (steps.first(), steps.last()) else {
        return Writers::conclude(on.writers, None).await;
    };
    let during = TimeWindow { from_us: first.injected_us, to_us: last.observed_us };
    let of_writers = match on.writers {
        Some(writers) => Some(writers.judge(is_steady).await?),
        None => None,
    };
    ctx.phase(Phase::Judge);
    let until_recovered = TimeWindow { to_us: recovered_us, ..during };
    experiment.judge(ctx, &Record { histories, of_writers, steps, during, until_recovered });
    Ok(())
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
    let histories = on.fleet.so_far("preview").await?;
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
    let mut record = Record { histories, of_writers: None, steps: all, during, until_recovered: during };
    experiment.judge(&preview, &record);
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
            let (control, writers) = Writers::start_with(ctx, narrowed, control, load).await?;
            Stage { ctx, fleet, writers, control }
        }
    }))
}
