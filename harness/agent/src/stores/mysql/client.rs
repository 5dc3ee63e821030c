//! The MySQL client: inserts rows with unique keys, one per transaction, and reads them back at the end.
//! Another worker overwrites, deletes and reads rows of its own.
//!
//! The client's table uses the server's default storage engine, like any application table that specifies none.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use async_trait::async_trait;
use gauntlet_histories::history::{Operation, OperationGroup, Reply, Step};
use mysql_async::prelude::Queryable;
use mysql_async::{Conn, Error};
use serde::Deserialize;
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

use super::link::Server;
use crate::client::changed_keys::{self, Keys};
use crate::client::config::check_table_name;
use crate::client::read_back::{self, Values};
use crate::client::recorder::{Completion, Recorder};
use crate::client::wrong_answer::is_wrong_answer;
use crate::client::{Client, Config, Workers};
use crate::lifecycle;

/// The number of workers that insert rows, each on its own connection.
const WORKERS: u32 = 2;

/// `ER_NO_SUCH_TABLE`
const NO_SUCH_TABLE: u16 = 1146;

/// The errors that prove that the row was not inserted: a missing table, `ER_OPTION_PREVENTS_STATEMENT` of a read-only
/// server, and `ER_TABLEACCESS_DENIED_ERROR`. After any other error, such as one caused by a shutdown, the row may have
/// been committed.
const ERRORS_WITHOUT_EFFECT: [u16; 3] = [NO_SUCH_TABLE, 1290, 1142];

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct MysqlConfig {
    /// The name of the client's table, which may contain lowercase letters, digits and `_`. The table is created if it
    /// is missing, and dropped after it is read back.
    table: String,
}

pub struct MysqlClient {
    server: Server,
    table: String,
    pause: Duration,
    op_timeout: Duration,
    verify_timeout: Duration,
}

impl MysqlClient {
    /// # Errors
    /// As [`Server::from_env`], or the table's name is invalid.
    pub fn new(config: &Config) -> Result<Self> {
        let MysqlConfig { table } = config.store()?;
        check_table_name(&table)?;
        let pause = config.pause();
        let op_timeout = config.op_timeout();
        let verify_timeout = config.verify_timeout();
        Ok(Self { server: Server::from_env(op_timeout)?, table, pause, op_timeout, verify_timeout })
    }

    async fn create_table(&self) -> Result<()> {
        let columns = "name varchar(190) PRIMARY KEY, value varchar(200) NOT NULL";
        Ok(self
            .server
            .connect()
            .await?
            .query_drop(format!("CREATE TABLE IF NOT EXISTS {} ({columns})", self.table))
            .await?)
    }

    async fn drop_table(&self) -> Result<()> {
        Ok(self.server.connect().await?.query_drop(format!("DROP TABLE IF EXISTS {}", self.table)).await?)
    }

    /// Reads all rows except those of the [`changed_keys`] worker. A missing table counts as empty.
    async fn rows(&self) -> Result<Values> {
        let select = format!("SELECT name, value FROM {} WHERE name NOT LIKE '{}%'", self.table, changed_keys::PREFIX);
        match self.server.connect().await?.query::<(String, String), _>(select).await {
            Err(Error::Server(error)) if error.code == NO_SUCH_TABLE => Ok(Values::new()),
            rows => Ok(rows?.into_iter().map(|(key, value)| (key, (value, None))).collect()),
        }
    }

    /// Inserts one row at a time, until `running` is cancelled.
    async fn write(self: Arc<Self>, recorder: Arc<Recorder>, process: u32, running: CancellationToken) -> Result<()> {
        let group = OperationGroup::writes("mysql");
        let mut kept = None;
        for number in (1_u64..).take_while(|_| !running.is_cancelled()) {
            let key = format!("{}:{process}:{number}", recorder.client());
            let value = format!("v:{key}");
            // The key and the value need no escaping: they contain only letters, digits, `-` and `:`.
            let insert = format!("INSERT INTO {} (name, value) VALUES ('{key}', '{value}')", self.table);
            let id = recorder.invoke(process, &group, Operation::Write { key, value, wait: None })?;
            recorder.complete(id, self.execute(&mut kept, &insert, |_| Reply::Committed).await)?;
            sleep(self.pause).await;
        }
        Ok(())
    }

    /// Executes a statement. Keeps the connection only after a success, since a new connection may reach a working
    /// server.
    async fn execute(
        &self,
        kept: &mut Option<Conn>,
        statement: &str,
        reply: impl FnOnce(Vec<String>) -> Reply,
    ) -> Completion {
        let mut connection = match kept.take() {
            Some(connection) => connection,
            None => match self.server.connect().await {
                Ok(connection) => connection,
                Err(error) => return Completion::failed(error.to_string()).wrong_if(is_wrong_answer(error.as_ref())),
            },
        };
        match timeout(self.op_timeout, connection.query(statement)).await {
            Ok(Ok(rows)) => {
                *kept = Some(connection);
                Completion::ok(reply(rows))
            }
            Ok(Err(Error::Server(error))) if ERRORS_WITHOUT_EFFECT.contains(&error.code) => {
                if error.code == NO_SUCH_TABLE {
                    // The table is gone, and the final read will report its rows as lost. Create it again, to test
                    // whether new rows persist.
                    let _ = timeout(self.op_timeout, self.create_table()).await;
                }
                Completion::failed(error.to_string()).wrong_if(is_wrong_answer(&error))
            }
            Ok(Err(error)) => Completion::unknown(error.to_string()).wrong_if(is_wrong_answer(&error)),
            Err(_) => Completion::unknown("the server gave no answer in time"),
        }
    }
}

/// The connection of the worker that changes rows.
struct Rows<'a> {
    client: &'a MysqlClient,
    kept: Option<Conn>,
}

#[async_trait]
impl Keys for Rows<'_> {
    async fn apply(&mut self, key: &str, step: &Step) -> Completion {
        let statement = changed_keys::statement(&self.client.table, "name", key, step);
        self.client.execute(&mut self.kept, &statement, |values| changed_keys::reply(step, values)).await
    }
}

#[async_trait]
impl Client for MysqlClient {
    async fn start(
        self: Arc<Self>,
        recorder: Arc<Recorder>,
        running: CancellationToken,
        timeout: Duration,
    ) -> Result<Workers> {
        lifecycle::retry_until_reached("mysql", timeout, &running, || self.create_table()).await?;
        let mut workers: Workers =
            (0..WORKERS).map(|process| self.clone().write(recorder.clone(), process, running.clone())).collect();
        workers.spawn(async move {
            changed_keys::work(Rows { client: &self, kept: None }, "mysql", &recorder, self.pause / WORKERS, running)
                .await
        });
        Ok(workers)
    }

    async fn verify(&self, recorder: &Arc<Recorder>) -> Result<()> {
        read_back::values(recorder, self.verify_timeout, || self.rows()).await?;
        changed_keys::read_back(Rows { client: self, kept: None }, recorder, self.verify_timeout).await?;
        if let Err(error) = self.drop_table().await {
            tracing::warn!("table {} could not be dropped: {error:#}", self.table);
        }
        Ok(())
    }
}
