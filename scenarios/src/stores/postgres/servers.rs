//! Queries each PostgreSQL server directly, since a Service or proxy in front of them reaches only one.

use super::roles::{RoleSample, STATE_QUERY, State};
use crate::driver::Members;
use crate::stores::replicas::{Position, Replicated, Standing};
use async_trait::async_trait;
use futures::future::join_all;
use gauntlet_engine::bus::now_us;
use kube::ResourceExt;
use std::convert::Infallible;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

pub const ANSWERS_WITHIN: Duration = Duration::from_secs(5);

/// The interval between queries to the same server.
const QUERY_INTERVAL: Duration = Duration::from_secs(1);

/// The superuser login that works in the PostgreSQL, Patroni and Spilo images.
const PSQL: [&str; 5] = ["psql", "-U", "postgres", "-d", "postgres"];

/// Commits a transaction that needs no privilege and leaves nothing behind. Its record follows the end of the log.
const WRITE: &str = "SELECT system_identifier, pg_current_wal_insert_lsn() - '0/0' + 1, txid_current() \
     FROM pg_control_system()";

/// A replica may be told to apply later what it has received.
const POSITION: &str = "SELECT system_identifier, CASE WHEN pg_is_in_recovery() \
     THEN greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) ELSE pg_current_wal_lsn() END - '0/0' \
     FROM pg_control_system()";

/// The servers' responses, in order of arrival.
#[derive(Default)]
pub struct Answers(Mutex<Vec<RoleSample>>);

impl Answers {
    /// Applies `read` to all responses so far.
    pub fn read<T>(&self, read: impl FnOnce(&[RoleSample]) -> T) -> T {
        read(&self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }

    fn add(&self, seen: RoleSample) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).push(seen);
    }
}

/// The servers of one store.
#[derive(Clone, Copy)]
pub struct Servers<'a>(pub Members<'a>);

impl Servers<'_> {
    /// Queries a server's state.
    ///
    /// # Errors
    /// The query failed.
    pub async fn state(&self, pod: &str) -> Result<State, String> {
        State::parse(&self.query(pod, STATE_QUERY).await?)
    }

    /// Replicas have the users of their primary, whose `cli` is tried if their own fails.
    ///
    /// # Errors
    /// The query failed.
    pub async fn query(&self, pod: &str, sql: &str) -> Result<String, String> {
        let own = self.0.cli(pod);
        match self.query_with(own, pod, sql).await {
            Err(_) if own != self.0.store.cli => self.query_with(&self.0.store.cli, pod, sql).await,
            answer => answer,
        }
    }

    async fn query_with(&self, cli: &[String], pod: &str, sql: &str) -> Result<String, String> {
        let own: Vec<&str> = cli.iter().map(String::as_str).collect();
        let cli = if own.is_empty() { &PSQL[..] } else { &own[..] };
        self.0.query(pod, &[cli, &["-XAtqc", sql]].concat(), ANSWERS_WITHIN).await
    }

    /// Queries the state of every server.
    pub async fn states(&self) -> Vec<(String, Result<State, String>)> {
        let pods = self.0.pods();
        join_all(pods.iter().map(async |pod| (pod.name_any(), self.state(&pod.name_any()).await))).await
    }

    /// Polls every server independently, until the future is dropped.
    pub async fn watch(&self, answers: &Answers) -> Infallible {
        let pods = self.0.names();
        join_all(pods.iter().map(|pod| self.follow(pod, answers))).await;
        std::future::pending().await
    }

    async fn follow(&self, pod: &str, answers: &Answers) -> Infallible {
        loop {
            let asked_us = now_us();
            if let Ok(state) = self.state(pod).await {
                answers.add(RoleSample { pod: pod.to_owned(), asked_us, answered_us: now_us(), state });
            }
            tokio::time::sleep(QUERY_INTERVAL).await;
        }
    }
}

#[async_trait]
impl Replicated for Servers<'_> {
    fn members(&self) -> Members<'_> {
        self.0
    }

    async fn standing(&self, pod: &str) -> Result<Standing, String> {
        Ok(match self.state(pod).await? {
            state if state.is_primary => Standing::Primary,
            state if state.is_streaming => Standing::Following,
            _ => Standing::Detached("it streams from no primary".to_owned()),
        })
    }

    async fn write(&self, primary: &str) -> Result<Position, String> {
        position(&self.query(primary, WRITE).await?)
    }

    async fn position(&self, pod: &str) -> Result<Position, String> {
        position(&self.query(pod, POSITION).await?)
    }
}

fn position(row: &str) -> Result<Position, String> {
    let mut fields = row.trim().split('|');
    let found = fields.next().zip(fields.next().and_then(|it| it.parse().ok()));
    let (log, offset) = found.ok_or_else(|| format!("no position in the log: {}", row.trim()))?;
    Ok(Position { log: log.to_owned(), offset })
}
