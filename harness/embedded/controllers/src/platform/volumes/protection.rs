//! Claims that pods use, and volumes that claims use, stay until they are not used any more.

use chrono::{DateTime, Utc};
use embedded_apimachinery::object::{self, int_at, list_at, str_at};
use embedded_apimachinery::resource::{PERSISTENT_VOLUME_CLAIMS, PERSISTENT_VOLUMES, PODS};
use embedded_apimachinery::volume_match::{claim_name, claim_names, is_ephemeral};
use embedded_apimachinery::{GroupResource, Object, ObjectKey};
use serde_json::Value;

use crate::runtime::{Action, Change, Controller, Plan, View};

const CLAIM_FINALIZER: &str = "kubernetes.io/pvc-protection";
const VOLUME_FINALIZER: &str = "kubernetes.io/pv-protection";

/// Removes the protection finalizers that the API server adds. Keys without a namespace are volumes, others claims.
pub struct VolumeProtection;

impl Controller for VolumeProtection {
    fn component(&self) -> &'static str {
        "pvc-protection-controller"
    }

    fn watches(&self) -> Vec<GroupResource> {
        vec![PERSISTENT_VOLUME_CLAIMS, PERSISTENT_VOLUMES, PODS]
    }

    fn keys(&self, _view: &View, change: &Change) -> Vec<ObjectKey> {
        if change.resource != PODS {
            return vec![change.key()];
        }
        if change.before.is_some() && change.after.as_deref().is_some_and(|pod| !is_shut_down(pod)) {
            return Vec::new();
        }
        let pod = change.object();
        claim_names(pod).into_iter().map(|name| ObjectKey::new(object::namespace(pod), name)).collect()
    }

    fn plan(&mut self, view: &View, key: &ObjectKey, _now: DateTime<Utc>) -> Plan {
        let (resource, finalizer) = match key.namespace.is_empty() {
            true => (PERSISTENT_VOLUMES, VOLUME_FINALIZER),
            false => (PERSISTENT_VOLUME_CLAIMS, CLAIM_FINALIZER),
        };
        let held = |object: &&Object| object::is_deleting(object) && object::has_finalizer(object, finalizer);
        let Some(object) = view.get(&resource, key).filter(held) else { return Plan::default() };
        let used = match key.namespace.is_empty() {
            true => str_at(object, "/status/phase") == "Bound",
            false => is_used(view, object),
        };
        Plan::of(if used {
            Vec::new()
        } else {
            vec![Action::update(resource, object::without_finalizer(object, finalizer))]
        })
    }
}

/// Only scheduled pods count: an unscheduled pod cannot start with a terminating claim.
fn is_used(view: &View, claim: &Value) -> bool {
    view.list(&PODS, object::namespace(claim))
        .filter(|pod| !str_at(pod, "/spec/nodeName").is_empty())
        .any(|pod| list_at(pod, "/spec/volumes").iter().any(|volume| holds(pod, volume, claim)))
}

/// A pod that is shut down no longer holds its ephemeral claims: a foreground deletion keeps it until they are gone.
fn holds(pod: &Value, volume: &Value, claim: &Value) -> bool {
    claim_name(pod, volume).is_some_and(|name| name == object::name(claim))
        && (!is_ephemeral(volume) || object::is_controlled_by(claim, pod) && !is_shut_down(pod))
}

/// Whether only finalizers keep a deleted pod.
fn is_shut_down(pod: &Value) -> bool {
    object::is_deleting(pod) && int_at(pod, "/metadata/deletionGracePeriodSeconds") == Some(0)
}
