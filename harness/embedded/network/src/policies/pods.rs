//! Tracks the pods that are attached to the network, with the labels and ports that policies need. The state is updated
//! incrementally from watch events.

use std::collections::{BTreeMap, HashMap};
use std::net::Ipv4Addr;
use std::sync::Arc;

use embedded_apimachinery::Change;
use embedded_apimachinery::object::{self, Object, list_at};
use embedded_traffic::{PodIdentity, workload_of};
use serde_json::Value;

use super::model::Pod;
use crate::address::NodeIndex;
use crate::faults::PodAddresses;

/// Whether an attached pod has started.
pub(super) struct PodStart<'a> {
    /// The pod's `generateName`, which the replicas of a template share, or its name if it has none.
    pub template: &'a str,
    pub address: Ipv4Addr,
    /// Whether the API reports the pod as started.
    pub has_started: bool,
}

#[derive(Default)]
pub(super) struct AttachedPods {
    /// Every pod that the API has, by uid.
    objects: HashMap<String, Object>,
    /// The attached pods, by uid. A pod stays here with its labels after its object is deleted, until it is detached,
    /// because its processes may still run.
    attached: BTreeMap<String, Arc<Pod>>,
}

impl AttachedPods {
    pub fn all(&self) -> impl Iterator<Item = &Arc<Pod>> {
        self.attached.values()
    }

    /// Lists the attached pods, and says for each whether it has started.
    pub fn starts(&self) -> impl Iterator<Item = PodStart<'_>> {
        self.attached.iter().map(move |(uid, pod)| {
            let object = self.objects.get(uid);
            let template = object.map_or("", |object| object::str_at(object, "/metadata/generateName"));
            let template = if template.is_empty() { pod.name.as_str() } else { template };
            PodStart { template, address: pod.address, has_started: object.is_none_or(|object| has_started(object)) }
        })
    }

    /// Lists the attached pods with their IP addresses.
    pub fn addresses(&self) -> PodAddresses {
        let placed = self.attached.iter().map(|(uid, pod)| {
            let owner = self.objects.get(uid).and_then(|object| list_at(object, "/metadata/ownerReferences").first());
            let workload = owner
                .map(|owner| workload_of(object::str_at(owner, "/kind"), object::str_at(owner, "/name"), &pod.labels));
            let namespace = pod.namespace.clone();
            (PodIdentity { namespace, name: pod.name.clone(), uid: uid.clone(), workload }, pod.address)
        });
        placed.collect()
    }

    /// Applies the change of a pod's object. Returns whether an attached pod changed in a way that policies see.
    pub fn apply_change(&mut self, change: &Change) -> bool {
        if let Some(before) = &change.before {
            self.objects.remove(object::uid(before));
        }
        let Some(object) = &change.after else { return false };
        let uid = object::uid(object);
        self.objects.insert(uid.to_owned(), object.clone());
        let Some(pod) = self.attached.get_mut(uid) else { return false };
        let updated = Pod::from_object(object, pod.address, pod.node);
        let changed = **pod != updated;
        if changed {
            *pod = Arc::new(updated);
        }
        changed
    }

    /// Sets the attached pods, by uid and address. Returns whether they changed.
    pub fn set_attached(&mut self, attached: Vec<(String, Ipv4Addr)>) -> bool {
        let mut before = std::mem::take(&mut self.attached);
        let mut changed = false;
        for (uid, address) in attached {
            let pod = before.remove(&uid).filter(|pod| pod.address == address).or_else(|| {
                changed = true;
                let node = NodeIndex::from_pod_address(address).map(NodeIndex::address);
                Some(Arc::new(Pod::from_object(self.objects.get(&uid)?, address, node)))
            });
            self.attached.extend(pod.map(|pod| (uid, pod)));
        }
        changed || !before.is_empty()
    }
}

/// Whether a container of the pod is running or has terminated.
fn has_started(pod: &Value) -> bool {
    let lists = ["/status/initContainerStatuses", "/status/containerStatuses"];
    let mut statuses = lists.iter().flat_map(|list| list_at(pod, list));
    statuses.any(|status| ["/state/running", "/state/terminated"].iter().any(|state| status.pointer(state).is_some()))
}

#[cfg(test)]
mod tests {
    use embedded_apimachinery::resource::PODS;
    use serde_json::json;

    use super::*;

    const ADDRESS: Ipv4Addr = Ipv4Addr::new(10, 244, 1, 2);

    fn pod(uid: &str, labels: Value, phase: &str) -> Option<Object> {
        let metadata = json!({"namespace": "ns", "name": "p", "uid": uid, "labels": labels});
        Some(Object::new(json!({"metadata": metadata, "status": {"phase": phase}})))
    }

    fn change(before: Option<Object>, after: Option<Object>) -> Change {
        Change { resource: PODS, before, after }
    }

    fn attached(pods: &AttachedPods) -> Vec<(Ipv4Addr, Option<&str>)> {
        pods.all().map(|pod| (pod.address, pod.labels.get("app").map(String::as_str))).collect()
    }

    #[test]
    fn only_what_policies_see_counts_as_a_change() {
        let mut pods = AttachedPods::default();
        let web = json!({"app": "web"});
        let db = json!({"app": "db"});
        assert!(!pods.apply_change(&change(None, pod("u", web.clone(), "Pending"))), "it is not attached yet");
        assert!(pods.set_attached(vec![("u".into(), ADDRESS)]));
        assert!(!pods.set_attached(vec![("u".into(), ADDRESS)]));
        assert!(!pods.apply_change(&change(pod("u", web.clone(), "Pending"), pod("u", web.clone(), "Running"))));
        assert!(pods.apply_change(&change(pod("u", web, "Running"), pod("u", db, "Running"))));
        assert_eq!(attached(&pods), [(ADDRESS, Some("db"))]);
    }

    #[test]
    fn a_pod_has_started_when_one_of_its_containers_has() {
        let waiting = json!({"state": {"waiting": {"reason": "PodInitializing"}}});
        let running = json!({"state": {"running": {}}});
        let ended = json!({"state": {"terminated": {"exitCode": 0}}});
        for (status, expected) in [
            (json!({}), false),
            (json!({"containerStatuses": [waiting]}), false),
            (json!({"containerStatuses": [waiting, running]}), true),
            (json!({"initContainerStatuses": [running], "containerStatuses": [waiting]}), true),
            (json!({"containerStatuses": [ended]}), true),
        ] {
            assert_eq!(has_started(&json!({"status": status})), expected, "{status}");
        }
    }

    #[test]
    fn a_pod_without_object_keeps_its_identity_until_it_is_detached() {
        let mut pods = AttachedPods::default();
        pods.apply_change(&change(None, pod("u", json!({"app": "web"}), "Running")));
        pods.set_attached(vec![("u".into(), ADDRESS)]);
        assert!(!pods.apply_change(&change(pod("u", json!({"app": "web"}), "Running"), None)));
        assert_eq!(attached(&pods), [(ADDRESS, Some("web"))]);
        assert!(pods.set_attached(Vec::new()));
        assert_eq!(attached(&pods), []);
    }
}
