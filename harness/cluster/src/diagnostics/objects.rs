//! Collects all objects of every kind in the run's namespaces, and cluster-scoped objects.

use super::sink::Sink;
use super::{AT_ONCE, Scope, Task};
use crate::access::{RUN_LABEL, error_message};
use futures::StreamExt;
use kube::api::{Api, DynamicObject, ListParams};
use kube::discovery::{ApiResource, Scope as Reach, verbs};
use serde_json::Value;

/// Kinds that are not collected, because they change with every heartbeat or only repeat information from other kinds.
const UNINTERESTING: [&str; 2] = ["Lease", "ComponentStatus"];

/// The `place` of cluster-scoped objects.
const CLUSTER: &str = "cluster";

/// Cluster-scoped kinds that affect all pods, and are therefore collected in full even on a shared cluster.
const SHARED_KINDS: [&str; 5] = ["Node", "StorageClass", "IngressClass", "PriorityClass", "RuntimeClass"];

/// The objects of one kind in one namespace, or at cluster scope.
pub struct Listed {
    /// A namespace, or `cluster`.
    pub place: String,
    /// The kind's lower-case plural, such as `pods`.
    pub plural: String,
    pub objects: Vec<Value>,
}

/// All collected objects.
#[derive(Default)]
pub struct Found {
    pub listed: Vec<Listed>,
}

impl Found {
    /// Returns the objects of one kind from all namespaces.
    pub fn by_kind<'a>(&'a self, plural: &'a str) -> impl Iterator<Item = &'a Value> {
        self.listed.iter().filter(move |listed| listed.plural == plural).flat_map(|listed| &listed.objects)
    }
}

/// Lists all objects. Kinds that cannot be listed are reported as missing.
pub async fn all(scope: Scope<'_>, sink: &Sink<'_>) -> Found {
    let client = &scope.access().client;
    let kinds = match scope.access().kinds().await {
        Ok(kinds) => kinds,
        Err(error) => {
            sink.missing("cannot discover kinds", error_message(&error));
            return Found::default();
        }
    };
    let mut to_list: Vec<(String, ApiResource, Api<DynamicObject>)> = Vec::new();
    for (resource, capabilities) in kinds.groups().flat_map(kube::discovery::ApiGroup::recommended_resources) {
        if !capabilities.supports_operation(verbs::LIST) || UNINTERESTING.contains(&resource.kind.as_str()) {
            continue;
        }
        match capabilities.scope {
            Reach::Cluster if resource.kind == "Namespace" => {}
            Reach::Cluster => {
                let api = Api::all_with(client.clone(), &resource);
                to_list.push((CLUSTER.to_owned(), resource, api));
            }
            Reach::Namespaced => to_list.extend(scope.namespaces.iter().map(|namespace| {
                let api = Api::namespaced_with(client.clone(), namespace, &resource);
                (namespace.clone(), resource.clone(), api)
            })),
        }
    }
    let lists = to_list.into_iter().map(async |(place, resource, api)| match api.list(&ListParams::default()).await {
        Ok(list) => {
            let objects = list.items.into_iter().filter_map(|object| serde_json::to_value(object).ok());
            let concerns = |object: &Value| place != CLUSTER || concerns(scope, &resource.kind, object);
            let objects = objects.filter(concerns).collect();
            // `metrics.k8s.io` also calls its kinds pods and nodes: they need files of their own.
            let is_metric = resource.group == "metrics.k8s.io";
            let plural = if is_metric { format!("{}.{}", resource.plural, resource.group) } else { resource.plural };
            Some(Listed { place, plural, objects })
        }
        Err(error) => {
            sink.missing(format!("cannot list {} in {place}", resource.plural), error_message(&error));
            None
        }
    });
    let listed: Vec<Option<Listed>> = futures::stream::iter(lists).buffered(AT_ONCE).collect().await;
    Found { listed: listed.into_iter().flatten().filter(|listed| !listed.objects.is_empty()).collect() }
}

/// Whether a cluster-scoped object is relevant to the run. On a shared cluster, most such objects belong to other
/// users.
fn concerns(scope: Scope<'_>, kind: &str, object: &Value) -> bool {
    let is_of_run = object["metadata"]["labels"][RUN_LABEL] == scope.run;
    let claim_namespace = object["spec"]["claimRef"]["namespace"].as_str();
    let is_claimed_by_run =
        kind == "PersistentVolume" && claim_namespace.is_some_and(|namespace| scope.namespaces.contains(namespace));
    !scope.access().is_shared || SHARED_KINDS.contains(&kind) || is_of_run || is_claimed_by_run
}

/// Returns tasks that write one file for each kind in each namespace, and one for each cluster-scoped kind.
pub fn tasks<'a>(found: &'a Found, sink: &'a Sink<'a>) -> Vec<Task<'a>> {
    let write_tasks = found.listed.iter().map(|listed| {
        let name = format!("objects/{}.{}.json", listed.place, listed.plural);
        Task::new(name.clone(), async move { sink.objects(&name, &listed.objects) })
    });
    write_tasks.collect()
}
