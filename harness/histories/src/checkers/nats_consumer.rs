//! Checks a durable consumer's deliveries and reported ack floors against its acknowledgements.
//!
//! The *ack floor* is the sequence number up to which all messages are acknowledged. Once the server has confirmed an
//! acknowledgement, the message must not be redelivered, and the ack floor must not fall back.
//!
//! However, a consumer's leader confirms an acknowledgement before it replicates it. If the leader fails, its last
//! confirmations are rolled back. The same happens to the confirmations of a leader that has not yet noticed that it is
//! isolated. The caller therefore passes *tolerated* time windows, whose confirmations may be rolled back. A
//! confirmation outside these windows is *binding*.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::anomaly::{Anomaly, Conclusion, Counted, Shortfall};
use super::order::Clock;
use super::{TimeWindow, nats};
use crate::history::{Attempt, Dump, History, Observation, Operation, Reply};
use crate::item::Item;

/// The result of checking one consumer.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Report {
    /// The number of messages whose acknowledgement was confirmed.
    pub confirmed: u64,
    /// Messages that were redelivered although they were acknowledged.
    pub redelivered: Vec<Anomaly>,
    /// The number of acknowledged messages whose redelivery is tolerated, because their confirmation was not binding.
    pub forgotten: u64,
    /// Observed regressions of the ack floor.
    pub floors: Vec<Anomaly>,
    /// Messages that the consumer never got.
    pub findings: Vec<Anomaly>,
    pub insufficient: Vec<Shortfall>,
}

impl Report {
    pub fn conclude(&self) -> Conclusion {
        let findings: Vec<Anomaly> =
            self.findings.iter().chain(&self.redelivered).chain(&self.floors).cloned().collect();
        Conclusion::new(&findings, &self.insufficient)
    }
}

/// Checks the consumer. The history is insufficient if fewer than `min_confirmed` acknowledgements were confirmed.
/// Confirmations and floors reported in the `tolerated` windows may be rolled back.
pub fn check(history: &History, stream: &str, consumer: &str, min_confirmed: u64, tolerated: &[TimeWindow]) -> Report {
    let is_of_consumer = |op: &Operation| match op {
        Operation::Ack { stream: s, consumer: c, .. } | Operation::Floor { stream: s, consumer: c } => {
            s == stream && c == consumer
        }
        _ => false,
    };
    let attempts: Vec<&Attempt> = history.attempts.iter().filter(|attempt| is_of_consumer(&attempt.op)).collect();
    // Each delivery causes one attempt to acknowledge it, so these attempts also stand for the deliveries.
    let acks: Vec<(u64, &Attempt)> = attempts.iter().filter_map(|a| Some((sequence(a)?, *a))).collect();
    let clock = Clock::new(history);
    let confirmed = confirmed(&clock, &acks, tolerated);
    let mut report = Report { confirmed: confirmed.len() as u64, ..Report::default() };
    report.judge_redelivered(&clock, &acks, &confirmed);
    let last = history.observations.iter().rev().find_map(|seen| final_floor(seen, stream, consumer));
    report.judge_floors(&floors(&clock, &attempts), &prefixes(&acks, &confirmed), tolerated, last);
    report.judge_undelivered(history, stream, consumer, &acks);
    report.insufficient.extend(Shortfall::too_few(Counted::Acknowledgements, report.confirmed, min_confirmed));
    report
}

fn sequence(attempt: &Attempt) -> Option<u64> {
    match attempt.op {
        Operation::Ack { sequence, .. } => Some(sequence),
        _ => None,
    }
}

/// The confirmation times of one message's acknowledgement.
#[derive(Clone, Copy)]
struct Confirmed {
    /// When the acknowledgement was first confirmed.
    first_us: u64,
    /// When the acknowledgement was first confirmed outside the tolerated windows.
    binding_us: Option<u64>,
}

