//! Supplies what the manifests need but lack: namespaces, Secrets, and classes such as StorageClasses. Leaves out
//! custom resources whose CustomResourceDefinition is missing, since a cluster would reject them.

use super::Model;
use super::secrets::generate;
use crate::connections::declared;
use crate::contract::OverlayContract;
use crate::proposal::needs;
use crate::proposal::row::Row;
use gauntlet_findings::problem::Problems;
use gauntlet_findings::words::by_kind;
use gauntlet_findings::{Finding, findings};
use gauntlet_manifests::{Manifest, Manifests, list, secret_source};
use serde::Serialize;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

findings! {
    pub IncompleteManifests { secrets: Vec<String>, undefined: BTreeMap<String, usize> } = "incomplete-manifests"
        => what_is_missing(secrets, undefined);
    pub ClassesCreated { of: ClassKind, names: Vec<String> } = "classes-created"
        => format!("{of} classes that are not in the manifests were created: {}", names.join(", "));
}

pub(super) fn add(
    model: &mut Model,
    user_contract: OverlayContract<'_>,
    manifests: &Manifests<'_>,
    is_simulated: bool,
) -> Result<(), Problems> {
    let secrets: Vec<Value> = needs::secrets(manifests).into_iter().map(Row::into_value).collect();
    let sources = secret_source::sources(manifests);
    let is_source = |manifest: &Manifest| sources.iter().any(|source| std::ptr::eq(source.manifest, manifest));
    let left_out: Vec<&Manifest> = manifests.undefined().filter(|manifest| !is_source(manifest)).collect();
    model.remarks.extend(incomplete(secret_names(&secrets), &left_out));
    let mut namespaces = manifests.namespaces();
    namespaces.extend(manifests.foreign_namespaces().into_keys());
    namespaces.extend(user_contract.contract.prerequisites.namespaces.iter().map(|name| name.as_str()));
    model.contract.prerequisites = generate(user_contract, manifests, &namespaces, &secrets)?;
    model.left_out = left_out.into_iter().map(|manifest| manifest.object.clone()).collect();
    model.objects.retain(|object| !model.left_out.contains(object));
    if is_simulated {
        add_classes(model, ClassKind::Storage, &missing_classes(manifests), |name| storage_class(name, manifests));
        add_classes(model, ClassKind::Priority, &missing_priorities(manifests), priority_class);
        add_classes(model, ClassKind::Runtime, &missing_runtimes(manifests), runtime_class);
    }
    Ok(())
}

fn add_classes(model: &mut Model, of: ClassKind, names: &BTreeSet<&str>, class: impl Fn(&str) -> Value) {
    if !names.is_empty() {
        model.objects.extend(names.iter().copied().map(class));
        model.remarks.push(ClassesCreated { of, names: names.iter().copied().map(str::to_owned).collect() }.into());
    }
}

/// StorageClasses that PVCs name and that the cluster is expected to provide. Simulated clusters have `standard`.
fn missing_classes<'a>(manifests: &Manifests<'a>) -> BTreeSet<&'a str> {
    let pvcs = manifests.by_kind("PersistentVolumeClaim").map(|pvc| &pvc.object);
    let templates = manifests.by_kind("StatefulSet").flat_map(|set| list(&set.object["spec"], "volumeClaimTemplates"));
    let volumes = manifests.workloads.iter().flat_map(|workload| list(workload.spec(), "volumes"));
    let ephemeral = volumes.map(|volume| &volume["ephemeral"]["volumeClaimTemplate"]);
    let named = pvcs.chain(templates).chain(ephemeral).filter_map(|pvc| pvc["spec"]["storageClassName"].as_str());
    let is_defined = |name: &str| manifests.by_kind("StorageClass").any(|class| class.name() == name);
    named.filter(|name| !["", "standard"].contains(name) && !is_defined(name)).collect()
}

/// PriorityClasses that pods name and that the cluster is expected to provide. The `system-*` classes are excluded,
/// since Kubernetes has them built in.
fn missing_priorities<'a>(manifests: &Manifests<'a>) -> BTreeSet<&'a str> {
    let named = manifests.workloads.iter().filter_map(|workload| workload.spec()["priorityClassName"].as_str());
    let is_defined = |name: &str| manifests.named("PriorityClass", name).next().is_some();
    named.filter(|name| !name.is_empty() && !name.starts_with("system-") && !is_defined(name)).collect()
}

/// RuntimeClasses that pods name and that the cluster is expected to provide. If the manifests define any RuntimeClass,
/// they are expected to define all that they use, so none is returned.
fn missing_runtimes<'a>(manifests: &Manifests<'a>) -> BTreeSet<&'a str> {
    if manifests.by_kind("RuntimeClass").next().is_some() {
        return BTreeSet::new();
    }
    let workloads = declared::workloads(manifests).into_iter();
    let named = workloads.filter_map(|workload| workload.spec()["runtimeClassName"].as_str());
    named.filter(|name| !name.is_empty()).collect()
}

fn priority_class(name: &str) -> Value {
    json!({"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": name}, "value": 1000})
}

fn runtime_class(name: &str) -> Value {
    json!({"apiVersion": "node.k8s.io/v1", "kind": "RuntimeClass", "metadata": {"name": name}, "handler": "runc"})
}

/// A generated StorageClass. It is safe even if the manifests define their own volumes, because existing volumes are
/// not provisioned again. It allows volume expansion, since the real class may do so too.
///
/// It binds at once, as classes of shared file systems do: while a PVC waits for its first consumer, the scheduler puts
/// all pods that share the PVC on one node. Only the manifests' own volumes, which may be tied to nodes, are left to
/// the scheduler.
fn storage_class(name: &str, manifests: &Manifests<'_>) -> Value {
    let has_volumes =
        manifests.by_kind("PersistentVolume").any(|volume| volume.object["spec"]["storageClassName"] == name);
    let mode = if has_volumes { "WaitForFirstConsumer" } else { "Immediate" };
    json!({"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": name},
        "provisioner": "gauntlet", "volumeBindingMode": mode, "allowVolumeExpansion": true})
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
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, strum::Display)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum ClassKind {
    Storage,
    Priority,
    Runtime,
}

fn what_is_missing(secrets: &[String], undefined: &BTreeMap<String, usize>) -> String {
    let parts = [
        ("Secrets that are not in the manifests were generated with random values or certificates", secrets.join(", ")),
        ("custom resources without a CRD were left out", by_kind(undefined)),
    ];
    let parts = parts.into_iter().filter(|(_, names)| !names.is_empty());
    parts.map(|(what, names)| format!("{what}: {names}")).collect::<Vec<String>>().join("; ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures;

    #[test]
    fn a_generated_storage_class_leaves_only_the_manifests_own_volumes_to_the_scheduler() {
        let object = |kind: &str, class: &str| fixtures::object(kind, class, json!({"storageClassName": class}));
        let mut objects = ["disks", "files", "standard"].map(|class| object("PersistentVolumeClaim", class)).to_vec();
        objects.push(object("PersistentVolume", "disks"));
        let manifests = Manifest::rendered(&objects);
        let manifests = Manifests::new(&manifests);
        let mode = |name| (name, storage_class(name, &manifests)["volumeBindingMode"].clone());
        let modes: Vec<_> = missing_classes(&manifests).into_iter().map(mode).collect();
        assert_eq!(modes, [("disks", json!("WaitForFirstConsumer")), ("files", json!("Immediate"))]);
    }
}
