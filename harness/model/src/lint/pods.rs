//! The pods of the manifests, with indexes of their labels and of the NetworkPolicies that select them.

use super::selectors::is_misspelt;
use gauntlet_manifests::pod_template::{Place, service_account};
use gauntlet_manifests::selector::{LabelIndex, LabelSelector, SelectorIndex};
use gauntlet_manifests::{Manifest, Manifests, entries};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// Prefixes of the label keys that controllers add to their pods.
pub(super) const SET_BY_CONTROLLERS: [&str; 5] =
    ["statefulset.kubernetes.io/", "apps.kubernetes.io/", "batch.kubernetes.io/", "job-name", "controller-uid"];

/// The pods of one object in the manifests: a pod template, or a bare pod.
pub(super) struct Pods<'a> {
    pub manifest: &'a Manifest,
    pub namespace: &'a str,
    pub labels: BTreeMap<&'a str, &'a str>,
    pub spec: &'a Value,
}

/// The pods of every object that is a pod or has a pod template.
pub(super) struct AllPods<'a> {
    all: Vec<Pods<'a>>,
    by_labels: LabelIndex,
    policies: Vec<&'a Manifest>,
    by_policies: SelectorIndex,
    /// The label keys that occur in each namespace that has pods.
    keys: BTreeMap<&'a str, BTreeSet<&'a str>>,
    /// All label keys, and all labels as `key=value`.
    pub all_keys: BTreeSet<&'a str>,
    labels: Vec<String>,
    /// The names of the ServiceAccounts that pods run as.
    pub accounts: BTreeSet<&'a str>,
}

impl<'a> AllPods<'a> {
    pub fn new(manifests: &Manifests<'a>) -> Self {
        let template_pods = |manifest: &&'a Manifest| {
            let template = Place::find(&manifest.object, &Place::ALL)?.template(&manifest.object);
            let labels = entries(&template["metadata"]["labels"]);
            Some(Pods { manifest, namespace: manifest.namespace(), labels: labels.collect(), spec: &template["spec"] })
        };
        let all: Vec<Pods<'a>> = manifests.all.iter().filter_map(template_pods).collect();
        let policies: Vec<&Manifest> = manifests.by_kind("NetworkPolicy").collect();
        let selectors =
            policies.iter().map(|policy| (policy.namespace(), parse(&policy.object["spec"]["podSelector"])));
        let mut keys: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
        for pods in &all {
            keys.entry(pods.namespace).or_default().extend(pods.labels.keys());
        }
        let labels = all.iter().flat_map(|pods| &pods.labels).map(|(key, value)| format!("{key}={value}"));
        Self {
            by_labels: LabelIndex::new(all.iter().map(|pods| (pods.namespace, pods.labels.clone()))),
            by_policies: SelectorIndex::new(selectors),
            all_keys: keys.values().flatten().copied().collect(),
            labels: labels.collect::<BTreeSet<String>>().into_iter().collect(),
            accounts: all.iter().map(|pods| service_account(pods.spec)).collect(),
            keys,
            policies,
            all,
        }
    }

    pub fn iter(&self) -> impl Iterator<Item = &Pods<'a>> {
        self.all.iter()
    }

    pub fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    pub fn namespaces(&self) -> impl Iterator<Item = &'a str> {
        self.keys.keys().copied()
    }

    pub fn has_namespace(&self, namespace: &str) -> bool {
        self.keys.contains_key(namespace)
    }

    pub fn in_namespace(&self, namespace: &str) -> impl Iterator<Item = &Pods<'a>> {
        self.by_labels.in_namespace(namespace).iter().map(|at| &self.all[*at])
    }

    /// The label keys of the pods of a namespace.
    pub fn keys(&self, namespace: &str) -> impl Iterator<Item = &'a str> {
        self.keys.get(namespace).into_iter().flatten().copied()
    }

    /// Whether any pod has a label of which this one is a misspelling.
    pub fn has_label_like(&self, key: &str, value: &str) -> bool {
        let label = format!("{key}={value}");
        self.labels.iter().any(|known| is_misspelt(&label, known))
    }

    /// Pods that a selector matches. Labels that only controllers set are ignored.
    pub fn selected(&self, namespace: &str, selector: &Value) -> Vec<&Pods<'a>> {
        self.by_labels.selected(namespace, parse(selector).as_ref()).into_iter().map(|at| &self.all[at]).collect()
    }

    /// The NetworkPolicies that select these pods, in the sense of [`Self::selected`].
    pub fn policies(&self, pods: &Pods<'_>) -> Vec<&'a Manifest> {
        self.by_policies.matching(pods.namespace, &pods.labels).into_iter().map(|at| self.policies[at]).collect()
    }
}

/// Parses a selector without the labels that only controllers set.
fn parse(selector: &Value) -> Option<LabelSelector> {
    let mut selector = selector.clone();
    if let Some(labels) = selector.get_mut("matchLabels").and_then(Value::as_object_mut) {
        labels.retain(|key, _| !SET_BY_CONTROLLERS.iter().any(|prefix| key.starts_with(prefix)));
    }
    LabelSelector::from_manifest(&selector)
}
