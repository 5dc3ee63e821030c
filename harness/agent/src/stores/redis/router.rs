//! The slot map of a Redis Cluster, kept current as nodes fail and return.
//!
//! The client does its own routing over plain connections of the redis crate. It must know whether each attempt
//! reached a node, and must send `WAIT` on the connection that wrote. A cluster client that retries and redirects
//! internally guarantees neither.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use futures::StreamExt;
use futures::future::join_all;
use futures::stream::FuturesUnordered;
use gauntlet_histories::history::SLOTS;
use parking_lot::Mutex;
use redis::aio::MultiplexedConnection;
use redis::{ConnectionAddr, FromRedisValue, IntoConnectionInfo, Value};
use tokio::sync::Notify;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::sentinel::{self, Watched};
use crate::settings::env;
use crate::stores::redis::link::RedisSettings;

/// After the first node has returned its slot map, the other nodes get this long to return a newer one.
const LATE_ANSWER_WAIT: Duration = Duration::from_millis(300);

/// Slots `from..=to` and the node that owns them, as `host:port`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Range {
    pub from: u16,
    pub to: u16,
    pub owner: String,
}

/// One view of slot ownership. A newer configuration has a greater epoch.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SlotMap {
    pub epoch: u64,
    pub ranges: Vec<Range>,
}

impl SlotMap {
    pub fn owner(&self, slot: u16) -> Option<&str> {
        self.ranges.iter().find(|range| (range.from..=range.to).contains(&slot)).map(|range| range.owner.as_str())
    }

    /// The slots of each owner.
    pub fn shards(&self) -> BTreeMap<&str, Vec<(u16, u16)>> {
        let mut shards: BTreeMap<&str, Vec<(u16, u16)>> = BTreeMap::new();
        for range in &self.ranges {
            shards.entry(&range.owner).or_default().push((range.from, range.to));
        }
        shards
    }

    pub fn covered(&self) -> usize {
        self.ranges.iter().map(|range| usize::from(range.to - range.from) + 1).sum()
    }
}

/// Finds the node that owns a slot, and connects to nodes. Clones share the slot map.
#[derive(Clone)]
pub struct Router {
    pub settings: RedisSettings,
    /// The timeout for connecting, and for each response.
    timeout: Duration,
    map: Arc<Mutex<SlotMap>>,
    stale: Arc<Notify>,
    /// Cached connections for slot queries, to avoid a handshake with every node on each refresh.
    query_connections: Arc<Mutex<HashMap<String, MultiplexedConnection>>>,
}

impl Router {
    /// # Errors
    /// As [`RedisSettings::from_env`].
    pub fn from_env(timeout: Duration) -> Result<Self> {
        let settings = RedisSettings::from_env(env)?;
        Ok(Self { settings, timeout, map: Arc::default(), stale: Arc::default(), query_connections: Arc::default() })
    }

    pub fn map(&self) -> SlotMap {
        self.map.lock().clone()
    }

    /// # Errors
    /// A slot has no owner.
    pub fn complete_map(&self) -> Result<SlotMap> {
        let map = self.map();
        ensure!(map.covered() >= usize::from(SLOTS), "{} of {SLOTS} slots have an owner", map.covered());
        Ok(map)
    }

    pub fn owner(&self, slot: u16) -> Option<String> {
        self.map.lock().owner(slot).map(str::to_owned)
    }

    /// Marks the map as stale, which triggers a refresh.
    pub fn mark_stale(&self) {
        self.stale.notify_one();
    }

