//! Generic ephemeral volumes: each gets a claim that its pod owns, so that garbage collection deletes it with the pod.
//!
//! Rules: kubernetes.io/docs/concepts/storage/ephemeral-volumes/#generic-ephemeral-volumes.

use chrono::{DateTime, Utc};
use embedded_apimachinery::object::{self, list_at, str_at};
use embedded_apimachinery::resource::{PERSISTENT_VOLUME_CLAIMS, PODS};
use embedded_apimachinery::volume_match::{check_owner, claim_name, claim_names, is_ephemeral};
use embedded_apimachinery::{GroupResource, Object, ObjectKey};
use serde_json::{Value, json};

use crate::runtime::{Action, Change, Controller, Plan, Report, View};

/// The reason of the Events about a claim that a pod does not get.
const FAILED: &str = "FailedBinding";

/// Creates the claims of generic ephemeral volumes. Keys are pods.
pub struct EphemeralVolumes;

impl Controller for EphemeralVolumes {
    fn component(&self) -> &'static str {
        "ephemeral_volume"
    }

    fn watches(&self) -> Vec<GroupResource> {
        vec![PODS, PERSISTENT_VOLUME_CLAIMS]
    }

    fn keys(&self, view: &View, change: &Change) -> Vec<ObjectKey> {
        let key = change.key();
        if change.resource == PODS {
            // The volumes of a pod never change.
            let is_new = change.before.as_deref().map(object::uid) != change.after.as_deref().map(object::uid);
            return if is_new && ephemeral(change.object()).next().is_some() { vec![key] } else { Vec::new() };
        }
        if change.after.is_some() {
            return Vec::new();
        }
        // Not only the claim's owner: a pod that replaces another one of the same name waits for the name to be free.
        let users = view.list(&PODS, &key.namespace).filter(|pod| claim_names(pod).contains(&key.name));
        users.map(|pod| ObjectKey::of(pod)).collect()
    }

    fn plan(&mut self, view: &View, key: &ObjectKey, _now: DateTime<Utc>) -> Plan {
        let Some(pod) = view.get(&PODS, key).filter(|pod| !object::is_deleting(pod)) else { return Plan::default() };
        Plan::of(ephemeral(pod).filter_map(|volume| provide(view, pod, volume)).collect())
    }
}

fn ephemeral(pod: &Value) -> impl Iterator<Item = &Value> {
    list_at(pod, "/spec/volumes").iter().filter(|volume| is_ephemeral(volume))
}

/// Creates a volume's claim, or reports that another claim has its name. `None` if the pod has its claim.
fn provide(view: &View, pod: &Object, volume: &Value) -> Option<Action> {
    let name = claim_name(pod, volume)?;
    let about = format!("ephemeral volume {}", str_at(volume, "/name"));
    if let Some(claim) = view.get(&PERSISTENT_VOLUME_CLAIMS, &ObjectKey::new(object::namespace(pod), &name)) {
        let why = check_owner(pod, volume, claim).err()?;
        return Some(Action::warning(pod, FAILED, format!("{about}: {why}")));
    }
    let failed = (FAILED, format!("{about}: create PVC {name}: {{error}}"));
    let report = Report { about: pod.clone(), done: ("", String::new()), failed };
    let claim = new_claim(pod, &name, &volume["ephemeral"]["volumeClaimTemplate"]);
    Some(Action::create(PERSISTENT_VOLUME_CLAIMS, claim).reported(report))
}

fn new_claim(pod: &Value, name: &str, template: &Value) -> Value {
    let mut claim = json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim",
        "metadata": {"name": name, "namespace": object::namespace(pod),
            "ownerReferences": [object::controller_reference_to(pod)]},
        "spec": template.get("spec").cloned().unwrap_or_else(|| json!({}))});
    for field in ["labels", "annotations"] {
        if let Some(value) = template["metadata"].get(field) {
            claim["metadata"][field] = value.clone();
        }
    }
    claim
}
