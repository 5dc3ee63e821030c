//! Functions that edit a parsed kustomization, which must be a YAML mapping. Flux and Argo CD also edit the file
//! instead of wrapping it in an overlay. So their `namePrefix`, for example, replaces the prefix in the file.

use crate::gitops::shape::stated;
use crate::list;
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

/// Replaces the item with the same `name` in the list under `key`. Appends the item if there is none.
pub(crate) fn replace(kustomization: &mut Value, key: &str, item: Value) {
    let index = list(kustomization, key).position(|old| old["name"] == item["name"]);
    match index {
        Some(index) => kustomization[key][index] = item,
        None => append(kustomization, key, [item]),
    }
}
