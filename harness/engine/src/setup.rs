//! Deploys an overlay on a new cluster and waits for its steady state.

use crate::bus::Emitter;
use crate::context::EventProgress;
use crate::diagnostics::{self, Collector, Target};
use crate::phases::{self, Inputs};
use crate::release::Release;
use crate::replicas::Replicas;
use crate::startup::{self, NotUp, Start};
use gauntlet_cluster::apply::NotApplied;
use gauntlet_cluster::diagnostics::learn_secrets;
use gauntlet_cluster::host::programs;
use gauntlet_cluster::progress::Progress;
use gauntlet_cluster::provider::ClusterSpec;
use gauntlet_cluster::render::{Rendered, Renderer};
use gauntlet_cluster::startup::{Created, Operators, Workload, workloads};
use gauntlet_cluster::view::View;
use gauntlet_cluster::{Access, Cluster, Provider, apply, node_loss, overlay, prerequisites, render};
use gauntlet_core::accepted::{self, Accepted};
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::model::LoadRestrictor;
use gauntlet_core::contract::store::RestoreStep;
use gauntlet_core::event::{Event, Stage};
use gauntlet_core::lint::WITHOUT_NAME;
use gauntlet_core::manifests::{Manifest, Manifests, custom};
use gauntlet_core::supply::Supplies;
use gauntlet_core::{CheckResult, Contract, Error, Finding, Observations, findings};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::OnceCell;
use tokio_util::sync::CancellationToken;

findings! {
    pub OverlayNote { text: String } = "overlay-note" => text.clone();
    ExpectationsDisabled { expectations: Vec<String> } = "expectations-disabled"
        => format!("disabled, so not judged: {}", expectations.join(", "));
    CreatedByOperators { workloads: Vec<String> } = "created-by-operators"
        => format!("created by operators, and judged too: {}", workloads.join(", "));
    ResourcesNotTested { resources: Vec<String> } = "resources-not-tested"
        => format!("not tested, since nothing was created for them: {}", resources.join(", "));
    ApiWarning { warning: String, objects: Vec<String> } = "api-warning" => api_warning(warning, objects);
}

/// The time for the diagnostics of an interrupted start. Users interrupt a start that hangs, and then need to know why.
const COLLECTED_AFTER_INTERRUPT: Duration = Duration::from_secs(8);

/// How often operators may answer ready workloads with further ones.
const OPERATOR_STEPS: usize = 20;

/// The system under test and the location of its manifests.
#[derive(Clone)]
pub struct System {
    pub contract: Arc<Contract>,
    /// The folder of the contract; paths in it are relative to this.
    pub folder: PathBuf,
    pub overlay: String,
    /// A kustomization to deploy in place of the overlay's own: the overlay broken in one way.
    pub mutant: Option<PathBuf>,
    /// The load restrictor of the command line. An overlay may turn it off for itself.
    pub restrictor: LoadRestrictor,
    /// Remarks for the report about how the system is deployed.
    pub remarks: Vec<Finding>,
    /// Accepted failures, which do not affect verdicts.
    pub accepted: Arc<[Accepted]>,
    /// Ids of the expectations that are disabled for this system.
    pub disabled: Arc<BTreeSet<String>>,
    /// Custom resources that are not applied because their CRD is missing.
    pub left_out: Vec<Value>,
    /// The objects as they were read, where Gauntlet has added to them or left some out.
    pub given: Option<Vec<Value>>,
    /// Which input each object is from, if there are several.
    pub inputs: Arc<Inputs>,
    /// The previous release, which this one upgrades.
    pub previous: Option<Arc<System>>,
    /// `previous` comes from the contract's migration and not from `--from`: only scenarios that migrate use it.
    pub is_previous_implied: bool,
    /// What runs for its images, where Gauntlet supplies them.
    pub(crate) supplies: Supplies,
    rendered: Arc<OnceCell<Rendered>>,
    rendered_steps: Arc<OnceCell<BTreeMap<String, Vec<Value>>>>,
}

