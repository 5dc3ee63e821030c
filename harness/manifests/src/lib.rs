//! Analysis of manifests: objects with their source files, the Services in front of workloads, their database
//! connections, and the nodes that they need.
//!
//! Other modules and crates have no parsers of their own for Kubernetes objects. They use [`workload`],
//! [`pod_template`], [`image`], [`quantity`] and [`selector`].
//!
//! - [`yaml`]: parsing with positions; [`bytes`], [`dns`], [`address`]: base64, names and addresses in objects
//! - [`gitops`]: resolves Flux and Argo CD objects to what has to be rendered
//! - [`admission`]: whether an API server admits objects
//! - [`digest`], [`resolved_image`]: what exactly was deployed

pub mod absent;
pub mod address;
pub mod admission;
pub mod autoscaler;
pub mod bare_pods;
pub mod built_in_kinds;
pub mod bytes;
pub mod certificate;
pub mod container;
pub mod controllers;
pub mod custom;
pub mod deadlock;
pub mod digest;
pub mod dns;
pub mod endpoint;
pub mod entrance;
pub mod exported;
pub mod field;
pub mod gitops;
pub mod hook;
pub mod image;
mod index;
pub mod known_images;
pub mod lines;
pub mod misspelt;
pub mod namespace;
pub mod node_count;
pub mod pdb;
pub mod placement;
pub mod pod_template;
pub mod replacement;
pub mod resolved_image;
pub mod rights;
pub mod rollout;
pub mod room;
pub mod secret_source;
pub mod served_ports;
pub mod settings;
pub mod shell;
pub mod sops;
pub mod stores;
pub mod sync;
pub mod undeclared;
pub mod workload;
pub mod yaml;

pub use gauntlet_api_formats::{pattern, quantity, selector};
pub use index::grouped;

use index::Index;
use selector::LabelIndex;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use workload::Workload;

/// An object and its source file, as shown to users.
#[derive(Debug, Clone)]
pub struct Manifest {
    pub object: Value,
    pub file: String,
}

impl Manifest {
    /// Wraps rendered objects, whose source files are unknown.
    pub fn rendered(objects: &[Value]) -> Vec<Self> {
        objects.iter().map(|object| Self { object: object.clone(), file: String::new() }).collect()
    }

    pub fn name(&self) -> &str {
        self.object["metadata"]["name"].as_str().unwrap_or_default()
    }

    pub fn namespace(&self) -> &str {
        self.stated_namespace().unwrap_or("default")
    }

    /// The namespace set in the manifest, if any.
    pub fn stated_namespace(&self) -> Option<&str> {
        self.object["metadata"]["namespace"].as_str().filter(|namespace| !namespace.is_empty())
    }

    pub fn kind(&self) -> &str {
        self.object["kind"].as_str().unwrap_or_default()
    }

    /// The API group; empty for the core group.
    pub fn group(&self) -> &str {
        let version = self.object["apiVersion"].as_str().unwrap_or_default();
        version.split_once('/').map_or("", |(group, _)| group)
    }

    /// Whether the object is a custom resource. An object with a [misspelt] API group is not.
    pub fn is_custom(&self) -> bool {
        !is_of_kubernetes(self.group()) && misspelt::advice(&self.object).is_none()
    }

    /// The object's kind, name and file, for messages.
    pub fn origin(&self) -> String {
        let name = if self.name().is_empty() { "without a name" } else { self.name() };
        format!("{} {name} in {}", self.kind(), self.file)
    }
}

/// Namespaces that every cluster has.
pub const EVERYWHERE: [&str; 4] = ["default", "kube-system", "kube-public", "kube-node-lease"];

/// Namespaces of common shared cluster add-ons.
const ADD_ON_NAMESPACES: [&str; 17] = [
    "argocd",
    "cert-manager",
    "external-secrets",
    "flux-system",
    "ingress-nginx",
    "istio-ingress",
    "istio-system",
    "keda",
    "kyverno",
    "linkerd",
    "logging",
    "monitoring",
    "nginx-ingress",
    "observability",
    "prometheus",
    "traefik",
    "velero",
];

