//! Tests replicated stores without a contract. Each healthy store has variants that are broken in one place.

use super::coverage::assert_ends;
use crate::support::{Ended, run_as_root, words};

const VALKEY: &str = include_str!("valkey.yaml");
const SENTINEL: &str = include_str!("sentinel.yaml");
const BALANCED: &str = include_str!("balanced.yaml");
const POSTGRES: &str = include_str!("postgres.yaml");

const REDIS_FAILOVER: &str = "--only redis.failover --verbose";
const POSTGRES_FAILOVER: &str = "--only postgres.failover";

/// Runs `gauntlet run` with these arguments on one node, in a directory with these files.
fn run(files: &[(&str, &str)], arguments: &str) -> Ended {
    run_as_root(files, &format!("{arguments} --nodes 1 --ideal"))
}

fn an_empty_primary_that_wipes_its_replica_fails() {
    let broken = VALKEY.replace("--dir /data", "--dir /tmp").replace("valkey/valkey:9", "redis:7");
    let says = ["that all its replicas had"];
    assert_ends(&broken.replace("valkey", "redis"), REDIS_FAILOVER, 1, &says);
}

fn a_valkey_without_sentinel_passes_if_its_replica_attaches() {
    assert_ends(VALKEY, REDIS_FAILOVER, 0, &["not tested: a failover of cart"]);
    let broken = VALKEY.replace("cart 6379", "cart 6380");
    assert_ends(&broken, REDIS_FAILOVER, 1, &["cart-replica-0 does not replicate"]);
    let detached = VALKEY.replace("cart 6379", "cart 6379 --replicaof no one");
    assert_ends(&detached, "--only redis.failover --strict", 1, &["cart-replica is configured as a replica of cart"]);
}

fn a_declared_replica_that_runs_as_a_primary_fails_whatever_its_name() {
    let unread =
        VALKEY.replace("exec valkey-server --replicaof cart 6379", "echo replicaof cart 6379 >/tmp/x; valkey-server");
    let says = ["cart-2 is configured as a replica of cart"];
    assert_ends(&unread.replace("cart-replica", "cart-2"), REDIS_FAILOVER, 1, &says);
}

fn a_contract_that_lists_only_the_primary_keeps_its_replica_tested() {
    let files =
        [("system.yaml", include_str!("listed.yaml")), ("shop.yaml", &VALKEY.replace("cart 6379", "cart 6380"))];
    run(&files, ". --only redis.failover").assert_stdout(1, &["cart-replica-0 does not replicate"]);
}

fn sentinels_in_a_workload_of_their_own_must_promote_a_replica() {
    assert_ends(SENTINEL, REDIS_FAILOVER, 0, &["failover time"]);
    let broken = SENTINEL.replace("--replicaof", "--replica-priority 0 --replicaof");
    assert_ends(&broken, REDIS_FAILOVER, 1, &["no replica took over"]);
}

fn a_postgres_without_a_manager_must_replicate_and_return_with_its_data() {
    assert_ends(POSTGRES, POSTGRES_FAILOVER, 0, &["not tested: a failover of orders"]);
    for (right, wrong, says) in [
        ("/data/primary", "/tmp/primary", "that all its replicas had"),
        ("hot_standby=on", "primary_slot_name=missing", "orders-replica-0 does not replicate"),
    ] {
        assert_ends(&POSTGRES.replace(right, wrong), POSTGRES_FAILOVER, 1, &[says]);
    }
}

fn a_smoke_test_finds_a_detached_replica_and_two_primaries_behind_one_service() {
    assert_ends(&VALKEY.replace("cart 6379", "cart 6380"), "--smoke", 1, &["cart-replica-0 does not replicate"]);
    let separate = "{apiVersion: apps/v1, kind: Deployment, metadata: {name: cache}, spec: {replicas: 2, \
        selector: {matchLabels: {app: cache}}, template: {metadata: {labels: {app: cache}}, \
        spec: {containers: [{name: redis, image: 'redis:7.0', args: [--protected-mode, 'no']}]}}}}\n---\n\
        {apiVersion: v1, kind: Service, metadata: {name: cache}, spec: {selector: {app: cache}, ports: [{port: 6379}]}}";
    assert_ends(separate, "--smoke", 1, &["the Service cache sends clients to primaries that do not share their data"]);
}

fn independent_primaries_behind_a_proxy_fail() {
    assert_ends(BALANCED, "--smoke", 1, &["the Service front sends clients to primaries"]);
}

/// One Redis, and a proxy that runs this script.
fn single_redis_behind(script: &str) -> String {
    let single = BALANCED.replace("replicas: 2", "replicas: 1");
    let (before, _) = single.split_once("command: [nc").expect("the command of the proxy is the last line");
    format!("{before}command: {}\n", serde_json::json!(["sh", "-c", script]))
}

fn a_smoke_test_finds_a_dead_proxy_in_front_of_a_single_server() {
    let manifests = single_redis_behind("exec nc -ll -p 7000 -e sh -c 'exec nc cache-0.cache 6380 2>/dev/null'");
    assert_ends(&manifests, "--smoke", 1, &["front is a proxy of cache, and closes every connection"]);
}

