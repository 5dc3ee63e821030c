//! Tests the agent's clients and tools against real servers on loopback.

#[cfg(feature = "containers")]
mod contained;
mod etcd;
mod inventories;
mod jobs;
mod migrations;
mod nats;
mod node;
mod postgres;
mod redis;
mod services;
mod tools;

use gauntlet_histories::checkers::shared::{self, Consistency};
use gauntlet_histories::history::History;
use std::time::Duration;
use test_servers::agent::{Agent, Client};

const PROGRAM: &str = env!("CARGO_BIN_EXE_gauntlet");
const AGENT: Agent = Agent(PROGRAM);

/// Asserts that the client has deleted some keys, and that it never read a stale value of a changed key.
fn assert_changes_kept(history: &History) {
    let report = shared::check(history, Consistency::Current);
    assert!(report.deleted > 0 && report.anomalies().is_empty() && report.insufficient.is_empty(), "{report:?}");
}

/// Waits until the client's history has a wrong answer whose error contains `text`.
fn await_wrong_answer(client: &Client, text: &str) {
    test_servers::wait_until("the client gets a wrong answer", Duration::from_secs(30), || {
        let attempts = History::parse(&client.send_command("history")?).unwrap().attempts;
        let mut wrong = attempts.iter().filter(|attempt| attempt.is_wrong_answer());
        if wrong.any(|attempt| attempt.error.as_ref().is_some_and(|error| error.contains(text))) {
            return Ok(());
        }
        Err(format!("{:?}", attempts.iter().rfind(|attempt| attempt.completed.is_some())))
    });
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::concat([
        etcd::tests(),
        inventories::tests(),
        jobs::tests(),
        migrations::tests(),
        nats::tests(),
        node::tests(),
        postgres::tests(),
        redis::tests(),
        tools::tests(),
        services::tests(),
        #[cfg(feature = "containers")]
        contained::tests(),
    ])
}