/// Built-in Kubernetes API groups, including removed ones.
const OWN_GROUPS: [&str; 25] = [
    "",
    "admissionregistration.k8s.io",
    "apiextensions.k8s.io",
    "apiregistration.k8s.io",
    "apps",
    "auditregistration.k8s.io",
    "authentication.k8s.io",
    "authorization.k8s.io",
    "autoscaling",
    "batch",
    "certificates.k8s.io",
    "coordination.k8s.io",
    "discovery.k8s.io",
    "events.k8s.io",
    "extensions",
    "flowcontrol.apiserver.k8s.io",
    "internal.apiserver.k8s.io",
    "networking.k8s.io",
    "node.k8s.io",
    "policy",
    "rbac.authorization.k8s.io",
    "resource.k8s.io",
    "scheduling.k8s.io",
    "storage.k8s.io",
    "storagemigration.k8s.io",
];

/// Whether this API group is, or once was, built into Kubernetes. Kinds in other groups need a
/// CustomResourceDefinition.
pub fn is_of_kubernetes(group: &str) -> bool {
    OWN_GROUPS.contains(&group)
}

/// Objects with their indexes. The lists must not be changed, since the indexes refer to positions in them.
pub struct Manifests<'a> {
    /// Objects that have a name.
    pub all: Vec<&'a Manifest>,
    /// Objects without a name, which cannot be applied to a cluster.
    pub nameless: Vec<&'a Manifest>,
    /// The workloads that Gauntlet can test. If several have the same name, only the first is listed here.
    pub workloads: Vec<Workload<'a>>,
    /// Workloads with a duplicate or invalid name, or without pod labels, each with the reason.
    pub unusable: Vec<(Workload<'a>, String)>,
    index: Arc<Index<'a>>,
    /// The pod labels of `workloads`.
    pods: LabelIndex,
}

