//! Follows declarations recursively to the applications that they deploy. A *declaration* is a Flux or Argo CD object
//! that deploys manifests, such as a HelmRelease or an Application.

use super::checkout::Directory;
use super::rendering::Rendering;
use super::{Content, Node, NotRead, Options, Place, Role, Tool, Unknown, lineage};
use crate::deployment::manifests::plain;
use gauntlet_findings::Error;
use gauntlet_manifests::gitops::identity::Identity;
use gauntlet_manifests::gitops::{Context, Objects, Reference, Resolution, Source, declaration, is_source};
use gauntlet_manifests::namespace::with_default_namespace;
use gauntlet_manifests::{Manifest, sync};
use std::collections::BTreeSet;

/// Limits on the number and nesting depth of applications, since templates can declare new ones endlessly.
const APPLICATIONS: usize = 2000;
const DEPTH: usize = 32;

/// How often one directory may occur in a chain in which each application declares the next. A repetition is not always
/// a cycle: one Helm chart that generates Argo CD Applications may be used at several levels.
const REPEATS: usize = 3;

pub struct Follower<'a> {
    rendering: Rendering<'a>,
    identity: Identity,
    sources: Vec<Manifest>,
    /// A cache of rendered sources, since the clusters of a repository mostly deploy the same sources.
    rendered: Vec<(Source, Result<Content, NotRead>)>,
}

/// A declaration that has not been followed yet.
struct Pending {
    declaration: Manifest,
    parent: usize,
    /// Whether the declaration deploys the file that contains it.
    manages_itself: bool,
}

/// The objects and declarations that Flux or Argo CD would have seen so far on one cluster.
struct Controller {
    objects: Objects,
    pending: Vec<Pending>,
    followed: Vec<Manifest>,
}

impl Controller {
    /// Takes the next declaration to follow. A declaration that refers to a missing object is postponed, since another
    /// declaration may supply that object.
    fn next(&mut self) -> Option<Pending> {
        let rank = |pending: &Pending| {
            let waits =
                declaration::references(&pending.declaration).iter().any(|reference| !self.objects.has(reference));
            (!pending.manages_itself, waits, pending.declaration.kind() == "HelmRelease")
        };
        let index = (0..self.pending.len()).min_by_key(|index| rank(&self.pending[*index]))?;
        let next = self.pending.remove(index);
        self.followed.push(next.declaration.clone());
        Some(next)
    }
}

impl<'a> Follower<'a> {
    /// `written` are the Flux and Argo CD objects from all files of the repository.
    pub fn new(checkout: &'a Directory, written: &[Manifest], options: &'a Options<'a>) -> Self {
        let sources: Vec<Manifest> = written.iter().filter(|manifest| is_source(manifest)).cloned().collect();
        let mut objects = Objects::new(sources.clone());
        objects.add(&sources);
        let mut identity = checkout.identity();
        identity.learn(&declaration::mentions(written, &objects), checkout);
        Self { rendering: Rendering { checkout, options }, identity, sources, rendered: vec![] }
    }

    /// Returns the given root nodes, followed by all applications that they deploy. The declarations in a kustomize
    /// base are followed only as part of its overlays.
    pub async fn follow(&mut self, mut nodes: Vec<Node>) -> Vec<Node> {
        let roots = nodes.len();
        let places: BTreeSet<Place> = nodes.iter().map(|root| root.place.clone()).collect();
        for place in places.iter().filter(|place| place.role != Role::Base) {
            let objects = Objects::new(self.sources.clone());
            let mut controller = Controller { objects, pending: vec![], followed: vec![] };
            let shared = nodes.iter().filter(|node| node.place.environment.is_empty() && node.place.may_supply(place));
            shared.for_each(|node| controller.objects.add(node.manifests()));
            for root in (0..roots).filter(|root| nodes[*root].place == *place) {
                self.register(&nodes, root, &mut controller);
            }
            while let Some(Pending { declaration, parent, .. }) = controller.next() {
                for generated in declaration::expanded(&declaration, &self.context(&controller.objects)) {
                    let node = match generated {
                        Ok(expanded) => self.read(&expanded, &declaration, &nodes, parent, &controller.objects).await,
                        Err(why) => declared(&declaration, &nodes, parent, Err(why)),
                    };
                    nodes.push(node);
                    self.register(&nodes, nodes.len() - 1, &mut controller);
                    add_unread_sources(&mut nodes);
                }
            }
        }
        nodes
    }

