//! Recognises the files that hold manifests, by their names and by their content.

use gauntlet_findings::suggest;
use gauntlet_manifests::gitops::checkout::has_extension;
use gauntlet_manifests::{is_of_kubernetes, sops, yaml};
use serde_json::Value;
use std::path::Path;

/// Prefixes of `apiVersion` in files that look like manifests, but configure a program and are never applied to a
/// cluster.
const NOT_FOR_CLUSTERS: [&str; 9] = [
    "skaffold/",
    "kustomize.config.k8s.io",
    "builtin",
    "kind.x-k8s.io",
    "k3d.io",
    "eksctl.io",
    "kpt.dev",
    "backstage.io",
    "v1alpha1",
];

/// Whether a text appears to contain Kubernetes objects, even if it is not valid YAML.
pub fn looks_like_manifests(text: &str) -> bool {
    ["apiVersion", "kind", "metadata"].iter().all(|key| has_key_with_prefix(text, key, ""))
        || yaml::parse_all("", text).is_ok_and(|documents| documents.iter().any(is_object))
}

/// The documents of a YAML file; `None` if it cannot be read or parsed.
pub fn documents_of(file: &Path) -> Option<Vec<Value>> {
    yaml::parse_all("", &gauntlet_machine::confinement::text_of(file).ok()?).ok()
}

/// Whether a file has Kubernetes objects, or a syntax error in what appear to be some.
pub fn has_manifests(file: &Path) -> bool {
    let Ok(text) = gauntlet_machine::confinement::text_of(file) else { return false };
    match yaml::parse_all("", &text) {
        Ok(documents) => documents.iter().any(is_object),
        Err(_) => looks_like_manifests(&text),
    }
}

/// Whether a document is meant for a cluster. False for a fully encrypted document, whose kind cannot be read.
pub fn is_object(document: &Value) -> bool {
    let [version, kind] = ["apiVersion", "kind"].map(|key| document[key].as_str().unwrap_or_default());
    let is_not_for_cluster =
        sops::is_encrypted(kind) || NOT_FOR_CLUSTERS.iter().any(|start| version.starts_with(start));
    // A document that lacks `metadata` still counts as an object if it has `spec`, `data` or a misspelling of
    // `metadata`. This excludes configuration files, such as a kubeconfig or an audit policy, which have a `kind` but
    // none of these keys.
    let is_object_key =
        |key: &String| ["spec", "data"].contains(&key.as_str()) || suggest::misspelt(key, &["metadata"]).is_some();
    let lacks_metadata = ![version, kind].contains(&"")
        && version.split_once('/').map_or(version == "v1", |(group, _)| is_of_kubernetes(group))
        && document.as_object().is_some_and(|fields| fields.keys().any(is_object_key));
    [version, kind] != ["", ""] && (document.get("metadata").is_some() || lacks_metadata) && !is_not_for_cluster
}

/// Whether YAML, JSON or a template contains `key` with a value that begins with `start`.
pub fn has_key_with_prefix(text: &str, key: &str, start: &str) -> bool {
    let mut values = text.split(key).skip(1).filter_map(|rest| rest.trim_start_matches(['"', ' ']).strip_prefix(':'));
    values.any(|value| value.trim_start_matches([' ', '"', '\'']).starts_with(start))
}

/// Whether a file is hidden and has no manifests, like `.gitlab-ci.yml`. Hidden manifests are read, as by `kubectl`.
pub fn is_hidden_setting(file: &Path) -> bool {
    is_hidden(file) && !(has_manifest_extension(file) && has_manifests(file))
}

pub fn is_hidden(path: &Path) -> bool {
    path.file_name().is_some_and(|name| name.to_string_lossy().starts_with('.'))
}

/// Whether `kubectl` reads a file of this name when it is given the directory.
pub fn has_manifest_extension(file: &Path) -> bool {
    has_extension(file, &["yaml", "yml", "json"])
}
