//! Checks that the store behind a Service works: Redis returns a value that was just written, and NATS delivers a
//! message that was just published. A store that requires authentication or is read-only also passes, since it has
//! responded.

use std::collections::HashMap;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use async_nats::connection::State;
use async_nats::{Client, ConnectErrorKind, ConnectOptions};
use futures::StreamExt;
use redis::aio::MultiplexedConnection;
use redis::{ErrorKind, RedisError, ServerErrorKind};
use tokio::sync::Mutex;
use tokio::time::timeout;
use uuid::Uuid;

use super::config::ServiceConfig;
use super::connection::{address_of, shortened};
use super::wrong_answer::WrongAnswer;

/// TTL of the written keys, in seconds.
const KEY_TTL_SECONDS: u64 = 60;

const CONNECTS_WITHIN: Duration = Duration::from_secs(3);

/// How long to wait for an answer on a reused connection before reconnecting. An unresponsive pod may never recover
/// while other pods are serving.
const REUSED_CONNECTION_TIMEOUT: Duration = Duration::from_secs(1);

/// Connections that are kept, by address.
type Connections<C> = Mutex<HashMap<String, C>>;

#[derive(Default)]
pub struct StoreClients {
    redis: Connections<MultiplexedConnection>,
    nats: Connections<Client>,
}

impl StoreClients {
    /// Writes a value to a Redis and reads it.
    ///
    /// # Errors
    /// The server does not respond, or the written value is missing.
    pub async fn redis(&self, service: &ServiceConfig, reuses_connection: bool) -> Result<()> {
        self.redis_at(&address_of(&service.url, service.address), reuses_connection).await
    }

    async fn redis_at(&self, address: &str, reuses_connection: bool) -> Result<()> {
        with_connection(
            &self.redis,
            address,
            reuses_connection,
            async || connect_redis(address).await.map(Some),
            write_and_read,
        )
        .await
    }

    /// Queries a Sentinel for its first primary, then checks that primary as [`Self::redis`] does.
    ///
    /// # Errors
    /// The Sentinel or the primary does not respond, or the written value is missing.
    pub async fn sentinel(&self, service: &ServiceConfig, reuses_connection: bool) -> Result<()> {
        let primary = primary(&address_of(&service.url, service.address)).await?;
        self.redis_at(&primary, reuses_connection).await.with_context(|| format!("the primary {primary}"))
    }

    /// Publishes a message to a NATS server and receives it.
    ///
    /// # Errors
    /// The server does not respond, or the published message does not arrive.
    pub async fn nats(&self, service: &ServiceConfig, reuses_connection: bool) -> Result<()> {
        let address = address_of(&service.url, service.address);
        let connect = async || connect_nats(&address).await;
        with_connection(&self.nats, &address, reuses_connection, connect, publish_and_receive).await
    }
}

/// Runs `work` on the kept connection to `address` if `reuses_connection` is set. Uses a new connection otherwise, and
/// also if the kept one fails. `connect` returns `None` if the server requires authentication, which counts as success.
async fn with_connection<C: Clone>(
    connections: &Connections<C>,
    address: &str,
    reuses_connection: bool,
    connect: impl AsyncFnOnce() -> Result<Option<C>>,
    work: impl AsyncFn(C) -> Result<()>,
) -> Result<()> {
    let known = connections.lock().await.get(address).filter(|_| reuses_connection).cloned();
    if let Some(connection) = known {
        if let Ok(Ok(())) = timeout(REUSED_CONNECTION_TIMEOUT, work(connection)).await {
            return Ok(());
        }
        connections.lock().await.remove(address);
    }
    let Some(connection) = connect().await? else { return Ok(()) };
    work(connection.clone()).await?;
    if reuses_connection {
        connections.lock().await.insert(address.to_owned(), connection);
    }
    Ok(())
}

async fn connect_redis(address: &str) -> Result<MultiplexedConnection> {
    let client = redis::Client::open(format!("redis://{address}"))?;
    client.get_multiplexed_async_connection().await.map_err(|error| shortened(&error))
}

async fn write_and_read(mut connection: MultiplexedConnection) -> Result<()> {
    let key = format!("gauntlet:{}", Uuid::new_v4());
    let write = redis::cmd("SET").arg(&key).arg(&key).arg("EX").arg(KEY_TTL_SECONDS).to_owned();
    match write.exec_async(&mut connection).await {
        Ok(()) => {}
        Err(error) if is_from_healthy_server(&error) => return Ok(()),
        Err(error) => return Err(shortened(&error)),
    }
    let read: Option<String> = redis::cmd("GET").arg(&key).query_async(&mut connection).await?;
    ensure!(read.as_ref() == Some(&key), WrongAnswer("a value that was written is not there".to_owned()));
    Ok(())
}

/// Whether the error is a redirect or a rejection by a healthy server.
fn is_from_healthy_server(error: &RedisError) -> bool {
    use ServerErrorKind::{Ask, Moved, NoPerm, ReadOnly};
    matches!(error.kind(), ErrorKind::Server(Moved | Ask | NoPerm | ReadOnly)) || error.code() == Some("NOAUTH")
}

/// `HOST:PORT` of the first primary that a Sentinel watches.
async fn primary(sentinel: &str) -> Result<String> {
    let mut connection = connect_redis(sentinel).await.context("the Sentinel")?;
    let watched: Vec<HashMap<String, String>> =
        redis::cmd("SENTINEL").arg("MASTERS").query_async(&mut connection).await.context("the Sentinel")?;
    let first = watched.first().context("the Sentinel watches no primary")?;
    let part = |name: &str| first.get(name).with_context(|| format!("the Sentinel does not report the {name}"));
    Ok(format!("{}:{}", part("ip")?, part("port")?))
}

async fn connect_nats(address: &str) -> Result<Option<Client>> {
    let options = ConnectOptions::new().name("gauntlet").connection_timeout(CONNECTS_WITHIN);
    match options.connect(format!("nats://{address}")).await {
        Ok(client) => Ok(Some(client)),
        Err(error)
            if matches!(error.kind(), ConnectErrorKind::Authentication | ConnectErrorKind::AuthorizationViolation) =>
        {
            Ok(None)
        }
        Err(error) => Err(shortened(&error)),
    }
}

async fn publish_and_receive(client: Client) -> Result<()> {
    // Fail at once if the connection is lost. The NATS client would block until it has reconnected, although a new
    // connection might reach another pod right away.
    ensure!(client.connection_state() == State::Connected, "the connection is lost");
    let subject = client.new_inbox();
    let mut messages = client.subscribe(subject.clone()).await?;
    client.publish(subject, vec![].into()).await?;
    client.flush().await?;
    messages.next().await.context("the connection was closed")?;
    Ok(())
}
