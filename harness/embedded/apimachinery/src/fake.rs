//! A [`Store`] in place of an API server, for unit tests of nodes and the network. It validates nothing.

use std::sync::atomic::{AtomicU64, Ordering};

use async_trait::async_trait;
use serde_json::Value;

use crate::object::{self, Object, ObjectKey};
use crate::{Api, GroupResource, Result, Status, Store, timestamp};

/// The source of uids and resource versions.
static COUNTER: AtomicU64 = AtomicU64::new(1);

impl Store {
    /// Stores a new object, with a uid of its own.
    pub fn add(&self, resource: &GroupResource, namespace: &str, mut object: Value) -> Object {
        let metadata = object::map_at_mut(&mut object, &["metadata"]);
        metadata.insert("namespace".into(), namespace.into());
        metadata.insert("uid".into(), format!("uid-{:08}", COUNTER.fetch_add(1, Ordering::Relaxed)).into());
        metadata.insert("creationTimestamp".into(), timestamp::now().into());
        metadata.insert("generation".into(), 1.into());
        self.put_next(resource, object)
    }

    /// Changes an object, if it exists.
    pub fn edit(&self, resource: &GroupResource, namespace: &str, name: &str, change: impl FnOnce(&mut Value)) {
        if let Some(mut object) = self.get(resource, namespace, name).map(Object::unwrap_or_clone) {
            change(&mut object);
            self.put_next(resource, object);
        }
    }

    fn put_next(&self, resource: &GroupResource, mut object: Value) -> Object {
        object["metadata"]["resourceVersion"] = COUNTER.fetch_add(1, Ordering::Relaxed).to_string().into();
        self.put(resource, object)
    }

    fn current(&self, resource: &GroupResource, object: &Value) -> Result<Object> {
        let name = object::name(object);
        self.get(resource, object::namespace(object), name).ok_or_else(|| Status::not_found(resource, name))
    }
}

fn conflict_if(is_conflict: bool) -> Result<()> {
    if is_conflict { Err(Status::new(409, "conflict")) } else { Ok(()) }
}

#[async_trait]
impl Api for Store {
    async fn get(&self, resource: &GroupResource, namespace: &str, name: &str) -> Result<Object> {
        self.get(resource, namespace, name).ok_or_else(|| Status::not_found(resource, name))
    }

    async fn create(&self, resource: &GroupResource, object: &Value) -> Result<Object> {
        conflict_if(self.current(resource, object).is_ok())?;
        Ok(self.add(resource, object::namespace(object), object.clone()))
    }

    async fn update(&self, resource: &GroupResource, _: &str, object: &Value) -> Result<Object> {
        let current = self.current(resource, object)?;
        conflict_if(object::resource_version(&current) != object::resource_version(object))?;
        Ok(self.put_next(resource, object.clone()))
    }

    async fn delete(&self, resource: &GroupResource, object: &Value) -> Result<()> {
        conflict_if(object::uid(&*self.current(resource, object)?) != object::uid(object))?;
        self.remove(resource, &ObjectKey::from_object(object));
        Ok(())
    }

    async fn token(&self, _: &str, _: &str, _: Value) -> Result<String> {
        Ok("token".to_owned())
    }
}
