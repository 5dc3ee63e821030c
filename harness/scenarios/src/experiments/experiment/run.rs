//! Runs the steps of an experiment in order. The experiment ends early if the system does not recover from a step, if
//! the effect of a fault is not proven, or if an action fails.

use super::placeholders::{self, Pending};
use super::running::RunningExperiment;
use super::samplers::{self, Moment};
use super::selection::Selection;
use super::stage::Stage;
use super::turn::Turn;
use super::{actions, situations, subject};
use crate::clients::{BETWEEN_FAULTS, PLANNED_STEPS, SERVED, SERVED_WITHIN};
use crate::experiments::schedule::{self, Action, Impact, Limits, Schedule, Step};
use futures::FutureExt;
use futures::future::BoxFuture;
use gauntlet_checks::experiment::NamedCheck;
use gauntlet_checks::experiment::terms::{DRAINED, StatedLimits, Terms};
use gauntlet_checks::kinds::STEADY_STATE;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::Fault;
use gauntlet_faults::procedures::test_changes::TestChanges;
use gauntlet_faults::target::Target;
use gauntlet_faults::victims::without_namespace;
use gauntlet_findings::built_in_check::{ROLLS_BACK, UPGRADES};
use gauntlet_findings::error::WithContext;
use gauntlet_findings::{Error, findings};
use gauntlet_manifests::yaml::Located;
use gauntlet_model::Situation;
use gauntlet_recording::Check;
use gauntlet_recording::event::Phase;
use gauntlet_recording::redact::REDACTED;
use gauntlet_stores::driver::Members;
use gauntlet_stores::driver::replicated::Question;
use kube::ResourceExt;
use std::collections::VecDeque;
use std::sync::Arc;
use tokio::sync::watch;

findings! {
    StepsLeftOut { after: String } = "steps-left-out"
        => format!("not tested: the remaining steps, since a step failed or the system did not recover {after}");
}

pub(super) struct Run<'a> {
    pub experiment: &'a RunningExperiment<'a>,
    /// The experiment as written in its file, restricted to the current subject, such as one store.
    pub entry: &'a Schedule,
    /// The id of the promise that the system recovers.
    pub promise: &'a str,
    /// The store of `forEach`.
    pub store: Option<Members<'a>>,
}

/// What follows a turn: the next step, another attempt of the same step, or the end of the experiment.
enum Next {
    Step,
    Attempt,
    End { is_steady: bool },
}

