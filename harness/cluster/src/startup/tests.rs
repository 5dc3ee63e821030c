//! Tests of when a startup problem counts as permanent.

use super::fixtures::{container, job_pod, replica, shared, status};
use super::standstill::ready_within;
use super::*;
use kube::api::DynamicObject;
use serde_json::{Value, json};
use std::sync::Arc;

const POD: &str = "web-5d-a";

/// Builds a snapshot with two Deployments: `web`, whose only container has the status `container`, and `db`, which is
/// ready if `is_db_ready`.
fn snapshot(container: &Value, is_db_ready: bool) -> Snapshot {
    let deployment = |name: &str, ready: i32| {
        let template =
            json!({"spec": {"containers": [{"name": "main", "envFrom": [{"configMapRef": {"name": "settings"}}]}]}});
        let object = json!({"metadata": {"name": name, "namespace": "shop", "generation": 1},
            "spec": {"replicas": 1, "selector": {}, "template": template},
            "status": {"observedGeneration": 1, "replicas": 1, "updatedReplicas": 1, "readyReplicas": ready}});
        shared(object)
    };
    let web = replica(POD, "web", "5d", json!({}), json!({"containerStatuses": [container]}));
    let db = replica("db-5d-a", "db", "5d", json!({}), status(None, is_db_ready, &[]));
    let deployments = vec![deployment("web", 0), deployment("db", i32::from(is_db_ready))];
    Snapshot { deployments, pods: vec![web, db], ..Snapshot::default() }
}

fn waiting(reason: &str, restarts: i32) -> Value {
    json!({"name": "main", "image": "shop:1", "imageID": "", "ready": false, "restartCount": restarts,
        "state": {"waiting": {"reason": reason}}, "lastState": {"terminated": {"exitCode": 3}}})
}

fn running(restarts: i32) -> Value {
    json!({"name": "main", "image": "shop:1", "imageID": "", "ready": false, "restartCount": restarts,
        "state": {"running": {}}})
}

fn both() -> Vec<WorkloadRef> {
    let object = |name: &str| json!({"kind": "Deployment", "metadata": {"name": name, "namespace": "shop"}});
    workloads(&[object("web"), object("db"), json!({"kind": "Service", "metadata": {"name": "web"}})])
}

