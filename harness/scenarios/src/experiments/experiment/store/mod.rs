//! The checks that an experiment names for its store. This module waits and samples. The results come from the pure
//! functions in [`gauntlet_checks`], whose inputs are saved.
//!
//! - `subject`: which stores an experiment is for
//! - `preconditions`: the checks before the first fault
//! - `targets`: which members the fault of a step hits
//! - `members`: the checks of the store's status; `survivors`: the check that the other members keep running
//! - `service`: the checks of its clients' histories

mod members;
mod preconditions;
mod service;
mod subject;
mod survivors;
mod targets;

pub(super) use subject::{bound_steps, is_selected, pinned_to, promise, promises, without_experiment};

use super::moments::{Moments, Stop, Times};
use super::running::RunningExperiment;
use super::step_settings::StepSettings;
use crate::clients::{Histories, now_us};
use crate::experiments::schedule::{Loss, Schedule, Step, StepCheck, Target};
use gauntlet_checks::restarts::SURVIVORS_KEEP_RUNNING;
use gauntlet_engine::InspectionContext;
use gauntlet_findings::Error;
use gauntlet_findings::duration::HumanDuration;
use gauntlet_recording::status::{Sample, Status};
use gauntlet_recording::{Check, CheckKind};
use gauntlet_stores::driver::Members;
use gauntlet_stores::driver::replicated::{self, Budget, Question};
use survivors::Survivors;
use targets::TargetMembers;

/// The checks of one store in one experiment.
pub(super) struct StoreChecks<'a> {
    members: Members<'a>,
    entry: &'a Schedule,
    /// The id of the promise that the checks count for.
    promise: &'a str,
    budget: Budget,
    /// The replicas are known to have received the writes made before this time, in microseconds since 1970.
    replicated_us: u64,
    /// The step that is about to begin.
    current: Option<StoreTurn<'a>>,
    /// The steps whose faults are healed.
    taken: Vec<StoreTurn<'a>>,
}

/// What is known of one step with checks.
struct StoreTurn<'a> {
    checks: Vec<StepCheck>,
    targets: TargetMembers,
    survivors: Survivors<'a>,
    /// The samples since the fault began.
    samples: Vec<Sample>,
    /// Whether a wait for a new primary has ended without one.
    lacks_successor: bool,
    times: Times,
    /// When the last wait for the clients ended, in microseconds since 1970.
    served_us: u64,
}

impl StoreTurn<'_> {
    fn has(&self, check: StepCheck) -> bool {
        self.checks.contains(&check)
    }

    /// Whether the surviving members have lost their quorum, so that their probes may fail.
    fn lacks_quorum(&self) -> bool {
        matches!(self.targets.loss, Loss::Quorum | Loss::FromPeers)
    }
}

/// Whether the step has checks of a store.
pub(super) fn has_checks(step: &Step) -> bool {
    step.checks.iter().any(|check| check.faults().is_none()) && !step.loss().is_some_and(Loss::is_of_nodes)
}

impl<'a> StoreChecks<'a> {
    pub fn new(members: Members<'a>, entry: &'a Schedule, promise: &'a str) -> Self {
        let budget = Budget::of_failover(members.ctx.overlay_contract().contract.steady_state.within.0);
        Self { members, entry, promise, budget, replicated_us: 0, current: None, taken: vec![] }
    }

