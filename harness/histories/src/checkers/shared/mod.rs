//! Checks *shared records*: records that a client's workers update and delete, sometimes concurrently.
//!
//! A read has to show every change that was acknowledged before it began, unless another change may have replaced it
//! since. Of two concurrent overwrites, either may win. The checker allows no time for a change to become visible,
//! because the clients already wait that long before they read.
//!
//! - `life`: the operations on one record, and what a read has missed
//! - `linear`: the search for an order of them all

mod life;
mod linear;
#[cfg(test)]
mod tests;

use super::TimeWindow;
use super::anomaly::{Anomaly, AnomalyKind, Found, Shortfall};
use crate::history::{History, Step};
use crate::item::Item;
use life::{Event, RecordHistory, lives};

/// The consistency that reads must have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Consistency {
    /// Only the final state has to show every change.
    Eventual,
    /// Every read shows the changes that were acknowledged before it.
    Current,
    /// One order explains all operations on a record.
    Linearizable,
}

/// The result of checking the shared records. All numbers count records. A record counts at most once for each kind of
/// anomaly.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Report {
    pub created: u64,
    /// The number of records that had an acknowledged append or conditional write, and were not deleted.
    pub updated: u64,
    pub deleted: u64,
    pub lost: Found,
    pub stale: Found,
    pub wrong: Found,
    pub lost_updates: Found,
    pub undeleted: Found,
    pub not_linearizable: Found,
    pub insufficient: Vec<Shortfall>,
}

/// Checks every shared record.
pub fn check(history: &History, consistency: Consistency) -> Report {
    check_outside(history, consistency, &[])
}

/// Like [`check`], for a store that may lose changes and serve stale reads during the `tolerated` windows.
pub fn check_outside(history: &History, consistency: Consistency, tolerated: &[TimeWindow]) -> Report {
    let mut report = Report::default();
    let mut not_read_back = 0;
    for (name, record_history) in
        lives(history, tolerated).iter().filter(|(_, record_history)| is_created(record_history))
    {
        report.created += 1;
        report.updated +=
            u64::from(record_history.has_acknowledged(Step::is_cumulative) && !record_history.may_be_deleted());
        report.deleted += u64::from(record_history.has_acknowledged(|step| *step == Step::Delete));
        not_read_back += u64::from(record_history.final_read().is_none());
        report.judge(&Item::Record { id: record_history.id.unwrap_or(name).to_owned() }, record_history, consistency);
    }
    report.insufficient.extend((not_read_back > 0).then_some(Shortfall::NotReadBack { count: not_read_back }));
    report
}

/// A record that a client still has to read at the end. Either its final state has not been read yet, or that state
/// lacks a change that may still become visible.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unsettled {
    pub record: String,
    /// The record's id in the API, or else its name.
    pub id: String,
    pub is_read: bool,
    pub may_be_deleted: bool,
}

/// Returns the records whose final state a client has not read yet, or has to read again.
pub fn unsettled(history: &History) -> Vec<Unsettled> {
    let is_unsettled = |record_history: &RecordHistory<'_>| {
        record_history.final_read().is_none_or(|read| record_history.missed(read).is_some())
    };
    let unsettled_records = lives(history, &[])
        .into_iter()
        .filter(|(_, record_history)| is_created(record_history) && is_unsettled(record_history));
    let records = unsettled_records.map(|(name, record_history)| Unsettled {
        record: name.to_owned(),
        id: record_history.id.unwrap_or(name).to_owned(),
        is_read: record_history.final_read().is_some(),
        may_be_deleted: record_history.may_be_deleted(),
    });
    records.collect()
}

fn is_created(record_history: &RecordHistory<'_>) -> bool {
    record_history.has_acknowledged(|step| matches!(step, Step::Create { .. }))
}

impl Report {
    /// The anomalies of all kinds.
    pub fn anomalies(&self) -> Vec<Anomaly> {
        let all = [&self.lost, &self.stale, &self.wrong, &self.lost_updates, &self.undeleted, &self.not_linearizable];
        all.map(|found| found.anomalies.as_slice()).concat()
    }

    fn judge(&mut self, what: &Item, record_history: &RecordHistory<'_>, consistency: Consistency) {
        if let Some((read, value)) =
            record_history.reads.iter().find_map(|read| Some((read, record_history.unwritten(read)?)))
        {
            let found = Item::Value { value: value.clone() };
            let anomaly =
                Anomaly::Phantom { what: what.clone(), found, refused: record_history.refused.contains(&value) };
            self.wrong.add(last_us(&record_history.changes).max(read.wall_us), anomaly);
        }
        match record_history.rivals() {
            Some(proof) => add_contradiction(&mut self.lost_updates, what, AnomalyKind::LostUpdate, proof),
            None => self.judge_reads(what, record_history, consistency),
        }
        if consistency == Consistency::Linearizable
            && let Some(proof) = linear::violation(record_history)
        {
            add_contradiction(&mut self.not_linearizable, what, AnomalyKind::NotLinearizable, proof);
        }
    }

    /// Checks the reads of one record. A change that is missing even from the final state is reported as lost. The
    /// exception is an overwrite: if the record still has its old value, that is reported as a stale read.
    fn judge_reads(&mut self, what: &Item, record_history: &RecordHistory<'_>, consistency: Consistency) {
        // A miss is a change together with a read that should have shown it.
        let final_miss = record_history.final_read().and_then(|read| Some((*record_history.missed(read)?, *read)));
        let mut checked_reads = record_history.reads.iter().filter(|_| consistency != Consistency::Eventual);
        let first_miss = checked_reads.find_map(|read| Some((*record_history.missed(read)?, *read)));
        match (final_miss, first_miss.or(final_miss)) {
            (Some((change, read)), _) if read.found.is_empty() => {
                let acked_us = change.wall_us;
                self.lost.add(acked_us, Anomaly::Lost { what: what.clone(), acked_us, found: None });
            }
            (_, Some((_, read)))
                if !read.found.is_empty()
                    && record_history.changes.iter().any(|change| deletes_before(change, &read)) =>
            {
                let race =
                    record_history.changes.iter().copied().filter(|change| !matches!(change.step, Step::Create { .. }));
                add_contradiction(&mut self.undeleted, what, AnomalyKind::Undeleted, race.chain([read]).collect());
            }
            (Some((change, read)), _) if record_history.changes.iter().any(|change| change.step.is_cumulative()) => {
                add_contradiction(&mut self.lost_updates, what, AnomalyKind::LostUpdate, vec![change, read]);
            }
            (_, Some((change, read))) => {
                add_contradiction(&mut self.stale, what, AnomalyKind::StaleRead, vec![change, read])
            }
            (_, None) => {}
        }
    }
}

fn deletes_before(change: &Event<'_>, read: &Event<'_>) -> bool {
    *change.step == Step::Delete && change.precedes(read)
}

fn last_us(events: &[Event<'_>]) -> u64 {
    events.iter().map(|event| event.wall_us).max().unwrap_or_default()
}

fn add_contradiction(found: &mut Found, what: &Item, kind: AnomalyKind, mut events: Vec<Event<'_>>) {
    events.sort_by_key(|event| event.began_us);
    let origin_us = events.first().map_or(0, |first| first.began_us);
    let proof = events.iter().map(|event| event.evidence(origin_us)).collect();
    let at_us = last_us(&events);
    found.add(at_us, Anomaly::Contradiction { what: what.clone(), kind, proof, at_us });
}