fn seconds(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

/// The causes that count as permanent after the observations in `looks`. Each observation has its time in seconds, the
/// state of the container, and whether the database is ready.
fn certain(is_simulated: bool, existing: &Existing, looks: &[(u64, &Value, bool)]) -> Vec<StartupCause> {
    let workloads = both();
    let start = Instant::now();
    let mut startup = Startup::new(is_simulated, seconds(300));
    let mut found = Vec::new();
    for (at, container, is_db_ready) in looks {
        let snapshot = snapshot(container, *is_db_ready);
        let problems = problems(&workloads, &snapshot, existing);
        found = startup.permanent_problems(start + seconds(*at), &workloads, &snapshot, &problems);
    }
    found.into_iter().map(|problem| problem.cause).collect()
}

#[test]
fn a_crash_loop_is_certain_after_a_crash_beside_everything_else() {
    let crash = |restarts| waiting("CrashLoopBackOff", restarts);
    let one = crash(1);
    let two = crash(2);
    let three = crash(3);
    let four = crash(4);
    let none = Existing::default();
    let cause = |restarts| vec![StartupCause::CrashLoop { restarts, exit_code: Some(3) }];
    assert_eq!(certain(false, &none, &[(0, &one, true), (9, &two, true)]), cause(2));
    // The container may have been waiting for the database.
    assert_eq!(certain(false, &none, &[(0, &two, false), (9, &three, false)]), []);
    assert_eq!(certain(false, &none, &[(0, &two, false), (9, &three, true)]), []);
    assert_eq!(certain(false, &none, &[(0, &two, false), (9, &three, true), (30, &four, true)]), cause(4));
}

#[test]
fn a_crash_loop_is_not_certain_while_another_replica_starts() {
    for (other, at, is_certain) in
        [(running(2), 9, false), (running(2), 70, true), (waiting("CrashLoopBackOff", 2), 9, true)]
    {
        let workloads = both();
        let start = Instant::now();
        let mut startup = Startup::new(false, seconds(300));
        let mut found = vec![];
        for (at, restarts) in [(0, 1), (at, 2)] {
            let mut replica = Pod::clone(&snapshot(&other, true).pods[0]);
            replica.metadata.name = Some("web-5d-b".to_owned());
            let mut snapshot = snapshot(&waiting("CrashLoopBackOff", restarts), true);
            snapshot.pods.push(Arc::new(replica));
            let problems = problems(&workloads, &snapshot, &Existing::default());
            found = startup.permanent_problems(start + seconds(at), &workloads, &snapshot, &problems);
        }
        assert_eq!(!found.is_empty(), is_certain, "{other} after {at} s");
    }
}

#[test]
fn a_crash_loop_with_stale_dns_answers_is_certain_only_after_they_have_expired() {
    for (kind, expected) in [(DelayKind::DnsCache, Some(71)), (DelayKind::ImagePull, Some(11))] {
        let workloads = both();
        let start = Instant::now();
        let mut startup = Startup::new(true, seconds(300));
        let met = [Delay { kind, of: "db.shop.svc".to_owned(), us: 9 }];
        let is_certain = |(at, restarts): &(u64, i32)| {
            let now = start + seconds(*at);
            let snapshot = snapshot(&waiting("CrashLoopBackOff", *restarts), true);
            let problems = problems(&workloads, &snapshot, &Existing::default());
            let certain = startup.permanent_problems(now, &workloads, &snapshot, &problems);
            certain.iter().any(|problem| !startup.is_tolerated(now, problem, &met))
        };
        let found = [(0, 1), (11, 2), (12, 2), (31, 3), (45, 3), (71, 4)].into_iter().find(is_certain);
        assert_eq!(found.map(|(at, _)| at), expected, "{kind:?}");
    }
}

#[test]
fn a_crash_loop_is_certain_once_starting_workloads_stall() {
    let crash = |restarts| waiting("CrashLoopBackOff", restarts);
    let one = crash(1);
    let two = crash(2);
    let three = crash(3);
    for (is_simulated, looks, expected) in [
        (true, [(0, &one, false), (59, &two, false)], None),
        (true, [(0, &one, false), (60, &two, false)], Some(2)),
        // The container has not been restarted since the database stalled.
        (true, [(0, &two, false), (60, &two, false)], None),
        (true, [(0, &two, false), (60, &three, false)], Some(3)),
        // The database has come up, and the container may have been waiting for it.
        (true, [(0, &one, false), (60, &two, true)], None),
        // Programs that were pulled may take long to start.
        (false, [(0, &one, false), (250, &two, false)], None),
    ] {
        let causes = certain(is_simulated, &Existing::default(), &looks);
        let expected = expected.map(|restarts| StartupCause::CrashLoop { restarts, exit_code: Some(3) });
        assert_eq!(causes, Vec::from_iter(expected), "{is_simulated} {looks:?}");
    }
}

#[test]
fn a_pod_has_the_time_that_its_probes_allow_to_become_ready() {
    for (state, startup, readiness, expected) in [
        ("running", json!(null), json!({}), 60),
        ("running", json!(null), json!({"periodSeconds": 1}), 60),
        ("running", json!(null), json!({"initialDelaySeconds": 20, "periodSeconds": 5, "failureThreshold": 4}), 60),
        ("running", json!({"failureThreshold": 30}), json!({}), 330),
        ("waiting", json!(null), json!({}), 60),
    ] {
        let spec = json!({"containers": [{"name": "main", "startupProbe": startup, "readinessProbe": readiness}]});
        let pod = replica(POD, "web", "5d", spec, status(None, false, &[container(json!({state: {}}), false)]));
        assert_eq!(ready_within(&pod), seconds(expected), "{state} {startup} {readiness}");
    }
}

/// The stalled workloads at each of the `looks` at a running container. A look has its time in seconds, and the restart
/// count.
fn stalled<const N: usize>(mut startup: Startup, looks: [(u64, i32); N]) -> [Vec<Problem>; N] {
    let start = Instant::now();
    looks.map(|(at, restarts)| {
        let snapshot = snapshot(&running(restarts), true);
        startup.stalled_problems(start + seconds(at), &both(), &snapshot, &Existing::default())
    })
}

#[test]
fn not_ready_reports_the_time_since_the_start() {
    let [first, second, found] = stalled(Startup::new(true, seconds(300)), [(0, 0), (50, 1), (110, 1)]);
    assert!(first.is_empty() && second.is_empty());
    assert!(matches!(found[0].cause, StartupCause::NotReady { after_us: 110_000_000, .. }), "{found:?}");
}

#[test]
fn on_a_simulated_cluster_a_probe_has_a_minute_to_succeed() {
    let startup = |is_simulated| Startup::new(is_simulated, seconds(300));
    assert_eq!(stalled(startup(true), [(0, 0), (59, 0)])[1], []);
    let [_, found] = stalled(startup(true), [(0, 0), (60, 0)]);
    assert_eq!(found.iter().map(|problem| &problem.workload.name).collect::<Vec<_>>(), ["web"]);
    assert_eq!(stalled(startup(true), [(0, 0), (59, 1), (60, 1)])[2], []);
    // Programs that were pulled may take long to start.
    assert_eq!(stalled(startup(false), [(0, 0), (250, 0)])[1], []);
}

#[test]
fn an_unknown_program_may_take_minutes_to_start() {
    let workloads = both();
    let start = Instant::now();
    let none = Existing::default();
    let new = || Startup::new(true, seconds(300)).with_unknown_programs(true);
    assert_eq!(stalled(new(), [(0, 0), (250, 0)]).concat(), []);
    let mut startup = new();
    for (at, restarts, is_certain) in [(0, 1, false), (80, 3, false), (150, 4, true)] {
        let snapshot = snapshot(&waiting("CrashLoopBackOff", restarts), false);
        let certain = startup.permanent_problems(
            start + seconds(at),
            &workloads,
            &snapshot,
            &problems(&workloads, &snapshot, &none),
        );
        assert_eq!(!certain.is_empty(), is_certain, "after {at} s beside a database that is starting");
    }
}

#[test]
fn a_missing_object_is_certain_within_seconds() {
    let mut existing = Existing::default();
    existing.insert("ConfigMap", &[]);
    let creating = waiting("ContainerCreating", 0);
    let looks = [(0, &creating, false), (4, &creating, false)];
    assert_eq!(certain(false, &existing, &looks), []);
    let missing = StartupCause::MissingObject { object: "ConfigMap settings".into() };
    // Both Deployments refer to the missing object.
    assert_eq!(certain(false, &existing, &[looks[0], (6, &creating, false)]), [missing.clone(), missing]);
    let settings =
        json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "settings", "namespace": "shop"}});
    existing.insert("ConfigMap", &[serde_json::from_value(settings).unwrap()]);
    assert_eq!(certain(false, &existing, &[(0, &creating, true), (90, &creating, true)]), []);
}

