//! The system under test: its contract, its overlay and the rendered objects.
//!
//! - [`difference`]: what an upgrade changes

pub mod difference;

use crate::phases::{self, Input, Rules};
use difference::Field;
use gauntlet_checks::expected_failure::{self};
use gauntlet_cluster::chart::{self, Package};
use gauntlet_cluster::host::programs;
use gauntlet_cluster::render::{Rendered, Renderer};
use gauntlet_cluster::{apply, images, namespaces, overlay, render};
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_manifests::admission::WITHOUT_NAME;
use gauntlet_manifests::lines::Source;
use gauntlet_manifests::resolved_image::ResolvedImages;
use gauntlet_manifests::{Manifest, Manifests, replacement, sops, sync};
use gauntlet_model::Contract;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::expected_failure::ExpectedFailure;
use gauntlet_model::contract::model::LoadRestrictor;
use gauntlet_model::contract::section::Section;
use gauntlet_model::proposal::{AbsentOperators, Model};
use gauntlet_recording::CheckResult;
use gauntlet_recording::contents::Commit;
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;
use tokio::sync::OnceCell;

findings! {
    pub OverlayNote { text: String } = "overlay-note" => text.clone();
    HooksNotApplied { objects: Vec<String> } = "hooks-not-applied"
        => format!("hooks not tested, since a successful sync does not apply them: {}", objects.join(", "));
}

/// The system under test and the location of its manifests.
#[derive(Clone)]
pub struct System {
    /// The contract. Once the system is [modelled](Self::modelled), it includes the entries inferred from the
    /// manifests.
    pub contract: Arc<Contract>,
    /// The contract as written in its file.
    written: Arc<Contract>,
    /// The directory of the contract; paths in it are relative to this.
    pub directory: PathBuf,
    pub overlay: String,
    /// A kustomization or a chart to deploy instead of the overlay: a copy of the overlay with one deliberate defect.
    pub mutant: Option<PathBuf>,
    /// The kustomize load restrictor that the command line sets. An overlay may turn the restriction off for itself.
    pub restrictor: LoadRestrictor,
    /// The Helm values from the command line, for an overlay that is a chart.
    pub chart_settings: chart::Settings,
    /// Remarks for the report about how the system is deployed.
    pub remarks: Vec<Finding>,
    /// Expected failures, which do not affect verdicts.
    pub expected_failures: Arc<[ExpectedFailure]>,
    /// Whether warnings are failures.
    pub is_strict: bool,
    /// The names, or parts of names, by which the command line selects scenarios.
    pub selection: Vec<String>,
    /// The names of the CronJobs that are deployed as suspended.
    pub suspended: BTreeSet<String>,
    /// See [`Model::left_out`].
    pub left_out: Vec<Value>,
    pub(crate) absent_operators: Arc<AbsentOperators>,
    /// The objects as they were read; set only if Gauntlet has added or removed some.
    pub given: Option<Vec<Value>>,
    /// The sources of the objects, in order. [`Self::modelled`] turns a plain overlay into a single input.
    pub inputs: Arc<[Input]>,
    /// The charts of all inputs except the last.
    pub earlier_charts: Vec<Arc<Package>>,
    /// The previous release, which this one upgrades.
    pub previous: Option<Arc<System>>,
    /// For a previous release: the fields that differ each time it is rendered, such as generated passwords.
    pub random_fields: BTreeSet<Field>,
    /// The files that the manifests are rendered from. Patches come before the files that they patch.
    pub sources: Arc<[Source]>,
    pub commit: Option<Commit>,
    /// The resolved image for each image name that Gauntlet supplies to the cluster.
    pub(crate) resolved_images: ResolvedImages,
    rendered: Arc<OnceCell<Rendered>>,
}

impl System {
    pub fn new(contract: Contract, directory: PathBuf, overlay: String, mutant: Option<PathBuf>) -> Self {
        let text = contract.overlays.get(&overlay).and_then(|overlay| overlay.remark.clone());
        let remarks = text.into_iter().map(|text| Finding::from(OverlayNote { text })).collect();
        let contract = Arc::new(contract);
        Self {
            written: Arc::clone(&contract),
            chart_settings: chart::Settings::default(),
            contract,
            directory,
            overlay,
            mutant,
            restrictor: LoadRestrictor::default(),
            given: None,
            inputs: Arc::default(),
            earlier_charts: vec![],
            remarks,
            expected_failures: Arc::default(),
            is_strict: false,
            selection: Vec::new(),
            suspended: BTreeSet::new(),
            left_out: vec![],
            absent_operators: Arc::default(),
            previous: None,
            random_fields: BTreeSet::new(),
            sources: Arc::default(),
            commit: None,
            resolved_images: ResolvedImages::new(),
            rendered: Arc::default(),
        }
    }

