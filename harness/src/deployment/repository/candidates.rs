//! Finds the *candidates* below a directory: the kustomizations, charts and directories of manifests that look
//! deployable. Nothing is rendered here.

use super::checkout::files_below;
use crate::deployment::manifest_files::{
    documents_of, has_key_with_prefix, has_manifest_extension, is_hidden, is_hidden_setting, is_object,
    looks_like_manifests,
};
use gauntlet_cluster::chart::CHART;
use gauntlet_cluster::render::references::local_paths;
use gauntlet_cluster::render::{self, tools};
use gauntlet_findings::Error;
use gauntlet_manifests::gitops::checkout::has_extension;
use gauntlet_manifests::gitops::environments::USUAL_NAMES;
use gauntlet_manifests::gitops::is_of_controller;
use gauntlet_manifests::{Manifest, list, yaml};
use gauntlet_systems::{contracts_in, is_contract};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// Directories with the files of other projects, or with the inputs of tests.
const SKIPPED: [&str; 3] = ["node_modules", "vendor", "testdata"];

/// The hidden directories that are searched.
const HIDDEN: [&str; 6] = [".argocd", ".deploy", ".flux", ".helm", ".k8s", ".kubernetes"];

#[derive(Clone, PartialEq)]
pub enum Form {
    Kustomization,
    Chart,
    /// The manifests that are directly in the directory.
    Files,
    /// A manifest with placeholders, which a script fills in.
    Template,
    Other(tools::Tool),
}

/// A directory or file that looks deployable.
#[derive(Clone)]
pub struct Candidate {
    pub path: PathBuf,
    pub form: Form,
    /// The files and directories that the candidate is rendered from.
    pub reads: BTreeSet<PathBuf>,
}

impl Candidate {
    /// Whether the candidate seems to contain Flux or Argo CD objects that deploy other directories.
    pub fn declares(&self) -> bool {
        let has_declaration = |text: String| {
            has_key_with_prefix(&text, "apiVersion", "kustomize.toolkit.fluxcd.io/") || has_argo_application(&text)
        };
        self.reads
            .iter()
            .filter(|file| has_manifest_extension(file))
            .any(|file| gauntlet_machine::confinement::text_of(file).is_ok_and(has_declaration))
    }
}

pub struct Candidates {
    pub all: Vec<Candidate>,
    /// Whether some YAML or JSON file belongs to no candidate.
    has_other_files: bool,
}

impl Candidates {
    pub fn from_directory(top: &Path) -> Result<Self, Error> {
        let files = files_below(top, is_searched)?;
        let directories: BTreeSet<&Path> = files.iter().filter_map(|file| file.parent()).collect();
        let mut all: Vec<Candidate> = Vec::new();
        for directory in directories {
            let is_in_chart =
                all.iter().any(|candidate| candidate.form == Form::Chart && directory.starts_with(&candidate.path));
            all.extend(rendered(directory, &files).filter(|_| !is_in_chart));
        }
        let mut loose: BTreeMap<&Path, BTreeSet<PathBuf>> = BTreeMap::new();
        let mut has_other_files = false;
        for file in
            files.iter().filter(|file| has_manifest_extension(file) && !is_hidden_setting(file) && !is_contract(file))
        {
            match form_of_file(file, top, &all) {
                Some(Form::Files) => drop(loose.entry(deployed_path(file, &files)).or_default().insert(file.clone())),
                Some(form) => all.push(Candidate { path: file.clone(), form, reads: [file.clone()].into() }),
                None => has_other_files = true,
            }
        }
        all.retain(|candidate| !is_component_or_library(candidate));
        all.extend(loose.into_iter().map(|(path, reads)| Candidate { path: path.into(), form: Form::Files, reads }));
        all.sort_by(|a, b| a.path.cmp(&b.path));
        Ok(Self { all, has_other_files })
    }