#[test]
fn a_csi_driver_that_the_cluster_lacks_is_named() {
    let driver = "secrets-store.csi.k8s.io";
    let volume = json!({"name": "keys", "csi": {"driver": driver}});
    let spec = serde_json::from_value(json!({"containers": [], "volumes": [volume]})).unwrap();
    let mut existing = Existing::default();
    assert_eq!(existing.missing("shop", &spec), Vec::<String>::new(), "nothing is known of drivers");
    existing.insert("CSIDriver", &[]);
    assert_eq!(existing.missing("shop", &spec), [format!("CSIDriver {driver}")]);
    let object = json!({"apiVersion": "storage.k8s.io/v1", "kind": "CSIDriver", "metadata": {"name": driver}});
    existing.insert("CSIDriver", &[serde_json::from_value(object).unwrap()]);
    assert_eq!(existing.missing("shop", &spec), Vec::<String>::new());
}

#[test]
fn a_volume_that_is_still_to_come_from_a_driver_names_it() {
    let object = |kind: &str, name: &str, namespace: Option<&str>, rest: Value| -> DynamicObject {
        let mut object = json!({"apiVersion": "v1", "kind": kind, "metadata": {"name": name, "namespace": namespace}});
        object.as_object_mut().unwrap().extend(rest.as_object().unwrap().clone());
        serde_json::from_value(object).unwrap()
    };
    let inline = json!({"name": "v", "csi": {"driver": "csi.example.com"}});
    let claimed = json!({"name": "v", "persistentVolumeClaim": {"claimName": "data"}});
    let driver = Some("csi.example.com");
    for (volume, provisioner, phase, announced, expected) in [
        (&inline, "other", "Bound", "csi.example.com", driver),
        (&inline, "other", "Bound", "another.example.com", None),
        (&claimed, "csi.example.com", "Pending", "csi.example.com", driver),
        (&claimed, "csi.example.com", "Bound", "csi.example.com", None),
        (&claimed, "gauntlet.dev/host-path", "Pending", "csi.example.com", None),
    ] {
        let mut existing = Existing::default();
        existing.insert("CSIDriver", &[object("CSIDriver", announced, None, json!({}))]);
        existing.insert("StorageClass", &[object("StorageClass", "fast", None, json!({"provisioner": provisioner}))]);
        let pvc = json!({"spec": {"storageClassName": "fast"}, "status": {"phase": phase}});
        existing.insert("PersistentVolumeClaim", &[object("PersistentVolumeClaim", "data", Some("shop"), pvc)]);
        let pod =
            json!({"metadata": {"name": "db", "namespace": "shop"}, "spec": {"containers": [], "volumes": [volume]}});
        let snapshot = Snapshot { pods: vec![shared(pod)], ..Snapshot::default() };
        let workloads = [WorkloadRef::new("Pod", "shop", "db")];
        let found = awaited_driver(&workloads, &snapshot, &existing).map(|(_, driver)| driver);
        assert_eq!(found.as_deref(), expected, "{volume} {provisioner} {phase} {announced}");
    }
}