    /// Queries every known node and takes the view with the latest epoch.
    ///
    /// # Errors
    /// No node returns a slot map.
    pub async fn refresh(&self) -> Result<()> {
        if !self.settings.is_cluster() {
            let range = Range { from: 0, to: u16::MAX, owner: self.only_primary().await? };
            *self.map.lock() = SlotMap { epoch: 0, ranges: vec![range] };
            return Ok(());
        }
        let mut nodes = self.settings.cluster.clone();
        nodes.extend(self.map().ranges.into_iter().map(|range| range.owner));
        nodes.sort();
        nodes.dedup();
        let mut queries: FuturesUnordered<_> = nodes.iter().map(|node| self.query_slots(node)).collect();
        let mut last_error = String::from("no node is known");
        let mut best: Option<SlotMap> = None;
        let mut until = Instant::now() + self.timeout * 2;
        while let Ok(Some(answer)) = tokio::time::timeout_at(until, queries.next()).await {
            match answer {
                Ok(map) => {
                    if best.is_none() {
                        until = until.min(Instant::now() + LATE_ANSWER_WAIT);
                    }
                    if best.as_ref().is_none_or(|best| rank(best) < rank(&map)) {
                        best = Some(map);
                    }
                }
                Err(error) => last_error = format!("{error:#}"),
            }
        }
        let Some(map) = best else { bail!("no node returned a slot map; last seen: {last_error}") };
        let mut current = self.map.lock();
        if rank(&map) >= (current.epoch, 0) {
            *current = map;
        }
        Ok(())
    }

    /// Returns the address of the primary outside a Redis Cluster: the single server, or the server that the Sentinels
    /// chose most recently. Fails if the server that they chose has since become a replica.
    async fn only_primary(&self) -> Result<String> {
        let Some(Watched { primary, .. }) = self.watched().await?.into_iter().max_by_key(|primary| primary.epoch)
        else {
            return single_address(&self.settings.url);
        };
        ensure!(
            self.replication(&primary).await?.contains("role:master"),
            "Sentinel names {primary}, which is a replica"
        );
        Ok(primary)
    }

    async fn replication(&self, node: &str) -> Result<String> {
        Ok(redis::cmd("INFO").arg("replication").query_async(&mut self.inspect(node).await?).await?)
    }

    /// The views of the Sentinels that answer.
    ///
    /// # Errors
    /// There are Sentinels, and none answers.
    pub async fn watched(&self) -> Result<Vec<Watched>> {
        let mut queries = Vec::new();
        for address in &self.settings.sentinels {
            let question = sentinel::query(&self.settings, address, self.timeout);
            queries.push(tokio::time::timeout(self.timeout, question));
        }
        let answers = join_all(queries).await.into_iter().map(|answer| answer.context("it does not answer").flatten());
        let (views, errors): (Vec<_>, Vec<_>) = answers.partition(Result::is_ok);
        let answers = if views.is_empty() { errors } else { views };
        answers.into_iter().collect::<Result<_>>().context("cannot ask a Sentinel")
    }

    /// # Errors
    /// A Sentinel knows fewer than `replicas` replicas, or fewer are connected to the primary that it names.
    pub async fn check_replicas_known(&self, replicas: u32) -> Result<()> {
        for watched in self.watched().await? {
            let online = self.replication(&watched.primary).await?.matches("state=online").count();
            let known = watched.replicas.min(online as u64);
            ensure!(known >= u64::from(replicas), "{known} of {replicas} replicas are connected and known to Sentinel");
        }
        Ok(())
    }

