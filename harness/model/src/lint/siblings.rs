//! Guesses whether a missing object is supplied by another application in the cluster, one whose manifests Gauntlet
//! could not read in full.

use super::Lint;
use gauntlet_manifests::{Manifest, Manifests, grouped, is_of_kubernetes, list};
use serde_json::Value;
use std::collections::BTreeSet;

/// An application, or one of its objects, whose rendered manifests are unknown. An example is a remote Helm chart.
#[derive(Debug, Clone)]
pub struct Unread {
    application: String,
    /// The namespace of the application's objects. `None` if they may be in any namespace.
    namespace: Option<String>,
    /// The names after which the application's objects may be named: the name of the application itself, of its
    /// release, of its chart or of a remote base.
    stems: BTreeSet<String>,
    /// The strings that occur in the application's Helm values and local files.
    mentioned: BTreeSet<String>,
    /// Whether the application's objects may have any name. This is false for a chart, whose object names are assumed
    /// to come from `stems` or `mentioned`.
    has_any_name: bool,
}

/// The keys whose values are used as prefixes in the names of a chart's objects.
const STEMS: [&str; 4] = ["chart", "releaseName", "nameOverride", "fullnameOverride"];

/// The keys by which Flux, Argo CD and kustomize name a chart.
const CHARTS: [&str; 4] = ["chart", "chartRef", "helm", "helmCharts"];

impl Unread {
    /// Describes an application of which only `documents` are known: its declaration, and the files that could be read.
    pub fn from_documents(application: &str, namespace: Option<&str>, documents: &[Value]) -> Self {
        let addresses = documents.iter().flat_map(|document| list(document, "resources")).filter_map(Value::as_str);
        let base_url_parts =
            addresses.filter(|address| address.contains([':', '?'])).flat_map(|address| address.split(['/', '?', '.']));
        let declared = documents.first().and_then(|document| document["metadata"]["name"].as_str());
        let stems = application.rsplit('/').take(1).chain(declared).chain(base_url_parts);
        let mut unread = Self {
            application: application.to_owned(),
            namespace: namespace.map(str::to_owned),
            stems: stems.map(str::to_owned).collect(),
            mentioned: BTreeSet::new(),
            has_any_name: !documents.is_empty(),
        };
        for manifest in Manifest::rendered(documents) {
            let object = &manifest.object;
            if manifest.name().is_empty() || !is_of_kubernetes(manifest.group()) {
                unread.learn("", object);
            } else {
                // Read only the metadata. The rest may name objects that this application uses but does not supply.
                unread.learn("", &object["metadata"]);
                unread.learn("", &object["spec"]["template"]["metadata"]);
            }
        }
        unread
    }

    /// Describes an object that may change in unknown ways before it is applied, for example by variable substitution.
    pub fn from_object(application: &str, manifest: &Manifest) -> Self {
        let namespace = Some(manifest.namespace()).filter(|namespace| !namespace.contains('$'));
        let known = Self::from_documents(manifest.name(), namespace, &[]);
        let labels = manifest.object["spec"]["template"]["metadata"]["labels"].as_object();
        let mentioned =
            labels.into_iter().flatten().filter_map(|(_, value)| value.as_str()).map(str::to_owned).collect();
        Self { application: application.to_owned(), mentioned, has_any_name: manifest.name().contains('$'), ..known }
    }

    /// Collects stems and mentioned strings from `value`, which is found under `key`.
    fn learn(&mut self, key: &str, value: &Value) {
        self.has_any_name &= !CHARTS.contains(&key);
        match value {
            Value::Array(items) => items.iter().for_each(|item| self.learn(key, item)),
            Value::Object(fields) => fields.iter().for_each(|(key, field)| self.learn(key, field)),
            Value::String(text) if STEMS.contains(&key) => self.stems.extend(text.rsplit('/').next().map(Into::into)),
            // Argo CD stores Helm values as one string.
            Value::String(text) => self.mentioned.extend(text.split([' ', '\n', '"', '\'']).map(str::to_owned)),
            _ => {}
        }
    }

    /// Whether `name` contains one of the stems as whole hyphen-separated words, as `cache-master` contains `cache`.
    fn has_stem(&self, name: &str) -> bool {
        self.stems.iter().any(|stem| format!("-{name}-").contains(&format!("-{stem}-")))
    }

    /// Whether the application may have an object in `namespace` with one of these names or label values. If `names` is
    /// empty, any object counts.
    fn may_have(&self, namespace: &str, names: &[&str]) -> bool {
        let is_related = names.iter().any(|name| self.has_stem(name) || self.mentioned.contains(*name));
        let is_own_namespace = self
            .namespace
            .as_ref()
            .map_or_else(|| self.has_stem(namespace), |own_namespace| own_namespace == namespace);
        match is_own_namespace {
            true => is_related || self.has_any_name || names.is_empty(),
            false => is_related && (self.namespace.is_none() || self.mentioned.contains(namespace)),
        }
    }
}

impl Lint<'_, '_> {
    /// The name of the [`Unread`] application that most likely has an object with one of these names or label values.
    pub(super) fn unread_supplier(&self, namespace: &str, names: &[&str]) -> Option<&str> {
        // If no pods are known in the namespace, its routes and PDBs must be for an unread application.
        let required = if self.pods.has_namespace(namespace) { names } else { &[] };
        let possible = self
            .unread?
            .iter()
            .filter(|unread| unread.may_have(namespace, names) || unread.may_have(namespace, required));
        Some(&possible.min_by_key(|unread| !names.iter().any(|name| unread.has_stem(name)))?.application)
    }
}

/// Whether the manifest is a Flux or Argo CD object. What such an object deploys is either known or [`Unread`].
pub(super) fn is_followed(manifest: &Manifest) -> bool {
    manifest.group().ends_with(".fluxcd.io")
        || (manifest.group() == "argoproj.io" && manifest.kind().starts_with("App"))
}

/// Returns a copy of the manifests that also has the workloads that were set aside as unusable only because another
/// namespace has a workload of the same name. Contracts cannot tell such workloads apart, but lint rules can.
pub(super) fn with_duplicate_names<'a>(manifests: &Manifests<'a>) -> Manifests<'a> {
    let mut workloads = manifests.workloads.clone();
    let mut unusable = Vec::new();
    let mut namespaces = grouped(workloads.iter().map(|workload| (workload.name, workload.namespace)));
    for (workload, why) in manifests.unusable.iter().cloned() {
        match namespaces.get_mut(workload.name) {
            Some(taken) if !taken.contains(&workload.namespace) && !workload.labels().is_empty() => {
                taken.push(workload.namespace);
                workloads.push(workload);
            }
            _ => unusable.push((workload, why)),
        }
    }
    manifests.with_workloads(workloads, unusable)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn an_unread_chart_may_have_only_what_is_named_after_it_or_in_its_values() {
        let release = json!({"spec": {"chart": {"spec": {"chart": "redis"}}, "values": {"extra": "tuning"}}});
        let unread = Unread::from_documents("live/cache", Some("shop"), &[release]);
        for (name, expected) in [("cache-master", true), ("redis", true), ("tuning", true), ("settings", false)] {
            assert_eq!(unread.may_have("shop", &[name]), expected, "{name}");
            assert!(!unread.may_have("market", &[name]), "{name}");
        }
    }

    #[test]
    fn unread_manifests_may_have_anything_in_their_namespace() {
        let unread = Unread::from_documents("team", Some("shop"), &[json!({"spec": {"path": "deploy"}})]);
        assert_eq!(["shop", "market"].map(|namespace| unread.may_have(namespace, &["settings"])), [true, false]);
    }
}
