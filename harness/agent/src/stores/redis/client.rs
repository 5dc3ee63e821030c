//! The Redis client: writes unique values to unique keys on every shard of a Redis Cluster, or on a single server.
//!
//! Each shard has its own workers, so that writes to the other shards go on while one shard is down. Plain writes and
//! writes followed by `WAIT` use separate workers. One more worker overwrites, deletes and reads keys on all shards.

use async_trait::async_trait;
use serde::Deserialize;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, ensure};
use gauntlet_histories::history::{Operation, OperationGroup, Outcome, Reply, slot_of};
use redis::aio::{ConnectionLike, MultiplexedConnection};
use redis::{Pipeline, Value};
use tokio_util::sync::CancellationToken;

use super::attempt::{Attempt, REDIRECTS, refused};
use super::keys::RedisKeys;
use super::read_back;
use super::router::Router;
use crate::client::config::Config;
use crate::client::recorder::{Completion, Recorder};
use crate::client::{Client, Workers, changed_keys};
use crate::lifecycle;

/// How long to wait until Sentinel knows the replicas. Sentinel asks a primary for its replicas every 10 s, and cannot
/// promote one that it does not know yet.
const REPLICA_DISCOVERY_TIMEOUT: Duration = Duration::from_secs(25);

#[derive(Clone, Debug, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct RedisConfig {
    /// Prefix of the keys that are written once.
    pub prefix: String,
    /// The two arguments of `WAIT`: the number of replicas that must confirm a write, and the timeout.
    pub wait_replicas: u32,
    pub wait_ms: u64,
}

impl Default for RedisConfig {
    fn default() -> Self {
        Self { prefix: "gauntlet".into(), wait_replicas: 1, wait_ms: 500 }
    }
}

pub struct RedisClient {
    router: Router,
    config: RedisConfig,
    pause: Duration,
    op_timeout: Duration,
    verify_timeout: Duration,
}

impl RedisClient {
    /// Takes the servers from the environment.
    ///
    /// # Errors
    /// The settings are invalid.
    pub fn new(config: &Config) -> Result<Self> {
        let mut redis_config: RedisConfig = config.store()?;
        let router = Router::from_env(config.op_timeout())?;
        redis_config.prefix.insert_str(0, router.prefix());
        ensure!(
            redis_config.wait_ms < config.op_timeout_ms,
            "store.wait_ms ({}) must be below op_timeout_ms ({}), or every WAIT that is not met times out",
            redis_config.wait_ms,
            config.op_timeout_ms
        );
        Ok(Self {
            router,
            config: redis_config,
            pause: config.pause(),
            op_timeout: config.op_timeout(),
            verify_timeout: config.verify_timeout(),
        })
    }
}

#[async_trait]
impl Client for RedisClient {
    /// Waits until every slot has an owner, then starts the workers.
    async fn start(
        self: Arc<Self>,
        recorder: Arc<Recorder>,
        running: CancellationToken,
        timeout: Duration,
    ) -> Result<Workers> {
        lifecycle::retry_until_reached("redis", timeout, &running, || async {
            self.router.refresh().await?;
            self.router.complete_map()
        })
        .await?;
        let check_replicas = || self.router.check_replicas_known(self.config.wait_replicas);
        // If Sentinel does not find the replicas, only warn and go on. That is a defect of the deployment, and the test
        // of a failover should reveal it.
        if let Err(error) =
            lifecycle::retry_until_reached("the replicas", REPLICA_DISCOVERY_TIMEOUT, &running, check_replicas).await
        {
            tracing::warn!("{error:#}");
        }
        tokio::spawn(self.router.clone().follow(running.clone()));
        let mut workers = Workers::new();
        let mut process = 0;
        for (owner, slots) in self.router.map().shards() {
            let group = match self.router.settings.is_cluster() {
                true => OperationGroup::Shard(owner.to_owned()),
                false => OperationGroup::Service("redis".to_owned()),
            };
            // One worker of each shard writes without `WAIT`, and the other sends `WAIT` after each write.
            for wait in [None, Some(self.config.wait_replicas)] {
                let writer =
                    Writer { client: self.clone(), process, slots: slots.clone(), wait, written: 0, connection: None };
                workers.spawn(writer.run(recorder.clone(), group.clone(), running.clone()));
                process += 1;
            }
        }
        let pause = self.pause / 2;
        workers.spawn(async move {
            changed_keys::work(RedisKeys::new(&self.router), "redis", &recorder, pause, running).await
        });
        Ok(workers)
    }

    /// Reads back every key that was ever written.
    async fn verify(&self, recorder: &Arc<Recorder>) -> Result<()> {
        read_back::dump(&self.router, &self.config.prefix, recorder, self.verify_timeout).await?;
        changed_keys::read_back(RedisKeys::new(&self.router), recorder, self.verify_timeout).await
    }
}

/// A worker that writes one new key at a time to one shard.
struct Writer {
    client: Arc<RedisClient>,
    process: u32,
    slots: Vec<(u16, u16)>,
    wait: Option<u32>,
    written: u64,
    connection: Option<(String, MultiplexedConnection)>,
}