    /// Keeps the map current until `stop`.
    pub async fn follow(self, stop: CancellationToken) {
        loop {
            tokio::select! {
                () = self.stale.notified() => {}
                () = tokio::time::sleep(Duration::from_secs(5)) => {}
                () = stop.cancelled() => return,
            }
            if let Err(error) = self.refresh().await {
                tracing::warn!("{error:#}");
            }
            // Many workers report the same change at once. One refresh serves them all.
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }

    /// Opens a dedicated connection to a node.
    ///
    /// # Errors
    /// Connecting failed or timed out. Nothing was sent.
    pub async fn connect(&self, node: &str) -> Result<MultiplexedConnection> {
        self.settings.open(node, &self.settings.credentials.client, self.timeout).await
    }

    /// Like [`Self::connect`], but for the commands `INFO` and `CONFIG`, which the user that writes is often not
    /// allowed to run. Uses the *observer's* credentials if there are any: of all credentials that the harness found,
    /// those with the most access to the server's status.
    ///
    /// # Errors
    /// Connecting failed or timed out.
    pub async fn inspect(&self, node: &str) -> Result<MultiplexedConnection> {
        let credentials = &self.settings.credentials;
        self.settings.open(node, credentials.observer.as_ref().unwrap_or(&credentials.client), self.timeout).await
    }

    /// The prefix of the keys that the user may write.
    pub fn prefix(&self) -> &str {
        &self.settings.credentials.client.prefix
    }

    async fn query_slots(&self, node: &str) -> Result<SlotMap> {
        let known = self.query_connections.lock().remove(node);
        let mut connection = match known {
            Some(connection) => connection,
            None => self.inspect(node).await?,
        };
        let mut pipeline = redis::pipe();
        pipeline.cmd("CLUSTER").arg("SLOTS").cmd("CLUSTER").arg("INFO");
        let (slots, info): (Value, String) = pipeline
            .query_async(&mut connection)
            .await
            .with_context(|| format!("querying the slots of {node} failed"))?;
        self.query_connections.lock().insert(node.to_owned(), connection);
        let host = node.rsplit_once(':').map_or(node, |(host, _)| host);
        Ok(SlotMap { epoch: epoch(&info), ranges: ranges(&slots, host)? })
    }
}

/// Ranks views by epoch, then by the number of slots covered.
fn rank(map: &SlotMap) -> (u64, usize) {
    (map.epoch, map.covered())
}

fn epoch(info: &str) -> u64 {
    let line = info.lines().find_map(|line| line.strip_prefix("cluster_current_epoch:"));
    line.and_then(|text| text.trim().parse().ok()).unwrap_or(0)
}

fn single_address(url: &str) -> Result<String> {
    match url.into_connection_info().context("the redis address is invalid")?.addr() {
        ConnectionAddr::Tcp(host, port) | ConnectionAddr::TcpTls { host, port, .. } => Ok(format!("{host}:{port}")),
        other => bail!("{other} is not reached over TCP"),
    }
}

/// Parses the reply to `CLUSTER SLOTS`. If the reply has no host name for an owner, `queried_host` is used.
pub fn ranges(slots: &Value, queried_host: &str) -> Result<Vec<Range>> {
    let Value::Array(entries) = slots else { bail!("CLUSTER SLOTS did not return a list") };
    entries.iter().map(|entry| range(entry, queried_host)).collect()
}

fn range(entry: &Value, queried_host: &str) -> Result<Range> {
    let Value::Array(parts) = entry else { bail!("CLUSTER SLOTS returned an entry that is not a list") };
    ensure!(parts.len() >= 3, "CLUSTER SLOTS returned an entry without owner");
    let Value::Array(owner) = &parts[2] else { bail!("CLUSTER SLOTS returned an owner that is not a list") };
    ensure!(owner.len() >= 2, "CLUSTER SLOTS returned an owner without port");
    let host = Option::<String>::from_redis_value_ref(&owner[0])?.filter(|host| !host.is_empty() && host != "?");
    let port = u16::from_redis_value_ref(&owner[1])?;
    Ok(Range {
        from: u16::from_redis_value_ref(&parts[0])?,
        to: u16::from_redis_value_ref(&parts[1])?,
        owner: format!("{}:{port}", host.as_deref().unwrap_or(queried_host)),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(from: i64, to: i64, host: Value, port: i64) -> Value {
        let id = Value::BulkString(b"id".to_vec());
        Value::Array(vec![Value::Int(from), Value::Int(to), Value::Array(vec![host, Value::Int(port), id])])
    }

    #[test]
    fn owner_is_the_announced_endpoint_or_the_queried_host() {
        let slots = Value::Array(vec![
            entry(0, 99, Value::BulkString(b"a.svc".to_vec()), 1),
            entry(100, 16_383, Value::Nil, 2),
        ]);
        let map = SlotMap { epoch: 1, ranges: ranges(&slots, "asked").unwrap() };
        assert_eq!(map.owner(99), Some("a.svc:1"));
        assert_eq!(map.owner(100), Some("asked:2"));
        assert_eq!(map.covered(), 16_384);
        assert_eq!(map.shards()["a.svc:1"], [(0, 99)]);
    }

    #[test]
    fn view_of_the_later_epoch_ranks_above_the_fuller_one() {
        let full = SlotMap { epoch: 1, ranges: vec![Range { from: 0, to: 16_383, owner: "a:1".into() }] };
        let late = SlotMap { epoch: epoch("x:1\r\ncluster_current_epoch:7\r\n"), ranges: vec![] };
        assert!(rank(&late) > rank(&full));
    }
}