#[test]
fn a_workload_that_was_never_created_is_missing() {
    let worker = WorkloadRef::new("StatefulSet", "shop", "worker");
    let snapshot = snapshot(&waiting("ContainerCreating", 0), true);
    let found = problems(&[worker], &snapshot, &Existing::default());
    let cause = StartupCause::MissingObject { object: "StatefulSet worker".into() };
    assert_eq!(found.iter().map(|problem| &problem.cause).collect::<Vec<_>>(), [&cause]);
}

#[test]
fn a_registry_may_have_a_short_outage_but_a_simulated_cluster_has_none_and_an_invalid_name_stays_invalid() {
    for (reason, is_simulated, at, is_certain) in [
        ("ErrImagePull", false, 20, false),
        ("ErrImagePull", false, 31, true),
        ("ErrImagePull", true, 1, true),
        ("InvalidImageName", false, 1, true),
    ] {
        let container = waiting(reason, 0);
        let looks = [(0, &container, true), (at, &container, true)];
        let cause = StartupCause::Image { image: "shop:1".into(), reason: reason.into(), message: String::new() };
        let expected = if is_certain { vec![cause] } else { vec![] };
        assert_eq!(certain(is_simulated, &Existing::default(), &looks), expected, "{reason} after {at} s");
    }
}

