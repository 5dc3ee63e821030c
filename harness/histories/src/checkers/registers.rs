//! Checks reads of PostgreSQL registers against the versions that were acknowledged before them.
//!
//! Each register has one writer with increasing versions, and a late write never lowers the version. So a read must see
//! the last version that was acknowledged before the read began, or a later one: a write in flight or with unknown
//! outcome may or may not be visible. The same client writes and reads a register, so its monotonic clock gives the
//! order, even if the wall clock is set back.

use std::collections::BTreeMap;

use super::anomaly::{Anomaly, Conclusion, Counted, Shortfall};
use crate::history::{Attempt, History, Operation, Reply};
use crate::item::Item;

/// The result of checking the reads.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Report {
    /// Answered reads that began after a write to their register was acknowledged.
    pub reads: u64,
    pub findings: Vec<Anomaly>,
    pub insufficient: Vec<Shortfall>,
}

impl Report {
    pub fn conclude(&self) -> Conclusion {
        Conclusion::new(&self.findings, &self.insufficient)
    }
}

/// The writes of one register.
#[derive(Default)]
struct Writes {
    /// The time of each acknowledgement and the highest version acknowledged by then, in chronological order.
    acknowledged: Vec<(u64, u64)>,
    /// Every attempted version, and whether all its attempts were refused.
    refused: BTreeMap<u64, bool>,
}

impl Writes {
    fn add(&mut self, attempt: &Attempt, version: u64) {
        *self.refused.entry(version).or_insert(true) &= attempt.outcome.is_without_effect();
        if let Some(completed) = attempt.completed.filter(|_| attempt.is_ok()) {
            self.acknowledged.push((completed.mono_us, version));
        }
    }

    fn put_in_order(&mut self) {
        self.acknowledged.sort_unstable();
        let mut highest = 0;
        for (_, version) in &mut self.acknowledged {
            highest = highest.max(*version);
            *version = highest;
        }
    }

    /// The highest version that was acknowledged before that time.
    fn newest_before(&self, at_us: u64) -> Option<u64> {
        let before = self.acknowledged.partition_point(|(acked_us, _)| *acked_us < at_us);
        before.checked_sub(1).map(|last| self.acknowledged[last].1)
    }
}

/// Judges every read of a register. Fewer than `needed` reads after an acknowledged write are insufficient.
pub fn check(history: &History, needed: u64) -> Report {
    let writes = writes(history);
    let mut report = Report::default();
    let nothing = Writes::default();
    for attempt in &history.attempts {
        let Operation::ReadRegister { register } = &attempt.op else {
            continue;
        };
        let Some(Reply::Register { version }) = &attempt.reply else {
            continue;
        };
        let of_it = writes.get(register.as_str()).unwrap_or(&nothing);
        let what = Item::Register { name: register.clone() };
        if let Some(version) = version
            && of_it.refused.get(version) != Some(&false)
        {
            let refused = of_it.refused.contains_key(version);
            let phantom = Anomaly::Phantom { what: what.clone(), found: Item::Version { version: *version }, refused };
            report.findings.push(phantom);
        }
        let Some(confirmed) = of_it.newest_before(attempt.invoked.mono_us) else { continue };
        report.reads += 1;
        if version.is_none_or(|version| version < confirmed) {
            let at_us = attempt.completed.unwrap_or(attempt.invoked).wall_us;
            report.findings.push(Anomaly::StaleRead { what, confirmed, found: *version, at_us });
        }
    }
    if report.reads < needed {
        let operations = Counted::Reads;
        let seen = report.reads;
        report.insufficient.push(Shortfall::TooFew { operations, seen, needed });
    }
    report
}

