//! Checks acknowledged JetStream publishes against the messages found in the stream.

use std::collections::{BTreeMap, HashMap, HashSet};

use serde::{Deserialize, Serialize};

use super::TimeWindow;
use super::anomaly::{Anomaly, Conclusion, Counted, Shortfall, Tally};
use super::order::{Clock, Placed, inversions};
use crate::history::{Attempt, Dump, History, Observation, Operation, Reply};
use crate::item::Item;

/// The result of checking the publishes to one stream.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Report {
    pub published: Tally,
    pub findings: Vec<Anomaly>,
    pub insufficient: Vec<Shortfall>,
}

impl Report {
    /// Excludes lost messages that were acknowledged in one of these windows: they count neither as lost nor as
    /// acknowledged.
    pub fn tolerate(&mut self, windows: &[TimeWindow]) {
        let before = self.findings.len();
        self.findings.retain(|anomaly| !anomaly.is_loss_of(windows));
        self.published.leave_out((before - self.findings.len()) as u64);
    }

    pub fn conclude(&self) -> Conclusion {
        Conclusion::new(&self.findings, &self.insufficient)
    }
}

/// Checks every publish to `stream`. The history is insufficient if fewer than `min_acknowledged` publishes were
/// acknowledged.
pub fn check(history: &History, stream: &str, min_acknowledged: u64) -> Report {
    let mut report = Report::default();
    let publishes = publishes(history, stream);
    report.published.acked = publishes.iter().filter(|(_, attempt)| attempt.is_ok()).count() as u64;
    let complete = history.is_complete(&Dump::Stream { stream: stream.to_owned() });
    let stored = stored(history, stream);
    let clock = Clock::new(history);
    let overwritten = overwritten_messages(&clock, &publishes, &stored);
    report.judge_lost(&publishes, |msg_id| !stored.contains_key(msg_id) && (complete || overwritten.contains(msg_id)));
    if !complete {
        report.insufficient.push(Shortfall::NotReadToEnd { what: Item::Stream { name: stream.to_owned() } });
    }
    report.judge_stored(&publishes, &stored);
    report.judge_sequences(&publishes, &stored);
    report.judge_order(&clock, &publishes, &stored);
    report.insufficient.extend(Shortfall::too_few(Counted::Publishes, report.published.acked, min_acknowledged));
    report
}

/// Reports the publishes to `stream` that began and were acknowledged within one of the `without_quorum` windows.
///
/// The exception is a retry that is acknowledged as a duplicate, if the first attempt began before the window. The
/// first attempt may have stored the message while there was still a quorum, and only its acknowledgement was lost.
pub fn acked_without_quorum(history: &History, stream: &str, without_quorum: &[TimeWindow]) -> Vec<Anomaly> {
    let publishes = publishes(history, stream);
    let mut first_attempt_us: BTreeMap<&str, u64> = BTreeMap::new();
    for (msg_id, attempt) in publishes.iter().filter(|(_, attempt)| !attempt.outcome.is_without_effect()) {
        let first = first_attempt_us.entry(msg_id).or_insert(attempt.invoked.wall_us);
        *first = (*first).min(attempt.invoked.wall_us);
    }
    let anomaly = |(msg_id, attempt): &(&str, &Attempt)| {
        let at_us = attempt.completed?.wall_us;
        let is_within = |span: &&TimeWindow| span.from_us <= attempt.invoked.wall_us && at_us <= span.to_us;
        let span = without_quorum.iter().find(is_within)?;
        let is_earlier_duplicate =
            sequence(attempt).is_none() && first_attempt_us.get(msg_id).is_some_and(|first| *first < span.from_us);
        (attempt.is_ok() && !is_earlier_duplicate).then(|| Anomaly::AckedWithoutQuorum { what: message(msg_id), at_us })
    };
    publishes.iter().filter_map(anomaly).collect()
}

fn message(msg_id: &str) -> Item {
    Item::Message { id: msg_id.to_owned() }
}

fn publishes<'a>(history: &'a History, stream: &str) -> Vec<(&'a str, &'a Attempt)> {
    history
        .attempts
        .iter()
        .filter_map(|attempt| match &attempt.op {
            Operation::Publish { stream: name, msg_id, .. } if name == stream => Some((msg_id.as_str(), attempt)),
            _ => None,
        })
        .collect()
}

/// Returns, for each message id, the sequence numbers at which the message was found, in ascending order. Each number
/// is listed once: a message that was seen twice at the same sequence number was read twice, not stored twice.
pub(super) fn stored<'a>(history: &'a History, stream: &str) -> BTreeMap<&'a str, Vec<u64>> {
    let mut stored: BTreeMap<&str, Vec<u64>> = BTreeMap::new();
    for observation in &history.observations {
        if let Observation::Message { stream: name, sequence, msg_id } = observation
            && name == stream
        {
            stored.entry(msg_id).or_default().push(*sequence);
        }
    }
    for sequences in stored.values_mut() {
        sequences.sort_unstable();
        sequences.dedup();
    }
    stored
}

