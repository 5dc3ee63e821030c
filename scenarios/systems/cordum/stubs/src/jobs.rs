//! A job and its state in Redis.
//!
//! Every key of a job carries the job's id as hash tag, so that one script on one node changes it atomically. A
//! terminal state is final: the script that ends a job leaves a finished one unchanged. In a cluster a replica confirms
//! the terminal state (`WAIT 1`) before the job's message is acknowledged, so that a failover cannot lose the state
//! once the message is gone.

use std::time::{SystemTime, UNIX_EPOCH};

use anyhow::{Context, Result, bail};
use gauntlet_agent::jobs::JobRun;
use redis::{FromRedisValue, Value};
use serde::{Deserialize, Serialize};
use stub_support::redis_link::Link;

/// The NATS subject on which a message is published when a job ends.
pub const ENDED_SUBJECT: &str = "sys.job.ended";

/// The key of a sorted set of running jobs, scored by their start time in milliseconds since the Unix epoch.
pub const RUNNING_INDEX: &str = "cordum:jobs:running";

/// The `WAIT` timeout in milliseconds. If no replica confirms in time, the job is retried later. The timeout is short,
/// because no other job can end on the connection while `WAIT` blocks it.
const CONFIRM_MS: u64 = 50;

/// The job message in JetStream.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Job {
    pub id: String,
    pub topic: String,
    #[serde(default)]
    pub payload: serde_json::Value,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, strum::IntoStaticStr)]
#[serde(rename_all = "UPPERCASE")]
#[strum(serialize_all = "UPPERCASE")]
pub enum State {
    Pending,
    Running,
    Succeeded,
    Denied,
    Failed,
}

impl State {
    pub fn name(self) -> &'static str {
        self.into()
    }

    pub fn is_terminal(name: &str) -> bool {
        [Self::Succeeded, Self::Denied, Self::Failed].iter().any(|state| state.name() == name)
    }
}

/// A job's state as the API returns it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct JobView {
    pub id: String,
    pub state: String,
    /// Number of transitions to a terminal state.
    pub ends: u32,
    pub runs: Vec<JobRun>,
}

/// The result of an attempt to end a job.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ended {
    /// The job's terminal state. If the job had already ended, this is the state that it ended with.
    pub state: String,
    /// Whether this attempt ended the job.
    pub by_us: bool,
    /// Whether a replica has confirmed the state, if replicas are expected.
    pub confirmed: bool,
}

/// Milliseconds since the Unix epoch.
pub fn now_ms() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_millis() as u64)
}

const IS_TERMINAL: &str = "local function terminal(s) return s == 'SUCCEEDED' or s == 'DENIED' or s == 'FAILED' end ";

/// KEYS: job, log. ARGV: log entry. Returns the state.
const BEGIN: &str = "local s = redis.call('HGET', KEYS[1], 'state') \
    if s and terminal(s) then return s end \
    redis.call('HSET', KEYS[1], 'state', 'RUNNING') \
    redis.call('RPUSH', KEYS[2], ARGV[1]) \
    return 'RUNNING'";

/// KEYS: job, log. ARGV: state, log entry. Returns 1 if this call ended the job or 0 if it had already ended, and the
/// state. The script writes in both cases, because `WAIT` only waits for writes made on its own connection.
const END: &str = "local s = redis.call('HGET', KEYS[1], 'state') \
    if s and terminal(s) then redis.call('HINCRBY', KEYS[1], 'confirmations', 1) return {0, s} end \
    redis.call('HSET', KEYS[1], 'state', ARGV[1]) \
    redis.call('HINCRBY', KEYS[1], 'ends', 1) \
    redis.call('RPUSH', KEYS[2], ARGV[2]) \
    return {1, ARGV[1]}";

/// KEYS: lock. ARGV: owner.
pub const UNLOCK: &str = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0";

/// The jobs' states, as one instance of a service sees them.
#[derive(Clone)]
pub struct Jobs {
    link: Link,
    /// A separate connection for ending jobs, because `WAIT` blocks its connection.
    ends: Link,
    instance: String,
    /// How many replicas must confirm a terminal state; 0 without replicas.
    replicas: u32,
}

impl Jobs {
    pub fn new(link: Link, ends: Link, instance: &str, replicas: u32) -> Self {
        Self { link, ends, instance: instance.into(), replicas }
    }

