//! Reads the paths of the command line as applications. Plain manifests, an overlay or a chart each count as one
//! application.

use super::lines::Lines;
use crate::cli::LintArgs;
use crate::deployment::manifests::{self, Read, STANDARD_INPUT};
use crate::deployment::repository::{self, Application, Content, NotRead, Options};
use crate::deployment::selection::choice;
use crate::deployment::{check_names, ensure_renderer, near_misses, overlay, own_tests};
use gauntlet_cluster::chart::Settings;
use gauntlet_cluster::notice::notice;
use gauntlet_cluster::render::NotRendered;
use gauntlet_engine::system::System;
use gauntlet_findings::Error;
use gauntlet_manifests::lines::Outline;
use gauntlet_model::contract::model::LoadRestrictor;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::rc::Rc;

/// An application, and the command-line input that it came from.
pub struct Entry {
    pub application: Application,
    pub input: Rc<Input>,
    /// Whether the application's findings are reported. Unselected applications only supply objects to the others.
    pub is_selected: bool,
    /// Set if a kustomization was not read because it uses a file outside of its directory. The two paths are that
    /// directory and that file.
    pub outside: Option<[PathBuf; 2]>,
}

/// A path from the command line, with its options. If the directory has a contract, `path` is the contract's overlay,
/// and the options include the overlay's settings.
pub struct Input {
    pub path: PathBuf,
    pub settings: Settings,
    pub namespace: Option<String>,
    restrictor: LoadRestrictor,
    /// The system that the directory's contract describes, if the directory has a contract.
    system: Option<System>,
}

/// Reads the applications of all paths, and gives them unique names. `lines` receives the text of standard input, so
/// that findings in that text can get line numbers.
///
/// # Errors
/// A path does not exist, an option has no effect, or the only path cannot be read.
pub async fn read(arguments: &LintArgs, lines: &mut Lines) -> Result<Vec<Entry>, Error> {
    let mut seen_paths = BTreeSet::new();
    let paths = arguments.manifests.iter().map(Path::new).filter(|path| seen_paths.insert(*path));
    let inputs = paths.map(|path| Input::new(path, arguments).map(Rc::new)).collect::<Result<Vec<_>, Error>>()?;
    let mut entries = Vec::new();
    for input in &inputs {
        let entry = |application| Entry { application, input: input.clone(), is_selected: true, outside: None };
        match input.applications(arguments.no_install, lines).await {
            Ok(applications) => entries.extend(applications.into_iter().map(entry)),
            Err(why) => entries.push(entry_for_unrendered(input, why, inputs.len() == 1)?),
        }
    }
    // Reject the options for Helm and kustomize if no input uses them.
    arguments.chart.check(&inputs.iter().map(|input| &input.path).collect::<Vec<_>>())?;
    arguments.render.check(entries.iter().filter_map(|entry| entry.application.path.as_ref()))?;
    // If two applications have the same name, prefix all names with their paths.
    if entries.iter().map(|entry| &entry.application.name).collect::<BTreeSet<_>>().len() < entries.len() {
        entries.iter_mut().for_each(prefix_names_with_path);
    }
    select(&mut entries, &arguments.apps)?;
    Ok(entries)
}

/// Turns an input that did not render into an entry, so that the other inputs are still checked. Some errors end the
/// command instead, such as a path that does not exist.
fn entry_for_unrendered(input: &Rc<Input>, why: NotRendered, is_only_input: bool) -> Result<Entry, Error> {
    let mut outside_file = None;
    let why = match why.clone() {
        NotRendered::Unavailable(error) => NotRead::Unavailable(error),
        NotRendered::OutsideFile { root, file } => {
            outside_file = Some([root, file]);
            NotRead::Invalid(why.into())
        }
        // Fail the command if this is the only input, if its path does not exist, or if it has a contract.
        _ if is_only_input || !input.path.exists() || input.system.is_some() => return Err(why.into()),
        NotRendered::OtherTool(error) => NotRead::OtherTool(error),
        _ => NotRead::Invalid(why.into()),
    };
    Ok(Entry {
        application: input.application(Err(why)),
        input: input.clone(),
        is_selected: true,
        outside: outside_file,
    })
}

/// Prefixes the application's name with the path of its input. Does the same to the names by which the application
/// refers to other applications.
fn prefix_names_with_path(Entry { application, input, .. }: &mut Entry) {
    let names = [&mut application.name].into_iter().chain(&mut application.parent).chain(&mut application.overlays);
    for name in names.chain(&mut application.suppliers).filter(|name| !Path::new(name).starts_with(&input.path)) {
        *name = input.path.join(&name).display().to_string();
    }
}

/// Selects the applications whose names equal or end with one of `names`. Also selects their children, which are the
/// applications that they declare through Flux or Argo CD objects.
fn select(entries: &mut [Entry], names: &[String]) -> Result<(), Error> {
    let application_names = || entries.iter().map(|entry| entry.application.name.as_str());
    let mut selected = BTreeSet::new();
    for name in names {
        // An exact match wins. Otherwise `live` selects every name that ends with it, such as `overlays/live`.
        let has_exact_match = application_names().any(|application_name| application_name == name);
        let is_match = |application_name: &&str| {
            if has_exact_match { application_name == name } else { Path::new(application_name).ends_with(name) }
        };
        if !application_names().any(|application_name| is_match(&application_name)) {
            return Err(choice::unknown(entries.iter().map(|entry| &entry.application), name));
        }
        selected.extend(application_names().filter(is_match).map(str::to_owned));
    }
    // Parents come before their children, so one pass also selects the grandchildren.
    for Entry { application, is_selected, .. } in entries {
        if application.parent.as_ref().is_some_and(|parent| selected.contains(parent)) {
            selected.insert(application.name.clone());
        }
        *is_selected = names.is_empty() || selected.contains(&application.name);
    }
    Ok(())
}

