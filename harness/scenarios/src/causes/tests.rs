//! Tests that each rule reports a cause if the observations point to that cause, and reports nothing otherwise.

use super::explain;
use crate::clients::checks::SERVICE_ANSWERS;
use crate::registry;
use gauntlet_checks::findings::FailedRequests;
use gauntlet_checks::judge::FEW_REQUESTS_FAIL;
use gauntlet_checks::kinds::{ALWAYS_A_POD, STEADY_STATE, WORKLOAD_STARTS};
use gauntlet_engine::failure::{Facts, Failure};
use gauntlet_findings::Finding;
use gauntlet_manifests::Manifest;
use gauntlet_model::Situation;
use gauntlet_recording::check::Moment;
use gauntlet_recording::timeline::{DiagnosticsFile, KubernetesEvent, Loss};
use gauntlet_recording::verdict::FaultId;
use gauntlet_recording::{Check, CheckKind, CheckResult, Control, FaultRecord, Observations, Subject};
use k8s_openapi::api::core::v1::Pod;
use serde_json::{Value, json};
use std::sync::Arc;

const CONTRACT: &str = "
name: shop
document: README
overlays: {base: {path: base, default: true}}
promises: [{id: kept, says: Nothing is lost, reference: README}]
prerequisites: {namespaces: [shop]}
workloads:
  - {name: db, kind: StatefulSet, namespace: shop, labels: {app: db}, container: db, ports: [{name: redis, port: 6379}]}
stores:
  - {name: db, kind: {redis: {appendOnly: true}}, workload: db, port: 6379, endpoints: ['db.shop.svc:6379'], promise: kept}
records:
  - {name: notes, write: {post: 'http://db.shop.svc/', body: '{value}', id: body}, read: {get: 'http://db.shop.svc/{id}', value: body}}
";

/// The fault begins 100 s after the Unix epoch. The new container starts 3 s later.
const FAULT_MS: u64 = 100_000;

/// A workload `db` with one container, and its Service.
fn objects(kind: &str, spec: Value, mut container: Value) -> Vec<Value> {
    let metadata = json!({"name": "db", "namespace": "shop"});
    let mut spec = spec;
    container["name"] = "db".into();
    spec["template"]["metadata"] = json!({"labels": {"app": "db"}});
    spec["template"]["spec"]["containers"] = json!([container]);
    let service = json!({"selector": {"app": "db"}, "ports": [{"port": 80, "targetPort": "http"}]});
    vec![
        json!({"kind": kind, "metadata": metadata, "spec": spec}),
        json!({"kind": "Service", "metadata": metadata, "spec": service}),
    ]
}

fn pod(uid: &str, restarts: i32) -> Arc<Pod> {
    let status = json!({
        "name": "db",
        "containerID": uid,
        "ready": false,
        "restartCount": restarts,
        "image": "",
        "imageID": "",
        "state": {"running": {"startedAt": "1970-01-01T00:01:43Z"}},
    });
    let metadata = json!({"name": "db-0", "namespace": "shop", "uid": uid, "labels": {"app": "db"}});
    let spec = json!({"containers": [], "nodeName": "node-1"});
    Arc::new(
        serde_json::from_value(json!({"metadata": metadata, "spec": spec, "status": {"containerStatuses": [status]}}))
            .unwrap(),
    )
}

fn file(path: &str, text: &str) -> DiagnosticsFile {
    DiagnosticsFile { path: format!("diagnostics/a/{path}"), bytes: 1, excerpt: text.to_owned(), truncated: false }
}

fn check(kind: impl Into<CheckKind>, subject: Subject) -> Check {
    Check::new("a", kind, "kept").about(subject)
}

