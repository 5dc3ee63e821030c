//! Tests the checkers that measure times against a model that inspects every second.

use super::{Dice, SECOND, agree, begin, compare, end};
use crate::checkers::availability::{self, Gap};
use crate::checkers::dns::{self, PodAddress};
use crate::checkers::{TimeWindow, latency, nats};
use crate::history::{Attempt, History, Observation, Operation, Outcome, Reply};

fn seconds(from_us: u64, to_us: u64) -> impl Iterator<Item = u64> {
    (from_us / SECOND..to_us / SECOND).map(|second| second * SECOND)
}

fn window(dice: &mut Dice) -> TimeWindow {
    TimeWindow { from_us: dice.below(5) * SECOND, to_us: (5 + dice.below(8)) * SECOND }
}

fn requests(dice: &mut Dice) -> History {
    let request = |dice: &mut Dice| dice.tried(Operation::Connect { target: "t".into() }, Reply::Connect);
    History { attempts: (0..=dice.below(7)).map(|_| request(dice)).collect(), observations: vec![] }
}

/// The length of the longest period without a success that begins in the window. A period also ends at the first second
/// for which `counts` returns false.
fn longest_without_success(history: &History, window: TimeWindow, counts: impl Fn(u64) -> bool) -> u64 {
    let events = history.attempts.iter().flat_map(|attempt| [begin(attempt), end(attempt)]);
    let last = events.filter(|at| *at != u64::MAX).fold(window.to_us, u64::max);
    let succeeds = |now| history.attempts.iter().any(|attempt| attempt.is_ok() && end(attempt) == now);
    let length = |from| seconds(from, last).take_while(|now| counts(*now) && (*now == from || !succeeds(*now))).count();
    seconds(window.from_us, window.to_us + SECOND).map(length).max().unwrap_or(0) as u64 * SECOND
}

#[test]
fn a_gap_lasts_until_a_success_and_an_outage_also_ends_when_the_client_is_idle() {
    compare(|dice| {
        let history = requests(dice);
        let window = window(dice);
        let gap = availability::check(&history, window.from_us, window.to_us, 0, |_| true).overall.longest_gap;
        assert_eq!(gap.length_us(), longest_without_success(&history, window, |_| true), "{window:?} {history:#?}");
        let is_busy = |now: u64| {
            let is_soon = |before: &Attempt, after: &Attempt| begin(after).saturating_sub(end(before)) <= 2 * SECOND;
            let mut begun = history.attempts.iter().filter(|before| begin(before) <= now);
            begun.any(|before| history.attempts.iter().any(|after| now < end(after) && is_soon(before, after)))
        };
        let outages = availability::outages(&history, window, false, |_| true);
        let longest = outages.iter().map(|(_, outage)| outage.length_us()).max().unwrap_or(0);
        assert_eq!(longest, longest_without_success(&history, window, is_busy), "{window:?} {history:#?}");
        longest == gap.length_us()
    });
}

#[test]
fn the_worst_share_is_that_of_the_window_or_of_a_span_that_ends_with_a_request() {
    const SPAN: u64 = 3 * SECOND;
    compare(|dice| {
        let history = requests(dice);
        let window = window(dice);
        let share = |from, to| {
            let begun = || history.attempts.iter().filter(|attempt| (from..=to).contains(&begin(attempt)));
            (begun().filter(|attempt| !attempt.is_ok()).count() as u64, begun().count() as u64)
        };
        let ratio = |(failed, of): (u64, u64)| failed * 1000 / of.max(1);
        let ends = history.attempts.iter().map(begin).filter(|to| (window.from_us + SPAN..=window.to_us).contains(to));
        let spans = ends.map(|to| share(to - SPAN, to)).filter(|(_, of)| *of >= 2);
        let expected = spans.map(ratio).fold(ratio(share(window.from_us, window.to_us)), u64::max);
        let worst = availability::worst_share(&history, window, SPAN, |_| 2, |_| true);
        assert_eq!(ratio((worst.failed, worst.of)), expected, "{window:?} {history:#?}");
        expected == 0
    });
}

#[test]
fn each_request_that_ended_has_its_latency() {
    compare(|dice| {
        let history = requests(dice);
        let window = window(dice);
        let mut expected = Vec::new();
        for took in seconds(0, 4 * SECOND) {
            for from in seconds(window.from_us, window.to_us + SECOND) {
                let such =
                    history.attempts.iter().filter(|attempt| begin(attempt) == from && end(attempt) == from + took);
                expected.extend(such.map(|_| took));
            }
        }
        assert_eq!(latency::sorted_micros(&history, window, |_| true), expected, "{window:?} {history:#?}");
        expected.len() == history.attempts.len()
    });
}

#[test]
fn an_acknowledgement_needs_an_instant_with_a_quorum_at_which_its_message_was_on_the_way() {
    compare(|dice| {
        let window = window(dice);
        let publish = |dice: &mut Dice| {
            let op = Operation::Publish { stream: "S".into(), subject: "s".into(), msg_id: "a".into() };
            let duplicate = dice.one_in(2);
            dice.tried(op, Reply::Publish { sequence: 1, duplicate })
        };
        let history = History { attempts: (0..3).map(|_| publish(dice)).collect(), observations: vec![] };
        let is_explained = |ack: &Attempt| {
            let is_duplicate = matches!(ack.reply, Some(Reply::Publish { duplicate: true, .. }));
            let sent =
                history.attempts.iter().filter(|attempt| matches!(attempt.outcome, Outcome::Ok | Outcome::Unknown));
            let mut sources = sent.filter(|source| is_duplicate || *source == ack);
            sources.any(|source| seconds(begin(source), end(ack) + SECOND).any(|now| !window.contains(now)))
        };
        let is_correct = history.attempts.iter().filter(|attempt| attempt.is_ok()).all(is_explained);
        agree(is_correct, &nats::acked_without_quorum(&history, "S", &[window]), &history)
    });
}

#[test]
fn a_name_is_stale_from_the_return_of_its_pod_until_its_last_wrong_answer() {
    compare(|dice| {
        let gap = Gap { from_us: dice.below(10) * SECOND, to_us: (20 + dice.below(40)) * SECOND, untried_us: 0 };
        let since_us = dice.below(20) * SECOND;
        let pods = [PodAddress { pod: "db-0".into(), address: Some("new".into()), since_us }];
        let lookups: Vec<(u64, &str)> = (0..6).map(|_| (dice.below(60) * SECOND, dice.pick(&["old", "new"]))).collect();
        let lookup = |(at_us, address): &(u64, &str)| Observation::Lookup {
            name: "db-0.db".into(),
            addresses: vec![(*address).into()],
            at_us: *at_us,
        };
        let history = History { attempts: vec![], observations: lookups.iter().map(lookup).collect() };
        let is_wrong_from =
            |from: u64| seconds(from.max(since_us), gap.to_us + SECOND).any(|now| lookups.contains(&(now, "old")));
        let stale = seconds(gap.from_us.max(since_us), gap.to_us).filter(|now| is_wrong_from(now + SECOND));
        let stale_us = stale.count() as u64 * SECOND;
        let is_cause = is_wrong_from(gap.to_us - 10 * SECOND) && !is_wrong_from(since_us + 36 * SECOND);
        let found = dns::stalest(&history, &pods, &gap).map(|stale| (stale.us, stale.remaining_us));
        assert_eq!(found, is_cause.then_some((stale_us, gap.length_us() - stale_us)), "{gap:?} {pods:?} {lookups:?}");
        !is_cause
    });
}
