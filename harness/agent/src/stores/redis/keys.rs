//! The connection of the worker that overwrites, deletes and reads keys of a single Redis.

use anyhow::{Context, Result};
use async_trait::async_trait;
use gauntlet_histories::history::{Reply, Step};
use redis::aio::MultiplexedConnection;

use super::router::Router;
use crate::client::changed_keys::Keys;
use crate::client::recorder::Completion;

pub struct RedisKeys<'a> {
    router: &'a Router,
    prefix: &'a str,
    kept: Option<MultiplexedConnection>,
}

impl<'a> RedisKeys<'a> {
    pub fn new(router: &'a Router, prefix: &'a str) -> Self {
        Self { router, prefix, kept: None }
    }

    async fn connection(&mut self) -> Result<MultiplexedConnection> {
        match self.kept.take() {
            Some(connection) => Ok(connection),
            None => self.router.connect(&self.router.owner(0).context("no server is known")?).await,
        }
    }
}

#[async_trait]
impl Keys for RedisKeys<'_> {
    async fn apply(&mut self, key: &str, step: &Step) -> Completion {
        let mut connection = match self.connection().await {
            Ok(connection) => connection,
            Err(error) => return Completion::failed(format!("{error:#}")),
        };
        let mut command = redis::cmd(match step {
            Step::Read => "GET",
            Step::Delete => "DEL",
            _ => "SET",
        });
        command.arg(format!("{}:{key}", self.prefix)).arg(step.value());
        let reply = match command.query_async::<Option<String>>(&mut connection).await {
            Ok(found) if *step == Step::Read => Reply::Values { values: Vec::from_iter(found) },
            Ok(_) => Reply::Committed,
            Err(error) => return Completion::unknown(error.to_string()),
        };
        self.kept = Some(connection);
        Completion::ok(reply)
    }
}
