//! A connection to Redis that reconnects and follows redirects, as that of an application does.

use std::time::Duration;

use anyhow::{Context, Result};
use gauntlet_agent::stores::redis::link::RedisSettings;
use redis::aio::{ConnectionLike, ConnectionManager, ConnectionManagerConfig};
use redis::cluster::ClusterClientBuilder;
use redis::cluster_async::ClusterConnection;
use redis::cluster_routing::{Route, SingleNodeRoutingInfo, SlotAddr};
use redis::io::tcp::TcpSettings;
use redis::{Cmd, Pipeline, RedisFuture, RedisResult, Value};

/// The timeouts for connecting (including TLS) and for each response. Generous, because reconnecting makes a loaded
/// machine slower still.
const CONNECTS_WITHIN: Duration = Duration::from_secs(5);
const ANSWERS_WITHIN: Duration = Duration::from_secs(3);

/// `TCP_USER_TIMEOUT`: how long data may stay unacknowledged before the connection counts as broken. A node that loses
/// power closes no connections, and the redis crate does not reconnect after a response timeout.
const ACKNOWLEDGED_WITHIN: Duration = Duration::from_secs(5);

/// An auto-reconnecting connection to one server or to a cluster.
#[derive(Clone)]
pub enum Link {
    Single(ConnectionManager),
    Cluster(ClusterConnection),
}

impl Link {
    /// Connects to the cluster, or to the single server.
    ///
    /// # Errors
    /// The settings are invalid, or no server responds.
    pub async fn connect(settings: &RedisSettings) -> Result<Self> {
        let tcp = TcpSettings::default().set_user_timeout(ACKNOWLEDGED_WITHIN);
        if !settings.is_cluster() {
            let config = ConnectionManagerConfig::new()
                .set_connection_timeout(Some(CONNECTS_WITHIN))
                .set_response_timeout(Some(ANSWERS_WITHIN))
                .set_max_delay(Duration::from_millis(500));
            let client = settings.client(settings.with_password(&settings.url)?.set_tcp_settings(tcp))?;
            let manager = ConnectionManager::new_with_config(client, config).await.context("redis does not answer")?;
            return Ok(Self::Single(manager));
        }
        let nodes = settings.cluster.iter().map(|node| settings.node(node)).collect::<Result<Vec<_>>>()?;
        let mut builder = ClusterClientBuilder::new(nodes)
            .connection_timeout(CONNECTS_WITHIN)
            .response_timeout(ANSWERS_WITHIN)
            .overall_response_timeout(Some(ANSWERS_WITHIN * 2))
            .tcp_settings(tcp)
            .retries(4)
            .max_retry_wait(500);
        if let Some(tls) = &settings.tls {
            builder = builder.certs(tls.for_redis()?);
        }
        let client = builder.build().context("the redis cluster client could not be set up")?;
        Ok(Self::Cluster(client.get_async_connection().await.context("the redis cluster does not answer")?))
    }

    /// Sends the commands of `pipeline` back to back, on one connection to the node that owns `key`. All commands must
    /// use that key.
    ///
    /// # Errors
    /// The connection or a command failed.
    pub async fn on_owner_of(&mut self, key: &str, pipeline: Pipeline) -> RedisResult<Vec<Value>> {
        let count = pipeline.len();
        match self {
            Self::Single(manager) => manager.req_packed_commands(&pipeline, 0, count).await,
            Self::Cluster(cluster) => {
                let route = SingleNodeRoutingInfo::SpecificNode(Route::with_key(key, SlotAddr::Master));
                cluster.route_pipeline(pipeline, 0, count, route).await
            }
        }
    }
}

impl ConnectionLike for Link {
    fn req_packed_command<'a>(&'a mut self, cmd: &'a Cmd) -> RedisFuture<'a, Value> {
        match self {
            Self::Single(manager) => manager.req_packed_command(cmd),
            Self::Cluster(cluster) => cluster.req_packed_command(cmd),
        }
    }

    fn req_packed_commands<'a>(
        &'a mut self,
        cmd: &'a Pipeline,
        offset: usize,
        count: usize,
    ) -> RedisFuture<'a, Vec<Value>> {
        match self {
            Self::Single(manager) => manager.req_packed_commands(cmd, offset, count),
            Self::Cluster(cluster) => cluster.req_packed_commands(cmd, offset, count),
        }
    }

    fn get_db(&self) -> i64 {
        0
    }
}
