//! Which fields differ between two versions of an object. Values are never named: they may be secret.

use serde_json::Value;
use std::collections::BTreeSet;

/// The paths of the innermost fields that differ, each beginning with `path`. If the length of a list has changed, the
/// whole list is reported as one field.
pub fn changed_fields(path: &str, old: &Value, new: &Value) -> Vec<String> {
    match (old, new) {
        _ if old == new => vec![],
        (Value::Object(_) | Value::Null, Value::Object(_) | Value::Null) => {
            let maps = [old, new].into_iter().filter_map(Value::as_object);
            let keys: BTreeSet<&String> = maps.flat_map(serde_json::Map::keys).collect();
            let below = |key: &str| if path.is_empty() { key.to_owned() } else { format!("{path}.{key}") };
            keys.into_iter().flat_map(|key| changed_fields(&below(key), &old[key], &new[key])).collect()
        }
        (Value::Array(old), Value::Array(new)) if old.len() == new.len() => {
            (0..old.len()).flat_map(|at| changed_fields(&format!("{path}[{at}]"), &old[at], &new[at])).collect()
        }
        _ => vec![path.to_owned()],
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn the_innermost_fields_that_differ_are_named() {
        for (old, new, expected) in [
            (json!({"a": [{"b": 1, "c": 1}]}), json!({"a": [{"b": 2, "c": 1}]}), &["a[0].b"][..]),
            (json!({"a": [1]}), json!({"a": [1, 2]}), &["a"]),
            (json!({"a": {"b": 1}}), json!({"c": 1}), &["a.b", "c"]),
            (json!({"a": {}}), json!({"b": null}), &[]),
        ] {
            assert_eq!(changed_fields("", &old, &new), expected);
        }
    }
}
