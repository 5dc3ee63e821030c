//! The ConfigMaps, Secrets and PVCs that a pod references; changes of other objects do not affect it.

use std::collections::HashSet;
use std::time::Duration;

use embedded_apimachinery::object::{list_at, str_at};
use embedded_apimachinery::pvcs::pvc_names;
use embedded_apimachinery::resource::{CONFIG_MAPS, PERSISTENT_VOLUME_CLAIMS, SECRETS};
use embedded_apimachinery::{GroupResource, Store};
use serde_json::Value;

use super::context::Machine;

/// How long to wait at most for an object that exists in the API to appear in the cache.
const CACHED_WITHIN: Duration = Duration::from_secs(5);

/// The objects that a pod references, each as its resource and its name. All are in the pod's namespace.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct References(HashSet<(GroupResource, String)>);

impl References {
    pub fn from_pod(pod: &Value) -> Self {
        let mut all: HashSet<_> = pvc_names(pod).into_iter().map(|name| (PERSISTENT_VOLUME_CLAIMS, name)).collect();
        let mut add = |source: &Value, places: [(GroupResource, &str); 2]| {
            let names = places.map(|(resource, pointer)| (resource, str_at(source, pointer).to_owned()));
            all.extend(names.into_iter().filter(|(_, name)| !name.is_empty()));
        };
        for volume in list_at(pod, "/spec/volumes") {
            add(volume, [(CONFIG_MAPS, "/configMap/name"), (SECRETS, "/secret/secretName")]);
            for source in list_at(volume, "/projected/sources") {
                add(source, [(CONFIG_MAPS, "/configMap/name"), (SECRETS, "/secret/name")]);
            }
        }
        let lists = ["/spec/initContainers", "/spec/containers", "/spec/ephemeralContainers"];
        for container in lists.into_iter().flat_map(|list| list_at(pod, list)) {
            for source in list_at(container, "/envFrom") {
                add(source, [(CONFIG_MAPS, "/configMapRef/name"), (SECRETS, "/secretRef/name")]);
            }
            for variable in list_at(container, "/env") {
                let keys = ["/valueFrom/configMapKeyRef/name", "/valueFrom/secretKeyRef/name"];
                add(variable, [(CONFIG_MAPS, keys[0]), (SECRETS, keys[1])]);
            }
        }
        Self(all)
    }

    /// Waits until the cache has every referenced object that exists in the API. Each resource has its own watch, so a
    /// pod can arrive before a Secret that was created earlier. Without this wait, the pod would start without that
    /// Secret if the reference is optional.
    pub async fn await_cached(&self, machine: &Machine, namespace: &str) {
        for (resource, name) in &self.0 {
            let is_cached = |store: &Store| store.get(resource, namespace, name).is_some();
            if !is_cached(&machine.store) && machine.api.get(resource, namespace, name).await.is_ok() {
                // Ignore a timeout: the object may have been deleted meanwhile.
                let _ = tokio::time::timeout(CACHED_WITHIN, machine.store.until(&[*resource], is_cached)).await;
            }
        }
    }

    pub fn contain(&self, reference: &(GroupResource, String)) -> bool {
        self.0.contains(reference)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn every_way_to_name_a_source_is_found() {
        let references = |spec: Value| {
            let References(all) = References::from_pod(&json!({"metadata": {"name": "p"}, "spec": spec}));
            all.into_iter().collect::<Vec<_>>()
        };
        for (volume, expected) in [
            (json!({"configMap": {"name": "a"}}), CONFIG_MAPS),
            (json!({"secret": {"secretName": "a"}}), SECRETS),
            (json!({"projected": {"sources": [{"configMap": {"name": "a"}}]}}), CONFIG_MAPS),
            (json!({"projected": {"sources": [{"secret": {"name": "a"}}]}}), SECRETS),
            (json!({"persistentVolumeClaim": {"claimName": "a"}}), PERSISTENT_VOLUME_CLAIMS),
        ] {
            assert_eq!(references(json!({"volumes": [volume]})), [(expected, "a".to_owned())], "{volume}");
        }
        for (container, expected) in [
            (json!({"envFrom": [{"configMapRef": {"name": "a"}}]}), CONFIG_MAPS),
            (json!({"envFrom": [{"secretRef": {"name": "a"}}]}), SECRETS),
            (json!({"env": [{"valueFrom": {"configMapKeyRef": {"name": "a", "key": "k"}}}]}), CONFIG_MAPS),
            (json!({"env": [{"valueFrom": {"secretKeyRef": {"name": "a", "key": "k"}}}]}), SECRETS),
        ] {
            for list in ["initContainers", "containers", "ephemeralContainers"] {
                assert_eq!(references(json!({list: [container]})), [(expected, "a".to_owned())], "{container}");
            }
        }
        assert!(references(json!({"containers": [{"env": [{"name": "A", "value": "b"}]}]})).is_empty());
    }
}