/// Explains a failed check, and returns the explanation as lines: the lost writes, each cause with its field, and the
/// logs.
fn explained(objects: &[Value], result: CheckResult, facts: &Facts) -> Vec<String> {
    let contract = registry::parse("system.yaml", CONTRACT).unwrap();
    let manifests = &Manifest::rendered(objects);
    let window = json!({"from_us": FAULT_MS * 1000, "to_us": FAULT_MS * 1000});
    let target = json!({"namespace": "shop", "workload": "web", "pods": ["web-0"], "impact": "killed", "replicas": 1,
        "remaining": 0, "window": window});
    let interval = json!({"kind": "stop", "window": window, "effective_us": 0, "targets": [target]});
    let fault = FaultRecord {
        at_ms: FAULT_MS,
        interval: Some(serde_json::from_value(interval).unwrap()),
        ..FaultRecord::new(FaultId::new("stop", 1), "stop node-1", Control::NotRun)
    };
    let observations = &Observations { faults: vec![fault], checks: vec![result], ..Observations::default() };
    let deployment = contract.for_overlay(None).unwrap();
    let mut lines = Vec::new();
    for explanation in explain(Failure { deployment, manifests, endpoints: &[], observations, facts }) {
        lines.extend(explanation.lost.map(|lost| lost.message));
        lines.extend(explanation.causes.into_iter().map(|cause| {
            format!(
                "{} @ {}",
                cause.finding.map(|finding| finding.message).unwrap_or_default(),
                cause.field.map(|field| field.path).unwrap_or_default()
            )
        }));
        lines.extend(explanation.logs);
    }
    lines
}

fn lost(mount_path: &str, others_before: usize) -> Vec<String> {
    let pvcs = json!({"volumeClaimTemplates": [{"metadata": {"name": "data"}}]});
    let objects = objects("StatefulSet", pvcs, json!({"volumeMounts": [{"name": "data", "mountPath": mount_path}]}));
    let loss = Loss {
        from_ms: 98_000,
        to_ms: 99_900,
        per_second: vec![20, 20],
        others_before,
        others_among: 0,
        next_ms: Some(105_000),
    };
    let result = check("writes", Subject::client("db")).failed(Finding::quote("lost"));
    let files = vec![
        file("stores/shop.db-0.txt", "# CONFIG GET dir\ndir\n/data\n"),
        file("logs/gone/shop.db-0.db.old.log", "bye"),
    ];
    let facts = Facts { before: vec![pod("old", 0)], after: vec![pod("new", 0)], files, ..Facts::default() };
    explained(&objects, result.at_moment(Moment { loss: Some(loss), ..Moment::default() }), &facts)
}

#[test]
fn writes_that_went_with_a_pod_lead_to_the_mount_beside_its_directory() {
    let cause = "db keeps its data in /data, which is on no volume; its volume is mounted at /database @ \
                 containers[db].volumeMounts[data].mountPath";
    let log = "diagnostics/a/logs/gone/shop.db-0.db.old.log";
    assert_eq!(lost("/database", 0), ["everything written before the pod db-0 was replaced", cause, log]);
}

#[test]
fn a_directory_is_not_blamed_if_it_is_on_a_pvc_or_earlier_writes_are_left() {
    assert_eq!(lost("/data", 0).len(), 2);
    let partly = lost("/database", 500);
    assert_eq!(partly[0], "40 of the 40 writes from 2 s to 0.1 s before the start of the fault `stop node-1`");
    assert_eq!(partly.len(), 2);
}

#[test]
fn an_application_is_blamed_only_if_the_loss_ends_with_its_pod_and_no_volume_outlasts_that() {
    for (volume, to_ms, expected) in [("emptyDir", 99_900, 1), ("hostPath", 99_900, 0), ("emptyDir", 90_000, 0)] {
        let spec = json!({"template": {"spec": {"volumes": [{"name": "spool", volume: {}}]}}});
        let mut objects = objects("Deployment", spec, json!({"volumeMounts": [{"name": "spool"}]}));
        objects[0]["metadata"]["name"] = "web".into();
        let next_ms = Some(to_ms + 1000);
        let loss = Loss { from_ms: 0, to_ms, per_second: vec![20], others_before: 9, others_among: 0, next_ms };
        let result = check("writes", Subject::client("notes")).failed(Finding::quote("lost"));
        let result = result.at_moment(Moment { loss: Some(loss), ..Moment::default() });
        let lines = explained(&objects, result, &Facts::default());
        let causes = lines.iter().filter(|line| line.ends_with("or in an emptyDir volume (spool) @ volumes"));
        assert_eq!(causes.count(), expected, "{lines:?}");
    }
}

