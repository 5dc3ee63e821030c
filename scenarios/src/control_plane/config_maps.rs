//! ConfigMaps in a namespace of the scenario. Each is a key of the cluster's etcd, and its `resourceVersion` is the
//! revision in which it was last written.

use gauntlet_cluster::access::error_message;
use gauntlet_cluster::agent_pod::AGENT_LABEL;
use gauntlet_cluster::{apply, ownership};
use gauntlet_core::Error;
use gauntlet_engine::ScenarioContext;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::ResourceExt;
use kube::api::{Api, DeleteParams, ListParams, ObjectMeta, PostParams};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The label that distinguishes them from those that Kubernetes creates in every namespace.
const LABEL: &str = "gauntlet.test/data";

/// The key of the value in `data`.
const KEY: &str = "value";

/// The scenario's ConfigMaps.
#[derive(Clone)]
pub struct ConfigMaps {
    api: Api<ConfigMap>,
    namespace: Value,
}

/// The value of a ConfigMap, and its revision.
pub type Stored = (String, u64);

impl ConfigMaps {
    /// Creates their namespace.
    pub async fn create(ctx: &ScenarioContext) -> Result<Self, Error> {
        let name = ownership::name(&ctx.run, &format!("{}-data", ctx.slug()));
        let metadata = json!({"name": name, "labels": {AGENT_LABEL: "clients"}});
        let namespace = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata});
        apply::apply(ctx.access(), &ctx.run, vec![namespace.clone()]).await?;
        Ok(Self { api: Api::namespaced(ctx.access().client.clone(), &name), namespace })
    }

    /// Creates one and returns its revision. A request that fails is not retried.
    pub async fn put(&self, name: &str, value: &str) -> Result<u64, kube::Error> {
        let labels = Some([(LABEL.to_owned(), "true".to_owned())].into());
        let metadata = ObjectMeta { name: Some(name.to_owned()), labels, ..ObjectMeta::default() };
        let data = Some([(KEY.to_owned(), value.to_owned())].into());
        let created =
            self.api.create(&PostParams::default(), &ConfigMap { metadata, data, ..ConfigMap::default() }).await?;
        Ok(revision(&created))
    }

    pub async fn delete(&self, name: &str) -> Result<(), kube::Error> {
        self.api.delete(name, &DeleteParams::default()).await.map(drop)
    }

    /// Reads all of them consistently, by name.
    pub async fn read(&self) -> Result<BTreeMap<String, Stored>, String> {
        let list = self.api.list(&ListParams::default().labels(LABEL)).await.map_err(|error| error_message(&error))?;
        let value = |map: &ConfigMap| map.data.as_ref().and_then(|data| data.get(KEY)).cloned().unwrap_or_default();
        Ok(list.items.iter().map(|map| (map.name_any(), (value(map), revision(map)))).collect())
    }

    /// Deletes their namespace.
    pub async fn remove(self, ctx: &ScenarioContext) -> Result<(), Error> {
        apply::delete(ctx.access(), &[self.namespace]).await
    }
}

fn revision(map: &ConfigMap) -> u64 {
    map.resource_version().and_then(|version| version.parse().ok()).unwrap_or_default()
}