/// Returns the messages whose sequence number was later assigned to another message. This proves that they were lost,
/// even if the client could not read the stream to its end.
fn overwritten_messages<'a>(
    clock: &Clock<'_>,
    publishes: &[(&'a str, &Attempt)],
    stored: &BTreeMap<&'a str, Vec<u64>>,
) -> HashSet<&'a str> {
    let mut in_order = publishes.to_vec();
    in_order.sort_by_key(|(_, attempt)| clock.succeeded(attempt));
    let acknowledged = || in_order.iter().filter_map(|(msg_id, attempt)| Some((sequence(attempt)?, *msg_id)));
    let last_message_by_sequence: HashMap<u64, &str> = acknowledged().chain(positions(stored)).collect();
    acknowledged()
        .filter(|(sequence, msg_id)| last_message_by_sequence[sequence] != *msg_id)
        .map(|(_, msg_id)| msg_id)
        .collect()
}

/// Returns the sequence number and the id of each stored message.
fn positions<'a>(stored: &BTreeMap<&'a str, Vec<u64>>) -> impl Iterator<Item = (u64, &'a str)> {
    stored.iter().flat_map(|(msg_id, sequences)| sequences.iter().map(|sequence| (*sequence, *msg_id)))
}

impl Report {
    fn judge_lost(&mut self, publishes: &[(&str, &Attempt)], is_gone: impl Fn(&str) -> bool) {
        let mut reported = HashSet::new();
        for (msg_id, attempt) in publishes.iter().filter(|(_, attempt)| attempt.is_ok()) {
            if is_gone(msg_id) && reported.insert(*msg_id) {
                self.published.lost += 1;
                let acked_us = attempt.completed.unwrap_or_default().wall_us;
                self.findings.push(Anomaly::Lost { what: message(msg_id), acked_us, found: None });
            }
        }
    }

    fn judge_stored(&mut self, publishes: &[(&str, &Attempt)], stored: &BTreeMap<&str, Vec<u64>>) {
        let mut refused: HashMap<&str, bool> = HashMap::new();
        for (msg_id, attempt) in publishes {
            // A message counts as refused only if every attempt to publish it was refused.
            *refused.entry(msg_id).or_insert(true) &= attempt.outcome.is_without_effect();
        }
        for (msg_id, sequences) in stored {
            // `None` means that the message was never published.
            let refused = refused.get(msg_id).copied();
            if refused != Some(false) {
                let what = Item::Sequence { sequence: sequences[0] };
                let found = message(msg_id);
                self.findings.push(Anomaly::Phantom { what, found, refused: refused.is_some() });
            }
            if sequences.len() > 1 {
                self.findings.push(Anomaly::Duplicate { what: message(msg_id), times: sequences.len() as u32 });
            }
        }
    }

    /// Checks that each message is stored at the sequence with which it was acknowledged, and that no other message
    /// shares that sequence.
    fn judge_sequences(&mut self, publishes: &[(&str, &Attempt)], stored: &BTreeMap<&str, Vec<u64>>) {
        for (msg_id, attempt) in publishes {
            if let Some(acknowledged) = sequence(attempt)
                && let Some(sequences) = stored.get(msg_id)
                && !sequences.contains(&acknowledged)
            {
                self.findings.push(Anomaly::Moved { what: message(msg_id), acknowledged, found: sequences[0] });
            }
        }
        let mut message_by_sequence = HashMap::new();
        for (sequence, msg_id) in positions(stored) {
            if let Some(other) = message_by_sequence.insert(sequence, msg_id) {
                self.findings.push(Anomaly::SharedPosition {
                    position: Item::Sequence { sequence },
                    first: message(other),
                    second: message(msg_id),
                });
            }
        }
    }

    /// Checks that the stream's order agrees with real time. If a publish was acknowledged with a sequence number, its
    /// message was stored between the start and the end of that publish. Any other message may have been stored at any
    /// time after the start of its first publish that was not refused.
    fn judge_order(&mut self, clock: &Clock<'_>, publishes: &[(&str, &Attempt)], stored: &BTreeMap<&str, Vec<u64>>) {
        let mut possible_sources = publishes.to_vec();
        possible_sources.retain(|(_, attempt)| !attempt.outcome.is_without_effect());
        // Keep one publish per message: the one that got a sequence, or else the earliest.
        possible_sources.sort_by_key(|(msg_id, attempt)| (*msg_id, sequence(attempt).is_none(), clock.began(attempt)));
        possible_sources.dedup_by_key(|(msg_id, _)| *msg_id);
        let placed = possible_sources.into_iter().filter_map(|(name, attempt)| {
            // A message that is stored twice has no single position, so skip it.
            let [position] = stored.get(name)?[..] else { return None };
            let not_after_us = sequence(attempt).and(clock.succeeded(attempt));
            Some(Placed { name, position, not_before_us: clock.began(attempt), not_after_us })
        });
        for (earlier, later) in inversions(placed.collect()) {
            self.findings.push(Anomaly::Reordered { earlier: message(earlier), later: message(later) });
        }
    }
}

/// Returns the sequence number at which this publish stored its message. Returns `None` if the publish did not succeed,
/// or if it was acknowledged as a duplicate, which means that another publish stored the message.
fn sequence(attempt: &Attempt) -> Option<u64> {
    match attempt.reply {
        Some(Reply::Publish { sequence, duplicate: false }) if attempt.is_ok() => Some(sequence),
        _ => None,
    }
}

#[cfg(test)]
#[path = "nats_tests.rs"]
mod tests;
