//! The contract for a deployment that has none. It promises nothing, so a run judges only the expectations of every
//! deployment. It supplies what the manifests leave open.

use super::row::Row;
use super::unasked::unasked;
use super::{Source, invented, inventory, needs, startup_timeout, stores};
use gauntlet_core::contract::Contract;
use gauntlet_core::contract::section::Section;
use gauntlet_core::finding::Finding;
use gauntlet_core::manifests::workload::Workload;
use gauntlet_core::manifests::{Manifest, Manifests, list as list_of};
use gauntlet_core::problem::Problems;
use gauntlet_core::words::by_kind;
use gauntlet_core::{dns, findings};
use serde::Serialize;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

findings! {
    pub IncompleteManifests { secrets: Vec<String>, undefined: BTreeMap<String, usize> } = "incomplete-manifests"
        => what_is_missing(secrets, undefined);
    pub ClassesCreated { of: ClassKind, names: Vec<String> } = "classes-created"
        => format!("{} classes that are not in the manifests were created: {}", class(*of), names.join(", "));
    pub NoReplicas { workloads: Vec<String> } = "no-replicas"
        => format!("not judged, since the manifests give them no replicas: {}", workloads.join(", "));
}

/// Signs the certificates of a run.
const AUTHORITY: &str = "gauntlet";

/// The contract and objects used to run a deployment that has no contract.
#[derive(Debug, Clone)]
pub struct DefaultContract {
    pub contract: Contract,
    /// The objects to apply, without custom resources of undefined kinds.
    pub objects: Vec<Value>,
    /// The omitted custom resources.
    pub left_out: Vec<Value>,
    /// Notes on what was generated or omitted.
    pub remarks: Vec<Finding>,
}

/// The default contract for these manifests. A cluster that `is_simulated` also gets the classes that they name.
///
/// # Errors
/// The manifests contain a name that is invalid in a contract.
pub fn default_contract(
    source: Source<'_>,
    manifests: &[Manifest],
    is_simulated: bool,
    sections: &[Section],
) -> Result<DefaultContract, Problems> {
    let known = Manifests::new(manifests);
    let entries = |rows: Vec<Row>| rows.into_iter().map(Row::into_value).collect::<Vec<Value>>();
    let secrets = entries(needs::secrets(&known));
    let generated = secret_names(&secrets);
    let (certificates, secrets): (Vec<Value>, Vec<Value>) = secrets.into_iter().partition(may_hold_certificate);
    let certificates: Vec<Value> = certificates.iter().map(|secret| certificate(secret, &known)).collect();
    // Workloads with zero replicas have no pods to check.
    let (started, without_pods): (Vec<&Workload<'_>>, Vec<&Workload<'_>>) =
        known.workloads.iter().partition(|workload| workload.initial_replicas() > 0);
    let workloads = started.into_iter().map(|workload| inventory::row(workload, &known, true, sections)).collect();
    let without_pods: BTreeSet<&str> = without_pods.into_iter().map(|workload| workload.name).collect();
    let not_started = (!without_pods.is_empty()).then(|| Finding::from(NoReplicas { workloads: list(&without_pods) }));
    let mut namespaces = known.namespaces();
    namespaces.extend(known.foreign_namespaces().into_keys());
    let autoscalers = known.by_kind("HorizontalPodAutoscaler").filter_map(|scaler| autoscaler(scaler, &known));
    let autoscalers: Vec<Value> = autoscalers.collect();
    let ingresses = known.by_kind("Ingress").map(|ingress| json!({"name": ingress.name(), "routes": []}));
    let ingresses: Vec<Value> = ingresses.collect();
    let workloads = [entries(workloads), unlabelled_cron_jobs(&known)].concat();
    let text = json!({
        "name": source.name,
        "title": source.name,
        "document": source.path,
        "overlays": {source.overlay: {"path": source.path, "default": true}},
        "promises": [],
        "prerequisites": {
            "namespaces": namespaces,
            "authorities": [{"name": AUTHORITY, "commonName": "Gauntlet"}],
            "certificates": certificates,
            "secrets": secrets,
        },
        "workloads": workloads,
        "autoscalers": autoscalers,
        "ingresses": ingresses,
        "endpoints": stores::endpoints(&known),
        "steadyState": {"within": format!("{}s", startup_timeout::steady_within(&known))},
        "objectives": {},
    });
    let mut contract = Contract::parse_with(source.path, &text.to_string(), sections)?;
    let untested = stores::infer_stores(&mut contract, &known, sections)?;
    let left_out: Vec<&Manifest> = known.undefined().collect();
    let is_left_out = |manifest: &&Manifest| left_out.iter().any(|other| std::ptr::eq(*other, *manifest));
    let mut objects: Vec<Value> =
        manifests.iter().filter(|manifest| !is_left_out(manifest)).map(|m| m.object.clone()).collect();
    let (classes, priorities, runtimes) = if is_simulated {
        (missing_classes(&known), missing_priorities(&known), missing_runtimes(&known))
    } else {
        Default::default()
    };
    let made = |of: ClassKind, names: &BTreeSet<&str>| {
        (!names.is_empty()).then(|| Finding::from(ClassesCreated { of, names: list(names) }))
    };
    let stood_in = [
        made(ClassKind::Storage, &classes),
        made(ClassKind::Priority, &priorities),
        made(ClassKind::Runtime, &runtimes),
    ];
    let stood_in: Vec<Finding> = stood_in.into_iter().flatten().collect();
    objects.extend(classes.into_iter().map(storage_class));
    objects.extend(priorities.into_iter().map(priority_class));
    objects.extend(runtimes.into_iter().map(runtime_class));
    let remarks = incomplete(generated, &left_out).into_iter().chain(stood_in);
    let remarks = remarks.chain(not_started).chain(unasked(&known)).chain(untested).collect();
    let left_out = left_out.into_iter().map(|manifest| manifest.object.clone()).collect();
    Ok(DefaultContract { contract, objects, left_out, remarks })
}

