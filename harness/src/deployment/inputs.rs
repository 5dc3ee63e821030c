//! Reads a deployment that has no contract, from the manifests and repositories on the command line.

use super::manifests::{self, Read, STANDARD_INPUT};
use super::namespace::{self, namespace_advice};
use super::repository::{self, Application};
use super::selection::{BaseReplaced, Selection, Unit, choice, shared_service};
use super::{ensure_renderer, revision, sources, unread};
use crate::cli::RunArgs;
use gauntlet_cluster::apply::name_of;
use gauntlet_cluster::chart::Settings;
use gauntlet_cluster::render::{Renderer, references};
use gauntlet_engine::phases::{Input, Rules};
use gauntlet_engine::system::System;
use gauntlet_findings::error::WithContext;
use gauntlet_findings::{Error, findings};
use gauntlet_manifests::{Manifest, Manifests, custom, replacement, sync};
use gauntlet_model::Contract;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

findings! {
    OtherNamespace { namespace: String } = "other-namespace"
        => format!("objects refer to others in another namespace: {}", namespace_advice(namespace));
    ObjectsReplaced { input: String, objects: Vec<String> } = "objects-replaced"
        => format!("tested only as {input} has them, not as an earlier input does: {}", objects.join(", "));
}

/// The manifests and applications found at one path of the command line.
struct Found {
    path: String,
    /// The manifests at the path itself; `None` if the path is a repository.
    read: Option<Read>,
    /// The applications at the path. Empty for manifests that declare none.
    applications: Vec<Application>,
    /// The indices of the applications to run, which `--app` names or which are chosen by default.
    named: Vec<usize>,
}

impl Found {
    /// Reads one input, which is a path on the command line. `settings` apply if the input is a Helm chart.
    async fn new(path: &str, settings: &Settings, arguments: &RunArgs) -> Result<Self, Error> {
        let here = std::env::current_dir().with_context(|| "cannot find the current directory")?;
        let namespace = arguments.namespace.as_deref();
        let restrictor = arguments.render.restrictor();
        let no_install = arguments.no_install;
        let is_exhaustive = !arguments.apps.is_empty();
        let options = repository::Options { here: &here, settings, namespace, restrictor, no_install, is_exhaustive };
        let input = Path::new(path);
        let found = |read, applications| Ok(Self { path: path.to_owned(), read, applications, named: vec![] });
        if let Some(applications) = repository::discover(input, &options).await? {
            return found(None, applications);
        }
        let read = if path == STANDARD_INPUT {
            manifests::read_standard_input(namespace)?.0
        } else {
            ensure_renderer(input, no_install).await?;
            manifests::read(input, &here, settings, namespace, restrictor).await?
        };
        if read.manifests.is_empty() {
            return Err(Error::input(format!("{path} has no Kubernetes objects")));
        }
        let followed = repository::follow(input, &read, &options).await?;
        found(Some(read), followed.unwrap_or_default())
    }

    fn selection(&self) -> Result<Selection, Error> {
        let Some(read) = self.read.as_ref().filter(|_| self.applications.is_empty()) else {
            return Selection::new(&self.applications, &self.named);
        };
        let rules = Rules::from_manifests(&read.manifests, read.by.chart().is_some());
        let manifests = [&read.replaced[..], &read.manifests].concat();
        let unit = Unit { manifests, by: Some(read.by.clone()), rules, declaration: None, after: vec![] };
        Ok(Selection { units: vec![unit], ..Selection::default() })
    }

    /// Whether this input must be deployed before the others, because it has a Service that stands in for an external
    /// host (with the annotation `gauntlet.test/replaces`). False if the input has custom resources, since these may
    /// need an operator from another input.
    fn replaces_outside_host(&self) -> bool {
        self.read.as_ref().is_some_and(|Read { manifests, .. }| {
            manifests.iter().any(|manifest| !replacement::hosts(&manifest.object).is_empty())
                && custom::active(manifests, false).is_empty()
        })
    }