/// Returns the confirmation times of each acknowledged message, by sequence number.
fn confirmed(clock: &Clock<'_>, acks: &[(u64, &Attempt)], tolerated: &[TimeWindow]) -> BTreeMap<u64, Confirmed> {
    let mut times: BTreeMap<u64, Vec<u64>> = BTreeMap::new();
    for (sequence, attempt) in acks {
        if let Some(at_us) = clock.succeeded(attempt) {
            times.entry(*sequence).or_default().push(at_us);
        }
    }
    let is_binding = |at: &u64| !is_tolerated(*at, tolerated);
    let confirmation = |at: Vec<u64>| {
        let first_us = at.iter().copied().min()?;
        Some(Confirmed { first_us, binding_us: at.iter().copied().filter(is_binding).min() })
    };
    times.into_iter().filter_map(|(sequence, at)| Some((sequence, confirmation(at)?))).collect()
}

fn is_tolerated(at_us: u64, tolerated: &[TimeWindow]) -> bool {
    tolerated.iter().any(|span| span.contains(at_us))
}

/// Returns lower bounds for the ack floor, as `(time, sequence)` pairs. By `time`, the server had confirmed the
/// acknowledgement of every delivered message up to `sequence`. The list stops at the first delivered message whose
/// acknowledgement was never confirmed.
///
/// A confirmation in a tolerated window may not be replicated yet, so another server may report a lower floor. Such a
/// confirmation raises the bound only once a later message is confirmed outside the tolerated windows, and only if its
/// own message was never redelivered.
fn prefixes(acks: &[(u64, &Attempt)], confirmed: &BTreeMap<u64, Confirmed>) -> Vec<(u64, u64)> {
    let mut deliveries: BTreeMap<u64, u64> = BTreeMap::new();
    for (sequence, _) in acks {
        *deliveries.entry(*sequence).or_default() += 1;
    }
    let mut all_confirmed_us = 0;
    let mut tolerated_us = None;
    let mut prefixes = Vec::new();
    for (sequence, delivery_count) in deliveries {
        match confirmed.get(&sequence) {
            Some(Confirmed { binding_us: Some(at), .. }) => {
                all_confirmed_us = all_confirmed_us.max(*at);
                if Some(*at) > tolerated_us {
                    prefixes.push((all_confirmed_us, sequence));
                }
            }
            Some(Confirmed { binding_us: None, first_us }) if delivery_count == 1 => {
                tolerated_us = tolerated_us.max(Some(*first_us))
            }
            _ => break,
        }
    }
    prefixes
}

impl Report {
    fn judge_redelivered(&mut self, clock: &Clock<'_>, acks: &[(u64, &Attempt)], confirmed: &BTreeMap<u64, Confirmed>) {
        let mut reported = BTreeSet::new();
        let mut forgotten = BTreeSet::new();
        for (sequence, attempt) in acks {
            let at_us = clock.began(attempt);
            let Some(confirmed) = confirmed.get(sequence).filter(|confirmed| confirmed.first_us < at_us) else {
                continue;
            };
            if confirmed.binding_us.is_none_or(|binding_us| binding_us >= at_us) {
                forgotten.insert(*sequence);
            } else if reported.insert(*sequence) {
                self.redelivered.push(Anomaly::Redelivered { what: Item::MessageAt { sequence: *sequence }, at_us });
            }
        }
        self.forgotten = forgotten.len() as u64;
    }