#[test]
fn records_have_the_log_of_the_pod_that_serves_them_although_no_fault_has_hit_it() {
    let result = check("writes", Subject::client("notes")).failed(Finding::quote("lost"));
    let files = vec![file("logs/shop.db-0.db.log", "unknown host")];
    let facts = Facts { after: vec![pod("a", 0)], files, ..Facts::default() };
    let lines = explained(&objects("Deployment", json!({}), json!({})), result, &facts);
    assert_eq!(lines, ["diagnostics/a/logs/shop.db-0.db.log"]);
}

#[test]
fn a_pod_that_came_and_went_during_the_scenario_has_its_log() {
    let mut objects = objects("Deployment", json!({}), json!({}));
    objects[0]["metadata"]["name"] = "web".into();
    let result = check("writes", Subject::client("notes")).failed(Finding::quote("lost"));
    let facts = Facts { files: vec![file("logs/gone/shop.web-0.web.log", "falling back")], ..Facts::default() };
    assert_eq!(explained(&objects, result, &facts), ["diagnostics/a/logs/gone/shop.web-0.web.log"]);
}

#[test]
fn a_pod_that_keeps_the_system_from_recovering_has_its_log() {
    let result = Check::new("a", STEADY_STATE, "kept").failed(Finding::quote("not ready"));
    let facts =
        Facts { after: vec![pod("a", 0)], files: vec![file("logs/shop.db-0.db.log", "locked")], ..Facts::default() };
    let lines = explained(&objects("Deployment", json!({}), json!({})), result, &facts);
    assert_eq!(lines, ["diagnostics/a/logs/shop.db-0.db.log"]);
}

#[test]
fn a_probe_is_blamed_only_if_its_container_does_not_crash_by_itself() {
    let objects = objects("Deployment", json!({}), json!({"readinessProbe": {"httpGet": {}}}));
    let [namespace, about, reason, message] =
        ["shop", "Pod/db-0", "Unhealthy", "Readiness probe failed: status 404"].map(str::to_owned);
    let events = vec![KubernetesEvent { namespace, about, reason, message, warning: true, count: 3 }];
    let result = check(WORKLOAD_STARTS, Subject::workload("db")).failed(Finding::quote("not ready"));
    let causes_with = |restarts| {
        explained(
            &objects,
            result.clone(),
            &Facts { after: vec![pod("a", restarts)], events: events.clone(), ..Facts::default() },
        )
    };
    assert_eq!(
        causes_with(0),
        ["the readiness probe of the container db keeps it from being ready: \
          status 404 @ containers[db].readinessProbe"]
    );
    assert_eq!(causes_with(2), [""; 0]);
}

#[test]
fn a_read_only_root_is_blamed_only_if_the_container_has_died_of_it() {
    let objects = objects("Deployment", json!({}), json!({"securityContext": {"readOnlyRootFilesystem": true}}));
    let result = check(WORKLOAD_STARTS, Subject::workload("db")).failed(Finding::quote("crashes"));
    let mut crashed = json!(*pod("a", 2));
    crashed["status"]["containerStatuses"][0]["lastState"] =
        json!({"terminated": {"exitCode": 1, "finishedAt": "1970-01-01T00:01:40Z"}});
    let crashed: Arc<Pod> = Arc::new(serde_json::from_value(crashed).unwrap());
    for (second, log, causes) in [
        (40, "cannot write /x: Read-only file system", 1),
        (40, "OSError: Read-only file system: '/x'\n  at save\nexit status 1", 1),
        (20, "cannot write /x: Read-only file system", 0),
        (40, "warning: cannot write /x: Read-only file system", 0),
        (40, "cannot write /x: Read-only file system\nfatal: no database", 0),
        (40, "cannot write /x: Read-only file system\nlistening", 0),
        (40, "bad option", 0),
    ] {
        let log: String = log.lines().map(|line| format!("1970-01-01T00:01:{second}.5Z {line}\n")).collect();
        let facts = Facts {
            after: vec![crashed.clone()],
            files: vec![file("logs/shop.db-0.db.previous.log", &log)],
            ..Facts::default()
        };
        let lines = explained(&objects, result.clone(), &facts);
        assert_eq!(
            lines.iter().filter(|line| line.ends_with("securityContext.readOnlyRootFilesystem")).count(),
            causes,
            "{lines:?}"
        );
    }
}