impl System {
    pub fn new(contract: Contract, folder: PathBuf, overlay: String, mutant: Option<PathBuf>) -> Self {
        let text = contract.overlays.get(&overlay).and_then(|overlay| overlay.remark.clone());
        let remarks = text.into_iter().map(|text| Finding::from(OverlayNote { text })).collect();
        let (left_out, accepted) = (vec![], Arc::default());
        let disabled = Arc::new(contract.disabled.iter().map(|id| id.value.clone()).collect());
        let (contract, rendered) = (Arc::new(contract), Arc::default());
        Self {
            contract,
            folder,
            overlay,
            mutant,
            restrictor: LoadRestrictor::default(),
            given: None,
            inputs: Arc::default(),
            remarks,
            accepted,
            disabled,
            left_out,
            previous: None,
            is_previous_implied: false,
            supplies: Supplies::new(),
            rendered,
            rendered_steps: Arc::default(),
        }
    }

    /// Fills in the main container of each workload for which the contract names none.
    #[must_use]
    pub(crate) fn with_containers(self, objects: &[Value]) -> Self {
        let manifests = Manifest::rendered(objects);
        let (manifests, mut contract) = (Manifests::of(&manifests), Contract::clone(&self.contract));
        for workload in contract.workloads.iter_mut().filter(|workload| workload.container.is_none()) {
            let place = (workload.kind.as_str(), workload.namespace.as_str(), workload.name.as_str());
            let found = manifests.workloads.iter().find(|found| (found.kind, found.namespace, found.name) == place);
            let names = || found.into_iter().flat_map(|found| found.containers()).filter_map(|it| it["name"].as_str());
            workload.container = names().find(|name| *name == place.2).or_else(|| names().next()).map(str::to_owned);
        }
        Self { contract: Arc::new(contract), ..self }
    }

    /// Adds the namespaces of these objects to those that a run creates.
    #[must_use]
    pub(crate) fn with_namespaces(self, objects: &[Value]) -> Self {
        let mut contract = Contract::clone(&self.contract);
        contract.add_namespaces_of(objects);
        Self { contract: Arc::new(contract), ..self }
    }

    /// Another overlay of the same contract.
    #[must_use]
    pub fn at_overlay(&self, overlay: &str) -> Self {
        let (rendered, rendered_steps) = (Arc::default(), Arc::default());
        Self { overlay: overlay.to_owned(), mutant: None, previous: None, rendered, rendered_steps, ..self.clone() }
    }

    /// Accepts the contract's accepted failures that are valid on `today`, plus the `given` ones.
    #[must_use]
    pub fn accepting(mut self, today: &str, given: Vec<Accepted>) -> Self {
        let (of_contract, ended) = self.deployment().map(|it| it.accepted(today)).unwrap_or_default();
        self.accepted = of_contract.into_iter().chain(given).collect();
        self.remarks.extend(ended);
        self
    }

    /// Disables these expectations in addition to those that the contract disables.
    #[must_use]
    pub fn without(mut self, expectations: &[String]) -> Self {
        let of_contract = self.disabled.iter().cloned();
        self.disabled = Arc::new(of_contract.chain(expectations.iter().cloned()).collect());
        if !self.disabled.is_empty() {
            self.remarks
                .push(Finding::from(ExpectationsDisabled { expectations: self.disabled.iter().cloned().collect() }));
        }
        self
    }

    /// Builds observations from results: marks accepted failures and omits disabled expectations.
    pub(crate) fn counted(&self, results: Vec<CheckResult>) -> Observations {
        let is_disabled = |result: &CheckResult| self.disabled.contains(&result.check.promise);
        let (disabled, judged): (Vec<CheckResult>, Vec<CheckResult>) = results.into_iter().partition(is_disabled);
        Observations {
            checks: judged.into_iter().map(|result| accepted::counted(&self.accepted, result)).collect(),
            disabled: disabled.into_iter().map(|result| result.check.promise).collect(),
            ..Observations::default()
        }
    }