fn a_proxy_that_keeps_the_address_of_a_replaced_pod_fails() {
    let script = r#"until [ -n "$ip" ]; do
          ip=$( (echo CLIENT INFO; sleep 1) | nc cache-0.cache 6379 | sed -n 's/.* laddr=\([0-9.]*\):.*/\1/p')
        done
        exec nc -ll -p 7000 -e sh -c "exec nc $ip 6379 2>/dev/null""#;
    let manifests = single_redis_behind(script);
    let test = "steps: [{faults: [{kill: cache}]}]";
    let files = [("shop.yaml", manifests.as_str()), ("gauntlet-tests/replace-cache.yaml", test)];
    let ended = run(&files, "shop.yaml --only replace-cache");
    ended.assert_stdout(1, &["via-front", "front did not serve its clients"]);
    assert!(!words(&ended.stdout).contains("redis did not serve"), "{}", ended.stdout);
}

fn independent_mariadb_servers_behind_one_service_fail() {
    let contract = "{overlays: {shop: {path: shop.yaml}}, packagedPrograms: true}";
    let files = [("system.yaml", contract), ("shop.yaml", include_str!("mariadb.yaml"))];
    run(&files, ". --smoke").assert_stdout(1, &["the Service users sends clients to primaries"]);
}

fn a_client_writes_through_a_connection_pooler() {
    assert_ends(include_str!("pooled.yaml"), "--only pod.kill", 0, &["pooler replaced writes"]);
}

/// A TCP proxy named `front` that listens on `port` and forwards each connection to the address `target`.
fn proxy(port: u16, target: &str) -> String {
    include_str!("proxy.yaml").replace("PORT", &port.to_string()).replace("TARGET", target)
}

/// Checks that a client writes through a working proxy of this server, and that a proxy that dials another port fails.
fn assert_proxy_is_tested(server: &str, host: &str, port: u16) {
    let working = format!("{server}{}", proxy(port, &format!("{host}:{port}")));
    assert_ends(&working, "--only pod.kill --verbose", 0, &["via-front"]);
    let dead = format!("{server}{}", proxy(port, &format!("{host}:1")));
    assert_ends(&dead, "--smoke", 1, &["front is a proxy of", "closes every connection"]);
}

fn a_client_writes_through_a_proxy_of_etcd() {
    let (etcd, _) = include_str!("../backups/etcd.yaml").split_once("---\napiVersion: v1\nkind: Persistent").unwrap();
    assert_proxy_is_tested(etcd, "keys", 2379);
}

fn a_client_publishes_through_a_proxy_of_jetstream() {
    assert_proxy_is_tested(include_str!("jetstream.yaml"), "events", 4222);
}

fn a_client_publishes_through_a_proxy_of_nats_without_jetstream() {
    let manifests = format!("{}{}", include_str!("broker.yaml"), proxy(4222, "bus:4222"));
    assert_ends(&manifests, "--only nats.peer-loss", 0, &["front replaced writes"]);
}

fn a_proxy_that_knows_only_one_member_fails() {
    let manifests = format!("{}{}", include_str!("sentinel.yaml"), proxy(6379, "queue-0.queue:6379"));
    assert_ends(&manifests, "--only redis.failover", 1, &["front did not serve its clients"]);
}

fn a_client_writes_through_the_proxy_of_a_store_that_the_contract_lists() {
    let manifests = format!("{VALKEY}{}", proxy(6379, "cart:6379"));
    let files = [("system.yaml", include_str!("listed.yaml")), ("shop.yaml", &manifests)];
    run(&files, ". --only redis.failover --verbose").assert_stdout(0, &["via-front"]);
}

fn messages_cross_the_routes_of_nats_servers_that_have_only_a_service() {
    assert_ends(include_str!("broker.yaml"), "--only nats.peer-loss", 0, &["PASSED"]);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        an_empty_primary_that_wipes_its_replica_fails,
        #[slow]
        a_smoke_test_finds_a_detached_replica_and_two_primaries_behind_one_service,
        #[slow]
        a_valkey_without_sentinel_passes_if_its_replica_attaches,
        #[slow]
        a_declared_replica_that_runs_as_a_primary_fails_whatever_its_name,
        #[slow]
        a_contract_that_lists_only_the_primary_keeps_its_replica_tested,
        #[slow]
        sentinels_in_a_workload_of_their_own_must_promote_a_replica,
        #[slow]
        a_postgres_without_a_manager_must_replicate_and_return_with_its_data,
        #[slow]
        independent_primaries_behind_a_proxy_fail,
        #[slow]
        a_smoke_test_finds_a_dead_proxy_in_front_of_a_single_server,
        #[slow]
        a_proxy_that_keeps_the_address_of_a_replaced_pod_fails,
        #[slow]
        independent_mariadb_servers_behind_one_service_fail,
        #[slow]
        a_client_writes_through_a_connection_pooler,
        #[slow]
        a_proxy_that_knows_only_one_member_fails,
        #[slow]
        a_client_writes_through_a_proxy_of_etcd,
        #[slow]
        a_client_publishes_through_a_proxy_of_jetstream,
        #[slow]
        a_client_publishes_through_a_proxy_of_nats_without_jetstream,
        #[slow]
        a_client_writes_through_the_proxy_of_a_store_that_the_contract_lists,
        #[slow]
        messages_cross_the_routes_of_nats_servers_that_have_only_a_service,
    ]
}
