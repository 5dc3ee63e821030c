//! Checks the records that an HTTP API acknowledged. They are compared with the reads during the test, with the final
//! reads, and with the API's final list of records.
//!
//! A record that is missing in the end is *lost*. One that was missing earlier and is there in the end was *stale*. If
//! the outcome of a write is unknown, its record may be missing, but must not be stored twice.

use std::collections::HashMap;

use super::anomaly::{Anomaly, Conclusion, Counted, Found, Shortfall};
use super::order::Clock;
use crate::history::{Attempt, Dump, History, Observation, Operation, Reply};
use crate::item::Item;

/// The result of checking the records. A record counts at most once for each kind of anomaly.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Report {
    /// The number of records written, whatever the outcome of the write.
    pub written: u64,
    pub acknowledged: u64,
    pub lost: Found,
    pub stale: Found,
    /// Records that were read with another value, or were stored although the API refused them.
    pub wrong: Found,
    pub duplicated: Found,
    pub insufficient: Vec<Shortfall>,
    /// Further reasons why the API's list of records is insufficient to detect duplicates.
    pub insufficient_list: Vec<Shortfall>,
}

impl Report {
    /// Returns the conclusion from all anomalies. It ignores `insufficient_list`, so the API need not list its records.
    pub fn conclude(&self) -> Conclusion {
        let all = [&self.lost, &self.stale, &self.wrong, &self.duplicated].map(|found| found.anomalies.as_slice());
        Conclusion::new(&all.concat(), &self.insufficient)
    }
}

/// What the reads and the list returned for one value.
#[derive(Default)]
struct ValueHistory<'a> {
    /// The answered reads, with what each found.
    reads: Vec<(&'a Attempt, Option<&'a str>)>,
    /// The result of the final read, if it was answered.
    final_read: Option<Option<&'a str>>,
    /// How many records with this value the API lists.
    listed: u32,
}

/// Checks every write. The history is insufficient unless it has at least `min_operations` acknowledged writes and as
/// many answered reads. With `only_final_state`, only the final read has to find a record. A read that returns a wrong
/// value is always an anomaly.
pub fn check(history: &History, min_operations: u64, only_final_state: bool) -> Report {
    let mut report = Report::default();
    let clock = Clock::new(history);
    let mut by_value = seen(history);
    let mut not_read_back = 0;
    let mut not_listed = 0;
    for write in &history.attempts {
        let Operation::WriteRecord { id, value } = &write.op else { continue };
        let id = if let Some(Reply::WriteRecord { id }) = &write.reply { id } else { id };
        let mut seen = by_value.remove(value.as_str()).unwrap_or_default();
        // A read that found nothing counts only if it began after the write was acknowledged.
        seen.reads.retain(|(read, found)| found.is_some() || (!only_final_state && clock.precedes(write, read)));
        report.judge(write, Item::Record { id: id.clone() }, value, &seen);
        not_read_back += u64::from(write.is_ok() && seen.final_read.is_none());
        not_listed += u64::from(write.is_ok() && seen.final_read == Some(Some(value)) && seen.listed == 0);
    }
    report.require(history, min_operations, not_read_back, not_listed);
    report
}

/// The history of each value that was read or listed.
fn seen(history: &History) -> HashMap<&str, ValueHistory<'_>> {
    let mut by_value: HashMap<&str, ValueHistory<'_>> = HashMap::new();
    for read in &history.attempts {
        if let Operation::ReadRecord { value } = &read.op
            && let Some(Reply::ReadRecord { found }) = &read.reply
        {
            by_value.entry(value).or_default().reads.push((read, found.as_deref()));
        }
    }
    for observation in &history.observations {
        match observation {
            Observation::Value { key, value, .. } => {
                by_value.entry(key).or_default().final_read = Some(value.as_deref())
            }
            Observation::Listed { value, times } => by_value.entry(value).or_default().listed = *times,
            _ => {}
        }
    }
    by_value
}

impl Report {
    fn judge(&mut self, write: &Attempt, what: Item, value: &str, value_history: &ValueHistory<'_>) {
        self.written += 1;
        if value_history.listed > 1 {
            self.duplicated
                .add(write.ended_us(), Anomaly::Duplicate { what: what.clone(), times: value_history.listed });
        }
        if write.outcome.is_without_effect()
            && (value_history.listed > 0 || value_history.final_read == Some(Some(value)))
        {
            let found = Item::Value { value: value.to_owned() };
            self.wrong.add(write.ended_us(), Anomaly::Phantom { what: what.clone(), found, refused: true });
        }
        if !write.is_ok() {
            return;
        }
        self.acknowledged += 1;
        let acked_us = write.completed.unwrap_or_default().wall_us;
        let mut texts = value_history.reads.iter().map(|(_, found)| *found).chain(value_history.final_read).flatten();
        if let Some(found) = texts.find(|found| *found != value) {
            let written = value.to_owned();
            let found = found.to_owned();
            self.wrong.add(write.ended_us(), Anomaly::WrongValue { what: what.clone(), written, found });
        }
        match (value_history.final_read, value_history.reads.iter().find(|(_, found)| found.is_none())) {
            (Some(None), _) => self.lost.add(write.ended_us(), Anomaly::Lost { what, acked_us, found: None }),
            (_, Some((read, _))) => {
                let at_us = read.invoked.wall_us;
                self.stale.add(
                    read.ended_us(),
                    Anomaly::NotVisible { what, after_us: at_us.saturating_sub(acked_us), at_us },
                );
            }
            _ => {}
        }
    }