    /// Chooses what runs for each image: the image itself if the cluster pulls images, otherwise this machine's
    /// programs in place of stand-ins, where the contract names them.
    #[must_use]
    pub(crate) fn with_programs(&self, pulls_images: bool) -> Self {
        let changed = if pulls_images { programs::with_pulled } else { programs::with_own };
        let contract = Arc::new(changed(Contract::clone(&self.contract)));
        let previous = self.previous.as_ref().map(|previous| Arc::new(previous.with_programs(pulls_images)));
        Self { contract, previous, ..self.clone() }
    }

    /// A deployment that is rendered already.
    pub fn of_rendered(contract: Contract, overlay: String, rendered: Rendered, remarks: Vec<Finding>) -> Self {
        let rendered = Arc::new(OnceCell::new_with(Some(rendered)));
        Self { remarks, rendered, ..Self::new(contract, PathBuf::new(), overlay, None) }
    }

    /// A copy of the system with different objects.
    #[must_use]
    pub fn with_objects(&self, objects: Vec<Value>, by: Renderer) -> Self {
        let rendered = Arc::new(OnceCell::new_with(Some(Rendered { objects, by })));
        Self { rendered, previous: None, ..self.clone() }
    }

    /// The rendered objects; empty before rendering.
    pub(crate) fn known_objects(&self) -> &[Value] {
        self.rendered.get().map_or(&[], |rendered| &rendered.objects)
    }

    pub fn deployment(&self) -> Option<Deployment<'_>> {
        self.contract.deployment(Some(&self.overlay))
    }

    /// Whether the contract has any promises, such as that jobs complete before the system is used.
    pub(crate) fn has_promises(&self) -> bool {
        !self.contract.promises.is_empty()
    }

    /// Whether its contract was read from a folder, and not derived from its manifests.
    pub(crate) fn has_own_contract(&self) -> bool {
        !self.folder.as_os_str().is_empty()
    }

    pub(crate) fn known_deployment(&self) -> Result<Deployment<'_>, Error> {
        self.deployment().ok_or_else(|| Error::input(format!("no overlay is called `{}`", self.overlay)))
    }

    /// Renders the overlay. The result is cached, so that exactly what the user confirmed is deployed even if the
    /// folder changes.
    ///
    /// # Errors
    /// Rendering failed, or an object has no name.
    pub async fn render(&self) -> Result<&Rendered, Error> {
        let rendered = self.rendered.get_or_try_init(|| self.render_now()).await?;
        all_named(&rendered.objects).map(|()| rendered)
    }

    /// The paths, relative to the contract, that migration steps apply besides the overlay itself.
    pub fn step_paths(&self) -> BTreeSet<&str> {
        let Some(deployment) = self.deployment() else { return BTreeSet::new() };
        let paths = deployment.migrations().flat_map(|migration| &migration.steps).filter_map(|step| match step {
            RestoreStep::ApplyOverlay { path } => Some(path.as_str()),
            _ => None,
        });
        paths.filter(|path| *path != deployment.overlay.path.value).collect()
    }

    /// The objects at each of [`System::step_paths`]. They are rendered once, like the overlay.
    ///
    /// # Errors
    /// One of them does not render.
    pub async fn render_steps(&self) -> Result<&BTreeMap<String, Vec<Value>>, Error> {
        let render_all = async || {
            let mut rendered = BTreeMap::new();
            for path in self.step_paths() {
                rendered.insert(
                    path.to_owned(),
                    render::render(&self.folder.join(path), None, self.restrictor_of_overlay()).await?.objects,
                );
            }
            Ok(rendered)
        };
        self.rendered_steps.get_or_try_init(render_all).await
    }

    /// The load restrictor for the overlay and what stands beside it: its mutants, migration steps and previous release.
    pub fn restrictor_of_overlay(&self) -> LoadRestrictor {
        self.deployment().map_or(self.restrictor, |deployment| self.restrictor.max(deployment.overlay.load_restrictor))
    }

    async fn render_now(&self) -> Result<Rendered, Error> {
        let overlay = self.known_deployment()?.overlay;
        let rendered = match &self.mutant {
            Some(mutant) => render::mutant(mutant, self.restrictor_of_overlay()).await,
            None => overlay::render(&self.folder, overlay, self.restrictor).await,
        };
        with_objects(&self.overlay, rendered?)
    }
}

