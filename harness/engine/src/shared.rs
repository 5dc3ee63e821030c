//! What the workers of a run share: the releases, the queue of scenarios and the verdicts so far.

use crate::budget::Spent;
use crate::bus::Emitter;
use crate::capacity::Capacity;
use crate::context::controls::Controls;
use crate::diagnostics::Collector;
use crate::directory::Directory;
use crate::failure::{Facts, Failure};
use crate::options::Options;
use crate::plan::{self, Planned};
use crate::queue::{self, Queued};
use crate::release::Release;
use crate::reuse::Reuse;
use gauntlet_cluster::Kubernetes;
use gauntlet_faults::Journal;
use gauntlet_manifests::{Manifest, lines};
use gauntlet_recording::cause::Explanation;
use gauntlet_recording::run::judged_nothing;
use parking_lot::Mutex;
use std::ops::Range;
use std::time::{Duration, Instant};

use gauntlet_findings::{Error, ExitCode};
use gauntlet_model::Capability;
use gauntlet_recording::verdict::SkipReason;
use gauntlet_recording::{CheckResult, Observations, Verdict};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use tokio_util::sync::CancellationToken;

/// State shared by the workers of a run.
pub(crate) struct Shared {
    pub options: Options,
    pub release: Arc<Release>,
    /// The previous release, which upgrade scenarios deploy first.
    pub previous: Option<Arc<Release>>,
    /// The overlay's objects before they were adapted to the provider, including those that are never applied.
    pub rendered: Vec<Value>,
    /// Capabilities that the run's scenarios need.
    pub needs: BTreeSet<Capability>,
    pub emitter: Emitter,
    pub collector: Collector,
    pub journal: Arc<Journal>,
    /// Cancelled by a signal, or when the timeout of the run expires.
    pub interrupted: CancellationToken,
    /// Cancelled at the first failure, if the run is to stop there.
    pub stopped: CancellationToken,
    pub capacity: Capacity,
    /// Set if the run has exclusive use of the cluster that is retained for its deployment.
    pub reuse: Option<Reuse>,
    pub state: Mutex<State>,
}

impl Shared {
    /// Takes the next scenario for a worker. The first worker starts with the scenarios most likely to fail; the others
    /// also start long scenarios early, to shorten the run. `disturbed_by` is the highest plan index of any scenario
    /// that has disturbed the worker's cluster.
    pub fn next(&self, is_first: bool, disturbed_by: Option<usize>) -> Option<Queued> {
        let workers = if is_first { 1 } else { u32::try_from(self.options.schedule.parallel).unwrap_or(1) };
        queue::take(&mut self.state.lock().queue, disturbed_by, workers)
    }

    pub fn planned(&self, queued: Queued) -> Planned {
        Planned { trial: queued.trial, ..self.options.scenarios[queued.position] }
    }

    /// Whether the queue has work for a worker. An automatically added worker gets work only if enough is left to
    /// justify starting another cluster.
    pub fn has_work(&self, is_first: bool) -> bool {
        let queue = &self.state.lock().queue;
        match is_first || !self.options.schedule.adapts {
            true => !queue.is_empty(),
            false => queue.iter().map(|queued| queued.expected).sum::<Duration>() >= plan::USUAL_START,
        }
    }

    /// Whether the scenario would end after the user's budget. Smoke tests always run, since they report why a
    /// deployment does not start.
    pub fn is_over_budget(&self, queued: Queued) -> bool {
        let Some(until) = self.options.schedule.until else { return false };
        let ends = Instant::now() + self.state.lock().spent.estimate(queued.expected);
        ends > until && !queued.expected.is_zero() && !self.planned(queued).scenario.info().is_smoke_test
    }

    /// Notes how long an experiment has taken.
    pub fn spend(&self, queued: Queued, took: Duration) {
        let spent = &mut self.state.lock().spent;
        spent.expected += queued.expected;
        spent.measured += took;
    }

    /// Sets a scenario aside until the others are done.
    pub fn postpone(&self, queued: Queued) {
        self.state.lock().postponed.push(queued);
    }

    /// Queues the scenarios that were postponed, and returns whether there are any.
    pub fn queue_postponed(&self) -> bool {
        let mut state = self.state.lock();
        state.queue = std::mem::take(&mut state.postponed);
        !state.queue.is_empty()
    }

    /// The number of a new worker, which is part of the ids of its clusters.
    pub fn new_worker(&self) -> usize {
        let mut state = self.state.lock();
        state.workers += 1;
        state.workers
    }

    /// Cancelled once no further cluster is needed.
    pub fn abandoned(&self) -> CancellationToken {
        self.state.lock().abandoned.clone()
    }