    /// Whether `top` is a repository with separate applications. False if `top` should be read as one input, such as a
    /// Helmfile project or a directory meant for `kubectl apply -f`. With `is_exhaustive`, a directory that has
    /// manifests of its own also counts as a repository if there are readable candidates below it.
    pub fn are_repository(&self, top: &Path, is_exhaustive: bool) -> bool {
        let declares = self.all.iter().any(Candidate::declares);
        let has_git = top.join(".git").exists();
        let (at_top, below): (Vec<&Candidate>, Vec<&Candidate>) =
            self.all.iter().partition(|candidate| candidate.path == top);
        let is_readable = |candidate: &&Candidate| !matches!(candidate.form, Form::Template | Form::Other(_));
        match (at_top.first().map(|candidate| &candidate.form), &below[..]) {
            (Some(Form::Other(tools::Tool::Jsonnet)), _) => {
                // Plain manifests below a Jsonnet project are probably its output, so they do not count.
                declares || below.iter().any(|candidate| matches!(candidate.form, Form::Kustomization | Form::Chart))
            }
            (Some(Form::Other(_)), _) => declares,
            (Some(Form::Kustomization), _) => {
                let reads = &at_top[0].reads;
                reads.iter().all(|path| path.starts_with(top))
                    && below.iter().any(|candidate| !reads.contains(&candidate.path))
            }
            (Some(_), _) if render::is_kustomization(top) => true,
            (Some(_), []) => self.has_other_files && (has_git || declares),
            (Some(_), _) => has_git || declares || (is_exhaustive && below.iter().any(is_readable)),
            (None, [only]) if only.form == Form::Files => self.has_other_files,
            (None, _) => below.iter().any(|candidate| candidate.form != Form::Template),
        }
    }
}

/// Paths below a directory that may be deployable but are not candidates: chart archives outside of any chart or
/// kustomization, and symlinks to directories elsewhere.
pub fn passed_over(top: &Path, candidates: &Candidates) -> Result<Vec<PathBuf>, Error> {
    let files = files_below(top, is_searched)?;
    let directories: BTreeSet<&Path> = files.iter().flat_map(|file| file.ancestors().skip(1)).collect();
    let directory_or_chart = directories.into_iter().filter(|directory| directory.starts_with(top));
    let entries =
        directory_or_chart.filter_map(|directory| gauntlet_machine::confinement::entries(directory).ok()).flatten();
    let leads_out = |path: &Path| path.is_dir() && path.canonicalize().is_ok_and(|target| !target.starts_with(top));
    let rendered =
        || candidates.all.iter().filter(|candidate| matches!(candidate.form, Form::Chart | Form::Kustomization));
    let is_archive = |path: &Path| {
        has_extension(path, &["tgz"])
            && !rendered().any(|directory_or_chart| path.starts_with(&directory_or_chart.path))
    };
    let found: BTreeSet<PathBuf> =
        entries.filter(|entry| is_archive(entry) || (is_searched(entry) && leads_out(entry))).collect();
    Ok(found.into_iter().collect())
}

/// Whether a directory has a kustomization for kustomize. A file of the same name may hold Flux's `Kustomization`
/// object instead.
pub fn is_for_kustomize(directory: &Path) -> bool {
    let has_flux_object = |file: &Path| Manifest::rendered(&documents_in(file)).iter().any(is_of_controller);
    render::kustomization_of(directory).is_some_and(|file| !has_flux_object(&file))
}

/// The path of the candidate to which a manifest file belongs. This is normally the file's directory. But if a
/// directory has several files that are named after environments, each of these files is a candidate of its own.
fn deployed_path<'a>(file: &'a Path, all: &[PathBuf]) -> &'a Path {
    let is_variant = |path: &Path| {
        has_manifest_extension(path) && USUAL_NAMES.iter().any(|name| path.file_stem() == Some(name.as_ref()))
    };
    let is_deployed_alone = is_variant(file)
        && all.iter().any(|other| other != file && other.parent() == file.parent() && is_variant(other));
    file.parent().filter(|_| !is_deployed_alone).unwrap_or(file)
}

/// Returns the Flux and Argo CD objects in the files below a directory, without rendering anything. An unreadable file
/// is skipped here. Its error is reported later, if an application uses the file.
pub fn of_controllers(top: &Path) -> Result<Vec<Manifest>, Error> {
    let is_relevant = |text: &String| {
        (text.contains(".fluxcd.io/") || has_argo_application(text))
            && !has_key_with_prefix(text, "kind", "CustomResourceDefinition")
    };
    let files =
        files_below(top, is_searched)?.into_iter().filter(|file| has_manifest_extension(file) && !file.is_symlink());
    let texts = files.filter_map(|file| gauntlet_machine::confinement::text_of(&file).ok()).filter(is_relevant);
    let objects: Vec<Value> = texts.flat_map(|text| yaml::parse_all("", &text).unwrap_or_default()).collect();
    Ok(Manifest::rendered(&objects).into_iter().filter(is_of_controller).collect())
}