impl Writer {
    async fn run(mut self, recorder: Arc<Recorder>, group: OperationGroup, running: CancellationToken) -> Result<()> {
        while !running.is_cancelled() {
            let (key, value) = self.next(recorder.client());
            let op = Operation::Write { key: key.clone(), value: value.clone(), wait: self.wait };
            recorder.record(self.process, &group, op, self.write(&key, &value)).await?;
            tokio::time::sleep(self.client.pause).await;
        }
        Ok(())
    }

    /// Returns a new key that hashes to one of this shard's slots, and the value to write to it.
    fn next(&mut self, client: &str) -> (String, String) {
        loop {
            self.written += 1;
            let unique = format!("{client}:{}:{}", self.process, self.written);
            let key = format!("{}:{unique}", self.client.config.prefix);
            let slot = slot_of(&key);
            if self.slots.iter().any(|(from, to)| (*from..=*to).contains(&slot)) {
                return (key, format!("v:{unique}"));
            }
        }
    }

    async fn write(&mut self, key: &str, value: &str) -> Completion {
        let slot = slot_of(key);
        let mut pipeline = redis::pipe();
        pipeline.ignore_errors().cmd("SET").arg(key).arg(value);
        if let Some(replicas) = self.wait {
            pipeline.cmd("WAIT").arg(replicas).arg(self.client.config.wait_ms);
        }
        let mut owner = self.client.router.owner(slot);
        for _ in 0..=REDIRECTS {
            let Some(node) = owner else { return Completion::failed(format!("no node owns slot {slot}")) };
            match self.attempt(&node, &pipeline).await {
                Attempt::Done(completion) => return completion,
                Attempt::Moved(to) => owner = Some(to),
            }
        }
        Completion::failed(format!("redirected more than {REDIRECTS} times"))
    }

    async fn attempt(&mut self, node: &str, pipeline: &Pipeline) -> Attempt {
        if let Err(error) = self.connect(node).await {
            self.client.router.mark_stale();
            // Connecting failed, so the write was never sent.
            return Attempt::Done(Completion::failed_with(error));
        }
        let Some((_, connection)) = &mut self.connection else {
            return Attempt::Done(Completion::failed("no connection"));
        };
        let sent = connection.req_packed_commands(pipeline, 0, pipeline.len());
        let answer = match tokio::time::timeout(self.client.op_timeout, sent).await {
            Ok(Ok(values)) => classify(values),
            Ok(Err(error)) => Attempt::Done(Completion::unknown(error.to_string())),
            Err(_) => Attempt::Done(Completion::unknown(format!("{node} gave no answer in time"))),
        };
        match &answer {
            Attempt::Done(completion) if completion.outcome == Outcome::Ok => {}
            // A redirect shows that the connection works, so keep it.
            Attempt::Moved(_) => self.client.router.mark_stale(),
            Attempt::Done(completion) => {
                self.client.router.mark_stale();
                if completion.outcome == Outcome::Unknown {
                    self.connection = None;
                }
            }
        }
        answer
    }

    async fn connect(&mut self, node: &str) -> Result<()> {
        if self.connection.as_ref().is_none_or(|(to, _)| to != node) {
            self.connection = None;
            self.connection = Some((node.to_owned(), self.client.router.connect(node).await?));
        }
        Ok(())
    }
}

/// Maps the replies to `SET` and the optional `WAIT` to an outcome.
fn classify(values: Vec<Value>) -> Attempt {
    let mut values = values.into_iter().map(Value::extract_error);
    match values.next() {
        Some(Ok(Value::Okay)) => {
            let replicas = match values.next() {
                Some(Ok(Value::Int(replicas))) => u32::try_from(replicas).ok(),
                _ => None,
            };
            Attempt::Done(Completion::ok(Reply::Write { replicas }))
        }
        Some(Err(error)) => refused(&error),
        Some(Ok(_)) => Attempt::Done(Completion::unknown("redis answered something other than OK")),
        None => Attempt::Done(Completion::unknown("redis answered nothing")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn server_error(text: &str) -> Value {
        redis::parse_redis_value(format!("-{text}\r\n").as_bytes()).unwrap()
    }

    fn outcome(values: Vec<Value>) -> Outcome {
        match classify(values) {
            Attempt::Done(completion) => completion.outcome,
            Attempt::Moved(to) => panic!("moved to {to}"),
        }
    }

    #[test]
    fn refusal_by_the_server_is_a_failure() {
        for text in
            ["CLUSTERDOWN The cluster is down", "READONLY You can't write", "NOREPLICAS Not enough good replicas"]
        {
            assert_eq!(outcome(vec![server_error(text), Value::Int(0)]), Outcome::Failed, "{text}");
        }
    }

    #[test]
    fn moved_is_followed() {
        assert!(matches!(classify(vec![server_error("MOVED 7 b.svc:6379")]), Attempt::Moved(to) if to == "b.svc:6379"));
    }

    #[test]
    fn replicas_are_those_that_answered_wait() {
        let done = classify(vec![Value::Okay, Value::Int(1)]);
        assert!(matches!(done, Attempt::Done(Completion { reply: Some(Reply::Write { replicas: Some(1) }), .. })));
    }

    #[test]
    fn anything_else_is_unknown() {
        assert_eq!(outcome(vec![Value::Nil]), Outcome::Unknown);
        assert_eq!(outcome(vec![]), Outcome::Unknown);
    }
}