/// Entries for CronJobs whose pods have no labels, so that their Jobs can be run.
/// The label selects no pod of another workload.
fn unlabelled_cron_jobs(manifests: &Manifests<'_>) -> Vec<Value> {
    let mut names: BTreeSet<&str> = manifests.workloads.iter().map(|workload| workload.name).collect();
    let mut entries = Vec::new();
    for (Workload { kind, name, namespace, .. }, _) in &manifests.unusable {
        if *kind == "CronJob" && dns::is_subdomain(name) && dns::is_label(namespace) && names.insert(*name) {
            entries.push(json!({"name": name, "kind": kind, "namespace": namespace, "labels": {"job-name": name}}));
        }
    }
    entries
}

/// An autoscaler's replica bounds, if they are valid and it targets a workload of the manifests.
fn autoscaler(scaler: &Manifest, manifests: &Manifests<'_>) -> Option<Value> {
    let workload = manifests.workloads.iter().find(|workload| workload.is_scaled_by(scaler))?;
    let spec = &scaler.object["spec"];
    let least = spec["minReplicas"].as_u64().unwrap_or(1);
    let most = spec["maxReplicas"].as_u64()?;
    (least <= most).then(|| json!({"workload": workload.name, "min": least, "max": most}))
}

/// Whether a Secret may be a TLS Secret: judging by its keys, or because pods mount it whole.
fn may_hold_certificate(secret: &Value) -> bool {
    let keys = secret["values"].as_object();
    keys.is_none_or(|keys| keys.keys().all(|key| ["tls.crt", "tls.key", "ca.crt"].contains(&key.as_str())))
}

/// A certificate for every Service and pod of its namespace, and for clients.
fn certificate(secret: &Value, manifests: &Manifests<'_>) -> Value {
    let namespace = secret["namespace"].as_str().unwrap_or_default();
    json!({
        "secret": secret["name"],
        "namespace": namespace,
        "authority": AUTHORITY,
        "commonName": secret["name"],
        "dnsNames": invented::dns_names(manifests, namespace),
        "usage": ["server", "client"],
    })
}

