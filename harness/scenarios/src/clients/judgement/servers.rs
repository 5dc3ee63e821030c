//! Finds the workloads that answer a client's requests, and the workloads that those call in turn. Each workload is
//! identified by its [`workload_key`].

use crate::clients::Client;
use gauntlet_checks::judge::{Failover, Role};
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_engine::ResultContext;
use gauntlet_manifests::endpoint::Endpoint;
use gauntlet_manifests::{dns, selector};
use gauntlet_model::connections::Peer;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::store::Store;
use gauntlet_recording::interval::workload_key;
use gauntlet_stores::driver;
use kube::ResourceExt;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

fn key(workload: &WorkloadRef) -> String {
    workload_key(&workload.namespace, &workload.name)
}

/// The key of a store's first workload.
pub(super) fn workload_of(contract: OverlayContract<'_>, store: &Store) -> String {
    key_of(contract, &store.workload)
}

fn key_of(contract: OverlayContract<'_>, workload: &str) -> String {
    workload_key(contract.workload(workload).map_or("default", |workload| workload.namespace.as_str()), workload)
}

/// The keys of all workloads of a store; empty if the store has only one workload.
pub(super) fn members_of(contract: OverlayContract<'_>, store: &Store) -> BTreeSet<String> {
    let has_several = store.workloads().count() > 1;
    store.workloads().filter(|_| has_several).map(|name| key_of(contract, name)).collect()
}

/// The workloads of all stores, and of their managers. A manager, such as Redis Sentinel, performs the failovers of a
/// store.
pub(super) fn of_stores(contract: OverlayContract<'_>) -> BTreeSet<String> {
    contract.stores().flat_map(|store| of_store(contract, store)).collect()
}

fn of_store(contract: OverlayContract<'_>, store: &Store) -> BTreeSet<String> {
    let managers = store.managers().iter().map(|part| part.workload.as_str());
    store.workloads().chain(managers).map(|workload| key_of(contract, workload)).collect()
}

/// Whether a store answers at an endpoint.
pub fn is_of_store(ctx: &ResultContext, endpoint: &Endpoint) -> bool {
    !behind_endpoint(ctx, endpoint).is_disjoint(&of_stores(ctx.overlay_contract()))
}

/// Adds the roles of a store's workloads, and of its failover managers if those run in workloads of their own, as Redis
/// Sentinels may. Such managers keep working while a majority of their pods is left. The store's proxies call all of
/// these workloads.
fn add_store(roles: &mut BTreeMap<String, Role>, contract: OverlayContract<'_>, store: &Store) {
    let replicas = driver::for_store(store).tolerance(contract, store).replicas;
    let failover = replicas.map(|replicas| replicas.failover).unwrap_or_default();
    for manager in store.managers().iter().filter_map(|part| contract.workload(&part.workload)) {
        let spare = contract.replicas(manager).saturating_sub(1) as usize / 2;
        roles.entry(key_of(contract, &manager.name)).or_default().failover = Some(Failover { spare, ..failover });
    }
    for workload in store.workloads() {
        let role = roles.entry(key_of(contract, workload)).or_default();
        role.failover = Some(failover);
        role.members = members_of(contract, store);
    }
    for proxy in &store.proxies {
        roles.entry(key_of(contract, &proxy.workload)).or_default().calls.extend(of_store(contract, store));
    }
}

/// The role of each workload. A role says how the workload tolerates the loss of a pod, and which workloads it calls.
/// The calls come both from its settings and from observed connections.
pub(super) async fn roles(ctx: &ResultContext) -> BTreeMap<String, Role> {
    let contract = ctx.overlay_contract();
    // Without a driver, Gauntlet cannot know which members of a StatefulSet are dispensable.
    let role = |workload: &WorkloadRef| Role {
        failover: (workload.kind == "StatefulSet").then(Failover::default),
        ..Role::default()
    };
    let mut roles: BTreeMap<String, Role> =
        ctx.workloads.iter().map(|workload| (key(workload), role(workload))).collect();
    contract.stores().for_each(|store| add_store(&mut roles, contract, store));
    let mut graph = ctx.connections();
    match ctx.recent_calls().await {
        Ok(recent) => graph.add(recent.edges().to_vec()),
        Err(error) => ctx.note(format!("an outage is tolerated only on the basis of earlier calls: {error}")),
    }
    for edge in graph.edges().iter().filter(|edge| edge.from != edge.to) {
        if let Some(role) = roles.get_mut(&workload_key(&edge.from.namespace, &edge.from.name)) {
            role.calls.extend(behind_peer(ctx, &edge.to));
        }
    }
    roles
}

