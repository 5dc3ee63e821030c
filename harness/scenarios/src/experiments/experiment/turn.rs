//! Runs one step: injects its faults while its checks and actions run, and then checks the recovery.

use super::actions;
use super::injector::LiveInjector;
use super::moments::{Announcer, Moment, Times};
use super::running::RunningExperiment;
use super::step_settings::StepSettings;
use crate::clients::tool::ToolPod;
use crate::clients::{Client, SERVED_WITHIN, now_us};
use crate::experiments::fault::{dns, releases, victims};
use crate::experiments::replacement::configuration::Configuration;
use crate::experiments::replacement::new_client::dismiss_refused;
use crate::experiments::schedule::timeline::{StopReason, Timeline};
use crate::experiments::schedule::{Action, Fault, Step};
use futures::FutureExt;
use futures::future::try_join;
use gauntlet_checks::kinds::STEADY_STATE;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_findings::Error;
use gauntlet_recording::event::Phase;
use gauntlet_recording::{Check, CheckKind};
use std::collections::BTreeMap;

/// One run of a step, with real names in place of the step's placeholder.
pub struct Turn<'a> {
    pub experiment: &'a RunningExperiment<'a>,
    pub step: &'a Step,
    /// How many turns came before it.
    pub number: usize,
    /// The attempt of the step, counted from 1.
    pub attempt: u8,
    pub settings: StepSettings,
}

/// The outcome of a step whose faults were proven, or were allowed to be skipped.
pub struct Ending {
    /// Whether the system has recovered, and is fit for a further step.
    pub is_healthy_again: bool,
    /// When each injection began, by the index of the fault. In microseconds since 1970.
    pub injections_us: BTreeMap<usize, u64>,
}

/// A step whose faults are healed.
struct InjectionOutcome {
    injections_us: BTreeMap<usize, u64>,
    /// Why a fault has found no target.
    target_error: Option<Error>,
    halt: Option<StopReason>,
}

