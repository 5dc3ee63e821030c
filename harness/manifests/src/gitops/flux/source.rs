//! Finds the files of a Flux source in the checkout.

use crate::gitops::checkout::inside;
use crate::gitops::identity::{Mention, address};
use crate::gitops::objects::{Objects, Reference};
use crate::gitops::resolution::{Context, NotRead, Resolution};
use crate::gitops::shape::Shape::{self, Any, Keys, Text};
use crate::gitops::shape::{stated, text};
use crate::{Manifest, list};
use gauntlet_findings::Error;
use serde_json::Value;
use std::path::{Path, PathBuf};

/// The name of the source that `flux bootstrap` creates.
pub const BOOTSTRAP: &str = "flux-system";

pub const REFERENCE: Shape = Keys(&[("apiVersion kind name namespace", Text)]);

const GIT: Shape = Keys(&[
    ("url ignore", Text),
    ("ref interval timeout suspend secretRef proxySecretRef serviceAccountName provider verify", Any),
    ("recurseSubmodules sparseCheckout gitImplementation accessFrom", Any),
]);

/// Finds the directory in the checkout that corresponds to the root of a Flux source. `path` is the path that the
/// caller wants to read in that source.
pub fn top(
    reference: &Reference,
    path: &Path,
    context: &Context<'_>,
    resolution: &mut Resolution,
) -> Result<PathBuf, NotRead> {
    let checkout_has_path = || path.file_name().is_some() && context.checkout.exists(path);
    match (reference.kind.as_str(), context.objects.source(reference)) {
        ("ExternalArtifact", Some(generator)) => {
            let layout = || NotRead::unavailable(format!("the layout of {reference} is not understood"));
            let (origin, directory) = artifact_origin(generator, &reference.name).ok_or_else(layout)?;
            top(&origin, &directory, context, resolution)?;
            return Ok(directory);
        }
        ("GitRepository", Some(source)) => {
            let spec = &source.object["spec"];
            let revision =
                ["commit", "name", "semver", "tag", "branch"].iter().find_map(|key| stated(&spec["ref"][key]));
            resolution.use_checkout(&text(&spec["url"]), revision.unwrap_or_default(), context)?;
            resolution.check_keys(source, &GIT);
        }
        (_, None) if is_in_wrong_namespace(reference, context.objects) => return Err(absent(reference)),
        ("GitRepository", None) if reference.name == BOOTSTRAP => {}
        (kind, _) if checkout_has_path() && (reference.name == BOOTSTRAP || is_only_source(kind, context.objects)) => {
            resolution.remark(format!("{reference} is taken for this repository, which has its path"));
        }
        (_, Some(source)) => {
            let url = stated(&source.object["spec"]["url"]).map(|url| format!(" at {}", address(url)));
            return Err(NotRead::unavailable(format!(
                "its source {reference}{} is not fetched",
                url.unwrap_or_default()
            )));
        }
        (_, None) => return Err(absent(reference)),
    }
    Ok(PathBuf::new())
}

/// Whether a source that was not found exists in `flux-system` instead, which means that the reference has the wrong
/// namespace. References to `default` are exempt: the object may just have no namespace in its manifest, and get the
/// right one when it is applied.
fn is_in_wrong_namespace(reference: &Reference, objects: &Objects) -> bool {
    reference.namespace != "default" && objects.has(&Reference { namespace: BOOTSTRAP.to_owned(), ..reference.clone() })
}

/// Whether a missing source of this kind would be the only Git source, and so probably means this repository.
fn is_only_source(kind: &str, objects: &Objects) -> bool {
    kind == "GitRepository" && !objects.has_git_source()
}

pub fn absent(reference: &Reference) -> NotRead {
    if reference.name.is_empty() {
        return Error::input("it names no source").hint("add a sourceRef").into();
    }
    let error = Error::harness(format!("its source {reference} is not in the manifests"));
    NotRead::Unavailable(error.hint("correct its name or its namespace, or name a directory that has the source too"))
}

/// The Git source and directory of a generated artifact, if the artifact only copies parts of that one directory and
/// keeps their relative paths.
fn artifact_origin(generator: &Manifest, name: &str) -> Option<(Reference, PathBuf)> {
    let spec = &generator.object["spec"];
    let origin = |copy: &Value| {
        let (alias, from) = copy["from"].as_str()?.strip_prefix('@')?.strip_suffix("**")?.split_once('/')?;
        let directory = from.strip_suffix(copy["to"].as_str()?.strip_prefix("@artifact/")?)?;
        let source =
            list(spec, "sources").find(|source| source["alias"] == alias && source["kind"] == "GitRepository")?;
        let is_plain = copy.as_object()?.len() == 2 && !directory.contains('*');
        is_plain.then_some((Reference::written(source, generator), inside(Path::new(""), directory).ok()?))
    };
    let mut origins = list(list(spec, "artifacts").find(|artifact| artifact["name"] == name)?, "copy").map(origin);
    let first = origins.next()?;
    if origins.all(|other| other == first) { first } else { None }
}

/// The path that a Kustomization or a HelmRelease reads in a Git repository.
pub fn mention(declaration: &Manifest, objects: &Objects) -> Option<Mention> {
    let spec = &declaration.object["spec"];
    let chart = objects.source(&Reference::written(&spec["chartRef"], declaration));
    let (owner, spec, key) = match (declaration.kind(), chart) {
        ("HelmRelease", Some(chart)) => (chart, &chart.object["spec"], "chart"),
        ("HelmRelease", None) => (declaration, &spec["chart"]["spec"], "chart"),
        _ => (declaration, spec, "path"),
    };
    let reference = Reference::written(&spec["sourceRef"], owner);
    let (reference, top) = match reference.kind.as_str() {
        "GitRepository" => (reference, PathBuf::new()),
        _ => artifact_origin(objects.source(&reference)?, &reference.name)?,
    };
    let url = objects.source(&reference).map(|source| text(&source.object["spec"]["url"]));
    Some(Mention { url, path: inside(&top, &text(&spec[key])).ok()?, is_bootstrap: reference.name == BOOTSTRAP })
}
