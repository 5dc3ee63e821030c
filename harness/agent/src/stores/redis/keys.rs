//! The connections of the worker that overwrites, deletes and reads keys. Each command goes to the primary that owns
//! its key.

use std::collections::HashMap;

use anyhow::Result;
use async_trait::async_trait;
use gauntlet_histories::history::{Outcome, Step, slot_of};
use redis::aio::MultiplexedConnection;

use super::attempt::{Attempt, REDIRECTS, refused};
use super::router::Router;
use crate::client::changed_keys::{self, Keys};
use crate::client::recorder::Completion;

pub struct RedisKeys<'a> {
    router: &'a Router,
    /// The reused connections, by node address.
    kept: HashMap<String, MultiplexedConnection>,
}

impl<'a> RedisKeys<'a> {
    pub fn new(router: &'a Router) -> Self {
        Self { router, kept: HashMap::new() }
    }

    async fn connection(&mut self, node: &str) -> Result<MultiplexedConnection> {
        if let Some(connection) = self.kept.remove(node) {
            return Ok(connection);
        }
        // Drop connections to former primaries: such a connection may be dead by the time its node is a primary again.
        let map = self.router.map();
        self.kept.retain(|known, _| map.ranges.iter().any(|range| range.owner == *known));
        self.router.connect(node).await
    }

    async fn attempt(&mut self, node: String, key: &str, step: &Step) -> Attempt {
        let mut connection = match self.connection(&node).await {
            Ok(connection) => connection,
            Err(error) => return Attempt::Done(Completion::failed_with(error)),
        };
        let mut command = redis::cmd(match step {
            Step::Read => "GET",
            Step::Delete => "DEL",
            _ => "SET",
        });
        command.arg(key).arg(step.value());
        let attempt = match command.query_async::<Option<String>>(&mut connection).await {
            Ok(found) => Attempt::Done(Completion::ok(changed_keys::reply(step, Vec::from_iter(found)))),
            Err(error) => refused(&error),
        };
        if !matches!(attempt, Attempt::Done(Completion { outcome: Outcome::Unknown, .. })) {
            self.kept.insert(node, connection);
        }
        attempt
    }
}

#[async_trait]
impl Keys for RedisKeys<'_> {
    async fn apply(&mut self, key: &str, step: &Step) -> Completion {
        let key = &format!("{}{key}", self.router.prefix());
        let slot = slot_of(key);
        let Some(mut node) = self.router.owner(slot) else {
            return Completion::failed(format!("no node owns slot {slot}"));
        };
        // No need to refresh the router here: each shard's writers hit the same failures and trigger a refresh.
        for _ in 0..=REDIRECTS {
            match self.attempt(node, key, step).await {
                Attempt::Done(completion) => return completion,
                Attempt::Moved(to) => node = to,
            }
        }
        Completion::failed(format!("redirected more than {REDIRECTS} times"))
    }
}
