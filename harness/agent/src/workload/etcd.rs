//! The etcd workload: writes each key once, reads it immediately from another member, and reads all keys back at the
//! end.
//!
//! Reads are linearizable, so neither writes nor reads succeed without a quorum.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use gauntlet_core::history::{Dump, Observation, Operation, OperationGroup, Reply};
use serde_json::Value;
use tokio::time::{Instant, timeout};
use tokio_util::sync::CancellationToken;

use super::config::Config;
use super::recorder::{Completion, Recorder};
use super::runner::Workers;
use crate::etcd_link::{EtcdClient, Failure, KeyValue};
use crate::lifecycle;

/// Concurrent writes: one per worker.
const WORKERS: u32 = 2;

pub struct EtcdWorkload {
    client: EtcdClient,
    /// Prefix of all keys, the same across restarts of this client.
    prefix: String,
    pause: Duration,
    verify_timeout: Duration,
}

impl EtcdWorkload {
    /// # Errors
    /// As [`EtcdClient::from_env`].
    pub fn new(config: &Config) -> Result<Self> {
        Ok(Self {
            client: EtcdClient::from_env(config.op_timeout())?,
            prefix: format!("{}-", config.client),
            pause: config.pause(),
            verify_timeout: config.verify_timeout(),
        })
    }

    /// Waits until the store can be read, then starts the workers.
    ///
    /// # Errors
    /// The store is not readable within `timeout`.
    pub async fn start(
        self: Arc<Self>,
        recorder: Arc<Recorder>,
        running: CancellationToken,
        timeout: Duration,
    ) -> Result<Workers> {
        lifecycle::reach("etcd", timeout, &running, || self.client.list(&self.prefix)).await?;
        let mut workers = Workers::new();
        for process in 0..WORKERS {
            let writer =
                Writer { workload: self.clone(), recorder: recorder.clone(), process, member: process as usize };
            workers.spawn(writer.run(running.clone()));
        }
        Ok(workers)
    }

    /// Each member's status and leader.
    pub async fn peers(&self) -> Value {
        self.client.members().await
    }

    /// Reads back every key, and deletes them.
    ///
    /// # Errors
    /// They could not be read in time; the history then holds a failed dump.
    pub async fn verify(&self, recorder: &Recorder) -> Result<()> {
        let written = written_keys(recorder)?;
        let found = match self.read_back().await {
            Ok(found) => found,
            Err(why) => {
                let error = format!("the keys could not be read back; last seen: {why:#}");
                recorder.observe(Observation::DumpFailed { dump: Dump::Etcd, error: error.clone() })?;
                bail!(error);
            }
        };
        let found: BTreeMap<String, KeyValue> = found.into_iter().map(|it| (it.key.clone(), it)).collect();
        let keys: BTreeSet<&String> = written.iter().chain(found.keys()).collect();
        for key in &keys {
            let (key, found) = ((*key).clone(), found.get(*key));
            let value = found.map(|found| String::from_utf8_lossy(&found.value).into_owned());
            recorder.observe(Observation::EtcdValue { key, value, revision: found.map(|found| found.modified) })?;
        }
        recorder.observe(Observation::DumpComplete { dump: Dump::Etcd, count: keys.len() as u64 })?;
        if let Err(failure) = self.client.delete(&self.prefix).await {
            tracing::warn!("the keys could not be deleted: {failure}");
        }
        Ok(())
    }

    async fn read_back(&self) -> Result<Vec<KeyValue>> {
        let deadline = Instant::now() + self.verify_timeout;
        loop {
            let read = timeout(self.verify_timeout, self.client.list(&self.prefix)).await;
            match read.context("there was no answer").flatten() {
                Ok(found) => return Ok(found),
                Err(error) if Instant::now() >= deadline => return Err(error),
                Err(_) => tokio::time::sleep(Duration::from_millis(200)).await,
            }
        }
    }
}

fn written_keys(recorder: &Recorder) -> Result<BTreeSet<String>> {
    let history = recorder.history().context("the history cannot be read")?;
    let key = |operation| match operation {
        Operation::EtcdPut { key, .. } => Some(key),
        _ => None,
    };
    Ok(history.attempts.into_iter().filter_map(|attempt| key(attempt.op)).collect())
}

/// One sequential worker.
struct Writer {
    workload: Arc<EtcdWorkload>,
    recorder: Arc<Recorder>,
    process: u32,
    /// The member that this worker writes to. It reads from the next one.
    member: usize,
}

impl Writer {
    async fn run(mut self, running: CancellationToken) -> Result<()> {
        let (writes, reads) = (OperationGroup::etcd_writes(), OperationGroup::etcd_reads());
        let (client, mut written) = (self.workload.client.clone(), 0_u64);
        while !running.is_cancelled() {
            written += 1;
            let key = format!("{}:{}:{written}", self.recorder.client(), self.process);
            let value = format!("v:{key}");
            let op = Operation::EtcdPut { key: key.clone(), value: value.clone() };
            let id = self.recorder.invoke(self.process, &writes, op)?;
            let put = client.put(self.member, &key, value.as_bytes()).await;
            let is_written = put.is_ok();
            self.recorder.complete(id, completion(put, |revision| Reply::EtcdPut { revision }))?;

            let id = self.recorder.invoke(self.process, &reads, Operation::EtcdRead { key: key.clone() })?;
            let read = client.revision(self.member + 1, &key).await;
            let is_read = read.is_ok();
            self.recorder.complete(id, completion(read, |revision| Reply::EtcdRead { revision }))?;
            if !(is_written && is_read) {
                // Try another member.
                self.member += 1;
            }
            tokio::time::sleep(self.workload.pause).await;
        }
        Ok(())
    }
}

fn completion<T>(answer: Result<T, Failure>, reply: impl FnOnce(T) -> Reply) -> Completion {
    match answer {
        Ok(answer) => Completion::ok(reply(answer)),
        Err(Failure::Refused(why)) => Completion::failed(why),
        Err(Failure::Unknown(why)) => Completion::unknown(why),
    }
}
