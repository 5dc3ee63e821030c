//! The ConfigMaps, Secrets and pod templates of a deployment at one moment, as the API has them.
//! Manifests do not show what a release changes: a chart may generate values, or look them up.

use super::changes::changed_fields;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use k8s_openapi::api::apps::v1::{DaemonSet, Deployment, StatefulSet};
use k8s_openapi::api::core::v1::{ConfigMap, Secret};
use kube::ResourceExt;
use kube::api::{Api, ApiResource, DynamicObject, ListParams};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// The type of the Secrets in which Helm records its releases.
const HELM_RECORD: &str = "helm.sh/release.v1";

/// Objects by kind, namespace and name.
pub struct Configuration(pub BTreeMap<[String; 3], Value>);

impl Configuration {
    /// Reads the namespaces of the deployed workloads.
    pub async fn read(ctx: &ScenarioContext) -> Result<Self, Error> {
        let kinds = [
            ApiResource::erase::<ConfigMap>(&()),
            ApiResource::erase::<Secret>(&()),
            ApiResource::erase::<Deployment>(&()),
            ApiResource::erase::<StatefulSet>(&()),
            ApiResource::erase::<DaemonSet>(&()),
        ];
        let namespaces: BTreeSet<String> = ctx.workloads.iter().map(|workload| workload.namespace.clone()).collect();
        let mut objects = BTreeMap::new();
        for namespace in &namespaces {
            for kind in &kinds {
                let api: Api<DynamicObject> = Api::namespaced_with(ctx.access().client.clone(), namespace, kind);
                let doing = || format!("cannot list {} in {namespace}", kind.plural);
                for object in api.list(&ListParams::default()).await.with_context(doing)?.items {
                    objects.insert([kind.kind.clone(), namespace.clone(), object.name_any()], json!(object));
                }
            }
        }
        objects.retain(|_, object| object["type"] != HELM_RECORD);
        Ok(Self(objects))
    }

    /// The object with this kind, namespace and name, or null if there is none.
    fn object(&self, object_key: [&str; 3]) -> &Value {
        self.0.get(&object_key.map(str::to_owned)).unwrap_or(&Value::Null)
    }

    /// The workload's object, or null if it is gone or its kind has no rollouts.
    pub fn workload(&self, workload: &WorkloadRef) -> &Value {
        self.object([&workload.kind, &workload.namespace, &workload.name])
    }

    /// The keys of a ConfigMap or Secret that were changed, added or removed between `self` and `now`.
    pub fn changed_keys(&self, now: &Self, object_key: [&str; 3]) -> Vec<String> {
        let changed = |part: &str| changed_fields("", &self.object(object_key)[part], &now.object(object_key)[part]);
        ["data", "binaryData", "stringData"].into_iter().flat_map(changed).collect()
    }

    /// The Secrets whose data differs between `self` and `now`, each as `Secret db (password)`.
    pub fn changed_secrets(&self, now: &Self) -> Vec<String> {
        let changed = self.0.keys().filter(|[kind, ..]| kind == "Secret").filter_map(|[kind, namespace, name]| {
            let keys = self.changed_keys(now, [kind, namespace, name]);
            (!keys.is_empty()).then(|| format!("{kind} {name} ({})", keys.join(", ")))
        });
        changed.collect()
    }

    /// The fields of a workload's pod template that differ between `self` and `now`. Any of them starts a rollout.
    pub fn changed_template(&self, now: &Self, workload: &WorkloadRef) -> Vec<String> {
        let [old, new] = [self, now].map(|configuration| &configuration.workload(workload)["spec"]["template"]);
        changed_fields("", old, new)
    }
}
