//! Checks that writes to etcd and reads of their keys are linearizable in the order of their revisions. Each key is
//! written once, read from another member right afterwards, and read again in the final dump, when the client reads all
//! keys back.
//!
//! [`writes`](super::writes) reports acknowledged keys that are missing from the final dump. If etcd gives the revision
//! of such a lost key to another key, this module does not report that as a second anomaly.

use std::collections::BTreeMap;

use super::anomaly::{Anomaly, Counted, Report, Shortfall};
use super::order::{Clock, Placed, inversions};
use crate::history::{Attempt, History, Observation, Operation, Reply};
use crate::item::Item;

/// Checks every key that was written. The history is insufficient if fewer than `min_reads` reads began after an
/// acknowledged write.
pub fn check(history: &History, min_reads: u64) -> Report {
    let clock = Clock::new(history);
    let mut report = Report::default();
    let mut placed = Vec::new();
    for key in keys(history).values() {
        report.acknowledged += u64::from(key.write.is_ok());
        report.reads += key.reads.iter().filter(|(read, _)| clock.precedes(key.write, read)).count() as u64;
        let Some((first_observation, revision)) = key.first_seen(&clock) else { continue };
        match key
            .unwritten(&clock, first_observation, revision)
            .or_else(|| key.changed(&clock, first_observation, revision))
        {
            Some(anomaly) => report.findings.push(anomaly),
            // The key is lost, which `writes` reports. Its revision may have been reused, so do not order it.
            None if key.last == Some(None) => {}
            None => placed.push(key.placed(&clock, first_observation, revision)),
        }
    }
    report.findings.extend(out_of_order(placed));
    report.insufficient.extend(Shortfall::too_few(Counted::Reads, report.reads, min_reads));
    report
}

/// What was seen of one key.
struct Key<'a> {
    name: &'a str,
    write: &'a Attempt,
    /// The answered reads, with the revision that each found.
    reads: Vec<(&'a Attempt, Option<u64>)>,
    /// The key's revision in the final dump, if it was read there. `Some(None)` means that the key was missing.
    last: Option<Option<u64>>,
}

impl<'a> Key<'a> {
    fn acknowledged(&self) -> Option<u64> {
        match self.write.reply {
            Some(Reply::Revision { revision }) => Some(revision),
            _ => None,
        }
    }

    /// The operation that first showed the key, and the revision that it showed. The operation is `None` if only the
    /// final dump shows the key.
    fn first_seen(&self, clock: &Clock<'_>) -> Option<(Option<&'a Attempt>, u64)> {
        let answers = self.reads.iter().copied().chain([(self.write, self.acknowledged())]);
        let shown = answers.filter_map(|(attempt, revision)| Some((attempt, revision?)));
        match shown.min_by_key(|(attempt, _)| clock.succeeded(attempt)) {
            Some((attempt, revision)) => Some((Some(attempt), revision)),
            None => Some((None, self.last??)),
        }
    }

    /// Reports a key that was seen although its write was refused, or had not begun yet.
    fn unwritten(&self, clock: &Clock<'_>, first_observation: Option<&Attempt>, revision: u64) -> Option<Anomaly> {
        let found = Item::Revision { revision };
        if self.write.outcome.is_without_effect() {
            return Some(Anomaly::Phantom { what: item(self.name), found, refused: true });
        }
        let early = first_observation.filter(|read| clock.precedes(read, self.write))?;
        Some(Anomaly::ReadBeforeWrite { what: item(self.name), found, at_us: early.ended_us() })
    }

    /// Reports a key that was also seen with another revision, or went missing after it was first observed.
    fn changed(&self, clock: &Clock<'_>, first_observation: Option<&Attempt>, first_revision: u64) -> Option<Anomaly> {
        let revision = self.acknowledged().unwrap_or(first_revision);
        let is_later =
            |read: &Attempt| first_observation.is_some_and(|first_observation| clock.precedes(first_observation, read));
        let reads = self.reads.iter().filter(|(read, found)| found.is_some() || is_later(read));
        let last = self.last.filter(|found| found.is_some() || !self.write.is_ok()).map(|found| (None, found));
        let mut answers = reads.map(|(read, found)| (Some(read.ended_us()), *found)).chain(last);
        let (at_us, found) = answers.find(|(_, found)| *found != Some(revision))?;
        if !self.write.is_ok() {
            return Some(Anomaly::ReadWentBack { what: item(self.name), before: revision, found, at_us });
        }
        let what = Item::KeyAtRevision { key: self.name.to_owned(), revision };
        let found = found.map(|revision| Item::Revision { revision });
        Some(Anomaly::Lost { what, acked_us: self.write.ended_us(), found })
    }

