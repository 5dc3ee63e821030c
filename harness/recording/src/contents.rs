//! What a run has deployed, in enough detail to say what differs between two runs.

use gauntlet_manifests::digest;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;
use std::fmt;

/// The objects and containers of a deployment.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Contents {
    /// The digest of each object, as returned by [`object_digests`].
    pub objects: BTreeMap<String, String>,
    /// The containers in all pod templates.
    pub containers: usize,
    /// How many of these containers run their own image, and not a stub or a packaged program.
    pub real_containers: usize,
}

/// The commit of the git repository that has the deployment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Commit {
    pub id: String,
    /// Whether tracked files differ from the commit.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_modified: bool,
}

impl fmt::Display for Commit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", digest::abbreviated(&self.id), if self.is_modified { " (modified)" } else { "" })
    }
}

/// A short digest of each object, by `Kind namespace/name`.
///
/// The digest ignores the values of Secrets, checksum annotations and CA bundles, because a chart may generate them
/// anew whenever it is rendered. A digest of a Secret's values would also let others guess its passwords.
pub fn object_digests(objects: &[Value]) -> BTreeMap<String, String> {
    let entry = |object: &Value| {
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let namespace =
            object["metadata"]["namespace"].as_str().map_or(String::new(), |namespace| format!("{namespace}/"));
        let name = format!("{} {namespace}{}", text(&object["kind"]), text(&object["metadata"]["name"]));
        let mut object = object.clone();
        let is_secret = object["kind"] == "Secret";
        clear_generated(&mut object, "", is_secret);
        (name, digest::abbreviated(&digest::hash_objects(&[object])).to_owned())
    };
    objects.iter().map(entry).collect()
}

fn clear_generated(value: &mut Value, parent: &str, is_secret: bool) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| clear_generated(item, parent, is_secret)),
        Value::Object(fields) => {
            for (key, field) in fields {
                let is_data = is_secret && ["data", "stringData"].contains(&parent);
                match is_data || key == "caBundle" || (parent == "annotations" && key.contains("checksum")) {
                    true => *field = Value::Null,
                    false => clear_generated(field, key, is_secret),
                }
            }
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_digest_changes_with_its_object_but_not_with_generated_values() {
        let secret = |key: &str, value| json!({"kind": "Secret", "metadata": {"name": "db"}, "data": {key: value}});
        let web = |sum, replicas| {
            json!({"kind": "Deployment", "metadata": {"name": "web", "namespace": "shop"},
                "spec": {"replicas": replicas, "template": {"metadata": {"annotations": {"checksum/db": sum}}}}})
        };
        let first = object_digests(&[secret("password", "a"), web("a", 2)]);
        assert_eq!(first, object_digests(&[web("b", 2), secret("password", "b")]));
        let changed = object_digests(&[secret("token", "a"), web("a", 3)]);
        assert!(["Secret db", "Deployment shop/web"].iter().all(|name| first[*name] != changed[*name]));
    }
}
