//! Checks acknowledged writes against the values read back.
//!
//! Plain writes and writes that replicas confirmed (Redis's `WAIT`) are checked separately: asynchronous replication
//! may lose plain writes on a failover (Redis Cluster specification, "Write safety"), and the contract says how many
//! may be lost. A write counts as plain if fewer replicas confirmed it than its `WAIT` asked for.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::TimeWindow;
use super::anomaly::{Anomaly, Conclusion, Counted, Shortfall, Tally};
use super::order::Clock;
use crate::history::{Attempt, Dump, History, Observation, Operation, Outcome, Reply};
use crate::item::Item;

/// The minimum number of writes for a history to count as clean.
#[derive(Clone, Copy, Debug)]
pub struct Needs {
    /// Minimum number of plain acknowledged writes.
    pub plain: u64,
    /// Minimum number of writes confirmed by `WAIT`.
    pub waited: u64,
}

/// The result of checking the writes.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Report {
    /// Acknowledged without a confirmed `WAIT`.
    pub plain: Tally,
    /// Acknowledged, and confirmed by the requested number of replicas.
    pub waited: Tally,
    pub failed: u64,
    pub unknown: u64,
    /// The number of acknowledged writes whose key could not be read back. They count neither as present nor as lost.
    pub unread: u64,
    pub lost_plain: Vec<Anomaly>,
    pub lost_waited: Vec<Anomaly>,
    /// Values that were never written, or whose write the system refused.
    pub phantoms: Vec<Anomaly>,
    pub insufficient: Vec<Shortfall>,
}

impl Report {
    /// Excludes lost writes that were acknowledged in one of these windows: they count neither as lost nor as
    /// acknowledged.
    pub fn tolerate(&mut self, windows: &[TimeWindow]) {
        for (tally, lost) in [(&mut self.plain, &mut self.lost_plain), (&mut self.waited, &mut self.lost_waited)] {
            let before = lost.len();
            lost.retain(|anomaly| !anomaly.is_loss_of(windows));
            tally.leave_out((before - lost.len()) as u64);
        }
    }

    /// Counts the confirmed writes as plain ones, for a store whose replicas give no additional guarantee.
    pub fn ignore_confirmations(&mut self) {
        let waited = std::mem::take(&mut self.waited);
        self.plain.acked += waited.acked;
        self.plain.lost += waited.lost;
        self.lost_plain.append(&mut self.lost_waited);
    }

    /// The conclusion for a store that may lose no write at all.
    pub fn conclude(&self) -> Conclusion {
        Conclusion::new(&[self.lost_waited.as_slice(), &self.phantoms, &self.lost_plain].concat(), &self.insufficient)
    }
}

/// Checks every write of the history against its final state.
pub fn check(history: &History, needs: Needs) -> Report {
    let mut report = Report::default();
    let clock = Clock::new(history);
    let mut values = read_back(history);
    for (key, writes) in writes_by_key(history) {
        for write in &writes {
            report.count(write);
        }
        match values.remove(key) {
            Some(found) => report.judge_key(&clock, key, &writes, found),
            None => report.unread += writes.iter().filter(|write| write.attempt.is_ok()).count() as u64,
        }
    }
    // No client has written the remaining keys.
    for (key, found) in values {
        report.judge_key(&clock, key, &[], found);
    }
    report.require(needs, history);
    report
}

/// One write attempt with its value.
struct Write<'a> {
    attempt: &'a Attempt,
    value: &'a str,
    /// Whether as many replicas confirmed the write as its `WAIT` asked for.
    confirmed: bool,
}

fn writes_by_key(history: &History) -> BTreeMap<&str, Vec<Write<'_>>> {
    let mut by_key: BTreeMap<&str, Vec<Write<'_>>> = BTreeMap::new();
    for attempt in &history.attempts {
        if let Operation::Write { key, value, wait } = &attempt.op {
            let write = Write { attempt, value, confirmed: confirmed(attempt, *wait) };
            by_key.entry(key).or_default().push(write);
        }
    }
    by_key
}

fn confirmed(attempt: &Attempt, wait: Option<u32>) -> bool {
    match (wait, &attempt.reply) {
        (Some(wanted), Some(Reply::Write { replicas: Some(replicas) })) => *replicas >= wanted && wanted > 0,
        _ => false,
    }
}

/// The last value seen of every key that was read.
fn read_back(history: &History) -> BTreeMap<&str, Option<&str>> {
    let mut values = BTreeMap::new();
    for observation in &history.observations {
        if let Observation::Value { key, value, .. } = observation {
            values.insert(key.as_str(), value.as_deref());
        }
    }
    values
}

impl Report {
    fn count(&mut self, write: &Write<'_>) {
        match write.attempt.outcome {
            Outcome::Ok if write.confirmed => self.waited.acked += 1,
            Outcome::Ok => self.plain.acked += 1,
            Outcome::Refused | Outcome::Failed => self.failed += 1,
            Outcome::Unknown => self.unknown += 1,
        }
    }

    /// Compares the final value of a key with the key's writes. An acknowledged write is lost if the key is missing, or
    /// if the value found was definitely written before that write. A value that no write can have stored is a phantom.
    fn judge_key(&mut self, clock: &Clock<'_>, key: &str, writes: &[Write<'_>], found: Option<&str>) {
        let writes_of_found_value =
            || writes.iter().filter(|write| Some(write.value) == found).map(|write| write.attempt);
        let sources = || writes_of_found_value().filter(|source| !source.outcome.is_without_effect());
        if let Some(value) = found
            && sources().next().is_none()
        {
            let what = Item::Key { key: key.to_owned() };
            let found = Item::Value { value: value.to_owned() };
            self.phantoms.push(Anomaly::Phantom { what, found, refused: writes_of_found_value().next().is_some() });
            return;
        }
        for write in writes.iter().filter(|write| write.attempt.is_ok()) {
            if sources().all(|source| clock.precedes(source, write.attempt)) {
                self.add_lost_write(key, write, found);
            }
        }
    }

    fn add_lost_write(&mut self, key: &str, write: &Write<'_>, found: Option<&str>) {
        let anomaly = Anomaly::Lost {
            what: Item::Write { key: key.to_owned(), value: write.value.to_owned() },
            acked_us: write.attempt.completed.unwrap_or_default().wall_us,
            found: found.map(|value| Item::Value { value: value.to_owned() }),
        };
        if write.confirmed {
            self.waited.lost += 1;
            self.lost_waited.push(anomaly);
        } else {
            self.plain.lost += 1;
            self.lost_plain.push(anomaly);
        }
    }

    fn require(&mut self, needs: Needs, history: &History) {
        if !history.is_complete(&Dump::Values) {
            self.insufficient.push(Shortfall::NotReadToEnd { what: Item::Store { name: "the store".into() } });
        }
        if self.unread > 0 {
            self.insufficient.push(Shortfall::NotReadBack { count: self.unread });
        }
        self.insufficient.extend(Shortfall::too_few(Counted::Writes, self.plain.acked, needs.plain));
        self.insufficient.extend(Shortfall::too_few(Counted::ReplicatedWrites, self.waited.acked, needs.waited));
    }
}

#[cfg(test)]
#[path = "writes_tests.rs"]
mod tests;
