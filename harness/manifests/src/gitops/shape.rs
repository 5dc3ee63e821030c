//! Describes the keys that Gauntlet understands in an object, and finds any others.

use serde_json::Value;

/// What a value may look like. Null fits every shape.
pub(crate) enum Shape {
    /// Any value: it has no effect on the objects, or kustomize or Helm validates it.
    Any,
    Text,
    Flag,
    /// A mapping with any keys.
    Map,
    List(&'static Shape),
    /// A mapping with known keys. Each entry lists keys, separated by spaces, and gives the shape of their values.
    Keys(&'static [(&'static str, Shape)]),
}

impl Shape {
    /// The paths of unknown keys, and of values with the wrong type. `path` is where `value` is, such as `spec`.
    pub fn misfits(&self, path: &str, value: &Value) -> Vec<String> {
        match (self, value) {
            (Self::Any, _)
            | (_, Value::Null)
            | (Self::Text, Value::String(_))
            | (Self::Flag, Value::Bool(_))
            | (Self::Map, Value::Object(_)) => vec![],
            (Self::List(shape), Value::Array(items)) => {
                items.iter().enumerate().flat_map(|(n, item)| shape.misfits(&format!("{path}[{n}]"), item)).collect()
            }
            (Self::Keys(known), Value::Object(entries)) => {
                let misfits = |(key, value): (&String, &Value)| {
                    let path = format!("{path}.{key}");
                    match known.iter().find(|(names, _)| names.split(' ').any(|name| name == key)) {
                        Some((_, shape)) => shape.misfits(&path, value),
                        None => vec![path],
                    }
                };
                entries.iter().flat_map(misfits).collect()
            }
            _ => vec![path.to_owned()],
        }
    }
}

/// The value as a non-empty string. Flux and Argo CD treat an empty string as unset.
pub(crate) fn stated(value: &Value) -> Option<&str> {
    value.as_str().filter(|text| !text.is_empty())
}

/// A scalar as text; empty for null.
pub(crate) fn text(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Null => String::new(),
        other => other.to_string(),
    }
}

pub(crate) fn entries(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    value.as_object().into_iter().flatten()
}

/// A copy of the value in which `change` is applied to every string and every mapping key.
pub(crate) fn map_texts<E>(value: &Value, change: &mut dyn FnMut(&str) -> Result<Value, E>) -> Result<Value, E> {
    match value {
        Value::String(string) => change(string),
        Value::Array(items) => items.iter().map(|item| map_texts(item, change)).collect(),
        Value::Object(fields) => {
            fields.iter().map(|(key, child)| Ok((text(&change(key)?), map_texts(child, change)?))).collect()
        }
        other => Ok(other.clone()),
    }
}

/// Merges mappings. Any other value replaces the earlier one.
pub(crate) fn merge(earlier: &mut Value, later: &Value) {
    match (earlier, later) {
        (Value::Object(earlier), Value::Object(later)) => {
            later.iter().for_each(|(key, value)| merge(earlier.entry(key).or_insert(Value::Null), value));
        }
        (earlier, later) => *earlier = later.clone(),
    }
}
