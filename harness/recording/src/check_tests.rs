//! Tests of how the results of two runs are paired, and of how the metrics of one run are merged.

use super::*;
use gauntlet_findings::finding::AsExpected;

fn result(name: &'static str, subject: Option<Subject>, outcome: Outcome) -> CheckResult {
    let check = Check { subject, ..Check::new("s", name, "p") };
    check.with_outcome(outcome, AsExpected)
}

fn subjects<'a>(pairs: &[Pair<'a>]) -> Vec<(Option<&'a Subject>, Option<&'a Subject>)> {
    let subject = |result: Option<&'a CheckResult>| result.and_then(|result| result.check.subject.as_ref());
    pairs.iter().map(|(old, new)| (subject(*old), subject(*new))).collect()
}

#[test]
fn an_id_has_the_scenario_and_the_name() {
    let id = CheckId::new("redis.failover", "replica-takeover");
    assert_eq!((id.scenario(), id.name()), ("redis.failover", "replica-takeover"));
    assert_eq!(id.to_string(), "redis.failover/replica-takeover");
}

#[test]
fn a_result_is_flat_in_its_event() {
    let result = result("c", Some(Subject::pod("r-1")), Outcome::Passed).with(Metric::seconds("t", 1.5).limit(2.0));
    let text = serde_json::to_string(&result).unwrap();
    let expected = r#"{"id":"s/c","promise":"p","subject":{"kind":"pod","name":"r-1"},"title":"c","outcome":"passed","finding":{"code":"as-expected","values":{},"message":"as expected"},"metrics":[{"id":"t","value":1.5,"unit":"s","limit":2.0}]}"#;
    assert_eq!(text, expected);
    assert_eq!(serde_json::from_str::<CheckResult>(&text).unwrap(), result);
}

#[test]
fn equal_subjects_pair_before_interchangeable_ones() {
    let pods = |names: [&str; 3]| names.map(|name| result("c", Some(Subject::pod(name)), Outcome::Passed));
    let old = pods(["a", "b", "c"]);
    let new = pods(["b", "d", "a"]);
    let pairs = pairs(&old, &new);
    let pod = |name: &str| Subject::pod(name);
    let expected = [(pod("b"), pod("b")), (pod("c"), pod("d")), (pod("a"), pod("a"))];
    assert_eq!(subjects(&pairs), expected.iter().map(|(old, new)| (Some(old), Some(new))).collect::<Vec<_>>());
}

#[test]
fn subjects_that_have_names_of_their_own_pair_only_with_themselves() {
    let source = |name: &str| Some(Subject::Source(name.into()));
    let old = [result("c", source("api"), Outcome::Passed)];
    let new = [result("c", source("web"), Outcome::Passed)];
    let api = source("api").unwrap();
    let web = source("web").unwrap();
    assert_eq!(subjects(&pairs(&old, &new)), [(None, Some(&web)), (Some(&api), None)]);
}

#[test]
fn results_without_a_subject_pair_in_order() {
    let old = [result("c", None, Outcome::Failed), result("c", None, Outcome::Passed)];
    let new = [result("c", None, Outcome::Passed)];
    let pairs = pairs(&old, &new);
    assert_eq!(pairs[0].0.unwrap().outcome, Outcome::Failed);
    assert_eq!(pairs[1], (Some(&old[1]), None));
}

#[test]
fn interchangeable_subjects_keep_the_worst_metric() {
    let drained = |node: &str, value: f64| {
        result("drain", Some(Subject::Node(node.into())), Outcome::Passed).with(Metric::seconds("drain-time", value))
    };
    let lost = |client: &str, value: f64| {
        result("lost", Some(Subject::client(client)), Outcome::Passed).with(Metric::new("lost", value, Unit::Percent))
    };
    let checks = [drained("n1", 30.0), drained("n2", 44.0), lost("a", 0.5), lost("b", 0.1), drained("n3", 20.0)];
    let others = [Metric::seconds("probe-time", 9.0)];
    let found: Vec<(String, Option<Subject>, f64)> =
        metrics(&checks, &others).into_iter().map(|m| (m.id.as_str().to_owned(), m.subject, m.value)).collect();
    let client = |name: &str| Some(Subject::client(name));
    let expected =
        [("drain-time", None, 44.0), ("lost", client("a"), 0.5), ("lost", client("b"), 0.1), ("probe-time", None, 9.0)];
    assert_eq!(found, expected.map(|(id, subject, value)| (id.to_owned(), subject, value)));
}

#[test]
fn a_scenarios_own_situation_is_recorded_with_its_words() {
    let own = Situation::planned("moved", "during the move", "after the move");
    for (situation, expected) in [
        (own.clone(), r#"{"kind":"moved","during":"during the move","after":"after the move","planned":true}"#),
        (Situation::PodDown("a".into()), r#"{"kind":"pod-down","name":"a"}"#),
        (Situation::NoFault, r#"{"kind":"no-fault"}"#),
    ] {
        assert_eq!(serde_json::to_string(&situation).unwrap(), expected);
        assert_eq!(serde_json::from_str::<Situation>(expected).unwrap(), situation);
    }
    assert_eq!(
        (own.during(), own.after(), own.is_planned()),
        ("during the move".into(), "after the move".into(), true)
    );
}
