//! Looks up the objects that pods need in order to start, such as Secrets and PVCs, to find out which are missing. Also
//! reads the Events that say why the API refuses a workload's pods.

use crate::access::Access;
use gauntlet_manifests::workload;
use k8s_openapi::api::core::v1::{
    ConfigMap, Event, PersistentVolumeClaim, PodSpec, Secret, ServiceAccount, VolumeMount,
};
use k8s_openapi::api::storage::v1::{CSIDriver, StorageClass};
use kube::ResourceExt;
use kube::api::{Api, ApiResource, DynamicObject, ListParams};
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};

/// The names of existing objects by kind and namespace. A kind that could not be listed is absent and is never reported
/// as missing.
#[derive(Debug, Default, Clone)]
pub struct Existing {
    names: BTreeMap<&'static str, BTreeSet<(String, String)>>,
    /// The storage class of each PVC that names one.
    classes: BTreeMap<(String, String), String>,
    /// PVCs that are bound.
    bound: BTreeSet<(String, String)>,
    /// PVCs whose volume can be attached to only one node at a time.
    exclusive: BTreeSet<(String, String)>,
    /// Pods with a Multi-Attach error: their volume was attached to another node.
    multi_attach_pods: BTreeSet<(String, String)>,
    /// The provisioner of each storage class.
    provisioners: BTreeMap<String, String>,
    /// The message of the last relevant Event of each object, by the object's kind, namespace and name. Such a message
    /// says, for example, why the API refuses pods or why a probe failed.
    events: BTreeMap<[String; 3], String>,
}

impl Existing {
    /// Lists the existing objects in these namespaces.
    pub async fn read(access: &Access, namespaces: &BTreeSet<String>) -> Self {
        let mut existing = Self::default();
        for kind in [
            ApiResource::erase::<ConfigMap>(&()),
            ApiResource::erase::<Secret>(&()),
            ApiResource::erase::<ServiceAccount>(&()),
            ApiResource::erase::<PersistentVolumeClaim>(&()),
            ApiResource::erase::<StorageClass>(&()),
            ApiResource::erase::<CSIDriver>(&()),
        ] {
            let places: Vec<Option<&str>> = if CLUSTER_SCOPED.contains(&kind.kind.as_str()) {
                vec![None]
            } else {
                namespaces.iter().map(|namespace| Some(namespace.as_str())).collect()
            };
            existing.add(access, &kind, places).await;
        }
        for namespace in namespaces {
            let api: Api<Event> = Api::namespaced(access.client.clone(), namespace);
            match api.list(&ListParams::default()).await {
                Ok(events) => existing.note_events(events.items),
                Err(error) => tracing::debug!(%error, "events cannot be listed"),
            }
        }
        existing
    }

    pub(super) fn note_events(&mut self, events: Vec<Event>) {
        let is_multi_attach_error = |event: &&Event| {
            event.reason.as_deref() == Some("FailedAttachVolume")
                && event.message.as_deref().is_some_and(|message| message.starts_with("Multi-Attach error"))
        };
        let place = |event: &Event| {
            let object = &event.involved_object;
            (object.namespace.clone().unwrap_or_default(), object.name.clone().unwrap_or_default())
        };
        self.multi_attach_pods.extend(events.iter().filter(is_multi_attach_error).map(place));
        let is_relevant = |event: &Event| match event.reason.as_deref() {
            Some("FailedMount") => event
                .message
                .as_deref()
                .is_some_and(|message| message.contains("hostPath") || message.contains(UNSUPPORTED)),
            reason => matches!(reason, Some("FailedCreate" | "FailedCreatePodSandBox" | "Unhealthy")),
        };
        for event in events.into_iter().filter(is_relevant) {
            let object = event.involved_object;
            let place = [object.kind, object.namespace, object.name].map(Option::unwrap_or_default);
            self.events.insert(place, event.message.unwrap_or_default());
        }
    }

    /// Returns the message of the object's last failure Event, if there is one. For a workload, it says why the API
    /// refused its pods. For a pod, it says why a probe, the sandbox or a `hostPath` mount failed.
    pub fn event_message(&self, kind: &str, namespace: &str, name: &str) -> Option<&str> {
        self.events.get(&[kind, namespace, name].map(str::to_owned)).map(String::as_str)
    }

    async fn add(&mut self, access: &Access, kind: &ApiResource, places: Vec<Option<&str>>) {
        let mut found = Vec::new();
        for place in places {
            match access.dynamic(kind, place).list(&ListParams::default()).await {
                Ok(list) => found.extend(list.items),
                Err(error) => return tracing::debug!(%error, kind = kind.kind, "cannot be listed"),
            }
        }
        self.insert(&kind.kind, &found);
    }

    pub(super) fn insert(&mut self, kind: &str, objects: &[DynamicObject]) {
        let Some(kind) = KINDS.into_iter().find(|known| *known == kind) else { return };
        let place = |object: &DynamicObject| (object.namespace().unwrap_or_default(), object.name_any());
        self.names.entry(kind).or_default().extend(objects.iter().map(place));
        if kind == PVC {
            let class = |object: &DynamicObject| Some((place(object), named_class(object)?));
            self.classes.extend(objects.iter().filter_map(class));
            self.exclusive.extend(objects.iter().filter(|pvc| is_exclusive(pvc)).map(place));
            self.bound.extend(objects.iter().filter(|pvc| pvc.data["status"]["phase"] == "Bound").map(place));
        }
        if kind == CLASS {
            let provisioner =
                |class: &DynamicObject| Some((class.name_any(), class.data["provisioner"].as_str()?.to_owned()));
            self.provisioners.extend(objects.iter().filter_map(provisioner));
        }
    }

