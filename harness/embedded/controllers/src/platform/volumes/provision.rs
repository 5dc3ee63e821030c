//! Dynamic provisioning of volumes as host directories, and their expansion.

use std::path::Path;

use embedded_apimachinery::Object;
use embedded_apimachinery::object::{self, str_at};
use embedded_apimachinery::resource::PERSISTENT_VOLUMES;
use embedded_apimachinery::volume_match::{capacity, claim_reference, requested};
use serde_json::{Value, json};

use super::{LOCAL_PROVISIONER, PROVISIONED_BY, PROVISIONER};
use crate::runtime::Action;

/// How the volume for a claim is provisioned.
pub enum Provisioning {
    Make(Vec<Action>),
    /// The message of the Event that names the external provisioner.
    External(String),
    /// The message of the Event that explains why provisioning failed.
    Impossible(String),
}

pub fn plan(claim: &Object, class: Option<&Object>, node: Option<&str>, root: &Path) -> Provisioning {
    let Some(class) = class else {
        let name = str_at(claim, "/spec/storageClassName");
        return Provisioning::Impossible(format!("storageclass.storage.k8s.io \"{name}\" not found"));
    };
    match str_at(class, "/provisioner") {
        PROVISIONER => Provisioning::Make(make(claim, class, None, root)),
        LOCAL_PROVISIONER => Provisioning::Make(make(claim, class, node, root)),
        name if name.starts_with("kubernetes.io/") => {
            Provisioning::Impossible(format!("no volume plugin matched name: {name}"))
        }
        name => Provisioning::External(format!(
            "Waiting for a volume to be created either by the external provisioner '{name}' or manually by the system \
             administrator. If volume creation is delayed, please verify that the provisioner is running and correctly \
             registered."
        )),
    }
}

/// `node` ties the volume to one node.
fn make(claim: &Object, class: &Object, node: Option<&str>, root: &Path) -> Vec<Action> {
    let volume_name = format!("pvc-{}", object::uid(claim));
    let (namespace, name) = (object::namespace(claim), object::name(claim));
    let path = root.join(format!("{volume_name}_{namespace}_{name}"));
    let reclaim = Some(str_at(class, "/reclaimPolicy")).filter(|policy| !policy.is_empty()).unwrap_or("Delete");
    let mode = Some(str_at(claim, "/spec/volumeMode")).filter(|mode| !mode.is_empty()).unwrap_or("Filesystem");
    let mut volume = json!({"apiVersion": "v1", "kind": "PersistentVolume",
        "metadata": {"name": volume_name, "annotations": {PROVISIONED_BY: class["provisioner"]}},
        "spec": {"capacity": {"storage": requested(claim).to_string()},
            "hostPath": {"path": path.to_string_lossy(), "type": "DirectoryOrCreate"},
            "accessModes": claim["spec"]["accessModes"], "claimRef": claim_reference(claim),
            "persistentVolumeReclaimPolicy": reclaim, "storageClassName": object::name(class), "volumeMode": mode}});
    if let Some(node) = node {
        volume["spec"]["nodeAffinity"] = only_on(node);
    }
    vec![
        Action::normal(
            claim,
            "Provisioning",
            format!("External provisioner is provisioning volume for claim \"{namespace}/{name}\""),
        ),
        Action::MakeDirectory { path },
        Action::create(PERSISTENT_VOLUMES, volume),
        Action::normal(claim, "ProvisioningSucceeded", format!("Successfully provisioned volume {volume_name}")),
    ]
}

/// The volume with the size that its claim has grown to. `None` if it is large enough or cannot grow: as on K3s, those
/// of [`LOCAL_PROVISIONER`] do not. A directory has no size, so only the number changes.
pub fn expanded(volume: &Value, claim: &Value, class: &Value) -> Option<Value> {
    let can_grow = object::annotation(volume, PROVISIONED_BY) == Some(PROVISIONER)
        && object::bool_at(class, "/allowVolumeExpansion");
    (can_grow && capacity(volume).milli() < requested(claim).milli()).then(|| {
        let mut volume = volume.clone();
        volume["spec"]["capacity"]["storage"] = requested(claim).to_string().into();
        volume
    })
}

fn only_on(node: &str) -> Value {
    json!({"required": {"nodeSelectorTerms": [{"matchExpressions": [
        {"key": "kubernetes.io/hostname", "operator": "In", "values": [node]}]}]}})
}