/// The directories that a chart depends on by `file://`, at any depth and with links resolved.
pub fn local_subcharts(chart: &Path) -> BTreeSet<PathBuf> {
    let mut found = BTreeSet::new();
    let mut unvisited = vec![chart.to_owned()];
    while let Some(chart) = unvisited.pop() {
        let documents = [CHART, "requirements.yaml"].map(|name| documents_in(&chart.join(name))).concat();
        let dependencies = documents.iter().flat_map(|document| list(document, "dependencies"));
        let paths = dependencies.filter_map(|dependency| dependency["repository"].as_str()?.strip_prefix("file://"));
        unvisited.extend(
            paths
                .filter_map(|path| chart.join(path).canonicalize().ok())
                .filter(|directory| found.insert(directory.clone())),
        );
    }
    found
}

/// The documents in a file. Empty if the file cannot be read: the renderer reports that later.
fn documents_in(file: &Path) -> Vec<Value> {
    documents_of(file).unwrap_or_default()
}

/// The candidate for a directory that needs a program, such as kustomize or Helm, to render it.
fn rendered(directory: &Path, files: &[PathBuf]) -> Option<Candidate> {
    let (form, reads) = if directory.join(CHART).is_file() {
        (
            Form::Chart,
            files
                .iter()
                .filter(|file| file.starts_with(directory))
                .cloned()
                .chain(local_subcharts(directory))
                .collect(),
        )
    } else if is_for_kustomize(directory) {
        (Form::Kustomization, local_paths(directory))
    } else {
        (Form::Other(tools::Tool::of(directory)?), vec![])
    };
    Some(Candidate { path: directory.to_owned(), form, reads: reads.into_iter().collect() })
}

/// Classifies a single file as plain manifests or as a template. Returns `None` if the file has no manifests, or if one
/// of the `others` is rendered from it.
///
/// A file that is in a kustomization's directory, but that the kustomization does not list, also gives `None`. The
/// exception is a file with an Argo CD Application, which is often kept beside the kustomization that it deploys.
fn form_of_file(file: &Path, top: &Path, others: &[Candidate]) -> Option<Form> {
    if others.iter().any(|other| other.reads.contains(file)) {
        return None;
    }
    let is_in =
        |directory: &Path| if directory == top { file.parent() == Some(top) } else { file.starts_with(directory) };
    let is_omitted = others.iter().any(|candidate| candidate.form == Form::Kustomization && is_in(&candidate.path));
    // An unreadable YAML file stays a candidate, so that the reader reports the error.
    let Ok(text) = gauntlet_machine::confinement::text_of(file) else {
        return (!has_extension(file, &["json"])).then_some(Form::Files);
    };
    if !["metadata", "apiVersion"].iter().any(|key| has_key_with_prefix(&text, key, ""))
        || (is_omitted && !has_argo_application(&text))
    {
        return None;
    }
    match yaml::parse_all("", &text) {
        Ok(documents) => documents.iter().any(is_object).then_some(Form::Files),
        Err(_) if !looks_like_manifests(&text) => None,
        Err(_) if ["{{", "{%", "${"].iter().any(|mark| text.contains(mark)) => Some(Form::Template),
        Err(_) => Some(Form::Files),
    }
}

/// Whether the candidate is a kustomize component or a library chart, which cannot be deployed alone.
fn is_component_or_library(candidate: &Candidate) -> bool {
    let has = |file: &Path, key: &str, value: &str| documents_in(file).iter().any(|document| document[key] == value);
    has(&candidate.path.join(CHART), "type", "library")
        || render::kustomization_of(&candidate.path).is_some_and(|file| has(&file, "kind", "Component"))
}

fn has_argo_application(text: &str) -> bool {
    has_key_with_prefix(text, "apiVersion", "argoproj.io/") && has_key_with_prefix(text, "kind", "Application")
}

/// Whether the search for candidates enters a directory. It skips most hidden directories, vendored code, test data,
/// build output, and Gauntlet's own reports, mutants and proposed contracts.
fn is_searched(directory: &Path) -> bool {
    let is_among = |names: &[&str]| names.iter().any(|name| directory.ends_with(name));
    let has_mutants =
        directory.ends_with("mutants") && directory.parent().is_some_and(|system| !contracts_in(system).is_empty());
    let is_proposed = directory.ends_with("gauntlet") && !contracts_in(directory).is_empty();
    let is_generated = is_proposed || ["CACHEDIR.TAG", "events.jsonl"].iter().any(|mark| directory.join(mark).exists());
    is_among(&HIDDEN) || !(is_hidden(directory) || is_among(&SKIPPED) || has_mutants || is_generated)
}
