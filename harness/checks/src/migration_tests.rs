//! Tests that each name of early schema 3 is read as its successor, and that late schema 3 is left alone.

use crate::SavedInput;
use crate::input::{LoadControl, Writes};
use crate::startup::NotStarted;
use gauntlet_findings::finding::ExternalCause;
use gauntlet_histories::history::{History, Reply};
use gauntlet_recording::event::{self, SCHEMA};
use gauntlet_recording::migration::{Format, schedule};
use gauntlet_recording::{Event, Record};
use serde_json::{Value, json};

fn merged(mut base: Value, fields: Value) -> Value {
    base.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    base
}

fn header(fields: Value) -> Value {
    let promises = json!([{"id": "kubernetes.outlasts-dns", "says": "s", "reference": "r"}]);
    let header = json!({"event": "run-started", "run": "20260102-030405-0001", "seed": 1, "system": "shop",
        "overlay": "o", "provider": "embedded", "versions": {}, "scenarios": ["a"], "rerun": "gauntlet run",
        "promises": promises});
    merged(header, fields)
}

fn finished(verdict: Value, observations: Value) -> Value {
    let observations = merged(json!({"faults": [], "checks": []}), observations);
    json!({"event": "scenario-finished", "scenario": "a", "verdict": verdict, "observations": observations,
        "took_ms": 1, "rerun": "gauntlet run"})
}

fn finding(code: &str, values: Value) -> Value {
    json!({"code": code, "values": values, "message": "m"})
}

fn check() -> Value {
    json!({"id": "a/b", "promise": "p", "title": "t"})
}

fn checked(fields: Value) -> Value {
    let result = merged(check(), json!({"outcome": "held", "finding": finding("as-expected", json!({}))}));
    json!({"event": "checked", "scenario": "a", "result": merged(result, fields)})
}

fn parsed(events: &[Value]) -> (Vec<Record>, Format) {
    let line = |event: &Value| format!("{}\n", merged(json!({"schema": 3, "at_ms": 1}), event.clone()));
    event::parse_with_format(&events.iter().map(line).collect::<String>()).unwrap()
}

/// An event of an early run, as today's types have read it.
fn read(event: Value) -> Value {
    let (records, format) = parsed(&[header(json!({})), event]);
    assert_eq!((format, records[1].schema), (Format::EarlySchema3, SCHEMA));
    json!(records[1])
}

#[test]
fn the_header_keeps_its_stubs_expected_failures_and_promises() {
    let promise = |id: &str| json!({"id": id, "says": "s", "reference": "r", "judged_by": ["a"], "judged_in": "b"});
    let accepted = json!([{"promise": "kubernetes.uses-claims", "check": "claim-used", "reason": "r", "until": "May"}]);
    let read = read(header(json!({
        "stand_ins": {"web": "listener"},
        "accepted": accepted,
        "promises": [promise("kubernetes.policies-hold"), promise("postgresql.restores-dumps")],
        "options": "gauntlet run web --stand-ins",
    })));
    assert_eq!(read["stubs"], json!({"web": "listener"}));
    assert_eq!(read["options"], "gauntlet run web --stubs");
    let expected = json!([{"promise": "kubernetes.uses-pvcs", "check": "pvc-used", "reason": "r (until May)"}]);
    assert_eq!(read["expected_failures"], expected);
    let expected = json!([{"id": "kubernetes.network-policies-enforced", "says": "s", "reference": "r",
        "checked_by": ["a"], "checked_by_system": "b"}]);
    assert_eq!(read["promises"], expected);
}

