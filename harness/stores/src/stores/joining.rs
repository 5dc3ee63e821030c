//! Groups servers that list each other as peers into stores, without I/O.

use super::candidates::is_same_protocol;
use crate::confirmed::Unusable;
use crate::driver::survey::{Answer, Group, Role, Server, Shape};
use crate::driver::{self, addresses};
use gauntlet_cluster::ready::is_finished;
use gauntlet_findings::findings;
use gauntlet_manifests::yaml::Located;
use gauntlet_model::contract::candidate::Redundancy;
use gauntlet_model::contract::store::{Part, Store};
use k8s_openapi::api::core::v1::{Pod, Service};
use kube::ResourceExt;
use std::sync::Arc;

findings! {
    pub StoreReadOnly = "store-read-only" => "it is read-only";
    UnknownPrimary { address: String } = "unknown-primary"
        => format!("it replicates from {address}, which is not a primary in its namespace");
    StoreWithoutService = "store-without-service" => "no Service routes to it";
}

/// Groups the servers by store, in the order of each group's first server. Drops groups that consist only of failover
/// managers, such as Sentinels.
pub(super) fn groups(mut servers: Vec<Server>, services: &[Service]) -> Vec<Vec<Server>> {
    let belong_together = |one: &Server, other: &Server| {
        let are_peers = one.names(&other.pod, services) || other.names(&one.pod, services);
        one.store.name.value == other.store.name.value || (are_peers && is_same_protocol(&one.store, &other.store))
    };
    let mut groups = Vec::new();
    while !servers.is_empty() {
        let mut group = vec![servers.remove(0)];
        while let Some(next) =
            servers.iter().position(|server| group.iter().any(|known| belong_together(known, server)))
        {
            group.push(servers.remove(next));
        }
        groups.push(group);
    }
    groups.retain(|group| group.iter().any(|server| server.answer.role != Role::Manager));
    groups
}

/// Attaches stray replicas to a store. A replica is stray if its primary's address is in its own namespace but leads to
/// none of the `pods`, for example because of a typo. If the namespace has exactly one store with the same protocol,
/// the replica is added to that store. The store's scenarios then report that the replica never connected.
pub(super) fn with_strays(mut groups: Vec<Vec<Server>>, pods: &[Arc<Pod>], services: &[Service]) -> Vec<Vec<Server>> {
    let is_stray = |server: &Server| {
        let Answer { role, peers, .. } = &server.answer;
        *role == Role::Replica
            && peers.first().is_some_and(|primary| addresses::is_local(primary, &server.pod, services))
            && !pods.iter().any(|pod| server.names(pod, services))
    };
    let strays: Vec<Vec<Server>> = groups.extract_if(.., |group| group.iter().all(is_stray)).collect();
    for stray in strays {
        let is_primary = |server: &Server| {
            server.answer.role == Role::Primary
                && server.pod.namespace() == stray[0].pod.namespace()
                && is_same_protocol(&server.store, &stray[0].store)
        };
        let possible_groups: Vec<usize> =
            (0..groups.len()).filter(|index| groups[*index].iter().any(is_primary)).collect();
        match possible_groups[..] {
            [only] => groups[only].extend(stray),
            _ => groups.push(stray),
        }
    }
    groups
}

fn is_outside(group: &[Server], pod: &Pod) -> bool {
    group.iter().all(|server| server.pod.name_any() != pod.name_any())
}

/// Whether `group` has no primary, and one of its servers names one of the `pods` outside the group as its peer.
pub(super) fn follows_another(group: &[Server], pods: &[Arc<Pod>], services: &[Service]) -> bool {
    let is_followed = |pod: &Pod| is_outside(group, pod) && group.iter().any(|server| server.names(pod, services));
    group.iter().all(|server| server.answer.role != Role::Primary) && pods.iter().any(|pod| is_followed(pod))
}

