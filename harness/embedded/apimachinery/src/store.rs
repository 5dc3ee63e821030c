//! The log of revisions: every write gets the next revision, watchers follow the log.
//!
//! One lock, objects as shared JSON values. The log keeps the newest [`LOG_LIMIT`] writes; a watch from an older
//! revision gets `410 Expired` and must relist, as with a compacted etcd.
//!
//! Schemas, admission and finalizers are handled by the API server, not by the store.

mod log;

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::sync::Arc;

use parking_lot::RwLock;
use serde_json::Value;
use tokio::sync::watch;

use log::Log;

use crate::object::{self, Object, ObjectKey};
use crate::resource::GroupResource;
use crate::status::{Result, Status};

/// How many writes the log keeps for watchers that resume.
pub const LOG_LIMIT: usize = 4096;

/// Revisions start here, so that small numbers are always "too old", as on a cluster that has compacted.
const FIRST_REVISION: u64 = 1000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EventType {
    Added,
    Modified,
    Deleted,
}

/// One write as watchers see it.
#[derive(Clone, Debug)]
pub struct WatchEvent {
    pub revision: u64,
    pub kind: EventType,
    /// The object after the write. For deletions: its last state with the revision of the deletion.
    pub object: Object,
    /// The object before the write, used to detect objects that enter or leave a selector.
    pub previous: Option<Object>,
}

struct Inner {
    revision: u64,
    objects: HashMap<GroupResource, BTreeMap<ObjectKey, Object>>,
    log: Log,
}

/// The in-memory object store. See the module documentation.
pub struct Store {
    inner: RwLock<Inner>,
    revision: watch::Sender<u64>,
}

impl Default for Store {
    fn default() -> Self {
        let inner = Inner { revision: FIRST_REVISION, objects: HashMap::new(), log: Log::new(FIRST_REVISION) };
        Self { inner: RwLock::new(inner), revision: watch::Sender::new(FIRST_REVISION) }
    }
}

impl Store {
    /// The revision of the newest write.
    pub fn revision(&self) -> u64 {
        self.inner.read().revision
    }

    pub fn get(&self, resource: &GroupResource, namespace: &str, name: &str) -> Option<Object> {
        let key = ObjectKey::new(namespace, name);
        self.inner.read().objects.get(resource)?.get(&key).cloned()
    }

    /// Objects in order of namespace and name, and the revision of the list.
    pub fn list(&self, resource: &GroupResource, namespace: Option<&str>) -> (Vec<Object>, u64) {
        let inner = self.inner.read();
        let objects = inner.objects.get(resource).map_or_else(Vec::new, |objects| match namespace {
            None => objects.values().cloned().collect(),
            Some(ns) => objects
                .range(ObjectKey::new(ns, "")..)
                .take_while(|(key, _)| key.namespace == ns)
                .map(|(_, object)| object.clone())
                .collect(),
        });
        (objects, inner.revision)
    }

    /// Like [`Self::list`], with the objects as they were at a past revision. `None` if the log no longer reaches it.
    pub fn list_at(&self, resource: &GroupResource, namespace: Option<&str>, revision: u64) -> Option<Vec<Object>> {
        let (current, _) = self.list(resource, namespace);
        let mut objects: BTreeMap<ObjectKey, Object> = current.into_iter().map(|o| (ObjectKey::of(&o), o)).collect();
        // The log is read after the list, so it has every write that the list reflects. Reverting newer ones is harmless.
        let (later, _) = self.events_since(resource, namespace, revision).ok()?;
        for event in later.into_iter().rev() {
            let key = ObjectKey::of(&event.object);
            match event.previous {
                Some(previous) => objects.insert(key, previous),
                None => objects.remove(&key),
            };
        }
        Some(objects.into_values().collect())
    }

    /// Every resource that has ever held an object.
    pub fn resources(&self) -> Vec<GroupResource> {
        self.inner.read().objects.keys().cloned().collect()
    }

    /// Stores a new object and stamps its `resourceVersion`. The object must carry its name (and namespace).
    pub fn create(&self, resource: &GroupResource, object: Value) -> Result<Object> {
        let mut inner = self.inner.write();
        let key = ObjectKey::of(&object);
        if inner.objects.get(resource).is_some_and(|objects| objects.contains_key(&key)) {
            return Err(Status::already_exists(resource, &key.name));
        }
        Ok(self.write(&mut inner, resource, key, object, EventType::Added))
    }

