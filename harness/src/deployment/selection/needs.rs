//! Finds an application's *suppliers*. If an application refers to an object that it does not contain, the supplier is
//! the sibling (an application of the same cluster) that provides the object.

use super::position;
use crate::deployment::repository::Application;
use gauntlet_manifests::address::service_names;
use gauntlet_manifests::pod_template::service_account;
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, Manifests, custom, is_of_kubernetes, list, rights, secret_source};
use gauntlet_model::connections::{Graph, Peer, declared};
use serde_json::Value;
use std::collections::BTreeSet;

/// These two stand in for the `kind` of a [`Reference`] to a custom resource's CRD, or to its operator.
const DEFINITION: &str = "the definition of";
const OPERATOR: &str = "the operator of";

/// Objects that exist in every cluster.
const BUILT_IN: [(&str, &str); 4] = [
    ("ConfigMap", "kube-root-ca.crt"),
    ("ServiceAccount", "default"),
    ("Service", "kubernetes"),
    ("Service", "kube-dns"),
];

/// An application that contains an object which another application refers to.
#[derive(Clone)]
pub struct Supplier {
    /// The index of the application.
    pub at: usize,
    /// The object that the application supplies, such as `ConfigMap settings`.
    pub of: String,
    /// Whether the supplier must be deployed. An optional supplier is not added to the run, but if it is deployed for
    /// another reason, it affects the order.
    pub is_required: bool,
    /// Whether the supplied object is a CRD. The API server refuses objects of that kind until the supplier is
    /// deployed.
    pub defines_kind: bool,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Reference {
    kind: String,
    /// Empty for a cluster-scoped object.
    namespace: String,
    name: String,
}

impl Reference {
    fn new(kind: &str, namespace: &str, name: &str) -> Self {
        let namespace = if kind.starts_with("ClusterRole") || kind.ends_with("Class") { "" } else { namespace };
        Self { kind: kind.to_owned(), namespace: namespace.to_owned(), name: name.to_owned() }
    }

    fn from_manifest(manifest: &Manifest) -> Self {
        Self::new(manifest.kind(), manifest.namespace(), manifest.name())
    }

