//! What the workers of a run share: the releases, the queue of scenarios and the verdicts so far.

use crate::bus::Emitter;
use crate::diagnostics::Collector;
use crate::options::Options;
use crate::plan::{self, Planned};
use crate::release::Release;
use gauntlet_chaos::Journal;
use gauntlet_cluster::Kubernetes;
use gauntlet_core::baseline::{Baseline, Measurement, Origin};
use gauntlet_core::event::Event;
use gauntlet_core::run::judged_nothing;
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::verdict::SkipReason;
use gauntlet_core::{Capability, CheckResult, Error, ExitCode, Finding, Metric, Verdict, findings};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio_util::sync::CancellationToken;

findings! {
    NoPreviousRelease = "no-previous-release" => "--from names no release to upgrade";
}

/// State shared by the workers of a run.
pub(crate) struct Shared {
    pub options: Options,
    pub origin: Origin,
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
    pub interrupted: CancellationToken,
    pub state: Mutex<State>,
}

impl Shared {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn next(&self) -> Option<Planned> {
        self.state().queue.pop_front()
    }

    /// The verdict for all remaining scenarios if the run was interrupted or aborted.
    pub fn why_not(&self) -> Option<Verdict> {
        if self.interrupted.is_cancelled() {
            return Some(Verdict::error("interrupted before it started"));
        }
        self.state().given_up.as_ref().map(|why| match why {
            GivenUp::Error(error) => Verdict::error(format!("the system could not be set up: {error}")),
            GivenUp::NotStarted => Verdict::Skipped { reason: SkipReason::NotStarted },
            GivenUp::ClusterEnded(error) => Verdict::error(format!("not run: {error}")),
        })
    }

    /// Whether `until_fail` is set and a scenario has failed or was inconclusive.
    pub fn is_stopped(&self) -> bool {
        let open = |verdict: &Verdict| matches!(verdict, Verdict::Failed | Verdict::Inconclusive { .. });
        self.options.until_fail && self.state().verdicts.iter().any(open)
    }

    pub fn applies(&self, planned: &Planned) -> Result<(), Finding> {
        let is_for_it = !self.options.system.is_previous_implied || planned.scenario.info().migrates;
        if planned.scenario.info().cluster == ClusterNeed::PreviousRelease && !(self.previous.is_some() && is_for_it) {
            return Err(NoPreviousRelease.into());
        }
        self.options.system.deployment().map_or(Ok(()), |deployment| plan::applies(planned.scenario, deployment))
    }

    /// The results of a scenario that only checks the manifests.
    pub async fn check_manifests(&self, planned: &Planned) -> Option<Vec<CheckResult>> {
        let deployment = self.options.system.deployment()?;
        let answers = match planned.scenario.asks_api_server(deployment, &self.rendered) {
            true => {
                let asked = self.options.validator.answers(&self.rendered, planned.kubernetes);
                self.interrupted.run_until_cancelled(asked).await.unwrap_or_else(|| Err(Error::harness("interrupted")))
            }
            false => Ok(vec![]),
        };
        planned.scenario.check_manifests(deployment, &self.rendered, &answers)
    }

    /// Queues the scenarios of the next version of Kubernetes, on which a deployment that did not start is tried again.
    pub fn begin(&self, scenarios: &[Planned]) {
        let mut state = self.state();
        state.queue = scenarios.iter().copied().collect();
        state.given_up.take_if(|why| matches!(why, GivenUp::NotStarted));
    }

    /// Keeps a scenario's placement for the command that repeats it.
    pub fn placed(&self, scenario: &str, placement: String) {
        self.state().placements.insert(scenario.to_owned(), placement);
    }

    pub fn placement(&self, scenario: &str) -> Option<String> {
        self.state().placements.get(scenario).cloned()
    }

    /// Aborts the run. The first reason counts.
    pub fn give_up(&self, why: GivenUp) {
        self.state().given_up.get_or_insert(why);
    }