#[test]
fn results_have_todays_names() {
    for (old, place, new) in [
        (json!({"outcome": "held"}), "/outcome", "passed"),
        (json!({"outcome": "broken"}), "/outcome", "failed"),
        (json!({"outcome": "warning"}), "/outcome", "warning"),
        (json!({"outcome": "unknown"}), "/outcome", "inconclusive"),
        (json!({"outcome": "not-judged"}), "/outcome", "skipped"),
        (json!({"outcome": "accepted"}), "/outcome", "expected-failure"),
        (json!({"outcome": "unconfirmed", "unconfirmed_outcome": "broken"}), "/outcome", "warning"),
        (json!({"outcome": "unconfirmed", "unconfirmed_outcome": "held"}), "/outcome", "skipped"),
        (json!({"outcome": "unconfirmed", "unconfirmed_outcome": "held"}), "/unconfirmed_outcome", "passed"),
        (json!({"id": "drain.web/requests-not-cut"}), "/id", "drain.web/requests-not-interrupted"),
        (json!({"promise": "kubernetes.outlasts-dns"}), "/promise", "kubernetes.survives-dns-outage"),
        (json!({"subject": {"kind": "shard", "name": "s"}}), "/subject/kind", "store"),
        (
            json!({"situation": {"kind": "cut-off-from-peers", "name": "s"}}),
            "/situation/kind",
            "partitioned-from-peers",
        ),
        (json!({"finding": finding("cut-requests", json!({"cut": "2"}))}), "/finding/values/interrupted", "2"),
        (json!({"finding": finding("volume-open", json!({"claim": "c"}))}), "/finding/values/claim", "c"),
    ] {
        assert_eq!(read(checked(old.clone()))["result"].pointer(place), Some(&json!(new)), "{old}");
    }
}

#[test]
fn findings_that_reports_inspect_can_be_read() {
    let cause = json!({"kind": "volume-in-use", "claim": "data", "pod": "web-0"});
    let values = json!({"cause": cause, "log": [], "may_be_too_early": false, "delays": [], "invented": ["s"]});
    let excused = json!({"cause": finding("quoted", json!({"text": "busy"})), "seen": finding("not-started", values)});
    let (records, _) = parsed(&[checked(json!({"finding": finding("excused", excused)}))]);
    let Event::Checked { result, .. } = &records[0].event else { panic!("{records:?}") };
    let seen = result.finding.read::<ExternalCause>().unwrap().seen;
    assert!(seen.read::<NotStarted>().is_some(), "{seen:?}");
    assert_eq!(seen.values["generated"], json!(["s"]));
}

#[test]
fn skips_keep_their_reasons() {
    let lacking = |capability: &str| json!([{"capability": capability, "message": "one node"}]);
    let missing = |list| json!({"kind": "missing-capabilities", "provider": "kind", "capabilities": list});
    for (reason, place, expected) in [
        (json!({"kind": "not-judged", "reasons": []}), "/kind", "all-checks-skipped"),
        (json!({"kind": "disabled", "expectations": ["a"]}), "/reasons/0/message", "its checks were disabled: a"),
        (json!({"kind": "unsuited", "capability": "hold-container"}), "/capability", "crash-container"),
        (missing(lacking("hold-container")), "/capabilities/0/capability", "crash-container"),
        (missing(lacking("node-network")), "/reasons/0/message", "kind lacks the capability node-network: one node"),
        (json!({"kind": "unsuited", "capability": "review-access"}), "/kind", "all-checks-skipped"),
    ] {
        let verdict = json!({"verdict": "skipped", "reason": reason});
        let read = read(finished(verdict, json!({"lacking": "review-access"})));
        assert_eq!(read["verdict"]["reason"].pointer(place), Some(&json!(expected)), "{reason}");
    }
}