/// Rejects an empty overlay before any cluster is started.
fn with_objects(overlay: &str, rendered: Rendered) -> Result<Rendered, Error> {
    if rendered.objects.is_empty() {
        let error = Error::input(format!("the overlay {overlay} has no objects ({})", rendered.by));
        return Err(error.hint("set the overlay's `path` in the contract to the folder of the manifests"));
    }
    Ok(rendered)
}

/// Rejects objects without a name before any cluster is started.
fn all_named(objects: &[Value]) -> Result<(), Error> {
    match objects.iter().find(|object| object["metadata"]["name"].as_str().is_none_or(str::is_empty)) {
        Some(nameless) => Err(Error::input(format!("{}: {WITHOUT_NAME}", apply::name_of(nameless)))),
        None => Ok(()),
    }
}

/// A cluster with the system on it.
pub struct Deployed {
    pub cluster: Arc<dyn Cluster>,
    pub view: Arc<View>,
    /// With what operators have created on this cluster.
    pub(crate) release: Arc<Release>,
    /// A scenario has run on it.
    pub used: bool,
    /// As they were right after the deployment.
    pub(crate) replicas: Replicas,
}

/// Emits the start, finish and error events of stages.
pub struct Stages<'a> {
    pub emitter: &'a Emitter,
}

impl Stages<'_> {
    /// # Errors
    /// The error of `work`, which is also emitted as an event.
    pub async fn stage<T>(
        &self,
        stage: Stage,
        detail: impl Into<String>,
        work: impl Future<Output = Result<T, Error>>,
    ) -> Result<T, Error> {
        let started = Instant::now();
        self.emitter.emit(Event::StageStarted { stage, detail: detail.into() });
        match work.await {
            Ok(value) => {
                self.emitter.emit(Event::StageFinished { stage, took_ms: elapsed_ms(started) });
                Ok(value)
            }
            Err(error) => {
                let (message, hints) = (error.message.clone(), error.hints.clone());
                self.emitter.emit(Event::Error { stage, message, hints });
                Err(error)
            }
        }
    }
}

pub(crate) fn elapsed_ms(started: Instant) -> u64 {
    u64::try_from(started.elapsed().as_millis()).unwrap_or(u64::MAX)
}

/// Deploys a system on a cluster of its own.
pub struct Deployer<'a> {
    /// The scenario to which the results belong if the deployment does not come up.
    pub scenario: &'a str,
    pub provider: &'a dyn Provider,
    pub release: &'a Release,
    /// Another release is going to replace this one, and must not remove what operators have created.
    pub is_upgraded: bool,
    /// Group the nodes into zones of several nodes each.
    pub has_zones: bool,
    /// The user set the number of nodes.
    pub has_given_size: bool,
    pub run: &'a str,
    pub emitter: &'a Emitter,
    pub collector: &'a Collector,
    /// Folder for diagnostics if something fails after the cluster is up, relative to the run's folder.
    pub diagnostics: &'a Path,
    pub interrupted: &'a CancellationToken,
}

/// A failed deployment.
pub struct Failed {
    pub cause: NotUp,
    /// The cluster, if it is retained.
    pub kept: Option<Arc<dyn Cluster>>,
}

impl From<Error> for Failed {
    fn from(error: Error) -> Self {
        Self { cause: NotUp::Error(error), kept: None }
    }
}

