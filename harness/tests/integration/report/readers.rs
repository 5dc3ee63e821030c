//! Tests machine-readable output with third-party parsers: JUnit with Jenkins's schema and junitparser, events with a
//! JSON Schema validator.

use super::python;
use super::records;
use crate::support::{Place, in_harness};
use gauntlet_recording::event::{Event, Record};
use gauntlet_report::{RunModel, audit, junit, promises};
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// Renders these records as JUnit and returns the parsers' result.
fn junit_of(records: &[Record]) -> Value {
    parsed(&junit::render(&RunModel::from_records(records), Path::new("reports/r")).unwrap())
}

fn parsed(xml: &str) -> Value {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("junit.xml");
    std::fs::write(&file, xml).unwrap();
    python::read(&[Path::new("junit"), &in_harness("tests/integration/report/readers/junit-10.xsd"), &file])
}

fn jenkins_accepts_the_file_and_parsers_find_the_whole_failure() {
    let seen = junit_of(&records());
    assert_eq!(seen["problems"], serde_json::json!([]));
    // The scenario and 23 promises, of which two failed and one passed.
    let promises = promises::judge_all(&RunModel::from_records(&records())).len() as u64;
    let skipped = seen["counts"][3].as_u64().unwrap();
    assert_eq!(seen["counts"], serde_json::json!([1 + promises, 3, 0, skipped]));
    assert!(promises > 20 && skipped > 10 && skipped < promises - 1, "{seen}");
    let case = &seen["cases"][0];
    assert_eq!((case["name"].as_str(), case["classname"].as_str()), (Some("redis.failover"), Some("gauntlet.cordum")));
    let failure = &case["results"][0];
    assert_eq!(failure["kind"], "Failure");
    let text = failure["text"].as_str().unwrap();
    for record in records() {
        if let Event::Checked { result, .. } = record.event
            && result.is_failed()
        {
            assert!(
                text.contains(&result.check.title()) && text.contains(&result.finding.to_string()),
                "{result:?} is not in {text}"
            );
        }
    }
    assert!(text.contains("run again: gauntlet run "), "{text}");
    let attached = |line: &str| line == "[[ATTACHMENT|reports/r/index.html]]";
    assert!(case["out"].as_str().unwrap().lines().any(attached), "{case}");
}

fn a_run_that_died_in_its_set_up_is_an_accepted_file_with_an_error() {
    let started: Vec<Record> = records().into_iter().take(2).collect();
    let error = Event::Error {
        stage: gauntlet_recording::event::Stage::Cluster,
        message: "not root".into(),
        hints: vec!["use sudo".into()],
    };
    let records: Vec<Record> = started.into_iter().chain([Record::new(1, error)]).collect();
    let seen = junit_of(&records);
    let promises = promises::judge_all(&RunModel::from_records(&records)).len();
    let counts = serde_json::json!([2 + promises, 0, 2, promises]);
    assert_eq!((&seen["problems"], &seen["counts"]), (&serde_json::json!([]), &counts));
    let cases = seen["cases"].as_array().unwrap().iter().filter(|case| case["classname"] == "gauntlet.cordum");
    let names: BTreeSet<&str> = cases.filter_map(|case| case["name"].as_str()).collect();
    assert_eq!(names, BTreeSet::from(["redis.failover", "run: bring up the cluster (1)"]));
    assert!(seen["cases"][1]["results"][0]["text"].as_str().unwrap().contains("not root\nuse sudo"), "{seen}");
}

fn jenkins_accepts_the_files_of_lint_of_an_audit_and_of_a_command_without_a_result() {
    let pod = "{apiVersion: v1, kind: Pod, metadata: {name: web}, spec: {containers: \
               [{name: web, image: 'busybox:1', envFrom: [{configMapRef: {name: absent}}]}]}}";
    let place = Place::with_files(&[("pod.yaml", pod)]);
    place.gauntlet(&["lint", "pod.yaml", "--rules-only", "--junit", "results/lint.xml"]);
    let of_lint = std::fs::read_to_string(place.path("results/lint.xml")).unwrap();
    assert!(of_lint.contains("absent"), "{of_lint}");
    for xml in [of_lint, audit::junit("shop", &[]).unwrap(), junit::unfinished().unwrap()] {
        assert_eq!(parsed(&xml)["problems"], serde_json::json!([]), "{xml}");
    }
}

/// Path of the published schema for the current event version.
fn published() -> PathBuf {
    in_harness(&format!("../reports/schema/events-{}.schema.json", gauntlet_recording::event::SCHEMA))
}

fn the_schema_names_every_kind_of_event() {
    let text = serde_json::from_slice::<Value>(&std::fs::read(published()).unwrap()).unwrap().to_string();
    for record in records() {
        let line: Value = serde_json::from_str(&record.to_line().unwrap()).unwrap();
        let kind = line["event"].as_str().unwrap();
        assert!(text.contains(&format!("\"const\":\"{kind}\"")), "{kind}");
    }
}

fn events(lines: &str) -> Value {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("events.jsonl");
    std::fs::write(&file, lines).unwrap();
    python::read(&[Path::new("events"), &published(), &file])
}

fn a_recorded_run_matches_the_published_schema() {
    let more = r#"{"schema":5,"at_ms":5,"event":"interrupted"}
{"schema":5,"at_ms":5,"event":"waiting","what":"a","last_seen":"b","waited_ms":1,"deadline_ms":2}
{"schema":5,"at_ms":5,"event":"action","action":{"kind":"eviction","namespace":"n","pod":"p","granted":true},"field of a later version":1}
{"schema":5,"at_ms":5,"event":"error","stage":"cluster","message":"m","hints":[]}
"#;
    let recorded: String = records().iter().map(|record| record.to_line().unwrap() + "\n").collect();
    let seen = events(&format!("{recorded}{more}"));
    assert_eq!(seen["wrong"], serde_json::json!([]));
    assert!(seen["kinds"].as_array().unwrap().len() > 17, "{seen}");
}

fn invalid_events_do_not_match_the_schema() {
    let lines = r#"{"schema":5,"at_ms":5,"event":"no-such-event"}
{"schema":2,"at_ms":5,"event":"interrupted"}
{"schema":5,"event":"interrupted"}
{"schema":5,"at_ms":5,"event":"action"}
{"schema":5,"at_ms":"now","event":"interrupted"}
"#;
    let seen = events(lines);
    assert_eq!(seen["wrong"], serde_json::json!([0, 1, 2, 3, 4]));
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        jenkins_accepts_the_file_and_parsers_find_the_whole_failure,
        a_run_that_died_in_its_set_up_is_an_accepted_file_with_an_error,
        jenkins_accepts_the_files_of_lint_of_an_audit_and_of_a_command_without_a_result,
        the_schema_names_every_kind_of_event,
        a_recorded_run_matches_the_published_schema,
        invalid_events_do_not_match_the_schema,
    ]
}
