//! Which TLS clients probe a pod of a store with mutual TLS, and on which ports.

use super::{Promised, dialled};
use gauntlet_cluster::mutual_tls::{Credentials, Protocol};
use gauntlet_cluster::running;
use gauntlet_stores::driver::{self, PeerPort};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use serde_json::Value;
use std::collections::BTreeSet;

/// One probe: a client with certain credentials on one port.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Probe {
    pub port: u16,
    pub protocol: Protocol,
    pub credentials: Credentials,
    /// Whether mutual TLS is promised there. Elsewhere it is enough that the store is not served in plain text.
    pub is_promised: bool,
    /// The name that the server's certificate must cover. `None` disables hostname verification.
    pub name: Option<String>,
}

/// The probes for a pod: all credentials on the mutual TLS ports, one per DNS name of the pod, and a plain-text one on
/// every other declared port. `dialled` are the names that other pods use for it.
pub(super) fn probes(promised: Promised<'_>, pod: &Pod, dialled: &[String], have_expired: bool) -> Vec<Probe> {
    let port = promised.store.port.value;
    let encrypted = encrypted_ports(promised, pod);
    let credentials = [
        Credentials::PlainText,
        Credentials::NoCertificate,
        Credentials::OtherAuthority,
        Credentials::Expired,
        Credentials::RightCertificate,
    ];
    let mut probes = Vec::new();
    for &(port, protocol) in &encrypted {
        let possible = credentials.into_iter().filter(|it| have_expired || *it != Credentials::Expired);
        probes.extend(possible.map(|credentials| Probe { port, protocol, credentials, is_promised: true, name: None }));
    }
    probes.extend(host_names(promised, &pod.name_any(), dialled).into_iter().map(|name| Probe {
        port,
        protocol: promised.protocol,
        credentials: Credentials::RightCertificate,
        is_promised: true,
        name: Some(name),
    }));
    let others = tcp_ports(pod).map(|(_, port)| port).filter(|port| encrypted.iter().all(|(known, _)| known != port));
    probes.extend(others.map(|port| Probe {
        port,
        protocol: promised.protocol,
        credentials: Credentials::PlainText,
        is_promised: false,
        name: None,
    }));
    probes
}

/// One probe for each name by which the peers of a member dial it, if they verify names.
pub(super) fn route_probes(promised: Promised<'_>, pod: &Pod, objects: &[Value]) -> Vec<Probe> {
    let peers = driver::for_store(promised.store).mutual_tls(promised.store).and_then(|it| it.peers);
    let verifies_names = peers.is_some_and(|peers| peers.verifies_names);
    let Some((port, protocol)) = peer_port(promised, pod).filter(|_| verifies_names) else { return vec![] };
    let credentials = Credentials::RightCertificate;
    let probe = |name| Probe { port, protocol, credentials, is_promised: true, name: Some(name) };
    dialled::routes(objects, pod, port).into_iter().map(probe).collect()
}

/// The ports with mutual TLS: the one for clients, and the one between members.
pub(super) fn encrypted_ports(promised: Promised<'_>, pod: &Pod) -> Vec<(u16, Protocol)> {
    [(promised.store.port.value, promised.protocol)].into_iter().chain(peer_port(promised, pod)).collect()
}

/// The store's peer port: found by name in the contract or the pod, or else the default port, even if it is not
/// declared.
fn peer_port(promised: Promised<'_>, pod: &Pod) -> Option<(u16, Protocol)> {
    let PeerPort { protocol, name, usual, .. } = driver::for_store(promised.store).mutual_tls(promised.store)?.peers?;
    let in_contract = promised.workload.ports.iter().map(|port| (port.name.as_str(), port.port.value));
    // Also `tcp-cluster` and the like.
    let named = in_contract.chain(tcp_ports(pod)).find(|(known, _)| known.split('-').any(|word| word == name));
    Some((named.map(|(_, port)| port).or(usual)?, protocol))
}

/// The ports that the pod's containers declare, with their names.
fn tcp_ports(pod: &Pod) -> impl Iterator<Item = (&str, u16)> {
    let containers = pod.spec.iter().flat_map(running::containers_and_sidecars);
    let ports = containers.flat_map(|container| container.ports.iter().flatten());
    let ports = ports.filter(|port| port.protocol.as_deref().unwrap_or("TCP") == "TCP");
    ports.filter_map(|port| Some((port.name.as_deref().unwrap_or_default(), u16::try_from(port.container_port).ok()?)))
}

