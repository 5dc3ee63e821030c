//! Queries each PostgreSQL server directly, since a Service or proxy in front of them reaches only one.

use super::roles::{RoleSample, STATE_QUERY, State};
use crate::driver::Members;
use futures::future::join_all;
use gauntlet_engine::bus::now_us;
use kube::ResourceExt;
use std::convert::Infallible;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

const ANSWERS_WITHIN: Duration = Duration::from_secs(5);

/// The interval between queries to the same server.
const QUERY_INTERVAL: Duration = Duration::from_secs(1);

/// The superuser login that works in the PostgreSQL, Patroni and Spilo images.
const PSQL: [&str; 5] = ["psql", "-U", "postgres", "-d", "postgres"];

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
        let own: Vec<&str> = self.0.store.cli.iter().map(String::as_str).collect();
        let cli = if own.is_empty() { &PSQL[..] } else { &own[..] };
        let command = [cli, &["-XAtqc", STATE_QUERY]].concat();
        State::parse(&self.0.query(pod, &command, ANSWERS_WITHIN).await?)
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
