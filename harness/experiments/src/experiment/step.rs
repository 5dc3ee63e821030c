//! Runs one step: its timeline beside the observer and the contract's tests, and then the recovery.

use super::actions;
use super::injector::LiveInjector;
use super::observer::{Observer, Terms, Times};
use super::stage::Stage;
use crate::clients::now_us;
use crate::schedule::timeline::{Halt, Timeline};
use crate::schedule::{Action, Fault, Step};
use futures::future::try_join;
use gauntlet_core::checks::kinds::STEADY_STATE;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::event::Phase;
use gauntlet_core::{Check, Error};
use gauntlet_engine::ScenarioContext;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

pub(super) struct StepRun<'a> {
    pub step: &'a Step,
    pub number: usize,
    pub promise: &'a str,
    pub terms: Terms,
}

/// A step whose faults are healed.
#[derive(Clone, Default)]
pub(super) struct Played {
    pub times: Times,
    /// As in [`Record::injections_us`].
    pub injections_us: BTreeMap<usize, u64>,
    /// Why a fault has found no target.
    unaimed: Option<Error>,
    /// How long the observer has kept the faults in place.
    observed_for: Duration,
    /// No result says so far that the system will not recover.
    may_recover: bool,
    halt: Option<Halt>,
}

impl Played {
    /// The step with a wait in place of its observer.
    pub fn replay(&self, step: &Step) -> Step {
        let seconds = self.observed_for.as_secs();
        let wait = (seconds > 0).then(|| Action::Wait(HumanDuration::from_secs(seconds)));
        Step { meanwhile: wait.into_iter().chain(step.meanwhile.clone()).collect(), ..step.clone() }
    }
}

impl StepRun<'_> {
    fn check(&self, ctx: &ScenarioContext) -> Check {
        let situation = self.terms.recovers_from.as_ref().unwrap_or(&self.terms.situation);
        ctx.check(STEADY_STATE, self.promise).when(situation.clone())
    }

    fn recovers_within(&self, ctx: &ScenarioContext) -> Duration {
        self.step.recovers_within.unwrap_or(ctx.deployment().contract.steady_state.within).0
    }

    /// `None` if a fault had no proven effect, and may not be skipped.
    pub async fn play(&self, stage: &Stage<'_>, observer: &mut dyn Observer) -> Result<Option<Played>, Error> {
        let ctx = stage.ctx;
        let tests = ctx.begin_tests(!self.step.faults.iter().any(|timed| timed.fault.is_api_outage())).await?;
        let injector = LiveInjector::new(stage, self.step, self.number, &self.terms, self.check(ctx)).await?;
        let timeline = Timeline::new(self.step, &injector);
        ctx.phase(Phase::Inject);
        let observe = async {
            if !timeline.await_opening().await {
                return ctx.abandon_tests(tests).await.map(|()| Played { may_recover: true, ..Played::default() });
            }
            ctx.observe_beside(tests, self.observe(stage, observer, &timeline)).await
        };
        let ended = try_join(timeline.play(), Box::pin(observe)).await;
        if let Err(error) = &ended {
            ctx.suspect(error.message.clone());
        }
        let observed_us = now_us();
        ctx.phase(Phase::Heal);
        let healed = timeline.heal_all().await;
        let (halt, played) = ended?;
        healed?;
        let times =
            Times { effective_us: played.times.effective_us, observed_us, healed_us: now_us(), ..injector.times() };
        let halt = if injector.has_failed() { Some(Halt::Failed) } else { halt };
        let played =
            Played { times, halt, injections_us: injector.injections_us(), unaimed: injector.unaimed(), ..played };
        Ok((halt != Some(Halt::Unproven) || self.terms.may_skip_faults).then_some(played))
    }

    async fn observe(
        &self,
        stage: &Stage<'_>,
        observer: &mut dyn Observer,
        timeline: &Timeline<'_>,
    ) -> Result<Played, Error> {
        let ctx = stage.ctx;
        let times = Times { effective_us: now_us(), ..Times::default() };
        let began = Instant::now();
        let mut may_recover = observer.during(stage, self.number).await?;
        let observed_for = began.elapsed();
        for action in &self.step.meanwhile {
            may_recover &= actions::take(stage, action, &self.check(ctx), self.recovers_within(ctx)).await?;
        }
        timeline.await_end().await;
        Ok(Played { times, observed_for, may_recover, ..Played::default() })
    }

    /// Returns whether the system has recovered. No wait follows one that has failed.
    pub async fn recover(
        &self,
        stage: &mut Stage<'_>,
        observer: &mut dyn Observer,
        played: &Played,
    ) -> Result<bool, Error> {
        let ctx = stage.ctx;
        ctx.phase(Phase::Recovery);
        let has_recovered = observer.healed(stage, self.number, played.times).await?
            && played.may_recover
            && played.halt != Some(Halt::Failed)
            && (self.has_ended_steady() || ctx.check_steady_state(&self.check(ctx), self.recovers_within(ctx)).await)
            && stage.fleet.has_recovered().await?;
        let is_fit = observer.after(stage, self.number, has_recovered).await?;
        if is_fit && let Some(Halt::NeverDue(index)) = played.halt {
            let place = format!("fault {} of step {}", index + 1, self.number + 1);
            let error = Error::harness(format!("{place} was not injected, since its `after` never held"));
            return Err(error.hint("give it a longer `atMost`, or another condition"));
        }
        match played.unaimed.clone().filter(|_| is_fit) {
            Some(error) if self.terms.may_skip_faults => ctx.note(format!("a fault is skipped: {}", error.message)),
            Some(error) => return Err(error),
            None => {}
        }
        Ok(is_fit)
    }

    /// Whether the step has checked the steady state, and nothing has happened since.
    fn has_ended_steady(&self) -> bool {
        matches!(self.step.meanwhile.last(), Some(Action::AwaitSteady))
            && matches!(&self.step.faults[..], [only] if matches!(only.fault, Fault::Kill(_) | Fault::Restart(_)))
    }
}
