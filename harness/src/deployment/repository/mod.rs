//! Finds the applications of a repository. An application is either declared by a Flux or Argo CD object (its
//! *declaration*), or is an overlay that no such object deploys. The module `gitops` interprets the
//! declarations.
//!
//! - `checkout`: the top of the repository, and its files; `candidates`: what in it looks deployable
//! - `roots`: the candidates that no application deploys; `following`: follows their declarations
//! - `rendering`: runs kustomize and Helm; `names`, `relations`: name and relate the applications once all are read

mod candidates;
mod checkout;
mod following;
mod names;
mod relations;
mod rendering;
mod roots;
#[cfg(test)]
mod tests;

pub use gauntlet_manifests::gitops::{NotRead, Tool, Unknown};

use super::manifests::{Read, STANDARD_INPUT, relative};
use candidates::Candidates;
use checkout::Directory;
use following::Follower;
use gauntlet_cluster::chart::{Package, Settings, is_chart};
use gauntlet_cluster::notice::notice;
use gauntlet_cluster::render::Renderer;
use gauntlet_findings::Error;
use gauntlet_manifests::Manifest;
use gauntlet_model::contract::model::LoadRestrictor;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

pub struct Options<'a> {
    /// The directory that the files of manifests are relative to.
    pub here: &'a Path,
    /// Chart settings, of which only the API versions are used.
    pub settings: &'a Settings,
    /// The namespace for objects to which neither their manifest nor their declaration gives one.
    pub namespace: Option<&'a str>,
    /// The load restrictor for overlays. Sources that Flux or Argo CD render may read any file of the repository.
    pub restrictor: LoadRestrictor,
    pub no_install: bool,
    /// Whether to search for more applications inside a directory that is itself deployable.
    pub is_exhaustive: bool,
}

/// Manifests that are deployed as a whole: what a Flux or Argo CD object declares, or an overlay.
#[derive(Clone)]
pub struct Application {
    /// Unique in the repository.
    pub name: String,
    pub tool: Tool,
    /// The object of Flux or Argo CD; `None` for an overlay.
    pub declaration: Option<Manifest>,
    /// The absolute path that the application is rendered from, if its source is local.
    pub path: Option<PathBuf>,
    /// A label for the cluster to which the application is deployed; it may be empty. Applications with the same label
    /// are *siblings*.
    pub cluster: String,
    /// The applications that have a different `cluster` label, but may run on the same cluster, such as infrastructure
    /// that all environments share. They may supply objects that this application refers to.
    pub suppliers: Vec<String>,
    /// The application that contains this application's declaration.
    pub parent: Option<String>,
    /// The applications that must be deployed first. These are the applications in `dependsOn` or in earlier sync
    /// waves, together with their children. The dependencies never form a cycle.
    pub depends_on: Vec<String>,
    /// The application's target namespace, which is known even if its manifests were not read.
    pub namespace: Option<String>,
    /// The applications that use this one as a kustomize base.
    pub overlays: Vec<String>,
    pub content: Result<Content, NotRead>,
    /// The settings of the declaration that Gauntlet does not understand.
    pub unknowns: Vec<Unknown>,
    /// Notes on assumptions made while reading the application. They affect no result.
    pub remarks: Vec<String>,
}

impl Application {
    /// An application that no Flux or Argo CD object declares, and that has no relations to others.
    pub fn from_overlay(name: String, path: Option<PathBuf>, content: Result<Content, NotRead>) -> Self {
        Self {
            name,
            tool: Tool::Overlay,
            declaration: None,
            path,
            cluster: String::new(),
            suppliers: vec![],
            parent: None,
            depends_on: vec![],
            namespace: None,
            overlays: vec![],
            content,
            unknowns: vec![],
            remarks: vec![],
        }
    }

    /// The application's manifests; empty if it could not be read.
    pub fn manifests(&self) -> &[Manifest] {
        self.content.as_ref().map_or(&[], |content| &content.manifests)
    }

    /// The chart, if Helm installs the application.
    pub fn chart(&self) -> Option<&Package> {
        self.content.as_ref().ok()?.by.chart().map(AsRef::as_ref)
    }
}