    /// Atomically replaces an object with the result of `change`.
    ///
    /// A result equal to what is stored writes nothing and returns the stored object, as in Kubernetes. `change` runs
    /// under the store's lock: it must not call the store.
    pub fn update(
        &self,
        resource: &GroupResource,
        namespace: &str,
        name: &str,
        change: impl FnOnce(&Object) -> Result<Value>,
    ) -> Result<Object> {
        let mut inner = self.inner.write();
        let key = ObjectKey::new(namespace, name);
        let current = inner.objects.get(resource).and_then(|objects| objects.get(&key)).cloned();
        let Some(current) = current else { return Err(Status::not_found(resource, name)) };
        let mut changed = change(&current)?;
        let version = current["metadata"]["resourceVersion"].clone();
        object::metadata_mut(&mut changed).insert("resourceVersion".into(), version);
        if changed == *current {
            return Ok(current);
        }
        Ok(self.write(&mut inner, resource, key, changed, EventType::Modified))
    }

    /// Removes an object if `check` succeeds. Returns its last state, stamped with the revision of the deletion.
    pub fn delete(
        &self,
        resource: &GroupResource,
        namespace: &str,
        name: &str,
        check: impl FnOnce(&Object) -> Result<()>,
    ) -> Result<Object> {
        let mut inner = self.inner.write();
        let key = ObjectKey::new(namespace, name);
        let current = inner.objects.get(resource).and_then(|objects| objects.get(&key)).cloned();
        let Some(current) = current else { return Err(Status::not_found(resource, name)) };
        check(&current)?;
        Ok(self.write(&mut inner, resource, key, Value::clone(&current), EventType::Deleted))
    }

    /// Follows writes to one resource that are newer than `from`.
    pub fn watch(self: &Arc<Self>, resource: &GroupResource, namespace: Option<&str>, from: u64) -> Result<Watcher> {
        // Subscribe before the check: a write between the two must wake the watcher.
        let wake = self.revision.subscribe();
        let inner = self.inner.read();
        if from < inner.log.compacted {
            return Err(Status::expired(format!("too old resource version: {from} ({})", inner.revision)));
        }
        drop(inner);
        let namespace = namespace.map(str::to_owned);
        Ok(Watcher {
            store: self.clone(),
            resource: resource.clone(),
            namespace,
            cursor: from,
            ready: VecDeque::new(),
            wake,
        })
    }

    /// Returns once a write of this revision, or a newer one, was made.
    pub async fn wait_for_revision(&self, revision: u64) {
        let mut current = self.revision.subscribe();
        // Fails only if the sender is dropped, and `self` owns the sender.
        let _ = current.wait_for(|now| *now >= revision).await;
    }

    fn write(
        &self,
        inner: &mut Inner,
        resource: &GroupResource,
        key: ObjectKey,
        mut object: Value,
        kind: EventType,
    ) -> Object {
        inner.revision += 1;
        let revision = inner.revision;
        object::metadata_mut(&mut object).insert("resourceVersion".into(), revision.to_string().into());
        let object = Object::new(object);
        let objects = inner.objects.entry(resource.clone()).or_default();
        let previous = match kind {
            EventType::Deleted => objects.remove(&key),
            EventType::Added | EventType::Modified => objects.insert(key, object.clone()),
        };
        let event = WatchEvent { revision, kind, object: object.clone(), previous };
        inner.log.push(resource, event);
        self.revision.send_replace(revision);
        object
    }

    /// Writes to `resource` after `from`, oldest first, and the revision up to which that is complete.
    fn events_since(
        &self,
        resource: &GroupResource,
        namespace: Option<&str>,
        from: u64,
    ) -> Result<(Vec<WatchEvent>, u64)> {
        let inner = self.inner.read();
        if from < inner.log.compacted {
            return Err(Status::expired(format!("too old resource version: {from} ({})", inner.revision)));
        }
        let events = inner.log.since(resource, namespace, from);
        Ok((events, inner.revision))
    }
}

