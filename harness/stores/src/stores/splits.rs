//! Finds servers that clients treat as one store, but that are not connected to each other. Does no I/O.
//!
//! Two servers that accept writes must be connected, directly or through other servers, in two cases: a Service or
//! proxy balances clients over both, or one server is configured to join the other. Without that connection, a client
//! misses what another client has written. Replicas are checked separately, through the
//! [status](gauntlet_recording::status) of their store.

use super::proxies::Reached;
use crate::driver::addresses;
use crate::driver::survey::{Role, Server};
use gauntlet_findings::words::list;
use gauntlet_findings::{Finding, findings};
use k8s_openapi::api::core::v1::Service;
use kube::ResourceExt;
use std::collections::{BTreeMap, BTreeSet};

findings! {
    SeparateSystems { service: Option<String>, links: BTreeMap<String, Vec<String>> } = "separate-systems" => {
        let why = match service {
            Some(service) => format!("the Service {service} sends clients to primaries that do not share their data"),
            None => "servers that are configured as one cluster have not formed it".to_owned(),
        };
        let each = links.iter().map(|(pod, others)| match others.is_empty() {
            true => format!("{pod} has no route or replication link to another server"),
            false => format!("{pod} is connected to {}", list(others)),
        });
        format!("{why}: {}", each.collect::<Vec<_>>().join("; "))
    };
}

/// Servers that should form one store, but form several unconnected groups.
pub(super) struct Split {
    /// The uid of each of their pods.
    pods: Vec<Option<String>>,
    pub finding: Finding,
}

impl Split {
    pub fn has(&self, server: &Server) -> bool {
        self.pods.contains(&server.pod.uid())
    }
}

pub(super) fn find(servers: &[Server], services: &[Service], proxies: &[Reached]) -> Vec<Split> {
    let writable = || servers.iter().filter(|server| server.answer.role == Role::Primary);
    let behind = |service: &Service| {
        let is_behind =
            |server: &&Server| addresses::by_service(&server.pod, server.store.port.value, service).is_some();
        (Some(service.name_any()), writable().filter(is_behind).collect::<Vec<_>>())
    };
    let configured = |server: &Server| {
        let is_member = |other: &&Server| other.pod.uid() == server.pod.uid() || server.names(&other.pod, services);
        (None, writable().filter(is_member).collect::<Vec<_>>())
    };
    let proxied = |port: &Reached| {
        (Some(port.proxy.service.clone()), writable().filter(|server| port.leads_to(server)).collect::<Vec<_>>())
    };
    let balanced = services.iter().filter(|service| balances(service)).map(behind);
    let expected_groups = writable().map(configured).chain(balanced).chain(proxies.iter().map(proxied));
    expected_groups.filter_map(|(service, members)| split(service, &members, servers, services)).collect()
}

/// Whether the Service balances a client over all its pods. Clients of a headless Service choose a pod themselves, for
/// example to select a shard.
fn balances(service: &Service) -> bool {
    let Some(spec) = &service.spec else { return false };
    !addresses::is_headless(service)
        && spec.internal_traffic_policy.as_deref() != Some("Local")
        && spec.session_affinity.as_deref() != Some("ClientIP")
}

/// Describes how the members are split; `None` if they are connected, or if any member does not report its connections.
fn split(service: Option<String>, members: &[&Server], all: &[Server], services: &[Service]) -> Option<Split> {
    let first = members.first()?;
    let members: Vec<&Server> =
        members.iter().copied().filter(|member| member.store.kind.image == first.store.kind.image).collect();
    if members.iter().any(|member| member.answer.links.is_none()) {
        return None;
    }
    let mut reached = BTreeSet::new();
    let mut to_visit = vec![*first];
    while let Some(server) = to_visit.pop() {
        if reached.insert(server.pod.uid()) {
            to_visit.extend(linked(server, all, services));
        }
    }
    if members.iter().all(|member| reached.contains(&member.pod.uid())) {
        return None;
    }
    let names = |server: &Server| linked(server, all, services).iter().map(|other| other.pod.name_any()).collect();
    let links = members.iter().map(|member| (member.pod.name_any(), names(member))).collect();
    let pods = members.iter().map(|member| member.pod.uid()).collect();
    Some(Split { pods, finding: SeparateSystems { service, links }.into() })
}