#[test]
fn other_events_have_todays_names() {
    let file = json!({"path": "p", "bytes": 1, "excerpt": "", "cut": true});
    let metrics = json!([{"scenario": "a", "metric": "failover-time", "change": "regressed"}]);
    let coverage = json!([{"namespace": "n", "workload": "w", "programs": ["stand-in"], "requests": [], "data": [],
        "faults": ["cordon"], "gaps": ["stand-in"]}]);
    let exposure = json!({"db": {"kinds": {"hold": 1}, "pairs": {"cut": {"hold": 2}}}});
    let searched = json!({"rounds": 1, "undecided_rounds": 0, "faults": 1, "skipped_faults": 0, "findings": [],
        "exposure": exposure});
    let passed = finished(json!({"verdict": "passed", "held": 7}), json!({"coverage": coverage, "searched": searched}));
    let injecting =
        json!({"event": "fault-injecting", "scenario": "a", "fault": "hold-container-2", "description": "d"});
    let cell = json!({"from": "a", "to": "b", "port": 1, "protocol": "tcp", "expected": "denied", "row": "r",
        "seen": {}, "outcome": "broken"});
    let matrix = json!({"event": "network-matrix", "scenario": "a", "matrix": {"cells": [cell]}});
    let metric = json!({"id": "excused-outage", "value": 1.0, "unit": "s"});
    for (event, place, expected) in [
        (json!({"event": "stage-started", "stage": "packages", "detail": ""}), "/stage", json!("start")),
        (json!({"event": "diagnostics-collected", "file": file}), "/file/truncated", json!(true)),
        (
            json!({"event": "baseline-compared", "baseline": "r1", "metrics": metrics}),
            "/text",
            json!("compared with the run r1; regressed: failover-time of a"),
        ),
        (matrix, "/matrix/cells/0/outcome", json!("failed")),
        (json!({"event": "measured", "scenario": "a", "metric": metric}), "/metric/id", json!("tolerated-outage")),
        (injecting, "/fault", json!("crash-container-2")),
        (passed.clone(), "/verdict/checks", json!(7)),
        (passed.clone(), "/observations/coverage/0/programs", json!(["stub"])),
        (passed.clone(), "/observations/coverage/0/gaps", json!(["stub"])),
        (passed.clone(), "/observations/coverage/0/faults", json!(["drain"])),
        (passed, "/observations/searched/exposure/db/pairs", json!({"partition": {"crash": 2}})),
    ] {
        assert_eq!(read(event).pointer(place), Some(&expected), "{place}");
    }
}

#[test]
fn late_schema_3_is_not_converted_whatever_the_user_has_named_things() {
    let (records, format) = parsed(&[checked(json!({"id": "mine/claim-used", "outcome": "passed"}))]);
    assert_eq!((format, &json!(records[0])["result"]["id"]), (Format::LateSchema3, &json!("mine/claim-used")));
}

#[test]
fn a_damaged_event_is_an_error_with_its_line() {
    for damaged in [json!({"event": "scenario-finished", "observations": 3}), json!({"event": "run-started"})] {
        let lines = [header(json!({"schema": 3, "at_ms": 1})), merged(damaged, json!({"schema": 3, "at_ms": 1}))];
        let error = event::parse(&format!("{}\n{}\n", lines[0], lines[1])).unwrap_err();
        assert!(error.message.starts_with("line 2: "), "{error}");
    }
}

fn window(from_us: u64) -> Value {
    json!({"from_us": from_us, "to_us": from_us + 1})
}

#[test]
fn the_windows_of_writes_keep_their_meanings() {
    let old = json!({"writes": {"check": check(), "client": "c", "has_replicas": false,
        "allowance": {"plain_percent": 1.0, "replicated": 0}, "tolerated": [window(1)], "excused": [window(5)]}});
    let writes: Writes =
        serde_json::from_value(Format::EarlySchema3.input(old.clone()).unwrap()["writes"].take()).unwrap();
    assert_eq!(json!([writes.allowance_windows, writes.tolerated]), json!([[window(1)], [window(5)]]));
    assert_eq!(Format::LateSchema3.input(old.clone()), Some(old));
}

#[test]
fn the_stream_of_a_control_goes_to_its_clients() {
    let clients = json!([{"name": "bus", "model": "messages"}]);
    let old = json!({"control": {"clients": clients, "pause_us": 1, "stream": "S", "consumer": "c"}});
    let control: LoadControl =
        serde_json::from_value(Format::EarlySchema3.input(old).unwrap()["control"].take()).unwrap();
    assert_eq!(control.clients[0].stream, "S");
}