impl Turn<'_> {
    /// A check in the situation of the step.
    pub fn check(&self, kind: CheckKind) -> Check {
        self.experiment.ctx.check(kind, &self.settings.promise).when(self.settings.situation.clone())
    }

    /// The workloads that the step's first fault names.
    ///
    /// # Errors
    /// The overlay lacks one of the workloads.
    pub fn workloads(&self) -> Result<Vec<WorkloadRef>, Error> {
        self.step.faults[0]
            .fault
            .workloads()
            .into_iter()
            .map(|name| victims::workload(self.experiment.ctx, name))
            .collect()
    }

    pub fn is_last_attempt(&self) -> bool {
        self.step.attempts.is_none_or(|attempts| self.attempt >= attempts.get())
    }

    fn steady_state(&self) -> Check {
        let situation = self.settings.recovers_from.as_ref().unwrap_or(&self.settings.situation);
        self.check(STEADY_STATE).when(situation.clone())
    }

    /// Takes a step that names no checks.
    ///
    /// # Errors
    /// An error occurred while running the clients or the faults. The engine heals any faults that are still in place.
    pub async fn take(&self) -> Result<Option<Ending>, Error> {
        self.take_with(&Announcer::default()).boxed().await
    }

    /// Runs the step with these checks. Returns `None` if a fault had no proven effect, which makes the verdict
    /// inconclusive.
    pub(super) async fn take_with(&self, checks: &Announcer) -> Result<Option<Ending>, Error> {
        let Self { experiment, step, settings, .. } = self;
        checks.announce(Moment::Before).await?;
        // Start the probe pods anew for each step, since a drain in an earlier step would have evicted them.
        let probe_pod = self.start_probe_pods().await?;
        if self.number > 0 && matches!(&step.faults[..], [only] if matches!(only.fault, Fault::Restart(_))) {
            releases::await_old_pods(experiment.ctx).await;
        }
        experiment.fleet.enter(settings.situation.clone(), settings.limits.clone());
        if self.number > 0 {
            // Wait until the clients have had a successful operation in this step. An outage is measured from the last
            // success, which would otherwise be in the previous step.
            experiment.fleet.progress(1, SERVED_WITHIN).await?;
        }
        let injected = self.inject_and_heal(checks).boxed().await?;
        if let Some(probe_pod) = probe_pod {
            probe_pod.remove().await?;
        }
        if injected.halt == Some(StopReason::Unproven) && !settings.may_skip_faults {
            return Ok(None);
        }
        let is_healthy_again = self.recover(checks).boxed().await?;
        if is_healthy_again {
            self.explain_halt(&injected)?;
        }
        Ok(Some(Ending { is_healthy_again, injections_us: injected.injections_us }))
    }

    /// Starts the probe pods, whose connections show that the faults are in effect. Returns the DNS probe pod, if any,
    /// which the caller must remove afterwards.
    async fn start_probe_pods(&self) -> Result<Option<ToolPod<'_>>, Error> {
        let ctx = self.experiment.ctx;
        let faults = || self.step.faults.iter().map(|timed| &timed.fault);
        // Proving a node outage needs a client pod on another node, which sees that the node stops responding.
        if ctx.endpoints.is_empty() && faults().any(Fault::is_node_outage) {
            ToolPod::client(ctx, &Client::Services).await?;
        }
        if faults().any(|fault| matches!(fault, Fault::DnsOutage)) { dns::start_probe_pod(ctx).await } else { Ok(None) }
    }

    async fn inject_and_heal(&self, checks: &Announcer) -> Result<InjectionOutcome, Error> {
        let ctx = self.experiment.ctx;
        let injector =
            LiveInjector::new(self.experiment, self.step, self.number, &self.settings, self.steady_state()).await?;
        let timeline = Timeline::new(self.step, &injector);
        ctx.phase(Phase::Inject);
        let observe = async {
            if !timeline.await_opening().await {
                return Ok(0);
            }
            let effective_us = now_us();
            ctx.phase(Phase::Observe);
            self.observe(checks, &timeline).await.map(|()| effective_us)
        };
        let ended = try_join(timeline.play(), Box::pin(observe)).await;
        if let Err(error) = &ended {
            ctx.suspect(error.message.clone());
        }
        let observed_us = now_us();
        ctx.phase(Phase::Heal);
        let healed = timeline.heal_all().await;
        let (halt, effective_us) = ended?;
        healed?;
        checks.set_times(Times { effective_us, observed_us, healed_us: now_us(), ..injector.times() });
        let halt = if injector.has_failed() { Some(StopReason::Failed) } else { halt };
        if halt == Some(StopReason::Failed) {
            checks.fail();
        }
        Ok(InjectionOutcome { halt, injections_us: injector.injections_us(), target_error: injector.target_error() })
    }

    async fn observe(&self, checks: &Announcer, timeline: &Timeline<'_>) -> Result<(), Error> {
        checks.announce(Moment::Injected).await?;
        for action in &self.step.meanwhile {
            if !actions::take(self.experiment, action, &self.steady_state(), self.settings.recovers_within).await? {
                checks.fail();
                break;
            }
        }
        // Check the clients before healing, since healing may remove the very problem that keeps a client from being
        // served.
        let precedes_healing = self.awaits_steady() && !self.has_ended_steady();
        if precedes_healing && checks.may_recover() && !self.experiment.fleet.has_recovered().await? {
            checks.fail();
        }
        timeline.await_end().await;
        Ok(())
    }

    /// Waits for the step's checks, the steady state and the clients, in that order, and returns whether the system has
    /// recovered. If one wait fails, the later ones are skipped.
    async fn recover(&self, checks: &Announcer) -> Result<bool, Error> {
        let RunningExperiment { ctx, fleet, .. } = self.experiment;
        ctx.phase(Phase::Recovery);
        if let Some(before) = &self.experiment.configuration {
            let changed = before.changed_secrets(&Configuration::read(ctx).await?);
            dismiss_refused(ctx, fleet, self.settings.situation.clone(), &changed).await?;
        }
        let has_recovered = checks.announce(Moment::Healed).await?
            && (self.has_ended_steady()
                || ctx.check_steady_state(&self.steady_state(), self.settings.recovers_within).await)
            && fleet.has_recovered().await?;
        if !has_recovered {
            checks.fail();
        }
        checks.announce(Moment::Recovered).await
    }

    /// Whether the step has checked the steady state, and nothing has happened since.
    fn has_ended_steady(&self) -> bool {
        self.awaits_steady()
            && matches!(&self.step.faults[..], [only] if matches!(only.fault, Fault::Kill(_) | Fault::Restart(_)))
    }

    fn awaits_steady(&self) -> bool {
        self.step.meanwhile.last().is_some_and(|action| matches!(action.value, Action::AwaitSteady))
    }

    /// Reports why a fault was not injected, in the cases that no check result explains.
    ///
    /// # Errors
    /// The fault's `after` was never met, or the fault found no target and may not be skipped.
    fn explain_halt(&self, injected: &InjectionOutcome) -> Result<(), Error> {
        if let Some(StopReason::NeverDue(index)) = injected.halt {
            let place = format!("fault {} of step {}", index + 1, self.number + 1);
            let error = Error::harness(format!("{place} was not injected, since its `after` was never met"));
            return Err(error.hint("give it a longer `atMost`, or another condition"));
        }
        match &injected.target_error {
            Some(error) if self.settings.may_skip_faults => {
                self.experiment.ctx.note(format!("a fault is skipped: {}", error.message));
                Ok(())
            }
            Some(error) => Err(error.clone()),
            None => Ok(()),
        }
    }
}
