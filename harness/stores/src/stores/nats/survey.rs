//! Describes NATS from what its servers report to a client, and on their monitoring port if they have one.

use super::JetStream;
use crate::confirmed::Unusable;
use crate::driver::survey::{Answer, Group, Shape, StoreWithoutPvc, Survey};
use crate::driver::{Members, bind};
use crate::stores::described;
use async_trait::async_trait;
use gauntlet_cluster::exec::Unanswered;
use gauntlet_cluster::forward::{self, Port};
use gauntlet_findings::findings;
use gauntlet_manifests::list;
use gauntlet_model::contract::store_settings::{CoreNats, NameNotCovered, StoreSettings};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::time::Duration;

findings! {
    NoJetStream = "no-jetstream" => "it is a single server without JetStream, and so stores nothing";
    NotOneCluster = "not-one-cluster" => "its servers do not form one cluster with JetStream enabled on every server";
}

const MONITORING_PORT: u16 = 8222;
const ANSWERS_WITHIN: Duration = Duration::from_secs(5);

#[derive(Deserialize)]
struct Facts {
    has_jetstream: bool,
    /// Whether the server's certificate covers the name of its pod or its Service.
    #[serde(default)]
    is_named: bool,
    /// The names in the certificate, if it covers neither the pod nor the Service.
    other_names: Option<Vec<String>>,
    cluster: Option<String>,
    /// The number of other servers to which this server has a route.
    #[serde(default)]
    routes: usize,
    sync_interval: Option<String>,
}

#[async_trait]
impl Survey for JetStream {
    async fn ask(&self, members: Members<'_>, pod: &Pod) -> Result<Answer, Unanswered> {
        let mut answer = described::by_agent(members, pod).await?;
        // Only the monitoring port shows the routes of a server with `no_advertise`, and those of a leaf node.
        answer.links = answer.links.filter(|links| !links.is_empty());
        if let Some(settings) = fetch_monitoring(members, pod, "/varz").await {
            let routes = fetch_monitoring(members, pod, "/routez")
                .await
                .ok_or_else(|| Unanswered::Unexpected("it does not list its routes".to_owned()))?;
            add_monitoring_data(&mut answer, &settings, &routes);
        }
        Ok(answer)
    }

    fn describe(&self, group: &Group<'_>) -> Result<Shape, Unusable> {
        let all: Vec<Facts> = group.servers.iter().map(|server| server.facts()).collect::<Result<_, _>>()?;
        let servers = all.len() as u32;
        let first: Facts = group.first().facts()?;
        if all.iter().all(|facts| !facts.has_jetstream) {
            return without_jetstream(group, &first);
        }
        if group.is_cache() {
            return Err(Unusable::Untestable(StoreWithoutPvc.into()));
        }
        let is_peer = |facts: &Facts| facts.has_jetstream && facts.cluster.is_some() && facts.cluster == first.cluster;
        if servers > 1 && !all.iter().all(is_peer) {
            return Err(Unusable::Untestable(NotOneCluster.into()));
        }
        let sync_interval = first.sync_interval.clone().or_else(|| self.sync_interval.clone());
        let misnamed = misnamed(group, &all);
        let driver = Self { servers, stream_replicas: servers.min(3), streams: vec![], sync_interval, misnamed };
        group.voting(bind(StoreSettings::NatsJetstream(driver)), first.routes + 1)
    }
}

/// Describes a NATS cluster without JetStream. A single server is not treated as a store: it has no peer to lose, and
/// the requests to its Service already test publishing and receiving.
fn without_jetstream(group: &Group<'_>, first: &Facts) -> Result<Shape, Unusable> {
    let pods = group.servers.len();
    if pods == 1 {
        return Err(Unusable::Absent(NoJetStream.into()));
    }
    group.ensure_deployed(first.routes + 1)?;
    Ok(Shape {
        kind: bind(StoreSettings::CoreNats(CoreNats { servers: pods })),
        endpoints: group.endpoints(&group.servers),
        redundancy: None,
    })
}

/// The servers whose certificates do not cover their names. Empty if that is true of all servers, since clients then
/// probably use a name that Gauntlet does not know.
fn misnamed(group: &Group<'_>, all: &[Facts]) -> Vec<NameNotCovered> {
    let servers = group.servers.iter().zip(all).filter(|_| all.iter().any(|facts| facts.is_named));
    let found = servers.filter_map(|(server, facts)| {
        let endpoint = group.endpoints(&[server]).pop()?;
        Some(NameNotCovered::new(&server.pod.name_any(), endpoint.rsplit_once(':')?.0, facts.other_names.as_ref()?))
    });
    found.collect()
}

/// Fetches `path` from the monitoring port; `None` if the server has no such port with plain HTTP.
async fn fetch_monitoring(members: Members<'_>, pod: &Pod, path: &str) -> Option<Value> {
    let named = members.workload.ports.iter().find(|port| port.name.contains("monitor"));
    let number = named.map_or(MONITORING_PORT, |port| port.port.value);
    let name = pod.name_any();
    let port = Port { namespace: members.namespace(), pod: &name, number };
    let answer = forward::get(members.ctx.access(), port, path, ANSWERS_WITHIN).await.ok()?;
    serde_json::from_str(&answer.body).ok()
}

fn add_monitoring_data(answer: &mut Answer, settings: &Value, routes: &Value) {
    let peers = list(&settings["cluster"], "urls").chain(list(routes, "routes").map(|route| &route["ip"]));
    answer.peers.extend(peers.filter_map(Value::as_str).map(str::to_owned));
    let addresses = list(routes, "routes").filter_map(|route| route["ip"].as_str()).map(str::to_owned);
    // A leaf node reaches the others through its hub, which may be anywhere.
    let is_leaf = list(&settings["leaf"], "remotes").next().is_some();
    answer.links = (!is_leaf).then(|| addresses.collect());
    // Count distinct server ids, since two servers may have several routes between them.
    let others: BTreeSet<&str> = list(routes, "routes").filter_map(|route| route["remote_id"].as_str()).collect();
    answer.facts["routes"] = others.len().into();
    let storage = &settings["jetstream"]["config"];
    answer.facts["sync_interval"] = match storage["sync_always"] == true {
        true => json!("always"),
        false => json!(storage["sync_interval"].as_u64().map(|ns| format!("{}ms", ns.div_ceil(1_000_000)))),
    };
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::driver::survey::Role;

    #[test]
    fn the_monitoring_port_tells_peers_and_the_sync_interval() {
        let route = json!({"remote_id": "B", "ip": "10.1.0.2"});
        for (storage, expected) in [
            (json!({"sync_interval": 1_000_000_000}), json!("1000ms")),
            (json!({"sync_interval": 1_000_000_000, "sync_always": true}), json!("always")),
            (json!({}), Value::Null),
        ] {
            let mut answer = Answer { role: Role::Primary, peers: vec![], links: None, facts: json!({}) };
            let settings = json!({"cluster": {"urls": ["c:6222"]}, "jetstream": {"config": storage}});
            add_monitoring_data(&mut answer, &settings, &json!({"routes": [route, route]}));
            assert_eq!(answer.facts, json!({"routes": 1, "sync_interval": expected}));
            assert_eq!(answer.peers[..2], ["c:6222", "10.1.0.2"]);
        }
    }
}