impl<'a> Manifests<'a> {
    pub fn new(all: &'a [Manifest]) -> Self {
        let (nameless, all): (Vec<&Manifest>, Vec<&Manifest>) = all.iter().partition(|m| m.name().is_empty());
        let index = Arc::new(Index::new(&all));
        let manifests = Self { all, nameless, workloads: vec![], unusable: vec![], index, pods: LabelIndex::default() };
        let workload = |manifest: &'a Manifest| match custom::is_kept_pod(&manifest.object) {
            true => Workload::from_pod(manifest),
            false => Workload::from_manifest(manifest),
        };
        let mut workloads = Vec::new();
        let mut unusable = Vec::new();
        let mut by_name = BTreeMap::new();
        for workload in manifests.all.iter().copied().filter_map(workload) {
            let workload = workload.scaled_by(manifests.horizontal_scalers(&workload));
            match obstacle(&workload, by_name.get(workload.name).copied()) {
                Some(why) => unusable.push((workload, why)),
                None => {
                    by_name.insert(workload.name, workload.manifest);
                    workloads.push(workload);
                }
            }
        }
        manifests.with_workloads(workloads, unusable)
    }

    /// Returns a copy with other lists of workloads.
    pub fn with_workloads(&self, workloads: Vec<Workload<'a>>, unusable: Vec<(Workload<'a>, String)>) -> Self {
        let pods = LabelIndex::new(workloads.iter().map(|workload| (workload.namespace, workload.labels())));
        let index = self.index.clone();
        Self { all: self.all.clone(), nameless: self.nameless.clone(), workloads, unusable, index, pods }
    }

    fn horizontal_scalers(&self, workload: &Workload<'_>) -> impl Iterator<Item = &'a Manifest> + use<'a, '_> {
        self.scalers(workload).filter(|scaler| scaler.kind() == "HorizontalPodAutoscaler")
    }

    /// Returns a copy in which KEDA's ScaledObjects also count as autoscalers when replica counts are computed.
    /// [`Self::new`] ignores them, because a run does not apply a ScaledObject whose CRD is missing, and would then
    /// wait for replicas that nothing creates.
    pub fn scaled_by_keda(&self) -> Self {
        let scaled = self.workloads.iter().map(|workload| workload.scaled_by(self.scalers(workload)));
        self.with_workloads(scaled.collect(), self.unusable.clone())
    }

    /// The variables of a container whose values are in the manifests: literal ones and those from ConfigMaps.
    pub fn environment(&self, namespace: &str, container: &Value) -> BTreeMap<String, String> {
        let field = |kind: &str, source: &Value, field: &str| {
            source["name"].as_str().and_then(|name| self.find(kind, namespace, name)?.object[field].as_object())
        };
        let data = |source: &Value| field("ConfigMap", source, "data");
        let mut variables = BTreeMap::new();
        for source in list(container, "envFrom") {
            let prefix = source["prefix"].as_str().unwrap_or_default();
            for (key, value) in data(&source["configMapRef"]).into_iter().flatten() {
                variables.extend(value.as_str().map(|value| (format!("{prefix}{key}"), value.to_owned())));
            }
            let of_secret = ["data", "stringData"].map(|name| field("Secret", &source["secretRef"], name));
            for (key, _) in of_secret.into_iter().flatten().flatten() {
                variables.remove(&format!("{prefix}{key}"));
            }
        }
        for variable in list(container, "env") {
            let name = variable["name"].as_str().unwrap_or_default();
            let source = &variable["valueFrom"]["configMapKeyRef"];
            let value = variable["value"].as_str().or_else(|| data(source)?.get(source["key"].as_str()?)?.as_str());
            match value {
                Some(value) => variables.insert(name.to_owned(), value.to_owned()),
                // An optional reference to a missing ConfigMap or key leaves the variable unchanged.
                None if source["optional"] == true => None,
                None => variables.remove(name),
            };
        }
        variables
    }

    /// Custom resources of kinds that the manifests do not define.
    pub fn undefined(&self) -> impl Iterator<Item = &'a Manifest> {
        let is_defined = |manifest: &Manifest| {
            self.by_kind("CustomResourceDefinition").any(|other| custom::defines(other, manifest))
        };
        let foreign = self.all.iter().copied().filter(|manifest| manifest.is_custom());
        foreign.filter(move |manifest| !is_defined(manifest))
    }

    /// Whether there is an object of that kind and name.
    pub fn has(&self, kind: &str, namespace: &str, name: &str) -> bool {
        self.find(kind, namespace, name).is_some()
    }

    /// Returns the namespaces that belong to the system under test. These are the namespaces that the manifests create
    /// or run pods in, and any others that they name, except well-known shared ones such as `kube-system`.
    pub fn namespaces(&self) -> BTreeSet<&'a str> {
        let declared = self.by_kind("Namespace").map(Manifest::name);
        let has_pods =
            |manifest: &&&Manifest| ["Pod", "ReplicaSet", "ReplicationController"].contains(&manifest.kind());
        let pods = self.all.iter().filter(has_pods).map(|manifest| manifest.namespace());
        let own_namespaces = self.workloads.iter().map(|workload| workload.namespace).chain(declared).chain(pods);
        let stated = self.all.iter().filter_map(|manifest| manifest.stated_namespace());
        let is_shared = |name: &str| EVERYWHERE.contains(&name) || ADD_ON_NAMESPACES.contains(&name);
        own_namespaces.chain(stated.filter(|name| !is_shared(name))).filter(|name| dns::is_label(name)).collect()
    }

    /// The namespaces that the manifests use but that do not seem to belong to the system, such as `kube-system`. Each
    /// comes with one of the objects in it.
    pub fn foreign_namespaces(&self) -> BTreeMap<&'a str, &'a Manifest> {
        let own_namespaces = self.namespaces();
        let stated = self.all.iter().rev().filter_map(|manifest| Some((manifest.stated_namespace()?, *manifest)));
        stated.filter(|(name, _)| dns::is_label(name) && !own_namespaces.contains(name)).collect()
    }

    /// Returns the replica counts that a workload is configured for: the count with which it starts, and the minimum
    /// and maximum of its autoscaler.
    pub fn sizes(&self, workload: &Workload<'a>) -> BTreeSet<u64> {
        let scalers = self.horizontal_scalers(workload);
        let maximums = scalers.filter_map(|autoscaler| count(&autoscaler.object["spec"]["maxReplicas"]));
        maximums.chain(workload.scaled_from).chain([workload.replicas()]).collect()
    }

    /// Returns the labels of a workload's pods that do not change at run time. For bare pods with the same owner, a
    /// label that differs between the pods is left out, since it may mark a role such as the primary.
    pub fn stable_labels(&self, workload: &Workload<'a>) -> selector::Labels {
        let owners = |other: &Workload<'a>| &other.manifest.object["metadata"]["ownerReferences"];
        let is_sibling = |other: &&Workload<'a>| {
            [other.kind, workload.kind] == ["Pod"; 2] && !owners(other).is_null() && owners(other) == owners(workload)
        };
        let mut common = workload.labels();
        let candidates = if workload.kind == "Pod" { &self.workloads[..] } else { &[] };
        for sibling in candidates.iter().filter(is_sibling) {
            common.retain(|key, value| sibling.labels().get(key) == Some(&*value));
        }
        let labels = if common.is_empty() { workload.labels() } else { common };
        labels.into_iter().map(|(key, value)| (key.to_owned(), value.to_owned())).collect()
    }

    /// The target ports of a workload's Services.
    pub fn sent_ports(&self, workload: &Workload<'a>) -> Vec<u16> {
        let sent = self
            .services(workload)
            .flat_map(|service| list(&service.object["spec"], "ports").filter(|port| is_tcp(port)).map(target_port));
        sent.filter_map(|port| workload.port(port)).collect()
    }

    /// Every port that a workload's pods are known to serve: declared by containers, probed, or targeted by Services. A
    /// container need not declare its ports.
    pub fn ports(&self, workload: &Workload<'a>) -> Vec<(String, u16)> {
        let mut ports = workload.listed_ports();
        for port in workload.probed_ports().chain(self.sent_ports(workload)) {
            if !ports.iter().any(|(_, known)| *known == port) {
                ports.push((format!("port-{port}"), port));
            }
        }
        ports
    }
}