/// A position in the log, moved forward by [`Watcher::next`].
pub struct Watcher {
    store: Arc<Store>,
    resource: GroupResource,
    namespace: Option<String>,
    cursor: u64,
    ready: VecDeque<WatchEvent>,
    wake: watch::Receiver<u64>,
}

impl Watcher {
    /// The next write; waits for one. `410 Expired` when this watcher fell behind the log. Cancel-safe.
    pub async fn next(&mut self) -> Result<WatchEvent> {
        loop {
            if let Some(event) = self.try_next()? {
                return Ok(event);
            }
            if self.wake.changed().await.is_err() {
                return Err(Status::internal("the store is gone"));
            }
        }
    }

    /// The next write if there is one already.
    pub fn try_next(&mut self) -> Result<Option<WatchEvent>> {
        if self.ready.is_empty() {
            self.wake.mark_unchanged();
            let (events, upto) = self.store.events_since(&self.resource, self.namespace.as_deref(), self.cursor)?;
            self.ready = events.into();
            self.cursor = upto;
        }
        Ok(self.ready.pop_front())
    }

    /// The revision up to which all events were delivered, for use in bookmarks.
    pub fn delivered(&self) -> u64 {
        self.ready.front().map_or(self.cursor, |event| event.revision - 1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::resource::{CONFIG_MAPS, PODS};
    use serde_json::json;

    fn object(name: &str) -> Value {
        json!({"metadata": {"name": name, "namespace": "ns"}})
    }

    #[test]
    fn equal_updates_write_nothing() {
        let store = Store::default();
        let made = store.create(&PODS, object("a")).unwrap();
        let same = store.update(&PODS, "ns", "a", |o| Ok(Value::clone(o))).unwrap();
        assert_eq!(made, same);
        assert_eq!(store.revision(), object::resource_version(&made));
    }

    #[test]
    fn lists_keep_to_their_namespace() {
        let store = Store::default();
        store.create(&PODS, object("a")).unwrap();
        store.create(&PODS, json!({"metadata": {"name": "b", "namespace": "ns2"}})).unwrap();
        assert_eq!(store.list(&PODS, Some("ns")).0.len(), 1);
        assert_eq!(store.list(&PODS, None).0.len(), 2);
    }

    #[test]
    fn a_list_at_a_past_revision_has_no_later_write() {
        let store = Store::default();
        store.create(&PODS, object("changed")).unwrap();
        store.create(&PODS, object("deleted")).unwrap();
        let (before, revision) = store.list(&PODS, Some("ns"));
        for n in 0..2 {
            store.update(&PODS, "ns", "changed", |o| Ok(json!({"metadata": o["metadata"], "n": n}))).unwrap();
        }
        store.delete(&PODS, "ns", "deleted", |_| Ok(())).unwrap();
        store.create(&PODS, object("created")).unwrap();
        assert_eq!(store.list_at(&PODS, Some("ns"), revision), Some(before));
    }

    #[tokio::test]
    async fn watchers_see_later_writes_of_their_resource_in_order() {
        let store = Arc::new(Store::default());
        let from = store.revision();
        store.create(&PODS, object("a")).unwrap();
        store.create(&CONFIG_MAPS, object("other")).unwrap();
        store.delete(&PODS, "ns", "a", |_| Ok(())).unwrap();
        let mut watcher = store.watch(&PODS, None, from).unwrap();
        assert_eq!(watcher.next().await.unwrap().kind, EventType::Added);
        let deleted = watcher.next().await.unwrap();
        assert_eq!(deleted.kind, EventType::Deleted);
        assert_eq!(object::resource_version(&deleted.object), deleted.revision);
        assert!(watcher.try_next().unwrap().is_none());
    }

    #[test]
    fn compacted_revisions_are_expired() {
        let store = Arc::new(Store::default());
        let from = store.revision();
        for n in 0..=LOG_LIMIT {
            store.create(&PODS, object(&n.to_string())).unwrap();
        }
        assert_eq!(store.watch(&PODS, None, from).err().map(|s| s.code), Some(410));
        assert!(store.list_at(&PODS, None, from).is_none());
        assert_eq!(store.list_at(&PODS, None, from + 1).map(|objects| objects.len()), Some(1));
        let mut watcher = store.watch(&PODS, None, from + 1).unwrap();
        assert_eq!(watcher.try_next().unwrap().map(|e| e.revision), Some(from + 2));
    }
}
