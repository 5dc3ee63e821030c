//! Tests the etcd client and its checkers against real members.

use std::time::Duration;

use super::{AGENT, assert_changes_kept};
use gauntlet_histories::checkers::{Conclusion, revisions, writes};
use gauntlet_recording::dataset::revisions::RevisionsDump;
use serde_json::{Value, json};
use test_servers::agent::Client;
use test_servers::etcd::Cluster;
use test_servers::{stdout_of, wait_until};

const NEEDS: writes::Needs = writes::Needs { plain: 100, waited: 0 };

fn without_a_quorum_nothing_is_acknowledged_and_everything_is_kept() {
    let mut cluster = Cluster::start(3);
    let client = AGENT.client("etcd", &cluster.env(), json!({}));
    client.await_ok(100, Duration::from_secs(30));
    cluster.kill(0);
    client.await_ok(50, Duration::from_secs(30));

    cluster.kill(1);
    // Requests in flight may still be acknowledged, even after the requests to the killed member have failed. So take
    // the first count only after some requests have gone unanswered.
    let first = unanswered(&client, 5);
    assert_eq!(unanswered(&client, 5)["ok"], first["ok"]);

    cluster.restart(0);
    cluster.restart(1);
    client.await_ok(50, Duration::from_secs(30));
    let history = client.verified_history();
    assert_eq!(writes::check(&history, NEEDS).conclude(), Conclusion::Clean);
    assert_changes_kept(&history);
    assert_eq!(revisions::check(&history, 100).conclude(), Conclusion::Clean);
}

/// Waits for `more` further unanswered requests, and returns the client's status.
fn unanswered(client: &Client, more: u64) -> Value {
    let count = |status: &Value| status["unknown"].as_u64().unwrap();
    let before = count(&client.status());
    wait_until("requests have no answer", Duration::from_secs(60), || {
        let status = client.status();
        if count(&status) >= before + more { Ok(status) } else { Err(status.to_string()) }
    })
}

/// Runs an `agent store etcd` command on the test dataset.
fn dataset(cluster: &Cluster, words: &[&str]) {
    stdout_of(AGENT.command(&["store", "etcd"]).args(words).envs(cluster.env()));
}

fn known_keys_have_their_revisions_again_once_restored() {
    let mut cluster = Cluster::start(1);
    let directory = tempfile::tempdir().unwrap();
    let dump = |cluster: &Cluster| -> RevisionsDump {
        serde_json::from_value(AGENT.json(&["store", "etcd", "dump"], &cluster.env())["revisions"].take()).unwrap()
    };
    dataset(&cluster, &["fill", "--cycle", "1"]);
    let before = dump(&cluster);
    assert!(before.keys.len() > 100, "{before:?}");
    let file = directory.path().join("snapshot");
    cluster.save(&file);

    dataset(&cluster, &["wipe"]);
    assert_eq!(dump(&cluster), RevisionsDump::default());
    dataset(&cluster, &["probe"]);
    // Writing the same values again gives them new revisions, which the comparison must notice.
    dataset(&cluster, &["fill", "--cycle", "1"]);
    assert!(!before.against(&dump(&cluster)).is_empty());

    cluster.restore(&file);
    let differences = before.against(&dump(&cluster));
    assert!(differences.is_empty(), "{differences:?}");
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        without_a_quorum_nothing_is_acknowledged_and_everything_is_kept,
        known_keys_have_their_revisions_again_once_restored,
    ]
}