impl Deployer<'_> {
    /// Launches a cluster and deploys the system on it. If something fails after the cluster is up, diagnostics are
    /// collected and the cluster is deleted, unless it is retained.
    ///
    /// # Errors
    /// The first stage that failed, or the interruption.
    pub async fn deploy(&self, wanted: ClusterSpec) -> Result<Deployed, Failed> {
        let stages = Stages { emitter: self.emitter };
        let keep = wanted.detached;
        // Not cancelled from here: only the provider knows what to clean up, so the spec passes it the cancellation
        // token.
        let detail = format!("{} {}", self.provider.name(), wanted.id);
        let launched = stages.stage(Stage::Cluster, detail, self.provider.launch(wanted)).await?;
        let cluster: Arc<dyn Cluster> = Arc::from(launched);
        self.emitter.emit(Event::ClusterReady {
            cluster: cluster.id().to_owned(),
            provider: self.provider.name().to_owned(),
            kubernetes: cluster.access().version().await.unwrap_or_else(|_| "unknown".to_owned()),
            nodes: cluster.workers().to_vec(),
            found: cluster.found(),
        });
        for text in cluster.remarks().await {
            self.emitter.emit(Event::Note { scenario: None, text });
        }
        let view = Arc::new(View::of(cluster.access()));
        let progress = EventProgress { emitter: self.emitter.clone(), scenario: None };
        let installed = tokio::select! {
            installed = self.install(&stages, cluster.as_ref(), &view) => installed,
            () = self.interrupted.cancelled() => Err(NotUp::Error(Error::harness("interrupted"))),
            ended = cluster.ended(&progress) => {
                // Emit the error before the teardown, which is slow.
                let (message, hints) = (ended.message.clone(), ended.hints.clone());
                self.emitter.emit(Event::Error { stage: Stage::Cluster, message, hints });
                tear_down(&stages, cluster.as_ref()).await;
                return Err(ended.into());
            }
        };
        let cause = match installed {
            Ok(release) => {
                let replicas = Replicas::of(&release.objects, &release.workloads, &view.snapshot());
                return Ok(Deployed { cluster, view, release: Arc::new(release), used: false, replicas });
            }
            Err(cause) => cause,
        };
        let mut bounds = self.collector.bounds();
        if self.interrupted.is_cancelled() {
            bounds.within = bounds.within.min(COLLECTED_AFTER_INTERRUPT);
        }
        self.collector.collect(cluster.as_ref(), Target { folder: self.diagnostics, scenario: None, bounds }).await;
        if keep {
            return Err(Failed { cause, kept: Some(cluster) });
        }
        tear_down(&stages, cluster.as_ref()).await;
        Err(Failed { cause, kept: None })
    }

    async fn install(&self, stages: &Stages<'_>, cluster: &dyn Cluster, view: &View) -> Result<Release, NotUp> {
        let system = &self.release.system;
        let deployment = system.known_deployment()?;
        let progress = EventProgress { emitter: stages.emitter.clone(), scenario: None };
        let access = cluster.access();
        // Nodes of a shared cluster are not modified.
        if self.has_zones && !access.is_shared {
            node_loss::group_into_zones(access, cluster.workers()).await?;
        }
        let first = prerequisites::create(access, self.run, deployment, &system.folder);
        stages.stage(Stage::Prerequisites, "namespaces, kinds, certificates, secrets", first).await?;
        let namespaces = diagnostics::namespaces(system);
        // Register secrets with the redactor before the system can log them.
        learn_secrets(access, self.collector.redactor(), &namespaces).await.map_err(Error::harness)?;
        let start = Start {
            scenario: self.scenario,
            system,
            workloads: &self.release.workloads,
            namespaces: &namespaces,
            has_given_size: self.has_given_size,
            cluster,
            view,
            redactor: self.collector.redactor(),
        };
        let mut phases = phases::of(&self.release.objects, &system.inputs).into_iter().peekable();
        while let Some(objects) = phases.next() {
            let (applied, is_last) = (workloads(&objects), phases.peek().is_none());
            let is_due = |it: &&Workload| is_last || applied.iter().any(|own| own.without_end() == it.without_end());
            let own: Vec<Workload> = self.release.workloads.iter().filter(is_due).cloned().collect();
            self.apply(stages, access, objects).await?;
            if is_last || !own.is_empty() {
                steady(stages, Start { workloads: &own, ..start }, &progress).await?;
            }
        }
        let created = self.await_operators(stages, start, &progress).await?;
        learn_secrets(access, self.collector.redactor(), &namespaces).await.map_err(Error::harness)?;
        let release = self.release.with_created(created);
        let names = release.workloads[self.release.workloads.len()..]
            .iter()
            .map(|it| format!("{} {}/{}", it.kind, it.namespace, it.name));
        if let workloads @ [_, ..] = &names.collect::<Vec<_>>()[..] {
            self.emitter
                .emit(Event::Remark { remark: Finding::from(CreatedByOperators { workloads: workloads.to_vec() }) });
        }
        let resources: Vec<String> = release.unserved.iter().map(|(resource, _)| resource.clone()).collect();
        if !resources.is_empty() {
            self.emitter.emit(Event::Remark { remark: Finding::from(ResourcesNotTested { resources }) });
        }
        Ok(if self.is_upgraded { Release { deployed: self.release.deployed.clone(), ..release } } else { release })
    }

    /// Waits until what operators create for the custom resources is up. They may create more only then.
    async fn await_operators(
        &self,
        stages: &Stages<'_>,
        start: Start<'_>,
        progress: &EventProgress,
    ) -> Result<Created, NotUp> {
        let manifests = Manifest::rendered(&self.release.objects);
        // A contract names the workloads of operators that it only assumes.
        let resources = custom::active(&manifests, start.system.has_own_contract());
        if resources.is_empty() {
            return Ok(Created::default());
        }
        let namespaces = start.namespaces.iter().map(String::as_str).collect();
        let operators = Operators { access: start.cluster.access(), manifests: &manifests, resources, namespaces };
        progress.note("waiting for operators to create the objects of custom resources");
        let (begun, mut awaited) = (tokio::time::Instant::now(), Vec::new());
        for _ in 1..OPERATOR_STEPS {
            let created = operators.await_created(begun).await?;
            // An operator deletes its jobs and single pods when it likes.
            let mut found = workloads(&created.objects);
            found.retain(|workload| workload.is_serving() && workload.kind != "Pod");
            if found.iter().all(|workload| awaited.contains(workload)) {
                return Ok(created);
            }
            steady(stages, Start { workloads: &found, ..start }, progress).await?;
            awaited = found;
        }
        Err(Error::harness(format!("operators have created further workloads {OPERATOR_STEPS} times, and do not stop"))
            .into())
    }

    async fn apply(&self, stages: &Stages<'_>, access: &Access, objects: Vec<Value>) -> Result<(), NotUp> {
        let detail = format!("{} objects", objects.len());
        // An invalid object is a check result, not an error of this stage.
        let apply = async {
            match apply::apply_or_refusals(access, self.run, objects).await {
                Err(NotApplied::Refused { refusals, .. }) if refusals.iter().any(|it| it.is_invalid) => Ok(refusals),
                Err(error) => Err(Error::from(error)),
                Ok(warned) => {
                    for (warning, objects) in warned {
                        self.emitter.emit(Event::Remark { remark: Finding::from(ApiWarning { warning, objects }) });
                    }
                    Ok(vec![])
                }
            }
        };
        let refusals = stages.stage(Stage::Apply, detail, apply).await?;
        if refusals.is_empty() {
            return Ok(());
        }
        Err(NotUp::Broken(vec![startup::not_accepted(self.scenario, refusals)]))
    }
}

