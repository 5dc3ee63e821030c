//! Tests the JetStream client and its checker against real servers.

use super::AGENT;
use gauntlet_cluster::clock::now_us;
use gauntlet_histories::checkers::{Anomaly, Conclusion, TimeWindow, availability, nats, nats_consumer};
use serde_json::json;
use std::time::Duration;
use test_servers::nats::Nats;
use test_servers::stdout_of;

fn death_of_the_streams_leader_loses_nothing_that_was_acknowledged() {
    let mut servers = Nats::cluster(3);
    let client = AGENT.client("nats", &servers.env(), json!({}));
    client.await_ok(200, Duration::from_secs(20));
    let leader = servers.leader_of("GAUNTLET");
    servers.kill(leader);
    client.await_ok(200, Duration::from_secs(40));
    servers.restart(leader);
    let history = client.verified_history();

    let report = nats::check(&history, "GAUNTLET", 400);
    assert_eq!(report.conclude(), Conclusion::Clean, "{report:?}");
    let from = history.attempts[0].invoked.wall_us;
    let to = history.attempts.last().unwrap().invoked.wall_us;
    let gap = availability::check(&history, from, to, 400, |_| true).overall.longest_gap;
    assert!(gap.length_us() > 500_000, "no election gap, so the leader was not killed: {gap:?}");
}

fn durable_consumer_gets_every_message_though_the_streams_leader_dies() {
    let mut servers = Nats::cluster(3);
    let client = AGENT.client("nats", &servers.env(), json!({"store": {"consumer": "taker"}}));
    client.await_ok(40, Duration::from_secs(20));
    let leader = servers.leader_of("GAUNTLET");
    // Acknowledgements that a leader confirms just before it dies may not have been replicated.
    let from_us = now_us() - 1_000_000;
    servers.kill(leader);
    let unsure = TimeWindow { from_us, to_us: now_us() };
    client.await_ok(40, Duration::from_secs(40));
    servers.restart(leader);
    let peers = test_servers::wait_until("all replicas are current", Duration::from_secs(30), || {
        let peers: serde_json::Value =
            serde_json::from_str(&client.send_command("peers")?).map_err(|error| error.to_string())?;
        let stream = peers["streams"][0].clone();
        let followers = stream["group"]["followers"].as_array().cloned().unwrap_or_default();
        let current = followers.iter().filter(|peer| peer["current"] == true).count();
        if current == 2 { Ok(peers) } else { Err(stream.to_string()) }
    });
    assert_eq!(peers["streams"][0]["replicas"], 3, "{peers}");
    assert_eq!(peers["streams"][0]["consumers"][0]["name"], "taker", "{peers}");
    let names: Vec<_> = peers["servers"].as_array().unwrap().iter().map(|server| server["name"].as_str()).collect();
    assert_eq!(names, [Some("n0"), Some("n1"), Some("n2")]);
    let history = client.verified_history();

    let report = nats_consumer::check(&history, "GAUNTLET", "taker", 100, &[unsure]);
    assert_eq!(report.conclude(), Conclusion::Clean, "{report:?}");
}

fn consumer_with_a_backlog_is_drained_to_the_end() {
    let servers = Nats::single();
    let other = AGENT.client("nats", &servers.env(), json!({"client": "other"}));
    other.await_ok(1000, Duration::from_secs(60));
    drop(other);
    // At the rate that `pause_ms` sets, the consumer would need 30 seconds for the backlog, far longer than
    // `verify_timeout_ms`.
    let settings = json!({"store": {"consumer": "taker"}, "pause_ms": 1000, "verify_timeout_ms": 5000});
    let client = AGENT.client("nats", &servers.env(), settings);
    client.await_ok(1, Duration::from_secs(20));
    let report = nats_consumer::check(&client.verified_history(), "GAUNTLET", "taker", 1000, &[]);
    assert_eq!(report.conclude(), Conclusion::Clean, "{report:?}");
}

fn without_quorum_nothing_is_acknowledged() {
    let mut servers = Nats::cluster(3);
    let client = AGENT.client("nats", &servers.env(), json!({}));
    client.await_ok(50, Duration::from_secs(20));
    servers.kill(0);
    servers.kill(1);
    let from_us = now_us();
    // Failed or unanswered publishes after the kill show that the client has run into the loss of quorum.
    client.await_unsuccessful(8, Duration::from_secs(20));
    let to_us = now_us();
    servers.restart(0);
    servers.restart(1);
    client.await_ok(50, Duration::from_secs(40));
    let history = client.verified_history();

    let span = TimeWindow { from_us, to_us };
    assert_eq!(nats::acked_without_quorum(&history, "GAUNTLET", &[span]), vec![]);
    let report = nats::check(&history, "GAUNTLET", 100);
    assert_eq!(report.conclude(), Conclusion::Clean, "{report:?}");
}

fn messages_of_another_client_in_the_same_stream_are_not_judged() {
    let servers = Nats::single();
    let other = AGENT.client("nats", &servers.env(), json!({"client": "other"}));
    other.await_ok(20, Duration::from_secs(20));
    drop(other);
    let client = AGENT.client("nats", &servers.env(), json!({}));
    client.await_ok(20, Duration::from_secs(20));
    let report = nats::check(&client.verified_history(), "GAUNTLET", 20);
    assert_eq!(report.conclude(), Conclusion::Clean, "{report:?}");
}

fn message_taken_from_the_stream_is_found_lost() {
    let servers = Nats::single();
    let client = AGENT.client("nats", &servers.env(), json!({}));
    client.await_ok(100, Duration::from_secs(20));
    client.send_command("stop").unwrap();
    delete_message(&servers.env()[0].1, 50);
    let history = client.verified_history();
    let report = nats::check(&history, "GAUNTLET", 100);
    assert_eq!(report.published.lost, 1);
    assert!(matches!(&report.findings[..], [Anomaly::Lost { .. }]), "{report:?}");
}

fn messages_of_a_stream_that_is_gone_are_found_lost() {
    let servers = Nats::single();
    let client = AGENT.client("nats", &servers.env(), json!({"verify_timeout_ms": 3000}));
    client.await_ok(100, Duration::from_secs(20));
    client.send_command("stop").unwrap();
    stdout_of(AGENT.command(&["nats", "stream", "rm", "GAUNTLET", "-f"]).args(servers.options()));
    let report = nats::check(&client.verified_history(), "GAUNTLET", 100);
    assert!(report.published.lost >= 100, "{report:?}");
}

#[tokio::main(flavor = "current_thread")]
async fn delete_message(server: &str, sequence: u64) {
    let client = async_nats::connect(server).await.unwrap();
    let stream = async_nats::jetstream::new(client).get_stream("GAUNTLET").await.unwrap();
    assert!(stream.delete_message(sequence).await.unwrap());
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        #[slow]
        death_of_the_streams_leader_loses_nothing_that_was_acknowledged,
        #[slow]
        durable_consumer_gets_every_message_though_the_streams_leader_dies,
        consumer_with_a_backlog_is_drained_to_the_end,
        without_quorum_nothing_is_acknowledged,
        messages_of_another_client_in_the_same_stream_are_not_judged,
        messages_of_a_stream_that_is_gone_are_found_lost,
        message_taken_from_the_stream_is_found_lost,
    ]
}