    /// Registers an accepted job, unless it already has a state.
    pub async fn register(&self, job: &Job) -> Result<()> {
        let mut pipeline = redis::pipe();
        pipeline.hset_nx(key(&job.id), "state", State::Pending.name()).hset_nx(key(&job.id), "topic", &job.topic);
        self.run(&job.id, pipeline).await.map(drop)
    }

    /// Marks the job as started. Returns its state: `RUNNING`, or an earlier terminal state.
    ///
    /// # Errors
    /// The Redis command failed or its outcome is unknown.
    pub async fn begin(&self, id: &str) -> Result<String> {
        // Add the job to the index first, so that the leader can find the job even if this instance is killed.
        let _: () = redis::cmd("ZADD")
            .arg(RUNNING_INDEX)
            .arg("NX")
            .arg(now_ms())
            .arg(id)
            .query_async(&mut self.link.clone())
            .await
            .context("the index of running jobs could not be written")?;
        let mut pipeline = redis::pipe();
        pipeline.cmd("EVAL").arg(format!("{IS_TERMINAL}{BEGIN}")).arg(2).arg(key(id)).arg(log_key(id));
        pipeline.arg(self.entry(State::Running));
        let values = self.run(id, pipeline).await?;
        String::from_redis_value_ref(values.first().context("redis gave no answer")?)
            .context("unexpected reply from redis")
    }

    /// Logs that this instance gave up the job without ending it. The job's state is unchanged.
    ///
    /// # Errors
    /// The Redis command failed or its outcome is unknown; retrying is safe.
    pub async fn give_back(&self, id: &str) -> Result<()> {
        let mut pipeline = redis::pipe();
        pipeline.rpush(log_key(id), self.entry(State::Pending));
        self.run(id, pipeline).await.map(drop)
    }

    /// Ends the job, unless it has ended.
    ///
    /// # Errors
    /// The Redis command failed or its outcome is unknown; retrying is safe.
    pub async fn end(&self, id: &str, state: State) -> Result<Ended> {
        let mut pipeline = redis::pipe();
        pipeline.cmd("EVAL").arg(format!("{IS_TERMINAL}{END}")).arg(2).arg(key(id)).arg(log_key(id));
        pipeline.arg(state.name()).arg(self.entry(state));
        pipeline.cmd("WAIT").arg(self.replicas).arg(CONFIRM_MS);
        let ended = self.ends.clone().on_owner_of(&key(id), pipeline).await;
        let values = ended.with_context(|| format!("redis failed on the end of job {id}"))?;
        let [ended, replicas] = &values[..] else { bail!("redis gave {} answers to two commands", values.len()) };
        let (by_us, state) = <(u32, String)>::from_redis_value_ref(ended).context("unexpected reply from redis")?;
        let replicas = u32::from_redis_value_ref(replicas).context("unexpected reply from redis to WAIT")?;
        Ok(Ended { state, by_us: by_us == 1, confirmed: replicas >= self.replicas })
    }

    /// Removes the job from the index of running jobs; the leader cleans up stale entries.
    pub async fn unlist(&self, id: &str) -> Result<()> {
        let mut link = self.link.clone();
        redis::cmd("ZREM").arg(RUNNING_INDEX).arg(id).query_async::<()>(&mut link).await.context("ZREM failed")
    }

    /// Ids of jobs that began before `before_ms` and are on the index of running ones.
    pub async fn running_since(&self, before_ms: u64) -> Result<Vec<String>> {
        let mut query = redis::cmd("ZRANGEBYSCORE");
        query.arg(RUNNING_INDEX).arg("-inf").arg(before_ms).arg("LIMIT").arg(0).arg(100);
        query.query_async(&mut self.link.clone()).await.context("the index of running jobs could not be read")
    }

    /// Takes the job's lock for `ttl_ms`, so that no other scheduler runs it meanwhile. Returns whether it was free.
    pub async fn lock(&self, id: &str, ttl_ms: u64) -> Result<bool> {
        let mut query = redis::cmd("SET");
        query.arg(lock_key(id)).arg(&self.instance).arg("NX").arg("PX").arg(ttl_ms);
        let taken: Option<String> =
            query.query_async(&mut self.link.clone()).await.context("the job's lock could not be taken")?;
        Ok(taken.is_some())
    }

    /// Releases the lock; an unreleased lock expires.
    pub async fn unlock(&self, id: &str) -> Result<()> {
        let mut query = redis::cmd("EVAL");
        query.arg(UNLOCK).arg(1).arg(lock_key(id)).arg(&self.instance);
        query.query_async::<()>(&mut self.link.clone()).await.context("the job's lock could not be released")
    }

