//! The objects of one cluster that declarations refer to: sources, ConfigMaps and Secrets.

use crate::gitops::kinds::is_source;
use crate::gitops::shape::{entries, stated, text};
use crate::{Manifest, Manifests, list, secret_source, sops};
use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Reference {
    pub kind: String,
    pub namespace: String,
    pub name: String,
}

impl Reference {
    pub fn to(manifest: &Manifest) -> Self {
        Self { kind: manifest.kind().into(), namespace: manifest.namespace().into(), name: manifest.name().into() }
    }

    /// Reads a `{kind, namespace, name}` reference. The kind and namespace default to the owner's.
    pub(crate) fn written(value: &Value, owner: &Manifest) -> Self {
        let kind = stated(&value["kind"]).unwrap_or(owner.kind()).to_owned();
        let namespace = stated(&value["namespace"]).unwrap_or(owner.namespace()).to_owned();
        Self { kind, namespace, name: text(&value["name"]) }
    }
}

impl fmt::Display for Reference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}/{}", self.kind, self.namespace, self.name)
    }
}

/// The content of a ConfigMap or a Secret.
pub(crate) struct Data {
    /// `None` for a value that is encrypted, or kept outside of the repository.
    pub values: BTreeMap<String, Option<String>>,
    /// Whether `values` has all of the object's keys.
    pub is_complete: bool,
}

#[derive(Default)]
pub struct Objects {
    sources: BTreeMap<Reference, Manifest>,
    elsewhere: Vec<Manifest>,
    data: BTreeMap<Reference, Data>,
    pub(crate) api_versions: BTreeSet<String>,
}

impl Objects {
    /// `elsewhere` has the Flux sources from all files of the repository. They are the fallback when a referenced
    /// source is not among this cluster's objects.
    pub fn new(elsewhere: Vec<Manifest>) -> Self {
        Self { elsewhere, ..Self::default() }
    }

    pub fn add(&mut self, manifests: &[Manifest]) {
        for source in secret_source::sources(&Manifests::new(manifests)) {
            let values = source.keys.keys().map(|key| (key.clone(), None)).collect();
            let secret =
                Reference { kind: "Secret".into(), namespace: source.namespace.into(), name: source.name.into() };
            self.data.insert(secret, Data { values, is_complete: source.is_complete });
        }
        for manifest in manifests {
            let reference = Reference::to(manifest);
            let spec = &manifest.object["spec"];
            match manifest.kind() {
                "ConfigMap" | "Secret" => drop(self.data.insert(reference, data(manifest))),
                "CustomResourceDefinition" => self.api_versions.extend(api_versions(spec)),
                "ArtifactGenerator" => self.sources.extend(list(spec, "artifacts").map(|artifact| {
                    let kind = "ExternalArtifact".to_owned();
                    (Reference { kind, ..Reference::written(artifact, manifest) }, manifest.clone())
                })),
                _ if is_source(manifest) => drop(self.sources.insert(reference, manifest.clone())),
                _ => {}
            }
        }
    }

    pub fn has(&self, reference: &Reference) -> bool {
        self.sources.contains_key(reference) || self.data.contains_key(reference)
    }

    /// The source that a reference names. For an ExternalArtifact, returns its generator.
    pub(crate) fn source(&self, reference: &Reference) -> Option<&Manifest> {
        self.sources.get(reference).or_else(|| {
            let same_name = self
                .elsewhere
                .iter()
                .filter(|manifest| manifest.kind() == reference.kind && manifest.name() == reference.name);
            let mut found = same_name.filter(|manifest| {
                manifest.stated_namespace().is_none_or(|namespace| namespace == reference.namespace)
            });
            let first = found.next()?;
            found.all(|other| other.object["spec"] == first.object["spec"]).then_some(first)
        })
    }

    pub(crate) fn has_git_source(&self) -> bool {
        self.sources.keys().any(|source| source.kind == "GitRepository")
    }

    pub(crate) fn data(&self, reference: &Reference) -> Option<&Data> {
        self.data.get(reference)
    }
}

fn data(manifest: &Manifest) -> Data {
    let decoded = |value: &Value| match manifest.kind() {
        "Secret" => String::from_utf8(BASE64_STANDARD.decode(text(value).replace('\n', "")).ok()?).ok(),
        _ => Some(text(value)),
    };
    let data = entries(&manifest.object["data"]).map(|(key, value)| (key, decoded(value)));
    let all = data.chain(entries(&manifest.object["stringData"]).map(|(key, value)| (key, Some(text(value)))));
    let values = all.map(|(key, value)| (key.clone(), value.filter(|value| !sops::is_encrypted(value)))).collect();
    Data { values, is_complete: true }
}

/// The entries that a CustomResourceDefinition adds to Helm's `.Capabilities.APIVersions`.
fn api_versions(spec: &Value) -> impl Iterator<Item = String> {
    let versions = list(spec, "versions").map(|version| format!("{}/{}", text(&spec["group"]), text(&version["name"])));
    versions.flat_map(|version| [format!("{version}/{}", text(&spec["names"]["kind"])), version])
}