/// Returns the reason why a contract cannot refer to this workload, or `None` if it can. `namesake` is an earlier
/// workload of the same name.
fn obstacle(workload: &Workload<'_>, namesake: Option<&Manifest>) -> Option<String> {
    if let Some(other) = namesake {
        return Some(format!("{} has this name already", other.origin()));
    }
    let invalid_name = |what: &str, name: &str| format!("{name:?} is not a valid {what} name in Kubernetes");
    if !dns::is_subdomain(workload.name) {
        return Some(invalid_name("workload", workload.name));
    }
    if !dns::is_label(workload.namespace) {
        return Some(invalid_name("namespace", workload.namespace));
    }
    workload.labels().is_empty().then(|| "its pods have no labels to select them by".to_owned())
}

/// A Service port's `targetPort`, which defaults to its `port`.
pub fn target_port(port: &Value) -> &Value {
    if port["targetPort"].is_null() { &port["port"] } else { &port["targetPort"] }
}

pub fn is_tcp(port: &Value) -> bool {
    protocol(port) == "TCP"
}

/// The protocol of a port of a container, a Service or a policy.
pub fn protocol(port: &Value) -> &str {
    port["protocol"].as_str().unwrap_or("TCP")
}

/// A number of replicas. A number that the API would reject as too large is clamped to `i32::MAX`, so that sums cannot
/// overflow.
pub fn count(value: &Value) -> Option<u64> {
    value.as_u64().map(|count| count.min(i32::MAX as u64))
}

/// The value and everything in it, at any depth.
pub fn nested(value: &Value) -> impl Iterator<Item = &Value> {
    let mut unvisited = vec![value];
    std::iter::from_fn(move || {
        let value = unvisited.pop()?;
        unvisited.extend(value.as_array().into_iter().flatten());
        unvisited.extend(value.as_object().into_iter().flat_map(|fields| fields.values()));
        Some(value)
    })
}

/// The items of a container's `command` and `args`.
pub fn arguments(container: &Value) -> impl Iterator<Item = &str> {
    list(container, "command").chain(list(container, "args")).filter_map(Value::as_str)
}

/// The items of a list field; empty if the field is absent.
pub fn list<'a>(object: &'a Value, key: &str) -> impl Iterator<Item = &'a Value> + use<'a> {
    object[key].as_array().into_iter().flatten()
}

/// An owned copy of the [`entries`] of a map.
pub fn labels(map: &Value) -> selector::Labels {
    entries(map).map(|(key, value)| (key.to_owned(), value.to_owned())).collect()
}

/// The entries of a map whose values are text, such as labels; empty if the map is absent.
pub fn entries(map: &Value) -> impl Iterator<Item = (&str, &str)> {
    map.as_object().into_iter().flatten().filter_map(|(key, value)| Some((key.as_str(), value.as_str()?)))
}