    /// Aborts the run, and keeps the failure until it is reported. Other workers meet the same one.
    pub fn fail_start(&self, failure: StartFailure) {
        let mut state = self.state();
        if !matches!(state.given_up, Some(GivenUp::NotStarted)) {
            state.start_failure.get_or_insert(failure);
        }
        state.given_up.get_or_insert(GivenUp::NotStarted);
    }

    pub fn take_start_failure(&self) -> Option<StartFailure> {
        self.state().start_failure.take()
    }

    /// The name of the scenario's first repetition that has no verdict.
    pub fn unjudged_name(&self, scenario: &str, kubernetes: Option<Kubernetes>) -> String {
        let state = self.state();
        let mut names = (1..u32::MAX).map(|repetition| plan::name_of(scenario, kubernetes, repetition));
        names.find(|name| !state.judged.contains(name)).unwrap_or_else(|| scenario.to_owned())
    }

    pub fn left_something(&self) {
        self.state().left_something = true;
    }

    /// Records a verdict, and the metrics if the scenario passed or failed.
    pub fn judged(&self, scenario: &str, verdict: Verdict, metrics: &[Metric]) {
        let mut state = self.state();
        if matches!(verdict, Verdict::Passed(_) | Verdict::Failed) {
            state.measured.extend(self.origin.measurements(scenario, metrics));
        }
        state.judged.insert(scenario.to_owned());
        state.verdicts.push(verdict);
    }

    /// Compares the metrics with the baseline. A failing regression gives the same exit code as a broken promise.
    pub fn compare_with_baseline(&self, baseline: &Baseline, exit: ExitCode) -> ExitCode {
        let comparison = baseline.against(&self.state().measured);
        let failed = comparison.has_failed() && matches!(exit, ExitCode::Passed | ExitCode::Inconclusive);
        self.emitter.emit(Event::BaselineCompared(comparison));
        if failed { ExitCode::Failed } else { exit }
    }

    pub fn exit(&self) -> ExitCode {
        let state = self.state();
        let open = state.left_something || is_disallowed_empty_run(&state.verdicts, self.options.allow_empty);
        let exit = ExitCode::of(&state.verdicts, open, self.interrupted.is_cancelled());
        match (&state.given_up, exit) {
            (Some(GivenUp::Error(error)), ExitCode::Inconclusive) => error.exit_code(),
            _ => exit,
        }
    }
}

#[derive(Default)]
pub(crate) struct State {
    queue: VecDeque<Planned>,
    verdicts: Vec<Verdict>,
    measured: Vec<Measurement>,
    /// If set, no further scenario runs.
    given_up: Option<GivenUp>,
    left_something: bool,
    /// The scenarios that have a verdict.
    judged: BTreeSet<String>,
    /// By scenario, as commands carry them.
    placements: BTreeMap<String, String>,
    /// Until it is reported.
    start_failure: Option<StartFailure>,
}

/// Why the deployment does not come up.
pub(crate) struct StartFailure {
    /// The scenario that it was started for.
    pub planned: Planned,
    pub checks: Vec<CheckResult>,
}

/// Why the remaining scenarios are not run.
pub(crate) enum GivenUp {
    /// Setup failed with an error.
    Error(Error),
    /// The deployment does not come up.
    NotStarted,
    /// A cluster terminated unexpectedly. The same cause would terminate the next one.
    ClusterEnded(Error),
}

/// Whether the run judged nothing and `allow_empty` is not set.
fn is_disallowed_empty_run(verdicts: &[Verdict], allow_empty: bool) -> bool {
    judged_nothing(verdicts) && !allow_empty
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_that_judged_nothing_is_green_only_where_that_is_allowed() {
        let skipped = [Verdict::Skipped { reason: SkipReason::Stopped }];
        let code = |allow_empty| ExitCode::of(&skipped, is_disallowed_empty_run(&skipped, allow_empty), false);
        assert_eq!([code(false), code(true)], [ExitCode::Inconclusive, ExitCode::Passed]);
    }
}
