//! What a scenario reports: results, notes and remarks. Each is emitted as an event at once, and results are kept for
//! the verdict.

mod dependents;

use super::DeploymentContext;
use crate::bus::Emitter;
use crate::diagnostics_session::DiagnosticsSession;
use crate::histories::{self, ClientHistories};
use crate::overload::{LateRules, Processors};
use gauntlet_checks::grading::{self, Circumstances};
use gauntlet_checks::step::StepResult;
use gauntlet_checks::{AnyInput, CheckInput, Checked};
use gauntlet_cluster::clock::now_us;
use gauntlet_findings::Finding;
use gauntlet_histories::history::{History, Operation, OperationGroup};
use gauntlet_manifests::undeclared::UndeclaredPort;
use gauntlet_model::contract::expected_failure::ExpectedFailure;
use gauntlet_model::{Capability, Situation};
use gauntlet_recording::event::{Event, Phase};
use gauntlet_recording::matrix::Matrix;
use gauntlet_recording::{Check, CheckResult, Info, Metric, Observations, Subject, timeline};
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Deref;
use std::path::PathBuf;
use std::sync::Arc;

/// The context of code that reads the deployment, and records results and notes about it.
#[derive(Clone)]
pub struct ResultContext {
    pub(crate) deployed: DeploymentContext,
    pub(crate) info: Info,
    /// The scenario's name in this run, with the repetition number appended from the second repetition on.
    pub(crate) name: String,
    pub(crate) grading: Arc<Grading>,
    pub(crate) observations: Arc<Mutex<Observations>>,
    /// The names of the clients that have run, each with the groups of its operations, such as the Services that it
    /// called.
    pub(crate) clients: Arc<Mutex<BTreeMap<String, BTreeSet<OperationGroup>>>>,
    /// The operation groups in which a client sent a request, as opposed to only opening a connection.
    pub(crate) requested: Arc<Mutex<BTreeSet<OperationGroup>>>,
    pub(crate) diagnostics: Arc<DiagnosticsSession>,
    pub(crate) emitter: Emitter,
    /// Phases whose beginning is not reported.
    pub(crate) omitted_phases: &'static [Phase],
    /// Whether results and notes are discarded instead of saved.
    pub(crate) is_muted: bool,
    /// The scenario's output directory, for histories and the like.
    pub directory: PathBuf,
}

/// The user's options and the machine's state that can change the outcome of a result when it is recorded.
pub(crate) struct Grading {
    pub is_strict: bool,
    pub expected_failures: Arc<[ExpectedFailure]>,
    /// CPU pressure readings, if the cluster runs on this machine.
    pub processors: Processors,
    pub late_rules: LateRules,
}

impl Deref for ResultContext {
    type Target = DeploymentContext;

    fn deref(&self) -> &DeploymentContext {
        &self.deployed
    }
}

impl ResultContext {
    /// Records a result as it [counts](grading::graded) for the verdict.
    pub fn record(&self, result: CheckResult) {
        let Grading { is_strict, expected_failures, processors, late_rules } = &*self.grading;
        let pressure = processors.readings();
        let circumstances = Circumstances {
            is_strict: *is_strict,
            expected_failures,
            is_unconfirmed: self.is_unconfirmed(&result.check.promise),
            absent_operator: self.absent_operator(&result),
            undeclared_port: self.undeclared_port(&result.check),
            pressure: &pressure,
            late_rules: &late_rules.updates(),
            now_us: now_us(),
        };
        let result = grading::graded(result, circumstances);
        drop(pressure);
        let result = CheckResult { recorded_ms: result.is_failed().then(|| now_us() / 1000), ..result };
        self.emitter.emit(Event::Checked { scenario: self.name.clone(), result: result.clone() });
        if result.is_failed() {
            self.diagnostics.suspect();
        }
        self.observe(|observations| observations.checks.push(result));
    }

    /// The port behind the check's Service on which only a stub is known to answer.
    fn undeclared_port(&self, check: &Check) -> Option<&UndeclaredPort> {
        let Some(Subject::Client(name)) = &check.subject else { return None };
        let endpoint = self.endpoints.iter().find(|endpoint| endpoint.name == *name)?;
        self.undeclared_ports().iter().find(|port| port.is_behind(endpoint))
    }