    /// The record of which clients have already passed a *control*, the phase in which they run without any fault. All
    /// scenarios of one repetition share this record. `None` if the scenario needs a special kind of cluster.
    pub fn controls(&self, planned: &Planned) -> Option<Arc<Controls>> {
        let is_usual = !planned.cluster(&self.options.system).is_particular();
        is_usual.then(|| self.state.lock().controls.entry(planned.repetition).or_default().clone())
    }

    /// The explanations of the failed checks, with the line numbers of the manifest fields that they name.
    pub fn explain(&self, observations: &Observations, facts: &Facts) -> Vec<Explanation> {
        let is_failed = observations.checks.iter().any(CheckResult::is_failed);
        let Some(deployment) = self.options.system.overlay_contract().filter(|_| is_failed) else { return vec![] };
        let manifests = &Manifest::rendered(&self.rendered);
        let endpoints = &self.release.endpoints;
        let mut explanations =
            (self.options.explain)(Failure { deployment, manifests, endpoints, observations, facts });
        for cause in explanations.iter_mut().flat_map(|explanation| &mut explanation.causes) {
            cause.line = cause.field.as_ref().and_then(|field| lines::locate(&self.options.system.sources, field));
        }
        explanations
    }

    /// Why `interrupted` was cancelled, worded for a scenario's verdict.
    pub fn interruption(&self) -> &'static str {
        if self.options.timeout.has_expired() { "the run timed out" } else { "interrupted" }
    }

    /// The verdict for all remaining scenarios if the run was interrupted or aborted.
    pub fn stop_verdict(&self) -> Option<Verdict> {
        if self.interrupted.is_cancelled() {
            return Some(Verdict::error(format!("{} before it started", self.interruption())));
        }
        self.state.lock().given_up.as_ref().map(|why| match why {
            AbortReason::Error(_) => Verdict::error("not run: the system could not be set up for an earlier scenario"),
            AbortReason::NotStarted => Verdict::Skipped { reason: SkipReason::NotStarted },
            AbortReason::ClusterEnded(error) => Verdict::error(format!("not run: {error}")),
        })
    }

    /// Why the run cannot go on, if it cannot.
    pub fn why_ended(&self) -> Option<String> {
        if self.interrupted.is_cancelled() {
            return Some(self.interruption().to_owned());
        }
        self.state.lock().given_up.as_ref().map(|why| match why {
            AbortReason::Error(error) => format!("the system could not be set up: {error}"),
            AbortReason::NotStarted => "the deployment did not start".to_owned(),
            AbortReason::ClusterEnded(error) => error.to_string(),
        })
    }

    /// The results of a scenario that only checks the manifests.
    pub async fn check_manifests(&self, planned: &Planned, objects: &[Value]) -> Option<Vec<CheckResult>> {
        let deployment = self.options.system.overlay_contract()?;
        let answers = match planned.scenario.asks_api_server(deployment, objects) {
            true => {
                let _launch = self.capacity.launch().await;
                let asked = self.options.validator.answers(objects, planned.kubernetes);
                self.interrupted.run_until_cancelled(asked).await.unwrap_or_else(|| Err(Error::harness("interrupted")))
            }
            false => Ok(vec![]),
        };
        planned.scenario.check_manifests(deployment, objects, &answers)
    }

    /// Queues the scenarios for the next version of Kubernetes. If the deployment did not start on the previous
    /// version, it is tried again on this one.
    pub fn begin(&self, positions: Range<usize>) {
        let first = &self.options.schedule.first;
        let mut durations = BTreeMap::new();
        let queued = |position: usize| {
            let planned = &self.options.scenarios[position];
            let name = planned.scenario.info().name;
            let expected = *durations.entry(name).or_insert_with(|| planned.expected(&self.options.system));
            // A scenario that does not apply gets rank 0, so that it is skipped at once.
            let rank =
                expected.map_or(0, |_| 1 + first.iter().position(|group| group.contains(name)).unwrap_or(first.len()));
            let is_last =
                planned.scenario.info().spends_deployment || planned.cluster(&self.options.system).is_particular();
            let expected = expected.unwrap_or_default();
            Queued { position, repetition: planned.repetition, trial: None, rank, expected, is_last }
        };
        let mut state = self.state.lock();
        state.queue = positions.map(queued).collect();
        state.abandoned = self.stopped.child_token();
        state.controls.clear();
        state.given_up.take_if(|why| matches!(why, AbortReason::NotStarted));
    }

    /// Remembers on which nodes a scenario's pods ran, for the command that repeats the scenario.
    pub fn record_placement(&self, scenario: &str, placement: String) {
        self.state.lock().placements.insert(scenario.to_owned(), placement);
    }

    pub fn placement(&self, scenario: &str) -> Option<String> {
        self.state.lock().placements.get(scenario).cloned()
    }

    /// Aborts the run. If this is called several times, the first reason is kept.
    pub fn give_up(&self, why: AbortReason) {
        let mut state = self.state.lock();
        state.given_up.get_or_insert(why);
        state.abandoned.cancel();
    }

    /// Aborts the run, and keeps the failure until it is reported. Other workers will hit the same failure.
    pub fn fail_start(&self, failure: StartFailure) {
        let mut state = self.state.lock();
        if !matches!(state.given_up, Some(AbortReason::NotStarted)) {
            state.start_failure.get_or_insert(failure);
        }
        state.given_up.get_or_insert(AbortReason::NotStarted);
        state.abandoned.cancel();
    }

    pub fn take_start_failure(&self) -> Option<StartFailure> {
        self.state.lock().start_failure.take()
    }

    /// The name of the scenario's first repetition that has no verdict.
    pub fn unjudged_name(&self, scenario: &str, kubernetes: Option<Kubernetes>) -> String {
        let state = self.state.lock();
        let mut names = (1..u32::MAX).map(|repetition| plan::name_of(scenario, kubernetes, repetition));
        names.find(|name| !state.judged.contains(name)).unwrap_or_else(|| scenario.to_owned())
    }

    /// Removes the diagnostics and the directory of a scenario that is not reported.
    pub fn discard_files(&self, scenario: &str) {
        self.collector.discard(&Directory::diagnostics(scenario));
        // The directory does not exist if the deployment did not start.
        let _ = std::fs::remove_dir_all(self.options.directory.scenario(scenario));
    }

    pub fn mark_leftovers(&self) {
        self.state.lock().left_something = true;
    }

    /// Records a verdict.
    pub fn judged(&self, scenario: &str, verdict: Verdict) {
        let mut state = self.state.lock();
        if verdict == Verdict::Failed && self.options.fail_fast {
            self.stopped.cancel();
        }
        state.judged.insert(scenario.to_owned());
        state.verdicts.push(verdict);
    }

    pub fn exit(&self) -> ExitCode {
        let state = self.state.lock();
        let is_incomplete = state.left_something || is_disallowed_empty_run(&state.verdicts, self.options.allow_empty);
        let is_cut_short = self.interrupted.is_cancelled();
        let is_signalled = is_cut_short && !self.options.timeout.has_expired();
        let exit = gauntlet_recording::run::exit_code(&state.verdicts, is_incomplete || is_cut_short, is_signalled);
        match (&state.given_up, exit) {
            (Some(AbortReason::Error(error)), ExitCode::Inconclusive) => error.exit_code(),
            _ => exit,
        }
    }
}