/// The Services in the group's namespace through which no write can reach `pods` outside the group. A headless Service
/// that also selects other pods is kept without its selector, since it still gives the members DNS names.
pub(super) fn own_services(group: &[Server], pods: &[Arc<Pod>], services: &[Service]) -> Vec<Service> {
    let is_serving = |pod: &Pod| {
        let is_of_job = pod.owner_references().iter().any(|owner| owner.kind == "Job");
        !is_of_job && !is_finished(pod) && pod.metadata.deletion_timestamp.is_none()
    };
    let own = |service: &Service| {
        let mut own = service.clone();
        if pods.iter().any(|pod| addresses::selects(service, pod) && is_outside(group, pod) && is_serving(pod)) {
            own.spec.as_mut().filter(|_| addresses::is_headless(service))?.selector = None;
        }
        Some(own)
    };
    let in_namespace =
        services.iter().filter(|service| group.iter().any(|server| server.pod.namespace() == service.namespace()));
    in_namespace.filter_map(own).collect()
}

pub(super) fn sorted<'a>(servers: &'a [Server], services: &'a [Service]) -> Group<'a> {
    let mut servers: Vec<&Server> = servers.iter().collect();
    servers.sort_by_key(|server| (server.answer.role, server.pod.name_any()));
    Group { servers, services }
}

/// Merges a group into one store: the first server's candidate, plus the workloads of the other servers.
pub(super) fn joined(group: &Group<'_>) -> Store {
    let mut store = group.first().store.clone();
    let inferred = store.inferred.get_or_insert_default();
    inferred.is_cache |= group.is_cache();
    inferred.is_manager = false;
    inferred.obstacle = None;
    let other_workloads = || group.servers.iter().copied().filter(|server| server.store.name.value != store.name.value);
    inferred.managers = parts(other_workloads().filter(|server| server.answer.role == Role::Manager));
    store.others = parts(other_workloads().filter(|server| server.answer.role != Role::Manager));
    store
}

/// The containers in which these servers run.
pub(super) fn parts<'a>(servers: impl IntoIterator<Item = &'a Server>) -> Vec<Part> {
    let mut parts = Vec::new();
    for Server { store, .. } in servers {
        let part = Part {
            workload: store.workload.value.clone(),
            container: store.inferred.as_ref().map(|inferred| inferred.container.clone()).unwrap_or_default(),
            port: store.port.value,
            cli: store.cli.clone(),
            credentials: store.inferred.as_ref().and_then(|inferred| inferred.credentials.clone()),
        };
        if !parts.contains(&part) {
            parts.push(part);
        }
    }
    parts
}

