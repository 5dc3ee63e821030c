//! One worker's connection, reopened when it is lost or reaches a replica. Also maps responses to operation outcomes.

use async_trait::async_trait;
use gauntlet_histories::history::{Reply, Step};
use tokio::time::error::Elapsed;
use tokio::time::timeout;
use tokio_postgres::error::SqlState;
use tokio_postgres::{Client as Connection, Error, SimpleQueryMessage};

use super::PostgresClient;
use crate::client::changed_keys::{self, Keys};
use crate::client::recorder::Completion;
use crate::client::wrong_answer::is_wrong_answer;
use crate::stores::postgres::link::{rows_in, with_cause};

pub struct Session<'a> {
    client: &'a PostgresClient,
    connection: Option<Connection>,
    has_logged_in: bool,
}

impl<'a> Session<'a> {
    pub fn new(client: &'a PostgresClient) -> Self {
        Self { client, connection: None, has_logged_in: false }
    }

    /// Sends one statement. If it succeeds, `reply` gets the first column of the returned rows, and builds the reply to
    /// record in the history.
    pub async fn execute(&mut self, statement: &str, reply: impl FnOnce(Vec<String>) -> Reply) -> Completion {
        let connection = match self.take().await {
            Ok(connection) => connection,
            Err(completion) => return completion,
        };
        let answer = timeout(self.client.op_timeout, connection.simple_query(statement)).await;
        self.finish(connection, answer.map(|answer| answer.map(|messages| reply(values(messages))))).await
    }

    /// Takes the connection out of the session for one operation, and connects first if needed. Hand the connection
    /// back with [`Self::finish`].
    ///
    /// # Errors
    /// No connection could be opened, so the operation was never sent. The error is the completion to record for the
    /// operation.
    pub async fn take(&mut self) -> Result<Connection, Completion> {
        if let Some(connection) = self.connection.take().filter(|connection| !connection.is_closed()) {
            return Ok(connection);
        }
        let _login_guard = if self.has_logged_in { None } else { Some(self.client.first_login.lock().await) };
        match timeout(self.client.op_timeout, self.client.connect()).await {
            Ok(Ok(connection)) => {
                self.has_logged_in = true;
                Ok(connection)
            }
            Ok(Err(error)) => Err(failed(error)),
            Err(_) => Err(Completion::failed("the server does not answer")),
        }
    }

    /// Maps a response to the operation's completion. Keeps the connection if it is still usable.
    pub async fn finish(
        &mut self,
        connection: Connection,
        answer: Result<Result<Reply, Error>, Elapsed>,
    ) -> Completion {
        match answer {
            Ok(Ok(reply)) => {
                self.connection = Some(connection);
                Completion::ok(reply)
            }
            Ok(Err(error)) if is_refusal(&error) => {
                if error.code() == Some(&SqlState::UNDEFINED_TABLE) {
                    // A table is gone, and the final read will report its rows as lost. Create it again, to test
                    // whether new rows persist.
                    let _ = timeout(self.client.op_timeout, self.client.create_tables(&connection)).await;
                }
                // A replica rejects writes. A new connection may reach the primary.
                if error.code() != Some(&SqlState::READ_ONLY_SQL_TRANSACTION) {
                    self.connection = Some(connection);
                }
                failed(error)
            }
            Ok(Err(error)) => Completion::unknown(with_cause(error).to_string()),
            Err(_) => Completion::unknown("the server gave no answer in time"),
        }
    }

    /// Makes the next operation use a new connection.
    pub fn renew(&mut self) {
        self.connection = None;
    }
}

#[async_trait]
impl Keys for Session<'_> {
    async fn apply(&mut self, key: &str, step: &Step) -> Completion {
        let statement = changed_keys::statement(&self.client.config.table, "key", key, step);
        self.execute(&statement, |values| changed_keys::reply(step, values)).await
    }
}

fn failed(error: Error) -> Completion {
    let is_wrong = is_wrong_answer(&error);
    Completion::failed(with_cause(error).to_string()).wrong_if(is_wrong)
}

/// The first column of each row.
pub fn values(messages: Vec<SimpleQueryMessage>) -> Vec<String> {
    rows_in(messages).iter().filter_map(|row| row.get(0).map(str::to_owned)).collect()
}

/// Whether the server rejected the statement, so that it had no effect. A `FATAL` error or a closed connection does not
/// count, since the server may have committed first.
fn is_refusal(error: &Error) -> bool {
    error.as_db_error().is_some_and(|error| error.severity() == "ERROR")
}
