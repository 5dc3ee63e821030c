//! Observes which connections pods actually open.
//!
//! - `sockets`: reads the pods' sockets, on clusters that keep no record of connections
//! - `edges`: maps addresses to workloads, and finds the causes of failed connections

mod edges;
mod sockets;

pub use edges::NotResolved;

use crate::access::Access;
use crate::agent_pod::AGENT_LABEL;
use crate::provider::Cluster;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_manifests::{Manifest, Manifests};
use gauntlet_model::connections::{Graph, declared};
use k8s_openapi::api::core::v1::{Namespace, Pod, Service};
use k8s_openapi::api::discovery::v1::EndpointSlice;
use k8s_openapi::api::networking::v1::NetworkPolicy;
use kube::api::{Api, ListParams};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::fmt::Debug;

/// The calls that the pods of these manifests have tried since [`Cluster::forget_activity`].
pub async fn observed(cluster: &dyn Cluster, manifests: &Manifests<'_>) -> Result<Graph, Error> {
    let workloads = declared::workloads(manifests);
    let namespaces = workloads.iter().map(|workload| workload.namespace).collect();
    let objects = Manifest::rendered(&objects(cluster.access(), namespaces).await?);
    let live = edges::Live::new(&objects, &workloads);
    let activity = match cluster.activity().await? {
        Some(activity) => activity,
        None => sockets::sample(cluster.access(), live.one_pod_of_each()).await,
    };
    Ok(live.graph(&activity))
}

/// The objects that are needed to map addresses to workloads and Services.
async fn objects(access: &Access, namespaces: BTreeSet<&str>) -> Result<Vec<Value>, Error> {
    let client = || access.client.clone();
    let mut objects = list::<Namespace>(Api::all(client())).await?;
    for namespace in &namespaces {
        objects.extend(list::<Pod>(Api::namespaced(client(), namespace)).await?);
        objects.extend(list::<Service>(Api::namespaced(client(), namespace)).await?);
        objects.extend(list::<NetworkPolicy>(Api::namespaced(client(), namespace)).await?);
    }
    // The Service `kubernetes` and its EndpointSlice have the API server's addresses. If they cannot be read, calls to
    // the API server are left out of the graph.
    let service = Api::<Service>::namespaced(client(), "default");
    let slice = Api::<EndpointSlice>::namespaced(client(), "default");
    objects.extend(service.get("kubernetes").await.ok().map(|service| json!(service)));
    objects.extend(slice.get("kubernetes").await.ok().map(|slice| json!(slice)));
    Ok(objects)
}

/// Lists the objects of one kind, except Gauntlet's own.
async fn list<K: Clone + Debug + DeserializeOwned + Serialize>(api: Api<K>) -> Result<Vec<Value>, Error> {
    let listed = api.list(&ListParams::default().labels(&format!("!{AGENT_LABEL}"))).await;
    Ok(listed
        .with_context(|| "cannot list the peers of connections")?
        .items
        .iter()
        .map(|object| json!(object))
        .collect())
}
