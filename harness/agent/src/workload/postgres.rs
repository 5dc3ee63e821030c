//! The PostgreSQL workload: inserts rows with unique keys, one per transaction, and reads them back at the end. Also
//! runs register and account workers.
//!
//! A committed transaction must survive any server failure. Statements use the simple query protocol, so that they work
//! through a pooler in transaction mode.
//!
//! - [`registers`]: values that are overwritten repeatedly and read concurrently
//! - [`accounts`]: transfers between accounts whose sum is constant
//! - [`session`]: the connection of a worker

mod accounts;
mod registers;
mod session;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use gauntlet_core::history::{Dump, Observation, Operation, OperationGroup, Reply};
use tokio::time::{Instant, timeout};
use tokio_postgres::error::SqlState;
use tokio_postgres::{Client, Config as Connection, SimpleQueryMessage};
use tokio_util::sync::CancellationToken;

use super::config::{Config, PostgresConfig};
use super::recorder::{Completion, Recorder};
use super::runner::Workers;
use crate::lifecycle;
use crate::postgres_link::{self, with_cause};
use accounts::{ACCOUNTS, AccountWorker, BALANCE};
use registers::RegisterWorker;
use session::Session;

/// Number of transfer workers. More than one, so that they contend for locks.
const ACCOUNT_WORKERS: u32 = 2;

pub struct PostgresWorkload {
    connection: Connection,
    config: PostgresConfig,
    pause: Duration,
    op_timeout: Duration,
    verify_timeout: Duration,
}

impl PostgresWorkload {
    /// # Errors
    /// As [`postgres_link::settings`], or the table name is not one that [`PostgresConfig`] allows.
    pub fn new(config: &Config) -> Result<Self> {
        let table = &config.postgres.table;
        let is_plain = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '_';
        ensure!(
            !table.is_empty() && table.chars().all(is_plain),
            "postgres.table {table:?} must consist of a-z, 0-9 and _"
        );
        Ok(Self {
            connection: postgres_link::settings(config.op_timeout())?,
            config: config.postgres.clone(),
            pause: config.pause(),
            op_timeout: config.op_timeout(),
            verify_timeout: config.verify_timeout(),
        })
    }

    /// Creates the tables, then starts the workers.
    ///
    /// # Errors
    /// The tables cannot be created within `timeout`.
    pub async fn start(
        self: Arc<Self>,
        recorder: Arc<Recorder>,
        running: CancellationToken,
        timeout: Duration,
    ) -> Result<Workers> {
        lifecycle::reach("postgres", timeout, &running, || async {
            let client = self.connect().await.map_err(with_cause)?;
            self.create_tables(&client).await.map_err(with_cause)
        })
        .await?;
        recorder.expect(OperationGroup::postgres_reads());
        recorder.expect(OperationGroup::postgres_transactions());
        let (mut workers, rows) = (Workers::new(), self.config.workers);
        for process in 0..rows {
            let session = Session::new(self.clone());
            let writer = Writer { workload: self.clone(), recorder: recorder.clone(), process, session };
            workers.spawn(writer.run(running.clone()));
        }
        workers.spawn(RegisterWorker::new(&self, &recorder, rows).run([rows, rows + 1], running.clone()));
        for process in rows + 2..rows + 2 + ACCOUNT_WORKERS {
            workers.spawn(AccountWorker::new(&self, &recorder, process).run(running.clone()));
        }
        Ok(workers)
    }

    /// Creates missing tables, in one transaction.
    async fn create_tables(&self, client: &Client) -> Result<(), tokio_postgres::Error> {
        let table = &self.config.table;
        let make = format!(
            "CREATE TABLE IF NOT EXISTS {table} (key text PRIMARY KEY, value text NOT NULL);
            CREATE TABLE IF NOT EXISTS {table}_registers (name text PRIMARY KEY, version bigint NOT NULL);
            CREATE TABLE IF NOT EXISTS {table}_accounts (id int PRIMARY KEY, balance bigint NOT NULL);
            INSERT INTO {table}_accounts SELECT n, {BALANCE} FROM generate_series(1, {ACCOUNTS}) n ON CONFLICT DO NOTHING"
        );
        client.batch_execute(&make).await
    }

    async fn connect(&self) -> Result<Client, tokio_postgres::Error> {
        postgres_link::connect(&self.connection).await
    }

