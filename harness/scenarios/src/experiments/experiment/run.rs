//! Runs the steps of an experiment in order. The experiment ends early if the system does not recover from a step, if
//! the effect of a fault is not proven, or if an action fails.

use super::moments::{Announcer, Moment};
use super::nodes::{self, NodeChecks};
use super::placeholders::{self, Pending};
use super::running::RunningExperiment;
use super::step_settings::{self, DRAINED, StepSettings};
use super::store::{self, StoreChecks};
use super::turn::Turn;
use super::{actions, checks};
use crate::clients::{BETWEEN_FAULTS, PLANNED_STEPS, SERVED, SERVED_WITHIN};
use crate::experiments::schedule::{self, Action, ExperimentCheck, Fault, Impact, Schedule, Step};
use futures::FutureExt;
use gauntlet_checks::kinds::STEADY_STATE;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::test_changes::TestChanges;
use gauntlet_findings::built_in_check::{ROLLS_BACK, UPGRADES};
use gauntlet_findings::error::WithContext;
use gauntlet_findings::{Error, findings};
use gauntlet_manifests::yaml::Located;
use gauntlet_model::Situation;
use gauntlet_recording::Check;
use gauntlet_recording::event::Phase;
use gauntlet_recording::redact::REDACTED;
use std::collections::VecDeque;

findings! {
    StepsLeftOut { after: String } = "steps-left-out"
        => format!("not tested: the remaining steps, since a step failed or the system did not recover {after}");
}

pub(super) struct Run<'a, 's> {
    pub experiment: &'a RunningExperiment<'a>,
    /// The experiment as written in its file, restricted to the current subject, such as one store.
    pub entry: &'a Schedule,
    /// The id of the promise that the system recovers.
    pub promise: &'a str,
    /// The checks of the experiment's store; `None` without `forEach`.
    pub store: Option<&'a mut StoreChecks<'s>>,
}

/// What follows a turn: the next step, another attempt of the same step, or the end of the experiment.
enum Next {
    Step,
    Attempt,
    End { is_steady: bool },
}

impl Run<'_, '_> {
    /// Returns whether the system has recovered from the last step that was taken.
    ///
    /// # Errors
    /// An error occurred while running the clients or the faults. The engine heals any faults that are still in place.
    pub async fn take_all(mut self, steps: Vec<Pending>) -> Result<bool, Error> {
        let Self { experiment, entry, .. } = self;
        learn_requests(experiment.ctx, entry);
        let announcer = Announcer::default();
        let hit_workloads =
            steps.iter().flat_map(|pending| &pending.step.faults).flat_map(|timed| timed.fault.workloads());
        let mut hit_workloads: Vec<&str> = hit_workloads.map(schedule::without_namespace).collect();
        if entry.faults().any(|fault| matches!(fault, Fault::Upgrade)) {
            hit_workloads.extend(experiment.ctx.workloads.iter().map(|workload| workload.name.as_str()));
        }
        let follow = |check| announcer.add(|moments| checks::of_experiment(check, experiment, &hit_workloads, moments));
        let running = entry.checks.iter().map(|check| follow(check.value)).collect();
        let take = async {
            announcer.announce(Moment::Before).await?;
            let is_steady = self.take_and_revert(steps.iter().cloned().collect()).boxed().await?;
            announcer.announce(Moment::Recovered).await.map(|_| is_steady)
        };
        announcer.beside(running, take.boxed()).await
    }

    /// Runs the steps, and then reverts their changes. Changes are reverted even after a failure, since the file's next
    /// experiment uses the same deployment.
    async fn take_and_revert(&mut self, steps: VecDeque<Pending>) -> Result<bool, Error> {
        let RunningExperiment { ctx, fleet, control, reversals, .. } = self.experiment;
        if !self.entry.may_change() {
            return self.take_in_order(steps).await;
        }
        let earlier_results = ctx.results().len();
        fleet.enter(BETWEEN_FAULTS, vec![]);
        let mut changes = ctx.inject(TestChanges {}, control.clone()).await?;
        self.take_in_order(steps).await?;
        if self.entry.impact == Impact::ZeroDowntime || !self.entry.services.is_empty() {
            // The clients' limits also apply to the aftermath of the last step, such as a rollout that it started, so
            // wait for the steady state.
            self.enter_steps();
            ctx.wait_for_steady_state(self.steady_within()).await.ok();
            fleet.progress(SERVED, SERVED_WITHIN).await?;
        }
        fleet.enter(BETWEEN_FAULTS, vec![]);
        ctx.prove_effect(&mut changes).await;
        ctx.phase(Phase::Heal);
        ctx.heal(&mut changes).await?;
        reversals.apply(ctx).await?;
        ctx.prove_healing(changes).await;
        ctx.phase(Phase::Recovery);
        let has_failed_to_recover = ctx
            .results()
            .iter()
            .skip(earlier_results)
            .any(|result| result.is_failed() && result.check.is(STEADY_STATE));
        Ok(!has_failed_to_recover && ctx.check_steady_state(&self.steady_state(), self.steady_within()).await)
    }

