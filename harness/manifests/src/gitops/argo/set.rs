//! The Applications of an `ApplicationSet`, for the generators that need only the checkout: list, git and matrix.
//!
//! Source: <https://argo-cd.readthedocs.io/en/stable/operator-manual/applicationset/Generators/>

use super::WAVE;
use super::template::{Parameters, filled, parameters};
use crate::gitops::checkout::inside;
use crate::gitops::ignore::BY_SEGMENT;
use crate::gitops::resolution::{Context, NotRead};
use crate::gitops::shape::Shape::{self, Any, Keys, List, Map, Text};
use crate::gitops::shape::{merge, stated, text};
use crate::{Manifest, list, yaml};
use gauntlet_findings::Error;
use glob::{MatchOptions, Pattern};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

const SPEC: Shape = Keys(&[
    ("generators", List(&Map)),
    ("template", Map),
    ("goTemplate goTemplateOptions syncPolicy strategy preservedFields ignoreApplicationDifferences", Any),
    ("applyNestedSelectors", Any),
]);

const GIT: Shape = Keys(&[
    ("repoURL revision pathParamPrefix", Text),
    ("directories files", List(&Keys(&[("path", Text), ("exclude", Shape::Flag)]))),
    ("values", Map),
    ("requeueAfterSeconds", Any),
]);

const GENERATOR: Shape =
    Keys(&[("list", Keys(&[("elements", List(&Map))])), ("git", GIT), ("matrix", Keys(&[("generators", List(&Map))]))]);

/// How many combinations a matrix may have.
const MAX_COMBINATIONS: usize = 1000;

pub fn applications(set: &Manifest, context: &Context<'_>) -> Vec<Result<Manifest, NotRead>> {
    let spec = &set.object["spec"];
    let applications_of = |generator: &Value| -> Result<Vec<Manifest>, NotRead> {
        check_keys(&SPEC, "spec", spec)?;
        generated(generator, &Parameters::new(), context)?
            .iter()
            .map(|parameters| application(set, parameters))
            .collect()
    };
    let mut all = Vec::new();
    for generator in list(spec, "generators") {
        match applications_of(generator) {
            Ok(applications) => all.extend(applications.into_iter().map(Ok)),
            Err(why) => all.push(Err(why)),
        }
    }
    let mut names = BTreeSet::new();
    let duplicate_name = all.iter().flatten().map(Manifest::name).find(|name| !names.insert(*name)).map(str::to_owned);
    if let Some(name) = duplicate_name {
        let error =
            Error::input(format!("it generates several Applications with the name {name}, which Argo CD refuses"));
        all.push(Err(error.hint("add a parameter that tells them apart to the template's name").into()));
    }
    if all.is_empty() {
        let error = Error::harness("its generators yield no application").hint("check their paths and elements");
        all.push(Err(NotRead::Unavailable(error)));
    }
    all
}

fn check_keys(shape: &Shape, path: &str, value: &Value) -> Result<(), NotRead> {
    let Some(key) = shape.misfits(path, value).into_iter().next() else { return Ok(()) };
    let error = Error::harness(format!("{key} of the ApplicationSet is not understood"));
    Err(NotRead::Unavailable(error.hint("argocd appset generate FILE -o yaml | gauntlet lint -")))
}

/// Fills in the set's template with one set of parameters. The Application gets the namespace and the sync wave of its
/// set.
fn application(set: &Manifest, parameters: &Parameters) -> Result<Manifest, NotRead> {
    let mut object = filled(&set.object["spec"]["template"], parameters)?;
    let annotations = json!({WAVE: set.object["metadata"]["annotations"][WAVE]});
    let metadata = json!({"namespace": set.namespace(), "annotations": annotations});
    merge(&mut object, &json!({"apiVersion": set.object["apiVersion"], "kind": "Application", "metadata": metadata}));
    Ok(Manifest { object, file: set.file.clone() })
}

/// The parameter sets that a generator yields. `outer` has the parameters from the earlier generators of a matrix.
fn generated(generator: &Value, outer: &Parameters, context: &Context<'_>) -> Result<Vec<Parameters>, NotRead> {
    check_keys(&GENERATOR, "spec.generators[]", generator)?;
    if generator["git"].is_object() {
        return from_git(&generator["git"], outer, context);
    }
    if generator["matrix"].is_null() {
        let element = |element| Ok(parameters("", &filled(element, outer)?).into_iter().chain(outer.clone()).collect());
        return list(&generator["list"], "elements").map(element).collect();
    }
    let mut rows = vec![outer.clone()];
    for factor in list(&generator["matrix"], "generators") {
        for row in std::mem::take(&mut rows) {
            rows.extend(generated(factor, &row, context)?);
            if rows.len() > MAX_COMBINATIONS {
                return Err(NotRead::unavailable(format!("its matrix has more than {MAX_COMBINATIONS} combinations")));
            }
        }
    }
    Ok(rows)
}

