//! Which applications are deployed together. A repository says so itself. Paths of the command line are siblings unless
//! they have a file or an object in common: then they are alternatives, as a base and its overlay are.

use super::inputs::Entry;
use gauntlet_core::manifests::Manifest;
use gauntlet_lint::twins;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

pub struct Cluster<'a> {
    pub members: Vec<&'a Entry>,
    /// Applications of other clusters that may be deployed beside them, such as shared infrastructure.
    pub suppliers: Vec<&'a Entry>,
    /// The members whose findings are taken from this cluster. An application is judged in only one.
    pub judged: Vec<&'a Entry>,
    /// The last definition of each object.
    pub manifests: Vec<Manifest>,
    /// The index and the message of each that an API server has refused.
    pub refused: Vec<(usize, String)>,
}

/// The applications of one path in one cluster.
struct Part<'a> {
    input: &'a Path,
    entries: Vec<&'a Entry>,
    /// The kinds and names of its objects, and their files.
    marks: BTreeSet<[&'a str; 2]>,
}

/// The clusters that have a selected application.
pub fn all(entries: &[Entry]) -> Vec<Cluster<'_>> {
    let parts = parts(entries);
    let mut judged: BTreeMap<BTreeSet<usize>, Vec<&Entry>> = BTreeMap::new();
    for (at, part) in parts.iter().enumerate() {
        let selected = part.entries.iter().filter(|entry| entry.is_selected && !entry.manifests().is_empty());
        judged.entry(siblings(&parts, at)).or_default().extend(selected);
    }
    judged.retain(|_, judged| !judged.is_empty());
    let mut clusters = Vec::new();
    for (together, judged) in judged {
        let members: Vec<&Entry> = together.into_iter().flat_map(|at| parts[at].entries.clone()).collect();
        let names: BTreeSet<&String> = members.iter().flat_map(|entry| &entry.application.suppliers).collect();
        let suppliers: Vec<&Entry> = entries.iter().filter(|entry| names.contains(&entry.application.name)).collect();
        let (manifests, _) =
            twins::split(suppliers.iter().chain(&members).flat_map(|entry| entry.manifests()).cloned().collect());
        clusters.push(Cluster { members, suppliers, judged, manifests, refused: vec![] });
    }
    clusters
}

/// A note if files are alternatives because they differ in an object: they may be all the files of one directory.
pub fn note_on_files(entries: &[Entry]) -> Option<String> {
    let files = entries.iter().filter(|entry| entry.input.path.is_file() && entry.application.declaration.is_none());
    let of_files = files.map(|entry| entry.manifests().to_vec());
    let definitions: Vec<Manifest> = of_files.flat_map(|manifests| twins::split(manifests).0).collect();
    let object = twins::findings(&definitions).first()?.manifest.origin();
    Some(format!(
        "note: {object} differs from that of an earlier file, so they were checked as alternatives; \
         if both are applied, it is defined twice: name their directory"
    ))
}

fn parts(entries: &[Entry]) -> Vec<Part<'_>> {
    let mut parts = Vec::new();
    let mut places = BTreeMap::new();
    for entry in entries {
        let input = entry.input.path.as_path();
        let at = *places.entry((input, &entry.application.cluster)).or_insert_with(|| {
            parts.push(Part { input, entries: vec![], marks: BTreeSet::new() });
            parts.len() - 1
        });
        let own = entry.manifests().iter().filter(|manifest| manifest.kind() != "Namespace");
        parts[at]
            .marks
            .extend(own.flat_map(|manifest| [[manifest.kind(), manifest.name()], ["", manifest.file.as_str()]]));
        parts[at].entries.push(entry);
    }
    parts
}

/// The part `own`, and those of other paths that fit beside it. Of alternatives the first is taken.
fn siblings(parts: &[Part<'_>], own: usize) -> BTreeSet<usize> {
    let mut together = BTreeSet::from([own]);
    for (at, part) in parts.iter().enumerate() {
        // Nothing shows whether an overlay that was not read is an alternative.
        let is_known = !part.marks.is_empty() || !part.input.exists();
        if is_known
            && together
                .iter()
                .all(|other| parts[*other].input != part.input && parts[*other].marks.is_disjoint(&part.marks))
        {
            together.insert(at);
        }
    }
    together
}