/// StorageClasses that claims name and that the cluster is expected to provide.
fn missing_classes<'a>(manifests: &Manifests<'a>) -> BTreeSet<&'a str> {
    let claims = manifests.by_kind("PersistentVolumeClaim").map(|claim| &claim.object);
    let templates =
        manifests.by_kind("StatefulSet").flat_map(|set| list_of(&set.object["spec"], "volumeClaimTemplates"));
    let volumes = manifests.workloads.iter().flat_map(|workload| list_of(workload.spec(), "volumes"));
    let ephemeral = volumes.map(|volume| &volume["ephemeral"]["volumeClaimTemplate"]);
    let named = claims.chain(templates).chain(ephemeral).filter_map(|claim| claim["spec"]["storageClassName"].as_str());
    named
        .filter(|name| !name.is_empty() && !manifests.by_kind("StorageClass").any(|class| class.name() == *name))
        .collect()
}

/// PriorityClasses that pods name and that the cluster is expected to provide. Two are built into Kubernetes.
fn missing_priorities<'a>(manifests: &Manifests<'a>) -> BTreeSet<&'a str> {
    let named = manifests.workloads.iter().filter_map(|workload| workload.spec()["priorityClassName"].as_str());
    let is_there = |name: &str| {
        name.is_empty()
            || name.starts_with("system-")
            || manifests.by_kind("PriorityClass").any(|class| class.name() == name)
    };
    named.filter(|name| !is_there(name)).collect()
}

/// RuntimeClasses that pods name and that the cluster is expected to provide. Manifests that define any must define
/// all.
fn missing_runtimes<'a>(manifests: &Manifests<'a>) -> BTreeSet<&'a str> {
    if manifests.by_kind("RuntimeClass").next().is_some() {
        return BTreeSet::new();
    }
    let workloads =
        manifests.all.iter().filter_map(|it| Workload::from_manifest(it).or_else(|| Workload::from_pod(it)));
    let named = workloads.filter_map(|workload| workload.spec()["runtimeClassName"].as_str());
    named.filter(|name| !name.is_empty()).collect()
}

fn priority_class(name: &str) -> Value {
    json!({"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": name}, "value": 1000})
}

fn runtime_class(name: &str) -> Value {
    json!({"apiVersion": "node.k8s.io/v1", "kind": "RuntimeClass", "metadata": {"name": name}, "handler": "runc"})
}

/// A generated StorageClass. Existing volumes are not provisioned again, so the class is safe when the manifests define
/// volumes. Claims may grow, since nothing is known about the class that it stands for.
fn storage_class(name: &str) -> Value {
    json!({"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": name},
        "provisioner": "gauntlet", "volumeBindingMode": "WaitForFirstConsumer", "allowVolumeExpansion": true})
}

fn list(names: &BTreeSet<&str>) -> Vec<String> {
    names.iter().copied().map(str::to_owned).collect()
}

fn secret_names(secrets: &[Value]) -> Vec<String> {
    let name = |secret: &Value| Some(format!("{}/{}", secret["namespace"].as_str()?, secret["name"].as_str()?));
    secrets.iter().filter_map(name).collect()
}

/// A remark on generated Secrets and omitted custom resources, if there are any.
fn incomplete(secrets: Vec<String>, left_out: &[&Manifest]) -> Option<Finding> {
    let mut undefined: BTreeMap<String, usize> = BTreeMap::new();
    for manifest in left_out {
        *undefined.entry(manifest.kind().to_owned()).or_default() += 1;
    }
    (!secrets.is_empty() || !undefined.is_empty()).then_some(Finding::from(IncompleteManifests { secrets, undefined }))
}

/// StorageClass, PriorityClass or RuntimeClass.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum ClassKind {
    Storage,
    Priority,
    Runtime,
}

fn what_is_missing(secrets: &[String], undefined: &BTreeMap<String, usize>) -> String {
    let parts = [
        ("Secrets that are not in the manifests have random values or certificates", secrets.join(", ")),
        ("custom resources without a definition were left out", by_kind(undefined)),
    ];
    let parts = parts.into_iter().filter(|(_, names)| !names.is_empty());
    parts.map(|(what, names)| format!("{what}: {names}")).collect::<Vec<String>>().join("; ")
}

fn class(kind: ClassKind) -> &'static str {
    match kind {
        ClassKind::Storage => "storage",
        ClassKind::Priority => "priority",
        ClassKind::Runtime => "runtime",
    }
}
