//! Tests of the consumer checker on small histories.

use super::*;
use crate::checkers::testing::{attempt, history, message as stored_message, stream as dump};
use crate::history::Outcome;

fn ack(sequence: u64, begin: u64, outcome: Outcome) -> Attempt {
    let op = Operation::Ack { stream: "S".into(), consumer: "C".into(), sequence, delivery: 1 };
    attempt(op, begin, Some(begin + 5), outcome, (outcome == Outcome::Ok).then_some(Reply::Ack))
}

fn floor(floor: u64, begin: u64) -> Attempt {
    let op = Operation::Floor { stream: "S".into(), consumer: "C".into() };
    attempt(op, begin, Some(begin + 5), Outcome::Ok, Some(Reply::Floor { floor }))
}

fn end(undelivered: u64, unacknowledged: u64) -> Observation {
    Observation::Consumer { stream: "S".into(), consumer: "C".into(), floor: 0, undelivered, unacknowledged }
}

/// Checks a history whose stream holds messages 1 to `stored` and was read to its end.
fn judge(attempts: Vec<Attempt>, stored: u64, end: Observation) -> Report {
    judge_tolerating(attempts, stored, end, &[])
}

fn judge_tolerating(attempts: Vec<Attempt>, stored: u64, end: Observation, tolerated: &[TimeWindow]) -> Report {
    let messages = (1..=stored).map(|sequence| stored_message(sequence, &sequence.to_string())).collect();
    let mut history = history(attempts, messages, dump());
    history.observations.push(end);
    check(&history, "S", "C", 0, tolerated)
}

#[test]
fn everything_given_once_and_acknowledged_is_clean() {
    let report = judge(vec![ack(1, 0, Outcome::Ok), floor(1, 10), ack(2, 20, Outcome::Ok), floor(2, 30)], 2, end(0, 0));
    assert_eq!(report.conclude(), Conclusion::Clean);
    assert_eq!(report.confirmed, 2);
}

#[test]
fn message_that_comes_again_after_its_acknowledgement_was_confirmed_is_redelivered() {
    let report = judge(vec![ack(1, 0, Outcome::Ok), ack(1, 10, Outcome::Ok)], 1, end(0, 0));
    assert!(matches!(&report.redelivered[..], [Anomaly::Redelivered { at_us: 10, .. }]));
    assert!(matches!(report.conclude(), Conclusion::Found(_)));
}

#[test]
fn acknowledgement_confirmed_in_a_tolerated_time_may_be_undone_once() {
    let tolerated = [TimeWindow { from_us: 0, to_us: 8 }];
    let once = vec![ack(1, 0, Outcome::Ok), ack(1, 10, Outcome::Ok)];
    let report = judge_tolerating(once.clone(), 1, end(0, 0), &tolerated);
    assert_eq!((report.conclude(), report.forgotten), (Conclusion::Clean, 1));
    let elsewhere = [TimeWindow { from_us: 6, to_us: 8 }];
    assert!(matches!(judge_tolerating(once.clone(), 1, end(0, 0), &elsewhere).conclude(), Conclusion::Found(_)));
    let twice = once.into_iter().chain([ack(1, 20, Outcome::Ok)]).collect();
    let report = judge_tolerating(twice, 1, end(0, 0), &tolerated);
    assert!(matches!(&report.redelivered[..], [Anomaly::Redelivered { at_us: 20, .. }]), "{report:?}");
}

#[test]
fn tolerated_confirmation_becomes_binding_if_not_rolled_back() {
    let tolerated = [TimeWindow { from_us: 0, to_us: 18 }];
    let undone = vec![ack(1, 0, Outcome::Ok), floor(1, 10), floor(0, 20), ack(1, 30, Outcome::Ok)];
    assert_eq!(judge_tolerating(undone, 1, end(0, 0), &tolerated).conclude(), Conclusion::Clean);
    // Another server may report a lower floor until the tolerated confirmation is replicated. Once a later
    // acknowledgement is confirmed outside the window, a lower floor is an anomaly.
    let not_yet_known = vec![ack(1, 0, Outcome::Ok), floor(0, 20), ack(2, 30, Outcome::Ok), floor(2, 40)];
    assert_eq!(judge_tolerating(not_yet_known, 2, end(0, 0), &tolerated).conclude(), Conclusion::Clean);
    let not_undone = vec![ack(1, 0, Outcome::Ok), ack(2, 30, Outcome::Ok), floor(0, 40)];
    assert!(matches!(judge_tolerating(not_undone, 2, end(0, 0), &tolerated).conclude(), Conclusion::Found(_)));
    let after = vec![ack(1, 0, Outcome::Ok), ack(1, 30, Outcome::Ok), floor(0, 40)];
    assert!(matches!(judge_tolerating(after, 1, end(0, 0), &tolerated).conclude(), Conclusion::Found(_)));
}

#[test]
fn message_whose_acknowledgement_is_unknown_may_come_again() {
    let report = judge(vec![ack(1, 0, Outcome::Unknown), ack(1, 10, Outcome::Ok)], 1, end(0, 0));
    assert_eq!(report.conclude(), Conclusion::Clean);
}