impl Run<'_> {
    /// Returns whether the system has recovered from the last step that was taken.
    ///
    /// # Errors
    /// An error occurred while running the clients or the faults. The engine heals any faults that are still in place.
    pub async fn take_all(&self, steps: Vec<Pending>) -> Result<bool, Error> {
        let Self { experiment, entry, .. } = *self;
        let recorder = &experiment.recorder;
        learn_requests(experiment.ctx, entry);
        let interval = recorder.begin(Terms::new(self.promise, BETWEEN_FAULTS, self.steady_within()));
        let stage = Stage { experiment, interval };
        let take = async {
            let is_steady = self.take_and_revert(stage, steps.iter().cloned().collect()).boxed().await?;
            // Results about all steps are described as those of the first.
            recorder.write(|recording| {
                if let [all, first, ..] = &mut recording.intervals[interval..] {
                    all.terms.situation = first.terms.situation.clone();
                }
            });
            Ok(is_steady)
        };
        let all: Vec<&Step> = steps.iter().map(|pending| &pending.step).collect();
        judged(stage, entry.checks_over_all().collect(), &all, take.boxed()).await
    }

    /// Runs the steps, and then reverts their changes. Changes are reverted even after a failure, since the file's next
    /// experiment uses the same deployment.
    async fn take_and_revert(&self, stage: Stage<'_>, steps: VecDeque<Pending>) -> Result<bool, Error> {
        let RunningExperiment { ctx, fleet, control, reversals, .. } = self.experiment;
        if !self.entry.may_change() {
            return self.take_in_order(stage, steps).await;
        }
        let earlier_results = ctx.results().len();
        fleet.enter(BETWEEN_FAULTS, vec![]);
        let mut changes = ctx.inject(Arc::new(TestChanges {}), control.clone()).await?;
        self.take_in_order(stage, steps).await?;
        if self.entry.impact == Impact::ZeroDowntime || !self.entry.services.is_empty() {
            // The clients' limits also apply to the aftermath of the last step, such as a rollout that it started, so
            // wait for the steady state.
            self.enter_steps(vec![]);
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

    /// Begins a period in which clients have the limits for steps without faults, and these.
    fn enter_steps(&self, mut limits: Vec<StatedLimits>) {
        limits.extend(stated(&self.entry.services, self.promise));
        let situation = if self.entry.impact == Impact::ZeroDowntime { PLANNED_STEPS } else { BETWEEN_FAULTS };
        self.experiment.fleet.enter(situation, limits);
    }

    fn steady_state(&self) -> Check {
        let situation = if self.entry.may_change() { BETWEEN_FAULTS } else { Situation::NoFault };
        self.experiment.ctx.check(STEADY_STATE, self.promise).when(situation)
    }

    fn steady_within(&self) -> std::time::Duration {
        self.experiment.ctx.overlay_contract().contract.steady_state.within.0
    }

    /// Takes a step without faults. Its checks judge the time until the deployment is steady again. Returns whether
    /// the experiment can go on.
    async fn act_and_check(&self, all: Stage<'_>, pending: &Pending, action: &Located<Action>) -> Result<bool, Error> {
        let step = &pending.step;
        if step.checks.is_empty() {
            return self.act(all, action, vec![]).await;
        }
        let terms = self.terms(step, self.situation(pending));
        let stage = Stage { interval: self.experiment.recorder.begin(terms.clone()), ..all };
        let steady = self.steady_state().when(terms.situation);
        let take = async {
            Ok(self.act(stage, action, terms.limits).await?
                && self.experiment.ctx.check_steady_state(&steady, terms.recovers_within).await)
        };
        judged(stage, step.checks.iter().map(|check| check.value).collect(), &[], take.boxed()).await
    }

    /// Returns whether the action has passed.
    async fn act(&self, stage: Stage<'_>, action: &Located<Action>, limits: Vec<StatedLimits>) -> Result<bool, Error> {
        let experiment = self.experiment;
        save(experiment.ctx, self.entry)?;
        experiment.ctx.phase(Phase::Observe);
        self.enter_steps(limits);
        let mut steady = self.steady_state();
        if !experiment.recorder.is_built_in && matches!(action.value, Action::AwaitReady { .. } | Action::AwaitSteady) {
            let place = format!("in the step at {}:{}", experiment.file, action.line);
            steady = steady.when(Situation::described("waiting-step", place.clone(), place));
        }
        let has_passed = actions::take(stage, action, &steady, self.steady_within()).await?;
        if has_passed && matches!(action.value, Action::AwaitSteady) {
            return Ok(actions::remark_if_failed(experiment, action, experiment.fleet.has_recovered().await?));
        }
        Ok(has_passed)
    }

    async fn take_in_order(&self, stage: Stage<'_>, mut queue: VecDeque<Pending>) -> Result<bool, Error> {
        let mut number = 0;
        let mut has_acted = false;
        while let Some(pending) = queue.pop_front() {
            if let Some(action) = pending.step.action() {
                if !self.act_and_check(stage, &pending, action).boxed().await? {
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
    async fn take(&self, pending: &Pending, number: usize, has_more: bool) -> Result<Option<Next>, Error> {
        let experiment = self.experiment;
        let step = &pending.step;
        let selection = Selection::new(experiment, step, number);
        let mut situation = None;
        if let Some((members, fault)) = self.fault_on_store(step) {
            if let Some(why) = subject::obstacle(Question::new(members).through(&experiment.fleet), fault).await {
                if number == 0 {
                    experiment.ctx.cannot_run(self.promise, why)
                } else {
                    experiment.ctx.remark(why)
                }
                return Ok(None);
            }
            let victim = selection.resolve(0).await?.victims.first().map(|victim| victim.pod.name_any());
            situation = situations::of_member(fault, victim.unwrap_or_default());
        }
        save(experiment.ctx, self.entry)?;
        let recovers_from = drained_node(step).map(Situation::NodeDrained);
        let situation = situation.unwrap_or_else(|| self.situation(pending));
        let terms = self.terms(step, situation);
        let turn = Turn { selection, attempt: pending.attempt, terms, recovers_from, may_skip_faults: false };
        Ok(Some(match turn.take().boxed().await? {
            None => Next::End { is_steady: false },
            Some(ending) if !ending.is_healthy_again => {
                // If this failure is listed as expected, the run can still pass. Tell the user that the remaining steps
                // were not run.
                if has_more {
                    experiment.ctx.remark(StepsLeftOut { after: turn.terms.situation.after() });
                }
                Next::End { is_steady: false }
            }
            Some(_)
                if experiment.recorder.lost_quorum().is_some()
                    && !matches!(step.faults[0].fault, Fault::ExhaustPdbs) =>
            {
                experiment
                    .ctx
                    .note("an eviction has broken a quorum, which decides the verdict: no further step is taken");
                Next::End { is_steady: true }
            }
            Some(ending) if ending.asks_again => Next::Attempt,
            Some(_) => Next::Step,
        }))
    }

    /// The id of the promise that the step's checks count for. A Helm rollback has its own promise.
    fn promise_of(&self, step: &Step) -> &str {
        let rolls_back = step.faults.iter().any(|timed| matches!(timed.fault, Fault::HelmRollback));
        if rolls_back && self.promise == UPGRADES.id { ROLLS_BACK.id } else { self.promise }
    }

    /// The step's only fault, if the step has checks and that fault is on the pods of the store of `forEach`.
    fn fault_on_store<'s>(&self, step: &'s Step) -> Option<(Members<'_>, &'s Fault)> {
        let members = self.store.filter(|_| !step.checks.is_empty())?;
        let [only] = &step.faults[..] else { return None };
        let is_member = |target: &Target| match target {
            Target::Pod(pod) => members.names().iter().any(|name| name == without_namespace(pod)),
            _ => target.workload().is_some_and(|name| members.store.runs_in(without_namespace(name))),
        };
        only.fault.pods()?.0.iter().all(is_member).then_some((members, &only.fault))
    }

    fn situation(&self, pending: &Pending) -> Situation {
        if drained_node(&pending.step).is_some() {
            return DRAINED;
        }
        situations::of_step(self.experiment.ctx, &pending.step, pending.placeholder.as_ref()).unwrap_or_else(|| {
            let place = format!("step {} of the experiment {}", pending.index + 1, self.entry.name.value);
            Situation::described("experiment-step", format!("during {place}"), format!("after {place}"))
        })
    }

    fn terms(&self, step: &Step, situation: Situation) -> Terms {
        let promise = self.promise_of(step);
        let mut terms = Terms::new(promise, situation, self.steady_within());
        terms.recovers_within = step.recovers_within.map_or(terms.recovers_within, |within| within.0);
        terms.limits = stated(&step.services, promise);
        for check in step.checks.iter().map(|check| check.value).chain(self.entry.checks_over_all()) {
            (check.definition().terms)(&self.experiment.recorder.facts, &mut terms);
        }
        terms
    }
}

/// Does the work of an interval beside the samplers of its checks, and then asks those. The work returns whether the
/// deployment is steady, and so does this.
async fn judged(
    stage: Stage<'_>,
    checks: Vec<NamedCheck>,
    steps: &[&Step],
    work: BoxFuture<'_, Result<bool, Error>>,
) -> Result<bool, Error> {
    let recorder = &stage.experiment.recorder;
    let sources = checks.iter().flat_map(|check| check.definition().reads).copied().collect();
    let moments = watch::Sender::default();
    let judge = async {
        let is_steady = work.await?;
        recorder.healed(stage.interval);
        recorder.recovered(stage.interval, is_steady);
        recorder.pose(stage.interval, checks);
        moments.send_replace(Moment::Recovered);
        recorder.decide(stage.interval).await.map(|_| is_steady)
    };
    samplers::beside(stage, &sources, steps, &moments, judge.boxed()).await
}

/// Converts the limits in an experiment file to the judge's form.
fn stated(services: &[Limits], promise: &str) -> Vec<StatedLimits> {
    let stated = |limits: &Limits| StatedLimits {
        subject: limits.name.value.clone(),
        promise: promise.to_owned(),
        unavailable_at_most: limits.unavailable_at_most.map(|limit| limit.0),
        errors_at_most: limits.errors_at_most,
    };
    services.iter().map(stated).collect()
}

/// The node's name, if the step does nothing but drain one named node.
fn drained_node(step: &Step) -> Option<String> {
    let is_drain = matches!(&step.faults[..], [only] if matches!(only.fault, Fault::DrainNodeOf(_)));
    <[String; 1]>::try_from(situations::named_nodes(step)).ok().filter(|_| is_drain).map(|[node]| node)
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
pub fn save(ctx: &ScenarioContext, replay: &Schedule) -> Result<(), Error> {
    learn_requests(ctx, replay);
    let path = ctx.directory.join(format!("schedule-{}.yaml", ctx.slug));
    let mut text = ctx.redactor.values(&schedule::print(replay, &ctx.redactor));
    if text.contains(REDACTED) {
        text.insert_str(
            0,
            &format!("# Before a replay, replace each {REDACTED} with its value in the original test.\n"),
        );
    }
    std::fs::write(&path, text).with_context(|| format!("cannot write {}", path.display()))
}
