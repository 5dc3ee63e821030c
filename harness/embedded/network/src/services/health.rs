//! Serves the `healthCheckNodePort` of Services with `externalTrafficPolicy: Local`. On each node, it tells a load
//! balancer whether the node has a ready endpoint.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::sync::Arc;

use embedded_apimachinery::Store;
use embedded_apimachinery::object::{self, list_at};
use embedded_apimachinery::resource::{ENDPOINT_SLICES, NODES, SERVICES};
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use super::endpoints::is_ready;
use super::frontends::slices_of;
use crate::nodes::NodeNamespaces;
use crate::outside::respond;
use crate::ports::number_at;

fn health_port(service: &Value) -> Option<u16> {
    number_at(service, "/spec/healthCheckNodePort").filter(|port| *port != 0)
}

/// Keeps a server for each such port on each node, until `shutdown`.
pub(crate) async fn run(store: Arc<Store>, nodes: &NodeNamespaces, shutdown: CancellationToken) {
    let mut watcher = store.watch(&[SERVICES]);
    let mut servers: BTreeMap<u16, JoinSet<()>> = BTreeMap::new();
    while shutdown.run_until_cancelled(watcher.next()).await.is_some() {
        watcher.drain();
        let ports: BTreeSet<u16> =
            store.list(&SERVICES, None).iter().filter_map(|service| health_port(service)).collect();
        servers.retain(|port, _| ports.contains(port));
        for port in ports {
            if let Entry::Vacant(entry) = servers.entry(port) {
                entry.insert(listen_on_nodes(&store, nodes, port).await);
            }
        }
    }
}

async fn listen_on_nodes(store: &Arc<Store>, nodes: &NodeNamespaces, port: u16) -> JoinSet<()> {
    let mut servers = JoinSet::new();
    for node in store.list(&NODES, None) {
        let name = object::name(&node);
        // A Node object need not be one of this cluster's nodes.
        let Ok((_, namespace)) = nodes.get(name) else { continue };
        match namespace.listen((Ipv4Addr::UNSPECIFIED, port).into()).await {
            Ok(listener) => drop(servers.spawn(serve(listener, store.clone(), name.to_owned(), port))),
            Err(error) => tracing::warn!(%error, "node {name} does not answer the health checks of a Service"),
        }
    }
    servers
}

async fn serve(listener: TcpListener, store: Arc<Store>, node: String, port: u16) {
    let mut connections = JoinSet::new();
    while let Ok((stream, _)) = listener.accept().await {
        let count = local_endpoints(&store, &node, port);
        let status = if count > 0 { "200 OK" } else { "503 Service Unavailable" };
        connections.spawn(respond(stream, move |_| (status, json!({"localEndpoints": count}).to_string())));
        while connections.try_join_next().is_some() {}
    }
}

/// The number of ready endpoints on `node` of the Service that has this port.
fn local_endpoints(store: &Store, node: &str, port: u16) -> usize {
    let services = store.list(&SERVICES, None);
    let slices = store.list(&ENDPOINT_SLICES, None);
    let services = services.iter().filter(|service| health_port(service) == Some(port));
    let endpoints =
        services.flat_map(|service| slices_of(service, &slices)).flat_map(|slice| list_at(slice, "/endpoints"));
    endpoints.filter(|endpoint| is_ready(endpoint) && endpoint["nodeName"] == node).count()
}