#[test]
fn an_unready_workload_is_reported_with_its_probe_failure() {
    let running = container(json!({"running": {}}), false);
    let event = json!({"metadata": {"name": "e"}, "reason": "Unhealthy", "message": "Readiness probe failed: refused",
        "involvedObject": {"kind": "Pod", "namespace": "shop", "name": POD}});
    let mut existing = Existing::default();
    existing.note_events(vec![serde_json::from_value(event).unwrap()]);
    let found = unready(&both(), &snapshot(&running, true), &existing, &[], seconds(300));
    let message = format!("{POD}: main running, not ready (Readiness probe failed: refused)");
    let cause = StartupCause::NotReady { after_us: 300_000_000, message };
    let place = (Some(POD.to_owned()), Some("main".to_owned()));
    assert_eq!(found, [Problem { workload: both().remove(0), pod: place.0, container: place.1, cause }]);
}

#[test]
fn a_job_whose_pods_are_refused_is_known_by_its_events() {
    let job = json!({"metadata": {"name": "migrate", "namespace": "shop"}, "spec": {"template": {}}});
    let snapshot = Snapshot { jobs: vec![shared(job)], ..Snapshot::default() };
    let event = json!({"metadata": {"name": "e"}, "reason": "FailedCreate", "message": "violates PodSecurity",
        "involvedObject": {"kind": "Job", "namespace": "shop", "name": "migrate"}});
    let mut existing = Existing::default();
    let causes = |existing: &Existing| -> Vec<StartupCause> {
        let found = problems(&[WorkloadRef::new("Job", "shop", "migrate")], &snapshot, existing);
        found.into_iter().map(|problem| problem.cause).collect()
    };
    assert_eq!(causes(&existing), []);
    existing.note_events(vec![serde_json::from_value(event).unwrap()]);
    assert_eq!(causes(&existing), [StartupCause::PodsRefused { message: "violates PodSecurity".into() }]);
}

#[test]
fn a_failed_job_names_the_container_that_failed_last() {
    let pod = |name: &str, code: i32, at: &str| {
        let end = container(json!({"terminated": {"exitCode": code, "finishedAt": at}}), false);
        job_pod(name, Value::Null, status(Some("Failed"), false, &[end]))
    };
    let condition = json!({"type": "Failed", "status": "True", "reason": "BackoffLimitExceeded"});
    let job = json!({"metadata": {"name": "migrate", "namespace": "shop"}, "status": {"conditions": [condition]}});
    let pods = vec![
        pod("first", 1, "2026-01-01T00:00:01Z"),
        pod("last", 1, "2026-01-01T00:00:09Z"),
        pod("between", 1, "2026-01-01T00:00:05Z"),
    ];
    let snapshot = Snapshot { jobs: vec![shared(job)], pods, ..Snapshot::default() };
    let found = problems(&[WorkloadRef::new("Job", "shop", "migrate")], &snapshot, &Existing::default());
    let places: Vec<_> = found.iter().map(|problem| (problem.pod.as_deref(), problem.container.as_deref())).collect();
    assert_eq!(places, [(Some("last"), Some("main"))]);
}

/// The state of the job `migrate`.
#[derive(Clone, Copy)]
enum Migration {
    /// The job runs, and its log ends with the line that this function returns.
    Runs(fn(u64) -> String),
    /// This many of the job's pods have failed.
    Failed(u8),
    Complete,
}

/// Adds the job and its pods.
fn with_migration(mut snapshot: Snapshot, migration: Migration) -> Snapshot {
    let pod = |number: u8, phase: &str, state: Value| {
        let status = status(Some(phase), phase == "Running", &[container(state, true)]);
        job_pod(&format!("migrate-{number}"), Value::Null, status)
    };
    let mut job = json!({"metadata": {"name": "migrate", "namespace": "shop"}});
    match migration {
        Migration::Runs(_) => snapshot.pods.push(pod(0, "Running", json!({"running": {}}))),
        Migration::Failed(pods) => snapshot.pods.extend((0..pods).map(|number| {
            let end = json!({"exitCode": 1, "finishedAt": format!("2026-01-01T00:0{number}:00Z")});
            pod(number, "Failed", json!({"terminated": end}))
        })),
        Migration::Complete => job["status"] = json!({"conditions": [{"type": "Complete", "status": "True"}]}),
    }
    snapshot.jobs.push(shared(job));
    snapshot
}