    fn context<'b>(&'b self, objects: &'b Objects) -> Context<'b> {
        Context { checkout: self.rendering.checkout, identity: &self.identity, objects }
    }

    /// Adds the objects of the application at `parent` to `controller`, and queues the declarations among them. A
    /// declaration that was already followed is not queued again.
    fn register(&mut self, nodes: &[Node], parent: usize, controller: &mut Controller) {
        let Rendering { checkout, options } = self.rendering;
        let manifests = nodes[parent].manifests();
        controller.objects.add(manifests);
        self.identity.learn(&declaration::mentions(manifests, &controller.objects), checkout);
        for declaring in manifests.iter().filter(|manifest| Tool::of(manifest).is_some()) {
            if controller.followed.iter().any(|earlier| is_repeated(earlier, declaring)) {
                continue;
            }
            controller
                .pending
                .retain(|earlier| earlier.parent == parent || !is_repeated(&earlier.declaration, declaring));
            let file = plain(&options.here.join(&declaring.file));
            let mentions = declaration::mentions(std::slice::from_ref(declaring), &controller.objects);
            let manages_itself = mentions.iter().any(|mention| file.starts_with(checkout.top.join(&mention.path)));
            controller.pending.push(Pending { declaration: declaring.clone(), parent, manages_itself });
        }
    }

    /// Reads the application that the object `declaring` describes. `written` is that object as it appears in the
    /// manifests: either `declaring` itself, or the ApplicationSet that generated it.
    async fn read(
        &mut self,
        declaring: &Manifest,
        written: &Manifest,
        nodes: &[Node],
        parent: usize,
        objects: &Objects,
    ) -> Node {
        let rendering = self.rendering;
        self.identity.learn(&declaration::mentions(std::slice::from_ref(declaring), objects), rendering.checkout);
        let (mut resolution, sources) = declaration::resolve(declaring, &self.context(objects));
        let inherited = nodes[parent].application.unknowns.iter().filter(|unknown| unknown.affects(written));
        resolution.unknowns.extend(inherited.map(Unknown::inherited));
        let path =
            sources.iter().flatten().find_map(Source::path).map(|path| plain(&rendering.checkout.top.join(path)));
        let repeats = lineage(nodes, parent)
            .filter(|ancestor| path.is_some() && nodes[*ancestor].application.path == path)
            .count();
        let mut unread_sources = Vec::new();
        let content = match &sources {
            Err(why) => Err(why.clone()),
            Ok(_) if repeats > REPEATS || lineage(nodes, parent).count() > DEPTH => {
                let error = Error::input("applications declare each other in a circle, under ever new names");
                Err(error.hint("move its declaration out of what it deploys").into())
            }
            Ok(_) if nodes.len() > APPLICATIONS => {
                Err(NotRead::unavailable(format!("there are more than {APPLICATIONS} applications")))
            }
            Ok(sources) => {
                let parts = self.parts(sources, &mut unread_sources).await;
                parts.and_then(|parts| self.content(declaring, parts, &mut resolution))
            }
        };
        let mut node =
            declared(declaring, nodes, parent, content.map_err(|why| resolution.unless_unknown_setting(why)));
        node.reads = sources.iter().flatten().flat_map(|source| rendering.reads(source)).collect();
        node.created = resolution.created_namespace().cloned();
        node.unread_sources = unread_sources;
        node.application.path = path;
        node.application.namespace = resolution.namespace;
        node.application.unknowns = resolution.unknowns;
        node.application.remarks = resolution.remarks;
        node
    }

