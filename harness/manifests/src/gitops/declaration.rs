//! Reads *declarations*: the objects of Flux or Argo CD that declare an application, such as a HelmRelease.

use crate::gitops::identity::Mention;
use crate::gitops::kinds::Tool;
use crate::gitops::objects::{Objects, Reference};
use crate::gitops::resolution::{Context, NotRead, Resolution, Source};
use crate::gitops::shape::{stated, text};
use crate::gitops::{argo, flux};
use crate::{Manifest, list};

/// Expands an ApplicationSet into the Applications that it generates. Any other declaration is returned as it is. Each
/// generator that cannot be evaluated gives an error.
pub fn expanded(declaration: &Manifest, context: &Context<'_>) -> Vec<Result<Manifest, NotRead>> {
    match declaration.kind() {
        "ApplicationSet" => argo::set::applications(declaration, context),
        _ => vec![Ok(declaration.clone())],
    }
}

/// The sources to render for a declaration. If several sources define the same object, the last one wins.
pub fn resolve(declaration: &Manifest, context: &Context<'_>) -> (Resolution, Result<Vec<Source>, NotRead>) {
    let mut resolution = Resolution::default();
    if declaration.object["spec"]["suspend"] == true {
        resolution.remark("it is suspended, and is read as if it were resumed".to_owned());
    }
    if destination(declaration).is_some() {
        resolution.remark("the cluster that it names is not contacted".to_owned());
    }
    let sources = match declaration.group() {
        "kustomize.toolkit.fluxcd.io" => {
            flux::kustomization::source(declaration, context, &mut resolution).map(|source| vec![source])
        }
        "helm.toolkit.fluxcd.io" => {
            flux::release::source(declaration, context, &mut resolution).map(|source| vec![source])
        }
        "argoproj.io" => argo::application::sources(declaration, context, &mut resolution),
        group => Err(NotRead::unavailable(format!("the kind {} of {group} is not understood", declaration.kind()))),
    };
    (resolution, sources)
}

/// The sources, ConfigMaps and Secrets that [`resolve`] looks up. Another application may deploy them.
pub fn references(declaration: &Manifest) -> Vec<Reference> {
    let spec = &declaration.object["spec"];
    let sources = [&spec["sourceRef"], &spec["chartRef"], &spec["chart"]["spec"]["sourceRef"]];
    let sources = sources.into_iter().filter(|source| source.is_object() && source["name"] != flux::source::BOOTSTRAP);
    let all = sources.chain(list(spec, "valuesFrom")).chain(list(&spec["postBuild"], "substituteFrom"));
    all.map(|reference| Reference::written(reference, declaration)).collect()
}

/// The declarations in `dependsOn`, which Flux waits for before it applies this one.
pub fn dependencies(declaration: &Manifest) -> Vec<Reference> {
    list(&declaration.object["spec"], "dependsOn").map(|reference| Reference::written(reference, declaration)).collect()
}

/// The Argo CD sync wave of an Application, which orders the Applications that one parent deploys. Defaults to 0.
pub fn wave(declaration: &Manifest) -> i64 {
    text(&declaration.object["metadata"]["annotations"][argo::WAVE]).trim().parse().unwrap_or(0)
}

/// A name for the cluster that the declaration deploys to; `None` for the cluster in which Flux or Argo CD runs. The
/// name is used only to group applications by cluster.
pub fn destination(declaration: &Manifest) -> Option<String> {
    let spec = &declaration.object["spec"];
    let named = [&spec["destination"], &spec["kubeConfig"]["secretRef"], &spec["kubeConfig"]["configMapRef"]];
    let server = stated(&spec["destination"]["server"]).and_then(|url| url.rsplit("://").next()?.rsplit('@').next());
    let name = named.into_iter().find_map(|source| stated(&source["name"])).or(server)?;
    (name != "in-cluster" && !name.starts_with("kubernetes.default")).then(|| name.trim_end_matches('/').to_owned())
}

/// Finds the declarations among these manifests, and returns the Git repository paths that they read.
pub fn mentions(manifests: &[Manifest], objects: &Objects) -> Vec<Mention> {
    let mentions_of = |manifest: &Manifest| match Tool::of(manifest) {
        Some(Tool::ArgoCd) => argo::mentions(&manifest.object["spec"]),
        Some(_) => flux::source::mention(manifest, objects).into_iter().collect(),
        None => vec![],
    };
    manifests.iter().flat_map(mentions_of).collect()
}