    /// Renders the overlay, infers a contract from the manifests, and merges the written contract over it.
    /// `is_simulated` is whether the run's clusters are embedded ones.
    ///
    /// # Errors
    /// The overlay does not render, or its manifests cannot be used.
    pub async fn modelled(mut self, is_simulated: bool, sections: &[Section]) -> Result<Self, Error> {
        let rendered = self.render().await?;
        let renderer = rendered.by.clone();
        let objects = rendered.objects.clone();
        let given = self.applied_by_sync(objects, renderer.chart().is_some());
        let model = Model::new(self.known_deployment()?, &Manifest::rendered(&given), is_simulated, sections)
            .map_err(|problems| Error::input(format!("these manifests cannot be used:\n{problems}")))?;
        if let Some(object) = model.objects.iter().find(|object| sops::has_ciphertext(object)) {
            let message = format!("cannot deploy {}: SOPS has encrypted more than its values", apply::name_of(object));
            return Err(Error::input(message).hint(sops::TO_READ));
        }
        self.absent_operators = Arc::new(model.absent_operators);
        self.contract = Arc::new(model.contract);
        self.given = Some(given);
        self.left_out = model.left_out;
        self.remarks.extend(model.remarks);
        Ok(self.with_objects(model.objects, renderer))
    }

    /// Checks the *replacements*: Services that are annotated to receive the traffic for a host outside of the cluster.
    /// The system must already be rendered.
    ///
    /// # Errors
    /// A replacement is invalid, or the cluster would let pods reach the real host.
    pub fn check_replacements(&self, is_simulated: bool) -> Result<(), Error> {
        let all = Manifest::rendered(self.known_objects());
        let manifests = Manifests::new(&all);
        replacement::check(&manifests)?;
        let Some(service) = manifests.replacements().last().filter(|_| !is_simulated) else { return Ok(()) };
        let hosts = replacement::hosts(&service.object).join(", ");
        let name = service.name();
        Err(Error::input(format!(
            "Service {name} cannot replace {hosts} on this cluster: pods would reach the real host"
        ))
        .hint("use --cluster embedded; or remove its annotation, and name the Service in an overlay"))
    }

    /// Removes the objects that Argo CD skips, or creates only when a sync fails or the application is deleted.
    fn applied_by_sync(&mut self, mut read_objects: Vec<Value>, is_chart: bool) -> Vec<Value> {
        if self.inputs.is_empty() {
            let manifests = Manifest::rendered(&read_objects);
            self.inputs = [Input::new(&manifests, Rules::from_manifests(&manifests, is_chart), vec![])].into();
        }
        let skipped = read_objects
            .extract_if(.., |object| sync::steps(object).is_empty() && phases::is_synced(object, &self.inputs));
        let objects: Vec<String> = skipped.map(|object| apply::name_of(&object)).collect();
        self.remarks.extend((!objects.is_empty()).then(|| HooksNotApplied { objects }.into()));
        read_objects
    }

    /// Fills in the main container of each workload for which the contract names none.
    #[must_use]
    pub(crate) fn with_containers(self, objects: &[Value]) -> Self {
        let manifests = Manifest::rendered(objects);
        let manifests = Manifests::new(&manifests);
        let mut contract = Contract::clone(&self.contract);
        for workload in contract.workloads.iter_mut().filter(|workload| workload.container.is_none()) {
            let identity = (workload.kind.as_str(), workload.namespace.as_str(), workload.name.as_str());
            let found = manifests.workloads.iter().find(|found| (found.kind, found.namespace, found.name) == identity);
            let names = || {
                found
                    .into_iter()
                    .flat_map(|found| found.containers())
                    .filter_map(|container| container["name"].as_str())
            };
            workload.container = names().find(|name| *name == identity.2).or_else(|| names().next()).map(str::to_owned);
        }
        Self { contract: Arc::new(contract), ..self }
    }

