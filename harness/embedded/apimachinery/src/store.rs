//! A cache of the API server's objects, which also reports their changes. Watches feed the cache, so a write appears
//! here a moment after its request has returned.

use std::collections::{BTreeMap, HashMap, HashSet};

use parking_lot::RwLock;
use serde_json::Value;
use tokio::sync::mpsc;

use crate::object::{self, Object, ObjectKey};
use crate::resource::GroupResource;

/// A change of one object. At least one of `before` and `after` is set.
#[derive(Clone, Debug)]
pub struct Change {
    pub resource: GroupResource,
    pub before: Option<Object>,
    pub after: Option<Object>,
}

impl Change {
    /// The current object, or its last state if it was deleted.
    pub fn object(&self) -> &Value {
        self.after.as_deref().or(self.before.as_deref()).unwrap_or(&Value::Null)
    }
}

/// The cache of API objects. `namespace` is empty for cluster-scoped resources.
#[derive(Default)]
pub struct Store {
    inner: RwLock<Inner>,
}

#[derive(Default)]
struct Inner {
    objects: HashMap<GroupResource, BTreeMap<ObjectKey, Object>>,
    watchers: Vec<(GroupResource, mpsc::UnboundedSender<Change>)>,
}

impl Store {
    pub fn get(&self, resource: &GroupResource, namespace: &str, name: &str) -> Option<Object> {
        self.inner.read().objects.get(resource)?.get(&ObjectKey::new(namespace, name)).cloned()
    }

    /// Objects in order of namespace and name.
    pub fn list(&self, resource: &GroupResource, namespace: Option<&str>) -> Vec<Object> {
        let inner = self.inner.read();
        let first = ObjectKey::new(namespace.unwrap_or_default(), "");
        let objects = inner.objects.get(resource).into_iter().flat_map(|objects| objects.range(&first..));
        let within = objects.take_while(|(key, _)| namespace.is_none_or(|namespace| key.namespace == namespace));
        within.map(|(_, object)| object.clone()).collect()
    }

    /// Watches these resources. The watcher first reports each existing object as newly created, and then every later
    /// change.
    pub fn watch(&self, resources: &[GroupResource]) -> Watcher {
        let (sender, changes) = mpsc::unbounded_channel();
        let mut inner = self.inner.write();
        for &resource in resources {
            for object in inner.objects.get(&resource).into_iter().flat_map(BTreeMap::values) {
                // Cannot fail: this function still holds the receiver.
                let _ = sender.send(Change { resource, before: None, after: Some(object.clone()) });
            }
            inner.watchers.push((resource, sender.clone()));
        }
        Watcher { changes }
    }

    /// Waits until `holds` returns true. `holds` is called again only when one of `resources` changes, so it must not
    /// read any others. There is no timeout.
    pub async fn until(&self, resources: &[GroupResource], holds: impl Fn(&Self) -> bool) {
        let mut watcher = self.watch(resources);
        while !holds(self) {
            watcher.next().await;
            watcher.drain();
        }
    }

    /// Stores an object. A stored object with the same name and another uid is first reported as deleted.
    pub fn put(&self, resource: &GroupResource, object: Value) -> Object {
        let key = ObjectKey::from_object(&object);
        let object = Object::new(object);
        let mut inner = self.inner.write();
        match inner.objects.entry(*resource).or_default().insert(key, object.clone()) {
            Some(before) if before == object => {}
            Some(before) if object::uid(&before) != object::uid(&object) => {
                inner.notify(resource, Some(before), None);
                inner.notify(resource, None, Some(object.clone()));
            }
            before => inner.notify(resource, before, Some(object.clone())),
        }
        object
    }

    pub fn remove(&self, resource: &GroupResource, key: &ObjectKey) {
        let mut inner = self.inner.write();
        if let Some(before) = inner.objects.entry(*resource).or_default().remove(key) {
            inner.notify(resource, Some(before), None);
        }
    }

    /// Replaces all objects of a resource with a fresh list, as after an interrupted watch. Only differences count as
    /// changes.
    pub fn replace(&self, resource: &GroupResource, objects: Vec<Value>) {
        let listed: HashSet<ObjectKey> = objects.iter().map(ObjectKey::from_object).collect();
        let known = self.list(resource, None).into_iter().map(|known| ObjectKey::from_object(&known));
        known.filter(|key| !listed.contains(key)).for_each(|key| self.remove(resource, &key));
        for object in objects {
            self.put(resource, object);
        }
    }
}

impl Inner {
    fn notify(&mut self, resource: &GroupResource, before: Option<Object>, after: Option<Object>) {
        let change = Change { resource: *resource, before, after };
        self.watchers.retain(|(watched, sender)| watched != resource || sender.send(change.clone()).is_ok());
    }
}

/// A stream of changes, in the order in which they were applied to the store.
pub struct Watcher {
    changes: mpsc::UnboundedReceiver<Change>,
}

impl Watcher {
    /// Waits for the next change. Cancel-safe.
    pub async fn next(&mut self) -> Change {
        match self.changes.recv().await {
            Some(change) => change,
            // The store is gone.
            None => std::future::pending().await,
        }
    }

    /// Returns all pending changes, without waiting.
    pub fn drain(&mut self) -> Vec<Change> {
        std::iter::from_fn(|| self.changes.try_recv().ok()).collect()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::resource::{PODS, SECRETS};

    fn pod(namespace: &str, name: &str, uid: &str) -> Value {
        json!({"metadata": {"namespace": namespace, "name": name, "uid": uid}})
    }

    /// The uids before and after each change.
    fn uids(watcher: &mut Watcher) -> Vec<String> {
        let uid = |object: &Option<Object>| object.as_deref().map(object::uid).unwrap_or_default().to_owned();
        watcher.drain().iter().map(|change| format!("{}>{}", uid(&change.before), uid(&change.after))).collect()
    }

    #[test]
    fn a_watch_begins_with_the_existing_objects_of_its_resources() {
        let store = Store::default();
        store.put(&PODS, pod("a", "p", "1"));
        let mut watcher = store.watch(&[PODS]);
        store.put(&SECRETS, pod("a", "s", "2"));
        store.remove(&PODS, &ObjectKey::new("a", "p"));
        assert_eq!(uids(&mut watcher), [">1", "1>"]);
    }

    #[test]
    fn a_new_list_shows_what_was_deleted_and_replaced_meanwhile() {
        let store = Store::default();
        store.replace(&PODS, vec![pod("a", "gone", "1"), pod("a", "same", "2"), pod("a", "replaced", "3")]);
        let mut watcher = store.watch(&[PODS]);
        watcher.drain();
        store.replace(&PODS, vec![pod("a", "same", "2"), pod("a", "replaced", "4")]);
        assert_eq!(uids(&mut watcher), ["1>", "3>", ">4"]);
    }

    #[test]
    fn a_list_of_a_namespace_has_no_objects_of_others() {
        let store = Store::default();
        store.replace(&PODS, vec![pod("a", "p", "1"), pod("b", "p", "2"), pod("bb", "p", "3")]);
        assert_eq!(store.list(&PODS, Some("b")), [Object::new(pod("b", "p", "2"))]);
        assert_eq!(store.list(&PODS, None).len(), 3);
    }
}
