//! Pure functions that apply and revert strategic merge patches.

use serde_json::{Value, json};

/// The object's values of the fields that `patch` sets. Used as a patch, the result reverts `patch`.
pub fn values(patch: &Value, object: &Value) -> Value {
    match (patch, object) {
        (Value::Object(patch), Value::Object(object)) => {
            let value = |key: &String, patch: &Value| values(patch, object.get(key).unwrap_or(&Value::Null));
            patch.iter().map(|(key, patch)| (key.clone(), value(key, patch))).collect()
        }
        // Such lists are merged by name, and all others replaced.
        (Value::Array(patch), Value::Array(object)) if is_named(patch) && is_named(object) => {
            let value = |patch: &Value| match object.iter().find(|item| item["name"] == patch["name"]) {
                Some(item) => values(patch, item),
                None => json!({"name": patch["name"], "$patch": "delete"}),
            };
            patch.iter().map(value).collect()
        }
        _ => object.clone(),
    }
}

/// Applies the patch locally, for immutable objects: a Job has to be recreated.
pub fn merged(object: &Value, patch: &Value) -> Value {
    match (object, patch) {
        (Value::Object(object), Value::Object(patch)) => {
            let kept = object.iter().filter(|(key, _)| !patch.contains_key(*key));
            let given = patch.iter().filter(|(_, value)| !value.is_null());
            let changed =
                given.map(|(key, value)| (key.clone(), merged(object.get(key).unwrap_or(&Value::Null), value)));
            kept.map(|(key, value)| (key.clone(), value.clone())).chain(changed).collect()
        }
        (Value::Array(object), Value::Array(patch)) if is_named(object) && is_named(patch) => {
            let item_named = |items: &[Value], name: &Value| items.iter().find(|item| item["name"] == *name).cloned();
            let changed = object.iter().map(|item| match item_named(patch, &item["name"]) {
                Some(patch) => merged(item, &patch),
                None => item.clone(),
            });
            let added = patch.iter().filter(|item| item_named(object, &item["name"]).is_none());
            changed.chain(added.cloned()).collect()
        }
        _ => patch.clone(),
    }
}

fn is_named(items: &[Value]) -> bool {
    !items.is_empty() && items.iter().all(|item| item["name"].is_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_patch_is_reverted_by_the_previous_values() {
        let container = json!({"name": "web", "image": "web:1", "args": ["-v"], "env": [{"name": "A", "value": "1"}]});
        let object = json!({"replicas": 2, "containers": [{"name": "proxy", "image": "p"}, container]});
        for (patch, expected) in [
            (json!({"replicas": 0}), json!({"replicas": 2})),
            (json!({"nodeSelector": {"disk": "ssd"}}), json!({"nodeSelector": null})),
            (
                json!({"containers": [{"name": "web", "image": "web:2", "args": []}]}),
                json!({"containers": [{"name": "web", "image": "web:1", "args": ["-v"]}]}),
            ),
            (
                json!({"containers": [{"name": "web", "env": [{"name": "B", "value": "2"}]}]}),
                json!({"containers": [{"name": "web", "env": [{"name": "B", "$patch": "delete"}]}]}),
            ),
        ] {
            assert_eq!(values(&patch, &object), expected, "{patch}");
        }
    }

    #[test]
    fn an_object_with_a_patch_has_its_values_and_keeps_the_others() {
        let object =
            json!({"backoffLimit": 6, "volumes": [{"name": "tls", "secret": {"secretName": "a"}}, {"name": "tmp"}]});
        for (patch, expected) in [
            (json!({"backoffLimit": null}), json!({"volumes": object["volumes"]})),
            (
                json!({"volumes": [{"name": "tls", "secret": {"secretName": "b"}}]}),
                json!({
                    "backoffLimit": 6,
                    "volumes": [{"name": "tls", "secret": {"secretName": "b"}}, {"name": "tmp"}],
                }),
            ),
            (
                json!({"volumes": [{"name": "new"}]}),
                json!({"backoffLimit": 6, "volumes": [object["volumes"][0], {"name": "tmp"}, {"name": "new"}]}),
            ),
        ] {
            assert_eq!(merged(&object, &patch), expected, "{patch}");
        }
    }
}
