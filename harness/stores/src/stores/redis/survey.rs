//! Queries Redis servers to find out whether they form a cluster, are monitored by Sentinels, or have a fixed primary.

use super::recognition::{cluster_failover, sentinel_failover};
use super::settings::NODE_TIMEOUT_MS;
use super::topology::Topology;
use super::{Cluster, Sentinel, Single};
use crate::confirmed::Unusable;
use crate::driver::survey::{Answer, Group, Role, Server, Shape, Survey, untestable};
use crate::driver::{Members, bind};
use crate::stores::described;
use async_trait::async_trait;
use gauntlet_cluster::exec::Unanswered;
use gauntlet_findings::findings;
use gauntlet_model::contract::store_settings::StoreSettings;
use k8s_openapi::api::core::v1::Pod;
use serde::Deserialize;
use std::time::Duration;

findings! {
    UnknownSentinels = "unknown-sentinels"
        => "it is monitored by Sentinels that do not run in their own containers in its namespace";
    NotWatched = "not-watched" => "its manifests have Sentinels, but none of them monitors its primary";
    ClusterNotFormed = "cluster-not-formed" => "its nodes have not formed a cluster that serves all slots";
}

/// What the agent's `describe` prints of a server or a Sentinel.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Facts {
    /// The answer to `CLUSTER NODES`, if it is a node of a cluster.
    nodes: Option<String>,
    /// Whether Sentinels monitor the server.
    is_watched: bool,
    append_only: bool,
    saves: bool,
    /// `cluster-node-timeout` or `down-after-milliseconds`; `None` if `CONFIG` is disabled.
    timeout_ms: Option<u64>,
}

pub struct RedisSurvey;

#[async_trait]
impl Survey for RedisSurvey {
    async fn ask(&self, members: Members<'_>, pod: &Pod) -> Result<Answer, Unanswered> {
        described::by_agent(members, pod).await
    }

    fn describe(&self, group: &Group<'_>) -> Result<Shape, Unusable> {
        let mut facts: Facts = group.first().facts()?;
        facts.append_only &= !group.is_cache();
        facts.saves &= !group.is_cache();
        let sentinels = group.with_role(Role::Manager);
        let others = count(group.servers.len() - sentinels.len() - 1);
        let replicas = count(group.with_role(Role::Replica).len());
        match &facts.nodes {
            Some(nodes) => cluster(group, &Topology::parse(nodes).map_err(untestable)?, &facts),
            None if others > 0 && !sentinels.is_empty() => watched(group, &sentinels, others, facts.append_only),
            None if replicas > 0 && facts.is_watched => Err(Unusable::Untestable(UnknownSentinels.into())),
            None if replicas > 0 && matches!(stated(group), Some(StoreSettings::RedisSentinel(_))) => {
                Err(Unusable::Untestable(NotWatched.into()))
            }
            None => {
                let Facts { append_only, saves, .. } = facts;
                Ok(group.with_one_primary(bind(StoreSettings::Redis(Single {
                    append_only,
                    saves,
                    replicas,
                    is_sharded: others > replicas,
                }))))
            }
        }
    }
}

fn count(servers: usize) -> u32 {
    u32::try_from(servers).unwrap_or(u32::MAX)
}

/// Describes a Redis Cluster. Every node without slots is counted as a replica.
fn cluster(group: &Group<'_>, view: &Topology, facts: &Facts) -> Result<Shape, Unusable> {
    if !view.serves_all() && group.servers.len() > 1 {
        return Err(Unusable::Untestable(ClusterNotFormed.into()));
    }
    let primaries = count(view.primaries().count().max(1));
    let replicas_per_primary = (count(group.servers.len()) / primaries).saturating_sub(1);
    // If the live timeout is unknown, use the longer of the manifests' value and the default, since the server may
    // ignore the value in its manifests.
    let stated =
        if let Some(StoreSettings::RedisCluster(cluster)) = stated(group) { cluster.node_timeout_ms } else { 0 };
    let node_timeout_ms = facts.timeout_ms.unwrap_or(stated.max(NODE_TIMEOUT_MS));
    Ok(Shape {
        kind: bind(StoreSettings::RedisCluster(Cluster {
            primaries,
            replicas_per_primary,
            node_timeout_ms,
            append_only: facts.append_only,
        })),
        endpoints: group.endpoints(&group.servers),
        redundancy: (replicas_per_primary > 0).then(|| cluster_failover(node_timeout_ms)),
    })
}

fn watched(group: &Group<'_>, sentinels: &[&Server], replicas: u32, append_only: bool) -> Result<Shape, Unusable> {
    let facts: Vec<Facts> = sentinels.iter().map(|sentinel| sentinel.facts()).collect::<Result<_, _>>()?;
    let down_after = facts.iter().filter_map(|facts| facts.timeout_ms).max().map(Duration::from_millis);
    Ok(Shape {
        kind: bind(StoreSettings::RedisSentinel(Sentinel { replicas, append_only, down_after })),
        endpoints: group.endpoints(sentinels),
        redundancy: Some(sentinel_failover()),
    })
}

/// The settings that the manifests suggest.
fn stated<'a>(group: &Group<'a>) -> Option<&'a StoreSettings> {
    group.first().store.kind.settings.as_ref()
}

#[cfg(test)]
mod tests {
    use super::*;
    use Role::{Manager, Primary, Replica};
    use gauntlet_model::contract::store::Store;
    use serde_json::{Value, json};

    /// Surveys servers whose manifests suggest a cluster, and returns the kind of store that they form, or why they
    /// form none.
    fn kind(roles: &[Role], facts: &Value) -> String {
        let kind = bind(StoreSettings::RedisCluster(Cluster {
            primaries: 3,
            replicas_per_primary: 1,
            node_timeout_ms: 1,
            append_only: true,
        }));
        let entry = "{name: s, kind: etcd, workload: w, port: 1, endpoints: []}";
        let store = Store { kind, ..gauntlet_manifests::yaml::parse("store", entry).unwrap() };
        let server = |role: &Role| {
            let answer = Answer { role: *role, peers: vec![], links: None, facts: facts.clone() };
            Server { store: store.clone(), pod: Pod::default().into(), answer }
        };
        let servers: Vec<Server> = roles.iter().map(server).collect();
        match RedisSurvey.describe(&Group { servers: servers.iter().collect(), services: &[] }) {
            Ok(shape) => format!("{:?}", shape.kind.settings),
            Err(why) => why.to_string(),
        }
    }

    #[test]
    fn the_answers_decide_whatever_the_manifests_suggest() {
        let node = |slots: &str| json!({"nodes": format!("a 10.0.0.1:1@2 master - 0 0 1 connected {slots}")});
        for (roles, facts, expected) in [
            (&[Primary][..], json!({"saves": true}), "Single { append_only: false, saves: true, replicas: 0"),
            (&[Primary, Manager], json!({"is_watched": true}), "Single"),
            (&[Primary, Replica], json!({}), "replicas: 1, is_sharded: false"),
            (&[Primary, Primary], json!({}), "replicas: 0, is_sharded: true"),
            (&[Primary, Replica], json!({"is_watched": true}), "monitored by Sentinels"),
            (&[Primary, Primary, Replica, Manager], json!({}), "Sentinel { replicas: 2"),
            (&[Primary, Replica], node("0-16383"), "replicas_per_primary: 1, node_timeout_ms: 15000"),
            (&[Primary, Primary], node(""), "have not formed a cluster"),
        ] {
            let found = kind(roles, &facts);
            assert!(found.contains(expected), "{roles:?} {facts}: {found}");
        }
    }
}