/// The host names that clients use for a pod: its own, in the contract's form for pods of the store, those of the
/// contract's Services, which may route to any pod, and the `dialled` ones.
fn host_names(promised: Promised<'_>, pod: &str, dialled: &[String]) -> Vec<String> {
    let workload = &promised.workload.name.value;
    let is_pod = |label: &str| {
        let ordinal = label.strip_prefix(workload.as_str()).and_then(|rest| rest.strip_prefix('-'));
        ordinal.is_some_and(|ordinal| ordinal.parse::<u32>().is_ok())
    };
    let hosts = promised.store.endpoints.iter().filter_map(|endpoint| endpoint.value.rsplit_once(':'));
    let names = hosts.map(|(host, _)| match host.split_once('.') {
        Some((label, domain)) if is_pod(label) => format!("{pod}.{domain}"),
        None if is_pod(host) => pod.to_owned(),
        _ => host.to_owned(),
    });
    Vec::from_iter(BTreeSet::from_iter(names.chain(dialled.iter().cloned())))
}

#[cfg(test)]
mod tests {
    use super::super::promised;
    use super::*;
    use gauntlet_core::Contract;
    use gauntlet_stores::stores::{nats, redis};
    use serde_json::{from_value, json};

    fn pod(name: &str, ports: &[(&str, u16)]) -> Pod {
        let mut ports: Vec<_> = ports.iter().map(|(name, port)| json!({"name": name, "containerPort": port})).collect();
        ports.push(json!({"containerPort": 53, "protocol": "UDP"}));
        let spec = json!({"containers": [{"name": "c", "ports": ports}]});
        from_value(json!({"metadata": {"name": name}, "spec": spec})).unwrap()
    }

    fn promised_for<'a>(contract: &'a Contract, store: &str) -> Promised<'a> {
        let promised = promised(contract.deployment(None).unwrap());
        promised.into_iter().find(|it| it.store.name.value == store).unwrap()
    }

    #[test]
    fn ports_with_mutual_tls_get_every_client_and_others_one_without_tls() {
        let contract = crate::systems::load("cordum").unwrap().contract;
        for (store, ports, expected) in [
            // Five credentials plus one hostname check; five; one.
            ("redis", [("redis", 6379), ("plain", 6380)], vec![(6379, 6), (16379, 5), (6380, 1)]),
            ("nats", [("client", 4222), ("monitor", 8222)], vec![(4222, 6), (6222, 5), (8222, 1)]),
        ] {
            let promised = promised_for(&contract, store);
            let pod = pod("p", &ports);
            let all = probes(promised, &pod, &[], true);
            let count = |port: u16| all.iter().filter(|probe| probe.port == port).count();
            let found: Vec<(u16, usize)> = expected.iter().map(|(port, _)| (*port, count(*port))).collect();
            assert_eq!(found, expected, "{store}");
            assert_eq!(all.len(), expected.iter().map(|(_, count)| count).sum::<usize>(), "{store}");
            let without = probes(promised, &pod, &[], false);
            assert!(without.iter().all(|probe| probe.credentials != Credentials::Expired), "{store}");
            assert_eq!(without.len(), all.len() - 2, "{store}");
        }
        assert!(promised(contract.deployment(Some("base")).unwrap()).is_empty());
    }

    #[test]
    fn peer_port_is_probed_even_if_undeclared() {
        let mut contract = crate::systems::load("cordum").unwrap().contract;
        contract.workloads.iter_mut().for_each(|workload| workload.ports.clear());
        let none: &[(&str, u16)] = &[];
        for (store, ports, expected) in [
            ("redis", none, (16379, redis::tls::BUS)),
            ("redis", &[("tcp-redis-bus", 7000)], (7000, redis::tls::BUS)),
            ("nats", none, (6222, nats::tls::ROUTES)),
            ("nats", &[("client", 4222), ("cluster", 5222)], (5222, nats::tls::ROUTES)),
        ] {
            assert_eq!(
                peer_port(promised_for(&contract, store), &pod("p", ports)),
                Some(expected),
                "{store}: {ports:?}"
            );
        }
    }

    #[test]
    fn host_names_include_pod_and_service_names() {
        let mut contract = crate::systems::load("cordum").unwrap().contract;
        let own = "cordum-nats-7.cordum-nats.cordum.svc";
        assert_eq!(host_names(promised_for(&contract, "nats"), "cordum-nats-7", &[]), [own]);
        let dialled = ["nats".to_owned(), own.to_owned()];
        assert_eq!(host_names(promised_for(&contract, "nats"), "cordum-nats-7", &dialled), [own, "nats"]);
        let store = contract.stores.iter_mut().find(|store| store.name.value == "nats").unwrap();
        store.endpoints[0].value = "cordum-nats.cordum.svc:4222".to_owned();
        assert_eq!(host_names(promised_for(&contract, "nats"), "cordum-nats-7", &[]), [own, "cordum-nats.cordum.svc"]);
    }
}