/// The servers that are connected to `server`, whichever side reports the connection.
fn linked<'a>(server: &Server, all: &'a [Server], services: &[Service]) -> Vec<&'a Server> {
    let reports = |one: &Server, other: &Server| {
        let mut links = one.answer.links.iter().flatten();
        one.pod.namespace() == other.pod.namespace()
            && links.any(|link| addresses::leads_to(link, &other.pod, services))
    };
    let others = all.iter().filter(|other| other.pod.uid() != server.pod.uid() && other.answer.role != Role::Manager);
    others.filter(|other| reports(server, other) || reports(other, server)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::driver::survey::Answer;
    use gauntlet_model::contract::store::Proxy;
    use serde_json::{Value, from_value, json};
    use std::sync::Arc;

    /// Builds a server. `peers` and `links` list pods by their numbers, one digit each. `?` means that the links are
    /// unknown.
    fn server(number: usize, (role, peers, links): (Role, &str, &str)) -> Server {
        let name = format!("db-{number}");
        let pod = json!({"metadata": {"name": name, "uid": name, "namespace": "n", "labels": {"app": "db"}}});
        let pods = |digits: &str| digits.chars().map(|digit| format!("db-{digit}:1")).collect::<Vec<_>>();
        let store = "{name: db, kind: etcd, workload: db, port: 1, endpoints: []}";
        Server {
            store: gauntlet_manifests::yaml::parse("store", store).unwrap(),
            pod: Arc::new(from_value(pod).unwrap()),
            answer: Answer { role, peers: pods(peers), links: (links != "?").then(|| pods(links)), facts: json!({}) },
        }
    }

    fn says(servers: &[(Role, &str, &str)], mut spec: Value) -> String {
        spec["selector"] = json!({"app": "db"});
        spec["ports"] = json!([{"port": 1}]);
        let service = from_value(json!({"metadata": {"name": "db", "namespace": "n"}, "spec": spec})).unwrap();
        let servers: Vec<Server> = servers.iter().enumerate().map(|(number, answer)| server(number, *answer)).collect();
        find(&servers, &[service], &[]).first().map(|split| split.finding.to_string()).unwrap_or_default()
    }

    #[test]
    fn primaries_that_share_an_address_or_name_each_other_must_be_connected() {
        use Role::{Primary, Replica};
        let alone = (Primary, "", "");
        let headless = json!({"clusterIP": "None"});
        for (servers, service, expected) in [
            (&[alone, alone][..], json!({}), "the Service db sends clients to primaries"),
            (&[alone, alone], headless.clone(), ""),
            (&[alone, alone], json!({"internalTrafficPolicy": "Local"}), ""),
            (&[alone, (Primary, "", "?")], json!({}), ""),
            (&[alone, (Replica, "0", "0")], json!({}), ""),
            (&[alone, alone, (Replica, "0", "0")], json!({}), "db-0 is connected to db-2; db-1 has no route"),
            (&[(Primary, "012", "1"), (Primary, "012", "02"), (Primary, "012", "")], json!({}), ""),
            (&[(Primary, "012", "1"), (Primary, "012", "0"), (Primary, "012", "")], headless, "have not formed"),
        ] {
            let found = says(servers, service);
            assert!(found.contains(expected) && found.is_empty() == expected.is_empty(), "{servers:?}: {found}");
        }
    }

    #[test]
    fn primaries_that_one_port_of_a_proxy_reaches_must_be_connected() {
        let servers = [0, 1].map(|number| server(number, (Role::Primary, "", "")));
        let says = |pods: &[&str]| {
            let name = || "front".to_owned();
            let proxy = Proxy { client: name(), workload: name(), service: name(), endpoint: name() };
            let port = Reached { proxy, primaries: pods.iter().map(|pod| Some((*pod).to_owned())).collect() };
            find(&servers, &[], &[port]).first().map(|split| split.finding.to_string())
        };
        assert!(says(&["db-0", "db-1"]).unwrap().contains("the Service front sends clients to primaries"));
        assert_eq!(says(&["db-0"]), None);
    }
}