    /// Returns the write with the bounds of the time at which it took effect. That time is after the start of the write
    /// and of every read that did not find the key. It is before the end of the first operation that showed the key.
    fn placed(&self, clock: &Clock<'_>, first_observation: Option<&Attempt>, revision: u64) -> Placed<'a> {
        let misses = self.reads.iter().filter(|(_, found)| found.is_none());
        Placed {
            name: self.name,
            position: revision,
            not_before_us: misses.map(|(read, _)| clock.began(read)).fold(clock.began(self.write), u64::max),
            not_after_us: first_observation.and_then(|first_observation| clock.succeeded(first_observation)),
        }
    }
}

fn item(key: &str) -> Item {
    Item::Key { key: key.to_owned() }
}

/// Reports keys that share a revision, and pairs of writes in which the earlier write got the higher revision.
fn out_of_order(mut writes: Vec<Placed<'_>>) -> Vec<Anomaly> {
    writes.sort_by_key(|write| (write.position, write.not_before_us));
    let shared = writes.windows(2).filter(|pair| pair[0].position == pair[1].position).map(|pair| {
        let position = Item::Revision { revision: pair[0].position };
        Anomaly::SharedPosition { position, first: item(pair[0].name), second: item(pair[1].name) }
    });
    let mut found: Vec<Anomaly> = shared.collect();
    writes.dedup_by_key(|write| write.position);
    for (earlier, later) in inversions(writes) {
        found.push(Anomaly::Reordered { earlier: item(earlier), later: item(later) });
    }
    found
}

fn keys(history: &History) -> BTreeMap<&str, Key<'_>> {
    let mut keys = BTreeMap::new();
    for write in &history.attempts {
        if let Operation::Write { key: name, .. } = &write.op {
            keys.insert(name.as_str(), Key { name, write, reads: vec![], last: None });
        }
    }
    for read in &history.attempts {
        if let Operation::Read { key } = &read.op
            && let Some(Reply::Read { revision }) = read.reply
            && let Some(key) = keys.get_mut(key.as_str())
        {
            key.reads.push((read, revision));
        }
    }
    for observation in &history.observations {
        if let Observation::Value { key, value, revision } = observation
            && value.is_some() == revision.is_some()
            && let Some(key) = keys.get_mut(key.as_str())
        {
            key.last = Some(*revision);
        }
    }
    keys
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checkers::Conclusion;
    use crate::checkers::testing::{attempt, history};
    use crate::history::{Attempt, Dump, Outcome};

    fn put(key: &str, revision: u64, begin: u64) -> Attempt {
        let op = Operation::Write { key: key.into(), value: "v".into(), wait: None };
        attempt(op, begin, Some(begin + 5), Outcome::Ok, Some(Reply::Revision { revision }))
    }

    fn read(key: &str, revision: Option<u64>, begin: u64) -> Attempt {
        let op = Operation::Read { key: key.into() };
        attempt(op, begin, Some(begin + 5), Outcome::Ok, Some(Reply::Read { revision }))
    }

    fn seen(key: &str, revision: Option<u64>) -> Observation {
        Observation::Value { key: key.into(), value: revision.map(|_| "v".into()), revision }
    }

    #[test]
    fn a_key_has_to_be_read_in_the_revision_that_was_acknowledged() {
        for (read_at, found, in_the_end, wrong) in [
            (10, Some(7), Some(7), 0),
            (10, None, Some(7), 1),
            (10, Some(3), Some(7), 1),
            (10, Some(7), Some(3), 1),
            (10, Some(3), Some(3), 1),
            // The read began before the write was acknowledged, so it may precede it.
            (2, None, Some(7), 0),
            // Missing from the final dump: another checker reports that.
            (10, Some(7), None, 0),
        ] {
            let history =
                history(vec![put("a", 7, 0), read("a", found, read_at)], vec![seen("a", in_the_end)], Dump::Values);
            let report = check(&history, 0);
            assert_eq!(report.findings.len(), wrong, "{read_at} {found:?} {in_the_end:?}");
        }
    }

    #[test]
    fn a_revision_is_given_twice_only_after_a_loss() {
        let judge =
            |last| check(&history(vec![put("a", 7, 0), put("b", 7, 10)], vec![seen("a", last)], Dump::Values), 0);
        assert!(matches!(judge(Some(7)).findings[..], [Anomaly::SharedPosition { .. }]));
        assert_eq!(judge(None).findings, []);
    }

    #[test]
    fn history_without_reads_is_insufficient() {
        let history = history(vec![put("a", 7, 0)], vec![seen("a", Some(7))], Dump::Values);
        assert!(matches!(check(&history, 1).conclude(), Conclusion::Insufficient(_)));
        assert_eq!(check(&history, 0).conclude(), Conclusion::Clean);
    }
}
