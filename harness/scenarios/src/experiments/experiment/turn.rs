//! Runs one step: injects its faults while its actions run, heals them, and then checks the recovery.

use super::injector::LiveInjector;
use super::running::RunningExperiment;
use super::samplers::{self, Moment};
use super::selection::Selection;
use super::stage::Stage;
use super::{actions, settling};
use crate::clients::SERVED_WITHIN;
use crate::experiments::replacement::configuration::Configuration;
use crate::experiments::replacement::new_client::dismiss_refused;
use crate::experiments::schedule::timeline::{StopReason, Timeline};
use crate::experiments::schedule::{Action, Step};
use futures::FutureExt;
use futures::future::try_join;
use gauntlet_checks::experiment::Source;
use gauntlet_checks::experiment::recording::Effect;
use gauntlet_checks::experiment::terms::Terms;
use gauntlet_checks::kinds::STEADY_STATE;
use gauntlet_faults::{Fault, victims};
use gauntlet_findings::Error;
use gauntlet_model::Situation;
use gauntlet_recording::Check;
use gauntlet_recording::event::Phase;
use std::collections::{BTreeMap, BTreeSet};
use tokio::sync::watch;

/// How many operations of each client that writes succeed before another attempt, so that the system is busy again.
const BEFORE_ATTEMPT: u64 = 50;

/// One run of a step, with real names in place of the step's placeholder.
pub struct Turn<'a> {
    pub selection: Selection<'a>,
    /// The attempt of the step, counted from 1.
    pub attempt: u8,
    pub terms: Terms,
    /// A more precise situation for the steady-state check, if there is one.
    pub recovers_from: Option<Situation>,
    /// What happens if a fault finds no target or has no proven effect. If `true`, only the step's remaining faults are
    /// skipped. If `false`, the whole experiment ends.
    pub may_skip_faults: bool,
}

/// The outcome of a step whose faults were proven, or were allowed to be skipped.
pub struct Ending {
    /// Whether the system has recovered, and is fit for a further step.
    pub is_healthy_again: bool,
    /// Whether a check asks for another attempt.
    pub asks_again: bool,
    /// When each injection began, by the index of the fault. In microseconds since 1970.
    pub injections_us: BTreeMap<usize, u64>,
}

/// A step whose faults are healed.
struct InjectionOutcome {
    injections_us: BTreeMap<usize, u64>,
    /// Why a fault has found no target.
    target_error: Option<Error>,
    halt: Option<StopReason>,
    /// Whether an action or a wait has failed.
    has_failed: bool,
}

impl<'a> Turn<'a> {
    fn experiment(&self) -> &'a RunningExperiment<'a> {
        self.selection.experiment
    }

