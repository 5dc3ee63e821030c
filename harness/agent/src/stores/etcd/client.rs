//! The etcd client: writes each key once, reads it immediately from another member, and reads all keys back at the
//! end. Another worker overwrites, deletes and reads keys of its own.
//!
//! Reads are linearizable, so neither writes nor reads succeed without a quorum.

use crate::client::read_back::{self, Values};
use async_trait::async_trait;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use gauntlet_histories::history::{Operation, OperationGroup, Reply, Step};
use serde_json::Value;
use tokio_util::sync::CancellationToken;

use crate::client::changed_keys::{self, Keys};
use crate::client::config::Config;
use crate::client::recorder::{Completion, Recorder};
use crate::client::{Client, Workers};
use crate::lifecycle;
use crate::stores::etcd::link::{EtcdLink, Failure, KeyValue};

/// The number of workers that write new keys. Each has one write in flight at a time.
const WORKERS: u32 = 2;

pub struct EtcdClient {
    link: EtcdLink,
    /// Prefix of all keys, the same across restarts of this client.
    prefix: String,
    pause: Duration,
    verify_timeout: Duration,
}

impl EtcdClient {
    /// # Errors
    /// As [`EtcdLink::from_env`].
    pub fn new(config: &Config) -> Result<Self> {
        Ok(Self {
            link: EtcdLink::from_env(config.op_timeout())?,
            prefix: format!("{}-", config.client),
            pause: config.pause(),
            verify_timeout: config.verify_timeout(),
        })
    }

    async fn values(&self) -> Result<Values> {
        let value =
            |pair: KeyValue| (pair.key, (String::from_utf8_lossy(&pair.value).into_owned(), Some(pair.modified)));
        Ok(self.link.list(&self.prefix).await?.into_iter().map(value).collect())
    }

    /// Writes one new key at a time and reads it back, until `running` is cancelled.
    async fn write(self: Arc<Self>, recorder: Arc<Recorder>, process: u32, running: CancellationToken) -> Result<()> {
        let writes = OperationGroup::writes("etcd");
        let reads = OperationGroup::reads("etcd");
        // The worker writes to the member with this index, and reads from the next one.
        let mut member = process as usize;
        for written in (1_u64..).take_while(|_| !running.is_cancelled()) {
            let key = format!("{}:{process}:{written}", recorder.client());
            let value = format!("v:{key}");
            let op = Operation::Write { key: key.clone(), value: value.clone(), wait: None };
            let id = recorder.invoke(process, &writes, op)?;
            let put = self.link.put(member, &key, value.as_bytes()).await;
            let is_written = put.is_ok();
            recorder.complete(id, completion(put, |revision| Reply::Revision { revision }))?;

            let id = recorder.invoke(process, &reads, Operation::Read { key: key.clone() })?;
            let read = self.link.revision(member + 1, &key).await;
            let is_read = read.is_ok();
            recorder.complete(id, completion(read, |revision| Reply::Read { revision }))?;
            if !(is_written && is_read) {
                // Try another member.
                member += 1;
            }
            tokio::time::sleep(self.pause).await;
        }
        Ok(())
    }
}

#[async_trait]
impl Client for EtcdClient {
    /// Waits until the store can be read, then starts the workers.
    async fn start(
        self: Arc<Self>,
        recorder: Arc<Recorder>,
        running: CancellationToken,
        timeout: Duration,
    ) -> Result<Workers> {
        lifecycle::retry_until_reached("etcd", timeout, &running, || self.link.list(&self.prefix)).await?;
        let mut workers = Workers::new();
        for process in 0..WORKERS {
            workers.spawn(self.clone().write(recorder.clone(), process, running.clone()));
        }
        workers.spawn(async move {
            let keys = EtcdKeys { link: &self.link, member: WORKERS as usize };
            changed_keys::work(keys, "etcd", &recorder, self.pause / WORKERS, running).await
        });
        Ok(workers)
    }

    /// Reads back every key, and deletes them.
    async fn verify(&self, recorder: &Arc<Recorder>) -> Result<()> {
        read_back::values(recorder, self.verify_timeout, || self.values()).await?;
        changed_keys::read_back(EtcdKeys { link: &self.link, member: 0 }, recorder, self.verify_timeout).await?;
        for prefix in [self.prefix.clone(), format!("{}{}", changed_keys::PREFIX, self.prefix)] {
            if let Err(failure) = self.link.delete(&prefix).await {
                tracing::warn!("the keys could not be deleted: {failure}");
            }
        }
        Ok(())
    }

    /// Returns each member's status, and which member it considers the leader.
    async fn peers(&self) -> Result<Value> {
        Ok(self.link.members().await)
    }
}

/// The connection of the worker that changes keys. It uses one member until a request to that member fails.
struct EtcdKeys<'a> {
    link: &'a EtcdLink,
    member: usize,
}

#[async_trait]
impl Keys for EtcdKeys<'_> {
    async fn apply(&mut self, key: &str, step: &Step) -> Completion {
        let answer = match (step, step.value()) {
            (Step::Read, _) => self.link.value(self.member, key).await,
            (_, Some(value)) => self.link.put(self.member, key, value.as_bytes()).await.map(|_| None),
            (_, None) => self.link.delete_key(self.member, key).await.map(|()| None),
        };
        self.member += usize::from(answer.is_err());
        completion(answer, |found| changed_keys::reply(step, Vec::from_iter(found)))
    }
}

fn completion<T>(answer: Result<T, Failure>, reply: impl FnOnce(T) -> Reply) -> Completion {
    match answer {
        Ok(answer) => Completion::ok(reply(answer)),
        Err(Failure::Refused(why)) => Completion::failed(why),
        Err(Failure::Wrong(why)) => Completion::failed(why).wrong_if(true),
        Err(Failure::Unknown(why)) => Completion::unknown(why),
    }
}
