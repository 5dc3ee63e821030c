//! Collects from Kubernetes objects the values that must be redacted everywhere: the values of Secrets, and other
//! values that look like secrets or have a secret-like name. Also collects the names in those objects, which must stay
//! readable.

use super::object::{self, Sensitivity};
use super::{keys, shape};
use serde_json::Value;

/// The secrets, candidate secrets and names found in a set of objects.
#[derive(Debug, Default)]
pub struct Learned {
    pub secrets: Vec<Entry>,
    pub candidates: Vec<Candidate>,
    pub names: Vec<String>,
}

/// A value of a Secret.
#[derive(Debug)]
pub struct Entry {
    /// The key and its Secret, for use in messages.
    pub name: String,
    pub value: Vec<u8>,
}

/// A probable secret that was found outside of a Secret, such as the value of a variable named `DB_PASSWORD`.
#[derive(Debug)]
pub struct Candidate {
    pub value: String,
    /// Whether the value's name unambiguously denotes a secret.
    pub is_sure: bool,
}

impl Learned {
    pub fn from_objects<'a>(objects: impl IntoIterator<Item = &'a Value>) -> Self {
        let mut learned = Self::default();
        objects.into_iter().for_each(|object| learned.add(object));
        learned
    }

    fn add(&mut self, object: &Value) {
        self.names(object);
        if let Some(last) = object::last_applied(object) {
            self.add(&last);
        }
        // Skip the Secret in which Helm stores a release. It holds the whole compressed chart, which is too large to
        // search for.
        if object::is_secret(object) && object["type"] != "helm.sh/release.v1" {
            self.secrets.extend(entries(object));
        }
        let keys = object::settings(object).into_iter().flat_map(|(name, value)| keys::found(name, &value));
        self.candidates.extend(keys.map(|value| Candidate { value, is_sure: true }));
        // Uses the same traversal as redaction, so that exactly the redacted values are learned.
        object::walk(&mut object.clone(), &mut |sensitivity, text| {
            let (values, is_sure) = match sensitivity {
                Sensitivity::Entry => return,
                // Kubernetes unescapes `$$` to `$`.
                Sensitivity::Secret { is_sure } => (vec![text.clone(), text.replace("$$", "$")], is_sure),
                Sensitivity::Connection if shape::without(text) == *text => (vec![text.clone()], true),
                Sensitivity::Connection | Sensitivity::Text => (shape::values(text), true),
            };
            self.candidates.extend(values.into_iter().map(|value| Candidate { value, is_sure }));
        });
    }

    /// Collects names from anywhere in the value, so that messages about the named objects stay readable.
    fn names(&mut self, value: &Value) {
        match value {
            Value::Array(list) => list.iter().for_each(|value| self.names(value)),
            Value::Object(fields) => {
                for (field, value) in fields {
                    match (field.as_str(), value) {
                        (
                            "name" | "namespace" | "secretName" | "serviceAccountName" | "claimName",
                            Value::String(name),
                        ) => {
                            self.names.push(name.clone());
                        }
                        // Record the tag as a name too, because a commit id in a tag would otherwise look like a secret
                        // key.
                        ("image", Value::String(image)) => {
                            self.names.extend(image.split([':', '@']).chain([image.as_str()]).map(str::to_owned));
                        }
                        ("data" | "stringData", Value::Object(entries)) => self.names.extend(entries.keys().cloned()),
                        ("labels" | "matchLabels", Value::Object(labels)) => {
                            self.names.extend(labels.values().filter_map(Value::as_str).map(str::to_owned));
                        }
                        _ => self.names(value),
                    }
                }
            }
            _ => {}
        }
    }
}

fn entries(secret: &Value) -> Vec<Entry> {
    let place =
        [&secret["metadata"]["namespace"], &secret["metadata"]["name"]].map(|part| part.as_str().unwrap_or("-"));
    let named = |key: &str| format!("{key} of {}", place.join("/"));
    let texts = |field: &str| {
        let entries = secret[field].as_object().into_iter().flatten();
        let texts = entries.filter_map(|(key, value)| Some((key.clone(), value.as_str()?.to_owned())));
        texts.collect::<Vec<(String, String)>>()
    };
    let encoded = texts("data")
        .into_iter()
        .filter_map(|(key, text)| Some(Entry { name: named(&key), value: crate::bytes::decode(&text).ok()? }));
    let plain =
        texts("stringData").into_iter().map(|(key, text)| Entry { name: named(&key), value: text.into_bytes() });
    encoded.chain(plain).collect()
}