impl Input {
    fn new(path: &Path, arguments: &LintArgs) -> Result<Self, Error> {
        near_misses::of_contract(path).iter().for_each(notice);
        let mut input = Self {
            path: path.to_owned(),
            settings: arguments.chart.settings(),
            namespace: arguments.namespace.clone(),
            restrictor: arguments.render.restrictor(),
            system: system_in(path, arguments.overlay.as_deref())?,
        };
        let Some(system) = &input.system else { return Ok(input) };
        let overlay = overlay(&system.contract, Some(&system.overlay))?.overlay;
        input.path = system.directory.join(&overlay.path.value);
        gauntlet_cluster::overlay::check_keys(&input.path, overlay)?;
        // The overlay's values files come first, so that those of the command line override them.
        input.settings.values.splice(..0, overlay.values.iter().map(|file| system.directory.join(file)));
        input.namespace = input.namespace.or_else(|| Some(overlay.namespace.as_ref()?.as_str().to_owned()));
        // Use the more permissive of the two load restrictors.
        input.restrictor = input.restrictor.max(overlay.load_restrictor);
        if arguments.overlay.is_none() {
            notice(format!("reading {}, the default overlay of the contract", input.path.display()));
        }
        Ok(input)
    }

    /// Reads the applications at this path. A repository may have many. Any other input is one application, plus the
    /// applications that its Flux and Argo CD objects declare.
    async fn applications(&self, no_install: bool, lines: &mut Lines) -> Result<Vec<Application>, NotRendered> {
        let here = &lines.here.clone();
        let namespace = self.namespace.as_deref();
        let options = Options {
            here,
            settings: &self.settings,
            namespace,
            restrictor: self.restrictor,
            no_install,
            is_exhaustive: true,
        };
        if self.system.is_none()
            && let Some(applications) = repository::discover(&self.path, &options).await?
        {
            return Ok(applications);
        }
        let mut read = self.read(no_install, lines).await?;
        if let Some(system) = &self.system {
            // Leave out objects without a name, which are reported as errors.
            let named_manifests = read.manifests.iter().filter(|manifest| !manifest.name().is_empty());
            let system =
                system.with_objects(named_manifests.map(|manifest| manifest.object.clone()).collect(), read.by.clone());
            // Build the model only to validate the contract and the user's tests against the manifests.
            let modelled = system.modelled(false, &gauntlet_scenarios::registry::sections()).await?;
            check_names(&modelled).await?;
            own_tests::check_beside_contract(&modelled).await?;
        }
        if let Some(applications) = repository::follow(&self.path, &read, &options).await? {
            return Ok(applications);
        }
        // Keep the earlier definitions of repeated objects too, so that lint can report them as duplicates.
        read.replaced.extend(read.manifests);
        Ok(vec![self.application(Ok(Content { manifests: read.replaced, by: read.by }))])
    }

    async fn read(&self, no_install: bool, lines: &mut Lines) -> Result<Read, NotRendered> {
        let namespace = self.namespace.as_deref();
        let read = if self.path == Path::new(STANDARD_INPUT) {
            let (read, text) = manifests::read_standard_input(namespace)?;
            lines.files.extend(read.manifests.first().map(|manifest| (manifest.file.clone(), Outline::new(&text))));
            read
        } else {
            // A missing renderer does not make the input invalid.
            ensure_renderer(&self.path, no_install).await.map_err(NotRendered::OtherTool)?;
            manifests::read(&self.path, &lines.here, &self.settings, namespace, self.restrictor).await?
        };
        if read.manifests.is_empty() {
            return Err(Error::input(format!("{} has no Kubernetes objects", self.path.display())).into());
        }
        Ok(read)
    }

    fn application(&self, content: Result<Content, NotRead>) -> Application {
        let name = self.path.display().to_string();
        let overlay = Application::from_overlay(name, self.path.canonicalize().ok(), content);
        Application { namespace: self.namespace.clone(), ..overlay }
    }
}

/// The system whose contract is in the directory, at the overlay `overlay_name` or else at the default overlay. `None`
/// if the directory has no contract.
fn system_in(directory: &Path, overlay_name: Option<&str>) -> Result<Option<System>, Error> {
    if gauntlet_systems::contracts_in(directory).is_empty() {
        let message = format!("--overlay is for systems with a contract, and {} has none", directory.display());
        return if overlay_name.is_some() { Err(Error::input(message)) } else { Ok(None) };
    }
    // The trailing slash keeps the path from being taken for the name of a bundled system.
    let found =
        gauntlet_systems::load(&directory.join("").to_string_lossy(), &gauntlet_scenarios::registry::sections())?;
    let overlay_name = overlay(&found.contract, overlay_name)?.overlay_name.to_owned();
    Ok(Some(System::new(found.contract, found.directory, overlay_name, None)))
}