/// Waits for the steady state, as a stage. A deployment that does not come up is a result, and no error of that stage.
async fn steady(stages: &Stages<'_>, start: Start<'_>, progress: &EventProgress) -> Result<(), NotUp> {
    let finish = async {
        match start.finish(progress).await {
            Err(NotUp::Error(error)) => Err(error),
            finished => Ok(finished),
        }
    };
    stages.stage(Stage::SteadyState, format!("within {}", start.system.contract.steady_state.within), finish).await?
}

/// The applied workloads plus others that the contract names, since operators create workloads too.
pub fn expected_workloads(deployment: Deployment<'_>, objects: &[Value]) -> Vec<Workload> {
    let mut workloads = gauntlet_cluster::startup::workloads(objects);
    let completed = &deployment.contract.steady_state.completed_jobs;
    let promised = deployment
        .workloads()
        .filter(|workload| workload.kind.is_serving() || completed.iter().any(|job| job.value == workload.name.value));
    for promised in promised {
        let (kind, namespace, name) = (promised.kind.as_str(), &promised.namespace.value, &promised.name.value);
        let is_known =
            |known: &Workload| (known.kind.as_str(), &known.namespace, &known.name) == (kind, namespace, name);
        if !workloads.iter().any(is_known) {
            workloads.push(Workload::new(kind, namespace, name));
        }
    }
    workloads
}

