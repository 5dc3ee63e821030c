//! Which fields differ between two versions of an object. Values are never named: they may be secret.

use gauntlet_cluster::apply::name_of;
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

/// Whether the release `after` adds or changes any object. Such a release is tested even if it changes no workload, but
/// only a ConfigMap or a migration Job, for example.
pub fn changes_anything(before: &[Value], after: &[Value]) -> bool {
    let is_same = |old: &Value, new: &Value| name_of(old) == name_of(new) && changed_fields("", old, new).is_empty();
    after.iter().any(|new| !before.iter().any(|old| is_same(old, new)))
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

    #[test]
    fn a_release_changes_something_if_any_object_is_new_or_differs() {
        let job =
            |name: &str, image: &str| json!({"kind": "Job", "metadata": {"name": name}, "spec": {"image": image}});
        let before = [job("migrate", "shop:1"), job("seed", "shop:1")];
        for (after, expected) in
            [(job("migrate", "shop:1"), false), (job("migrate", "shop:2"), true), (job("other", "shop:1"), true)]
        {
            assert_eq!(changes_anything(&before, std::slice::from_ref(&after)), expected, "{after}");
        }
    }
}