    /// Renders the sources of an application. An unavailable source is added to `unread` and skipped. If all sources
    /// are unavailable, that is an error.
    async fn parts(&mut self, sources: &[Source], unread: &mut Vec<NotRead>) -> Result<Vec<Content>, NotRead> {
        let mut parts = Vec::new();
        for source in sources {
            match self.rendered(source).await {
                Err(why @ NotRead::Unavailable(_)) if unread.len() + 1 < sources.len() => unread.push(why),
                part => parts.push(part?),
            }
        }
        Ok(parts)
    }

    /// Combines the rendered sources of one application. If several sources define an object, the last definition wins.
    fn content(
        &self,
        declaring: &Manifest,
        parts: Vec<Content>,
        resolution: &mut Resolution,
    ) -> Result<Content, NotRead> {
        let mut all: Vec<Manifest> = Vec::new();
        let mut renderer = None;
        for Content { manifests, by } in parts {
            let manifests = with_default_namespace(manifests, resolution.namespace.as_deref());
            let later: BTreeSet<Reference> = manifests.iter().map(Reference::to).collect();
            all.retain(|earlier| earlier.name().is_empty() || !later.contains(&Reference::to(earlier)));
            all.extend(manifests);
            renderer = Some(by);
        }
        all.iter_mut()
            .filter(|manifest| manifest.file.is_empty())
            .for_each(|manifest| manifest.file.clone_from(&declaring.file));
        if Tool::of(declaring) == Some(Tool::ArgoCd) {
            all.iter_mut().for_each(|manifest| manifest.object = sync::named(manifest.object.take()));
        }
        let manifests = with_default_namespace(resolution.finish(all)?, self.rendering.options.namespace);
        Ok(Content { manifests, by: renderer.ok_or_else(|| Error::input("it has no source"))? })
    }

    async fn rendered(&mut self, source: &Source) -> Result<Content, NotRead> {
        if let Some((_, content)) = self.rendered.iter().find(|(known, _)| known == source) {
            return content.clone();
        }
        let content = self.rendering.source(source).await;
        self.rendered.push((source.clone(), content.clone()));
        content
    }
}

/// For each source of the last node that could not be read, adds a child node that carries the error.
fn add_unread_sources(nodes: &mut Vec<Node>) {
    let parent = nodes.len() - 1;
    let Some(declaring) = nodes[parent].application.declaration.clone() else { return };
    for why in std::mem::take(&mut nodes[parent].unread_sources) {
        let mut node = declared(&declaring, nodes, parent, Err(why));
        node.application.name.push_str("/source");
        node.application.namespace.clone_from(&nodes[parent].application.namespace);
        nodes.push(node);
    }
}

/// Creates the node for the application that `declaring` declares, as a child of the node at `parent`.
fn declared(declaring: &Manifest, nodes: &[Node], parent: usize, content: Result<Content, NotRead>) -> Node {
    let mut node = Node::from_overlay(declaring.name().to_owned(), None, content);
    let parent_place = nodes[parent].place.clone();
    node.place =
        Place { destination: declaration::destination(declaring).or(parent_place.destination), ..parent_place };
    node.parent = Some(parent);
    node.application.tool = Tool::of(declaring).unwrap_or(Tool::Overlay);
    node.application.declaration = Some(declaring.clone());
    node
}

/// Whether `later` is the same object as `earlier`, possibly patched or with a namespace added.
pub fn is_repeated(earlier: &Manifest, later: &Manifest) -> bool {
    earlier.name() == later.name()
        && earlier.kind() == later.kind()
        && earlier.stated_namespace().is_none_or(|namespace| namespace == later.namespace())
        && declaration::destination(earlier) == declaration::destination(later)
        && (earlier.file == later.file || earlier.object == later.object)
}
