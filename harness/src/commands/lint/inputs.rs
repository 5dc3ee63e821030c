//! Reads the paths of the command line as applications. Plain manifests, an overlay or a chart each count as one
//! application.

use super::lines::Lines;
use crate::cli::LintArgs;
use crate::deployment::manifests::{self, Read, STANDARD_INPUT};
use crate::deployment::repository::{self, Application, Content, NotRead, Options};
use crate::deployment::selection::choice;
use crate::deployment::{check_names, ensure_renderer, overlay, own_tests};
use gauntlet_cluster::chart::Settings;
use gauntlet_cluster::notice::notice;
use gauntlet_cluster::render::NotRendered;
use gauntlet_core::Error;
use gauntlet_core::contract::model::LoadRestrictor;
use gauntlet_core::manifests::Manifest;
use gauntlet_engine::system::System;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::rc::Rc;

/// An application, and the command-line input that it came from.
pub struct Entry {
    pub application: Application,
    pub input: Rc<Input>,
    /// Whether the application's findings are reported. Unselected applications only supply objects to the others.
    pub is_selected: bool,
    /// Set if a kustomization was not read because it uses a file outside of its directory: the directory and that
    /// file.
    pub outside: Option<[PathBuf; 2]>,
}

impl Entry {
    /// The application's manifests; empty if it could not be read.
    pub fn manifests(&self) -> &[Manifest] {
        self.application.content.as_ref().map_or(&[], |content| &content.manifests)
    }
}

/// A path from the command line, with its options. A directory with a contract stands for the contract's overlay, with
/// the contract's settings.
pub struct Input {
    pub path: PathBuf,
    pub settings: Settings,
    pub namespace: Option<String>,
    restrictor: LoadRestrictor,
    system: Option<System>,
}

/// The applications of all paths, with unique names.
///
/// # Errors
/// A path does not exist, an option has no effect, or the only path cannot be read.
pub async fn read(arguments: &LintArgs, lines: &mut Lines) -> Result<Vec<Entry>, Error> {
    let mut seen = BTreeSet::new();
    let paths = arguments.manifests.iter().map(Path::new).filter(|path| seen.insert(*path));
    let inputs = paths.map(|path| Input::new(path, arguments).map(Rc::new)).collect::<Result<Vec<_>, Error>>()?;
    let mut entries = Vec::new();
    for input in &inputs {
        let entry = |application| Entry { application, input: input.clone(), is_selected: true, outside: None };
        match input.applications(arguments.no_install, lines).await {
            Ok(applications) => entries.extend(applications.into_iter().map(entry)),
            Err(why) => entries.push(unread(input, why, inputs.len() == 1)?),
        }
    }
    arguments.chart.check(&inputs.iter().map(|input| &input.path).collect::<Vec<_>>())?;
    arguments.render.check(entries.iter().filter_map(|entry| entry.application.path.as_ref()))?;
    if entries.iter().map(|entry| &entry.application.name).collect::<BTreeSet<_>>().len() < entries.len() {
        entries.iter_mut().for_each(qualify);
    }
    select(&mut entries, &arguments.apps)?;
    Ok(entries)
}

/// Turns an input that did not render into an entry, so that the other inputs are still checked. Some errors end the
/// command instead, such as a path that does not exist.
fn unread(input: &Rc<Input>, why: NotRendered, is_alone: bool) -> Result<Entry, Error> {
    let mut outside = None;
    let why = match why.clone() {
        NotRendered::Unavailable(error) => NotRead::Unavailable(error),
        NotRendered::OutsideFile { root, file } => {
            outside = Some([root, file]);
            NotRead::Invalid(why.into())
        }
        _ if is_alone || !input.path.exists() || input.system.is_some() => return Err(why.into()),
        NotRendered::OtherTool(error) => NotRead::OtherTool(error),
        _ => NotRead::Invalid(why.into()),
    };
    Ok(Entry { application: input.application(Err(why)), input: input.clone(), is_selected: true, outside })
}