    /// Reports each ack floor that was too low and never rose again. A floor is too low if it is below the
    /// acknowledgements that were confirmed before the query, or below a floor that was reported earlier. `final_floor`
    /// is the floor at the end, after the client fetched the remaining messages.
    fn judge_floors(
        &mut self,
        floors: &[Floor],
        prefixes: &[(u64, u64)],
        tolerated: &[TimeWindow],
        final_floor: Option<u64>,
    ) {
        for (index, answer) in floors.iter().enumerate() {
            let confirmed_prefix = prefixes
                [..prefixes.partition_point(|(all_confirmed_us, _)| *all_confirmed_us < answer.asked_us)]
                .last();
            let is_binding_earlier_report = |earlier: &&Floor| {
                earlier.answered_us < answer.asked_us && !is_tolerated(earlier.answered_us, tolerated)
            };
            let reported = floors[..index].iter().filter(is_binding_earlier_report).map(|earlier| earlier.floor);
            let required_floor = reported.chain(confirmed_prefix.map(|(_, up_to)| *up_to)).max().unwrap_or(0);
            if answer.floor < required_floor && stays_below(required_floor, answer, &floors[index + 1..], final_floor) {
                self.floors.push(Anomaly::FloorWentBack {
                    before: required_floor,
                    now: answer.floor,
                    at_us: answer.answered_us,
                });
            }
        }
    }

    fn judge_undelivered(&mut self, history: &History, stream: &str, consumer: &str, acks: &[(u64, &Attempt)]) {
        let end = history.observations.iter().rev().find_map(|observation| match observation {
            Observation::Consumer { stream: s, consumer: c, undelivered, unacknowledged, .. }
                if s == stream && c == consumer =>
            {
                Some((*undelivered, *unacknowledged))
            }
            _ => None,
        });
        let Some((undelivered, unacknowledged)) = end else {
            self.insufficient.push(Shortfall::ConsumerSilent { consumer: consumer.to_owned() });
            return;
        };
        if !history.is_complete(&Dump::Stream { stream: stream.to_owned() }) {
            self.insufficient.push(Shortfall::NotReadToEnd { what: Item::Stream { name: stream.to_owned() } });
        }
        let acks: BTreeSet<u64> = acks.iter().map(|(sequence, _)| *sequence).collect();
        let stored: BTreeSet<u64> = nats::stored(history, stream).into_values().flatten().collect();
        for sequence in stored.difference(&acks) {
            self.findings.push(Anomaly::Undelivered { what: Item::MessageAt { sequence: *sequence } });
        }
        if self.findings.is_empty() && undelivered + unacknowledged > 0 {
            let consumer = consumer.to_owned();
            self.insufficient.push(Shortfall::ConsumerBehind { consumer, undelivered, unacknowledged });
        }
    }
}

/// An ack floor that a consumer reported.
struct Floor {
    asked_us: u64,
    answered_us: u64,
    floor: u64,
}

/// Returns the reported ack floors, in the order in which they were queried.
fn floors(clock: &Clock<'_>, attempts: &[&Attempt]) -> Vec<Floor> {
    let floor = |attempt: &&Attempt| match attempt.reply {
        Some(Reply::Floor { floor }) => {
            Some(Floor { asked_us: clock.began(attempt), answered_us: clock.succeeded(attempt)?, floor })
        }
        _ => None,
    };
    let mut floors: Vec<Floor> = attempts.iter().filter_map(floor).collect();
    floors.sort_unstable_by_key(|floor| (floor.asked_us, floor.answered_us));
    floors
}

/// Returns whether the ack floor stayed below `required_floor` from the answer `low` until the end.
///
/// If the floor rises again, however late, `low` was only a stale answer: a leader that was paused reports its old
/// state until it learns of its successor. If the acknowledgements were really lost, the floor rises only through
/// redeliveries, which are anomalies of their own.
fn stays_below(required_floor: u64, low: &Floor, later: &[Floor], final_floor: Option<u64>) -> bool {
    let caught_up = later.iter().any(|answer| answer.asked_us >= low.answered_us && answer.floor >= required_floor);
    !caught_up && final_floor.is_some_and(|final_floor| final_floor < required_floor)
}

/// A consumer's floor after all messages were delivered and acknowledged.
fn final_floor(observation: &Observation, stream: &str, consumer: &str) -> Option<u64> {
    match observation {
        Observation::Consumer { stream: s, consumer: c, floor, .. } if s == stream && c == consumer => Some(*floor),
        _ => None,
    }
}

#[cfg(test)]
#[path = "nats_consumer_tests.rs"]
mod tests;
