//! Edits of a kustomization, which must be a mapping. Flux and Argo CD edit the file rather than add an overlay above
//! it, so their name prefix replaces the kustomization's own.

use crate::shape::stated;
use gauntlet_core::manifests::list;
use serde_json::Value;

pub(crate) fn set(kustomization: &mut Value, key: &str, value: &Value) {
    if let Some(text) = stated(value) {
        kustomization[key] = text.into();
    }
}

pub(crate) fn append(kustomization: &mut Value, key: &str, items: impl IntoIterator<Item = Value>) {
    let all: Vec<Value> = list(kustomization, key).cloned().chain(items).collect();
    if !all.is_empty() {
        kustomization[key] = all.into();
    }
}

/// Puts an item in place of the one with its name, or at the end.
pub(crate) fn replace(kustomization: &mut Value, key: &str, item: Value) {
    let index = list(kustomization, key).position(|old| old["name"] == item["name"]);
    match index {
        Some(index) => kustomization[key][index] = item,
        None => append(kustomization, key, [item]),
    }
}
