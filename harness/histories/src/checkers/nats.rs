//! Checks acknowledged JetStream publishes against the messages found in the stream.

use std::collections::{BTreeMap, HashMap, HashSet};

use serde::{Deserialize, Serialize};

use super::TimeWindow;
use super::anomaly::{Anomaly, Conclusion, Counted, Shortfall, Tally};
use crate::history::{Attempt, Dump, History, Observation, Operation, Outcome, Reply};
use crate::item::Item;

/// The result of checking the publishes to one stream.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Report {
    pub published: Tally,
    pub failed: u64,
    pub unknown: u64,
    pub findings: Vec<Anomaly>,
    pub insufficient: Vec<Shortfall>,
}

impl Report {
    /// Excludes lost messages that were acknowledged in one of these windows: they count neither as lost nor as
    /// acknowledged.
    pub fn excuse(&mut self, times: &[TimeWindow]) {
        let before = self.findings.len();
        self.findings.retain(|anomaly| !anomaly.is_loss_of(times));
        self.published.leave_out((before - self.findings.len()) as u64);
    }

    pub fn conclude(&self) -> Conclusion {
        Conclusion::new(&self.findings, &self.insufficient)
    }
}

/// Judges every publish to `stream`; at least `needed` must have been acknowledged.
pub fn check(history: &History, stream: &str, needed: u64) -> Report {
    let mut report = Report::default();
    let publishes = publishes(history, stream);
    for (_, attempt) in &publishes {
        match attempt.outcome {
            Outcome::Ok => report.published.acked += 1,
            Outcome::Refused | Outcome::Failed => report.failed += 1,
            Outcome::Unknown => report.unknown += 1,
        }
    }
    let complete = history.is_complete(&Dump::Stream { stream: stream.to_owned() });
    let stored = stored(history, stream);
    if complete {
        report.judge_lost(&publishes, &stored);
    } else {
        report.insufficient.push(Shortfall::NotReadToEnd { what: Item::Stream { name: stream.to_owned() } });
    }
    report.judge_stored(&publishes, &stored);
    report.judge_order(&publishes, &stored);
    if report.published.acked < needed {
        let seen = report.published.acked;
        report.insufficient.push(Shortfall::TooFew { operations: Counted::Publishes, seen, needed });
    }
    report
}

/// Publishes to `stream` that began and were acknowledged within one of the `without_quorum` windows. A retry of an
/// earlier publish may legitimately be acknowledged as a duplicate: the message was stored while there was a quorum,
/// and its acknowledgement was lost with the server.
pub fn acked_without_quorum(history: &History, stream: &str, without_quorum: &[TimeWindow]) -> Vec<Anomaly> {
    let publishes = publishes(history, stream);
    let mut begun: BTreeMap<&str, u64> = BTreeMap::new();
    for (msg_id, attempt) in &publishes {
        let first = begun.entry(msg_id).or_insert(attempt.invoked.wall_us);
        *first = (*first).min(attempt.invoked.wall_us);
    }
    let finding = |(msg_id, attempt): &(&str, &Attempt)| {
        let at_us = attempt.completed?.wall_us;
        let is_within = |span: &&TimeWindow| span.from_us <= attempt.invoked.wall_us && at_us <= span.to_us;
        let span = without_quorum.iter().find(is_within)?;
        let is_earlier_duplicate =
            !is_first_copy(attempt) && begun.get(msg_id).is_some_and(|first| *first < span.from_us);
        (attempt.is_ok() && !is_earlier_duplicate).then(|| Anomaly::AckedWithoutQuorum { what: message(msg_id), at_us })
    };
    publishes.iter().filter_map(finding).collect()
}

fn message(msg_id: &str) -> Item {
    Item::Message { id: msg_id.to_owned() }
}

fn publishes<'a>(history: &'a History, stream: &str) -> Vec<(&'a str, &'a Attempt)> {
    history
        .attempts
        .iter()
        .filter_map(|attempt| match &attempt.op {
            Operation::Publish { stream: of, msg_id, .. } if of == stream => Some((msg_id.as_str(), attempt)),
            _ => None,
        })
        .collect()
}

/// The sequences at which each message id was found, in order. A message seen twice at one sequence was read twice,
/// not stored twice.
fn stored<'a>(history: &'a History, stream: &str) -> BTreeMap<&'a str, Vec<u64>> {
    let mut stored: BTreeMap<&str, Vec<u64>> = BTreeMap::new();
    for seen in &history.observations {
        if let Observation::Message { stream: of, sequence, msg_id } = seen
            && of == stream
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

impl Report {
    /// An acknowledged message is lost if the stream has no message with its id.
    fn judge_lost(&mut self, publishes: &[(&str, &Attempt)], stored: &BTreeMap<&str, Vec<u64>>) {
        let mut judged = HashSet::new();
        for (msg_id, attempt) in publishes.iter().filter(|(_, attempt)| attempt.is_ok()) {
            if !stored.contains_key(msg_id) && judged.insert(*msg_id) {
                self.published.lost += 1;
                let acked_us = attempt.completed.unwrap_or_default().wall_us;
                self.findings.push(Anomaly::Lost { what: message(msg_id), acked_us, found: None });
            }
        }
    }

    fn judge_stored(&mut self, publishes: &[(&str, &Attempt)], stored: &BTreeMap<&str, Vec<u64>>) {
        let mut refused: HashMap<&str, bool> = HashMap::new();
        for (msg_id, attempt) in publishes {
            // One attempt with this id that may have succeeded explains the message.
            *refused.entry(msg_id).or_insert(true) &= attempt.outcome.is_without_effect();
        }
        for (msg_id, sequences) in stored {
            // `None`: it was never published.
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

    /// Two messages are out of order where the first was acknowledged before the second was begun and yet has the
    /// greater sequence. Publishes that overlap have no order. One sweep by sequence: it suffices to compare with
    /// the message begun last of those before.
    fn judge_order(&mut self, publishes: &[(&str, &Attempt)], stored: &BTreeMap<&str, Vec<u64>>) {
        let mut seen = HashSet::new();
        let mut placed: Vec<(u64, &str, &Attempt)> = publishes
            .iter()
            .filter(|(msg_id, attempt)| is_first_copy(attempt) && seen.insert(*msg_id))
            .filter_map(|(msg_id, attempt)| Some((*stored.get(msg_id)?.first()?, *msg_id, *attempt)))
            .collect();
        placed.sort_by_key(|(sequence, ..)| *sequence);
        let mut begun_last: Option<(&str, &Attempt)> = None;
        for (_, msg_id, attempt) in placed {
            if let Some((before_id, before)) = begun_last
                && let Some(completed) = attempt.completed
                && completed.wall_us < before.invoked.wall_us
            {
                self.findings.push(Anomaly::Reordered { earlier: message(msg_id), later: message(before_id) });
            }
            if begun_last.is_none_or(|(_, last)| last.invoked.wall_us < attempt.invoked.wall_us) {
                begun_last = Some((msg_id, attempt));
            }
        }
    }
}

/// An acknowledgement marked as duplicate refers to an earlier publish, so its times imply no order.
fn is_first_copy(attempt: &Attempt) -> bool {
    matches!(attempt.reply, Some(Reply::Publish { duplicate: false, .. })) && attempt.is_ok()
}

#[cfg(test)]
#[path = "nats_tests.rs"]
mod tests;
