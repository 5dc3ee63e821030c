//! Collects the source files of a deployment, so that reports can point to the line that caused a failure. No verdict
//! depends on these files, so an unreadable one is skipped.

use super::kustomization::Kustomization;
use super::manifests::{files_in, relative};
use gauntlet_manifests::Manifest;
use gauntlet_manifests::lines::Source;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// Returns the source files of these kustomizations, charts, directories and files. A patch comes before the file that
/// it patches. `known` are rendered manifests, from which each source learns the objects that it defines. Their file
/// names must be relative to the working directory.
pub fn from_inputs(inputs: &[PathBuf], known: &[Manifest]) -> Vec<Source> {
    let Ok(here) = std::env::current_dir() else { return vec![] };
    let mut files = Vec::new();
    let mut seen = BTreeSet::new();
    inputs.iter().for_each(|input| collect(input, &mut files, &mut seen));
    let source = |SourceFile { path, has_patches }: SourceFile| {
        let file = relative(&path, &here);
        let objects = known
            .iter()
            .filter(|manifest| manifest.file == file)
            .map(|manifest| [manifest.kind(), manifest.name()].map(str::to_owned))
            .collect();
        // Use the absolute path if the relative one is longer, as it is with many `..`.
        let file = if file.len() <= path.as_os_str().len() { file } else { path.display().to_string() };
        Some(Source { file, text: gauntlet_machine::confinement::text_of(&path).ok()?, objects, has_patches })
    };
    files.into_iter().filter_map(source).collect()
}

/// A file that manifests are rendered from.
struct SourceFile {
    path: PathBuf,
    has_patches: bool,
}

/// Adds the files of one input.
fn collect(input: &Path, files: &mut Vec<SourceFile>, seen: &mut BTreeSet<PathBuf>) {
    let Some(path) = input.canonicalize().ok().filter(|path| seen.insert(path.clone())) else { return };
    if path.is_file() {
        files.push(SourceFile { path, has_patches: false });
    } else if let Some(kustomization) = Kustomization::read(&path) {
        files.extend(
            kustomization
                .patches
                .into_iter()
                .rev()
                .chain([kustomization.file])
                .filter_map(|file| Some(SourceFile { path: file.canonicalize().ok()?, has_patches: true })),
        );
        kustomization
            .components
            .iter()
            .rev()
            .chain(&kustomization.resources)
            .for_each(|part| collect(part, files, seen));
    } else {
        let is_manifest = |file: &PathBuf| {
            file.extension()
                .is_some_and(|extension| ["yaml", "yml", "json", "tpl"].iter().any(|known| extension == *known))
        };
        files.extend(
            files_in(&path)
                .into_iter()
                .flatten()
                .filter(is_manifest)
                .map(|path| SourceFile { path, has_patches: false }),
        );
    }
}
