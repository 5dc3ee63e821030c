//! Finds objects by their kind, their name, and what they select or refer to. Rules ask such questions for every
//! object, so none of them may take a pass over all objects. Every answer is in the order of the manifests.

use super::autoscaler::scaling;
use super::selector::{LabelSelector, SelectorIndex};
use super::workload::Workload;
use super::{Manifest, Manifests, list, replacement};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// Collects the values that share a key, and keeps their order.
pub fn grouped<K: Ord, V>(entries: impl IntoIterator<Item = (K, V)>) -> BTreeMap<K, Vec<V>> {
    let mut groups: BTreeMap<K, Vec<V>> = BTreeMap::new();
    for (key, value) in entries {
        groups.entry(key).or_default().push(value);
    }
    groups
}

/// The objects of one kind.
#[derive(Default)]
struct Kind<'a> {
    all: Vec<&'a Manifest>,
    by_name: BTreeMap<&'a str, Vec<&'a Manifest>>,
    by_namespace: BTreeMap<&'a str, Vec<&'a Manifest>>,
    /// The first object of each namespace and name.
    by_place: BTreeMap<(&'a str, &'a str), &'a Manifest>,
    /// The selectors of `all`, for kinds that select pods.
    selectors: SelectorIndex,
}

pub(super) struct Index<'a> {
    kinds: BTreeMap<&'a str, Kind<'a>>,
    /// The autoscalers, by the namespace, the kind and the name of their target.
    scalers: BTreeMap<[String; 3], Vec<&'a Manifest>>,
    /// The Services that stand in for hosts outside of the cluster.
    replacements: Vec<&'a Manifest>,
    /// The RoleBindings, then the ClusterRoleBindings, and their positions by the name of each subject.
    bindings: Vec<&'a Manifest>,
    subjects: BTreeMap<&'a str, Vec<usize>>,
    /// The workloads and bare pods that use a Secret, by its namespace and name.
    secret_users: BTreeMap<(&'a str, &'a str), Vec<Workload<'a>>>,
}

impl<'a> Index<'a> {
    pub fn new(all: &[&'a Manifest]) -> Self {
        let mut kinds: BTreeMap<&str, Kind<'a>> = BTreeMap::new();
        for manifest in all.iter().copied() {
            let kind = kinds.entry(manifest.kind()).or_default();
            let name = manifest.name();
            let namespace = manifest.namespace();
            kind.all.push(manifest);
            kind.by_name.entry(name).or_default().push(manifest);
            kind.by_namespace.entry(namespace).or_default().push(manifest);
            kind.by_place.entry((namespace, name)).or_insert(manifest);
        }
        for (name, key, parse) in [
            ("Service", "selector", LabelSelector::from_service as fn(&Value) -> Option<LabelSelector>),
            ("PodDisruptionBudget", "selector", LabelSelector::from_manifest),
            ("NetworkPolicy", "podSelector", LabelSelector::from_manifest),
        ] {
            let Some(kind) = kinds.get_mut(name) else { continue };
            let selectors =
                kind.all.iter().map(|manifest| (manifest.namespace(), parse(&manifest.object["spec"][key])));
            kind.selectors = SelectorIndex::new(selectors);
        }
        let of_kind = |name: &str| kinds.get(name).into_iter().flat_map(|kind| kind.all.iter().copied());
        let scalers = grouped(all.iter().filter_map(|scaler| {
            let target = &scaling(scaler)?["scaleTargetRef"];
            Some(([scaler.namespace(), target["kind"].as_str()?, target["name"].as_str()?].map(str::to_owned), *scaler))
        }));
        let replacements =
            of_kind("Service").filter(|service| !replacement::hosts(&service.object).is_empty()).collect();
        let bindings: Vec<&Manifest> = of_kind("RoleBinding").chain(of_kind("ClusterRoleBinding")).collect();
        let subjects = grouped(bindings.iter().copied().enumerate().flat_map(|(at, binding)| {
            list(&binding.object, "subjects").map(move |subject| (subject["name"].as_str().unwrap_or_default(), at))
        }));
        let workloads = all.iter().copied().filter_map(Workload::from_any);
        let secret_users = grouped(workloads.flat_map(|workload| {
            let names: BTreeSet<&str> = workload.secrets().map(|secret| secret.name).collect();
            names.into_iter().map(move |name| ((workload.namespace, name), workload))
        }));
        Self { kinds, scalers, replacements, bindings, subjects, secret_users }
    }
}

impl<'a> Manifests<'a> {
    /// The kinds of which there are objects, in alphabetical order.
    pub fn kinds(&self) -> impl Iterator<Item = &'a str> {
        self.index.kinds.keys().copied()
    }