fn behind_peer(ctx: &ResultContext, peer: &Peer) -> BTreeSet<String> {
    if peer.kind == "Service" {
        return behind_service(ctx, &peer.name, Some(&peer.namespace));
    }
    ctx.workloads
        .iter()
        .filter(|workload| workload.namespace == peer.namespace && workload.name == peer.name)
        .map(key)
        .collect()
}

/// The workloads whose pods a Service selects. A Service without a selector, such as Patroni's, may lead to any store
/// in its namespace.
fn behind_service(ctx: &ResultContext, name: &str, namespace: Option<&str>) -> BTreeSet<String> {
    let is_wanted_service = |object: &&Value| object["kind"] == "Service" && object["metadata"]["name"] == name;
    let snapshot = ctx.view().snapshot();
    let mut servers = BTreeSet::new();
    for service in ctx.deployed_objects().iter().filter(is_wanted_service) {
        let service_namespace = service["metadata"]["namespace"].as_str().unwrap_or("default");
        let labels: Option<BTreeMap<String, String>> = serde_json::from_value(service["spec"]["selector"].clone()).ok();
        let is_behind = |workload: &&WorkloadRef| match &labels {
            Some(labels) => workload.pods(&snapshot).any(|pod| selector::carries(pod.labels(), labels)),
            None => ctx.overlay_contract().stores().any(|store| store.runs_in(&workload.name)),
        };
        let in_namespace = ctx.workloads.iter().filter(|workload| {
            workload.namespace == service_namespace && namespace.is_none_or(|wanted| wanted == service_namespace)
        });
        servers.extend(in_namespace.filter(is_behind).map(key));
    }
    servers
}

/// The workloads that answer at an endpoint, and the deployment's ingress controller in front of them, if any.
pub(super) fn behind_endpoint(ctx: &ResultContext, endpoint: &Endpoint) -> BTreeSet<String> {
    let mut servers = behind_service(ctx, &endpoint.service, Some(&endpoint.namespace));
    if let Some((namespace, name)) = endpoint.entrance.as_ref().map(|entrance| &entrance.service) {
        servers.extend(behind_service(ctx, name, Some(namespace)));
    }
    servers
}

/// The endpoint with this host, or else the endpoint of the Service that the host names.
pub(super) fn endpoint_of<'a>(ctx: &'a ResultContext, host: &str) -> Option<&'a Endpoint> {
    ctx.endpoints.iter().find(|endpoint| endpoint.is_outside() && endpoint.host() == host).or_else(|| {
        let (name, namespace) = dns::service_of(host)?;
        ctx.endpoints
            .iter()
            .find(|endpoint| endpoint.service == name && namespace.is_none_or(|wanted| wanted == endpoint.namespace))
    })
}

/// The hosts to which a data client sends requests. The host that takes its writes comes first.
pub(super) fn hosts(client: Client<'_>) -> Vec<&str> {
    match client {
        Client::Store(store) | Client::Pinned(store, _) => {
            store.endpoints.iter().filter_map(|endpoint| endpoint.split(':').next()).collect()
        }
        Client::Proxied(_, proxy) => proxy.endpoint.split(':').take(1).collect(),
        Client::Jobs(pipeline) => vec![pipeline.submit.host()],
        Client::Records(records) => vec![records.write.host(), records.read.host()],
        Client::Own(_) | Client::Services => vec![],
    }
}

/// Returns the workloads that answer a client which writes data. For a store, these include a connection pooler or
/// Sentinels in front of it.
pub(super) fn behind_client(ctx: &ResultContext, client: Client<'_>) -> BTreeSet<String> {
    match client {
        Client::Own(user_client) => return [key_of(ctx.overlay_contract(), &user_client.workload)].into(),
        Client::Proxied(_, proxy) => return [key_of(ctx.overlay_contract(), &proxy.workload)].into(),
        _ => {}
    }
    let behind_host = |host| match (endpoint_of(ctx, host), dns::service_of(host)) {
        (Some(endpoint), _) => behind_endpoint(ctx, endpoint),
        (None, Some((name, namespace))) => behind_service(ctx, name, namespace),
        (None, None) => BTreeSet::new(),
    };
    let store_workloads = client.store().into_iter().flat_map(|store| of_store(ctx.overlay_contract(), store));
    hosts(client).into_iter().flat_map(behind_host).chain(store_workloads).collect()
}
