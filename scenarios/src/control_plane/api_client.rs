//! A client of the Kubernetes API that keeps creating ConfigMaps, and reads them back at the end. Its history is that
//! of a client of etcd, and the same checkers judge it.
//!
//! It runs in this process: without a quorum, a pod could be neither started nor asked for its progress.

use super::config_maps::ConfigMaps;
use crate::clients::{Histories, now_us};
use gauntlet_cluster::access::error_message;
use gauntlet_core::checks::CheckInput;
use gauntlet_core::checks::input::Model;
use gauntlet_core::checks::judge::{Data, Judgement, Persistence, StoreData, Tolerance, Writer};
use gauntlet_core::interval::workload_key;
use gauntlet_core::{Error, Subject};
use gauntlet_engine::ScenarioContext;
use gauntlet_histories::history::{Dump, Entry, Observation, Operation, OperationGroup, Outcome, Reply, Stamp};
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

/// The client's name in reports.
pub const NAME: &str = "kubernetes-api";

/// Concurrent writes, so that one that waits for a dead server does not hide that the others answer.
const WORKERS: u32 = 2;

/// The pause of a worker between two writes.
const PAUSE: Duration = Duration::from_millis(400);

const ANSWERS_WITHIN: Duration = Duration::from_secs(2);

const READ_WITHIN: Duration = Duration::from_secs(60);

/// A running client. It stops when it is dropped.
pub struct ApiClient {
    config_maps: ConfigMaps,
    log: Arc<Log>,
    workers: JoinSet<()>,
}

impl ApiClient {
    pub async fn start(ctx: &ScenarioContext) -> Result<Self, Error> {
        let config_maps = ConfigMaps::create(ctx).await?;
        let log = Arc::new(Log { began: Instant::now(), entries: Mutex::default() });
        let workers = (0..WORKERS).map(|process| write(config_maps.clone(), log.clone(), process)).collect();
        Ok(Self { config_maps, log, workers })
    }

    /// How many writes were acknowledged so far, and how many ended otherwise.
    pub fn counts(&self) -> (u64, u64) {
        let entries = self.log.entries();
        let outcomes = entries.iter().filter_map(|entry| match entry {
            Entry::Complete { outcome, .. } => Some(*outcome == Outcome::Ok),
            _ => None,
        });
        outcomes.fold((0, 0), |(ok, other), is_ok| (ok + u64::from(is_ok), other + u64::from(!is_ok)))
    }

    /// Waits until `more` further writes are acknowledged. Returns whether that happened in time.
    pub async fn await_writes(&self, ctx: &ScenarioContext, more: u64, within: Duration) -> bool {
        let wanted = self.counts().0 + more;
        let look = async || match wanted.saturating_sub(self.counts().0) {
            0 => Ok(()),
            left => Err(format!("{left} are missing")),
        };
        ctx.poll_until(&format!("the API to accept {more} writes"), within, look).await.is_ok()
    }

    /// Stops the client, reads its data back, and hands its history to the judge under this `promise`.
    pub async fn finish(mut self, ctx: &ScenarioContext, promise: &str) -> Result<Histories, Error> {
        self.workers.shutdown().await;
        match ctx.poll_until("the API to list what was written", READ_WITHIN, || self.config_maps.read()).await {
            Ok(found) => {
                let keys: BTreeSet<String> = self.log.keys().into_iter().chain(found.keys().cloned()).collect();
                for key in &keys {
                    let (value, revision) = found.get(key).cloned().unzip();
                    self.log.observe(Observation::Value { key: key.clone(), value, revision });
                }
                self.log.observe(Observation::DumpComplete { dump: Dump::Values, count: keys.len() as u64 });
                self.config_maps.remove(ctx).await?;
            }
            Err(late) => self.log.observe(Observation::DumpFailed { dump: Dump::Values, error: late.to_string() }),
        }
        let entries = self.log.entries().clone();
        let histories = Histories::from_entries(ctx, NAME, entries)?;
        let writers = vec![writer(ctx, promise)];
        let judgement = Judgement { faults: ctx.fault_intervals(), writers, ..Judgement::default() };
        histories.check(ctx, CheckInput::Judgement(judgement));
        Ok(histories)
    }
}

/// etcd syncs a write on most members before it acknowledges it, so no fault excuses a loss.
fn writer(ctx: &ScenarioContext, promise: &str) -> Writer {
    let data = StoreData {
        workload: workload_key("kube-system", "etcd"),
        members: [].into(),
        model: Model::Writes,
        tolerance: Tolerance { persistence: Persistence::SyncedWithin(Duration::ZERO), replicas: None, share: None },
        confirms_by_replica: false,
        stream: String::new(),
        consumer: None,
    };
    let check = ctx.check("data", promise).about(Subject::client(NAME));
    Writer { check, client: NAME.to_owned(), data: Data::Store(Box::new(data)) }
}

/// Writes until its task is aborted. The outcome of a write in flight then stays unknown.
async fn write(config_maps: ConfigMaps, log: Arc<Log>, process: u32) {
    for number in 1_u64.. {
        let id = number * u64::from(WORKERS) + u64::from(process);
        let key = format!("key-{process}-{number}");
        let value = format!("value of {key}");
        let group = Some(OperationGroup::writes("etcd"));
        let op = Operation::Write { key: key.clone(), value: value.clone(), wait: None };
        log.add(|at| Entry::Invoke { client: NAME.to_owned(), process, id, at, group, op });
        let (outcome, reply, error) = match timeout(ANSWERS_WITHIN, config_maps.put(&key, &value)).await {
            Ok(Ok(revision)) => (Outcome::Ok, Some(Reply::Revision { revision }), None),
            Ok(Err(error)) => (outcome_of(&error), None, Some(error_message(&error))),
            Err(_) => (Outcome::Unknown, None, Some("no answer in time".to_owned())),
        };
        log.add(|at| Entry::Complete { client: NAME.to_owned(), id, at, outcome, reply, error });
        sleep(PAUSE).await;
    }
}

/// Only a client error proves that nothing was written: etcd may commit a write after the API server has given up.
fn outcome_of(error: &kube::Error) -> Outcome {
    match error {
        kube::Error::Api(status) if (400..500).contains(&status.code) => Outcome::Failed,
        _ => Outcome::Unknown,
    }
}

/// The history so far.
struct Log {
    began: Instant,
    entries: Mutex<Vec<Entry>>,
}

impl Log {
    fn entries(&self) -> MutexGuard<'_, Vec<Entry>> {
        self.entries.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn add(&self, entry: impl FnOnce(Stamp) -> Entry) {
        let mono_us = gauntlet_core::duration::micros(self.began.elapsed());
        self.entries().push(entry(Stamp { mono_us, wall_us: now_us() }));
    }

    fn observe(&self, seen: Observation) {
        self.add(|at| Entry::Observe { client: NAME.to_owned(), at, seen });
    }

    /// The keys of all writes that began.
    fn keys(&self) -> Vec<String> {
        let key = |entry: &Entry| match entry {
            Entry::Invoke { op: Operation::Write { key, .. }, .. } => Some(key.clone()),
            _ => None,
        };
        self.entries().iter().filter_map(key).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use kube::core::Status;

    #[test]
    fn a_write_that_timed_out_in_the_api_server_may_have_happened() {
        for (code, expected) in
            [(403, Outcome::Failed), (429, Outcome::Failed), (500, Outcome::Unknown), (504, Outcome::Unknown)]
        {
            assert_eq!(
                outcome_of(&kube::Error::Api(Box::new(Status { code, ..Status::default() }))),
                expected,
                "{code}"
            );
        }
    }
}
