//! Requests to the API server. Callers that can tolerate slightly stale data read from the [`Store`](crate::Store)
//! instead.

use async_trait::async_trait;
use serde_json::Value;

use crate::object::{self, Object};
use crate::resource::GroupResource;
use crate::status::{Result, Status};

/// The maximum number of times that [`Api::modify`] tries an update which keeps failing with a conflict.
const ATTEMPTS: usize = 10;

/// The operations of the API server. Methods that take an object read its name and namespace from its `metadata`.
#[async_trait]
pub trait Api: Send + Sync {
    async fn get(&self, resource: &GroupResource, namespace: &str, name: &str) -> Result<Object>;

    async fn create(&self, resource: &GroupResource, object: &Value) -> Result<Object>;

    /// Replaces an object, or only its status if `subresource` is `status`. Fails with a conflict if the
    /// `resourceVersion` is stale.
    async fn update(&self, resource: &GroupResource, subresource: &str, object: &Value) -> Result<Object>;

    /// Deletes an object without a grace period. Fails with a conflict if another object now has the same name.
    async fn delete(&self, resource: &GroupResource, object: &Value) -> Result<()>;

    /// Requests a token for a ServiceAccount. `spec` is the `spec` of the `TokenRequest`.
    async fn token(&self, namespace: &str, account: &str, spec: Value) -> Result<String>;

    /// Applies `change` to an object and writes the result. Starts from the `known` state, and reads the object again
    /// after a conflict. Writes nothing if nothing changes. Fails with "not found" if another object has replaced this
    /// one.
    async fn modify(
        &self,
        resource: &GroupResource,
        subresource: &str,
        known: Object,
        change: &(dyn for<'a> Fn(&'a mut Value) + Sync),
    ) -> Result<Object> {
        let namespace = object::namespace(&known);
        let name = object::name(&known);
        let mut current = known.clone();
        for _ in 0..ATTEMPTS {
            let mut changed = Value::clone(&current);
            change(&mut changed);
            if changed == *current {
                return Ok(current);
            }
            match self.update(resource, subresource, &changed).await {
                Err(status) if status.is_conflict() => current = self.get(resource, namespace, name).await?,
                written => return written,
            }
            if object::uid(&current) != object::uid(&known) {
                return Err(Status::not_found(resource, name));
            }
        }
        Err(Status::new(409, format!("{resource} \"{name}\" was changed by others {ATTEMPTS} times in a row")))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::Store;
    use crate::resource::PODS;

    #[tokio::test]
    async fn a_change_from_a_stale_state_keeps_what_others_have_written() {
        let store = Store::default();
        let stale = store.add(&PODS, "ns", json!({"metadata": {"name": "p"}}));
        store.edit(&PODS, "ns", "p", |pod| pod["status"]["theirs"] = 1.into());
        let written = store.modify(&PODS, "status", stale, &|pod| pod["status"]["own"] = 2.into()).await.unwrap();
        assert_eq!(written["status"], json!({"theirs": 1, "own": 2}));
    }

    #[tokio::test]
    async fn a_change_does_not_reach_a_successor_of_the_same_name() {
        let store = Store::default();
        let [first, second] = [(); 2].map(|()| store.add(&PODS, "ns", json!({"metadata": {"name": "p"}})));
        let written = store.modify(&PODS, "status", first, &|pod| pod["status"]["own"] = 2.into()).await;
        assert!(written.unwrap_err().is_not_found());
        assert_eq!(Store::get(&store, &PODS, "ns", "p"), Some(second));
    }
}