    /// Whether an object exists. Always false for kinds that are not looked up, because pods do not refer to them.
    pub fn has(&self, kind: &str, namespace: &str, name: &str) -> bool {
        self.names.get(kind).is_some_and(|names| names.contains(&(namespace.to_owned(), name.to_owned())))
    }

    /// Whether the PVC's volume can be attached to only one node at a time.
    pub(super) fn is_exclusive(&self, namespace: &str, pvc: &str) -> bool {
        self.exclusive.contains(&(namespace.to_owned(), pvc.to_owned()))
    }

    /// Whether the pod had a Multi-Attach error.
    pub(super) fn was_kept_out(&self, namespace: &str, pod: &str) -> bool {
        self.multi_attach_pods.contains(&(namespace.to_owned(), pod.to_owned()))
    }

    /// Whether every kind that pods refer to could be listed.
    pub fn is_complete(&self) -> bool {
        KINDS.iter().all(|kind| self.names.contains_key(kind))
    }

    fn lacks(&self, kind: &str, namespace: &str, name: &str) -> bool {
        let namespace = if CLUSTER_SCOPED.contains(&kind) { "" } else { namespace };
        self.names.get(kind).is_some_and(|names| !names.contains(&(namespace.to_owned(), name.to_owned())))
    }

    /// Returns the missing objects that a pod with this spec refers to, as in `Secret tls`.
    pub fn missing(&self, namespace: &str, spec: &PodSpec) -> Vec<String> {
        let references = references(spec);
        let objects = references.iter().filter(|(kind, name)| self.lacks(kind, namespace, name));
        let objects = objects.map(|(kind, name)| format!("{kind} {name}"));
        let pvcs = references.iter().filter(|(kind, _)| *kind == PVC);
        let classes = pvcs.filter_map(|(_, pvc)| {
            let class = self.classes.get(&(namespace.to_owned(), pvc.clone()))?;
            self.lacks(CLASS, "", class).then(|| format!("{CLASS} {class} of {PVC} {pvc}"))
        });
        objects.chain(classes).collect::<BTreeSet<String>>().into_iter().collect()
    }

    /// The name of a CSI driver that still has to provide a volume for pods with this spec. Only drivers that have a
    /// `CSIDriver` object count.
    pub(super) fn awaited_driver(&self, namespace: &str, spec: &PodSpec) -> Option<String> {
        let mut drivers = spec.volumes.iter().flatten().filter_map(|volume| {
            if let Some(source) = &volume.csi {
                return Some(source.driver.clone());
            }
            let pvc = (namespace.to_owned(), volume.persistent_volume_claim.as_ref()?.claim_name.clone());
            let class = self.classes.get(&pvc).filter(|_| !self.bound.contains(&pvc))?;
            self.provisioners.get(class).cloned()
        });
        drivers.find(|driver| self.has(DRIVER, "", driver))
    }
}

/// The words with which a simulated node says that it cannot mount a volume that a real one might.
pub(super) const UNSUPPORTED: &str = "this cluster does not support";

const CONFIG_MAP: &str = "ConfigMap";
const SECRET: &str = "Secret";
const ACCOUNT: &str = "ServiceAccount";
const PVC: &str = "PersistentVolumeClaim";
const CLASS: &str = "StorageClass";
const DRIVER: &str = "CSIDriver";
const KINDS: [&str; 6] = [CONFIG_MAP, SECRET, ACCOUNT, PVC, CLASS, DRIVER];

/// The cluster-scoped kinds.
const CLUSTER_SCOPED: [&str; 2] = [CLASS, DRIVER];

fn named_class(pvc: &DynamicObject) -> Option<String> {
    pvc.data["spec"]["storageClassName"].as_str().filter(|class| !class.is_empty()).map(str::to_owned)
}

fn is_exclusive(pvc: &DynamicObject) -> bool {
    let modes = pvc.data["spec"]["accessModes"].as_array();
    modes.is_some_and(|modes| !modes.is_empty() && modes.iter().all(|mode| mode == "ReadWriteOnce"))
}

/// Returns the kind and name of each object that the pod needs in order to start.
fn references(spec: &PodSpec) -> Vec<(&'static str, String)> {
    let mut spec = spec.clone();
    let containers = spec.init_containers.iter().flatten().chain(&spec.containers);
    let mounts: Vec<&VolumeMount> = containers.flat_map(|container| container.volume_mounts.iter().flatten()).collect();
    // ConfigMaps and Secrets are only needed by volumes that are mounted.
    for volume in
        spec.volumes.iter_mut().flatten().filter(|volume| mounts.iter().all(|mount| mount.name != volume.name))
    {
        volume.config_map = None;
        volume.secret = None;
        volume.projected = None;
    }
    let written = json!(spec);
    let needed = workload::references(&written).into_iter().filter(|reference| !reference.is_optional);
    let needed = needed.map(|reference| (reference.object.kind, reference.object.name.to_owned()));
    let account = spec.service_account_name.filter(|name| !name.is_empty()).map(|name| (ACCOUNT, name));
    // An inline CSI volume needs a `CSIDriver` object, which declares that the driver supports ephemeral volumes.
    let drivers = spec.volumes.into_iter().flatten().filter_map(|volume| Some((DRIVER, volume.csi?.driver)));
    needed.chain(account).chain(drivers).collect()
}