    fn step(&self) -> &'a Step {
        self.selection.step
    }

    fn steady_state(&self) -> Check {
        let situation = self.recovers_from.as_ref().unwrap_or(&self.terms.situation);
        self.experiment().ctx.check(STEADY_STATE, &self.terms.promise).when(situation.clone())
    }

    /// Runs the step. Returns `None` if a fault had no proven effect, which makes the verdict inconclusive.
    ///
    /// # Errors
    /// An error occurred while running the clients or the faults. The engine heals any faults that are still in place.
    pub async fn take(&self) -> Result<Option<Ending>, Error> {
        let experiment = self.experiment();
        if self.attempt > 1 {
            experiment.fleet.await_writers(BEFORE_ATTEMPT, self.terms.recovers_within).await?;
        }
        let interval = experiment.recorder.begin(self.terms.clone());
        experiment.recorder.write(|recording| {
            let interval = &mut recording.intervals[interval];
            interval.attempt = self.attempt;
            interval.is_last_attempt = self.step().attempts.is_none_or(|attempts| self.attempt >= attempts.get());
        });
        let stage = Stage { experiment, interval };
        let moments = watch::Sender::default();
        samplers::beside(stage, &self.sources(), &[self.step()], &moments, self.play(stage, &moments).boxed()).await
    }

    /// What the step's checks and the end of its faults read.
    fn sources(&self) -> BTreeSet<Source> {
        let ctx = self.experiment().ctx;
        let step = self.step();
        let mut sources: BTreeSet<Source> =
            step.checks.iter().flat_map(|check| check.definition().reads).copied().collect();
        let is_store = |name: &&str| {
            victims::workload(ctx, name).is_ok_and(|workload| victims::store_of(ctx, &workload).is_some())
        };
        for timed in step.faults.iter().filter(|timed| step.settles(timed)) {
            let is_on_pods = timed.fault.pods().is_some() && timed.fault.workloads().iter().any(is_store);
            let shape = timed.fault.shape();
            match shape.effect {
                _ if shape.hits_majority => false,
                Effect::SentinelsDown => sources.insert(Source::Sentinels),
                Effect::Down | Effect::Silent | Effect::CutFromPeers if is_on_pods => sources.insert(Source::Stores),
                _ => timed.fault.is_node_outage() && sources.insert(Source::Shards),
            };
        }
        sources
    }

    async fn play(&self, stage: Stage<'_>, moments: &watch::Sender<Moment>) -> Result<Option<Ending>, Error> {
        let RunningExperiment { ctx, fleet, recorder, .. } = self.experiment();
        let step = self.step();
        let is_first = self.selection.number == 0;
        let mut probe_pods = Vec::new();
        for timed in &step.faults {
            probe_pods.extend(timed.fault.kind().before_step(ctx).await?);
        }
        fleet.enter(self.terms.situation.clone(), self.terms.limits.clone());
        if !is_first {
            // Wait until the clients have had a successful operation in this step. An outage is measured from the last
            // success, which would otherwise be in the previous step.
            fleet.progress(1, SERVED_WITHIN).await?;
        }
        let injected = self.inject_and_heal(stage).boxed().await?;
        for probe_pod in probe_pods {
            probe_pod.remove().await?;
        }
        if injected.halt == Some(StopReason::Unproven) && !self.may_skip_faults {
            return Ok(None);
        }
        ctx.phase(Phase::Recovery);
        self.dismiss_refused_clients().await?;
        recorder.pose(stage.interval, step.checks.iter().map(|check| check.value));
        moments.send_replace(Moment::Healed);
        // If one of these waits fails, the later ones are skipped.
        let has_recovered = !recorder.decide(stage.interval).await?.ends_experiment
            && !injected.has_failed
            && (self.has_ended_steady()
                || ctx.check_steady_state(&self.steady_state(), self.terms.recovers_within).await)
            && fleet.has_recovered().await?;
        recorder.recovered(stage.interval, has_recovered);
        moments.send_replace(Moment::Recovered);
        let decided = recorder.decide(stage.interval).await?;
        let is_healthy_again = has_recovered && !decided.ends_experiment;
        if is_healthy_again {
            self.explain_halt(&injected)?;
        }
        Ok(Some(Ending { is_healthy_again, asks_again: decided.asks_again, injections_us: injected.injections_us }))
    }

    async fn inject_and_heal(&self, stage: Stage<'_>) -> Result<InjectionOutcome, Error> {
        let ctx = self.experiment().ctx;
        let injector = LiveInjector::new(&self.selection, stage, &self.terms, self.steady_state()).await?;
        let timeline = Timeline::new(self.step(), &injector);
        ctx.phase(Phase::Inject);
        let ended = try_join(timeline.play(), self.act(stage, &timeline).boxed()).await;
        if let Err(error) = &ended {
            ctx.suspect(error.message.clone());
        }
        ctx.phase(Phase::Heal);
        let healed = timeline.heal_all().await;
        let (halt, has_passed) = ended?;
        healed?;
        stage.experiment.recorder.healed(stage.interval);
        let halt = if injector.has_failed() { Some(StopReason::Failed) } else { halt };
        Ok(InjectionOutcome {
            has_failed: !has_passed || halt == Some(StopReason::Failed),
            halt,
            injections_us: injector.injections_us(),
            target_error: injector.target_error(),
        })
    }

    /// Takes the actions under `meanwhile`, and returns whether they have passed. Without any, waits for the default
    /// end of the faults.
    async fn act(&self, stage: Stage<'_>, timeline: &Timeline<'_>) -> Result<bool, Error> {
        let experiment = self.experiment();
        if !timeline.await_opening().await {
            return Ok(true);
        }
        experiment.ctx.phase(Phase::Observe);
        let mut has_passed = true;
        for action in &self.step().meanwhile {
            has_passed =
                has_passed && actions::take(stage, action, &self.steady_state(), self.terms.recovers_within).await?;
        }
        // Check the clients before healing, since healing may remove the very problem that keeps a client from being
        // served.
        if has_passed && self.awaits_steady() && !self.has_ended_steady() {
            has_passed = experiment.fleet.has_recovered().await?;
        }
        if timeline.await_end().await && self.step().meanwhile.is_empty() {
            settling::of_step(stage).await?;
        }
        Ok(has_passed)
    }

    async fn dismiss_refused_clients(&self) -> Result<(), Error> {
        let RunningExperiment { ctx, fleet, configuration: Some(before), .. } = self.experiment() else {
            return Ok(());
        };
        let changed = before.changed_secrets(&Configuration::read(ctx).await?);
        let is_upgrade = self.step().faults.iter().any(|timed| matches!(timed.fault, Fault::Upgrade));
        dismiss_refused(ctx, fleet, self.terms.situation.clone(), &changed, is_upgrade).await
    }

    /// Whether the step has checked the steady state, and nothing has happened since.
    fn has_ended_steady(&self) -> bool {
        self.awaits_steady()
            && matches!(&self.step().faults[..], [only] if matches!(only.fault, Fault::Kill(_) | Fault::Restart(_)))
    }

    fn awaits_steady(&self) -> bool {
        self.step().meanwhile.last().is_some_and(|action| matches!(action.value, Action::AwaitSteady))
    }

    /// Reports why a fault was not injected, in the cases that no check result explains.
    ///
    /// # Errors
    /// The fault's `after` was never met, or the fault found no target and may not be skipped.
    fn explain_halt(&self, injected: &InjectionOutcome) -> Result<(), Error> {
        if let Some(StopReason::NeverDue(index)) = injected.halt {
            let place = format!("fault {} of step {}", index + 1, self.selection.number + 1);
            let error = Error::harness(format!("{place} was not injected, since its `after` was never met"));
            return Err(error.hint("give it a longer `atMost`, or another condition"));
        }
        match &injected.target_error {
            Some(error) if self.may_skip_faults => {
                self.experiment().ctx.note(format!("a fault is skipped: {}", error.message));
                Ok(())
            }
            Some(error) => Err(error.clone()),
            None => Ok(()),
        }
    }
}