    /// Whether this input is an overlay of `base`, and a Service would select the pods of both if both were deployed.
    fn replaces_base(&self, base: &Self) -> bool {
        let [overlay, base_input] =
            [self, base].map(|input| Some((input.read.as_ref()?, Path::new(&input.path).canonicalize().ok()?)));
        overlay.zip(base_input).is_some_and(|((overlay, directory), (base_input, base))| {
            directory != base
                && shared_service(&overlay.manifests, &base_input.manifests).is_some()
                && references::local_paths(&directory).contains(&base)
        })
    }

    /// The indices of the top-level applications, which no other application declares.
    fn roots(&self) -> Vec<usize> {
        (0..self.applications.len()).filter(|at| self.applications[*at].parent.is_none()).collect()
    }

    /// The overlay name under which reports show this input.
    fn overlay(&self) -> String {
        match &self.read {
            Some(read) if self.named == self.roots() => read.overlay.clone(),
            _ => Vec::from_iter(self.named.iter().map(|at| self.applications[*at].name.replace('/', "-"))).join("+"),
        }
    }

    /// The files and directories that this input is rendered from.
    fn sources(&self, deployed: &[Manifest]) -> Vec<PathBuf> {
        let is_deployed = |candidate: &Manifest| deployed.iter().any(|manifest| manifest.object == candidate.object);
        let used = self.applications.iter().filter(|application| application.manifests().iter().any(is_deployed));
        used.filter_map(|application| application.path.clone())
            .chain(self.read.iter().map(|_| PathBuf::from(&self.path)))
            .collect()
    }
}

/// Builds a system with an empty contract from these inputs. The system is named after the last input.
pub async fn load(paths: &[String], settings: &Settings, arguments: &RunArgs) -> Result<System, Error> {
    let mut inputs = Vec::new();
    for path in paths {
        inputs.push(Box::pin(Found::new(path, settings, arguments)).await?);
    }
    choose(&mut inputs, &arguments.apps)?;
    let mut all = Selection::default();
    let mut ordered = Vec::from_iter(&inputs);
    ordered.sort_by_cached_key(|input| !input.replaces_outside_host());
    for input in ordered {
        match inputs.iter().find(|overlay| overlay.replaces_base(input)) {
            Some(overlay) => {
                all.remarks.push(BaseReplaced { base: input.path.clone(), overlay: overlay.path.clone() }.into())
            }
            None => append(&mut all, input.selection()?, &input.path),
        }
    }
    if inputs.iter().any(|input| !input.applications.is_empty()) {
        all.leave_to_controllers();
    }
    all.remarks.extend(unread::remarks(
        all.unread.into_iter().map(|unread| unread.error).collect(),
        &arguments.expect_failure,
    )?);
    let mut system = system(&inputs, all.units)?;
    system.remarks.extend(all.remarks);
    Ok(system)
}

/// Selects the applications that `--app` names. If it names none of an input's applications, a default applies. For
/// manifests, all applications that they declare are selected. For a repository, the only application that may run pods
/// is selected.
fn choose(inputs: &mut [Found], names: &[String]) -> Result<(), Error> {
    for name in names {
        let mut is_known = false;
        for input in inputs.iter_mut() {
            let found = choice::named(&input.applications, name)?;
            is_known |= found.is_some();
            input.named.extend(found);
        }
        if !is_known {
            return Err(choice::unknown(inputs.iter().flat_map(|input| &input.applications), name));
        }
    }
    for input in inputs.iter_mut().filter(|input| input.named.is_empty()) {
        input.named =
            if input.read.is_some() { input.roots() } else { vec![choice::obvious(&input.applications, &input.path)?] };
    }
    Ok(())
}

/// Appends an input, which is deployed after all earlier inputs.
fn append(all: &mut Selection, next: Selection, input: &str) {
    let earlier =
        all.units.iter().flat_map(|unit| &unit.manifests).map(|manifest| (name_of(&manifest.object), &manifest.object));
    let earlier = BTreeMap::from_iter(earlier);
    let object = next.units.iter().flat_map(|unit| &unit.manifests).map(|manifest| &manifest.object);
    let redefined = object.filter(|object| {
        object["kind"] != "Namespace" && earlier.get(&name_of(object)).is_some_and(|other| other != object)
    });
    let objects: Vec<String> = redefined.map(name_of).collect();
    all.remarks.extend((!objects.is_empty()).then(|| ObjectsReplaced { input: input.to_owned(), objects }.into()));
    let count = all.units.len();
    for unit in next.units {
        all.units.push(Unit { after: (0..count).chain(unit.after.iter().map(|at| at + count)).collect(), ..unit });
    }
    all.unread.extend(next.unread);
    all.remarks.extend(next.remarks);
}