#[test]
fn failed_requests_lead_to_the_strategy_the_node_or_the_missing_hook() {
    let bursts = Finding::from(FailedRequests { failed: 3, of: 90, limit_percent: 0.0, in_short_bursts: true });
    let recreate = json!({"replicas": 2, "strategy": {"type": "Recreate"}});
    let hook = json!({"lifecycle": {"preStop": {"sleep": {}}}});
    let two = json!({"replicas": 2});
    for (spec, container, kind, situation, field) in [
        (&recreate, &hook, ALWAYS_A_POD, Situation::Restarted, Some("spec.strategy")),
        (&two, &json!({}), FEW_REQUESTS_FAIL, Situation::Restarted, Some("containers[db].lifecycle.preStop")),
        (&two, &hook, FEW_REQUESTS_FAIL, Situation::Restarted, None),
        (&two, &json!({}), FEW_REQUESTS_FAIL, Situation::NodeLost, Some("template.spec.topologySpreadConstraints")),
    ] {
        let result = check(kind, Subject::client("db")).when(situation).failed(bursts.clone());
        let facts = Facts { before: vec![pod("a", 0)], ..Facts::default() };
        let lines = explained(&objects("Deployment", spec.clone(), container.clone()), result, &facts);
        assert_eq!(
            lines.iter().filter_map(|line| line.rsplit(" @ ").next()).collect::<Vec<_>>(),
            Vec::from_iter(field)
        );
    }
}

#[test]
fn failed_requests_lead_to_a_service_only_if_it_publishes_unready_pods() {
    let failed = FailedRequests { failed: 30, of: 90, limit_percent: 15.0, in_short_bursts: false };
    let result = check(FEW_REQUESTS_FAIL, Subject::client("db")).when(Situation::NodeLost).failed(failed);
    for publishes in [true, false] {
        let mut objects = objects("StatefulSet", json!({"replicas": 3}), json!({}));
        objects[1]["spec"]["publishNotReadyAddresses"] = publishes.into();
        let lines = explained(&objects, result.clone(), &Facts::default());
        assert_eq!(lines.iter().any(|line| line.contains("spec.publishNotReadyAddresses")), publishes, "{lines:?}");
    }
}

#[test]
fn a_silent_service_leads_to_its_target_port_only_if_no_container_has_it() {
    let result = check(SERVICE_ANSWERS, Subject::client("db")).failed(Finding::quote("refused"));
    let causes_with = |port| {
        let objects = objects("Deployment", json!({}), json!({"ports": [{"name": port, "containerPort": 8080}]}));
        explained(&objects, result.clone(), &Facts::default())
    };
    assert_eq!(
        causes_with("web"),
        ["Service db: no container of its pods has a port named http @ spec.ports[0].targetPort"]
    );
    assert_eq!(causes_with("http"), [""; 0]);
}

#[test]
fn a_denied_request_points_to_the_role_of_its_account() {
    let mut denied = Finding::quote("denied");
    denied.values.extend([("request", "get leases"), ("account", "db")].map(|(key, value)| (key.into(), value.into())));
    let findings = [("Deployment db".to_owned(), vec![denied])].into();
    let result = Check::new("a", "calls", "kept").failed(crate::inspections::deployment::InManifests { findings });
    let mut objects = objects("Deployment", json!({}), json!({}));
    let unbound = explained(&objects, result.clone(), &Facts::default()).join("\n");
    assert!(
        unbound.contains("no role of the manifests is bound") && unbound.contains("serviceAccountName"),
        "{unbound}"
    );
    let metadata = json!({"name": "reader", "namespace": "shop"});
    objects.push(json!({"kind": "Role", "metadata": metadata}));
    objects.push(json!({"kind": "RoleBinding", "metadata": metadata, "subjects": [{"name": "db"}],
        "roleRef": {"kind": "Role", "name": "reader"}}));
    let bound = explained(&objects, result, &Facts::default()).join("\n");
    assert!(bound.contains("lack this permission") && bound.ends_with("@ rules"), "{bound}");
}
