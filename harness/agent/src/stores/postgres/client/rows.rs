//! The connection of the worker that overwrites, deletes and reads rows.

use async_trait::async_trait;
use gauntlet_histories::history::Step;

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
        let statement = changed_keys::statement(&self.client.config.table, "key", key, step);
        self.session.execute(&statement, |values| changed_keys::reply(step, values)).await
    }
}
