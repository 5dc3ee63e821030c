//! Tests the clients and checkers against single servers in containers that are stopped, paused and killed. The
//! checkers must report no anomaly if the server keeps its data, and must detect any data loss.

use std::time::Duration;

use gauntlet_histories::checkers::writes::Needs;
use gauntlet_histories::checkers::{Anomaly, Conclusion, nats, writes};
use gauntlet_histories::history::History;
use serde_json::json;
use test_servers::agent::Client;
use test_servers::contained::{Data, Server};

use super::AGENT;

/// The number of successful operations that a checker needs from each client to reach a verdict.
const ENOUGH: u64 = 100;

const SOON: Duration = Duration::from_secs(30);

/// There are no replicas, so all writes are `plain`: none waits for a replica's confirmation.
const NEEDS: Needs = Needs { plain: ENOUGH, waited: 0 };

fn client(kind: &str, server: &Server) -> Client {
    let client = AGENT.client(kind, &server.env(), json!({}));
    client.await_ok(ENOUGH, SOON);
    client
}

fn go_on(client: &Client) -> History {
    client.await_ok(ENOUGH, SOON);
    client.verified_history()
}

fn assert_redis_kept(history: &History) {
    let report = writes::check(history, NEEDS);
    assert_eq!(report.conclude(), Conclusion::Clean, "{report:?}");
}

fn assert_nats_kept(history: &History) {
    let report = nats::check(history, "GAUNTLET", ENOUGH);
    assert_eq!(report.conclude(), Conclusion::Clean, "{report:?}");
}

fn redis_that_is_stopped_and_started_loses_nothing() {
    let server = Server::redis(Data::OnDisk);
    let client = client("redis", &server);
    server.stop();
    client.await_unsuccessful(1, SOON);
    server.start();
    assert_redis_kept(&go_on(&client));
}

fn redis_that_pauses_leaves_requests_unanswered_and_loses_nothing() {
    let server = Server::redis(Data::InMemory);
    let client = client("redis", &server);
    server.pause();
    client.await_unsuccessful(1, SOON);
    server.unpause();
    let history = go_on(&client);
    assert_redis_kept(&history);
    assert!(writes::check(&history, NEEDS).unknown > 0, "a paused server does not respond");
}

fn redis_that_is_killed_keeps_what_it_wrote_to_disk() {
    let server = Server::redis(Data::OnDisk);
    let client = client("redis", &server);
    server.kill();
    client.await_unsuccessful(1, SOON);
    server.start();
    assert_redis_kept(&go_on(&client));
}

fn data_loss_of_a_killed_in_memory_redis_is_detected() {
    let server = Server::redis(Data::InMemory);
    let client = client("redis", &server);
    server.kill();
    client.await_unsuccessful(1, SOON);
    server.start();
    let report = writes::check(&go_on(&client), NEEDS);
    assert!(report.plain.lost >= ENOUGH, "{report:?}");
    let Conclusion::Found(found) = report.conclude() else { panic!("no anomaly in {report:?}") };
    assert!(found.iter().all(|anomaly| matches!(anomaly, Anomaly::Lost { .. })), "{found:?}");
}

fn nats_that_is_stopped_and_started_loses_nothing() {
    let server = Server::nats();
    let client = client("nats", &server);
    server.stop();
    client.await_unsuccessful(1, SOON);
    server.start();
    assert_nats_kept(&go_on(&client));
}

fn nats_that_pauses_leaves_publishes_unanswered_and_loses_nothing() {
    let server = Server::nats();
    let client = client("nats", &server);
    server.pause();
    client.await_unsuccessful(1, SOON);
    server.unpause();
    assert_nats_kept(&go_on(&client));
}

fn nats_that_is_killed_keeps_what_it_acknowledged() {
    let server = Server::nats();
    let client = client("nats", &server);
    server.kill();
    client.await_unsuccessful(1, SOON);
    server.start();
    assert_nats_kept(&go_on(&client));
}

fn data_loss_of_nats_restarted_without_its_stream_is_detected() {
    let mut server = Server::nats();
    let client = client("nats", &server);
    server.kill();
    client.await_unsuccessful(1, SOON);
    server.start_empty();
    // Recreates a stream of the same name, without the acknowledged messages.
    drop(AGENT.client("nats", &server.env(), json!({"client": "other"})));
    let report = nats::check(&go_on(&client), "GAUNTLET", ENOUGH);
    assert!(report.published.lost >= ENOUGH, "{report:?}");
    let Conclusion::Found(found) = report.conclude() else { panic!("no anomaly in {report:?}") };
    assert!(found.iter().any(|anomaly| matches!(anomaly, Anomaly::Lost { .. })), "{found:?}");
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        redis_that_is_stopped_and_started_loses_nothing,
        redis_that_pauses_leaves_requests_unanswered_and_loses_nothing,
        redis_that_is_killed_keeps_what_it_wrote_to_disk,
        data_loss_of_a_killed_in_memory_redis_is_detected,
        nats_that_is_stopped_and_started_loses_nothing,
        nats_that_pauses_leaves_publishes_unanswered_and_loses_nothing,
        nats_that_is_killed_keeps_what_it_acknowledged,
        data_loss_of_nats_restarted_without_its_stream_is_detected,
    ]
}
