//! Tests that the verdict of a run reflects what the run could not test.

use crate::support::{Ended, Place};
use serde_json::json;

const REDIS: &str = "redis-server --protected-mode no --appendonly yes --dir /claim";

/// A StatefulSet that runs a script, with a PVC at `/claim` and a Service.
fn server(name: &str, image: &str, port: u16, script: &str) -> String {
    let labels = json!({"app": name});
    let container = json!({"name": name, "image": image, "command": ["sh", "-c", script],
        "ports": [{"containerPort": port}], "readinessProbe": {"tcpSocket": {"port": port}, "periodSeconds": 1},
        "volumeMounts": [{"name": "data", "mountPath": "/claim"}]});
    let pvc = json!({"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}});
    let set = json!({"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": name},
        "spec": {"serviceName": name, "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": {"containers": [container]}},
            "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": pvc}]}});
    let service = json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": name},
        "spec": {"selector": labels, "ports": [{"port": port}]}});
    format!("---\n{set}\n---\n{service}\n")
}

/// A Redis server that refuses writes from Gauntlet's client.
fn locked() -> String {
    server("locked", "redis:7", 6379, &format!("exec {REDIS} --user default on nopass +@all -@write"))
}

fn run(manifests: &str, options: &str) -> Ended {
    Place::with_files(&[("shop.yaml", manifests)])
        .run_line(&format!("run shop.yaml --nodes 1 --ideal --parallel 1 {options}"))
}

#[track_caller]
pub(super) fn assert_ends(manifests: &str, options: &str, code: i32, says: &[&str]) {
    live_test::require_root();
    run(manifests, options).assert_stdout(code, says);
}

fn a_scenario_that_is_named_in_full_has_to_run() {
    for (only, code, says) in [
        ("nats.peer-loss", 3, "INCONCLUSIVE: 1 passed, 1 inconclusive"),
        ("nats.peer-loss --allow-empty", 0, "PASSED: 1 passed, 1 skipped"),
        ("nats.peer", 0, "PASSED: 1 passed, 1 skipped"),
    ] {
        run(&locked(), &format!("--only deployment.manifests,{only}")).assert_stdout(code, &[says]);
    }
}

fn a_store_that_cannot_be_tested_makes_its_scenarios_inconclusive() {
    let says = ["locked is not tested: it accepts no write", "--expect-failure 'coverage.complete=", "1 inconclusive"];
    assert_ends(&locked(), "--only pod.kill", 3, &says);
    let without_slots = server("locked", "redis:7", 6379, &format!("exec {REDIS} --cluster-enabled yes"));
    assert_ends(&without_slots, "--only redis.failover --allow-empty", 3, &says);
}

fn the_table_tells_verified_data_from_untested_data() {
    let manifests = [
        locked(),
        server("primary", "redis:7", 6379, &format!("exec {REDIS}")),
        server("replica", "redis:7", 6379, &format!("exec {REDIS} --replicaof primary 6379")),
        server("ledger", "busybox:1.36", 7000, "mkdir /books; date > /books/journal; exec httpd -f -p 7000"),
    ];
    let says = [
        "writes verified kill",
        "TCP only not tested kill",
        "warning: ledger writes to /books, which is on no PVC, while its PVC at /claim stays empty",
        "- locked is not tested (expected: later)",
        "PASSED: 1 passed, 1 warning, 2 parts not tested",
    ];
    assert_ends(&manifests.concat(), "--only pod.kill --expect-failure coverage.complete=later", 0, &says);
}

fn a_service_that_only_answers_500_has_not_been_seen_to_serve() {
    let answer = r"HTTP/1.1 500 Internal Server Error\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";
    let script = format!(r#"exec nc -ll -p 8080 -e sh -c "read -r line; printf '{answer}'; cat >/dev/null""#);
    let manifests = server("web", "busybox:1.36", 8080, &script);
    assert_ends(&manifests, "--smoke", 3, &["web answers every request with 500", "--get URL"]);
}

fn a_service_whose_run_time_label_never_appears_is_a_warning() {
    let leader = "---
{apiVersion: v1, kind: Service, metadata: {name: leader},
  spec: {selector: {app: web, leads: 'true'}, ports: [{port: 80}]}}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: web},
  roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: edit},
  subjects: [{kind: ServiceAccount, name: default}]}";
    let manifests = server("web", "busybox:1.36", 80, "exec httpd -f -p 80") + leader;
    let says = ["Service leader has no endpoints, because no ready pod has the label leads=true"];
    assert_ends(&manifests, "--smoke", 0, &says);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        a_scenario_that_is_named_in_full_has_to_run,
        #[slow]
        a_store_that_cannot_be_tested_makes_its_scenarios_inconclusive,
        #[slow]
        the_table_tells_verified_data_from_untested_data,
        #[slow]
        a_service_that_only_answers_500_has_not_been_seen_to_serve,
        #[slow]
        a_service_whose_run_time_label_never_appears_is_a_warning,
    ]
}
