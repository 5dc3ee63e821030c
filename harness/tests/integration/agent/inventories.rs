//! Tests that the inventory of a real server lists the application's data, but not Gauntlet's test data.

use std::process::Command;

use super::{AGENT, PROGRAM};
use gauntlet_recording::inventory::Inventory;
use gauntlet_recording::inventory::row_sample::RowSample;
use test_servers::{etcd, nats, postgres, redis, stdout_of};

/// Writes the test dataset, and returns a line for each item of the inventory.
fn items(protocol: &str, env: &[(String, String)]) -> Vec<String> {
    stdout_of(Command::new(PROGRAM).args(["agent", "store", protocol, "seed", "--cycle", "1"]).envs(env.to_vec()));
    let inventory: Inventory = serde_json::from_value(AGENT.json(&["store", protocol, "inventory"], env)).unwrap();
    let mut lines: Vec<String> = inventory
        .items
        .iter()
        .map(|item| format!("{:?} {} {} {:?}", item.kind, item.path(), item.size, item.retention))
        .collect();
    lines.sort();
    lines
}

fn postgres_lists_tables_sequences_and_large_objects() {
    let server = postgres::Server::start();
    server.query(
        "CREATE TABLE orders (id serial); INSERT INTO orders SELECT FROM generate_series(1, 7);
        CREATE UNLOGGED TABLE recent AS TABLE orders; CREATE VIEW every_order AS TABLE orders; SELECT lo_create(0)",
    );
    let expected = [
        "Database postgres 2 Permanent",
        "LargeObjects postgres/large objects 1 Permanent",
        "Sequence postgres/public.orders_id_seq 7 Permanent",
        "Table postgres/public.orders 7 Permanent",
        "Table postgres/public.recent 7 Cache",
    ];
    assert_eq!(items("postgres", &server.env()), expected);
}

fn postgres_samples_rows_by_their_primary_key_if_they_have_one() {
    let server = postgres::Server::start();
    server.query(
        "CREATE TABLE keyed (id int PRIMARY KEY, online bool); INSERT INTO keyed VALUES (1, true), (2, true);
        CREATE TABLE plain AS TABLE keyed",
    );
    let samples = || -> Vec<RowSample> {
        let printed = AGENT.json(&["store", "postgres", "inventory", "--samples"], &server.env());
        let inventory: Inventory = serde_json::from_value(printed).unwrap();
        inventory.items.into_iter().map(|item| item.sample).filter(|sample| !sample.is_empty()).collect()
    };
    let before = samples();
    server.query("UPDATE keyed SET online = false WHERE id = 1; UPDATE plain SET online = false WHERE id = 1");
    let unchanged: Vec<usize> = before.iter().zip(samples()).map(|(old, new)| (&old.0 & &new.0).len()).collect();
    assert_eq!(unchanged, [2, 1]);
}

fn redis_lists_key_spaces_without_the_names_of_keys() {
    let server = redis::Single::start();
    for command in [
        "MSET cart:alice 1 cart:bob 1 9f3b2 1",
        "SET cart:carol 1 EX 600",
        "RPUSH jobs a b c",
        "LPOP jobs",
        "-n 3 HSET user:1 name a mail b",
    ] {
        server.cli(&Vec::from_iter(command.split(' ')));
    }
    let expected = [
        "Collections db0/jobs 2 MaybeConsumed",
        "Collections db3/user:* 2 Permanent",
        "ExpiringKeys db0/cart:* 1 Cache",
        "Keys db0/(other keys) 1 Permanent",
        "Keys db0/cart:* 2 Permanent",
    ];
    assert_eq!(items("redis", &server.env()), expected);
}

fn nats_lists_streams_buckets_and_durable_consumers() {
    let server = nats::Nats::single();
    for command in [
        "stream add ORDERS --subjects orders.* --defaults",
        "consumer add ORDERS billing --pull --deliver all --defaults",
        "request orders.new first",
        "kv add settings",
        "kv put settings mode fast",
    ] {
        stdout_of(AGENT.command(&["nats"]).args(server.options()).args(command.split(' ')));
    }
    let expected =
        ["Bucket KV_settings 1 Permanent", "Consumer ORDERS/billing 0 Consumed", "Stream ORDERS 1 Permanent"];
    assert_eq!(items("nats", &server.env()), expected);
}

fn etcd_lists_key_spaces_and_takes_keys_with_a_lease_for_a_cache() {
    let server = etcd::Cluster::start(1);
    let env = server.env();
    let etcdctl = |command: &str| {
        stdout_of(
            Command::new("etcdctl").env("ETCDCTL_API", "3").args(["--endpoints", &env[0].1]).args(command.split(' ')),
        )
    };
    let granted = etcdctl("lease grant 600");
    etcdctl(&format!("put /locks/leader me --lease {}", granted.split(' ').nth(1).unwrap()));
    etcdctl("put /config/a 1");
    etcdctl("put /config/b 1");
    assert_eq!(items("etcd", &env), ["ExpiringKeys /locks/* 1 Cache", "Keys /config/* 2 Permanent"]);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        postgres_lists_tables_sequences_and_large_objects,
        postgres_samples_rows_by_their_primary_key_if_they_have_one,
        redis_lists_key_spaces_without_the_names_of_keys,
        nats_lists_streams_buckets_and_durable_consumers,
        etcd_lists_key_spaces_and_takes_keys_with_a_lease_for_a_cache,
    ]
}
