//! Runs the Redis client against real servers and checks its history.

use gauntlet_histories::history::OperationGroup;
use std::time::Duration;

use super::{AGENT, assert_changes_kept, await_wrong_answer};
use gauntlet_histories::checkers::availability;
use gauntlet_histories::checkers::shared::{self, Consistency};
use gauntlet_histories::checkers::writes::{Needs, check};
use gauntlet_histories::checkers::{Anomaly, Conclusion, Shortfall};
use serde_json::json;
use test_servers::redis::{Cluster, Single};
use test_servers::wait_until;

const NEEDS: Needs = Needs { plain: 100, waited: 100 };

fn failover_loses_no_confirmed_write_and_shows_as_a_gap_of_one_shard() {
    let mut cluster = Cluster::start(3, 1, true);
    let client = AGENT.client("redis", &cluster.env(), json!({}));
    client.await_ok(100, Duration::from_secs(20));
    let victim = (0..6).find(|node| cluster.is_primary(*node)).unwrap();
    cluster.kill(victim);
    client.await_ok(100, Duration::from_secs(30));
    let view = AGENT.json(&["store", "redis", "cluster-view"], &cluster.env());
    assert!(view["nodes"][victim]["error"].is_string() && view["writable_slots"] == 16_384, "{view:#}");
    let history = client.verified_history();

    let report = check(&history, NEEDS);
    assert_eq!(report.waited.lost, 0, "{report:?}");
    assert!(report.phantoms.is_empty() && report.insufficient.is_empty(), "{report:?}");
    assert!(!history.attempts.iter().any(|attempt| attempt.is_wrong_answer()), "a failover only takes time");
    let from = history.attempts[0].invoked.wall_us;
    let to = history.attempts.last().unwrap().invoked.wall_us;
    let availability = availability::check(&history, from, to, 100, |_| true);
    assert!(availability.insufficient.is_empty(), "{:?}", availability.insufficient);
    assert_eq!(availability.groups.len(), 4, "three shards, and the changed keys");
    let shards = availability.groups.iter().filter(|(name, _)| matches!(name, OperationGroup::Shard(_)));
    let mut gaps: Vec<_> = shards.map(|(_, group)| group.longest_gap.length_us() / 1000).collect();
    gaps.sort_unstable();
    // A failure is not detected before the node timeout (1 s here) has passed.
    assert!((1000..15_000).contains(&gaps[2]), "longest gaps per shard in ms: {gaps:?}");
}

fn thawed_primary_loses_no_confirmed_write() {
    let cluster = Cluster::start(3, 1, true);
    let client = AGENT.client("redis", &cluster.env(), json!({}));
    client.await_ok(100, Duration::from_secs(20));
    let victim = (0..6).find(|node| cluster.is_primary(*node)).unwrap();
    cluster.nodes[victim].process.freeze();
    // Every shard accepts writes, so the frozen primary's replica took over.
    client.await_ok(100, Duration::from_secs(30));
    cluster.nodes[victim].process.thaw();
    wait_until("the old primary follows the new one", Duration::from_secs(20), || {
        let role = cluster.cli(victim, &["ROLE"]);
        if role.starts_with("slave") && role.contains("connected") { Ok(()) } else { Err(role) }
    });
    let history = client.verified_history();
    let report = check(&history, NEEDS);
    assert_eq!(report.waited.lost, 0, "{report:?}");
    assert!(report.phantoms.is_empty() && report.insufficient.is_empty(), "{report:?}");
    assert!(report.unknown > 0, "a frozen server leaves writes without answer");
}

fn view_reports_links_and_writable_slots() {
    let mut cluster = Cluster::start(3, 1, false);
    // Disable failover, since a replica could otherwise take over before the last view is read.
    for node in 0..6 {
        assert_eq!(cluster.cli(node, &["CONFIG", "SET", "cluster-replica-no-failover", "yes"]).trim(), "OK");
    }
    // Retry, since on a busy machine the nodes may briefly suspect each other of having failed.
    wait_until("all nodes are healthy", Duration::from_secs(20), || {
        let view = AGENT.json(&["store", "redis", "cluster-view"], &cluster.env());
        let nodes = view["nodes"].as_array().unwrap();
        let up = nodes.iter().filter(|node| node["master_link_status"] == "up").count();
        let is_healthy = nodes.iter().all(|node| node["error"].is_null()) && (nodes.len(), up) == (6, 3);
        if is_healthy && view["writable_slots"] == 16_384 { Ok(()) } else { Err(format!("{view:#}")) }
    });

    let replica = (0..6).find(|node| !cluster.is_primary(*node)).unwrap();
    let primary = (0..6).find(|node| cluster.is_primary(*node)).unwrap();
    cluster.kill(replica);
    cluster.kill(primary);
    let view = AGENT.json(&["store", "redis", "cluster-view"], &cluster.env());
    assert!(view["writable_slots"].as_u64().unwrap() < 16_384, "{view:#}");
    assert!(view["nodes"][primary]["error"].as_str().unwrap().contains("cannot connect to"), "{view:#}");
}

