//! The applications of a repository: what Flux and Argo CD deploy, and the overlays that nothing declares.
//! The crate `gauntlet_gitops` says what their objects mean.
//!
//! - `checkout`: the top of the repository, and its files; `candidates`: what in it looks deployable
//! - `roots`: the candidates that no application deploys; `following`: from those to all applications
//! - `rendering`: kustomize and Helm; `names`, `relations`: what is known once all are read

mod candidates;
mod checkout;
mod following;
mod names;
mod relations;
mod rendering;
mod roots;
#[cfg(test)]
mod tests;

pub use gauntlet_gitops::{NotRead, Tool, Unknown};

use super::manifests::{Read, STANDARD_INPUT, relative};
use candidates::Candidates;
use checkout::Directory;
use following::Follower;
use gauntlet_cluster::chart::{Settings, is_chart};
use gauntlet_cluster::notice::notice;
use gauntlet_cluster::render::Renderer;
use gauntlet_core::Error;
use gauntlet_core::contract::model::LoadRestrictor;
use gauntlet_core::manifests::Manifest;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

pub struct Options<'a> {
    /// The directory that the files of manifests are relative to.
    pub here: &'a Path,
    /// Only its API versions are used.
    pub settings: &'a Settings,
    /// For objects that have none otherwise.
    pub namespace: Option<&'a str>,
    /// For overlays. What a controller renders may read any file of the repository.
    pub restrictor: LoadRestrictor,
    pub no_install: bool,
    /// Whether a directory that could be deployed as it is gets searched for more.
    pub is_exhaustive: bool,
}

pub struct Repository {
    /// Each comes after its parent and its dependencies.
    pub applications: Vec<Application>,
}

#[derive(Clone)]
pub struct Application {
    /// Unique in the repository.
    pub name: String,
    pub tool: Tool,
    /// The object of Flux or Argo CD; `None` for an overlay.
    pub declaration: Option<Manifest>,
    /// The absolute path that it is rendered from, if that is local.
    pub path: Option<PathBuf>,
    /// The same for siblings, which are deployed together. It is only a name, and may be empty.
    pub cluster: String,
    /// Applications with another `cluster` that may be deployed beside it.
    pub suppliers: Vec<String>,
    /// The application that has its declaration.
    pub parent: Option<String>,
    /// Those of `dependsOn` and of earlier waves, with what they declare. There are no circles.
    pub depends_on: Vec<String>,
    /// The namespace that it fills, which is known even if it was not read.
    pub namespace: Option<String>,
    /// The applications that have this one as a base.
    pub overlays: Vec<String>,
    pub content: Result<Content, NotRead>,
    pub unknowns: Vec<Unknown>,
    /// What was assumed. It affects no result.
    pub remarks: Vec<String>,
}

impl Application {
    /// One that no object declares, without relations to others.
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
}

#[derive(Clone)]
pub struct Content {
    /// With declarations, hooks, and every definition of an object that has several.
    pub manifests: Vec<Manifest>,
    /// It has a chart if Helm installs the application.
    pub by: Renderer,
}

/// An application, before it has its final name and its relations.
#[derive(Clone)]
struct Node {
    application: Application,
    /// The index of its parent, which is lower than its own.
    parent: Option<usize>,
    place: Place,
    /// The files and directories that it is rendered from, with links resolved.
    reads: BTreeSet<PathBuf>,
    /// The Namespace that its controller creates unless it exists.
    created: Option<Manifest>,
    /// Why some of its sources are not among its manifests.
    unread_sources: Vec<NotRead>,
}

/// Where an application is deployed.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Place {
    role: Role,
    /// Empty if it may be in any.
    environment: String,
    destination: Option<String>,
}

#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Role {
    #[default]
    Deployed,
    /// An example, or something that the repository's controller does not deploy.
    Undeclared,
    /// A part of other overlays.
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
        self.application.content.as_ref().map_or(&[], |content| &content.manifests)
    }
}

impl Place {
    fn may_supply(&self, other: &Self) -> bool {
        let is_shared = self.environment.is_empty() || other.environment.is_empty();
        let is_beside = is_shared || self.environment == other.environment;
        is_beside && self.destination == other.destination && self.role <= other.role && other.role != Role::Base
    }
}

/// A node, its parent, and so on.
fn lineage(nodes: &[Node], index: usize) -> impl Iterator<Item = usize> {
    std::iter::successors(Some(index), |index| nodes[*index].parent)
}

/// The applications and overlays below a directory. `None` if the input is a single overlay, or has none.
///
/// # Errors
/// The directory cannot be listed.
pub async fn discover(input: &Path, options: &Options<'_>) -> Result<Option<Repository>, Error> {
    let is_searched = |path: &Path| options.is_exhaustive && (path.join(".git").exists() || path == options.here);
    let is_tree =
        |path: &PathBuf| path.is_dir() && !is_chart(path) && (!candidates::is_for_kustomize(path) || is_searched(path));
    let Some(directory) = gauntlet_confinement::resolve(input).ok().filter(is_tree) else { return Ok(None) };
    let candidates = Candidates::from_directory(&directory)?;
    if !candidates.are_repository(&directory, options.is_exhaustive) {
        return Ok(None);
    }
    for path in candidates::passed_over(&directory, &candidates)? {
        notice(format!("note: {} was not read; name it to check it", relative(&path, options.here)));
    }
    let roots::Applications { nodes, is_whole } = roots::followed(&directory, candidates, options).await?;
    Ok(Some(relations::repository(nodes, is_whole)).filter(|repository| !repository.applications.is_empty()))
}

/// An input together with what its objects of Flux and Argo CD deploy. `None` if it has no such objects.
///
/// # Errors
/// The repository cannot be listed.
pub async fn follow(input: &Path, read: &Read, options: &Options<'_>) -> Result<Option<Repository>, Error> {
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
