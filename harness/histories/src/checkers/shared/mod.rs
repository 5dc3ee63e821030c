//! Checks records that are updated and deleted, also by several workers at once.
//!
//! A read has to show every change that was acknowledged before it began, or one that may have followed that change.
//! Concurrent overwrites may end in either order. Clients wait with their reads for as long as a change may take to
//! become visible, so no delay is allowed for here.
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

/// What is demanded of reads.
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
    let mut unread = 0;
    for (name, life) in lives(history, tolerated).iter().filter(|(_, life)| is_created(life)) {
        report.created += 1;
        report.updated += u64::from(life.has_acknowledged(Step::is_cumulative) && !life.may_be_deleted());
        report.deleted += u64::from(life.has_acknowledged(|step| *step == Step::Delete));
        unread += u64::from(life.final_read().is_none());
        report.judge(&Item::Record { id: life.id.unwrap_or(name).to_owned() }, life, consistency);
    }
    report.insufficient.extend((unread > 0).then_some(Shortfall::NotReadBack { count: unread }));
    report
}

/// A record whose final state is still to be read, or lacks a change that may only be late.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unsettled {
    pub record: String,
    /// The record's id in the API, or else its name.
    pub id: String,
    pub is_read: bool,
    pub may_be_deleted: bool,
}

/// The records that a client has to read in the end, or to read again.
pub fn unsettled(history: &History) -> Vec<Unsettled> {
    let is_open = |life: &RecordHistory<'_>| life.final_read().is_none_or(|read| life.missed(read).is_some());
    let open = lives(history, &[]).into_iter().filter(|(_, life)| is_created(life) && is_open(life));
    let described = open.map(|(name, life)| Unsettled {
        record: name.to_owned(),
        id: life.id.unwrap_or(name).to_owned(),
        is_read: life.final_read().is_some(),
        may_be_deleted: life.may_be_deleted(),
    });
    described.collect()
}

fn is_created(life: &RecordHistory<'_>) -> bool {
    life.has_acknowledged(|step| matches!(step, Step::Create { .. }))
}

impl Report {
    /// The anomalies of all kinds.
    pub fn anomalies(&self) -> Vec<Anomaly> {
        let all = [&self.lost, &self.stale, &self.wrong, &self.lost_updates, &self.undeleted, &self.not_linearizable];
        all.map(|found| found.anomalies.as_slice()).concat()
    }

    fn judge(&mut self, what: &Item, life: &RecordHistory<'_>, consistency: Consistency) {
        if let Some((read, value)) = life.reads.iter().find_map(|read| Some((read, life.unwritten(read)?))) {
            let found = Item::Value { value: value.clone() };
            let anomaly = Anomaly::Phantom { what: what.clone(), found, refused: life.refused.contains(&value) };
            self.wrong.add(last_us(&life.changes).max(read.wall_us), anomaly);
        }
        match life.rivals() {
            Some(proof) => contradict(&mut self.lost_updates, what, AnomalyKind::LostUpdate, proof),
            None => self.judge_reads(what, life, consistency),
        }
        if consistency == Consistency::Linearizable
            && let Some(proof) = linear::violation(life)
        {
            contradict(&mut self.not_linearizable, what, AnomalyKind::NotLinearizable, proof);
        }
    }

    /// Checks the reads of one record. A change that the final state also lacks is lost, except that an old value in
    /// place of an overwrite is reported as a stale read.
    fn judge_reads(&mut self, what: &Item, life: &RecordHistory<'_>, consistency: Consistency) {
        let last = life.final_read().and_then(|read| Some((*life.missed(read)?, *read)));
        let mut judged = life.reads.iter().filter(|_| consistency != Consistency::Eventual);
        let first = judged.find_map(|read| Some((*life.missed(read)?, *read)));
        match (last, first.or(last)) {
            (Some((change, read)), _) if read.found.is_empty() => {
                let acked_us = change.wall_us;
                self.lost.add(acked_us, Anomaly::Lost { what: what.clone(), acked_us, found: None });
            }
            (_, Some((_, read)))
                if !read.found.is_empty() && life.changes.iter().any(|change| deletes_before(change, &read)) =>
            {
                let race = life.changes.iter().copied().filter(|change| !matches!(change.step, Step::Create { .. }));
                contradict(&mut self.undeleted, what, AnomalyKind::Undeleted, race.chain([read]).collect());
            }
            (Some((change, read)), _) if life.changes.iter().any(|change| change.step.is_cumulative()) => {
                contradict(&mut self.lost_updates, what, AnomalyKind::LostUpdate, vec![change, read]);
            }
            (_, Some((change, read))) => contradict(&mut self.stale, what, AnomalyKind::StaleRead, vec![change, read]),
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

fn contradict(found: &mut Found, what: &Item, kind: AnomalyKind, mut events: Vec<Event<'_>>) {
    events.sort_by_key(|event| event.began_us);
    let origin_us = events.first().map_or(0, |first| first.began_us);
    let proof = events.iter().map(|event| event.evidence(origin_us)).collect();
    let at_us = last_us(&events);
    found.add(at_us, Anomaly::Contradiction { what: what.clone(), kind, proof, at_us });
}
