//! The scenario context: the cluster, the contract, the seed and the recording of results.
//!
//! - `releases`: the deployed release, and the one to upgrade to
//! - `noticed`: background checks that run in every scenario
//! - `latecomers`: workloads that controllers create during a scenario
//! - `user_tests`: the contract's `tests`, which run around faults
//! - `intervals`: when faults were in place, and what they hit
//! - `back_off`: waits that do not count the back-off that faults have caused
//! - `controls`: the controls that scenarios share
//! - `excuses`: causes of a failure that are not the system's

mod back_off;
pub(crate) mod controls;
mod dependents;
mod excuses;
pub(crate) mod intervals;
mod latecomers;
pub(crate) mod noticed;
mod releases;
pub(crate) mod user_tests;

use crate::bus::Emitter;
use crate::confirmed::{Confirmed, Unusable};
use crate::connections::Connections;
use crate::diagnostics_session::DiagnosticsSession;
use crate::overload::{LateRules, Processors};
use crate::release::Release;
use crate::startup::StartupFailure;
use gauntlet_chaos::disturbance::Disturbance;
use gauntlet_chaos::fault::FaultContext;
use gauntlet_cluster::poll::{TimedOut, poll_until};
use gauntlet_cluster::startup::{WorkloadRef, unmet_conditions};
use gauntlet_cluster::view::{Snapshot, View};
use gauntlet_cluster::{Access, Cluster, Progress, Provider, ready};
use gauntlet_core::accepted::Accepted;
use gauntlet_core::connections::Graph;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::store::Store;
use gauntlet_core::event::{Event, Phase};
use gauntlet_core::manifests::endpoint::Endpoint;
use gauntlet_core::manifests::workload::Workload;
use gauntlet_core::scenario::Info;
use gauntlet_core::timeline::{self, Action};
use gauntlet_core::{CheckResult, Contract, Error, Finding, Observations, Redactor, Seed};
use gauntlet_histories::history::History;
use gauntlet_histories::history::OperationGroup;
use k8s_openapi::jiff::Timestamp;
use noticed::{PodAddresses, ReadyPods, ServingPods, Warnings};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::Duration;
use tokio::sync::OnceCell;

