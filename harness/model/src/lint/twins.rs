//! Finds objects that are defined twice. `kubectl apply` keeps only the last definition, and two GitOps controllers
//! that each apply one definition overwrite each other.

use super::{LintFinding, Problem};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use gauntlet_findings::built_in_check::ACCEPTED;
use gauntlet_findings::findings;
use gauntlet_manifests::namespace::CLUSTER_SCOPED;
use gauntlet_manifests::{Manifest, grouped, is_of_kubernetes, sops};
use serde_json::Value;
use std::collections::BTreeSet;

findings! {
    DefinedTwice { field: String, other_file: Option<String> } = "defined-twice" => {
        let place = other_file.as_ref().map(|file| format!(", also in {file}")).unwrap_or_default();
        format!("it is defined twice{place}, with a different {field}; one definition replaces the other")
    };
}

/// Annotations that make a second definition harmless. Hooks exist only for a while, and Flux's `ssa` annotation
/// (unless it is `Override`) applies an object without replacing the other definition.
const NOT_EXCLUSIVE: [&str; 3] = ["helm.sh/hook", "argocd.argoproj.io/hook", "kustomize.toolkit.fluxcd.io/ssa"];

/// The key by which duplicate definitions are recognised. `None` for an object that overwrites no other, such as a
/// hook.
pub fn identity(manifest: &Manifest) -> Option<[&str; 4]> {
    let annotation = |name: &str| manifest.object["metadata"]["annotations"][name].as_str();
    let is_exclusive =
        NOT_EXCLUSIVE.into_iter().filter_map(annotation).all(|value| value.eq_ignore_ascii_case("override"));
    let is_of_cluster = is_of_kubernetes(manifest.group()) && CLUSTER_SCOPED.contains(&manifest.kind());
    let id =
        [manifest.group(), manifest.kind(), if is_of_cluster { "" } else { manifest.namespace() }, manifest.name()];
    (is_exclusive && !manifest.name().is_empty()).then_some(id)
}

/// Splits the manifests into the last definition of each object, and the earlier definitions that are overwritten.
pub fn split(manifests: Vec<Manifest>) -> (Vec<Manifest>, Vec<Manifest>) {
    let mut seen = BTreeSet::new();
    let mut is_last: Vec<bool> =
        manifests.iter().rev().map(|manifest| identity(manifest).is_none_or(|id| seen.insert(id))).collect();
    manifests.into_iter().partition(|_| is_last.pop() == Some(true))
}

/// Reports each object whose definitions differ. The finding points to the last definition.
pub fn findings(manifests: &[Manifest]) -> Vec<LintFinding<'_>> {
    by_object(manifests).filter_map(|definitions| finding(&definitions)).collect()
}

/// All definitions of the objects whose definitions differ. [`findings()`] returns the same result for these as for all
/// manifests.
pub fn definitions(manifests: &[Manifest]) -> Vec<Value> {
    by_object(manifests)
        .filter(|all| finding(all).is_some())
        .flatten()
        .map(|manifest| manifest.object.clone())
        .collect()
}

fn by_object(manifests: &[Manifest]) -> impl Iterator<Item = Vec<&Manifest>> {
    grouped(manifests.iter().filter_map(|manifest| Some((identity(manifest)?, manifest)))).into_values()
}

fn finding<'a>(definitions: &[&'a Manifest]) -> Option<LintFinding<'a>> {
    // Several applications may each declare a bare Namespace, only to ensure that it exists.
    let is_bare =
        |manifest: &Manifest| ["labels", "annotations"].iter().all(|key| manifest.object["metadata"][key].is_null());
    let mut definitions =
        definitions.iter().copied().filter(|definition| definition.kind() != "Namespace" || !is_bare(definition));
    let manifest = definitions.next_back()?;
    let fields = |other: &'a Manifest| {
        differences("", &stored(other), &stored(manifest)).into_iter().map(move |difference| (difference, other))
    };
    let (field, other) = definitions.flat_map(fields).min_by_key(|(field, _)| field.starts_with("metadata."))?;
    // Differences in metadata are only warnings. So are CRDs, because Helm skips a CRD in `crds/` that the cluster
    // already has.
    let is_warning = field.starts_with("metadata.") || manifest.kind() == "CustomResourceDefinition";
    let other_file = Some(other.file.clone()).filter(|file| *file != manifest.file);
    let problem = Problem::new(field.clone(), DefinedTwice { field, other_file });
    Some(LintFinding { breaks: ACCEPTED, manifest, problem: Problem { is_warning, ..problem } })
}

/// Returns the object as the API server would store it, with a Secret's `stringData` moved into `data`.
fn stored(manifest: &Manifest) -> Value {
    let mut object = manifest.object.clone();
    let is_secret = manifest.kind() == "Secret" && (object["data"].is_object() || object["data"].is_null());
    for (key, value) in manifest.object["stringData"].as_object().filter(|_| is_secret).into_iter().flatten() {
        let encoded = value.as_str().filter(|_| !is_ciphertext(value)).map(|text| BASE64.encode(text).into());
        object["data"][key] = encoded.unwrap_or_else(|| value.clone());
        object["stringData"] = Value::Null;
    }
    object
}

/// Whether SOPS has encrypted the value. Such values cannot be compared, because equal values have different
/// ciphertexts.
fn is_ciphertext(value: &Value) -> bool {
    value.as_str().is_some_and(sops::is_encrypted)
}

/// The paths of the fields that differ. Values are left out, since they may be secret.
fn differences(path: &str, one: &Value, other: &Value) -> Vec<String> {
    if one == other
        || ["metadata.namespace", "status", "sops"].contains(&path)
        || [one, other].into_iter().any(is_ciphertext)
    {
        return vec![];
    }
    if [one, other].iter().any(|value| !value.is_object() && !value.is_null()) {
        return vec![path.to_owned()];
    }
    let keys: BTreeSet<&String> =
        [one, other].into_iter().filter_map(Value::as_object).flat_map(|fields| fields.keys()).collect();
    let below = |key: &String| differences(format!("{path}.{key}").trim_start_matches('.'), &one[key], &other[key]);
    keys.into_iter().flat_map(below).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_manifests::yaml;

    #[test]
    fn only_definitions_that_replace_each_other_with_an_effect_are_errors() {
        for (kind, metadata, value, expected) in [
            ("Secret", "", "other", Some(("data.key", false))),
            ("Secret", "labels: {a: b}", "other", Some(("data.key", false))),
            ("Secret", "labels: {a: b}", "same", Some(("metadata.labels.a", true))),
            ("Secret", "namespace: default, labels: {}", "same", None),
            ("Secret", "namespace: shop", "other", None),
            ("Secret", "annotations: {helm.sh/hook: pre-install}", "other", None),
            ("ClusterRole", "namespace: shop", "other", Some(("data.key", false))),
            ("Namespace", "labels: {a: b}", "same", None),
        ] {
            let object = |metadata, value| {
                format!("{{kind: {kind}, metadata: {{name: a, {metadata}}}, data: {{key: {value}}}}}")
            };
            let text = [object("", "same"), object(metadata, value)].join("\n---\n");
            let manifests = Manifest::rendered(&yaml::parse_all("all.yaml", &text).unwrap());
            let found = findings(&manifests);
            assert_eq!(
                found.first().map(|finding| (finding.problem.about.as_str(), finding.problem.is_warning)),
                expected,
                "{text}"
            );
            assert_eq!(definitions(&manifests).len(), 2 * found.len());
        }
    }
}
