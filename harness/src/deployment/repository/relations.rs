//! Relates the applications of a repository to each other: parents, bases, suppliers, dependencies and order. Pure.

use super::following::is_repeated;
use super::{Application, Node, Role, Tool, Unknown, lineage, names};
use gauntlet_findings::Error;
use gauntlet_manifests::Manifest;
use gauntlet_manifests::gitops::order::Order;
use gauntlet_manifests::gitops::{Reference, declaration};

/// Turns nodes into applications, each after its parent and its dependencies. `is_whole` says whether the search
/// began at the repository's root.
pub fn repository(mut nodes: Vec<Node>, is_whole: bool) -> Vec<Application> {
    names::assign(&mut nodes);
    let kept: Vec<usize> = (0..nodes.len()).filter(|index| keep_own_objects(&mut nodes, *index)).collect();
    let order = add_dependencies(&mut nodes, is_whole);
    let mut sorted = kept.clone();
    sorted.sort_by_key(|index| order.rank(*index));
    sorted.iter().for_each(|index| add_namespace(&mut nodes, *index));
    let names = |is_wanted: &dyn Fn(&Node) -> bool| -> Vec<String> {
        kept.iter()
            .map(|at| &nodes[*at])
            .filter(|node| is_wanted(node))
            .map(|node| node.application.name.clone())
            .collect()
    };
    let application = |index: usize| {
        let Node { application: current, parent, place, .. } = &nodes[index];
        let base = current.path.as_ref().filter(|_| place.role == Role::Base);
        Application {
            parent: parent.filter(|parent| kept.contains(parent)).map(|parent| nodes[parent].application.name.clone()),
            suppliers: names(&|node| node.application.cluster != current.cluster && node.place.may_supply(place)),
            overlays: names(&|node| {
                node.place.role != Role::Base && base.is_some_and(|base| node.reads.contains(base))
            }),
            ..current.clone()
        }
    };
    sorted.into_iter().map(application).collect()
}

/// If the node has no parent, removes those of its objects that a Flux or Argo CD application of the same cluster also
/// deploys, as happens when an application deploys its own declaration. Returns false if the node has no objects left.
fn keep_own_objects(nodes: &mut [Node], index: usize) -> bool {
    let root = &nodes[index];
    if root.parent.is_some() {
        return true;
    }
    let declared =
        || nodes.iter().filter(|node| node.parent.is_some() && node.place == root.place).flat_map(Node::manifests);
    let remaining = root.manifests().iter().filter(|remaining| {
        !declared().any(|manifest| manifest.file == remaining.file && is_repeated(remaining, manifest))
    });
    let remaining: Vec<Manifest> = remaining.cloned().collect();
    let Ok(content) = &mut nodes[index].application.content else { return true };
    content.manifests = remaining;
    !content.manifests.is_empty()
}

/// Adds the Namespace that Flux or Argo CD would create for the application, unless a manifest for the same cluster
/// already defines that Namespace.
fn add_namespace(nodes: &mut [Node], index: usize) {
    let Some(created) = nodes[index].created.take() else { return };
    let mut all = nodes.iter().filter(|node| node.place == nodes[index].place).flat_map(Node::manifests);
    if !all.any(|manifest| {
        manifest.kind() == "Namespace" && manifest.name() == created.name() && manifest.object != created.object
    }) && let Ok(content) = &mut nodes[index].application.content
    {
        content.manifests.retain(|manifest| manifest.object != created.object);
        content.manifests.insert(0, created);
    }
}

fn add_dependencies(nodes: &mut [Node], is_whole: bool) -> Order {
    let mut order = Order::new(nodes.len());
    for (index, parent) in nodes.iter().enumerate().filter_map(|(index, node)| Some((index, node.parent?))) {
        order.add(index, parent);
    }
    let declared_dependencies: Vec<_> =
        (0..nodes.len()).map(|index| awaited(nodes, index, &mut order, is_whole)).collect();
    for (index, mut needed) in declared_dependencies.into_iter().enumerate() {
        needed.extend((0..nodes.len()).filter(|other| is_in_earlier_wave(&nodes[*other], &nodes[index])));
        // A dependency on an application normally includes that application's children. A dependency on one's own
        // ancestor does not, since the node would then wait for its siblings and itself.
        let needed_with_children: Vec<usize> = needed
            .iter()
            .copied()
            .filter(|at| lineage(nodes, index).all(|lineage_index| lineage_index != *at))
            .collect();
        let is_needed = |at: &usize| {
            needed.contains(at) || lineage(nodes, *at).any(|ancestor| needed_with_children.contains(&ancestor))
        };
        let all = (0..nodes.len()).filter(is_needed).filter(|other| order.add(index, *other));
        nodes[index].application.depends_on = all.map(|other| nodes[other].application.name.clone()).collect();
    }
    order
}

/// The applications that a node names in `dependsOn`. A dependency that is cyclic, or that certainly does not exist, is
/// recorded as the node's error, since Flux would wait for it forever.
fn awaited(nodes: &mut [Node], index: usize, order: &mut Order, is_whole: bool) -> Vec<usize> {
    let mut found = Vec::new();
    let references = nodes[index].application.declaration.as_ref().map(declaration::dependencies);
    for reference in references.unwrap_or_default() {
        match find(nodes, index, &reference) {
            Some(other) if order.add(index, other) => found.push(other),
            Some(_) => {
                let error = Error::input(format!("dependsOn names {reference}, which closes a circle"));
                nodes[index].application.content = Err(error.hint("remove one of the dependencies").into());
            }
            None if is_whole && are_all_declarations_known(nodes, index) => {
                let error = Error::input(format!("dependsOn names {reference}, which does not exist"));
                nodes[index].application.content = Err(error.hint("correct its name or its namespace").into());
            }
            None => {
                let setting = format!("dependsOn names {reference}, which is not in the manifests that were read");
                nodes[index].application.unknowns.push(Unknown::without_objects(setting));
            }
        }
    }
    found
}

/// Finds the application that `reference` names, in the same cluster as the node at `index`.
fn find(nodes: &[Node], index: usize, reference: &Reference) -> Option<usize> {
    let home = |index: usize| &nodes[nodes[index].parent.unwrap_or(index)].place;
    let is_referenced = |at: &usize| {
        nodes[*at].application.declaration.iter().any(|declaration| Reference::to(declaration) == *reference)
    };
    let named = (0..nodes.len()).filter(is_referenced).filter(|other| home(*other).may_supply(home(index)));
    named.min_by_key(|other| home(*other) != home(index))
}

/// Whether Gauntlet has read, in full, every application that could declare further applications for this node's
/// cluster. If not, a dependency that seems to be missing may be declared in an unread application.
fn are_all_declarations_known(nodes: &[Node], index: usize) -> bool {
    let place = &nodes[index].place;
    let is_known = |application: &Application| {
        application.content.is_ok() && !application.unknowns.iter().any(Unknown::affects_all)
    };
    let mut same_cluster =
        nodes.iter().filter(|node| node.place.may_supply(place) && node.application.tool != Tool::HelmRelease);
    place.role == Role::Deployed && same_cluster.all(|node| is_known(&node.application))
}

fn is_in_earlier_wave(other: &Node, current: &Node) -> bool {
    let wave = |node: &Node| node.application.declaration.as_ref().map(declaration::wave);
    other.parent == current.parent && other.place == current.place && wave(other) < wave(current)
}