    /// Adds the namespaces of these objects and of the system's charts to the namespaces that a run creates.
    #[must_use]
    pub(crate) fn with_namespaces(self, objects: &[Value]) -> Self {
        let mut contract = Contract::clone(&self.contract);
        let release_namespaces =
            self.charts().into_iter().filter_map(|chart| chart.namespace.as_deref()).map(namespaces::object);
        contract.add_namespaces_of(&[objects.to_vec(), self.later_hooks(), release_namespaces.collect()].concat());
        Self { contract: Arc::new(contract), ..self }
    }

    /// An overlay of the same contract, which is neither rendered nor modelled yet.
    #[must_use]
    pub fn at_overlay(&self, overlay: &str) -> Self {
        Self {
            contract: Arc::clone(&self.written),
            overlay: overlay.to_owned(),
            mutant: None,
            previous: None,
            given: None,
            inputs: Arc::default(),
            left_out: vec![],
            absent_operators: Arc::default(),
            rendered: Arc::default(),
            ..self.clone()
        }
    }

    /// Sets the contract's expected failures, plus those of the command line, `from_options`.
    #[must_use]
    pub fn expecting_failures(mut self, from_options: Vec<ExpectedFailure>) -> Self {
        let from_contract = self.overlay_contract().map(OverlayContract::expected_failures).unwrap_or_default();
        self.expected_failures = from_contract.into_iter().chain(from_options).collect();
        let subjects = self.expected_failures.iter().filter_map(|entry| entry.subject.clone());
        Arc::make_mut(&mut self.contract).origin.expected_findings = subjects.collect();
        self
    }

    /// Applies `--strict` to the results, and marks the expected failures among them.
    pub(crate) fn counted(&self, results: Vec<CheckResult>) -> Vec<CheckResult> {
        let counted =
            |result: CheckResult| expected_failure::counted(&self.expected_failures, result.strict(self.is_strict));
        results.into_iter().map(counted).collect()
    }

    /// Chooses what runs for each image. If the cluster pulls images, the image itself runs. Otherwise, where the
    /// contract names a program on this machine for an image, that program runs instead of a stub.
    #[must_use]
    pub(crate) fn with_programs(&self, pulls_images: bool) -> Self {
        let changed = if pulls_images { programs::with_pulled } else { programs::with_own };
        let contract = Arc::new(changed(Contract::clone(&self.contract)));
        let previous = self.previous.as_ref().map(|previous| Arc::new(previous.with_programs(pulls_images)));
        Self { contract, previous, ..self.clone() }
    }

    /// A copy of the system with different objects.
    #[must_use]
    pub fn with_objects(&self, objects: Vec<Value>, renderer: Renderer) -> Self {
        let rendered = Arc::new(OnceCell::new_with(Some(Rendered { objects, by: renderer })));
        Self { rendered, previous: None, ..self.clone() }
    }

    /// The rendered objects; empty before rendering.
    pub(crate) fn known_objects(&self) -> &[Value] {
        self.rendered.get().map_or(&[], |rendered| &rendered.objects)
    }

    /// The charts that Helm installs, in their order; complete after rendering.
    pub fn charts(&self) -> Vec<&Package> {
        let all = self.earlier_charts.iter().chain(self.rendered.get().and_then(|rendered| rendered.by.chart()));
        all.map(Arc::as_ref).filter(|chart| !chart.objects.is_empty()).collect()
    }

    /// The hooks that Helm creates only after the installation.
    pub(crate) fn later_hooks(&self) -> Vec<Value> {
        self.charts().into_iter().flat_map(|chart| chart.later_hooks.clone()).collect()
    }

    /// The rendered objects, and the hooks that Helm creates only after the installation.
    pub async fn all_objects(&self) -> Result<Vec<Value>, Error> {
        Ok([self.render().await?.objects.clone(), self.later_hooks()].concat())
    }