/// The context of one scenario.
#[derive(Clone)]
pub struct ScenarioContext {
    pub(crate) info: Info,
    /// The scenario's name in this run, with the repetition number appended from the second repetition on.
    pub(crate) name: String,
    /// The number of the scenario's plan that runs, counted from 0.
    pub(crate) subject: usize,
    pub(crate) contract: Arc<Contract>,
    pub(crate) overlay: String,
    pub(crate) accepted: Arc<[Accepted]>,
    pub(crate) is_strict: bool,
    /// Whether the command line sets the number of nodes.
    pub has_given_nodes: bool,
    /// All workloads of the deployment, including those that the manifests do not create directly.
    pub workloads: Arc<[WorkloadRef]>,
    /// The deployment's Services, as clients reach them.
    pub endpoints: Arc<[Endpoint]>,
    /// Endpoints that get no requests, because no controller has published an address for their host.
    pub endpoints_without_address: Arc<[Endpoint]>,
    /// The deployed release, and the one to upgrade to.
    pub(crate) release: Arc<Release>,
    pub(crate) next: Option<Arc<Release>>,
    /// The next release, once it counts as the deployed one; or the deployed one with its latecomers.
    pub(crate) upgraded: Arc<OnceLock<Arc<Release>>>,
    /// How the last rollout has ended, until that is checked.
    pub(crate) rolled_out: Arc<Mutex<Option<Result<Release, StartupFailure>>>>,
    pub(crate) provider: Arc<dyn Provider>,
    pub(crate) connections: Arc<Connections>,
    pub(crate) fault_context: FaultContext,
    /// When the system was first in its steady state.
    pub(crate) begun: Timestamp,
    /// Each workload's pods that were ready at `begun`.
    pub(crate) ready_pods: Arc<[ReadyPods]>,
    /// Warning events seen so far.
    pub(crate) warnings: Arc<Mutex<Warnings>>,
    /// CPU pressure readings, if the cluster runs on this machine.
    pub(crate) processors: Arc<Processors>,
    pub(crate) late_rules: Arc<LateRules>,
    /// The number of serving pods of each endpoint over time.
    pub(crate) serving_pods: Arc<Mutex<ServingPods>>,
    pub(crate) pod_addresses: Arc<Mutex<PodAddresses>>,
    /// Set once a fault or an action has affected the system.
    pub(crate) is_disturbed: Arc<AtomicBool>,
    /// The faults that were injected.
    pub(crate) disturbances: Arc<Mutex<Vec<Arc<dyn Disturbance>>>>,
    pub(crate) intervals: Arc<Mutex<intervals::Intervals>>,
    /// Phases whose beginning is not reported.
    pub(crate) omitted_phases: &'static [Phase],
    pub(crate) emitter: Emitter,
    /// Redacts what the scenario writes to files.
    pub redactor: Redactor,
    pub(crate) diagnostics: Arc<DiagnosticsSession>,
    pub(crate) observations: Arc<Mutex<Observations>>,
    /// The clients that have run, with the groups of their operations.
    pub(crate) clients: Arc<Mutex<BTreeMap<String, BTreeSet<OperationGroup>>>>,
    /// Set by the first scenario on the cluster that may use inferred stores.
    pub(crate) confirmed: Arc<OnceCell<Confirmed>>,
    /// `None` if its cluster differs from those of other scenarios.
    pub(crate) controls: Option<Arc<controls::Controls>>,
    /// Nothing that it records is saved.
    pub(crate) is_muted: bool,
    /// Whether this is a smoke test, which runs only the most important part of the scenario.
    pub is_smoke_test: bool,
    /// Whether the command line selects it by name. Otherwise it may run in a short form.
    pub is_selected: bool,
    /// Whether the command line has its whole name. Only that is consent to effects outside of the cluster.
    pub is_named: bool,
    pub(crate) testing: Arc<user_tests::Testing>,
    /// The seed of all random choices.
    pub seed: Seed,
    /// The scenario's output folder, for histories and the like.
    pub folder: PathBuf,
    /// The id of the run that has made the cluster, with which all objects on it are labelled.
    pub run: String,
    /// How many runs have used the cluster before this one.
    pub(crate) earlier_runs: u32,
}

impl ScenarioContext {
    /// A copy of the context for the plan with this number, which begins undisturbed.
    pub(crate) fn for_subject(&self, subject: usize) -> Self {
        Self {
            subject,
            release: self.deployed_release().clone(),
            workloads: self.current_workloads(),
            is_disturbed: Arc::default(),
            disturbances: Arc::default(),
            testing: Arc::default(),
            ..self.clone()
        }
    }

    /// A copy of the context with another model of the same overlay.
    #[must_use]
    pub fn with_contract(&self, contract: Contract) -> Self {
        Self { contract: Arc::new(contract), ..self.clone() }
    }

    /// A copy of the context whose clients use these endpoints.
    #[must_use]
    pub fn with_endpoints(&self, endpoints: Vec<Endpoint>) -> Self {
        Self { endpoints: endpoints.into(), ..self.clone() }
    }

    /// A copy of the context that does not report these phases: for faults that run side by side and so have no common
    /// phase, or for a fault from which nothing has to recover. Faults are injected, proven and healed as always.
    #[must_use]
    pub fn without_phases(&self, phases: &'static [Phase]) -> Self {
        Self { omitted_phases: phases, ..self.clone() }
    }

    /// A copy of the context of which nothing is reported or counted.
    pub(crate) fn muted(&self) -> Self {
        Self { emitter: Emitter::muted(), observations: Arc::default(), is_muted: true, ..self.clone() }
    }

