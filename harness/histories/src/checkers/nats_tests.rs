//! Tests of the JetStream checker on small histories.

use super::*;
use crate::checkers::testing::{history, message as stored_message, publish, republish, stream};
use crate::history::Outcome;

fn judge(attempts: Vec<Attempt>, messages: Vec<Observation>) -> Report {
    check(&history(attempts, messages, stream()), "S", 0)
}

fn acked(msg_id: &str, begin: u64, sequence: u64) -> Attempt {
    Attempt { reply: Some(Reply::Publish { sequence, duplicate: false }), ..publish(msg_id, begin, Outcome::Ok) }
}

#[test]
fn a_sequence_is_given_twice_only_after_a_loss() {
    let publishes = || vec![acked("a", 0, 1), acked("b", 10, 1)];
    let both = judge(publishes(), vec![stored_message(1, "a"), stored_message(2, "b")]);
    assert_eq!(both.findings, [Anomaly::Moved { what: message("b"), acknowledged: 1, found: 2 }]);
    let unread = check(&History { attempts: publishes(), observations: vec![] }, "S", 0);
    for mut report in [judge(publishes(), vec![stored_message(1, "b")]), unread] {
        assert_eq!(report.findings, [Anomaly::Lost { what: message("a"), acked_us: 5, found: None }]);
        report.tolerate(&[TimeWindow { from_us: 0, to_us: 5 }]);
        assert_eq!(report.findings, []);
    }
}

#[test]
fn acknowledged_once_and_in_order_is_clean() {
    let publishes = vec![acked("a", 0, 1), acked("b", 10, 2)];
    let report = judge(publishes, vec![stored_message(1, "a"), stored_message(2, "b")]);
    assert_eq!(report.conclude(), Conclusion::Clean);
    assert_eq!(report.published, Tally { acked: 2, lost: 0 });
}

#[test]
fn missing_message_is_lost() {
    let report = judge(vec![publish("a", 0, Outcome::Ok)], vec![]);
    assert_eq!(report.published, Tally { acked: 1, lost: 1 });
    assert!(matches!(&report.findings[..], [Anomaly::Lost { .. }]));
}

#[test]
fn message_stored_twice_is_a_duplicate_but_read_twice_is_not() {
    let twice =
        |first, second| judge(vec![acked("a", 0, 1)], vec![stored_message(first, "a"), stored_message(second, "a")]);
    assert!(matches!(&twice(1, 2).findings[..], [Anomaly::Duplicate { times: 2, .. }]));
    assert_eq!(twice(1, 1).conclude(), Conclusion::Clean);
}

#[test]
fn later_publish_before_an_earlier_one_is_reordered() {
    let publishes = vec![acked("a", 0, 2), acked("b", 10, 1)];
    let report = judge(publishes, vec![stored_message(1, "b"), stored_message(2, "a")]);
    assert!(matches!(&report.findings[..], [Anomaly::Reordered { earlier, .. }] if *earlier == message("a")));
}

#[test]
fn overlapping_publishes_have_no_order() {
    let publishes = vec![acked("a", 0, 2), acked("b", 3, 1)];
    let report = judge(publishes, vec![stored_message(1, "b"), stored_message(2, "a")]);
    assert_eq!(report.conclude(), Conclusion::Clean);
}

#[test]
fn unknown_publish_may_be_there_or_not() {
    for messages in [vec![], vec![stored_message(1, "a")]] {
        assert_eq!(judge(vec![publish("a", 0, Outcome::Unknown)], messages).conclude(), Conclusion::Clean);
    }
}

#[test]
fn refused_or_unpublished_message_is_a_phantom() {
    for outcome in [Outcome::Failed, Outcome::Refused] {
        let report = judge(vec![publish("a", 0, outcome)], vec![stored_message(1, "a"), stored_message(2, "z")]);
        assert!(matches!(&report.findings[..], [Anomaly::Phantom { .. }, Anomaly::Phantom { .. }]), "{outcome:?}");
    }
}

#[test]
fn stream_not_read_to_its_end_proves_no_loss() {
    let history = History { attempts: vec![publish("a", 0, Outcome::Ok)], observations: vec![] };
    let report = check(&history, "S", 0);
    assert!(report.findings.is_empty());
    assert!(matches!(report.conclude(), Conclusion::Insufficient(_)));
}

#[test]
fn too_few_publishes_are_insufficient() {
    let report = check(&history(vec![], vec![], stream()), "S", 1);
    assert!(matches!(report.conclude(), Conclusion::Insufficient(_)));
}

#[test]
fn only_a_publish_wholly_within_the_span_was_without_quorum() {
    let publishes =
        vec![publish("early", 8, Outcome::Ok), publish("in", 20, Outcome::Ok), publish("late", 28, Outcome::Ok)];
    let history = history(publishes, vec![], stream());
    let found = acked_without_quorum(&history, "S", &[TimeWindow { from_us: 10, to_us: 30 }]);
    assert_eq!(found, vec![Anomaly::AckedWithoutQuorum { what: message("in"), at_us: 25 }]);
}

#[test]
fn duplicate_ack_without_quorum_is_allowed_only_for_earlier_publish() {
    for (first, found) in [(8, 0), (12, 1)] {
        let publishes = vec![publish("a", first, Outcome::Unknown), republish("a", 20)];
        let history = history(publishes, vec![], stream());
        let findings = acked_without_quorum(&history, "S", &[TimeWindow { from_us: 10, to_us: 30 }]);
        assert_eq!(findings.len(), found, "first published at {first}: {findings:?}");
    }
}

#[test]
fn timeout_without_quorum_is_allowed() {
    let history = history(vec![publish("a", 20, Outcome::Unknown)], vec![], stream());
    assert!(acked_without_quorum(&history, "S", &[TimeWindow { from_us: 10, to_us: 30 }]).is_empty());
}

#[test]
fn refused_retry_does_not_make_an_unknown_first_attempt_a_phantom() {
    let publishes = vec![publish("a", 0, Outcome::Unknown), publish("a", 10, Outcome::Failed)];
    assert_eq!(judge(publishes, vec![stored_message(1, "a")]).conclude(), Conclusion::Clean);
}