    pub fn overlay_contract(&self) -> Option<OverlayContract<'_>> {
        self.contract.for_overlay(Some(&self.overlay))
    }

    /// Whether the contract has any promises, such as that jobs complete before the system is used.
    pub(crate) fn has_promises(&self) -> bool {
        !self.contract.promises.is_empty()
    }

    /// Whether Gauntlet generates the objects that the manifests need but do not contain, such as Secrets. It does so
    /// unless the contract lists these prerequisites.
    pub(crate) fn generates_prerequisites(&self) -> bool {
        !self.contract.origin.lists_prerequisites
    }

    /// The `--overlay` value that selects this overlay. `None` if the option is not needed: there is no contract, or
    /// this is the default overlay. With a mutant, the default overlay is named too, because a mutant may imply another
    /// one.
    pub fn overlay_option(&self) -> Option<&str> {
        let is_default = self.contract.for_overlay(None).is_some_and(|default| default.overlay_name == self.overlay);
        (self.contract.is_written() && (!is_default || self.mutant.is_some())).then_some(&self.overlay)
    }

    pub(crate) fn known_deployment(&self) -> Result<OverlayContract<'_>, Error> {
        self.overlay_contract().ok_or_else(|| Error::input(format!("no overlay is called `{}`", self.overlay)))
    }

    /// Renders the overlay. The result is cached, so that exactly what the user confirmed is deployed even if the
    /// directory changes.
    ///
    /// # Errors
    /// Rendering failed, or an object has no name.
    pub async fn render(&self) -> Result<&Rendered, Error> {
        let rendered = self.rendered.get_or_try_init(|| self.render_now()).await?;
        all_named(&rendered.objects).map(|()| rendered)
    }

    /// The load restrictor for the overlay, its mutants and its previous release.
    pub fn restrictor_of_overlay(&self) -> LoadRestrictor {
        self.overlay_contract()
            .map_or(self.restrictor, |deployment| self.restrictor.max(deployment.overlay.load_restrictor))
    }

    async fn render_now(&self) -> Result<Rendered, Error> {
        let overlay = self.known_deployment()?.overlay;
        let rendered = match &self.mutant {
            Some(mutant) if chart::is_chart(mutant) => {
                let namespace = overlay.namespace.as_ref().map(|namespace| namespace.as_str());
                Ok(chart::render(mutant, &self.chart_settings, namespace).await?.into())
            }
            Some(mutant) => render::mutant(mutant, self.restrictor_of_overlay())
                .await
                .map(|objects| overlay::in_namespace(objects, overlay)),
            None => overlay::render(&self.directory, overlay, self.restrictor, &self.chart_settings).await,
        };
        with_objects(&self.overlay, rendered?)
    }
}

/// Rejects an empty overlay before any cluster is started.
fn with_objects(overlay: &str, rendered: Rendered) -> Result<Rendered, Error> {
    if rendered.objects.is_empty() {
        let error = Error::input(format!("the overlay {overlay} has no objects ({})", rendered.by));
        return Err(error.hint("set the overlay's `path` in the contract to the directory of the manifests"));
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

/// The entries of `all` for the images that these objects and the system's later hooks use. Images that a stub replaces
/// are left out.
pub(crate) fn used_images(all: &ResolvedImages, system: &System, objects: &[Value]) -> ResolvedImages {
    let hooks = images::listening(system.later_hooks(), &system.contract.images);
    let names = objects
        .iter()
        .chain(&hooks)
        .flat_map(images::names)
        .filter(|name| !images::has_stub(name, &system.contract.images));
    names.filter_map(|name| Some((name.to_owned(), all.get(name)?.clone()))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_overlay_without_objects_is_invalid_input() {
        let rendered = |objects| Rendered { objects, by: Renderer::File("a.yaml".into()) };
        let error = with_objects("staging", rendered(vec![])).err().unwrap();
        assert!(error.message.starts_with("the overlay staging has no objects"), "{error}");
        assert_eq!(error.exit_code(), gauntlet_findings::ExitCode::BadInput);
        assert!(with_objects("staging", rendered(vec![Value::Null])).is_ok());
    }

    #[test]
    fn an_object_without_a_name_is_invalid_input() {
        let job = |metadata: Value| serde_json::json!({"kind": "Job", "metadata": metadata});
        assert!(all_named(&[job(serde_json::json!({"name": "a"}))]).is_ok());
        let error = all_named(&[job(serde_json::json!({"generateName": "a-"}))]).err().unwrap();
        assert_eq!(error.message, format!("Job without a name: {WITHOUT_NAME}"));
        assert_eq!(error.exit_code(), gauntlet_findings::ExitCode::BadInput);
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
