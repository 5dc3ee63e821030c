//! The connection of the worker that overwrites, deletes and reads rows.

use async_trait::async_trait;
use gauntlet_histories::history::Step;
use tokio::time::timeout;
use tokio_postgres::SimpleQueryMessage;

use super::PostgresClient;
use super::session::Session;
use crate::client::changed_keys::{self, Keys};
use crate::client::recorder::Completion;

pub struct Rows<'a> {
    client: &'a PostgresClient,
    session: Session<'a>,
}

impl<'a> Rows<'a> {
    pub fn new(client: &'a PostgresClient) -> Self {
        Self { client, session: Session::new(client) }
    }
}

#[async_trait]
impl Keys for Rows<'_> {
    async fn apply(&mut self, key: &str, step: &Step) -> Completion {
        let connection = match self.session.take().await {
            Ok(connection) => connection,
            Err(completion) => return completion,
        };
        let statement = changed_keys::statement(&self.client.config.table, "key", key, step);
        let answer = timeout(self.client.op_timeout, connection.simple_query(&statement)).await;
        let answer = answer.map(|answer| answer.map(|messages| changed_keys::reply(step, values(&messages))));
        self.session.finish(connection, answer).await
    }
}

fn values(messages: &[SimpleQueryMessage]) -> Vec<String> {
    let value = |message: &SimpleQueryMessage| match message {
        SimpleQueryMessage::Row(row) => row.get(0).map(str::to_owned),
        _ => None,
    };
    messages.iter().filter_map(value).collect()
}