    /// Adds shortfalls if the history has too few writes or reads, or if the final reads or the list are incomplete.
    fn require(&mut self, history: &History, min_operations: u64, not_read_back: u64, not_listed: u64) {
        let not_read = |name: &str| Shortfall::NotReadToEnd { what: Item::Store { name: name.to_owned() } };
        let reads =
            history.attempts.iter().filter(|attempt| matches!(attempt.reply, Some(Reply::ReadRecord { .. }))).count();
        self.insufficient.extend(Shortfall::too_few(Counted::Writes, self.acknowledged, min_operations));
        self.insufficient.extend(Shortfall::too_few(Counted::Reads, reads as u64, min_operations));
        if not_read_back > 0 {
            self.insufficient.push(Shortfall::NotReadBack { count: not_read_back });
        } else if !history.is_complete(&Dump::Values) {
            self.insufficient.push(not_read("the records"));
        }
        if !history.is_complete(&Dump::List) {
            self.insufficient_list.push(not_read("the list"));
        } else if not_listed > 0 {
            self.insufficient_list.push(Shortfall::NotListed { count: not_listed });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checkers::testing::{attempt, history, value};
    use crate::history::Outcome;

    /// Builds a history with one write of `v`, one read, the final read, and a list that contains `v` `times` times.
    fn one(outcome: Outcome, read: Option<&str>, final_read: Option<&str>, times: u32) -> History {
        let reply = (outcome == Outcome::Ok).then(|| Reply::WriteRecord { id: "7".into() });
        let write = attempt(Operation::WriteRecord { id: "a".into(), value: "v".into() }, 0, Some(5), outcome, reply);
        let found = Some(Reply::ReadRecord { found: read.map(str::to_owned) });
        let read = attempt(Operation::ReadRecord { value: "v".into() }, 9, Some(12), Outcome::Ok, found);
        let mut history = history(vec![write, read], vec![value("v", final_read)], Dump::Values);
        let listed = Observation::Listed { value: "v".into(), times };
        history.observations.extend([listed, Observation::DumpComplete { dump: Dump::List, count: 1 }]);
        history
    }

    fn counts(report: &Report) -> [usize; 4] {
        [&report.lost, &report.stale, &report.wrong, &report.duplicated].map(|found| found.anomalies.len())
    }

    #[test]
    fn lost_stale_wrong_and_duplicated_records_are_distinguished() {
        let v = Some("v");
        let w = Some("w");
        for (outcome, read, final_read, listed, expected) in [
            (Outcome::Ok, v, v, 1, [0, 0, 0, 0]),
            (Outcome::Ok, v, None, 0, [1, 0, 0, 0]),
            (Outcome::Ok, None, None, 0, [1, 0, 0, 0]),
            (Outcome::Ok, None, v, 1, [0, 1, 0, 0]),
            (Outcome::Ok, w, v, 1, [0, 0, 1, 0]),
            (Outcome::Ok, v, w, 0, [0, 0, 1, 0]),
            (Outcome::Ok, v, v, 2, [0, 0, 0, 1]),
            (Outcome::Unknown, None, None, 0, [0, 0, 0, 0]),
            (Outcome::Unknown, None, v, 1, [0, 0, 0, 0]),
            (Outcome::Unknown, None, v, 2, [0, 0, 0, 1]),
            (Outcome::Failed, None, None, 0, [0, 0, 0, 0]),
            (Outcome::Failed, None, v, 0, [0, 0, 1, 0]),
            (Outcome::Failed, None, None, 1, [0, 0, 1, 0]),
        ] {
            let report = check(&one(outcome, read, final_read, listed), 0, false);
            assert_eq!(counts(&report), expected, "{outcome:?} {read:?} {final_read:?} {listed}");
        }
    }

    #[test]
    fn a_record_that_may_be_held_back_only_has_to_be_there_in_the_end() {
        assert_eq!(check(&one(Outcome::Ok, None, Some("v"), 1), 1, true).conclude(), Conclusion::Clean);
        assert_eq!(counts(&check(&one(Outcome::Ok, Some("w"), Some("v"), 1), 1, true)), [0, 0, 1, 0]);
        assert_eq!(counts(&check(&one(Outcome::Ok, None, None, 0), 1, true)), [1, 0, 0, 0]);
    }

    #[test]
    fn records_that_were_not_read_back_or_not_listed_prove_nothing() {
        let mut history = one(Outcome::Ok, Some("v"), Some("v"), 0);
        assert_eq!(check(&history, 1, false).insufficient_list, [Shortfall::NotListed { count: 1 }]);
        assert_eq!(check(&history, 2, false).insufficient.len(), 2);
        history.observations.clear();
        assert_eq!(check(&history, 1, false).insufficient, [Shortfall::NotReadBack { count: 1 }]);
    }
}