    /// Begins a period in which clients have the limits for steps without faults.
    fn enter_steps(&self) {
        let situation = if self.entry.impact == Impact::ZeroDowntime { PLANNED_STEPS } else { BETWEEN_FAULTS };
        self.experiment.fleet.enter(situation, step_settings::stated(&self.entry.services, self.promise));
    }

    fn steady_state(&self) -> Check {
        let situation = if self.entry.may_change() { BETWEEN_FAULTS } else { Situation::NoFault };
        self.experiment.ctx.check(STEADY_STATE, self.promise).when(situation)
    }

    fn steady_within(&self) -> std::time::Duration {
        self.experiment.ctx.overlay_contract().contract.steady_state.within.0
    }

    /// Takes a step without faults. Returns whether it has passed.
    async fn act(&self, action: &Located<Action>) -> Result<bool, Error> {
        let experiment = self.experiment;
        save(experiment.ctx, self.entry)?;
        experiment.ctx.phase(Phase::Observe);
        self.enter_steps();
        let mut steady = self.steady_state();
        if !experiment.is_built_in && matches!(action.value, Action::AwaitReady { .. } | Action::AwaitSteady) {
            let place = format!("in the step at {}:{}", experiment.file, action.line);
            steady = steady.when(Situation::described("waiting-step", place.clone(), place));
        }
        let has_passed = actions::take(experiment, action, &steady, self.steady_within()).await?;
        if has_passed && matches!(action.value, Action::AwaitSteady) {
            return Ok(actions::remark_if_failed(experiment, action, experiment.fleet.has_recovered().await?));
        }
        Ok(has_passed)
    }

    async fn take_in_order(&mut self, mut queue: VecDeque<Pending>) -> Result<bool, Error> {
        let mut number = 0;
        let mut has_acted = false;
        while let Some(pending) = queue.pop_front() {
            if let Some(action) = pending.step.action() {
                if !self.act(action).boxed().await? {
                    // A failed action does not mean that the clients were affected, so the system still counts as
                    // steady.
                    return Ok(true);
                }
                has_acted = true;
                continue;
            }
            if pending.step.placeholder().is_some() {
                let turns = placeholders::when_due(self.experiment, pending).boxed().await?;
                turns.into_iter().rev().for_each(|turn| queue.push_front(turn));
                continue;
            }
            match self.take(&pending, number, !queue.is_empty()).boxed().await? {
                None => continue,
                Some(Next::Step) => {}
                Some(Next::Attempt) => queue.push_front(Pending { attempt: pending.attempt + 1, ..pending }),
                Some(Next::End { is_steady }) => return Ok(is_steady),
            }
            number += 1;
        }
        Ok(number > 0 || has_acted)
    }

