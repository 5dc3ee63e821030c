//! The settings for kustomize that a Kustomization and a release's post-renderer share.

use crate::gitops::edits;
use crate::gitops::shape::{Shape, entries, text};
use crate::list;
use serde_json::{Value, json};

pub const KEYS: &str = "patches patchesStrategicMerge patchesJson6902 images";

pub const METADATA: Shape = Shape::Keys(&[("labels annotations", Shape::Map)]);

/// Adds the patches and images of these settings to a kustomization.
pub fn add(kustomization: &mut Value, settings: &Value) {
    let inline = |patch: &Value| json!({"patch": text(&patch["patch"]), "target": patch["target"]});
    for key in ["patches", "patchesJson6902"] {
        edits::append(kustomization, key, list(settings, key).map(inline));
    }
    edits::append(
        kustomization,
        "patches",
        list(settings, "patchesStrategicMerge").map(|patch| json!({"patch": text(patch)})),
    );
    list(settings, "images").for_each(|image| edits::replace(kustomization, "images", image.clone()));
}

/// The transformers for `commonMetadata`, which leaves selectors and templates alone.
pub fn common_metadata(spec: &Value) -> Vec<Value> {
    let transformer = |(key, kind): (&str, &str)| {
        let pairs = &spec["commonMetadata"][key];
        let fields = [json!({"path": format!("metadata/{key}"), "create": true})];
        let metadata = json!({"name": "common-metadata"});
        let all =
            json!({"apiVersion": "builtin", "kind": kind, "metadata": metadata, key: pairs, "fieldSpecs": fields});
        entries(pairs).next().map(|_| Value::from(all.to_string()))
    };
    [("labels", "LabelTransformer"), ("annotations", "AnnotationsTransformer")]
        .into_iter()
        .filter_map(transformer)
        .collect()
}