/// Prefixes the names of an entry's applications with the path of its input.
fn qualify(Entry { application, input, .. }: &mut Entry) {
    let names = [&mut application.name].into_iter().chain(&mut application.parent).chain(&mut application.overlays);
    for name in names.chain(&mut application.suppliers).filter(|name| !Path::new(name).starts_with(&input.path)) {
        *name = input.path.join(&name).display().to_string();
    }
}

/// Selects the applications whose names equal or end with one of `names`, and the applications that these declare.
fn select(entries: &mut [Entry], names: &[String]) -> Result<(), Error> {
    let known = || entries.iter().map(|entry| entry.application.name.as_str());
    let mut selected = BTreeSet::new();
    for name in names {
        let is_exact = known().any(|known_name| known_name == name);
        let is_meant =
            |known_name: &&str| if is_exact { known_name == name } else { Path::new(known_name).ends_with(name) };
        if !known().any(|known_name| is_meant(&known_name)) {
            return Err(choice::unknown(entries.iter().map(|entry| &entry.application), name));
        }
        selected.extend(known().filter(is_meant).map(str::to_owned));
    }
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
        let mut input = Self {
            path: path.to_owned(),
            settings: arguments.chart.settings(),
            namespace: arguments.namespace.clone(),
            restrictor: arguments.render.restrictor(),
            system: contract_in(path, arguments.overlay.as_deref())?,
        };
        let Some(system) = &input.system else { return Ok(input) };
        let overlay = overlay(&system.contract, Some(&system.overlay))?.overlay;
        input.path = system.directory.join(&overlay.path.value);
        gauntlet_cluster::overlay::check_keys(&input.path, overlay)?;
        input.settings.values.splice(..0, overlay.values.iter().map(|file| system.directory.join(file)));
        input.namespace = input.namespace.or_else(|| Some(overlay.namespace.as_ref()?.as_str().to_owned()));
        input.restrictor = input.restrictor.max(overlay.load_restrictor);
        if arguments.overlay.is_none() {
            notice(format!("reading {}, the default overlay of the contract", input.path.display()));
        }
        Ok(input)
    }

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
            && let Some(found) = repository::discover(&self.path, &options).await?
        {
            return Ok(found.applications);
        }
        let mut read = self.read(no_install, lines).await?;
        if let Some(system) = &self.system {
            // Leave out objects without a name, which are reported as errors.
            let named = read.manifests.iter().filter(|manifest| !manifest.name().is_empty());
            let system = system.with_objects(named.map(|manifest| manifest.object.clone()).collect(), read.by.clone());
            let modelled = system.modelled(false, &gauntlet_scenarios::registry::sections()).await?;
            check_names(&modelled).await?;
            own_tests::check_beside_contract(&modelled).await?;
        }
        if let Some(found) = repository::follow(&self.path, &read, &options).await? {
            return Ok(found.applications);
        }
        read.replaced.extend(read.manifests);
        Ok(vec![self.application(Ok(Content { manifests: read.replaced, by: read.by }))])
    }

    async fn read(&self, no_install: bool, lines: &mut Lines) -> Result<Read, NotRendered> {
        let namespace = self.namespace.as_deref();
        let read = if self.path == Path::new(STANDARD_INPUT) {
            let (read, text) = manifests::read_standard_input(namespace)?;
            lines.files.extend(read.manifests.first().map(|manifest| (manifest.file.clone(), text)));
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

/// The system whose contract is in the directory, if there is one.
fn contract_in(directory: &Path, name: Option<&str>) -> Result<Option<System>, Error> {
    if !manifests::is_contract(&directory.join(gauntlet_systems::CONTRACT)) {
        let message = format!("--overlay is for systems with a contract, and {} has none", directory.display());
        return if name.is_some() { Err(Error::input(message)) } else { Ok(None) };
    }
    // The trailing slash keeps the path from being taken for the name of a bundled system.
    let found =
        gauntlet_systems::load(&directory.join("").to_string_lossy(), &gauntlet_scenarios::registry::sections())?;
    let name = overlay(&found.contract, name)?.overlay_name.to_owned();
    Ok(Some(System::new(found.contract, found.directory, name, None)))
}
