//! The `kustomize` options of an Application's source, which Argo CD applies with `kustomize edit`.

use super::environment::Environment;
use crate::gitops::edits;
use crate::gitops::ignore::Ignore;
use crate::gitops::resolution::{Context, Resolution, Source};
use crate::gitops::shape::Shape::{self, Any, Flag, Keys, List, Map, Text};
use crate::gitops::shape::{entries, merge, text};
use crate::list;
use gauntlet_findings::Error;
use serde_json::{Value, json};
use std::path::PathBuf;

pub const OPTIONS: Shape = Keys(&[
    ("namePrefix nameSuffix namespace", Text),
    ("images components", List(&Text)),
    ("patches replicas", List(&Map)),
    ("commonLabels commonAnnotations", Map),
    ("labelWithoutSelector labelIncludeTemplates commonAnnotationsEnvsubst ignoreMissingComponents", Flag),
    ("forceCommonLabels forceCommonAnnotations version", Any),
]);

pub fn source(
    directory: PathBuf,
    environment: Environment<'_>,
    context: &Context<'_>,
    resolution: &mut Resolution,
) -> Result<Source, Error> {
    let options = &environment.source["kustomize"];
    let file = context.checkout.kustomization(&directory).ok_or_else(|| {
        Error::input(format!("{} has no kustomization.yaml", directory.display()))
            .hint("add one, or remove `kustomize`")
    })?;
    let mut content = context.checkout.mapping(&file)?;
    for key in ["namePrefix", "nameSuffix", "namespace"] {
        edits::set(&mut content, key, &options[key]);
    }
    for written in list(options, "images") {
        let image = image(&environment.expanded(written, resolution), &content);
        edits::replace(&mut content, "images", image);
    }
    for entry in list(options, "replicas") {
        let count = text(&entry["count"]).parse::<u64>().map_or_else(|_| entry["count"].clone(), Value::from);
        edits::replace(&mut content, "replicas", json!({"name": entry["name"], "count": count}));
    }
    for (key, value) in entries(&options["commonLabels"]) {
        let pairs = json!({key: environment.expanded(value, resolution)});
        if options["labelWithoutSelector"] == true {
            let label = json!({"pairs": pairs, "includeTemplates": options["labelIncludeTemplates"] == true});
            edits::append(&mut content, "labels", [label]);
        } else {
            merge(&mut content["commonLabels"], &pairs);
        }
    }
    for (key, value) in entries(&options["commonAnnotations"]) {
        let is_expanded = options["commonAnnotationsEnvsubst"] == true;
        let value = if is_expanded { environment.expanded(value, resolution) } else { text(value) };
        merge(&mut content["commonAnnotations"], &json!({key: value}));
    }
    edits::append(&mut content, "patches", list(options, "patches").cloned());
    edits::append(&mut content, "components", context.components(&directory, options)?);
    Ok(Source::Kustomization { directory, content, ignore: Ignore::default() })
}

/// The entry of `images` for `[NAME=]IMAGE[:TAG][@DIGEST]`. A part that is `*` keeps its value from the kustomization.
fn image(written: &str, kustomization: &Value) -> Value {
    let (old, rest) = written.split_once('=').map_or((None, written), |(old, rest)| (Some(old), rest));
    let (rest, digest) = rest.split_once('@').map_or((rest, None), |(rest, digest)| (rest, Some(digest)));
    let tagged = rest.rsplit_once(':').filter(|(_, tag)| !tag.contains('/'));
    let (new, tag) = tagged.map_or((rest, None), |(new, tag)| (new, Some(tag)));
    let name = old.unwrap_or(new);
    let earlier = list(kustomization, "images").find(|image| image["name"] == name);
    let parts = [("name", Some(name)), ("newName", old.and(Some(new))), ("newTag", tag), ("digest", digest)];
    let entry = |(key, part): (&'static str, Option<&str>)| match part? {
        "*" => Some((key, earlier?.get(key)?.clone())),
        part => Some((key, Value::from(part))),
    };
    parts.into_iter().filter_map(entry).collect()
}