fn from_git(git: &Value, outer: &Parameters, context: &Context<'_>) -> Result<Vec<Parameters>, NotRead> {
    context.check_own(&text(&filled(&git["repoURL"], outer)?))?;
    let prefix = stated(&git["pathParamPrefix"]).map_or_else(|| "path".to_owned(), |prefix| format!("{prefix}.path"));
    let files = context.checkout.files(Path::new(""))?;
    let is_visible = |directory: &&Path| !directory.iter().any(|name| name.to_string_lossy().starts_with('.'));
    let directories: BTreeSet<&Path> = files.iter().flat_map(|file| file.ancestors().skip(1)).collect();
    let directories =
        directories.into_iter().filter(|directory| directory.file_name().is_some()).filter(is_visible).collect();
    let directories = matching(directories, &filled(&git["directories"], outer)?, BY_SEGMENT)?;
    let mut rows: Vec<Parameters> =
        directories.into_iter().map(|directory| directory_parameters(&prefix, directory)).collect();
    let files = files.iter().map(PathBuf::as_path).collect();
    for file in matching(files, &filled(&git["files"], outer)?, MatchOptions::new())? {
        rows.extend(file_parameters(&prefix, file, &context.checkout.text(file)?)?);
    }
    for row in &mut rows {
        row.extend(outer.clone());
        row.extend(parameters("values", &filled(&git["values"], row)?));
    }
    Ok(rows)
}

/// The paths that match at least one including entry, and no entry with `exclude: true`.
fn matching<'a>(mut paths: Vec<&'a Path>, entries: &Value, options: MatchOptions) -> Result<Vec<&'a Path>, NotRead> {
    let mut patterns = Vec::new();
    for entry in entries.as_array().into_iter().flatten() {
        let path = inside(Path::new(""), &text(&entry["path"]))?.to_string_lossy().replace("**", "*");
        let invalid = |_| NotRead::unavailable(format!("the pattern {path} is not understood"));
        patterns.push((Pattern::new(&path).map_err(invalid)?, entry["exclude"] == true));
    }
    paths.retain(|path| {
        let matching = patterns.iter().filter(|(pattern, _)| pattern.matches_path_with(path, options));
        // Since `false < true`, the maximum is `Some(false)` only if some pattern matches and no matching pattern
        // excludes.
        matching.map(|(_, excludes)| *excludes).max() == Some(false)
    });
    Ok(paths)
}

/// The parameters of a directory. Each is set under its name in Go templates, such as `path.path`, and under its name
/// in plain templates, such as `path`.
fn directory_parameters(prefix: &str, directory: &Path) -> Parameters {
    let path = directory.to_string_lossy();
    let segments: Vec<&str> = path.split('/').collect();
    let name = segments.last().copied().unwrap_or_default();
    let path_values =
        json!({"path": path, "basename": name, "basenameNormalized": normalized(name), "segments": segments});
    let mut all = parameters(prefix, &path_values);
    all.extend(segments.iter().enumerate().map(|(n, segment)| (format!("{prefix}[{n}]"), (*segment).to_owned())));
    all.insert(prefix.to_owned(), path.to_string());
    all
}

/// The parameter sets of a file, which contains one mapping or a list of mappings. Each also gets the file's path
/// parameters.
fn file_parameters(prefix: &str, file: &Path, text: &str) -> Result<Vec<Parameters>, Error> {
    let name = file.file_name().unwrap_or_default().to_string_lossy();
    let mut path_parameters = directory_parameters(prefix, file.parent().unwrap_or(file));
    path_parameters.extend(parameters(prefix, &json!({"filename": name, "filenameNormalized": normalized(&name)})));
    let documents = yaml::parse_all(&file.to_string_lossy(), text).map_err(|error| Error::input(error.to_string()))?;
    let rows = match documents.into_iter().next().unwrap_or_default() {
        Value::Array(rows) => rows,
        row => vec![row],
    };
    Ok(rows.iter().map(|row| parameters("", row).into_iter().chain(path_parameters.clone()).collect()).collect())
}

fn normalized(name: &str) -> String {
    let name = name.to_lowercase().replace(|letter: char| !letter.is_ascii_alphanumeric() && letter != '.', "-");
    name.trim_matches(['-', '.']).to_owned()
}
