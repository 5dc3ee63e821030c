//! Groups applications by the cluster to which they are deployed. A repository declares this grouping itself. Paths on
//! the command line are assumed to be deployed together, as *siblings*. But paths that share a file or an object, like
//! a base and its overlay, are *alternatives*, and are checked separately.

use super::inputs::Entry;
use gauntlet_manifests::Manifest;
use gauntlet_model::lint::twins;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// The applications that are deployed together, and their objects.
pub struct Cluster<'a> {
    pub members: Vec<&'a Entry>,
    /// Applications of other clusters that may also be deployed to this one, such as shared infrastructure.
    pub suppliers: Vec<&'a Entry>,
    /// The members whose findings are reported from this cluster. Each application is checked in only one cluster.
    pub judged: Vec<&'a Entry>,
    /// The last definition of each object.
    pub manifests: Vec<Manifest>,
    /// The objects that an API server refused: the index in `manifests`, and the server's message.
    pub refused: Vec<(usize, String)>,
}

/// The applications that come from one command-line path and go to one cluster.
struct Part<'a> {
    input: &'a Path,
    entries: Vec<&'a Entry>,
    /// The kinds, names and files of the part's objects. Two parts that share any of these are alternatives.
    identifiers: BTreeSet<[&'a str; 2]>,
}

/// The clusters that have a selected application.
pub fn all(entries: &[Entry]) -> Vec<Cluster<'_>> {
    let parts = parts(entries);
    let mut judged: BTreeMap<BTreeSet<usize>, Vec<&Entry>> = BTreeMap::new();
    for (at, part) in parts.iter().enumerate() {
        let selected =
            part.entries.iter().filter(|entry| entry.is_selected && !entry.application.manifests().is_empty());
        judged.entry(siblings(&parts, at)).or_default().extend(selected);
    }
    judged.retain(|_, judged| !judged.is_empty());
    let mut clusters = Vec::new();
    for (together, judged) in judged {
        let members: Vec<&Entry> = together.into_iter().flat_map(|at| parts[at].entries.clone()).collect();
        let names: BTreeSet<&String> = members.iter().flat_map(|entry| &entry.application.suppliers).collect();
        let suppliers: Vec<&Entry> = entries.iter().filter(|entry| names.contains(&entry.application.name)).collect();
        let (manifests, _) = twins::split(
            suppliers.iter().chain(&members).flat_map(|entry| entry.application.manifests()).cloned().collect(),
        );
        clusters.push(Cluster { members, suppliers, judged, manifests, refused: vec![] });
    }
    clusters
}

/// A note for the user if two files were checked as alternatives because they define an object differently. The user
/// may have meant to apply both, as with `gauntlet lint dir/*.yaml`.
pub fn note_on_files(entries: &[Entry]) -> Option<String> {
    let files = entries.iter().filter(|entry| entry.input.path.is_file() && entry.application.declaration.is_none());
    let manifests_by_file = files.map(|entry| entry.application.manifests().to_vec());
    let definitions: Vec<Manifest> = manifests_by_file.flat_map(|manifests| twins::split(manifests).0).collect();
    let object = twins::findings(&definitions).first()?.manifest.origin();
    Some(format!(
        "note: {object} differs from that of an earlier file, so they were checked as alternatives; \
         if both are applied, it is defined twice: name their directory"
    ))
}

fn parts(entries: &[Entry]) -> Vec<Part<'_>> {
    let mut parts = Vec::new();
    let mut part_indexes = BTreeMap::new();
    for entry in entries {
        let input = entry.input.path.as_path();
        let at = *part_indexes.entry((input, &entry.application.cluster)).or_insert_with(|| {
            parts.push(Part { input, entries: vec![], identifiers: BTreeSet::new() });
            parts.len() - 1
        });
        let manifests = entry.application.manifests().iter().filter(|manifest| manifest.kind() != "Namespace");
        parts[at]
            .identifiers
            .extend(manifests.flat_map(|manifest| [[manifest.kind(), manifest.name()], ["", manifest.file.as_str()]]));
        parts[at].entries.push(entry);
    }
    parts
}

/// The indices of the parts that are deployed together with the part at `part_index`, including that part. Each comes
/// from a different path. If several parts are alternatives of each other, the first one is chosen.
fn siblings(parts: &[Part<'_>], part_index: usize) -> BTreeSet<usize> {
    let mut together = BTreeSet::from([part_index]);
    for (at, part) in parts.iter().enumerate() {
        // Leave out an overlay that could not be read, since it might be an alternative.
        let is_known = !part.identifiers.is_empty() || !part.input.exists();
        if is_known
            && together.iter().all(|other| {
                parts[*other].input != part.input && parts[*other].identifiers.is_disjoint(&part.identifiers)
            })
        {
            together.insert(at);
        }
    }
    together
}