/// Merges the manifests of all units, and keeps only the last definition of each object. As an exception, a Namespace
/// without labels never replaces one with labels.
fn merged(units: &[Unit]) -> Vec<Manifest> {
    let numbered =
        || units.iter().enumerate().flat_map(|(at, unit)| unit.manifests.iter().map(move |manifest| (at, manifest)));
    let last = BTreeMap::from_iter(numbered().map(|(at, manifest)| (name_of(&manifest.object), at)));
    // One unit may have several hooks with the same name. If several units have a hook of that name, keep only the
    // hooks of the last of these units.
    let stays = |(at, manifest): &(usize, &Manifest)| {
        !sync::is_hook(&manifest.object) || last[&name_of(&manifest.object)] == *at
    };
    let all = || numbered().filter(stays).map(|(_, manifest)| manifest);
    let has_labels = |manifest: &Manifest| manifest.object["metadata"]["labels"].is_object();
    let labelled = Vec::from_iter(
        all().filter(|manifest| manifest.kind() == "Namespace" && has_labels(manifest)).map(Manifest::name),
    );
    let kept = all().filter(|manifest| {
        manifest.kind() != "Namespace" || has_labels(manifest) || !labelled.contains(&manifest.name())
    });
    manifests::last_of_each(kept.cloned().collect())
}

/// Builds the system that deploys `units`, with an empty contract.
fn system(inputs: &[Found], mut units: Vec<Unit>) -> Result<System, Error> {
    let last = inputs.last().ok_or_else(|| Error::input("no deployment is named"))?;
    let overlay = last.overlay();
    let manifests = merged(&units);
    if manifests.is_empty() {
        return Err(Error::input(format!("{overlay} has no Kubernetes objects to deploy")));
    }
    let mut contract = Contract::empty(&manifests::system_name(&manifests, &overlay), &overlay, &last.path)
        .map_err(|problems| Error::input(format!("these manifests cannot be used:\n{problems}")))?;
    let mut renderers: Vec<Renderer> = units.iter_mut().filter_map(|unit| unit.by.take()).collect();
    let has_chart = renderers.iter().filter_map(Renderer::chart).any(|chart| !chart.objects.is_empty());
    contract.overlays.values_mut().for_each(|overlay| overlay.has_chart = has_chart);
    contract.origin.twins =
        units.iter().flat_map(|unit| gauntlet_model::lint::twins::definitions(&unit.manifests)).collect();
    let mut system = System::new(contract, PathBuf::new(), overlay, None);
    // Only an object that states no namespace can have been meant for that of another object.
    let states_namespace = |is_stated| manifests.iter().any(|found| found.stated_namespace().is_some() == is_stated);
    let is_mixed = states_namespace(true) && states_namespace(false);
    let errors = if is_mixed { gauntlet_model::lint::errors(&Manifests::new(&manifests)) } else { vec![] };
    let suggested = namespace::suggested(errors.iter().map(|error| &error.problem));
    system.remarks.extend(suggested.map(|namespace| OtherNamespace { namespace: namespace.to_owned() }.into()));
    let input = |unit: Unit| {
        Input::new(&unit.manifests, unit.rules, unit.after)
            .declared_by(unit.declaration.map(|declaration| declaration.object))
    };
    system.inputs = units.into_iter().map(input).collect();
    let renderer = renderers.pop().unwrap_or_else(|| Renderer::File(PathBuf::from(&last.path)));
    system.earlier_charts = renderers.iter().filter_map(Renderer::chart).cloned().collect();
    system.commit = revision::head(Path::new(&last.path));
    let sources = Vec::from_iter(inputs.iter().flat_map(|input| input.sources(&manifests)));
    system.sources = sources::from_inputs(&sources, &manifests).into();
    Ok(system.with_objects(manifests.into_iter().map(|manifest| manifest.object).collect(), renderer))
}
