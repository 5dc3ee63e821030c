//! Relates the applications of a repository to each other: parents, bases, suppliers, dependencies and order. Pure.

use super::following::is_repeated;
use super::{Application, Node, Repository, Role, Tool, Unknown, lineage, names};
use gauntlet_core::Error;
use gauntlet_core::manifests::Manifest;
use gauntlet_gitops::order::Order;
use gauntlet_gitops::{Reference, declaration};

/// `is_whole` is whether the nodes are from the top of the repository.
pub fn repository(mut nodes: Vec<Node>, is_whole: bool) -> Repository {
    names::assign(&mut nodes);
    let kept: Vec<usize> = (0..nodes.len()).filter(|index| keep_own_objects(&mut nodes, *index)).collect();
    let order = add_dependencies(&mut nodes, is_whole);
    let mut sorted = kept.clone();
    sorted.sort_by_key(|index| order.rank(*index));
    sorted.iter().for_each(|index| add_namespace(&mut nodes, *index));
    let names = |is_wanted: &dyn Fn(&Node) -> bool| -> Vec<String> {
        kept.iter().map(|it| &nodes[*it]).filter(|it| is_wanted(it)).map(|it| it.application.name.clone()).collect()
    };
    let application = |index: usize| {
        let Node { application: own, parent, place, .. } = &nodes[index];
        let base = own.path.as_ref().filter(|_| place.role == Role::Base);
        Application {
            parent: parent.filter(|it| kept.contains(it)).map(|it| nodes[it].application.name.clone()),
            suppliers: names(&|it| it.application.cluster != own.cluster && it.place.may_supply(place)),
            overlays: names(&|it| it.place.role != Role::Base && base.is_some_and(|base| it.reads.contains(base))),
            ..own.clone()
        }
    };
    Repository { applications: sorted.into_iter().map(application).collect() }
}

/// Takes from a root the objects that an application of its cluster deploys too. Returns false if none is left.
fn keep_own_objects(nodes: &mut [Node], index: usize) -> bool {
    let root = &nodes[index];
    if root.parent.is_some() {
        return true;
    }
    let declared = || nodes.iter().filter(|it| it.parent.is_some() && it.place == root.place).flat_map(Node::manifests);
    let own = root.manifests().iter().filter(|own| !declared().any(|it| it.file == own.file && is_repeated(own, it)));
    let own: Vec<Manifest> = own.cloned().collect();
    let Ok(content) = &mut nodes[index].application.content else { return true };
    content.manifests = own;
    !content.manifests.is_empty()
}

/// Adds the Namespace that a controller creates, unless a manifest of the cluster has it.
fn add_namespace(nodes: &mut [Node], index: usize) {
    let Some(created) = nodes[index].created.take() else { return };
    let mut all = nodes.iter().filter(|it| it.place == nodes[index].place).flat_map(Node::manifests);
    if !all.any(|it| it.kind() == "Namespace" && it.name() == created.name() && it.object != created.object)
        && let Ok(content) = &mut nodes[index].application.content
    {
        content.manifests.retain(|it| it.object != created.object);
        content.manifests.insert(0, created);
    }
}

fn add_dependencies(nodes: &mut [Node], is_whole: bool) -> Order {
    let mut order = Order::new(nodes.len());
    for (index, parent) in nodes.iter().enumerate().filter_map(|(index, it)| Some((index, it.parent?))) {
        order.add(index, parent);
    }
    let stated: Vec<_> = (0..nodes.len()).map(|index| awaited(nodes, index, &mut order, is_whole)).collect();
    for (index, mut needed) in stated.into_iter().enumerate() {
        needed.extend((0..nodes.len()).filter(|other| is_in_earlier_wave(&nodes[*other], &nodes[index])));
        // Waiting for its own parent does not make it wait for all siblings.
        let with_parts: Vec<usize> =
            needed.iter().copied().filter(|it| lineage(nodes, index).all(|own| own != *it)).collect();
        let is_needed = |it: &usize| needed.contains(it) || lineage(nodes, *it).any(|it| with_parts.contains(&it));
        let all = (0..nodes.len()).filter(is_needed).filter(|other| order.add(index, *other));
        nodes[index].application.depends_on = all.map(|other| nodes[other].application.name.clone()).collect();
    }
    order
}

/// The applications in `dependsOn`. Flux waits for ever for one that does not exist, or that waits for this one.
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

/// The application of a declaration that is in the same cluster as that of `index`.
fn find(nodes: &[Node], index: usize, reference: &Reference) -> Option<usize> {
    let home = |index: usize| &nodes[nodes[index].parent.unwrap_or(index)].place;
    let is_it = |it: &usize| nodes[*it].application.declaration.iter().any(|it| Reference::to(it) == *reference);
    let named = (0..nodes.len()).filter(is_it).filter(|other| home(*other).may_supply(home(index)));
    named.min_by_key(|other| home(*other) != home(index))
}

fn are_all_declarations_known(nodes: &[Node], index: usize) -> bool {
    let place = &nodes[index].place;
    let is_known = |it: &Application| it.content.is_ok() && !it.unknowns.iter().any(Unknown::affects_all);
    let mut beside = nodes.iter().filter(|it| it.place.may_supply(place) && it.application.tool != Tool::HelmRelease);
    place.role == Role::Deployed && beside.all(|it| is_known(&it.application))
}

fn is_in_earlier_wave(other: &Node, own: &Node) -> bool {
    let wave = |it: &Node| it.application.declaration.as_ref().map(declaration::wave);
    other.parent == own.parent && other.place == own.place && wave(other) < wave(own)
}