    /// Whether the referenced name contains the name of `other`, as `db-password` contains `db`. Charts and operators
    /// name their objects in this way, after the release or the custom resource.
    fn is_named_after(&self, other: &Manifest) -> bool {
        format!("-{}-", self.name).contains(&format!("-{}-", other.name()))
    }
}

/// The suppliers of each application.
pub fn suppliers(all: &[Application]) -> Vec<Vec<Supplier>> {
    let mut suppliers = vec![Vec::new(); all.len()];
    let offers: Vec<BTreeSet<Reference>> =
        all.iter().map(|application| offers(&Manifests::new(application.manifests()))).collect();
    for cluster in BTreeSet::from_iter(all.iter().map(|application| &application.cluster)) {
        let members: Vec<usize> = (0..all.len()).filter(|at| all[*at].cluster == *cluster).collect();
        let shared = all[members[0]].suppliers.iter().filter_map(|name| position(all, name));
        let siblings: Vec<usize> = members.iter().copied().chain(shared).collect();
        let cluster_manifests: Vec<Manifest> = siblings.iter().flat_map(|at| all[*at].manifests()).cloned().collect();
        let cluster_manifests = Manifests::new(&cluster_manifests);
        let calls = declared::graph(&cluster_manifests);
        for member in members {
            let references = references(&Manifests::new(all[member].manifests()), &cluster_manifests, &calls);
            for Dependency { wanted, is_required } in
                references.into_iter().filter(|dependency| !offers[member].contains(&dependency.wanted))
            {
                let certain = siblings.iter().copied().find(|at| offers[*at].contains(&wanted));
                let found = certain.or_else(|| likely(all, &siblings, &wanted)).filter(|at| *at != member);
                let doubt = if certain.is_some() { "" } else { ", which it may supply" };
                let of = format!("{} {}{doubt}", wanted.kind, wanted.name);
                let defines_kind = wanted.kind == DEFINITION;
                suppliers[member].extend(found.map(|at| Supplier { at, of, is_required, defines_kind }));
            }
        }
    }
    suppliers
}

/// Guesses which sibling supplies an object that is in no manifest. An operator may create the object for one of the
/// sibling's custom resources, or the object may be in manifests that could not be read.
fn likely(all: &[Application], siblings: &[usize], wanted: &Reference) -> Option<usize> {
    let first = |is_wanted: &dyn Fn(&Application) -> bool| siblings.iter().copied().find(|at| is_wanted(&all[*at]));
    let is_unread = |application: &Application| {
        application.content.is_err() && application.namespace.as_ref() == Some(&wanted.namespace)
    };
    let is_wanted_resource = |manifest: &Manifest| {
        manifest.namespace() == wanted.namespace
            && wanted.is_named_after(manifest)
            && !gauntlet_manifests::gitops::is_of_controller(manifest)
    };
    first(&|application| custom::active(application.manifests(), false).into_iter().any(is_wanted_resource))
        .or_else(|| {
            first(&|application| {
                is_unread(application)
                    && application.declaration.iter().any(|declaration| wanted.is_named_after(declaration))
            })
        })
        // Do not attribute a Secret to an arbitrary unread sibling: Gauntlet generates missing Secrets.
        .or_else(|| first(&is_unread).filter(|_| wanted.kind != "Secret"))
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// Returns everything that these manifests can supply to other applications: their objects, the Secrets that they
/// generate and the kinds that their CRDs define. If they contain a workload, and a role that may update objects of an
/// API group, they also count as the operator of that group.
fn offers(manifests: &Manifests<'_>) -> BTreeSet<Reference> {
    let mut offers: BTreeSet<Reference> = manifests.all.iter().copied().map(Reference::from_manifest).collect();
    offers.extend(
        secret_source::sources(manifests).iter().map(|source| Reference::new("Secret", source.namespace, source.name)),
    );
    for spec in manifests.by_kind("CustomResourceDefinition").map(|definition| &definition.object["spec"]) {
        offers.insert(definition(text(&spec["names"]["kind"]), text(&spec["group"])));
    }
    let roles =
        manifests.by_kind("ClusterRole").chain(manifests.by_kind("Role")).filter(|_| !manifests.workloads.is_empty());
    let writes = |rule: &&Value| list(rule, "verbs").any(|verb| ["update", "patch", "*"].contains(&text(verb)));
    let groups =
        roles.flat_map(|role| list(&role.object, "rules")).filter(writes).flat_map(|rule| list(rule, "apiGroups"));
    offers.extend(groups.map(|group| Reference::new(OPERATOR, "", text(group))));
    offers
}

fn definition(kind: &str, group: &str) -> Reference {
    Reference::new(DEFINITION, "", &format!("{kind}.{group}"))
}

/// An object that an application refers to.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Dependency {
    wanted: Reference,
    /// See [`Supplier::is_required`].
    is_required: bool,
}

/// Returns the objects that an application's `manifests` refer to. `cluster_manifests` are those of all applications on
/// the same cluster.
fn references(manifests: &Manifests<'_>, cluster_manifests: &Manifests<'_>, calls: &Graph) -> BTreeSet<Dependency> {
    let required = |wanted: Reference| Dependency { wanted, is_required: true };
    let optional = |wanted: Reference| Dependency { wanted, is_required: false };
    let mut found = BTreeSet::new();
    for workload in declared::workloads(manifests) {
        found.extend(of_pods(&workload, cluster_manifests, calls).into_iter().map(required));
        found.insert(optional(Reference::new("PriorityClass", "", text(&workload.spec()["priorityClassName"]))));
    }
    for manifest in manifests.all.iter().filter(|manifest| !gauntlet_manifests::gitops::is_of_controller(manifest)) {
        let Manifest { object, .. } = manifest;
        let in_same_namespace = |kind: &str, name: &Value| Reference::new(kind, manifest.namespace(), text(name));
        found.insert(required(in_same_namespace(text(&object["roleRef"]["kind"]), &object["roleRef"]["name"])));
        let paths = list(&object["spec"], "rules").flat_map(|rule| list(&rule["http"], "paths"));
        found.extend(paths.map(|path| required(in_same_namespace("Service", &path["backend"]["service"]["name"]))));
        let pvcs = list(&object["spec"], "volumeClaimTemplates").chain([object]);
        found.extend(pvcs.map(|pvc| optional(in_same_namespace("StorageClass", &pvc["spec"]["storageClassName"]))));
        if !is_of_kubernetes(manifest.group()) {
            let wanted =
                [definition(manifest.kind(), manifest.group()), Reference::new(OPERATOR, "", manifest.group())];
            found.extend(wanted.map(|wanted| Dependency { wanted, is_required: !custom::is_passive(manifest) }));
        }
    }
    found.retain(|Dependency { wanted, .. }| {
        !wanted.name.is_empty() && !BUILT_IN.contains(&(wanted.kind.as_str(), wanted.name.as_str()))
    });
    found
}

/// The references of a workload's pods: the objects that they mount, their ServiceAccount with its bindings, and the
/// Services that they call.
fn of_pods(workload: &Workload<'_>, cluster_manifests: &Manifests<'_>, calls: &Graph) -> Vec<Reference> {
    let namespace = workload.namespace;
    let account = service_account(workload.spec());
    let mut found = vec![Reference::new("ServiceAccount", namespace, account)];
    found.extend(workload.needs().iter().map(|need| Reference::new(need.kind, namespace, need.name)));
    let names_account =
        |binding: &&Manifest| list(&binding.object, "subjects").any(|subject| subject["name"] == account);
    found.extend(
        rights::bindings(cluster_manifests, namespace, account)
            .into_iter()
            .filter(names_account)
            .map(Reference::from_manifest),
    );
    let caller = Peer::from_manifest(workload.manifest);
    for peer in calls.edges().iter().filter(|edge| edge.from == caller).map(|edge| &edge.to) {
        if *peer == Peer::host(&peer.name) {
            let names = service_names(&peer.name, namespace).into_iter().filter(|name| name.pod.is_none());
            found.extend(names.map(|name| Reference::new("Service", name.namespace, name.service)));
        } else {
            found.push(Reference::new(&peer.kind, &peer.namespace, &peer.name));
        }
    }
    found
}
