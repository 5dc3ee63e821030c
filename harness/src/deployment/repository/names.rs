//! Gives each application the shortest name that no other one has.

use super::{Node, Place, Role, Tool};
use std::collections::{BTreeMap, BTreeSet};

/// Returns the prefix and the suffix to add to a node's name.
type Affixes = fn(&Node) -> [String; 2];

/// Assigns unique names. An overlay is named by its path. Other applications with equal names get whatever
/// distinguishes them: the cluster, the kind, the namespace or a number.
pub fn assign(nodes: &mut [Node]) {
    let by_cluster: Affixes = |node| [cluster(&node.place), String::new()];
    let by_kind: Affixes =
        |node| ["", if node.application.tool == Tool::HelmRelease { "release" } else { "" }].map(str::to_owned);
    let by_namespace: Affixes = |node| {
        [node.application.declaration.as_ref().map_or("", |declaration| declaration.namespace()), ""].map(str::to_owned)
    };
    let (mut declared, overlays): (Vec<&mut Node>, Vec<&mut Node>) =
        nodes.iter_mut().partition(|node| node.parent.is_some());
    [by_cluster, by_kind, by_namespace].into_iter().for_each(|affixes| qualify(&mut declared, affixes));
    let mut taken = BTreeSet::new();
    for node in declared.into_iter().chain(overlays) {
        let name = node.application.name.clone();
        let as_path = node.parent.is_none().then(|| format!("./{name}"));
        let mut names = [name.clone()].into_iter().chain(as_path).chain((2..).map(|number| format!("{name}-{number}")));
        node.application.name = names.find(|name| taken.insert(name.clone())).unwrap_or_default();
        node.application.cluster = cluster(&node.place);
    }
}

fn qualify(nodes: &mut [&mut Node], affixes: Affixes) {
    let mut by_name: BTreeMap<String, BTreeSet<[String; 2]>> = BTreeMap::new();
    for node in nodes.iter() {
        by_name.entry(node.application.name.clone()).or_default().insert(affixes(node));
    }
    for node in nodes.iter_mut().filter(|node| by_name[&node.application.name].len() > 1) {
        let [before, after] = affixes(node);
        node.application.name = joined([&before, &node.application.name, &after]);
    }
}

fn cluster(place: &Place) -> String {
    let role = match place.role {
        Role::Deployed => "",
        Role::Undeclared => "undeclared",
        Role::Base => "base",
    };
    let destination = place.destination.as_deref().filter(|destination| *destination != place.environment);
    joined([role, &place.environment, destination.unwrap_or_default()])
}

fn joined(parts: [&str; 3]) -> String {
    parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<&str>>().join("/")
}
