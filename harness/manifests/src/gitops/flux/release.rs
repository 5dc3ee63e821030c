//! Flux's `HelmRelease`.

use super::{patches, source, values};
use crate::gitops::checkout::inside;
use crate::gitops::objects::Reference;
use crate::gitops::resolution::{Chart, Context, Location, NotRead, Resolution, Source};
use crate::gitops::shape::Shape::{self, Any, Flag, Keys, List, Map, Text};
use crate::gitops::shape::{stated, text};
use crate::{Manifest, digest, list};
use serde_json::{Value, json};
use std::path::Path;

const CHART: Shape = Keys(&[
    ("chart version valuesFile", Text),
    ("sourceRef", source::REFERENCE),
    ("valuesFiles", List(&Text)),
    ("ignoreMissingValuesFiles", Flag),
    ("interval reconcileStrategy verify suspend", Any),
]);

const INSTALL: Shape = Keys(&[
    ("crds", Text),
    ("createNamespace skipCRDs disableHooks disableSchemaValidation", Flag),
    ("timeout remediation strategy replace serverSideApply", Any),
    ("disableWait disableWaitForJobs disableOpenAPIValidation disableTakeOwnership", Any),
]);

const SPEC: Shape = Keys(&[
    ("releaseName targetNamespace", Text),
    ("chart", Keys(&[("spec", CHART), ("metadata", Any)])),
    ("chartRef", source::REFERENCE),
    ("values", Map),
    ("valuesFrom", List(&Keys(&[("kind name valuesKey targetPath", Text), ("optional", Flag)]))),
    ("postRenderers", List(&Keys(&[("kustomize", Keys(&[(patches::KEYS, List(&Map))]))]))),
    ("commonMetadata", patches::METADATA),
    ("dependsOn", List(&Map)),
    ("install", INSTALL),
    ("interval timeout suspend maxHistory storageNamespace serviceAccountName kubeConfig persistentClient", Any),
    ("upgrade rollback uninstall test driftDetection healthCheckExprs waitStrategy", Any),
]);

/// Helm's limit for the name of a release.
const MAX_NAME_LENGTH: usize = 53;

pub fn source(declaration: &Manifest, context: &Context<'_>, resolution: &mut Resolution) -> Result<Source, NotRead> {
    let spec = &declaration.object["spec"];
    let install = &spec["install"];
    resolution.check_keys(declaration, &SPEC);
    if install["disableHooks"] == true {
        resolution.not_understood("spec.install.disableHooks");
    }
    let namespace = stated(&spec["targetNamespace"]).unwrap_or(declaration.namespace());
    resolution.namespace = Some(namespace.to_owned());
    if install["createNamespace"] == true {
        let object = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}});
        resolution.created = Some(Manifest { object, file: declaration.file.clone() });
    }
    let (location, values) = locate_chart(declaration, context, resolution)?;
    let mut chart = Chart {
        release_name: release_name(declaration),
        namespace: resolution.namespace.clone(),
        values,
        api_versions: context.objects.api_versions.iter().cloned().collect(),
        is_client_side: install["serverSideApply"] == false,
        skip_crds: install["crds"] == "Skip" || install["skipCRDs"] == true,
        skip_schema_validation: install["disableSchemaValidation"] == true,
        post_renderers: post_renderers(spec),
        is_release: true,
        ..Chart::default()
    };
    values::add(&mut chart, declaration, context.objects, resolution)?;
    Ok(Source::Chart(location, Box::new(chart)))
}

/// Where the chart is, and the values of its `valuesFiles`.
fn locate_chart(
    release: &Manifest,
    context: &Context<'_>,
    resolution: &mut Resolution,
) -> Result<(Location, Vec<Value>), NotRead> {
    let spec = &release.object["spec"];
    if spec["chartRef"].is_null() {
        return locate_in_source(&spec["chart"]["spec"], release, context, resolution);
    }
    let reference = Reference::written(&spec["chartRef"], release);
    let found = context.objects.source(&reference).ok_or_else(|| source::absent(&reference))?;
    let spec = &found.object["spec"];
    match (found.kind(), text(&spec["url"]).trim_end_matches('/').rsplit_once('/')) {
        ("HelmChart", _) => {
            resolution.check_keys(found, &CHART);
            locate_in_source(spec, found, context, resolution)
        }
        ("OCIRepository", Some((repository, name))) => {
            let digest = stated(&spec["ref"]["digest"]);
            let name = digest.map_or_else(|| name.to_owned(), |digest| format!("{name}@{digest}"));
            let version = ["semver", "tag"].iter().find_map(|key| stated(&spec["ref"][key]));
            let version = version.filter(|_| digest.is_none()).map(str::to_owned);
            Ok((Location::Remote { repository: repository.to_owned(), name, version }, vec![]))
        }
        _ => Err(NotRead::unavailable(format!("the chart of {reference} is not fetched"))),
    }
}

/// As [`locate_chart`], for the `spec` of a HelmChart.
fn locate_in_source(
    spec: &Value,
    owner: &Manifest,
    context: &Context<'_>,
    resolution: &mut Resolution,
) -> Result<(Location, Vec<Value>), NotRead> {
    let reference = Reference::written(&spec["sourceRef"], owner);
    let name = text(&spec["chart"]);
    let names = [&spec["valuesFile"]].into_iter().chain(list(spec, "valuesFiles")).filter_map(stated);
    if reference.kind == "HelmRepository" {
        let found = context.objects.source(&reference).ok_or_else(|| source::absent(&reference))?;
        names.for_each(|file| resolution.packaged_values(file));
        let version = stated(&spec["version"]).map(str::to_owned);
        return Ok((Location::Remote { repository: text(&found.object["spec"]["url"]), name, version }, vec![]));
    }
    let path = inside(Path::new(""), &name)?;
    let source_root = source::top(&reference, &path, context, resolution)?;
    let directory = resolution.directory(context.checkout, source_root.join(path))?;
    let mut files = names.map(|name| inside(&source_root, name)).collect::<Result<Vec<_>, _>>()?;
    files.retain(|file| spec["ignoreMissingValuesFiles"] != true || context.checkout.exists(file));
    let values = values::in_place_of_defaults(&directory, files, context.checkout)?;
    Ok((Location::Local(directory), values))
}

/// The Helm release name: `spec.releaseName`, or by default `[TARGET_NAMESPACE-]NAME`. A default name that is too long
/// is truncated and gets a hash as its suffix.
fn release_name(release: &Manifest) -> String {
    let spec = &release.object["spec"];
    let name = match (stated(&spec["releaseName"]), stated(&spec["targetNamespace"])) {
        (Some(name), _) => return name.to_owned(),
        (None, Some(namespace)) => format!("{namespace}-{}", release.name()),
        (None, None) => release.name().to_owned(),
    };
    if name.len() <= MAX_NAME_LENGTH {
        return name;
    }
    format!("{name:.40}-{:.12}", digest::hash_bytes(name.as_bytes()))
}

fn post_renderers(spec: &Value) -> Vec<Value> {
    let kustomization = |renderer: &Value| {
        let mut content = json!({});
        patches::add(&mut content, &renderer["kustomize"]);
        content
    };
    let transformers = patches::common_metadata(spec);
    let last = (!transformers.is_empty()).then(|| json!({"transformers": transformers}));
    list(spec, "postRenderers").map(kustomization).chain(last).collect()
}
