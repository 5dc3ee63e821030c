//! Checks acknowledged etcd writes against the revisions at which their keys were read: by a linearizable read from
//! another member right after the write, and in the final dump. Every key is written once, so there is one correct
//! answer. [`writes`](super::writes) reports keys that are missing from the final dump.

use std::collections::BTreeMap;

use super::anomaly::{Anomaly, Conclusion, Counted, Shortfall};
use crate::history::{History, Observation, Operation, Reply, Stamp};
use crate::item::Item;

/// The result of checking the revisions.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Report {
    pub acknowledged: u64,
    /// Answered reads that began after the write of their key was acknowledged.
    pub reads: u64,
    /// One for each key that was read at another revision, or not found.
    pub findings: Vec<Anomaly>,
    pub insufficient: Vec<Shortfall>,
}

impl Report {
    pub fn conclude(&self) -> Conclusion {
        Conclusion::new(&self.findings, &self.insufficient)
    }
}

/// Judges every read of a key whose write was acknowledged. Fewer than `needed` reads are insufficient.
pub fn check(history: &History, needed: u64) -> Report {
    let written = acknowledged(history);
    let mut report = Report { acknowledged: written.len() as u64, ..Report::default() };
    let mut wrong: BTreeMap<&str, Anomaly> = BTreeMap::new();
    let mut compare = |key, (revision, acked): (u64, Stamp), found: Option<u64>| {
        if found != Some(revision) {
            let what = Item::KeyAtRevision { key: str::to_owned(key), revision };
            let found = found.map(|revision| Item::Revision { revision });
            wrong.entry(key).or_insert(Anomaly::Lost { what, acked_us: acked.wall_us, found });
        }
    };
    for attempt in &history.attempts {
        let Operation::Read { key } = &attempt.op else {
            continue;
        };
        let Some(Reply::Read { revision }) = &attempt.reply else {
            continue;
        };
        let Some(write) = written.get(key.as_str()).filter(|(_, acked)| acked.mono_us <= attempt.invoked.mono_us)
        else {
            continue;
        };
        report.reads += 1;
        compare(key.as_str(), *write, *revision);
    }
    for seen in &history.observations {
        if let Observation::Value { key, revision: Some(revision), .. } = seen
            && let Some(write) = written.get(key.as_str())
        {
            compare(key.as_str(), *write, Some(*revision));
        }
    }
    report.findings = wrong.into_values().collect();
    if report.reads < needed {
        let operations = Counted::Reads;
        let seen = report.reads;
        report.insufficient.push(Shortfall::TooFew { operations, seen, needed });
    }
    report
}

/// The revision of each acknowledged key, and when that was acknowledged.
fn acknowledged(history: &History) -> BTreeMap<&str, (u64, Stamp)> {
    let writes = history.attempts.iter().filter_map(|attempt| match (&attempt.op, &attempt.reply) {
        (Operation::Write { key, .. }, Some(Reply::Revision { revision })) => {
            Some((key.as_str(), (*revision, attempt.completed?)))
        }
        _ => None,
    });
    writes.collect()
}

#[cfg(test)]
mod tests {
    use super::*;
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
    fn history_without_reads_is_insufficient() {
        let history = history(vec![put("a", 7, 0)], vec![seen("a", Some(7))], Dump::Values);
        assert!(matches!(check(&history, 1).conclude(), Conclusion::Insufficient(_)));
        assert_eq!(check(&history, 0).conclude(), Conclusion::Clean);
    }
}
