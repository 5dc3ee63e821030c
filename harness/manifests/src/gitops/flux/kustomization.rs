//! Flux's `Kustomization`.

use super::{patches, source};
use crate::Manifest;
use crate::gitops::checkout::{Checkout, has_extension, inside};
use crate::gitops::edits;
use crate::gitops::ignore::Ignore;
use crate::gitops::objects::Reference;
use crate::gitops::resolution::{Context, NotRead, Resolution, Source};
use crate::gitops::shape::Shape::{self, Any, Flag, Keys, List, Map, Text};
use crate::gitops::shape::{stated, text};
use crate::gitops::variables::Variables;
use gauntlet_findings::Error;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

const POST_BUILD: Shape =
    Keys(&[("substitute", Map), ("substituteFrom", List(&Keys(&[("kind name", Text), ("optional", Flag)])))]);

const SPEC: Shape = Keys(&[
    ("path targetNamespace namePrefix nameSuffix", Text),
    ("sourceRef", source::REFERENCE),
    (patches::KEYS, List(&Map)),
    ("dependsOn", List(&Map)),
    ("components", List(&Text)),
    ("ignoreMissingComponents suspend", Flag),
    ("commonMetadata", patches::METADATA),
    ("postBuild", POST_BUILD),
    ("interval retryInterval timeout prune deletionPolicy force wait healthChecks healthCheckExprs", Any),
    ("decryption kubeConfig serviceAccountName validation", Any),
]);

/// The patterns that Flux excludes from a source by default, limited to those that cover YAML files.
const EXCLUDED: &str = ".github/\n.circleci/\n.travis.yml\n.gitlab-ci.yml\nappveyor.yml\n.drone.yml\ncloudbuild.yaml\n\
    codeship-*.yml\n.goreleaser.yml\n.sops.yaml\n.flux.yaml";

const SOURCE_IGNORE: &str = ".sourceignore";

pub fn source(declaration: &Manifest, context: &Context<'_>, resolution: &mut Resolution) -> Result<Source, NotRead> {
    let spec = &declaration.object["spec"];
    resolution.check_keys(declaration, &SPEC);
    resolution.namespace = stated(&spec["targetNamespace"]).map(str::to_owned);
    resolution.variables = Variables::new(declaration, context.objects);
    let reference = Reference::written(&spec["sourceRef"], declaration);
    let path = inside(Path::new(""), &text(&spec["path"]))?;
    let source_root = source::top(&reference, &path, context, resolution)?;
    let directory = resolution.directory(context.checkout, source_root.join(path))?;
    let mut files = context.checkout.files(&directory)?;
    let mut ignore = exclusions(&directory, &files, context.checkout)?;
    if let Some(source) = context.objects.source(&reference) {
        ignore.add(Path::new(""), &text(&source.object["spec"]["ignore"]));
    }

    files.retain(|file| !ignore.excludes(file));
    if files.is_empty() {
        let error = Error::input(format!("{reference} excludes all files of {}", directory.display()));
        return Err(error.hint("correct .sourceignore, or the source's `ignore`").into());
    }
    let mut content = match context.checkout.kustomization(&directory) {
        Some(file) => context.checkout.mapping(&file)?,
        None => generated(&directory, &files, context.checkout),
    };
    for (key, spec_key) in
        [("namespace", "targetNamespace"), ("namePrefix", "namePrefix"), ("nameSuffix", "nameSuffix")]
    {
        edits::set(&mut content, key, &spec[spec_key]);
    }
    patches::add(&mut content, spec);
    edits::append(&mut content, "components", context.components(&directory, spec)?);
    edits::append(&mut content, "transformers", patches::common_metadata(spec));
    Ok(Source::Kustomization { directory, content, ignore })
}

/// Flux's default exclusions, plus the rules of the ignore files above, in and below a directory.
fn exclusions(directory: &Path, files: &[PathBuf], checkout: &dyn Checkout) -> Result<Ignore, Error> {
    let mut ignore = Ignore::default();
    ignore.add(Path::new(""), EXCLUDED);
    let below = files.iter().filter(|file| file.ends_with(SOURCE_IGNORE)).filter_map(|file| file.parent());
    let above = directory.ancestors().filter(|directory| checkout.exists(&directory.join(SOURCE_IGNORE)));
    for directory in above.chain(below).collect::<BTreeSet<&Path>>() {
        ignore.add(directory, &checkout.text(&directory.join(SOURCE_IGNORE))?);
    }
    Ok(ignore)
}

/// Generates a kustomization for a directory that has none. It lists all YAML files, except that a subdirectory with
/// its own kustomization is listed as one resource.
fn generated(directory: &Path, files: &[PathBuf], checkout: &dyn Checkout) -> Value {
    let resource = |file: &PathBuf| {
        let relative_path = file.strip_prefix(directory).ok()?;
        let base = relative_path
            .ancestors()
            .skip(1)
            .filter(|ancestor| checkout.kustomization(&directory.join(ancestor)).is_some())
            .last();
        base.or(has_extension(relative_path, &["yaml", "yml"]).then_some(relative_path))
            .map(|path| format!("./{}", path.display()))
    };
    json!({"resources": files.iter().filter_map(resource).collect::<BTreeSet<String>>()})
}
