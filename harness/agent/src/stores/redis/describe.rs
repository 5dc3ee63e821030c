//! Asks one Redis, Valkey or Sentinel server for its role, peers and persistence settings. For a server that is not
//! part of a Redis Cluster, the Redis user needs permission only for `INFO`.

use super::cluster_view::fields;
use super::router::Router;
use anyhow::{Context, Result};
use redis::FromRedisValue;
use redis::aio::MultiplexedConnection;
use serde_json::{Value, json};
use std::collections::{BTreeMap, HashMap};
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(3);

pub async fn describe(address: &str) -> Result<Value> {
    let router = Router::from_env(TIMEOUT)?;
    let connection = &mut router.inspect(address).await?;
    let text: String = ask(connection, "INFO").await?;
    let info = fields(&text);
    let is_sentinel = info.contains_key("sentinel_masters");
    if is_sentinel { sentinel(connection).await } else { server(connection, &info).await }
}

async fn sentinel(connection: &mut MultiplexedConnection) -> Result<Value> {
    let watched: Vec<HashMap<String, String>> = ask(connection, "SENTINEL MASTERS").await?;
    let peers: Vec<&String> = watched.iter().filter_map(|fields| fields.get("ip")).collect();
    let max_of = |name: &str| watched.iter().filter_map(|fields| fields.get(name)?.parse::<u64>().ok()).max();
    let timeout_ms = max_of("down-after-milliseconds");
    Ok(json!({"is_manager": true, "peers": peers, "quorum": max_of("quorum"), "timeout_ms": timeout_ms}))
}

async fn server(connection: &mut MultiplexedConnection, info: &BTreeMap<&str, &str>) -> Result<Value> {
    let has_value = |name: &str, value: &str| info.get(name) == Some(&value);
    let is_cluster = has_value("cluster_enabled", "1");
    let nodes: String = if is_cluster { ask(connection, "CLUSTER NODES").await? } else { String::new() };
    let is_synced = setting(connection, "appendfsync").await.as_deref() != Some("no");
    let saves = setting(connection, "save").await.is_some_and(|points| !points.is_empty());
    let timeout_ms = setting(connection, "cluster-node-timeout").await.and_then(|timeout| timeout.parse::<u64>().ok());
    // A Sentinel subscribes to this channel on each server that it watches, so a subscriber shows that this server is
    // watched.
    let subscribed = ask::<(String, u64)>(connection, "PUBSUB NUMSUB __sentinel__:hello").await;
    Ok(json!({
        "server_id": info.get("run_id"),
        "is_replica": !has_value("role", "master"),
        "peers": peers(info, &nodes),
        "nodes": is_cluster.then_some(&nodes),
        "is_watched": subscribed.is_ok_and(|(_, count)| count > 0),
        "append_only": has_value("aof_enabled", "1") && is_synced,
        "saves": saves,
        "timeout_ms": timeout_ms,
    }))
}

/// A server's peers: its configured primary, its connected replicas, and the nodes of its cluster that have not failed.
fn peers<'a>(info: &BTreeMap<&str, &'a str>, nodes: &'a str) -> Vec<&'a str> {
    let replicas = info.values().filter_map(|value| value.strip_prefix("ip=")?.split(',').next());
    let alive = nodes.lines().filter(|line| !line.contains(",fail"));
    let nodes = alive.filter_map(|line| line.split([' ', '@']).nth(1));
    info.get("master_host").copied().into_iter().chain(replicas).chain(nodes).collect()
}

/// The value of a setting; `None` if the server does not return it, since `CONFIG` is often disabled.
async fn setting(connection: &mut MultiplexedConnection, name: &str) -> Option<String> {
    ask::<Vec<String>>(connection, &format!("CONFIG GET {name}")).await.ok()?.pop()
}

async fn ask<T: FromRedisValue>(connection: &mut MultiplexedConnection, command_line: &str) -> Result<T> {
    let mut command = redis::Cmd::new();
    command.arg(Vec::from_iter(command_line.split(' ')));
    command.query_async(connection).await.with_context(|| format!("{command_line} has failed"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_primary_that_is_not_reached_is_a_peer_and_a_failed_node_is_none() {
        for (info, nodes, expected) in [
            ("master_host:main\r\nmaster_link_status:down", "", "main"),
            ("role:master\r\nslave0:ip=10.0.0.2,port=1,state=online", "", "10.0.0.2"),
            ("", "a 10.0.0.3:1@2,name myself,master -\nb 10.0.0.4:1@2 slave,fail a", "10.0.0.3:1"),
        ] {
            assert_eq!(peers(&fields(info), nodes), [expected]);
        }
    }
}
