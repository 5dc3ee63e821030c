//! Chooses the *roots*: the deployable directories (candidates) from which to start following a repository's Flux and
//! Argo CD declarations. A directory that an application deploys is not a root. It is read only through that
//! application, so that the application's patches, values and variables apply.

use super::candidates::{self, Candidate, Candidates, Form};
use super::checkout::Directory;
use super::following::Follower;
use super::rendering::Rendering;
use super::{Application, Node, Options, Role, Unknown, relations};
use crate::deployment::manifests::relative;
use gauntlet_findings::Error;
use gauntlet_machine::confinement::repository_of;
use gauntlet_manifests::Manifest;
use gauntlet_manifests::gitops::{Objects, declaration, environments};
use std::path::{Path, PathBuf};

/// Usual names of the directories that are applied by hand to bootstrap Flux or Argo CD. They count as deployed,
/// although no declaration names them.
const APPLIED_FIRST: [&str; 3] = ["bootstrap", "cluster", "clusters"];

/// Usual names of directories with examples and tests. A real application never depends on their objects.
const EXAMPLES: [&str; 8] = ["docs", "example", "examples", "samples", "test", "tests", "fixtures", "e2e"];

/// All applications below a directory.
pub async fn applications(input: &Path, found: Candidates, options: &Options<'_>) -> Result<Vec<Application>, Error> {
    let is_base = |subject: &Candidate| {
        subject.form != Form::Files && found.all.iter().any(|candidate| candidate.reads.contains(&subject.path))
    };
    let (mut declaring, others): (Vec<_>, Vec<_>) =
        found.all.iter().partition(|candidate| !is_base(candidate) && candidate.declares());
    let boundary = Directory { top: repository_of(input).unwrap_or_else(|| input.to_owned()) };
    let mut written = candidates::of_controllers(input)?;
    for chart in declaring.iter().filter(|candidate| candidate.form == Form::Chart) {
        let content = Rendering { checkout: &boundary, options }.overlay(chart).await;
        written.extend(content.into_iter().flat_map(|content| content.manifests));
    }
    let checkout = Directory::around(input, &written, options.here);
    if checkout.has_git() && checkout.top != input {
        written.extend(candidates::of_controllers(&checkout.top)?);
    }
    let widest = if checkout.top.starts_with(&boundary.top) { &boundary } else { &checkout };
    let mut search = Search {
        input,
        top: if written.is_empty() { input } else { &checkout.top },
        rendering: Rendering { checkout: widest, options },
        follower: Follower::new(&checkout, &written, options),
    };
    // Render first the candidates that the fewest declarations point to. These are probably the roots, and the
    // candidates that they deploy then need not be rendered separately.
    let mentions = declaration::mentions(&written, &Objects::default());
    let deployers = |subject: &Path| {
        mentions.iter().filter(|mention| subject.starts_with(checkout.top.join(&mention.path))).count()
    };
    declaring.sort_by_cached_key(|candidate| deployers(&candidate.path));
    let mut roots = search.entrances(&declaring).await;
    let deployed = search.follow(roots.clone()).await;
    roots.extend(search.remaining(&[declaring, others].concat(), &deployed).await);
    Ok(relations::repository(search.follow(roots).await, checkout.top == input))
}

struct Search<'a> {
    input: &'a Path,
    /// The directory below which directory names, such as `staging`, are taken as the names of environments.
    top: &'a Path,
    rendering: Rendering<'a>,
    follower: Follower<'a>,
}