    /// The contract, resolved for the run's overlay.
    pub fn deployment(&self) -> Deployment<'_> {
        let overlay = self.contract.overlays.get_key_value(&self.overlay);
        // The run was planned with this very overlay of this very contract.
        let (overlay_name, overlay) = overlay.expect("the overlay of the run is in its contract");
        Deployment { contract: &self.contract, overlay_name, overlay }
    }

    /// The inferred stores that [`Self::deployment`] lacks, because clients cannot use them on this cluster.
    pub fn unusable_stores(&self) -> &[(Store, Unusable)] {
        self.confirmed.get().map_or(&[], |confirmed| &confirmed.unusable)
    }

    /// The scenario's name in a form that is valid in object names. Unique on the cluster, also for each subject.
    pub fn slug(&self) -> String {
        let slug = self.name.replace(|c: char| !c.is_ascii_alphanumeric(), "-");
        let slug = if self.earlier_runs == 0 { slug } else { format!("{slug}-r{}", self.earlier_runs + 1) };
        if self.subject == 0 { slug } else { format!("{slug}-s{}", self.subject + 1) }
    }

    /// The cluster, with what it can do beyond the Kubernetes API.
    pub fn cluster(&self) -> &dyn Cluster {
        self.fault_context.cluster.as_ref()
    }

    /// The client of the Kubernetes API.
    pub fn access(&self) -> &Access {
        self.fault_context.cluster.access()
    }

    /// The watch cache of the cluster's objects.
    pub fn view(&self) -> &View {
        &self.fault_context.view
    }

    /// The receiver of progress reports during waits.
    pub fn progress(&self) -> &dyn Progress {
        self.fault_context.progress.as_ref()
    }

    /// The objects of the deployment that runs, as they were applied, and those that operators have created for them.
    pub fn deployed_objects(&self) -> &[Value] {
        &self.deployed_release().deployed
    }

    /// Whether an operator has created this workload of the deployed objects.
    pub fn is_created(&self, workload: &Workload<'_>) -> bool {
        !self.deployed_release().objects.contains(&workload.manifest.object)
    }

    /// The deployed objects as rendered from the manifests, before stand-ins replace images and arguments.
    ///
    /// # Errors
    /// The manifests do not render.
    pub async fn rendered_objects(&self) -> Result<&[Value], Error> {
        Ok(&self.release.system.render().await?.objects)
    }

    /// Who calls whom: by the settings, and as seen on this cluster at the start and in scenarios without a fault.
    pub fn connections(&self) -> Graph {
        self.connections.graph()
    }

    /// The calls that pods have tried since the previous scenario on this cluster ended, or else since they started.
    ///
    /// # Errors
    /// The cluster does not answer.
    pub async fn recent_calls(&self) -> Result<Graph, Error> {
        self.connections.observed().await
    }

    /// Custom resources that were not deployed because their CRD is missing.
    pub fn left_out(&self) -> &[Value] {
        &self.release.system.left_out
    }

    /// The context in which faults are injected.
    pub fn fault_context(&self) -> &FaultContext {
        &self.fault_context
    }

    /// Reports which part of the scenario begins.
    pub fn phase(&self, phase: Phase) {
        if !self.omitted_phases.contains(&phase) {
            self.emitter.emit(Event::PhaseStarted { scenario: self.name.clone(), phase });
        }
    }

    /// Adds an informational note to the scenario timeline.
    pub fn note(&self, text: impl Into<String>) {
        self.emitter.emit(Event::Note { scenario: Some(self.name.clone()), text: text.into() });
    }

    /// Adds a remark that readers of the results need to see.
    pub fn remark(&self, remark: impl Into<Finding>) {
        self.emitter.emit(Event::Remark { remark: remark.into() });
    }

    /// Reports an action on the system that is not a fault.
    pub fn action(&self, action: &Action) {
        self.is_disturbed.store(true, Ordering::Relaxed);
        self.progress().acted(action);
    }

    /// Picks one of `candidates` using the seed. Candidates depend on the live system, so they are reported with the
    /// choice: another run may pick differently.
    pub fn choose<'a, T>(&self, label: &str, candidates: &'a [T], name: impl Fn(&T) -> String) -> Option<&'a T> {
        let chosen = self.seed.choose(label, candidates)?;
        let names: Vec<String> = candidates.iter().map(&name).collect();
        self.report_choice(&name(chosen), &names);
        Some(chosen)
    }

    /// Reports a seeded choice and its candidates.
    pub fn report_choice(&self, chosen: &str, candidates: &[String]) {
        self.note(format!("chosen by the seed: {chosen} of {}", candidates.join(", ")));
    }

    /// Reports a client's per-second statistics from its history.
    pub fn client_series(&self, client: &str, part: &str, history: &History) {
        let groups = history.attempts.iter().filter_map(|attempt| attempt.group.clone());
        self.clients
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .entry(client.to_owned())
            .or_default()
            .extend(groups);
        for series in timeline::series(history, client, part) {
            self.emitter.emit(Event::ClientSeries { scenario: self.name.clone(), series });
        }
    }

    /// Whether limits of availability apply while the scenario's faults last.
    pub fn judges_availability(&self) -> bool {
        !self.info.suspends_availability
    }

    /// Whether the promise is unconfirmed, so that its results do not affect the verdict.
    pub fn is_unconfirmed(&self, promise: &str) -> bool {
        self.contract.is_unconfirmed(promise)
    }

    /// Polls every half second for a condition that cannot be watched, and reports the current state as progress. Use
    /// [`View::until`] for conditions that can be watched.
    ///
    /// # Errors
    /// `within` elapsed; the error has the last observed state.
    pub async fn poll_until<T, E, F>(
        &self,
        what: &str,
        within: Duration,
        look: impl FnMut() -> F + Send,
    ) -> Result<T, TimedOut<E>>
    where
        E: Display + Send,
        F: Future<Output = Result<T, E>> + Send,
    {
        poll_until(self.progress(), what, within, look).await
    }

    /// Puts on disk what the set-up and earlier scenarios have written, so that no result depends on how long ago that
    /// was. The engine does so before each subject, unless the scenario needs a deployment that has just started.
    ///
    /// # Errors
    /// The cluster does not answer.
    pub async fn sync_set_up(&self) -> Result<(), Error> {
        self.cluster().sync_disks().await
    }

    /// The scenario injects no fault by design, so its checks decide alone.
    pub fn without_fault(&self) {
        self.observe(|observations| observations.without_fault = true);
    }

    /// Waits until everything that was deployed is up.
    ///
    /// # Errors
    /// The conditions still unmet at the deadline, or a Job that has failed permanently.
    pub async fn steady_state(&self, deadline: Duration) -> Result<(), Error> {
        self.wait_for_steady_state(deadline).await.map_err(|late| Error::harness(late.to_string()))?
    }

    /// Like [`Self::steady_state`], for callers that record the timeout as a result.
    /// The inner error names a failed Job.
    ///
    /// # Errors
    /// The deadline passed.
    pub async fn wait_for_steady_state(&self, deadline: Duration) -> Result<Result<(), Error>, TimedOut<String>> {
        let workloads = self.long_running_workloads();
        let condition = |snapshot: &Snapshot| match unmet_conditions(&workloads, snapshot, ready::now()) {
            lacking if lacking.is_empty() => Ok(None),
            lacking => match workloads.iter().find(|workload| workload.has_failed(snapshot)) {
                Some(job) => Ok(Some(job.name.clone())),
                None => Err(lacking.join("; ")),
            },
        };
        Ok(match self.await_recovery("the steady state", deadline, condition).await? {
            None => Ok(()),
            Some(job) => Err(Error::harness(format!("there will be no steady state: the job {job} has failed"))),
        })
    }

    /// The workloads of the steady state. Excludes Jobs that may still be running: they finish eventually, and a fault
    /// may terminate them.
    pub fn long_running_workloads(&self) -> Vec<WorkloadRef> {
        self.current_workloads().iter().filter(|workload| !workload.may_run_on).cloned().collect()
    }

    /// What the scenario has recorded so far, also for earlier subjects.
    pub fn results(&self) -> Vec<CheckResult> {
        self.observe(|seen| seen.checks.clone())
    }

    pub(crate) fn observe<T>(&self, change: impl FnOnce(&mut Observations) -> T) -> T {
        change(&mut self.observations.lock().unwrap_or_else(PoisonError::into_inner))
    }
}
