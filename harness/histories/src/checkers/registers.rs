//! Checks that the reads of PostgreSQL registers are linearizable.
//!
//! A *register* is a row that holds a version number. Its single writer writes increasing versions, and a write that
//! arrives late never lowers the version. So a read must see the highest version that was acknowledged or read before
//! it began, or a later one whose write has begun. A write in flight or with unknown outcome may or may not be visible,
//! but once a read has returned it, later reads must not return an older version.

use std::collections::BTreeMap;

use super::anomaly::{Anomaly, Counted, Report, Shortfall};
use super::order::Clock;
use crate::history::{Attempt, History, Operation, Reply};
use crate::item::Item;

/// The highest version that was known at each time, as `(time, version)` pairs in chronological order.
struct HighestVersions(Vec<(u64, u64)>);

impl HighestVersions {
    fn new<'a>(clock: &Clock<'_>, versions: impl Iterator<Item = (&'a Attempt, u64)>) -> Self {
        let timed = versions.filter_map(|(attempt, version)| Some((clock.succeeded(attempt)?, version)));
        let mut known: Vec<(u64, u64)> = timed.collect();
        known.sort_unstable();
        let mut highest = 0;
        for (_, version) in &mut known {
            highest = highest.max(*version);
            *version = highest;
        }
        Self(known)
    }

    fn before(&self, at_us: u64) -> Option<u64> {
        let earlier = self.0.partition_point(|(known_us, _)| *known_us < at_us);
        self.0[..earlier].last().map(|(_, version)| *version)
    }
}

/// The operations on one register.
#[derive(Default)]
struct Register<'a> {
    /// The attempts to write each version.
    writes: BTreeMap<u64, Vec<&'a Attempt>>,
    /// The answered reads, with what each found.
    reads: Vec<(&'a Attempt, Option<u64>)>,
}

impl Register<'_> {
    /// Reports a read that returned `version` although no write can have stored that version by then.
    fn unwritten(&self, clock: &Clock<'_>, what: &Item, read: &Attempt, version: u64) -> Option<Anomaly> {
        let writes = self.writes.get(&version).map_or(&[][..], Vec::as_slice);
        let possible = writes.iter().filter(|write| !write.outcome.is_without_effect());
        let found = Item::Version { version };
        let Some(first) = possible.min_by_key(|write| clock.began(write)) else {
            return Some(Anomaly::Phantom { what: what.clone(), found, refused: !writes.is_empty() });
        };
        let at_us = read.ended_us();
        clock.precedes(read, first).then(|| Anomaly::ReadBeforeWrite { what: what.clone(), found, at_us })
    }

    fn judge(&self, clock: &Clock<'_>, what: &Item, report: &mut Report) {
        let writes = self.writes.iter().flat_map(|(version, writes)| writes.iter().map(|write| (*write, *version)));
        let acknowledged = HighestVersions::new(clock, writes);
        let reads = self.reads.iter().filter_map(|(read, version)| Some((*read, (*version)?)));
        let reads_of_written_versions =
            reads.filter(|(read, version)| self.unwritten(clock, what, read, *version).is_none());
        let already_read = HighestVersions::new(clock, reads_of_written_versions);
        for &(read, found) in &self.reads {
            let began_us = clock.began(read);
            let at_us = read.ended_us();
            let is_newer = |version: &u64| found < Some(*version);
            report.reads += u64::from(acknowledged.before(began_us).is_some());
            if let Some(anomaly) = found.and_then(|version| self.unwritten(clock, what, read, version)) {
                report.findings.push(anomaly);
            } else if let Some(confirmed) = acknowledged.before(began_us).filter(is_newer) {
                report.findings.push(Anomaly::StaleRead { what: what.clone(), confirmed, found, at_us });
            } else if let Some(before) = already_read.before(began_us).filter(is_newer) {
                report.findings.push(Anomaly::ReadWentBack { what: what.clone(), before, found, at_us: Some(at_us) });
            }
        }
    }
}

/// Checks every read of a register. The history is insufficient if fewer than `min_reads` reads began after an
/// acknowledged write.
pub fn check(history: &History, min_reads: u64) -> Report {
    let clock = Clock::new(history);
    let mut report = Report::default();
    for (name, register) in registers(history) {
        register.judge(&clock, &Item::Register { name: name.to_owned() }, &mut report);
    }
    report.insufficient.extend(Shortfall::too_few(Counted::Reads, report.reads, min_reads));
    report
}

fn registers(history: &History) -> BTreeMap<&str, Register<'_>> {
    let mut registers: BTreeMap<&str, Register<'_>> = BTreeMap::new();
    for attempt in &history.attempts {
        match (&attempt.op, &attempt.reply) {
            (Operation::SetRegister { register, version }, _) => {
                registers.entry(register).or_default().writes.entry(*version).or_default().push(attempt);
            }
            (Operation::ReadRegister { register }, Some(Reply::Register { version })) => {
                registers.entry(register).or_default().reads.push((attempt, *version));
            }
            _ => {}
        }
    }
    registers
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checkers::Conclusion;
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
            // The second write is in flight, so it may take effect before or after the read.
            (vec![(1, 0, Ok), (2, 10, Ok)], 12, Some(1), true),
            (vec![(1, 0, Ok), (2, 10, Ok)], 12, Some(2), true),
            // Nothing was acknowledged yet.
            (vec![(1, 0, Ok)], 2, None, true),
            // The second write may take effect now, later or never.
            (vec![(1, 0, Ok), (2, 10, Unknown)], 20, Some(1), true),
            (vec![(1, 0, Ok), (2, 10, Unknown)], 20, Some(2), true),
            (vec![(1, 0, Ok), (2, 10, Unknown)], 20, None, false),
            // A later write that was acknowledged supersedes the unknown one.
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
    fn a_loss_explains_a_read_that_goes_back_and_none_from_the_future() {
        let mut report =
            judge(vec![read(Some(1), 0), write(1, 10, Outcome::Unknown), read(Some(1), 20), read(None, 30)]);
        assert!(matches!(report.findings[..], [Anomaly::ReadBeforeWrite { .. }, Anomaly::ReadWentBack { .. }]));
        report.tolerate_losses();
        assert!(matches!(report.findings[..], [Anomaly::ReadBeforeWrite { at_us: 5, .. }]));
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
        let timed = attempts.map(|(attempt, (invoked, end))| Attempt { invoked, completed: Some(end), ..attempt });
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