#[derive(Default)]
pub(crate) struct State {
    queue: Vec<Queued>,
    postponed: Vec<Queued>,
    spent: Spent,
    workers: usize,
    abandoned: CancellationToken,
    /// For each repetition, the clients that have already passed a control.
    controls: BTreeMap<u32, Arc<Controls>>,
    verdicts: Vec<Verdict>,
    /// If set, no further scenario runs.
    given_up: Option<AbortReason>,
    /// Whether a cluster could not be removed completely.
    left_something: bool,
    /// The scenarios that have a verdict.
    judged: BTreeSet<String>,
    /// The pod placement of each scenario, encoded for rerun commands.
    placements: BTreeMap<String, String>,
    /// Why the deployment did not come up, kept until it is reported.
    start_failure: Option<StartFailure>,
}

/// Why the deployment does not come up.
pub(crate) struct StartFailure {
    /// The scenario for which the deployment was started.
    pub planned: Planned,
    pub checks: Vec<CheckResult>,
    pub facts: Facts,
}

/// Why the remaining scenarios are not run.
pub(crate) enum AbortReason {
    /// Setup failed with an error.
    Error(Error),
    /// The deployment does not come up.
    NotStarted,
    /// A cluster terminated unexpectedly. The same cause would terminate the next one.
    ClusterEnded(Error),
}

/// Whether the run tested nothing and `allow_empty` is not set.
fn is_disallowed_empty_run(verdicts: &[Verdict], allow_empty: bool) -> bool {
    judged_nothing(verdicts) && !allow_empty
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_that_judged_nothing_is_green_only_where_that_is_allowed() {
        let skipped = [Verdict::Skipped { reason: SkipReason::Stopped }];
        let code = |allow_empty| {
            gauntlet_recording::run::exit_code(&skipped, is_disallowed_empty_run(&skipped, allow_empty), false)
        };
        assert_eq!([code(false), code(true)], [ExitCode::Inconclusive, ExitCode::Passed]);
    }
}