    /// Records a metric that belongs to no check.
    pub fn measure(&self, metric: Metric) {
        self.emitter.emit(Event::Measured { scenario: self.name.clone(), metric: metric.clone() });
        self.observe(|observations| observations.metrics.push(metric));
    }

    /// Notes that a check is likely to fail later. Diagnostics are then collected before the fault is healed, while the
    /// cause is still visible.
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

    /// Fails a check because the deployment lacks the thing to be checked. Skipping would let a defect disable its own
    /// test.
    pub fn record_absent(&self, check: Check, absent: impl Into<Finding>) {
        self.record(check.when(Situation::NoFault).failed(absent));
    }

    /// Runs a checker on an input and records the results. The input is saved, so that `gauntlet check` can judge it
    /// again.
    pub fn check_input(&self, input: impl CheckInput) -> Checked {
        self.check_histories(&ClientHistories::new(), input)
    }

    /// Records the outcome of an action, and returns whether the action succeeded.
    pub fn check_step(&self, check: &Check, ending: Result<(), Finding>) -> bool {
        let has_succeeded = ending.is_ok();
        self.check_input(StepResult::new(check.clone(), ending.err()));
        has_succeeded
    }

    /// As [`Self::check_input`], for an input that refers to client histories in `histories`.
    pub fn check_histories(&self, histories: &ClientHistories, input: impl CheckInput) -> Checked {
        let checked = self.judge(histories, &input);
        checked.results.iter().for_each(|result| self.record(result.clone()));
        checked
    }

    /// As [`Self::check_histories`], but does not record the results. The caller records them, for example after ruling
    /// out an overloaded machine as their cause.
    pub fn judge(&self, histories: &ClientHistories, input: &dyn AnyInput) -> Checked {
        let files = input.clients_read().into_iter().filter_map(|client| {
            let (file, _) = histories.get(client)?;
            Some((client.to_owned(), file.clone()))
        });
        let saved = input.saved(files.collect());
        if !self.is_muted
            && let Err(error) = histories::save_input(&self.directory, &saved, &self.redactor)
        {
            self.note(format!("cannot save the input for a recheck: {error}"));
        }
        input.checked(&|client| histories.get(client).map(|(_, history)| history))
    }

    /// Reports the connections that each source was expected to be able to open, and those that it could open.
    pub fn network_matrix(&self, matrix: Matrix) {
        self.emitter.emit(Event::NetworkMatrix { scenario: self.name.clone(), matrix });
    }

    /// Reports a client's per-second statistics from its history.
    pub fn client_series(&self, client: &str, part: &str, history: &History) {
        let groups = history.attempts.iter().filter_map(|attempt| attempt.group.clone());
        self.clients.lock().entry(client.to_owned()).or_default().extend(groups);
        let requests = history.attempts.iter().filter(|attempt| !matches!(attempt.op, Operation::Connect { .. }));
        self.requested.lock().extend(requests.filter_map(|attempt| attempt.group.clone()));
        for series in timeline::series(history, client, part) {
            self.emitter.emit(Event::ClientSeries { scenario: self.name.clone(), series });
        }
    }

    /// Reports which part of the scenario begins.
    pub fn phase(&self, phase: Phase) {
        if !self.omitted_phases.contains(&phase) {
            self.emitter.emit(Event::PhaseStarted { scenario: self.name.clone(), phase });
        }
    }

    /// Adds an informational note to the scenario timeline.
    pub fn note(&self, text: impl Into<String>) {
        self.emitter.note(text);
    }

    /// Adds a remark that readers of the results need to see.
    pub fn remark(&self, remark: impl Into<Finding>) {
        self.emitter.remark(remark);
    }

    /// Whether availability limits apply during the scenario's faults.
    pub fn judges_availability(&self) -> bool {
        !self.info.suspends_availability
    }

    /// Declares that the scenario injects no fault by design, so that its checks alone decide the verdict.
    pub fn without_fault(&self) {
        self.observe(|observations| observations.without_fault = true);
    }

    /// The results that the scenario has recorded so far, including those for earlier subjects.
    pub fn results(&self) -> Vec<CheckResult> {
        self.observe(|observations| observations.checks.clone())
    }

    pub(crate) fn observe<T>(&self, change: impl FnOnce(&mut Observations) -> T) -> T {
        change(&mut self.observations.lock())
    }
}