/// Describes the store that the servers form, with its default objective.
pub(super) fn describe(servers: &[Server], services: &[Service]) -> Result<(Store, Option<Redundancy>), Unusable> {
    let group = sorted(servers, services);
    let first = group.first();
    if first.answer.role != Role::Primary {
        let followed = first.answer.peers.first().map(|peer| UnknownPrimary { address: peer.clone() }.into());
        return Err(Unusable::Untestable(followed.unwrap_or_else(|| StoreReadOnly.into())));
    }
    let Shape { kind, endpoints, redundancy } = driver::for_store(&first.store).survey().describe(&group)?;
    if endpoints.is_empty() {
        return Err(Unusable::Untestable(StoreWithoutService.into()));
    }
    let endpoints = endpoints.into_iter().map(Located::nowhere).collect();
    Ok((Store { kind, endpoints, ..joined(&group) }, redundancy))
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_manifests::yaml;
    use serde_json::{Value, from_value, json};

    const MYSQL: &str = "mysql: {database: d, user: u}";
    const NATS: &str = "nats-jetstream: {servers: 1, streamReplicas: 1, streams: []}";

    /// Builds a server that is the only pod of its workload. The headless Service `all` gives the pod a DNS name.
    fn server(kind: &str, name: &str, role: Role, peer: &str, facts: Value) -> Server {
        let entry = format!("{{name: {name}, kind: etcd, workload: {name}, port: 1, endpoints: []}}");
        let kind = crate::driver::bind(yaml::parse("kind", kind).unwrap());
        let pod = json!({"metadata": {"name": format!("{name}-0"), "namespace": "n", "labels": {"app": name, "a": "b"}},
            "spec": {"containers": [], "hostname": format!("{name}-0"), "subdomain": "all"}});
        Server {
            store: Store { kind, ..yaml::parse("store", &entry).unwrap() },
            pod: Arc::new(from_value(pod).unwrap()),
            answer: Answer { role, peers: vec![peer.to_owned()], links: None, facts },
        }
    }

    /// The workloads and endpoints of each store, or why the servers form no store.
    fn stores(servers: Vec<Server>) -> Vec<String> {
        let service = |name: &str, selector: Value, ip: &str| -> Service {
            let spec = json!({"selector": selector, "clusterIP": ip, "ports": [{"port": 9, "targetPort": 1}]});
            from_value(json!({"metadata": {"name": name, "namespace": "n"}, "spec": spec})).unwrap()
        };
        let services = [
            service("all", json!({"a": "b"}), "None"),
            service("any", json!({"a": "b"}), "10.9.0.1"),
            service("main", json!({"app": "main"}), "10.9.0.2"),
        ];
        let pods: Vec<Arc<Pod>> = servers.iter().map(|server| server.pod.clone()).collect();
        let text = |group: Vec<Server>| match describe(&group, &own_services(&group, &pods, &services)) {
            Ok((store, _)) => store
                .workloads()
                .chain(store.endpoints.iter().map(|endpoint| endpoint.as_str()))
                .collect::<Vec<_>>()
                .join(" "),
            Err(why) => why.to_string(),
        };
        with_strays(groups(servers, &services), &pods, &services).into_iter().map(text).collect()
    }

    #[test]
    fn a_replica_joins_the_primary_that_it_names_and_writes_reach_only_that() {
        let servers = [
            ("copy", Role::Replica, "main.n.svc"),
            ("main", Role::Primary, ""),
            ("other", Role::Primary, ""),
            ("mirror", Role::Replica, "main.example.com"),
            ("watcher", Role::Manager, "main.example.com"),
        ];
        let expected = [
            "main copy main.n.svc:9",
            "other other-0.all.n.svc:1",
            "it replicates from main.example.com, which is not a primary in its namespace",
        ];
        assert_eq!(
            stores(servers.map(|(name, role, peer)| server(MYSQL, name, role, peer, json!({}))).into()),
            expected
        );
    }

    #[test]
    fn a_replica_with_a_misspelt_primary_joins_the_only_one() {
        for (primary, count) in [("mian", 1), ("mian.n.svc:1", 1), ("main.other.svc", 2), ("10.0.0.1", 2)] {
            let servers = [("main", Role::Primary, ""), ("copy", Role::Replica, primary)];
            let servers = servers.map(|(name, role, peer)| server(MYSQL, name, role, peer, json!({})));
            assert_eq!(stores(servers.into()).len(), count, "{primary}");
        }
    }

    #[test]
    fn voters_in_three_workloads_are_one_store_if_their_answers_say_so() {
        let whole = "a b c a-0.all.n.svc:1 b-0.all.n.svc:1 c-0.all.n.svc:1";
        for (kind, facts, expected) in [
            ("etcd", json!({"members": 3}), whole),
            ("etcd", json!({"members": 5}), "it has 5 members"),
            (NATS, json!({"has_jetstream": true, "cluster": "bus", "routes": 2}), whole),
            (NATS, json!({"has_jetstream": true, "cluster": "bus", "routes": 3}), "it has 4 members"),
            (NATS, json!({"has_jetstream": true}), "its servers do not form one cluster"),
            (NATS, json!({"has_jetstream": false, "cluster": "bus"}), whole),
        ] {
            let servers = ["a", "b", "c"].map(|name| server(kind, name, Role::Primary, "c-0.all:2", facts.clone()));
            let found = stores(servers.into());
            assert!(found.len() == 1 && found[0].starts_with(expected), "{facts}: {found:?}");
        }
    }
}