fn writes(history: &History) -> BTreeMap<&str, Writes> {
    let mut writes: BTreeMap<&str, Writes> = BTreeMap::new();
    for attempt in &history.attempts {
        if let Operation::SetRegister { register, version } = &attempt.op {
            writes.entry(register).or_default().add(attempt, *version);
        }
    }
    writes.values_mut().for_each(Writes::put_in_order);
    writes
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checkers::testing::attempt;
    use crate::history::{Outcome, Stamp};

    /// A write that takes 5 µs.
    fn write(version: u64, begin: u64, outcome: Outcome) -> Attempt {
        let reply = (outcome == Outcome::Ok).then_some(Reply::Committed);
        let op = Operation::SetRegister { register: "r".into(), version };
        attempt(op, begin, (outcome != Outcome::Unknown).then_some(begin + 5), outcome, reply)
    }

    fn read(version: Option<u64>, begin: u64) -> Attempt {
        let reply = Some(Reply::Register { version });
        attempt(Operation::ReadRegister { register: "r".into() }, begin, Some(begin + 5), Outcome::Ok, reply)
    }

    fn judge(attempts: Vec<Attempt>) -> Report {
        check(&History { attempts, observations: vec![] }, 0)
    }

    #[test]
    fn a_read_has_to_show_what_was_acknowledged_before_it_began() {
        use Outcome::{Failed, Ok, Unknown};
        for (writes, read_at, found, is_right) in [
            (vec![(1, 0, Ok), (2, 10, Ok)], 20, Some(2), true),
            (vec![(1, 0, Ok), (2, 10, Ok)], 20, Some(1), false),
            (vec![(1, 0, Ok), (2, 10, Ok)], 20, None, false),
            // The second write is under way, and may come first or last.
            (vec![(1, 0, Ok), (2, 10, Ok)], 12, Some(1), true),
            (vec![(1, 0, Ok), (2, 10, Ok)], 12, Some(2), true),
            // Nothing was acknowledged yet.
            (vec![(1, 0, Ok)], 2, None, true),
            // The second write may take effect now, later or never.
            (vec![(1, 0, Ok), (2, 10, Unknown)], 20, Some(1), true),
            (vec![(1, 0, Ok), (2, 10, Unknown)], 20, Some(2), true),
            (vec![(1, 0, Ok), (2, 10, Unknown)], 20, None, false),
            // A later one that was acknowledged covers it.
            (vec![(1, 0, Unknown), (2, 10, Ok)], 20, Some(1), false),
            // The server rejected the second write.
            (vec![(1, 0, Ok), (2, 10, Failed)], 20, Some(1), true),
            (vec![(1, 0, Ok), (2, 10, Failed)], 20, Some(2), false),
            // This version was never written.
            (vec![(1, 0, Ok)], 20, Some(9), false),
        ] {
            let attempts = writes.iter().map(|(version, begin, outcome)| write(*version, *begin, *outcome));
            let report = judge(attempts.chain([read(found, read_at)]).collect());
            assert_eq!(report.findings.is_empty(), is_right, "{writes:?}, read at {read_at}: {found:?}");
        }
    }

    #[test]
    fn stale_read_reports_both_versions() {
        let report = judge(vec![write(1, 0, Outcome::Ok), write(2, 10, Outcome::Ok), read(Some(1), 20)]);
        let stale =
            Anomaly::StaleRead { what: Item::Register { name: "r".into() }, confirmed: 2, found: Some(1), at_us: 25 };
        assert_eq!(report.findings, [stale]);
    }

    #[test]
    fn no_read_is_stale_because_the_wall_clock_was_set_back() {
        let at = |mono_us, wall_us| Stamp { mono_us, wall_us };
        let times = [(at(0, 100), at(5, 105)), (at(10, 110), at(15, 115)), (at(20, 50), at(25, 55))];
        let attempts = [write(1, 0, Outcome::Ok), read(Some(1), 10), write(2, 20, Outcome::Ok)].into_iter().zip(times);
        let timed = attempts.map(|(it, (invoked, end))| Attempt { invoked, completed: Some(end), ..it });
        let report = judge(timed.collect());
        assert_eq!((report.reads, report.findings), (1, vec![]));
    }

    #[test]
    fn unanswered_reads_are_insufficient() {
        let silent = Attempt { outcome: Outcome::Unknown, reply: None, ..read(None, 20) };
        let history = History { attempts: vec![write(1, 0, Outcome::Ok), silent], observations: vec![] };
        assert!(matches!(check(&history, 1).conclude(), Conclusion::Insufficient(_)));
    }
}