    /// Reads back every row, and drops the tables.
    ///
    /// # Errors
    /// It could not be read in time; the history then holds a failed dump.
    pub async fn verify(&self, recorder: &Recorder) -> Result<()> {
        let written = written_keys(recorder)?;
        let deadline = Instant::now() + self.verify_timeout;
        let rows = loop {
            let error = match timeout(self.verify_timeout, self.rows()).await {
                Ok(Ok(rows)) => break rows,
                Ok(Err(error)) => error.to_string(),
                Err(_) => "it gave no answer".to_owned(),
            };
            if Instant::now() >= deadline {
                let error = format!("table {} could not be read back; last seen: {error}", self.config.table);
                recorder.observe(Observation::DumpFailed { dump: Dump::Postgres, error: error.clone() })?;
                bail!(error);
            }
            tokio::time::sleep(Duration::from_millis(200)).await;
        };
        let keys: BTreeSet<&String> = written.iter().chain(rows.keys()).collect();
        for key in &keys {
            let (key, value) = ((*key).clone(), rows.get(*key).cloned());
            recorder.observe(Observation::PostgresRow { key, value })?;
        }
        recorder.observe(Observation::DumpComplete { dump: Dump::Postgres, count: keys.len() as u64 })?;
        if let Err(error) = self.drop_tables().await {
            tracing::warn!("table {} and its related tables could not be dropped: {error:#}", self.config.table);
        }
        Ok(())
    }

    /// All rows of the table. A missing table counts as empty.
    async fn rows(&self) -> Result<BTreeMap<String, String>> {
        let client = self.connect().await.map_err(with_cause)?;
        let answer = match client.simple_query(&format!("SELECT key, value FROM {}", self.config.table)).await {
            Err(error) if error.code() == Some(&SqlState::UNDEFINED_TABLE) => return Ok(BTreeMap::new()),
            answer => answer.map_err(with_cause)?,
        };
        let row = |message| match message {
            SimpleQueryMessage::Row(row) => Some((row.get(0)?.to_owned(), row.get(1)?.to_owned())),
            _ => None,
        };
        Ok(answer.into_iter().filter_map(row).collect())
    }

    async fn drop_tables(&self) -> Result<()> {
        let (client, table) = (self.connect().await.map_err(with_cause)?, &self.config.table);
        let drop = format!("DROP TABLE IF EXISTS {table}, {table}_registers, {table}_accounts");
        client.batch_execute(&drop).await.map_err(with_cause)
    }
}

fn written_keys(recorder: &Recorder) -> Result<BTreeSet<String>> {
    let history = recorder.history().context("the history cannot be read")?;
    let key = |operation| match operation {
        Operation::PostgresInsert { key, .. } => Some(key),
        _ => None,
    };
    Ok(history.attempts.into_iter().filter_map(|attempt| key(attempt.op)).collect())
}

/// One sequential worker that inserts rows.
struct Writer {
    workload: Arc<PostgresWorkload>,
    recorder: Arc<Recorder>,
    process: u32,
    session: Session,
}

impl Writer {
    async fn run(mut self, running: CancellationToken) -> Result<()> {
        let (group, mut written) = (OperationGroup::postgres_writes(), 0_u64);
        while !running.is_cancelled() {
            written += 1;
            let key = format!("{}:{}:{written}", self.recorder.client(), self.process);
            let value = format!("v:{key}");
            let op = Operation::PostgresInsert { key: key.clone(), value: value.clone() };
            let id = self.recorder.invoke(self.process, &group, op)?;
            let completion = self.insert(&key, &value).await;
            self.recorder.complete(id, completion)?;
            tokio::time::sleep(self.workload.pause).await;
        }
        Ok(())
    }

    async fn insert(&mut self, key: &str, value: &str) -> Completion {
        let client = match self.session.take().await {
            Ok(client) => client,
            Err(completion) => return completion,
        };
        // Key and value contain only letters, digits, `-` and `:`.
        let insert = format!("INSERT INTO {} (key, value) VALUES ('{key}', '{value}')", self.workload.config.table);
        let answer = timeout(self.workload.op_timeout, client.batch_execute(&insert)).await;
        self.session.finish(client, answer.map(|answer| answer.map(|()| Reply::PostgresInsert))).await
    }
}