/// Simulates a startup in which `web` keeps crashing with the kubelet's back-off, while `job` is in the state that
/// `migration` returns for each second. Returns the second at which the startup is declared to have failed.
fn fails_at(job: &WorkloadRef, migration: impl Fn(u64) -> Migration) -> Option<u64> {
    let workloads = [both(), vec![job.clone()]].concat();
    let existing = Existing::default();
    let mut startup = Startup::new(true, seconds(300));
    let start = Instant::now();
    (0..300).find(|at| {
        let restarts = [10, 30, 70, 150].iter().filter(|restart| *restart <= at).count();
        let web = waiting("CrashLoopBackOff", i32::try_from(restarts).unwrap());
        let now = start + seconds(*at);
        let snapshot = with_migration(snapshot(&web, true), migration(*at));
        if let Migration::Runs(line) = migration(*at) {
            startup.read_log(now, job, &line(*at));
        }
        let problems = [problems(&workloads, &snapshot, &existing), retried_jobs(&workloads, &snapshot)].concat();
        !startup.permanent_problems(now, &workloads, &snapshot, &problems).is_empty()
            || !startup.stalled_problems(now, &workloads, &snapshot, &existing).is_empty()
    })
}

#[test]
fn a_running_job_postpones_the_verdict_on_a_crash_only_while_it_may_be_working() {
    let job = WorkloadRef::new("Job", "shop", "migrate");
    for job in [job.without_end(), job] {
        let beside = |line: fn(u64) -> String| fails_at(&job, |_| Migration::Runs(line));
        assert_eq!(beside(|at| format!("T{at} attempt {at}: waiting for web")), Some(60));
        assert_eq!(beside(|_| String::new()), Some(150));
        assert_eq!(beside(|at| format!("T{at} still here")), Some(150));
        assert_eq!(beside(|at| format!("T{at} applied migration {at}")), None);
    }
}

#[test]
fn a_program_that_crashes_gets_another_attempt_after_its_migration_however_long_its_back_off_is() {
    let migration = |at| if at < 75 { Migration::Runs(|_| String::new()) } else { Migration::Complete };
    assert_eq!(fails_at(&WorkloadRef::new("Job", "shop", "migrate"), migration), Some(150));
}

#[test]
fn a_crash_is_certain_only_once_a_job_that_is_retried_keeps_failing_too() {
    let job = WorkloadRef::new("Job", "shop", "migrate");
    let failed = |at: u64| u8::try_from([0, 12, 34, 76].iter().filter(|retry| **retry <= at).count()).unwrap();
    assert_eq!(fails_at(&job, |at| Migration::Failed(failed(at))), Some(76));
    let succeeds = |at| if at < 76 { Migration::Failed(failed(at)) } else { Migration::Complete };
    assert_eq!(fails_at(&job, succeeds), Some(150));
}

#[test]
fn a_volume_with_the_name_of_a_pvc_template_needs_no_pvc_of_its_own() {
    let volume = |name: &str| json!({"name": name, "persistentVolumeClaim": {"claimName": name}});
    let set = json!({"selector": {}, "volumeClaimTemplates": [{"metadata": {"name": "data"}}],
        "template": {"spec": {"containers": [], "volumes": [volume("data"), volume("shared")]}}});
    let pods = super::problems::without_claimed_volumes(&serde_json::from_value(set).unwrap()).unwrap();
    assert_eq!(json!(pods.volumes), json!([volume("shared")]));
}