#[test]
fn stored_message_never_received_is_undelivered() {
    for ended in [end(0, 0), end(1, 0)] {
        let report = judge(vec![ack(1, 0, Outcome::Ok)], 2, ended);
        assert!(matches!(&report.findings[..], [Anomaly::Undelivered { what: Item::MessageAt { sequence: 2 } }]));
    }
}

#[test]
fn floor_below_confirmed_or_reported_floor_is_a_regression() {
    let below_confirmed = vec![ack(1, 0, Outcome::Ok), ack(2, 10, Outcome::Ok), floor(1, 20)];
    let below_reported = vec![ack(1, 0, Outcome::Ok), floor(7, 10), floor(6, 20)];
    for attempts in [below_confirmed, below_reported] {
        let report = judge(attempts, 1, end(0, 0));
        assert!(matches!(&report.floors[..], [Anomaly::FloorWentBack { .. }]), "{report:?}");
        assert!(matches!(report.conclude(), Conclusion::Found(_)));
    }
}

#[test]
fn floor_that_is_right_again_was_a_stale_answer() {
    let second = 1_000_000;
    let acks = || vec![ack(1, 0, Outcome::Ok), ack(2, 10, Outcome::Ok)];
    for (later, is_stale) in [
        (vec![floor(0, second), floor(2, second + 100_000)], true),
        (vec![floor(0, second), floor(0, 2 * second), floor(2, 2 * second + 100_000)], true),
        (vec![floor(0, second), floor(1, 4 * second), floor(2, 9 * second)], true),
        (vec![floor(0, second), floor(0, 2 * second)], false),
    ] {
        let report = judge(acks().into_iter().chain(later.clone()).collect(), 2, end(0, 0));
        assert_eq!(report.floors.is_empty(), is_stale, "{later:?}");
    }
}

#[test]
fn floor_that_rises_again_through_redeliveries_was_a_loss() {
    let lost = vec![ack(1, 0, Outcome::Ok), floor(0, 10), ack(1, 20, Outcome::Ok), floor(1, 30)];
    assert!(matches!(judge(lost, 1, end(0, 0)).conclude(), Conclusion::Found(_)));
}

#[test]
fn floor_that_was_right_after_the_final_drain_was_a_stale_answer() {
    let Observation::Consumer { stream, consumer, undelivered, unacknowledged, .. } = end(0, 0) else { panic!() };
    let caught_up = Observation::Consumer { stream, consumer, floor: 1, undelivered, unacknowledged };
    let attempts = vec![ack(1, 0, Outcome::Ok), floor(0, 10)];
    assert_eq!(judge(attempts, 1, caught_up).conclude(), Conclusion::Clean);
}

#[test]
fn floor_waits_for_a_message_whose_first_delivery_was_lost() {
    let second = 1_000_000;
    let tolerated = [TimeWindow { from_us: 5 * second, to_us: 6 * second }];
    // The first delivery of message 2 is lost, so the floor stays at 1. The message is delivered again when a server
    // fails, in the tolerated window. That failure may undo the confirmation of message 2, but no earlier one.
    let waits = [ack(1, 0, Outcome::Ok), ack(3, second, Outcome::Ok)].into_iter();
    let waits = waits.chain([floor(1, 2 * second), floor(1, 4 * second + 900_000), ack(2, 5 * second, Outcome::Ok)]);
    let goes_on = waits.clone().chain([floor(3, 5 * second + 100_000)]).collect();
    assert_eq!(judge_tolerating(goes_on, 3, end(0, 0), &tolerated).conclude(), Conclusion::Clean);
    let proven = waits.chain([ack(4, 7 * second, Outcome::Ok), floor(1, 8 * second)]).collect();
    assert!(matches!(judge_tolerating(proven, 4, end(0, 0), &tolerated).conclude(), Conclusion::Found(_)));
}

#[test]
fn floor_asked_for_before_a_confirmation_may_lie_below_it() {
    let overlapping = vec![ack(1, 0, Outcome::Ok), floor(0, 3)];
    assert_eq!(judge(overlapping, 1, end(0, 0)).conclude(), Conclusion::Clean);
    let unconfirmed_below = vec![ack(1, 0, Outcome::Unknown), ack(2, 0, Outcome::Ok), floor(0, 20)];
    assert_eq!(judge(unconfirmed_below, 2, end(0, 0)).conclude(), Conclusion::Clean);
}

#[test]
fn lagging_or_silent_consumer_is_insufficient() {
    let waiting = judge(vec![ack(1, 0, Outcome::Unknown)], 1, end(0, 1));
    assert!(matches!(waiting.conclude(), Conclusion::Insufficient(_)));
    let silent = check(&history(vec![ack(1, 0, Outcome::Ok)], vec![stored_message(1, "a")], dump()), "S", "C", 0, &[]);
    assert!(matches!(silent.conclude(), Conclusion::Insufficient(_)));
}

#[test]
fn too_few_confirmations_are_insufficient() {
    let history = history(vec![], vec![end(0, 0)], dump());
    assert!(matches!(check(&history, "S", "C", 1, &[]).conclude(), Conclusion::Insufficient(_)));
}
