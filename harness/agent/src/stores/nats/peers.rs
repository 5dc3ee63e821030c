//! Queries NATS for each member's server name, and the replicas of every stream and consumer.
//!
//! Replica membership and status come from each stream's and consumer's own leader. No other server knows them, and a
//! partitioned one would report stale data.

use std::time::Duration;

use anyhow::{Context, Result};
use async_nats::jetstream::stream::{ClusterInfo, Stream};
use async_nats::jetstream::{self, consumer};
use futures::future::join_all;
use futures::{StreamExt, TryStreamExt};
use serde_json::{Value, json};

use crate::settings::env;
use crate::stores::credentials;
use crate::stores::nats::link::{NatsSettings, options};
use crate::tls::{self, unverified};

/// Timeout for connecting to a member and reading its name.
const NAME_TIMEOUT: Duration = Duration::from_secs(5);

/// Queries all members and all leaders. A member or leader that does not respond is listed with its error.
pub async fn query(settings: &NatsSettings, js: &jetstream::Context) -> Result<Value> {
    let servers = join_all(settings.servers.iter().map(|server| member(settings, server))).await;
    let names: Vec<String> = js.stream_names().try_collect().await.context("the streams cannot be listed")?;
    let streams = join_all(names.iter().map(async |name| match stream(js, name).await {
        Ok(stream) => stream,
        Err(error) => json!({"name": name, "error": format!("{error:#}")}),
    }))
    .await;
    Ok(json!({"servers": servers, "streams": streams}))
}

/// Describes the server at `HOST:PORT` from the `INFO` that it sends to a new client. If the server's certificate does
/// not cover `HOST`, also returns the names that the certificate does cover.
pub async fn describe(address: &str) -> Result<Value> {
    let single_server = NatsSettings { servers: vec![format!("nats://{address}")], ..NatsSettings::from_env(env)? };
    let info = single_server.connect("gauntlet-peers").await?.server_info();
    let mut answer = json!({
        "server_id": info.server_id,
        "peers": info.connect_urls,
        "has_jetstream": info.jetstream,
        "cluster": info.cluster,
    });
    let credentials = credentials::client()?;
    if let Some(settings) = &credentials.tls {
        let with_name_check = options(&credentials)?.tls_client_config(unverified::with_name_check(settings)?);
        let name_error = single_server.connect_with("gauntlet-peers", with_name_check).await.err();
        // Whether the certificate covers the host name.
        answer["is_named"] = name_error.is_none().into();
        answer["other_names"] = json!(name_error.as_ref().and_then(tls::other_names));
    }
    Ok(answer)
}

async fn member(settings: &NatsSettings, server: &str) -> Value {
    match tokio::time::timeout(NAME_TIMEOUT, settings.name_of(server)).await {
        Ok(Ok(name)) => json!({"endpoint": server, "name": name}),
        Ok(Err(error)) => {
            json!({"endpoint": server, "error": format!("{error:#}"), "other_names": tls::other_names(&error)})
        }
        Err(_) => json!({"endpoint": server, "error": "no answer in time"}),
    }
}

async fn stream(js: &jetstream::Context, name: &str) -> Result<Value> {
    let stream = js.get_stream(name).await.context("its leader does not answer")?;
    let info = stream.cached_info();
    Ok(json!({
        "name": name,
        "replicas": info.config.num_replicas,
        "group": group(info.cluster.as_ref()),
        "consumers": consumers(&stream).await?,
    }))
}

async fn consumers(stream: &Stream) -> Result<Vec<Value>> {
    let mut names = stream.consumer_names();
    let mut consumers = Vec::new();
    while let Some(name) = names.next().await {
        let name = name.context("its consumers cannot be listed")?;
        consumers.push(match stream.consumer_info(&name).await {
            Ok(info) => {
                json!({"name": name, "replicas": replicas(&info.config), "group": group(info.cluster.as_ref())})
            }
            Err(error) => json!({"name": name, "error": error.to_string()}),
        });
    }
    Ok(consumers)
}

/// Returns a consumer's replica count, or 0 if it inherits the count of its stream. An ephemeral consumer does not
/// inherit it, and has one replica by default (`replicas` in nats-server's `server/consumer.go`).
fn replicas(config: &consumer::Config) -> usize {
    if config.num_replicas == 0 && config.durable_name.is_none() { 1 } else { config.num_replicas }
}

fn group(cluster: Option<&ClusterInfo>) -> Value {
    let Some(cluster) = cluster else { return Value::Null };
    let peers = cluster.replicas.iter().map(|peer| {
        json!({"name": peer.name, "current": peer.current, "offline": peer.offline, "lag": peer.lag.unwrap_or(0)})
    });
    json!({"leader": cluster.leader, "followers": peers.collect::<Vec<_>>()})
}
