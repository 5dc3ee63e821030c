//! Argo CD's `Application`.

use super::environment::Environment;
use super::{directory, helm, kustomize};
use crate::gitops::checkout::inside;
use crate::gitops::resolution::{Context, Location, NotRead, Resolution, Source};
use crate::gitops::shape::Shape::{self, Any, Keys, List, Map, Text};
use crate::gitops::shape::{entries, merge, stated, text};
use crate::{Manifest, list};
use gauntlet_findings::Error;
use serde_json::{Value, json};
use std::path::Path;

const SOURCE: Shape = Keys(&[
    ("repoURL path chart targetRevision ref name", Text),
    ("helm", helm::OPTIONS),
    ("kustomize", kustomize::OPTIONS),
    ("directory", directory::OPTIONS),
    ("plugin", Map),
]);

const SYNC_POLICY: Shape = Keys(&[
    ("syncOptions", List(&Text)),
    ("managedNamespaceMetadata", Keys(&[("labels annotations", Map)])),
    ("automated retry", Any),
]);

const SPEC: Shape = Keys(&[
    ("source", SOURCE),
    ("sources", List(&SOURCE)),
    ("destination", Keys(&[("server name namespace", Text)])),
    ("syncPolicy", SYNC_POLICY),
    ("project ignoreDifferences info revisionHistoryLimit", Any),
]);

pub fn sources(
    application: &Manifest,
    context: &Context<'_>,
    resolution: &mut Resolution,
) -> Result<Vec<Source>, NotRead> {
    let spec = &application.object["spec"];
    resolution.check_keys(application, &SPEC);
    resolution.namespace = stated(&spec["destination"]["namespace"]).map(str::to_owned);
    if list(&spec["syncPolicy"], "syncOptions").any(|option| option == "CreateNamespace=true") {
        let mut metadata = json!({"name": resolution.namespace});
        entries(&spec["syncPolicy"]["managedNamespaceMetadata"]).for_each(|(key, value)| metadata[key] = value.clone());
        let object = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata});
        resolution.created = Some(Manifest { object, file: application.file.clone() });
    }
    let mut declared_sources: Vec<&Value> = list(spec, "sources").collect();
    if declared_sources.is_empty() {
        declared_sources.push(&spec["source"]);
    }
    declared_sources.retain(|source| stated(&source["path"]).or(stated(&source["chart"])).is_some());
    if declared_sources.is_empty() {
        return Err(Error::input("it has no source with a path or a chart").hint("add spec.source.path").into());
    }
    declared_sources
        .into_iter()
        .map(|source| resolved(Environment { application, source }, context, resolution))
        .collect()
}

fn resolved(
    environment: Environment<'_>,
    context: &Context<'_>,
    resolution: &mut Resolution,
) -> Result<Source, NotRead> {
    let url = text(&environment.source["repoURL"]);
    let revision = stated(&environment.source["targetRevision"]);
    if let Some(name) = stated(&environment.source["chart"]) {
        let repository = if url.contains("://") { url } else { format!("oci://{url}") };
        let location = Location::Remote { repository, name: name.to_owned(), version: revision.map(str::to_owned) };
        return helm::source(location, environment, context, resolution);
    }
    let directory = inside(Path::new(""), &text(&environment.source["path"]))?;
    resolution.use_checkout(&url, revision.unwrap_or_default(), context).map_err(|why| {
        NotRead::Unavailable(
            why.error().clone().doing(format!("cannot read the path {}", text(&environment.source["path"]))),
        )
    })?;
    let directory = resolution.directory(context.checkout, directory)?;
    let source = &with_override_files(&directory, environment, context, resolution)?;
    let environment = Environment { source, ..environment };
    match source_type(&directory, source, context)? {
        "helm" => helm::source(Location::Local(directory), environment, context, resolution),
        "kustomize" => Ok(kustomize::source(directory, environment, context, resolution)?),
        "plugin" => Ok(Source::Plugin { directory, application: environment.application.name().to_owned() }),
        _ => Ok(directory::source(directory, &source["directory"], context.checkout)?),
    }
}

/// Returns the source, with the overrides from the `.argocd-source*.yaml` files in its directory merged in.
fn with_override_files(
    directory: &Path,
    environment: Environment<'_>,
    context: &Context<'_>,
    resolution: &mut Resolution,
) -> Result<Value, Error> {
    let mut source = environment.source.clone();
    for name in [".argocd-source.yaml".to_owned(), format!(".argocd-source-{}.yaml", environment.application.name())] {
        let file = inside(directory, &name)?;
        if context.checkout.exists(&file) {
            let options = context.checkout.mapping(&file)?;
            SOURCE.misfits("", &options).iter().for_each(|key| resolution.not_understood(&format!("{key} of {name}")));
            merge(&mut source, &options);
        }
    }
    Ok(source)
}

/// The type of a source, such as `helm` or `kustomize`. If the source sets options for a type, it has that type.
/// Otherwise the files in its directory decide.
fn source_type(directory: &Path, source: &Value, context: &Context<'_>) -> Result<&'static str, Error> {
    let is_set = |value: &Value| ![json!(null), json!(false), json!(""), json!([]), json!({})].contains(value);
    let has_options = |key: &&str| entries(&source[key]).any(|(_, value)| is_set(value));
    let plugin = source["plugin"].is_object().then_some("plugin");
    match ["helm", "kustomize", "directory"].into_iter().filter(has_options).chain(plugin).collect::<Vec<_>>()[..] {
        [one] => Ok(one),
        [one, other, ..] => {
            Err(Error::input(format!("its source has both `{one}` and `{other}`")).hint("remove one of them"))
        }
        [] if context.checkout.kustomization(directory).is_some() => Ok("kustomize"),
        [] if context.checkout.exists(&directory.join("Chart.yaml")) => Ok("helm"),
        [] => Ok("directory"),
    }
}