fn data_loss_on_primary_is_detected() {
    let mut cluster = Cluster::start(3, 0, false);
    let client = AGENT.client("redis", &cluster.env(), json!({}));
    client.await_ok(100, Duration::from_secs(20));
    cluster.kill(0);
    cluster.restart(0);
    client.await_ok(50, Duration::from_secs(30));
    let history = client.verified_history();

    let report = check(&history, NEEDS);
    // There are no replicas, so no WAIT was satisfied and every write counts as plain.
    assert_eq!(report.waited.acked, 0);
    assert!(report.plain.lost >= 100, "{:?} of which lost", report.plain);
    let share = report.plain.share_lost().unwrap();
    assert!(share < 0.7, "two shards of three kept theirs, yet {share} is lost");
    let Conclusion::Found(found) = report.conclude() else { panic!("no anomaly in {report:?}") };
    assert!(found.iter().all(|anomaly| matches!(anomaly, Anomaly::Lost { found: None, .. })), "{found:?}");
}

fn single_server_client_exits_on_sigterm() {
    let redis = Single::start();
    let mut client = AGENT.client("redis", &redis.env(), json!({}));
    client.await_ok(100, Duration::from_secs(20));
    let report = check(&client.verified_history(), Needs { plain: 100, waited: 0 });
    assert_eq!(report.conclude(), Conclusion::Clean, "{report:?}");
    assert_eq!(client.process.terminate(), Some(0));
}

fn keys_of_an_earlier_client_are_not_phantoms_but_unknown_keys_are() {
    let redis = Single::start();
    let needs = Needs { plain: 20, waited: 0 };
    let earlier = AGENT.client("redis", &redis.env(), json!({}));
    earlier.await_ok(20, Duration::from_secs(20));
    drop(earlier);
    let client = AGENT.client("redis", &redis.env(), json!({}));
    client.await_ok(20, Duration::from_secs(20));
    let report = check(&client.verified_history(), needs);
    assert_eq!(report.conclude(), Conclusion::Clean, "{report:?}");

    let key = format!("gauntlet:{}:0:999999", client.status()["client"].as_str().unwrap());
    assert_eq!(redis.cli(&["SET", &key, "v"]).trim(), "OK");
    let report = check(&client.verified_history(), needs);
    assert!(matches!(&report.phantoms[..], [Anomaly::Phantom { .. }]), "{report:?}");
}

fn changed_keys_of_a_cluster_are_current() {
    let cluster = Cluster::start(3, 0, false);
    let client = AGENT.client("redis", &cluster.env(), json!({}));
    client.await_ok(100, Duration::from_secs(20));
    assert_changes_kept(&client.verified_history());
}

fn keys_that_get_their_first_values_back_are_stale_or_undeleted() {
    let redis = Single::start();
    let client = AGENT.client("redis", &redis.env(), json!({}));
    client.await_ok(100, Duration::from_secs(20));
    for number in [0, 1] {
        let key = format!("gauntlet:changed:{}:{number}", client.status()["client"].as_str().unwrap());
        assert_eq!(redis.cli(&["SET", &key, &key]).trim(), "OK");
    }
    let report = shared::check(&client.verified_history(), Consistency::Current);
    assert_eq!([report.stale.anomalies.len(), report.undeleted.anomalies.len()], [1, 1], "{report:?}");
}

fn unreadable_final_state_is_not_data_loss() {
    let mut redis = Single::start();
    let client = AGENT.client("redis", &redis.env(), json!({"verify_timeout_ms": 1500}));
    client.await_ok(50, Duration::from_secs(20));
    redis.process.kill();
    let complaint = client.send_command("verify").unwrap_err();
    assert!(complaint.contains("could not be read back"), "{complaint}");
    let history = gauntlet_histories::history::History::parse(&client.send_command("history").unwrap()).unwrap();
    let report = check(&history, Needs { plain: 10, waited: 0 });
    assert_eq!(report.plain.lost, 0);
    assert!(matches!(report.conclude(), Conclusion::Insufficient(_)), "{report:?}");
    assert!(matches!(report.insufficient[..], [Shortfall::NotReadToEnd { .. }, ..]), "{report:?}");
}

fn a_refused_command_or_login_is_a_wrong_answer() {
    let redis = Single::start();
    let client = AGENT.client("redis", &redis.env(), json!({}));
    client.await_ok(10, Duration::from_secs(20));
    redis.cli(&["ACL", "SETUSER", "default", "-set"]);
    await_wrong_answer(&client, "no permissions");
    redis.cli(&["ACL", "SETUSER", "default", "resetpass", ">another"]);
    redis.cli(&["--pass", "another", "CLIENT", "KILL", "TYPE", "normal"]);
    await_wrong_answer(&client, "uthentication");
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        a_refused_command_or_login_is_a_wrong_answer,
        #[slow]
        failover_loses_no_confirmed_write_and_shows_as_a_gap_of_one_shard,
        #[slow]
        thawed_primary_loses_no_confirmed_write,
        view_reports_links_and_writable_slots,
        data_loss_on_primary_is_detected,
        single_server_client_exits_on_sigterm,
        keys_of_an_earlier_client_are_not_phantoms_but_unknown_keys_are,
        changed_keys_of_a_cluster_are_current,
        keys_that_get_their_first_values_back_are_stale_or_undeleted,
        unreadable_final_state_is_not_data_loss,
    ]
}
