//! Tests that an experiment on a data store also checks the application that uses the store.

use super::drains::{assert_run, jetstream};

const OPTIONS: &str = "--only nats.peer-loss --get http://orders:8080/cgi-bin/order";

fn with_servers(servers: &str) -> String {
    let application = include_str!("application.yaml").replace("nats-0 nats-1 nats-2", servers);
    format!("{}---\n{application}", jetstream(2))
}

fn an_application_that_knows_every_server_passes() {
    assert_run(&with_servers("nats-0 nats-1 nats-2"), OPTIONS, 0, &["orders"]);
}

fn an_application_that_knows_one_server_fails_while_that_is_down() {
    assert_run(&with_servers("nats-1"), OPTIONS, 1, &["requests to orders failed while nats-1 is down"]);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        #[slow]
        an_application_that_knows_every_server_passes,
        #[slow]
        an_application_that_knows_one_server_fails_while_that_is_down,
    ]
}