    /// Runs one turn. Returns `None`, with a remark that says why, if the step cannot run on this cluster.
    async fn take(&mut self, pending: &Pending, number: usize, has_more: bool) -> Result<Option<Next>, Error> {
        let experiment = self.experiment;
        let step = &pending.step;
        let nodes = NodeChecks::new(experiment.ctx, self.promise, step).await?;
        let mut settings = self.settings(pending, nodes.as_ref());
        let mut store = self.store.as_deref_mut().filter(|_| store::has_checks(step));
        if let Some(store) = &mut store
            && !store.resolve_targets(experiment, (number, step), &mut settings).await?
        {
            return Ok(None);
        }
        save(experiment.ctx, self.entry)?;
        let turn = Turn { experiment, step, number, attempt: pending.attempt, settings };
        let announcer = Announcer::default();
        let mut running: Vec<_> = step
            .checks
            .iter()
            .map(|check| announcer.add(|moments| checks::of_step(check.value, &turn, moments)))
            .collect();
        running.extend(store.map(|store| announcer.add(|moments| store.follow(experiment, moments).boxed())));
        running.extend(nodes.map(|nodes| announcer.add(|moments| nodes.follow(experiment, moments).boxed())));
        let ending = announcer.beside(running, turn.take_with(&announcer).boxed()).await?;
        Ok(Some(match ending {
            None => Next::End { is_steady: false },
            Some(ending) if !ending.is_healthy_again => {
                // If this failure is listed as expected, the run can still pass. Tell the user that the remaining steps
                // were not run.
                if has_more {
                    experiment.ctx.remark(StepsLeftOut { after: turn.settings.situation.after() });
                }
                Next::End { is_steady: false }
            }
            Some(_)
                if experiment.quorums.lost_quorum().is_some()
                    && !matches!(step.faults[0].fault, Fault::ExhaustPdbs) =>
            {
                experiment
                    .ctx
                    .note("an eviction has broken a quorum, which decides the verdict: no further step is taken");
                Next::End { is_steady: true }
            }
            Some(_) if announcer.is_undecided() && !turn.is_last_attempt() => Next::Attempt,
            Some(_) => Next::Step,
        }))
    }

    /// The id of the promise that the step's checks count for. A Helm rollback has its own promise.
    fn promise_of(&self, step: &Step) -> &str {
        let rolls_back = step.faults.iter().any(|timed| matches!(timed.fault, Fault::HelmRollback));
        if rolls_back && self.promise == UPGRADES.id { ROLLS_BACK.id } else { self.promise }
    }

    fn settings(&self, pending: &Pending, nodes: Option<&NodeChecks<'_>>) -> StepSettings {
        let ctx = self.experiment.ctx;
        let step = &pending.step;
        let drained = drained_node(step).map(Situation::NodeDrained);
        let numbered = || {
            let place = format!("step {} of the experiment {}", pending.index + 1, self.entry.name.value);
            Situation::described("experiment-step", format!("during {place}"), format!("after {place}"))
        };
        let situation = match nodes {
            Some(nodes) => nodes.situation.clone(),
            None if drained.is_some() => DRAINED,
            None => step_settings::situation(step, pending.placeholder.as_ref()).unwrap_or_else(numbered),
        };
        let promise = self.promise_of(step);
        let mut settings = StepSettings::new(ctx.overlay_contract(), step, promise, situation);
        settings.recovers_from = drained;
        settings.limits.extend(checks::limits(ctx, step, self.promise));
        let objective = checks::drains::objective(ctx.overlay_contract());
        if let Some(objective) = objective.filter(|_| self.entry.has(ExperimentCheck::DrainObjective)) {
            settings.keep_to(objective);
        }
        settings
    }
}

/// The node's name, if the step does nothing but drain one named node.
fn drained_node(step: &Step) -> Option<String> {
    let is_drain = matches!(&step.faults[..], [only] if matches!(only.fault, Fault::DrainNodeOf(_)));
    <[String; 1]>::try_from(nodes::named_in(step)).ok().filter(|_| is_drain).map(|[node]| node)
}

/// Keeps the credentials of an experiment's requests out of the reports.
fn learn_requests(ctx: &ScenarioContext, entry: &Schedule) {
    for action in entry.actions() {
        if let Action::Http(http) = &action.value {
            ctx.redactor.learn_request(&http.url, &http.headers.clone().unwrap_or_default());
        }
    }
}

/// Writes an experiment into the scenario's directory, for a replay.
///
/// # Errors
/// The file cannot be written.
pub fn save(ctx: &ScenarioContext, replay: &Schedule) -> Result<(), Error> {
    learn_requests(ctx, replay);
    let path = ctx.directory.join(format!("schedule-{}.yaml", ctx.slug()));
    let mut text = ctx.redactor.values(&schedule::print(replay, &ctx.redactor));
    if text.contains(REDACTED) {
        text.insert_str(
            0,
            &format!("# Before a replay, replace each {REDACTED} with its value in the original test.\n"),
        );
    }
    std::fs::write(&path, text).with_context(|| format!("cannot write {}", path.display()))
}