    fn ctx(&self) -> &'a InspectionContext {
        self.members.ctx
    }

    fn question<'b>(&'b self, experiment: &'b RunningExperiment<'_>) -> Question<'b> {
        Question::new(self.members).through(&experiment.fleet)
    }

    /// A check of the store in the situation of a step.
    fn check(&self, kind: CheckKind, turn: &StoreTurn<'_>) -> Check {
        Question::new(self.members).check(kind, self.promise).when(turn.targets.situation.clone())
    }

    /// Derives the time limits for a failover from the settings of the running servers.
    fn learn_budget(&mut self, status: &Status) {
        let deployment = self.ctx().overlay_contract();
        if let Some(replicated) = replicated::of(deployment, self.members.store) {
            self.budget = replicated.budget(deployment, self.members.store, &status.settings);
        }
    }

    /// Chooses the victims of a step, and returns whether it can be taken.
    pub async fn resolve_targets(
        &mut self,
        experiment: &RunningExperiment<'_>,
        step: (usize, &Step),
        settings: &mut StepSettings,
    ) -> Result<bool, Error> {
        let is_first = self.taken.is_empty();
        let Some(targets) = TargetMembers::take(experiment, self.members, step, is_first, self.promise).await? else {
            return Ok(false);
        };
        settings.situation = targets.situation.clone();
        // Pass the chosen pods to the injector only if the targets are roles, such as `primary`. The injector resolves
        // the other targets itself: a pod that is given by name, and Sentinels, for which it also needs the container.
        let is_by_role = |target: &Target| !matches!(target, Target::Pod(_) | Target::MostSentinels(_));
        if step.1.faults.iter().flat_map(|timed| timed.fault.targets()).all(is_by_role) {
            settings.victims.insert(0, targets.victims.clone());
        }
        let survivors = Survivors::new(self.members, targets.killed());
        let checks = step.1.checks.iter().map(|check| check.value).collect();
        let times = Times::default();
        self.current = Some(StoreTurn {
            checks,
            targets,
            survivors,
            samples: vec![],
            lacks_successor: false,
            times,
            served_us: 0,
        });
        Ok(true)
    }

    /// Runs the checks of the step whose targets [`Self::resolve_targets`] has chosen.
    pub async fn follow(&mut self, experiment: &RunningExperiment<'_>, moments: Moments<'_>) -> Result<(), Stop> {
        let Some(mut turn) = self.current.take() else { return Ok(()) };
        moments.injected().await?;
        self.under_fault(experiment, &mut turn).await?;
        turn.times = moments.healed().await?;
        self.await_restoration(experiment, &turn).await?;
        turn.served_us = now_us();
        moments.require(self.check_return(experiment, &mut turn).await);
        let has_recovered = moments.recovered().await?;
        if turn.targets.loss == Loss::Replacement {
            turn.served_us = now_us();
        }
        // A probe may restart a member even after the fault has ended, so check the survivors now.
        if turn.lacks_quorum() && turn.has(StepCheck::SurvivorsKeepRunning) {
            turn.survivors.check(self.check(SURVIVORS_KEEP_RUNNING, &turn));
        }
        moments.require(self.check_end(experiment, &turn, has_recovered).await);
        self.taken.push(turn);
        Ok(())
    }

    /// Keeps the fault in place until its checks are decided.
    async fn under_fault(&mut self, experiment: &RunningExperiment<'_>, turn: &mut StoreTurn<'a>) -> Result<(), Error> {
        turn.times.injected_us = self.ctx().fault_intervals().last().map_or_else(now_us, |fault| fault.window.from_us);
        self.watch_members(experiment, turn).await;
        let mut samples = Vec::new();
        tokio::select! {
            served = self.await_service(experiment, turn) => served?,
            never = self.sample_primaries(experiment, turn, &mut samples) => match never {},
        }
        turn.samples.extend(samples);
        if turn.lacks_quorum() && turn.has(StepCheck::SurvivorsKeepRunning) {
            self.ctx().note(format!("the fault lasts {}", HumanDuration(turn.survivors.liveness_timeout())));
            turn.survivors.await_restart().await;
        } else if turn.has(StepCheck::SurvivorsKeepRunning) {
            turn.survivors.check(self.check(SURVIVORS_KEEP_RUNNING, turn));
        }
        Ok(())
    }

    pub fn check_histories(&self, histories: &Histories) {
        for turn in &self.taken {
            self.check_service(histories, turn);
        }
    }
}
