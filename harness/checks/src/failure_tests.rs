//! Saved inputs in which a check of an experiment objects, written as a run saves them.

use crate::SavedInput;
use gauntlet_findings::Finding;
use gauntlet_findings::Outcome::{self, Failed, Warning};
use gauntlet_recording::Check;
use serde_json::{Value, json};

fn seconds(count: u64) -> Value {
    json!({"secs": count, "nanos": 0})
}

/// The outcome and the finding's code of the first result of an input that needs no history.
fn judged(kind: &str, mut fields: Value) -> Option<(Outcome, String)> {
    fields["check"] = json!(Check::new("s", "c", "p"));
    let saved = SavedInput { histories: [].into(), input: json!({kind: fields}) };
    let checked = saved.judge(&[].into()).unwrap_or_else(|error| panic!("{kind}: {error}"));
    checked.results.first().map(|result| (result.outcome, result.finding.code.to_string()))
}

/// Asserts that the input passes, and that it gives `expected` once one field has another value.
fn assert_objects(kind: &str, healthy: Value, (field, value): (&str, Value), expected: (Outcome, &str)) {
    let before = judged(kind, healthy.clone());
    assert!(before.as_ref().is_none_or(|(outcome, _)| *outcome == Outcome::Passed), "{kind}: {before:?}");
    let mut broken = healthy;
    *broken.pointer_mut(field).unwrap() = value;
    assert_eq!(judged(kind, broken), Some((expected.0, expected.1.to_owned())), "{kind}");
}

#[test]
fn pdbs_that_do_not_protect() {
    let answers = json!({"granted": ["a"], "refused": ["b"], "unprotected": null});
    assert_objects("pdb-answers", answers, ("/unprotected", json!("web")), (Warning, "all-may-leave"));
    let cover = json!({"need": "", "needed": 2, "spare": 1, "lacks_pdb": false});
    assert_objects("quorum-cover", cover, ("/lacks_pdb", json!(true)), (Warning, "no-pdb-for-quorum"));
    let late = Finding::quote("granted");
    let granted = ("/answer", json!({"granted": late}));
    assert_objects("further-eviction", json!({"answer": "refused"}), granted, (Failed, &late.code));
    assert_eq!(judged("idle-pdb", json!({"is_error": true})), Some((Failed, "no-pod-selected".to_owned())));
}

#[test]
fn callers_that_suffer_from_their_dependencies() {
    let exits = json!({"web-0/web": {"restarts": 0, "kills": 0, "error_statuses": 0, "was_signalled": false}});
    let restarts =
        json!({"dependency": "db", "before": exits, "after": exits, "length": seconds(10), "tolerated": seconds(9)});
    let killed = ("/after/web-0~1web/kills", json!(1));
    assert_objects("caller-restarts", restarts, killed, (Failed, "killed-for-dependency"));
    let samples = json!([["service:web", {"times": [1000], "failed": 0}]]);
    let speeds = json!({"control": samples, "last": samples, "after": seconds(5)});
    assert_objects("speeds", speeds, ("/last/0/1/times/0", json!(900_000)), (Failed, "timed-out"));
    let delayed = json!({"sample": {"times": [1], "failed": 0}, "has_met_delay": true, "within_us": 5});
    assert_objects("delayed-requests", delayed, ("/sample/times/0", json!(5)), (Failed, "unanswered-requests"));
}

#[test]
fn releases_that_leave_something_behind() {
    let changes = json!({"secrets": [], "templates": []});
    assert_objects("changes", changes, ("/secrets", json!(["db"])), (Warning, "secrets-changed"));
    let old_pods = ("/services", json!({"web": ["Deployment old"]}));
    assert_objects("old-pods", json!({"services": {}}), old_pods, (Failed, "old-pods"));
    let kept = json!({"workloads": [{"kind": "Deployment", "name": "web", "changed": []}]});
    let stale = ("/workloads/0/changed", json!([[["variable", "ConfigMap web"], ["a"]]]));
    assert_objects("kept-pods", kept, stale, (Failed, "stale-settings"));
    let presented = json!({"secret": "tls", "port": 443, "is_reissued": true, "behind": [], "after": seconds(1)});
    assert_objects("presented", presented, ("/behind", json!(["web-0"])), (Failed, "old-certificate"));
    let end = json!({"terminated": {"exitCode": 0, "finishedAt": "1970-01-01T00:00:40Z"}});
    let status = json!({"containerStatuses": [{"name": "c", "state": end}]});
    let pod = json!({"apiVersion": "v1", "kind": "Pod", "spec": {"containers": [{"name": "c"}]}, "status": status});
    let shutdowns = json!({"pods": [{"begun_us": 0, "grace_seconds": 30, "deadline": 40, "pod": pod}]});
    let killed = ("/pods/0/pod/status/containerStatuses/0/state/terminated/exitCode", json!(137));
    assert_objects("shutdowns", shutdowns, killed, (Warning, "killed-after-grace"));
}

#[test]
fn pods_and_volumes_in_the_wrong_place() {
    assert_objects("zone-spread", json!({"only_zone": null}), ("/only_zone", json!("a")), (Failed, "one-zone"));
    let quorum = json!({"quorum": 2, "nodes": ["a", "b", "c"], "zones": {"a": "1", "b": "2", "c": "3"}});
    assert_objects("zone-quorum", quorum, ("/zones/c", json!("2")), (Failed, "outside-zone"));
    let moved = ("/decision/Ok", json!({"Moved": "b"}));
    assert_objects("scheduled", json!({"decision": {"Ok": "KeptByVolume"}}), moved, (Failed, "volume-moved"));
    let usage = json!({"usage": {"pvcs": {"/data": true}, "elsewhere": {"/srv": ["/srv/rows"]}}});
    assert_objects("pvc-usage", usage, ("/usage/pvcs/~1data", json!(false)), (Warning, "pvc-unused"));
    let gap = json!({"gap": {"from_us": 1, "to_us": 1}});
    assert_objects("always-a-pod", gap, ("/gap/to_us", json!(9)), (Failed, "without-pods"));
    let setting = json!({"expected": "0 3 * * *", "found": "0 3 * * *"});
    assert_objects("cron-job-setting", setting, ("/found", json!("0 3 1 * *")), (Failed, "other-value"));
}

#[test]
fn autoscalers_that_do_not_scale_as_they_should() {
    assert_objects("scale-up", json!({"before": 2, "wanted": 4}), ("/wanted", json!(2)), (Failed, "timed-out"));
    let maximum = json!({"shortfall": null, "lacks_only_room": false, "is_simulated": true});
    assert_objects("maximum", maximum, ("/shortfall", json!("3 of 4")), (Failed, "timed-out"));
    let rules = json!({"policies": [{"type": "Pods", "value": 1, "periodSeconds": 60}]});
    let pace = json!({"rules": rules, "steps": [[seconds(0), 1], [seconds(10), 2]], "maximum": 9,
        "loaded": seconds(5), "now": seconds(11), "now_us": 11_000_000});
    assert_objects("scale-up-pace", pace, ("/steps/1/1", json!(9)), (Failed, "added-too-fast"));
    let removals = json!({"rules": {"stabilizationWindowSeconds": 0}, "steps": [[seconds(0), 3], [seconds(20), 2]],
        "minimum": 2, "now": seconds(600)});
    assert_objects("removals", removals, ("/steps/1/1", json!(1)), (Failed, "below-minimum"));
}
