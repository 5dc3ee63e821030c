//! Tests of the write checker on small histories.

use super::*;
use crate::checkers::testing::{attempt, history, set, set_wait, value};

const NO_NEEDS: Needs = Needs { plain: 0, waited: 0 };

fn judge(attempts: Vec<Attempt>, values: Vec<Observation>) -> Report {
    check(&history(attempts, values, Dump::Values), NO_NEEDS)
}

#[test]
fn acknowledged_and_present_is_clean() {
    let report = judge(vec![set("a", "1", 0, Outcome::Ok)], vec![value("a", Some("1"))]);
    assert_eq!(report.conclude(), Conclusion::Clean);
    assert_eq!(report.plain, Tally { acked: 1, lost: 0 });
}

#[test]
fn plain_loss_is_counted_and_found() {
    let writes = vec![set("a", "1", 0, Outcome::Ok), set("b", "2", 10, Outcome::Ok)];
    let report = judge(writes, vec![value("a", Some("1")), value("b", None)]);
    assert_eq!(report.plain, Tally { acked: 2, lost: 1 });
    assert!(matches!(report.conclude(), Conclusion::Found(found) if found.len() == 1));
}

#[test]
fn confirmed_loss_is_found() {
    let report = judge(vec![set_wait("a", "1", 0, 1)], vec![value("a", None)]);
    assert_eq!(report.waited, Tally { acked: 1, lost: 1 });
    assert!(matches!(report.conclude(), Conclusion::Found(_)));
}

#[test]
fn wait_without_replicas_is_a_plain_write() {
    let report = judge(vec![set_wait("a", "1", 0, 0)], vec![value("a", None)]);
    assert_eq!((report.plain, report.waited), (Tally { acked: 1, lost: 1 }, Tally::default()));
}

#[test]
fn unknown_write_may_be_there_or_not() {
    for found in [None, Some("1")] {
        let report = judge(vec![set("a", "1", 0, Outcome::Unknown)], vec![value("a", found)]);
        assert_eq!(report.conclude(), Conclusion::Clean, "{found:?}");
        assert_eq!((report.plain.acked, report.unknown), (0, 1));
    }
}

#[test]
fn refused_write_that_is_there_is_a_phantom() {
    for outcome in [Outcome::Failed, Outcome::Refused] {
        let report = judge(vec![set("a", "1", 0, outcome)], vec![value("a", Some("1"))]);
        assert_eq!(report.phantoms.len(), 1, "{outcome:?}");
    }
}

#[test]
fn unwritten_value_or_key_is_a_phantom() {
    let report = judge(vec![set("a", "1", 0, Outcome::Ok)], vec![value("a", Some("9")), value("z", Some("1"))]);
    assert_eq!(report.phantoms.len(), 2);
    assert_eq!(report.plain.lost, 0);
}

#[test]
fn older_value_of_a_key_loses_the_later_write() {
    let writes = || vec![set("a", "1", 0, Outcome::Ok), set("a", "2", 10, Outcome::Ok)];
    assert_eq!(judge(writes(), vec![value("a", Some("1"))]).plain.lost, 1);
    assert_eq!(judge(writes(), vec![value("a", Some("2"))]).plain.lost, 0);
    assert_eq!(judge(writes(), vec![value("a", None)]).plain.lost, 2);
}

#[test]
fn overlapping_writes_have_no_order() {
    let writes = vec![set("a", "1", 0, Outcome::Ok), set("a", "2", 3, Outcome::Ok)];
    assert_eq!(judge(writes, vec![value("a", Some("1"))]).conclude(), Conclusion::Clean);
}

#[test]
fn unknown_write_may_replace_a_later_one() {
    let writes = vec![set("a", "1", 0, Outcome::Unknown), set("a", "2", 10, Outcome::Ok)];
    assert_eq!(judge(writes, vec![value("a", Some("1"))]).conclude(), Conclusion::Clean);
}

#[test]
fn write_that_was_not_read_back_is_insufficient_not_lost() {
    let report = judge(vec![set("a", "1", 0, Outcome::Ok)], vec![]);
    assert_eq!((report.plain.lost, report.unread), (0, 1));
    assert!(matches!(report.conclude(), Conclusion::Insufficient(_)));
}

#[test]
fn too_few_writes_are_insufficient() {
    let history = history(vec![set("a", "1", 0, Outcome::Ok)], vec![value("a", Some("1"))], Dump::Values);
    let report = check(&history, Needs { plain: 2, waited: 1 });
    assert!(matches!(report.conclude(), Conclusion::Insufficient(reasons) if reasons.len() == 2));
}

#[test]
fn dump_without_end_is_insufficient() {
    let interrupted =
        History { attempts: vec![set("a", "1", 0, Outcome::Ok)], observations: vec![value("a", Some("1"))] };
    assert!(matches!(check(&interrupted, NO_NEEDS).conclude(), Conclusion::Insufficient(_)));
}

#[test]
fn invocation_without_completion_is_unknown() {
    let op = Operation::Write { key: "a".into(), value: "1".into(), wait: None };
    let report = judge(vec![attempt(op, 0, None, Outcome::Unknown, None)], vec![value("a", None)]);
    assert_eq!((report.unknown, report.plain), (1, Tally::default()));
}

#[test]
fn a_row_that_was_committed_and_is_gone_is_lost() {
    let insert = |key: &str, begin| {
        let op = Operation::Write { key: key.into(), value: "v".into(), wait: None };
        attempt(op, begin, Some(begin + 5), Outcome::Ok, Some(Reply::Committed))
    };
    let rows = vec![value("a", Some("v")), value("b", None)];
    let report = check(&history(vec![insert("a", 0), insert("b", 10)], rows, Dump::Values), NO_NEEDS);
    assert_eq!(report.plain, Tally { acked: 2, lost: 1 });
    assert!(report.insufficient.is_empty(), "{report:?}");
}
