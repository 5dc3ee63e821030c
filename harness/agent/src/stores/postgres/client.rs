//! The PostgreSQL client: inserts rows with unique keys, one per transaction, and reads them back at the end. Further
//! workers, listed below, test overwrites, deletes and transactions.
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

use crate::client::read_back::{self, Values};
use async_trait::async_trait;
use serde::Deserialize;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use gauntlet_histories::history::{Operation, OperationGroup, Reply};
use tokio::sync::Mutex;
use tokio_postgres::error::SqlState;
use tokio_postgres::{Client as Connection, Config as ConnectionConfig};
use tokio_util::sync::CancellationToken;

use crate::client::config::{Config, check_table_name};
use crate::client::recorder::Recorder;
use crate::client::{Client, Workers, changed_keys};
use crate::lifecycle;
use crate::stores::postgres::link::{self, with_cause};
use accounts::{ACCOUNTS, BALANCE};
use session::Session;

/// Number of workers that insert rows, each on its own connection.
const INSERT_WORKERS: u32 = 2;

/// Number of transfer workers. More than one, so that they contend for locks.
const ACCOUNT_WORKERS: u32 = 2;

#[derive(Clone, Debug, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct PostgresConfig {
    /// The name of the table for inserted rows, which may contain lowercase letters, digits and `_`. It is also the
    /// prefix of the other tables' names. The tables are created if they are missing, and dropped after the final read.
    pub table: String,
}

impl Default for PostgresConfig {
    fn default() -> Self {
        Self { table: "gauntlet".into() }
    }
}

pub struct PostgresClient {
    connection: ConnectionConfig,
    config: PostgresConfig,
    pause: Duration,
    op_timeout: Duration,
    verify_timeout: Duration,
    /// Serializes the workers' first logins. On a server with little CPU, concurrent logins would all time out
    /// repeatedly.
    first_login: Mutex<()>,
}

impl PostgresClient {
    /// # Errors
    /// As [`link::settings`], or the table name is not one that [`PostgresConfig`] allows.
    pub fn new(config: &Config) -> Result<Self> {
        let postgres_config: PostgresConfig = config.store()?;
        check_table_name(&postgres_config.table)?;
        Ok(Self {
            connection: link::settings(config.op_timeout())?,
            config: postgres_config,
            pause: config.pause(),
            op_timeout: config.op_timeout(),
            verify_timeout: config.verify_timeout(),
            first_login: Mutex::default(),
        })
    }

    /// Creates missing tables, in one transaction.
    async fn create_tables(&self, connection: &Connection) -> Result<(), tokio_postgres::Error> {
        let table = &self.config.table;
        let create = format!(
            "CREATE TABLE IF NOT EXISTS {table} (key text PRIMARY KEY, value text NOT NULL);
            CREATE TABLE IF NOT EXISTS {table}_registers (name text PRIMARY KEY, version bigint NOT NULL);
            CREATE TABLE IF NOT EXISTS {table}_accounts (id int PRIMARY KEY, balance bigint NOT NULL);
            INSERT INTO {table}_accounts SELECT n, {BALANCE} FROM generate_series(1, {ACCOUNTS}) n ON CONFLICT DO NOTHING"
        );
        connection.batch_execute(&create).await
    }

    async fn connect(&self) -> Result<Connection, tokio_postgres::Error> {
        link::connect(&self.connection).await
    }

    /// Reads all rows except those of the [`changed_keys`] worker. A missing table counts as empty.
    async fn rows(&self) -> Result<Values> {
        let connection = self.connect().await.map_err(with_cause)?;
        let table = &self.config.table;
        let select = format!("SELECT key, value FROM {table} WHERE key NOT LIKE '{}%'", changed_keys::PREFIX);
        let answer = match connection.simple_query(&select).await {
            Err(error) if error.code() == Some(&SqlState::UNDEFINED_TABLE) => return Ok(Values::new()),
            answer => answer.map_err(with_cause)?,
        };
        let rows = link::rows_in(answer);
        Ok(rows.iter().filter_map(|row| Some((row.get(0)?.to_owned(), (row.get(1)?.to_owned(), None)))).collect())
    }

    async fn drop_tables(&self) -> Result<()> {
        let connection = self.connect().await.map_err(with_cause)?;
        let table = &self.config.table;
        let drop = format!("DROP TABLE IF EXISTS {table}, {table}_registers, {table}_accounts");
        connection.batch_execute(&drop).await.map_err(with_cause)
    }

    /// Inserts one row at a time, until `running` is cancelled.
    async fn insert(self: Arc<Self>, recorder: Arc<Recorder>, process: u32, running: CancellationToken) -> Result<()> {
        let group = OperationGroup::writes("postgres");
        let mut session = Session::new(&self);
        for number in (1_u64..).take_while(|_| !running.is_cancelled()) {
            let key = format!("{}:{process}:{number}", recorder.client());
            let value = format!("v:{key}");
            // The key and the value need no escaping: they contain only letters, digits, `-` and `:`.
            let insert = format!("INSERT INTO {} (key, value) VALUES ('{key}', '{value}')", self.config.table);
            let op = Operation::Write { key, value, wait: None };
            recorder.record(process, &group, op, session.execute(&insert, |_| Reply::Committed)).await?;
            tokio::time::sleep(self.pause).await;
        }
        Ok(())
    }
}

#[async_trait]
impl Client for PostgresClient {
    /// Creates the tables, then starts the workers.
    async fn start(
        self: Arc<Self>,
        recorder: Arc<Recorder>,
        running: CancellationToken,
        timeout: Duration,
    ) -> Result<Workers> {
        lifecycle::retry_until_reached("postgres", timeout, &running, || async {
            let connection = self.connect().await.map_err(with_cause)?;
            self.create_tables(&connection).await.map_err(with_cause)
        })
        .await?;
        recorder.expect(OperationGroup::reads("postgres"));
        recorder.expect(OperationGroup::transactions("postgres"));
        let mut workers = Workers::new();
        for process in 0..INSERT_WORKERS {
            workers.spawn(self.clone().insert(recorder.clone(), process, running.clone()));
        }
        workers.spawn(registers::work(self.clone(), recorder.clone(), INSERT_WORKERS, running.clone()));
        for process in INSERT_WORKERS + 2..INSERT_WORKERS + 2 + ACCOUNT_WORKERS {
            workers.spawn(accounts::work(self.clone(), recorder.clone(), process, running.clone()));
        }
        workers.spawn(async move {
            changed_keys::work(Session::new(&self), "postgres", &recorder, self.pause, running).await
        });
        Ok(workers)
    }

    /// Reads back every row, and drops the tables.
    async fn verify(&self, recorder: &Arc<Recorder>) -> Result<()> {
        read_back::values(recorder, self.verify_timeout, || self.rows()).await?;
        changed_keys::read_back(Session::new(self), recorder, self.verify_timeout).await?;
        if let Err(error) = self.drop_tables().await {
            tracing::warn!("table {} and its related tables could not be dropped: {error:#}", self.config.table);
        }
        Ok(())
    }
}
