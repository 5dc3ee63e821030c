//! Tests that Gauntlet connects to stores that require TLS or a login with the credentials that the deployment's own
//! workloads use.

use crate::support::Place;
use std::process::Command;

const DIRECTORY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/integration/live/credentials");

/// A regular expression that matches the passwords in the test manifests. No report may contain a match.
const SECRETS: &str = "orchard|quince-meadow|made-up-[0-9]";

fn assert_ends(file: &str, code: i32, says: &[&str]) {
    live_test::require_root();
    let place = Place::new();
    let path = format!("{DIRECTORY}/{file}");
    let ended = place.gauntlet(&["run", &path, "--only", "pod.kill", "--nodes", "1", "--ideal", "--verbose"]);
    ended.assert_stdout(code, says);
    let found = Command::new("grep").args(["-rE", SECRETS]).arg(place.path("reports")).output().unwrap();
    assert_eq!(found.status.code(), Some(1), "{found:?}");
}

fn a_redis_is_used_with_the_certificate_and_the_restricted_user_of_its_caller() {
    assert_ends("", 0, &["writes lost (orders) 0", "clients use TLS with orders"]);
}

fn other_stores_are_used_with_generated_certificates_or_the_credentials_of_a_contract() {
    let says = ["TLS with events", "TLS with ledger", "TLS with locks", "TLS with users", "locked replaced writes"];
    assert_ends("others", 0, &says);
}

fn a_store_without_known_credentials_is_inconclusive() {
    let says = ["locked is not tested: none of the credentials", "credentials: [{workload: locked, user: <name>"];
    assert_ends("others/deploy/locked.yaml", 3, &says);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        a_redis_is_used_with_the_certificate_and_the_restricted_user_of_its_caller,
        #[slow]
        other_stores_are_used_with_generated_certificates_or_the_credentials_of_a_contract,
        #[slow]
        a_store_without_known_credentials_is_inconclusive,
    ]
}