#[test]
fn renamed_inputs_are_judged() {
    let limit = json!({"at_most": 1, "excusable": "downtime"});
    let demand = json!({"check": check(), "client": "c", "group": null, "window": window(1), "servers": [],
        "needs_spread": false, "unavailable_us": limit, "failed_percent": limit, "p99_us": null, "pods": [],
        "depends_on": []});
    for old in [
        json!({"cuts": {"check": check(), "client": "c", "window": window(1), "limit": 0}}),
        json!({"consumer": {"check": check(), "client": "c", "stream": "S", "consumer": "c", "excused": []}}),
        json!({"drain": {"check": check(), "limit_us": 1, "from_us": 0, "to_us": 1,
            "result": {"blocked": {"budget": "b"}}}}),
        json!({"judgement": {"faults": [], "situations": [[1, {"kind": "cut-off-from-clients", "name": "db-0"}]],
            "workloads": {}, "writers": [], "demands": [demand]}}),
    ] {
        let judge = |input| SavedInput { histories: [].into(), input }.judge(&[].into());
        assert!(judge(old.clone()).is_err(), "{old}");
        judge(Format::EarlySchema3.input(old).unwrap()).unwrap();
    }
}

#[test]
fn a_dataset_with_tables_of_the_application_is_not_judged_by_todays_rule() {
    let dataset = |in_dataset: bool| {
        let dump = json!({"relations": {"orders": {"in_dataset": in_dataset}}});
        json!({"dataset": {"check": check(), "read": {"compared": {"tables": {"before": dump, "now": dump}}}}})
    };
    assert_eq!(Format::EarlySchema3.input(dataset(false)), None);
    assert_eq!(Format::EarlySchema3.input(dataset(true)), Some(dataset(true)));
}

#[test]
fn a_request_that_was_cut_is_an_interrupted_one() {
    let at = json!({"mono_us": 1, "wall_us": 1});
    let operation = json!({"type": "http_probe", "target": "cut"});
    let invoke = json!({"kind": "invoke", "client": "c", "process": 0, "id": 1, "at": at, "op": operation});
    let complete =
        json!({"kind": "complete", "client": "c", "id": 1, "at": at, "outcome": "ok", "reply": {"type": "cut"}});
    let text = format!("{invoke}\n{complete}\n");
    let converted = Format::EarlySchema3.history(&text);
    assert!(converted.starts_with(&invoke.to_string()));
    assert_eq!(History::parse(&converted).unwrap().attempts[0].reply, Some(Reply::Interrupted));
}

#[test]
fn a_saved_schedule_becomes_an_experiment_of_today() {
    let old = "# lost writes\nexperiments:\n  - name: found-1\n    steps:\n      - faults:\n          \
               - {hold: db, for: 8s}\n";
    let new = "# lost writes\n\nname: found-1\nsteps:\n  - faults:\n      - {crash: db, for: 8s}\n";
    assert_eq!(schedule::converted("found-1.yaml", old.to_owned()), new);
    assert_eq!(schedule::converted("found-1.yaml", new.to_owned()), new);
    assert_eq!(schedule::converted("mine.yaml", old.to_owned()), old);
}

#[test]
fn a_wrong_answer_in_an_earlier_history_is_marked() {
    let at = r#""client":"c","id":1,"at":{"mono_us":1,"wall_us":1}"#;
    let invoke = format!(r#"{{"kind":"invoke",{at},"process":0,"op":{{"type":"http_probe","target":"t"}}}}"#);
    for (error, expected) in [("status 404 `gone`", true), ("status 503", false), (r#"\"error\":\"status 404"#, false)]
    {
        let text = format!("{invoke}\n{{\"kind\":\"complete\",{at},\"outcome\":\"failed\",\"error\":\"{error}\"}}\n");
        for format in [Format::EarlySchema3, Format::LateSchema3] {
            let history = gauntlet_histories::history::History::parse(&format.history(&text)).unwrap();
            assert_eq!(history.attempts[0].is_wrong_answer(), expected, "{error}");
        }
    }
}
