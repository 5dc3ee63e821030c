//! A client of the API server. It sends requests, and runs the watches that keep a [`Store`] up to date.

use std::time::Duration;

use async_trait::async_trait;
use futures::StreamExt;
use http::Method;
use kube::api::{ApiResource, DynamicObject};
use kube::core::GroupVersionKind;
use kube::runtime::watcher::{self, Event};
use serde_json::{Value, json};
use tokio::sync::oneshot;

use crate::object::{self, Object, ObjectKey};
use crate::resource::SERVICE_ACCOUNTS;
use crate::{Api, GroupResource, Result, Status, Store};

/// The timeout of a request. It leaves room for an admission webhook, which may take up to 30 seconds.
const TIMEOUT: Duration = Duration::from_secs(35);

/// The fixed pause before a failed watch is retried. With the usual exponential backoff, the time to recover from an
/// API server outage would vary from run to run.
const WATCH_RETRY: Duration = Duration::from_millis(200);

/// A client of one API server. Cheap to clone.
#[derive(Clone)]
pub struct Client {
    kube: kube::Client,
    /// The field manager of this client's writes.
    manager: &'static str,
}

impl Client {
    pub fn new(kube: kube::Client, manager: &'static str) -> Self {
        Self { kube, manager }
    }

    /// A client that shares these connections, but writes as another field manager.
    #[must_use]
    pub fn named(&self, manager: &'static str) -> Self {
        Self::new(self.kube.clone(), manager)
    }

    /// Whether the API server is ready for requests. The checks in `excluded` need not pass.
    pub async fn is_ready(&self, excluded: &[&str]) -> bool {
        let query: Vec<String> = excluded.iter().map(|check| format!("exclude={check}")).collect();
        self.send(Method::GET, &format!("/readyz?{}", query.join("&")), None).await.is_ok()
    }

    /// Watches a resource and keeps its objects in `store` up to date. Never returns. Signals `listed` once the initial
    /// list is in the store.
    pub async fn reflect(&self, resource: GroupResource, store: &Store, listed: oneshot::Sender<()>) {
        let kind = GroupVersionKind::gvk(resource.group, "v1", resource.kind);
        let served = ApiResource::from_gvk_with_plural(&kind, resource.resource);
        let api = kube::Api::<DynamicObject>::all_with(self.kube.clone(), &served);
        let mut events = std::pin::pin!(watcher::watcher(api, watcher::Config::default()));
        let mut list = Vec::new();
        let mut listed = Some(listed);
        // The items of a list lack `apiVersion` and `kind`, so add them.
        let typed = |object: DynamicObject| {
            let mut object = json!(object);
            (object["apiVersion"], object["kind"]) = (json!(served.api_version), json!(served.kind));
            object
        };
        while let Some(event) = events.next().await {
            match event {
                Ok(Event::Apply(object)) => drop(store.put(&resource, typed(object))),
                Ok(Event::Delete(object)) => store.remove(&resource, &ObjectKey::from_object(&typed(object))),
                Ok(Event::Init) => list.clear(),
                Ok(Event::InitApply(object)) => list.push(typed(object)),
                Ok(Event::InitDone) => {
                    store.replace(&resource, std::mem::take(&mut list));
                    listed.take().map(|listed| listed.send(()));
                }
                Err(error) => {
                    tracing::debug!(%resource, %error, "the watch failed");
                    tokio::time::sleep(WATCH_RETRY).await;
                }
            }
        }
    }

    async fn send(&self, method: Method, path: &str, body: Option<&Value>) -> Result<String> {
        let is_write = matches!(method, Method::POST | Method::PUT);
        let uri = if is_write { format!("{path}?fieldManager={}", self.manager) } else { path.to_owned() };
        let request = http::Request::builder().method(method).uri(uri).header("content-type", "application/json");
        let request = request.body(body.map(|body| body.to_string().into_bytes()).unwrap_or_default());
        match tokio::time::timeout(TIMEOUT, self.kube.request_text(request.map_err(Status::internal)?)).await {
            Ok(Ok(text)) => Ok(text),
            Ok(Err(kube::Error::Api(status))) => Err(Status::new(status.code, status.message)),
            Ok(Err(error)) => Err(Status::new(503, format!("{path}: {error}"))),
            Err(_) => Err(Status::new(504, format!("{path}: no answer within {} s", TIMEOUT.as_secs()))),
        }
    }

    async fn object(&self, method: Method, path: &str, body: Option<&Value>) -> Result<Object> {
        serde_json::from_str(&self.send(method, path, body).await?).map_err(Status::internal)
    }
}

/// Builds the URL path of a resource, and appends each of `parts` that is not empty.
fn path(resource: &GroupResource, namespace: &str, parts: &[&str]) -> String {
    let mut path =
        if resource.group.is_empty() { "/api/v1".to_owned() } else { format!("/apis/{}/v1", resource.group) };
    let scope = if namespace.is_empty() { ["", ""] } else { ["namespaces", namespace] };
    for part in scope.iter().chain([&resource.resource]).chain(parts).filter(|part| !part.is_empty()) {
        path = path + "/" + part;
    }
    path
}

#[async_trait]
impl Api for Client {
    async fn get(&self, resource: &GroupResource, namespace: &str, name: &str) -> Result<Object> {
        self.object(Method::GET, &path(resource, namespace, &[name]), None).await
    }

    async fn create(&self, resource: &GroupResource, object: &Value) -> Result<Object> {
        self.object(Method::POST, &path(resource, object::namespace(object), &[]), Some(object)).await
    }

    async fn update(&self, resource: &GroupResource, subresource: &str, object: &Value) -> Result<Object> {
        let path = path(resource, object::namespace(object), &[object::name(object), subresource]);
        self.object(Method::PUT, &path, Some(object)).await
    }

    async fn delete(&self, resource: &GroupResource, object: &Value) -> Result<()> {
        let options = json!({"gracePeriodSeconds": 0, "preconditions": {"uid": object::uid(object)}});
        let path = path(resource, object::namespace(object), &[object::name(object)]);
        self.send(Method::DELETE, &path, Some(&options)).await.map(drop)
    }

    async fn token(&self, namespace: &str, account: &str, spec: Value) -> Result<String> {
        let path = path(&SERVICE_ACCOUNTS, namespace, &[account, "token"]);
        let answer = self.object(Method::POST, &path, Some(&json!({"spec": spec}))).await?;
        Ok(object::str_at(&answer, "/status/token").to_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::resource::{LEASES, NODES};

    #[test]
    fn paths_follow_group_and_scope() {
        assert_eq!(path(&NODES, "", &["a", "status"]), "/api/v1/nodes/a/status");
        assert_eq!(path(&LEASES, "ns", &["a", ""]), "/apis/coordination.k8s.io/v1/namespaces/ns/leases/a");
    }
}
