//! Tests Secrets that the manifests describe only through the objects that generate them, and workloads that depend on
//! an operator that is not installed.

use crate::support::{Ended, Place, assert_says, run_as_root};
use serde_json::json;

const SOURCES: &str = include_str!("sources.yaml");

const DATABASE: &str = "{apiVersion: db.example/v1, kind: Database, metadata: {name: stock}}\n";

fn smoke(manifests: &str) -> Ended {
    run_as_root(&[("all.yaml", manifests)], "all.yaml --smoke --nodes 1 --pull never")
}

/// A pod that is ready once this script has succeeded.
fn pod(name: &str, script: &str) -> String {
    let command = ["sh", "-ec", &format!("{script}; exec httpd -f -p 8080")];
    let probe = json!({"tcpSocket": {"port": 8080}, "periodSeconds": 1});
    let container = json!({"name": "main", "image": "busybox:1.36", "command": command, "readinessProbe": probe});
    let spec = json!({"containers": [container]});
    format!("---\n{}\n", json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec}))
}

fn lint_names_encrypted_objects_and_finds_nothing_in_their_ciphertext() {
    let ended = Place::with_files(&[("all.yaml", SOURCES)]).gauntlet(&["lint", "all.yaml"]);
    assert_says(&ended, 0, &["its values, which SOPS has encrypted"]);
}

fn pods_get_the_keys_of_sources_and_no_ciphertext() {
    assert_says(&smoke(SOURCES), 0, &["replace those that are encrypted or in a vault"]);
}

fn a_key_that_its_source_lacks_is_not_generated() {
    let ended = smoke(&SOURCES.replace("key: PASSWORD", "key: PASSWD"));
    assert_says(&ended, 1, &["deployment.ready failed", "has only PASSWORD"]);
}

fn a_dependent_of_an_absent_operator_is_inconclusive_whether_it_starts_or_not() {
    for script in ["nc -z stock-rw 5432", "nc -z stock-rw 5432 || true"] {
        let ended = smoke(&[DATABASE, &pod("web", script)].concat());
        assert_says(&ended, 3, &["depends on Database stock", "gauntlet run OPERATOR"]);
    }
}

fn an_absent_operator_explains_no_failure_of_another_workload() {
    let ended = smoke(&[DATABASE, &pod("web", "nc -z stock-rw 5432"), &pod("mailer", "false")].concat());
    assert_says(&ended, 1, &["mailer does not start"]);
}

fn an_absent_operator_does_not_excuse_a_broken_dependent() {
    let script = "nc -z stock-rw 5432 || true; echo ImportError: no name cart; false";
    assert_says(&smoke(&[DATABASE, &pod("web", script)].concat()), 1, &["web does not start", "ImportError"]);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        lint_names_encrypted_objects_and_finds_nothing_in_their_ciphertext,
        #[slow]
        pods_get_the_keys_of_sources_and_no_ciphertext,
        #[slow]
        a_key_that_its_source_lacks_is_not_generated,
        #[slow]
        a_dependent_of_an_absent_operator_is_inconclusive_whether_it_starts_or_not,
        #[slow]
        an_absent_operator_explains_no_failure_of_another_workload,
        #[slow]
        an_absent_operator_does_not_excuse_a_broken_dependent,
    ]
}