/// The rendered manifests of an application.
#[derive(Clone)]
pub struct Content {
    /// All manifests, including declarations, hooks and repeated definitions of one object.
    pub manifests: Vec<Manifest>,
    /// How the manifests were rendered. Includes the chart if Helm installs the application.
    pub by: Renderer,
}

/// An application, before it has its final name and its relations.
#[derive(Clone)]
struct Node {
    application: Application,
    /// The index of the parent node, which is lower than this node's index.
    parent: Option<usize>,
    place: Place,
    /// The files and directories that the application is rendered from, with symlinks resolved.
    reads: BTreeSet<PathBuf>,
    /// The Namespace that Flux or Argo CD creates for the application if it does not exist.
    created: Option<Manifest>,
    /// Why some of the application's sources could not be read.
    unread_sources: Vec<NotRead>,
}

/// Where an application is deployed.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Place {
    role: Role,
    /// The environment's name; empty if the application may be in any environment.
    environment: String,
    destination: Option<String>,
}

#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Role {
    #[default]
    Deployed,
    /// An example, or a directory that none of the repository's Flux or Argo CD objects deploys.
    Undeclared,
    /// A kustomize base of other overlays.
    Base,
}

impl Node {
    fn from_overlay(name: String, path: Option<PathBuf>, content: Result<Content, NotRead>) -> Self {
        Self {
            application: Application::from_overlay(name, path, content),
            parent: None,
            place: Place::default(),
            reads: BTreeSet::new(),
            created: None,
            unread_sources: vec![],
        }
    }

    fn manifests(&self) -> &[Manifest] {
        self.application.manifests()
    }
}

impl Place {
    /// Whether applications in this place may be deployed to the same cluster as those in `other`, and so may supply
    /// objects to them.
    fn may_supply(&self, other: &Self) -> bool {
        let is_shared = self.environment.is_empty() || other.environment.is_empty();
        let may_share_environment = is_shared || self.environment == other.environment;
        may_share_environment
            && self.destination == other.destination
            && self.role <= other.role
            && other.role != Role::Base
    }
}

/// The indices of a node and of all its ancestors, nearest first.
fn lineage(nodes: &[Node], index: usize) -> impl Iterator<Item = usize> {
    std::iter::successors(Some(index), |index| nodes[*index].parent)
}

/// Finds the applications and overlays below a directory. `None` if the input is not a repository: it is a single
/// overlay, or it contains nothing deployable.
pub async fn discover(input: &Path, options: &Options<'_>) -> Result<Option<Vec<Application>>, Error> {
    let is_searched = |path: &Path| options.is_exhaustive && (path.join(".git").exists() || path == options.here);
    let is_tree =
        |path: &PathBuf| path.is_dir() && !is_chart(path) && (!candidates::is_for_kustomize(path) || is_searched(path));
    let Some(directory) = gauntlet_machine::confinement::resolve(input).ok().filter(is_tree) else { return Ok(None) };
    let candidates = Candidates::from_directory(&directory)?;
    if !candidates.are_repository(&directory, options.is_exhaustive) {
        return Ok(None);
    }
    for path in candidates::passed_over(&directory, &candidates)? {
        notice(format!("note: {} was not read; name it to check it", relative(&path, options.here)));
    }
    Ok(Some(roots::applications(&directory, candidates, options).await?).filter(|all| !all.is_empty()))
}

/// Returns the input as an application, together with the applications that its Flux and Argo CD objects deploy. `None`
/// if the input has no such objects.
pub async fn follow(input: &Path, read: &Read, options: &Options<'_>) -> Result<Option<Vec<Application>>, Error> {
    if read.manifests.iter().all(|manifest| Tool::of(manifest).is_none()) {
        return Ok(None);
    }
    let path = input.canonicalize().ok().filter(|_| input != Path::new(STANDARD_INPUT));
    let checkout = Directory::around(path.as_deref().unwrap_or(options.here), &read.manifests, options.here);
    let written = if checkout.has_git() { candidates::of_controllers(&checkout.top)? } else { vec![] };
    let content = Content { manifests: [&read.replaced[..], &read.manifests].concat(), by: read.by.clone() };
    let root = Node::from_overlay(read.overlay.clone(), path, Ok(content));
    let nodes = Follower::new(&checkout, &written, options).follow(vec![root]).await;
    Ok(Some(relations::repository(nodes, false)))
}
