//! The one interpreter of schedules: it runs their steps under load, checks the recovery from each, and has the
//! histories judged.
//!
//! - [`file`]: plans and runs an experiment that is written in a file; `turns`: its placeholders; `written`: its checks
//! - `store`: the stores for which such an experiment runs, and its checks of them; [`nodes`]: those of lost nodes
//! - `unjudged`: the checks that had nothing to judge
//! - `stage`: the clients and their control
//! - `observer`: what a scenario adds to its schedule
//! - `step`: one step, from its first fault to the recovery; `actions`: what happens meanwhile
//! - `injector`: acts on the cluster for the timeline
//! - [`victims`]: from roles to pods; [`faults`]: from those to faults

mod actions;
pub mod faults;
pub mod file;
mod injector;
pub mod nodes;
mod observer;
mod stage;
mod step;
mod store;
mod turns;
mod unjudged;
pub mod victims;
mod written;

pub use observer::{Observer, Record, Terms, Times};
pub use stage::Stage;

use crate::clients::{Load, SERVED_WITHIN};
use crate::schedule::{self, Schedule, Step};
use futures::FutureExt;
use futures::future::BoxFuture;
use gauntlet_core::error::WithContext;
use gauntlet_core::event::Phase;
use gauntlet_core::{Error, Situation, findings};
use gauntlet_engine::ScenarioContext;
use step::{Played, StepRun};

findings! {
    StepsLeftOut { after: String } = "steps-left-out"
        => format!("not tested: the further steps of a scenario, since the system did not recover {after}");
}

/// A schedule, with its load and the words of its results.
pub struct Experiment {
    steps: Vec<Step>,
    load: Load,
    /// The id of the promise that the system recovers.
    promise: String,
    situation: Situation,
    /// The experiment as its file has it.
    definition: Option<Schedule>,
}

impl Experiment {
    /// Under the usual load of all clients.
    pub fn new(promise: &str, situation: Situation, steps: impl IntoIterator<Item = Step>) -> Self {
        Self {
            steps: steps.into_iter().collect(),
            load: Load::USUAL,
            promise: promise.to_owned(),
            situation,
            definition: None,
        }
    }

    #[must_use]
    pub fn with_load(self, load: Load) -> Self {
        Self { load, ..self }
    }

    /// Names what is saved for a replay, in place of the steps that were taken.
    #[must_use]
    pub fn defined_by(self, definition: Schedule) -> Self {
        Self { definition: Some(definition), ..self }
    }

    /// Runs the clients without a fault, and then through the steps. A step from which the system does not recover is
    /// the last. So is one with a fault whose effect is not proven, which makes the verdict inconclusive.
    ///
    /// # Errors
    /// Clients or faults could not be handled. The engine heals what is left.
    pub fn run<'a>(self, ctx: &'a ScenarioContext, observer: &'a mut dyn Observer) -> BoxFuture<'a, Result<(), Error>> {
        let run = async move {
            let Some(stage) = Stage::start(ctx, self.load).await? else { return Ok(()) };
            self.run_on(stage, observer).await.map(drop)
        };
        run.boxed()
    }

    /// As [`Self::run`], with clients that already run.
    ///
    /// # Errors
    /// As [`Self::run`].
    pub async fn run_on(&self, mut stage: Stage<'_>, observer: &mut dyn Observer) -> Result<Record, Error> {
        let ctx = stage.ctx;
        let mut taken = Vec::new();
        let recovery = self.take_steps(&mut stage, observer, &mut taken).boxed().await;
        let has_recovered = matches!(recovery, Ok(true));
        let histories = stage.finish(recovery).boxed().await?;
        let (steps, injections_us) = taken.into_iter().map(|played| (played.times, played.injections_us)).unzip();
        let record = Record { histories, steps, injections_us, has_recovered };
        if !record.steps.is_empty() {
            ctx.phase(Phase::Judge);
            observer.add_checks(ctx, &record);
        }
        Ok(record)
    }

    /// Adds each step that was taken, and returns whether the system has recovered from the last.
    async fn take_steps(
        &self,
        stage: &mut Stage<'_>,
        observer: &mut dyn Observer,
        taken: &mut Vec<Played>,
    ) -> Result<bool, Error> {
        let mut replay = Vec::new();
        for (number, step) in self.steps.iter().enumerate() {
            let mut terms = Terms::new(step, &self.promise, self.situation.clone());
            if !observer.before(stage, number, &mut terms).await? {
                continue;
            }
            // A drain in an earlier step would have evicted it.
            let witness = faults::start_witness(stage.ctx, step).await?;
            stage.fleet.enter_with(terms.situation.clone(), terms.limits.clone());
            if !taken.is_empty() {
                // An outage counts from the last success, which would be in the step before.
                stage.fleet.progress(1, SERVED_WITHIN).await?;
            }
            let step = &terms.reduced.take().unwrap_or_else(|| step.clone());
            let run = StepRun { step, number, promise: &self.promise, terms };
            let played = run.play(stage, observer).boxed().await?;
            if let Some(witness) = witness {
                witness.remove().await?;
            }
            let Some(played) = played else { return Ok(false) };
            taken.push(played.clone());
            replay.push(played.replay(step));
            save(stage.ctx, self.definition.as_ref().unwrap_or(&Schedule::new(&stage.ctx.slug(), replay.clone())))?;
            if !run.recover(stage, observer, &played).boxed().await? {
                // That failure may be accepted. Faults that may be skipped leave no gap.
                if number + 1 < self.steps.len() && !run.terms.may_skip_faults {
                    stage.ctx.remark(StepsLeftOut { after: run.terms.situation.after() });
                }
                return Ok(false);
            }
        }
        Ok(!taken.is_empty())
    }
}

/// Writes an experiment into the scenario's folder, for a replay.
fn save(ctx: &ScenarioContext, replay: &Schedule) -> Result<(), Error> {
    let path = ctx.folder.join(format!("schedule-{}.yaml", ctx.slug()));
    std::fs::write(&path, schedule::print(replay, &ctx.redactor))
        .with_context(|| format!("cannot write {}", path.display()))
}
