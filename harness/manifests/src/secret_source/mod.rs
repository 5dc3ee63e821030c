//! *Sources* of Secrets: objects that say which keys a Secret has, but do not show their values. These are Secrets that
//! SOPS has encrypted, SealedSecrets and ExternalSecrets.
//!
//! - `external`: ExternalSecrets and ClusterExternalSecrets
//! - `template`: values that are put together from others

mod external;
mod template;
#[cfg(test)]
mod tests;

use super::{Manifest, Manifests, sops};
use crate::bytes;
use serde_json::Value;
use std::collections::BTreeMap;

/// What the manifests say about one Secret. This type has no `Debug`, since it may contain passwords.
pub struct SecretSource<'a> {
    /// The first object that supplies the Secret.
    pub manifest: &'a Manifest,
    /// The other objects that write to the same Secret, including any unencrypted Secret with the same name.
    pub merged: Vec<&'a Manifest>,
    pub namespace: &'a str,
    pub name: &'a str,
    /// The part of the manifest that gives the Secret's `type` and `metadata`; null if there is none.
    pub template: &'a Value,
    pub keys: BTreeMap<String, Vec<Part>>,
    /// Whether `keys` has all keys of the Secret.
    pub is_complete: bool,
    /// The [`Hidden::place`] of any key that is not in `keys`, for example the vault key that `dataFrom` extracts.
    place: String,
    /// Whether this source only adds keys to a Secret that something else creates.
    is_addition: bool,
}

/// A piece of the value of a Secret's key. A value from a template has several pieces, such as the plain text of a URL
/// and the hidden password in it.
#[derive(Clone, PartialEq, Eq)]
pub enum Part {
    Plain(String),
    Hidden(Hidden),
}

/// Identifies a value that the manifests do not show. Equal identifiers stand for the same value.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Hidden {
    /// Where the value is stored: a key in a vault, or the name of a Secret.
    pub place: String,
    /// The entry within `place`: a property of the vault key, or a key of the Secret. It may be empty.
    pub name: String,
}

impl Part {
    fn hidden(place: &str, name: &str) -> Self {
        Self::Hidden(Hidden { place: place.to_owned(), name: name.to_owned() })
    }
}

/// Finds the sources in the manifests, in the order of namespace and name. Several sources of the same Secret are
/// merged into one.
pub fn sources<'a>(manifests: &Manifests<'a>) -> Vec<SecretSource<'a>> {
    let sources_of = |manifest: &&'a Manifest| match (manifest.group(), manifest.kind()) {
        ("", "Secret") if sops::has_ciphertext(&manifest.object) => vec![SecretSource::from_secret(manifest)],
        ("bitnami.com", "SealedSecret") => vec![SecretSource::from_sealed(manifest)],
        ("external-secrets.io", _) => external::sources(manifests, manifest),
        _ => vec![],
    };
    let mut all: BTreeMap<(&str, &str), SecretSource<'a>> = BTreeMap::new();
    for source in manifests.all.iter().flat_map(sources_of) {
        match all.get_mut(&(source.namespace, source.name)) {
            Some(known) => known.merge(source),
            None => drop(all.insert((source.namespace, source.name), source)),
        }
    }
    for secret in manifests.by_kind("Secret") {
        let source = all.get_mut(&(secret.namespace(), secret.name()));
        if let Some(source) = source.filter(|_| !sops::has_ciphertext(&secret.object)) {
            source.merge(SecretSource::from_secret(secret));
        }
    }
    all.into_values()
        .map(|source| SecretSource { is_complete: source.is_complete && !source.is_addition, ..source })
        .collect()
}

impl<'a> SecretSource<'a> {
    fn new(manifest: &'a Manifest, template: &'a Value) -> Self {
        Self {
            manifest,
            merged: vec![],
            namespace: manifest.namespace(),
            name: manifest.name(),
            template,
            keys: BTreeMap::new(),
            is_complete: true,
            place: manifest.name().to_owned(),
            is_addition: false,
        }
    }

    fn from_secret(manifest: &'a Manifest) -> Self {
        let mut source = Self::new(manifest, &manifest.object);
        for field in ["data", "stringData"] {
            for (key, entry) in entries(&manifest.object[field]).filter(|(key, _)| !sops::is_metadata(key)) {
                let text = entry.as_str().filter(|_| !sops::is_ciphertext(entry)).and_then(|text| match field {
                    "data" => String::from_utf8(bytes::decode(text).ok()?).ok(),
                    _ => Some(text.to_owned()),
                });
                source.keys.insert(key.clone(), vec![text.map_or_else(|| source.hidden(key), Part::Plain)]);
            }
        }
        source
    }

    /// Reads a SealedSecret. The resulting Secret has the name and namespace of the SealedSecret, because the
    /// controller ignores those in the template.
    fn from_sealed(manifest: &'a Manifest) -> Self {
        let spec = &manifest.object["spec"];
        let mut source = Self::new(manifest, &spec["template"]);
        source.keys = entries(&spec["encryptedData"]).map(|(key, _)| (key.clone(), vec![source.hidden(key)])).collect();
        source.keys.extend(template::keys(&source));
        // The legacy field `spec.data` holds the whole Secret in encrypted form, so its keys are unknown.
        source.is_complete = spec["data"].is_null();
        source.is_addition = [&manifest.object, source.template]
            .iter()
            .any(|object| object["metadata"]["annotations"]["sealedsecrets.bitnami.com/patch"] == "true");
        source
    }

    /// Merges another source of the same Secret into this one. If both have a key, the value from `other` wins, unless
    /// that value is empty or `self.is_addition` is set.
    fn merge(&mut self, other: Self) {
        for (key, parts) in other.keys {
            let is_weaker = self.is_addition || parts == [Part::Plain(String::new())];
            if !is_weaker || !self.keys.contains_key(&key) {
                self.keys.insert(key, parts);
            }
        }
        if self.is_addition {
            self.template = other.template;
        }
        self.is_complete &= other.is_complete;
        self.is_addition &= other.is_addition;
        self.merged.push(other.manifest);
    }

    /// Returns the placeholder for the unknown value of `key`.
    pub fn hidden(&self, key: &str) -> Part {
        Part::hidden(&self.place, key)
    }

    /// Whether the Secret is certain not to have this key.
    pub fn lacks(&self, key: &str) -> bool {
        self.is_complete && !self.keys.contains_key(key)
    }

    /// Returns the name of the tool that hides the values: `SOPS`, or the kind of the custom resource, such as
    /// `SealedSecret`.
    pub fn tool(&self) -> &'a str {
        if self.manifest.kind() == "Secret" { "SOPS" } else { self.manifest.kind() }
    }

    /// Whether an operator among these manifests can fill the Secret, without a private key or an outside vault.
    pub fn is_self_contained(&self, manifests: &Manifests<'_>) -> bool {
        self.merged.is_empty() && external::is_self_contained(manifests, self.manifest)
    }
}

fn entries(map: &Value) -> impl Iterator<Item = (&String, &Value)> {
    map.as_object().into_iter().flatten()
}