impl Search<'_> {
    /// The candidates that no other candidate deploys, as nodes.
    async fn entrances(&mut self, declaring: &[&Candidate]) -> Vec<Node> {
        let mut trees: Vec<(Candidate, Vec<Node>)> = Vec::new();
        for candidate in declaring {
            let rest = trees.iter().try_fold((*candidate).clone(), |rest, (_, tree)| not_read_by(&rest, &tree[1..]));
            let Some(candidate) = rest else { continue };
            let root = self.root(&candidate).await;
            let tree = self.follower.follow(vec![root]).await;
            trees.retain(|(earlier, _)| not_read_by(earlier, &tree[1..]).is_some());
            trees.push((candidate, tree));
        }
        trees.into_iter().filter_map(|(_, tree)| tree.into_iter().next()).collect()
    }

    /// The candidates that no `deployed` application includes, as nodes.
    async fn remaining(&self, candidates: &[&Candidate], deployed: &[Node]) -> Vec<Node> {
        let declared: Vec<&Node> = deployed.iter().filter(|node| node.parent.is_some()).collect();
        let directories: Vec<&PathBuf> = declared.iter().filter_map(|node| node.application.path.as_ref()).collect();
        // Skip plain manifests inside a declared application's directory. If the application does not read them, it has
        // left them out on purpose.
        let is_excluded = |subject: &Candidate| {
            matches!(subject.form, Form::Files | Form::Template)
                && directories.iter().any(|directory| *directory != self.top && subject.path.starts_with(directory))
        };
        let rest = candidates.iter().filter_map(|candidate| not_read_by(candidate, deployed));
        let rest: Vec<Candidate> = rest.filter(|candidate| !is_excluded(candidate)).collect();
        let mut nodes = Vec::new();
        for subject in &rest {
            let mut node = self.root(subject).await;
            let is_overlay = |candidate: &Candidate| {
                candidate.reads.contains(&subject.path) && !subject.reads.contains(&candidate.path)
            };
            if subject.form != Form::Files && rest.iter().any(is_overlay) {
                node.place.role = Role::Base;
            } else if !declared.is_empty() && !is_below(&subject.path, self.top, &APPLIED_FIRST) {
                mark_undeclared(&mut node, &declared);
            } else if declared.is_empty() && is_below(&subject.path, self.input, &EXAMPLES) {
                node.place.role = Role::Undeclared;
            }
            // A base may fail to render alone. What counts is whether its overlays render.
            let has_failed = node.application.content.is_err() && node.place.role != Role::Base;
            nodes.extend((has_failed || !node.manifests().is_empty()).then_some(node));
        }
        nodes
    }

    async fn root(&self, candidate: &Candidate) -> Node {
        let path = &candidate.path;
        let name = relative(path, path.parent().filter(|_| path == self.input).unwrap_or(self.input));
        let mut node = Node::from_overlay(name, Some(path.clone()), self.rendering.overlay(candidate).await);
        node.reads.clone_from(&candidate.reads);
        node.reads.extend((candidate.form != Form::Files).then(|| path.clone()));
        node
    }

    /// Assigns each root to an environment, and then follows the roots' declarations.
    async fn follow(&mut self, mut roots: Vec<Node>) -> Vec<Node> {
        for role in [Role::Deployed, Role::Undeclared, Role::Base] {
            let roots_in_role: Vec<&mut Node> = roots.iter_mut().filter(|root| root.place.role == role).collect();
            let path = |node: &Node| relative(node.application.path.as_deref().unwrap_or(self.top), self.top);
            let paths: Vec<String> = roots_in_role.iter().map(|node| path(node)).collect();
            let overlays: Vec<_> =
                paths.iter().zip(&roots_in_role).map(|(path, node)| (path.as_str(), node.manifests())).collect();
            let names = if role == Role::Base { paths.clone() } else { environments::assign(&overlays) };
            roots_in_role.into_iter().zip(names).for_each(|(node, name)| node.place.environment = name);
        }
        self.follower.follow(roots).await
    }
}

/// Whether a directory between `top` and the path has one of these names.
fn is_below(path: &Path, top: &Path, names: &[&str]) -> bool {
    relative(path, top).split('/').any(|name| names.contains(&name))
}

/// Returns the candidate without the files that any of the `nodes` is rendered from, or `None` if nothing is left. A
/// chart or a kustomization is kept or dropped as a whole.
fn not_read_by(candidate: &Candidate, nodes: &[Node]) -> Option<Candidate> {
    let is_read = |path: &Path| {
        let path = path.canonicalize().unwrap_or_else(|_| path.to_owned());
        nodes.iter().any(|node| node.reads.contains(&path))
    };
    let mut rest = candidate.clone();
    if rest.form != Form::Files {
        return (!is_read(&rest.path)).then_some(rest);
    }
    rest.reads.retain(|file| !is_read(file));
    (!rest.reads.is_empty()).then_some(rest)
}

fn mark_undeclared(node: &mut Node, declared: &[&Node]) {
    node.place.role = Role::Undeclared;
    node.application.remarks.push("no application that was read deploys it".to_owned());
    let mut declarations = declared.iter().filter_map(|node| node.application.declaration.as_ref());
    let has_variable = |manifest: &Manifest| manifest.object.to_string().contains("${");
    if declarations.any(|declaration| declaration.object["spec"]["postBuild"].is_object())
        && node.manifests().iter().any(has_variable)
    {
        node.application.unknowns.push(Unknown::new("it has variables, which no Kustomization sets".to_owned()));
    }
}
