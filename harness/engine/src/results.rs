//! Recording of a scenario's results: each is emitted as an event at once, and kept for the verdict.

use crate::bus::now_us;
use crate::context::ScenarioContext;
use crate::histories::{self, ClientHistories};
use gauntlet_cluster::ready;
use gauntlet_cluster::startup::unmet_conditions;
use gauntlet_cluster::view::Snapshot;
use gauntlet_core::accepted;
use gauntlet_core::checks::disruption::{SteadyState, UnmetCondition};
use gauntlet_core::checks::kinds::{ALWAYS_A_POD, STEADY_STATE};
use gauntlet_core::checks::{CheckInput, Checked, SavedInput};
use gauntlet_core::duration::micros;
use gauntlet_core::event::Event;
use gauntlet_core::manifests::undeclared::UndeclaredPorts;
use gauntlet_core::matrix::Matrix;
use gauntlet_core::{Capability, Check, CheckKind, CheckResult, Finding, Metric, Outcome, Situation, Subject};
use std::time::Duration;

impl ScenarioContext {
    /// Creates a check of this scenario. An expectation is attributed to the contract's equivalent promise,
    /// if there is one.
    pub fn check(&self, kind: impl Into<CheckKind>, promise: &str) -> Check {
        Check::new(self.info.name, kind, self.contract.promise_of(promise))
    }

    /// Records a result. Unconfirmed promises and accepted failures do not affect the verdict. A stand-in's responses
    /// on an undeclared port are not judged, and a limit narrowly exceeded on an overloaded machine, or while Service
    /// rules were late, is unknown.
    pub fn record(&self, result: CheckResult) {
        let result = self.unless_operator_absent(result.strict(self.is_strict));
        let result = match self.answered_by_stand_in(&result) {
            Some(finding) => CheckResult { outcome: Outcome::NotJudged, finding, ..result },
            None => result,
        };
        let result = if self.is_unconfirmed(&result.check.promise) { result.unconfirmed() } else { result };
        let result = self.processors.unless_overloaded(accepted::counted(&self.accepted, result));
        let result = self.late_rules.unless_late(result);
        let result = CheckResult { recorded_ms: result.is_broken().then(|| now_us() / 1000), ..result };
        self.emitter.emit(Event::Checked { scenario: self.name.clone(), result: result.clone() });
        if result.is_broken() {
            self.diagnostics.suspect();
        }
        self.observe(|observations| observations.checks.push(result));
    }

    /// A finding if a check held only because a stand-in answered on an undeclared port, which says nothing about the
    /// real program.
    fn answered_by_stand_in(&self, result: &CheckResult) -> Option<Finding> {
        // Pods are ready or not, whatever port they listen on.
        let is_of_answers = result.outcome == Outcome::Held && !result.check.is(ALWAYS_A_POD);
        let Some(Subject::Client(name)) = result.check.subject.as_ref().filter(|_| is_of_answers) else { return None };
        let endpoint = self.endpoints.iter().find(|endpoint| endpoint.name == *name)?;
        let port = self.undeclared_ports().iter().find(|port| port.is_behind(endpoint))?;
        Some(Finding::from(UndeclaredPorts { ports: vec![port.clone()] }))
    }

    /// Records a metric that belongs to no check.
    pub fn measure(&self, metric: Metric) {
        self.emitter.emit(Event::Measured { scenario: self.name.clone(), metric: metric.clone() });
        self.observe(|observations| observations.metrics.push(metric));
    }

    /// Reports that a promise looks broken before it can be checked:
    /// diagnostics are collected before the fault is healed.
    pub fn suspect(&self, why: impl Into<String>) {
        self.note(why);
        self.diagnostics.suspect();
    }

    /// Skips the scenario because the cluster turned out to lack a capability.
    pub fn skip_for_missing(&self, capability: Capability) {
        self.observe(|observations| observations.lacking = Some(capability));
    }

    /// Skips the scenario because the running deployment turned out to have nothing for it to test.
    pub fn inapplicable(&self, cause: impl Into<Finding>) {
        self.observe(|observations| observations.inapplicable = Some(cause.into()));
    }

    /// Breaks a promise because the deployment lacks what it is about: a defect must not switch off its own test.
    pub fn record_absent(&self, check: Check, absent: impl Into<Finding>) {
        self.record(check.when(Situation::NoFault).broken(absent));
    }

    /// Runs a checker on an input and records the results. The input is saved for a recheck.
    pub fn check_input(&self, input: CheckInput) -> Checked {
        self.check_histories(&ClientHistories::new(), input)
    }

    /// As [`ScenarioContext::check_input`], with the histories that the input is about among `histories`.
    pub fn check_histories(&self, histories: &ClientHistories, input: CheckInput) -> Checked {
        let checked = input.check(|client| histories.get(client).map(|(_, history)| history));
        let files = input.clients().into_iter().filter_map(|client| {
            let (file, _) = histories.get(client)?;
            Some((client.to_owned(), file.clone()))
        });
        let saved = SavedInput { histories: files.collect(), input };
        if !self.is_muted
            && let Err(error) = histories::save_input(&self.folder, &saved, &self.redactor)
        {
            self.note(format!("cannot save the input for a recheck: {error}"));
        }
        checked.results.iter().for_each(|result| self.record(result.clone()));
        checked
    }

    /// Reports what every source was expected to reach, and what it reached.
    pub fn network_matrix(&self, matrix: Matrix) {
        self.emitter.emit(Event::NetworkMatrix { scenario: self.name.clone(), matrix });
    }

    /// Waits until the system is in its steady state, and records whether it was in time. The check's kind is
    /// [`STEADY_STATE`], whatever that of `check` is.
    pub async fn check_steady_state(&self, check: &Check, within: Duration) -> bool {
        let workloads = self.long_running_workloads();
        let unmet = |snapshot: &Snapshot| unmet_conditions(&workloads, snapshot, ready::now());
        self.check_until(check.named(STEADY_STATE), "the steady state", within, unmet).await
    }

    /// Waits until nothing is unmet any more, and records whether that was in time.
    pub async fn check_until(
        &self,
        check: Check,
        what: &str,
        within: Duration,
        unmet: impl Fn(&Snapshot) -> Vec<String> + Send + Sync,
    ) -> bool {
        let from_us = now_us();
        let mut seen: Vec<UnmetCondition> = Vec::new();
        let condition = |snapshot: &Snapshot| {
            let what = unmet(snapshot).join("; ");
            if seen.last().is_none_or(|last| last.what != what) {
                seen.push(UnmetCondition { at_us: now_us(), what: what.clone() });
            }
            if what.is_empty() { Ok(()) } else { Err(what) }
        };
        let met = self.await_recovery(what, within, condition).await;
        let limit_us = micros(met.as_ref().err().map_or(within, |late| late.after));
        self.check_input(CheckInput::SteadyState(SteadyState { check, from_us, limit_us, seen }));
        met.is_ok()
    }
}
