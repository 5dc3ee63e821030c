//! Tests the `services` client, which sends requests to Services, against Redis, Sentinel and NATS servers.

use std::time::Duration;

use super::AGENT;
use gauntlet_histories::history::Attempt;
use serde_json::json;
use test_servers::nats::Nats;
use test_servers::redis::Single;
use test_servers::{Process, free_port, strings, wait_until};

const SOON: Duration = Duration::from_secs(20);

fn plain_stores_respond_while_running() {
    let mut redis = Single::start();
    let nats = Nats::single();
    let nats_url = nats.env().into_iter().find(|(name, _)| name == "NATS_URL").unwrap().1;
    let services = json!([
        {"name": "redis", "url": format!("redis://127.0.0.1:{}", redis.port)},
        {"name": "nats", "url": nats_url.replace("localhost", "127.0.0.1")},
    ]);
    // The timeout is long because every request to NATS must succeed, even on a busy machine.
    let settings = json!({"services": services, "pause_ms": 20, "op_timeout_ms": 10_000});
    let client = AGENT.client("services", &[], settings);
    client.await_ok(50, SOON);
    // An authentication error counts as a response.
    redis.cli(&["CONFIG", "SET", "requirepass", "secret"]);
    client.await_ok(50, SOON);
    redis.process.kill();
    // Requests that are under way when the server dies fail with a reset. Only later ones are refused.
    wait_until("a connection is refused", SOON, || {
        let status = client.status();
        if status["refused"].as_u64() > Some(0) { Ok(()) } else { Err(status.to_string()) }
    });
    let history = client.verified_history();
    let failed = |attempt: &&Attempt| !attempt.is_ok();
    let errors: Vec<&str> =
        history.attempts.iter().filter(failed).filter_map(|attempt| attempt.error.as_deref()).collect();
    assert!(errors.iter().any(|error| error.contains("refused")), "{errors:?}");
    let is_of_nats =
        |attempt: &&Attempt| attempt.group.as_ref().is_some_and(|group| group.to_string().contains("nats"));
    assert!(history.attempts.iter().filter(is_of_nats).all(Attempt::is_ok), "{errors:?}");
}

fn a_sentinel_leads_to_the_primary() {
    let redis = Single::start();
    let port = free_port();
    let directory = tempfile::tempdir().unwrap();
    let config = directory.path().join("sentinel.conf");
    let watched = format!("port {port}\nbind 127.0.0.1\nsentinel monitor main 127.0.0.1 {} 1\n", redis.port);
    std::fs::write(&config, watched).unwrap();
    let arguments = strings(&[&config.display().to_string(), "--sentinel"]);
    let _sentinel = Process::start("sentinel", directory.path(), "redis-server", &arguments, &[]);
    let services = json!([{"name": "primary", "url": format!("sentinel://127.0.0.1:{port}")}]);
    let client = AGENT.client("services", &[], json!({"services": services}));
    client.await_ok(50, SOON);
    assert!(!redis.cli(&["KEYS", "gauntlet:*"]).is_empty());
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![plain_stores_respond_while_running, a_sentinel_leads_to_the_primary]
}