/// Deletes a cluster and emits errors as events. Returns whether everything was removed.
pub(crate) async fn tear_down(stages: &Stages<'_>, cluster: &dyn Cluster) -> bool {
    stages.stage(Stage::Cleanup, cluster.id().to_owned(), cluster.shutdown()).await.is_ok()
}

fn api_warning(warning: &str, objects: &[String]) -> String {
    let named = match objects {
        [first, _, _, _, ..] => format!("{first} and {} more objects", objects.len() - 1),
        few => few.join(", "),
    };
    // The warning comes first, since terminals shorten long lines.
    format!("API warning: {warning} ({named})")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_overlay_without_objects_is_invalid_input() {
        let rendered = |objects| Rendered { objects, by: Renderer::File("a.yaml".into()) };
        let error = with_objects("staging", rendered(vec![])).err().unwrap();
        assert!(error.message.starts_with("the overlay staging has no objects"), "{error}");
        assert_eq!(error.exit_code(), gauntlet_core::ExitCode::BadInput);
        assert!(with_objects("staging", rendered(vec![Value::Null])).is_ok());
    }

    #[test]
    fn an_object_without_a_name_is_invalid_input() {
        let job = |metadata: Value| serde_json::json!({"kind": "Job", "metadata": metadata});
        assert!(all_named(&[job(serde_json::json!({"name": "a"}))]).is_ok());
        let error = all_named(&[job(serde_json::json!({"generateName": "a-"}))]).err().unwrap();
        assert_eq!(error.message, format!("Job without a name: {WITHOUT_NAME}"));
        assert_eq!(error.exit_code(), gauntlet_core::ExitCode::BadInput);
    }

    #[test]
    fn the_main_container_is_inferred_if_the_contract_names_none() {
        let text = r#"{name: a, title: a, document: a, overlays: {a: {path: a, default: true}}, promises: [],
            prerequisites: {namespaces: [shop]},
            workloads: [{name: redis-cluster, kind: StatefulSet, namespace: shop, labels: {app: db}}]}"#;
        for (containers, expected) in [(&["redis"][..], "redis"), (&["exporter", "redis-cluster"], "redis-cluster")] {
            let containers: Vec<Value> = containers.iter().map(|name| serde_json::json!({"name": name})).collect();
            let template =
                serde_json::json!({"metadata": {"labels": {"app": "db"}}, "spec": {"containers": containers}});
            let metadata = serde_json::json!({"name": "redis-cluster", "namespace": "shop"});
            let object =
                serde_json::json!({"kind": "StatefulSet", "metadata": metadata, "spec": {"template": template}});
            let system = System::new(Contract::parse("a", text).unwrap(), PathBuf::new(), "a".into(), None);
            assert_eq!(system.with_containers(&[object]).contract.workloads[0].container.as_deref(), Some(expected));
        }
    }
}
