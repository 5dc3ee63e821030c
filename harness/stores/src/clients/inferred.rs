//! Supports clients of *inferred* stores, which Gauntlet found in the manifests and which no contract lists. Reads the
//! servers' current settings from the cluster, and lists the pods that NetworkPolicies must let the clients reach.

use crate::credentials::live_settings;
use gauntlet_cluster::live::LiveContext;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_manifests::container::Container;
use gauntlet_manifests::endpoint::Endpoint;
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, Manifests};
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::store::Store;
use k8s_openapi::api::core::v1::Pod;
use serde_json::{Value, json};
use std::sync::Arc;

/// The store's pods in the running release, newest first.
pub fn pods(ctx: &LiveContext, store: &Store) -> Vec<Arc<Pod>> {
    let snapshot = ctx.view().snapshot();
    let namespace = namespace(ctx.overlay_contract(), store);
    let workloads = ctx.workloads.iter().filter(|workload| {
        workload.is_serving() && workload.name == store.workload.value && workload.namespace == namespace
    });
    let pods =
        workloads.flat_map(|workload| workload.pods(&snapshot)).filter(|pod| pod.metadata.deletion_timestamp.is_none());
    let mut pods: Vec<Arc<Pod>> = pods.cloned().collect();
    pods.sort_by(|a, b| b.metadata.creation_timestamp.cmp(&a.metadata.creation_timestamp));
    pods
}

fn namespace<'a>(deployment: OverlayContract<'a>, store: &Store) -> &'a str {
    deployment.workload(&store.workload.value).map_or("default", |workload| &workload.namespace.value)
}

/// The container that runs the store's server.
pub fn server<'a>(manifests: &'a Manifests<'a>, store: &Store) -> Option<Container<'a>> {
    let workload = manifests.workloads.iter().find(|workload| workload.name == store.workload.value)?;
    let name = &store.inferred.as_ref()?.container;
    Container::all(manifests, workload).find(|container| container.name() == name)
}

/// The deployed objects of the store's namespace. The Secrets and ConfigMaps are read from the cluster, and the store's
/// pod template is replaced with the spec of its newest pod.
///
/// # Errors
/// The objects cannot be read from the cluster.
pub async fn live_manifests(ctx: &LiveContext, store: &Store) -> Result<Vec<Manifest>, Error> {
    let namespace = namespace(ctx.overlay_contract(), store);
    let doing = || format!("cannot read the settings of {namespace}/{}", store.name.value);
    let live = live_settings(ctx, namespace).await.with_context(doing)?;
    let mut all = Manifest::rendered(ctx.deployed_objects());
    all.retain(|manifest| manifest.namespace() == namespace && !matches!(manifest.kind(), "Secret" | "ConfigMap"));
    let store_workloads =
        all.iter_mut().filter(|manifest| manifest.name() == store.workload.value && manifest.kind() != "Job");
    for (spec, pod) in store_workloads
        .filter_map(|manifest| manifest.object.pointer_mut("/spec/template/spec"))
        .zip(pods(ctx, store).first())
    {
        *spec = json!(pod.spec);
    }
    Ok([all, Manifest::rendered(&live)].concat())
}

/// Lists the pods that store clients connect to, although no contract names them. These are all proxies, the members of
/// inferred stores, and any other pods behind the Services of inferred stores.
pub fn targets(deployment: OverlayContract<'_>, objects: &[Value]) -> Vec<Endpoint> {
    let all = Manifest::rendered(objects);
    let manifests = Manifests::new(&all);
    let mut targets = Vec::new();
    for store in deployment.stores() {
        let is_store_endpoint = |service: &Manifest| {
            // An endpoint ends with `SERVICE.NAMESPACE.svc:PORT`.
            store.endpoints.iter().any(|endpoint| endpoint.rsplit('.').nth(2) == Some(service.name()))
        };
        let in_namespace = manifests
            .workloads
            .iter()
            .filter(|workload| workload.is_serving() && workload.namespace == namespace(deployment, store));
        let is_target = |workload: &&Workload<'_>| {
            let is_server = store.involves(workload.name) || manifests.services(workload).any(is_store_endpoint);
            (is_server && store.is_inferred()) || store.proxies.iter().any(|proxy| proxy.workload == workload.name)
        };
        targets.extend(in_namespace.filter(is_target).map(|workload| target(&manifests, workload)));
    }
    targets
}

/// The pods of a workload, as a target to which clients are admitted.
pub fn target<'a>(manifests: &Manifests<'a>, workload: &Workload<'a>) -> Endpoint {
    Endpoint {
        namespace: workload.namespace.to_owned(),
        url: format!("tcp://store-{}", workload.name),
        service: format!("store-{}", workload.name),
        labels: manifests.stable_labels(workload),
        ..Endpoint::default()
    }
}