    pub fn by_kind(&self, kind: &str) -> impl Iterator<Item = &'a Manifest> {
        self.index.kinds.get(kind).into_iter().flat_map(|kind| kind.all.iter().copied())
    }

    /// The objects of that kind and name, in any namespace.
    pub fn named(&self, kind: &str, name: &str) -> impl Iterator<Item = &'a Manifest> {
        self.index.kinds.get(kind).and_then(|kind| kind.by_name.get(name)).into_iter().flatten().copied()
    }

    /// The objects of that kind in a namespace.
    pub fn in_namespace(&self, kind: &str, namespace: &str) -> impl Iterator<Item = &'a Manifest> {
        self.index.kinds.get(kind).and_then(|kind| kind.by_namespace.get(namespace)).into_iter().flatten().copied()
    }

    /// The first object of that kind and name.
    pub fn find(&self, kind: &str, namespace: &str, name: &str) -> Option<&'a Manifest> {
        self.index.kinds.get(kind)?.by_place.get(&(namespace, name)).copied()
    }

    /// The Services, PodDisruptionBudgets or NetworkPolicies of a namespace that select any of these pods, which are
    /// given by their labels.
    pub fn selecting<'l>(
        &self,
        kind: &str,
        namespace: &str,
        pods: impl IntoIterator<Item = &'l BTreeMap<&'l str, &'l str>>,
    ) -> Vec<&'a Manifest> {
        let Some(kind) = self.index.kinds.get(kind) else { return vec![] };
        let found: BTreeSet<usize> =
            pods.into_iter().flat_map(|labels| kind.selectors.matching(namespace, labels)).collect();
        found.into_iter().map(|at| kind.all[at]).collect()
    }

    /// The Services in front of a workload.
    pub fn services(&self, workload: &Workload<'a>) -> impl Iterator<Item = &'a Manifest> {
        self.selecting("Service", workload.namespace, [&workload.labels()]).into_iter()
    }

    /// The NetworkPolicies that select a workload's pods.
    pub fn policies(&self, workload: &Workload<'_>) -> Vec<&'a Manifest> {
        self.selecting("NetworkPolicy", workload.namespace, [&workload.labels()])
    }

    /// The PodDisruptionBudgets that select a workload's pods.
    pub fn pdbs(&self, workload: &Workload<'_>) -> Vec<&'a Manifest> {
        self.selecting("PodDisruptionBudget", workload.namespace, [&workload.labels()])
    }

    /// The workloads in a namespace whose pods a selector matches.
    pub fn selected(&self, namespace: &str, selector: &Value) -> impl Iterator<Item = &Workload<'a>> {
        let found = self.pods.selected(namespace, LabelSelector::from_manifest(selector).as_ref());
        found.into_iter().map(|at| &self.workloads[at])
    }

    /// The workloads whose pods a Service selects.
    pub fn behind(&self, service: &Manifest) -> impl Iterator<Item = &Workload<'a>> {
        let selector = LabelSelector::from_service(&service.object["spec"]["selector"]);
        self.pods.selected(service.namespace(), selector.as_ref()).into_iter().map(|at| &self.workloads[at])
    }

    /// The HorizontalPodAutoscalers and KEDA's ScaledObjects that target a workload.
    pub fn scalers(&self, workload: &Workload<'_>) -> impl Iterator<Item = &'a Manifest> + use<'a, '_> {
        let target = [workload.namespace, workload.kind, workload.name].map(str::to_owned);
        self.index.scalers.get(&target).into_iter().flatten().copied()
    }

    /// The Services that stand in for hosts outside of the cluster.
    pub fn replacements(&self) -> &[&'a Manifest] {
        &self.index.replacements
    }

    /// The RoleBindings, then the ClusterRoleBindings, that have a subject with one of these names.
    pub fn bindings_of(&self, names: &[&str]) -> Vec<&'a Manifest> {
        let found = names.iter().filter_map(|name| self.index.subjects.get(*name)).flatten();
        found.collect::<BTreeSet<_>>().into_iter().map(|at| self.index.bindings[*at]).collect()
    }

    /// The workloads and bare pods that use a Secret.
    pub fn users_of_secret(&self, namespace: &str, name: &str) -> Vec<Workload<'a>> {
        self.index.secret_users.get(&(namespace, name)).cloned().unwrap_or_default()
    }
}