    /// The job as Redis knows it.
    pub async fn view(&self, id: &str) -> Result<Option<JobView>> {
        let mut pipeline = redis::pipe();
        pipeline.hmget(key(id), &["state", "ends"]).lrange(log_key(id), 0, -1);
        let values = self.run(id, pipeline).await?;
        let [fields, log] = &values[..] else { bail!("redis gave {} answers to two commands", values.len()) };
        let (state, ends) = <(Option<String>, Option<u32>)>::from_redis_value_ref(fields).context("not a job")?;
        let transitions = Vec::<String>::from_redis_value_ref(log).context("not a job's log")?;
        let runs = runs(&transitions);
        let ends = ends.unwrap_or(0);
        Ok(state.map(|state| JobView { id: id.into(), state, ends, runs }))
    }

    fn entry(&self, state: State) -> String {
        format!("{} by {} at {}", state.name(), self.instance, now_ms())
    }

    async fn run(&self, id: &str, pipeline: redis::Pipeline) -> Result<Vec<Value>> {
        self.link.clone().on_owner_of(&key(id), pipeline).await.with_context(|| format!("redis failed on job {id}"))
    }
}

/// Extracts the runs (attempts to execute the job) from a job's log. A run starts with a `RUNNING` entry, and ends when
/// the same instance logs any other state.
fn runs(log: &[String]) -> Vec<JobRun> {
    let mut runs: Vec<(&str, JobRun)> = Vec::new();
    for (place, entry) in log.iter().enumerate() {
        let mut words = entry.split(' ');
        let Some(state) = words.next() else { continue };
        let Some(instance) = words.nth(1) else { continue };
        let Some(at) = words.nth(1) else { continue };
        // Skip duplicates, which arise when an entry is sent again over another connection.
        let Some(at_us) = at.parse::<u64>().ok().map(|ms| ms * 1000).filter(|_| !log[..place].contains(entry)) else {
            continue;
        };
        if state == State::Running.name() {
            runs.push((instance, JobRun { began_us: at_us, ..JobRun::default() }));
            continue;
        }
        let is_open = |run: &JobRun| run.ended_us.is_none() && run.given_back_us.is_none();
        let open = runs.iter_mut().rev().find(|(by, run)| *by == instance && is_open(run));
        match open {
            Some((_, run)) if State::is_terminal(state) => run.ended_us = Some(at_us),
            Some((_, run)) => run.given_back_us = Some(at_us),
            None => {}
        }
    }
    runs.into_iter().map(|(_, run)| run).collect()
}

fn key(id: &str) -> String {
    format!("job:{{{id}}}")
}

fn log_key(id: &str) -> String {
    format!("job:{{{id}}}:log")
}

fn lock_key(id: &str) -> String {
    format!("job:{{{id}}}:lock")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn log_yields_finished_released_and_interrupted_runs() {
        let run = |began_us, ended_us, given_back_us| JobRun { began_us, ended_us, given_back_us };
        for (log, expected) in [
            (&["DENIED by a at 1"][..], vec![]),
            (&["RUNNING by a at 1", "SUCCEEDED by a at 2"], vec![run(1000, Some(2000), None)]),
            (
                &["RUNNING by a at 1", "PENDING by a at 2", "RUNNING by b at 3"],
                vec![run(1000, None, Some(2000)), run(3000, None, None)],
            ),
            // The leader `b` fails a job that `a` is running. That does not end the run of `a`.
            (&["RUNNING by a at 1", "FAILED by b at 2"], vec![run(1000, None, None)]),
            (&["RUNNING by a at 1", "RUNNING by a at 1"], vec![run(1000, None, None)]),
            (&["RUNNING by a at 1", "RUNNING by b at 1"], vec![run(1000, None, None), run(1000, None, None)]),
        ] {
            let log: Vec<String> = log.iter().map(|entry| (*entry).to_owned()).collect();
            assert_eq!(runs(&log), expected, "{log:?}");
        }
    }

    #[test]
    fn ends_are_terminal_and_nothing_else_is() {
        let terminal = |state: State| State::is_terminal(state.name());
        assert!([State::Succeeded, State::Denied, State::Failed].into_iter().all(terminal));
        assert!(![State::Pending, State::Running].into_iter().any(terminal));
    }
}
