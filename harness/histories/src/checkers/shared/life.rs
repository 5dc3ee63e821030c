//! Collects the operations on one shared record, and decides which changes each read must show.

use std::collections::BTreeMap;

use crate::checkers::TimeWindow;
use crate::checkers::anomaly::Evidence;
use crate::checkers::order::Clock;
use crate::history::{History, Observation, Operation, Reply, Step};

/// The artificial time, after all real operations, at which the reads of the final state begin. These reads are one
/// microsecond apart, which keeps them in order.
const END_US: u64 = u64::MAX / 2;

/// An answered read, or a change that may have taken effect. Times are those of the [`Clock`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Event<'a> {
    pub step: &'a Step,
    /// The values that the operation returned, if it is a read.
    pub found: &'a [String],
    pub began_us: u64,
    /// `None` if the outcome of the change is unknown: it may take effect at any later time, or never.
    pub ended_us: Option<u64>,
    /// When the operation ended on the wall clock; 0 for a read of the final state.
    pub wall_us: u64,
}

impl Event<'_> {
    pub fn precedes(&self, later: &Self) -> bool {
        self.ended_us.is_some_and(|at_us| at_us < later.began_us)
    }

    pub fn is_final(&self) -> bool {
        self.began_us >= END_US
    }

    /// Whether this read has returned the value of the change.
    fn shows(&self, change: &Self) -> bool {
        change.step.value().is_some_and(|value| self.found.contains(value))
    }

    /// Returns whether `delete` must have erased the value of this change. That is so if the change ended before the
    /// delete began. It is also so for a conditional write, which cannot succeed on a deleted record.
    fn is_erased_by(&self, delete: &Self) -> bool {
        self.precedes(delete) || matches!(self.step, Step::Replace { .. })
    }

    pub fn evidence(&self, origin_us: u64) -> Evidence {
        let since = |at_us: u64| (!self.is_final()).then(|| at_us.saturating_sub(origin_us));
        Evidence {
            step: self.step.clone(),
            found: self.found.to_vec(),
            began_us: since(self.began_us),
            ended_us: self.ended_us.and_then(since),
        }
    }
}

/// What has happened to one record.
#[derive(Default)]
pub struct RecordHistory<'a> {
    /// The record's id in the API.
    pub id: Option<&'a str>,
    pub changes: Vec<Event<'a>>,
    pub reads: Vec<Event<'a>>,
    /// The values of the changes that were refused.
    pub refused: Vec<&'a String>,
}

/// The shared records of a history, by their names. An operation that overlaps a `tolerated` window counts as
/// unanswered.
pub fn lives<'a>(history: &'a History, tolerated: &[TimeWindow]) -> BTreeMap<&'a str, RecordHistory<'a>> {
    let clock = Clock::new(history);
    let mut lives: BTreeMap<&str, RecordHistory<'_>> = BTreeMap::new();
    for attempt in &history.attempts {
        let Operation::Shared { record, step } = &attempt.op else { continue };
        let record_history = lives.entry(record).or_default();
        let under_way = TimeWindow { from_us: attempt.invoked.wall_us, to_us: attempt.ended_us() };
        let is_outside_tolerated = !tolerated.iter().any(|window| window.overlaps(under_way));
        let event = Event {
            step,
            found: &[],
            began_us: clock.began(attempt),
            ended_us: clock.succeeded(attempt).filter(|_| is_outside_tolerated),
            wall_us: attempt.ended_us(),
        };
        if let Some(Reply::WriteRecord { id }) = &attempt.reply {
            record_history.id = Some(id);
        }
        match &attempt.reply {
            Some(Reply::Values { values }) if is_outside_tolerated => {
                record_history.reads.push(Event { found: values, ..event })
            }
            _ if *step == Step::Read => {}
            // A "not found" reply does not prove that the change had no effect: the server may have applied it, and
            // missed the record only on a retry or while building the response.
            Some(Reply::Gone) => record_history.changes.push(Event { ended_us: None, ..event }),
            Some(Reply::Conflict) => record_history.refused.extend(step.value()),
            _ if attempt.outcome.is_without_effect() => record_history.refused.extend(step.value()),
            _ => record_history.changes.push(event),
        }
    }
    for (observation, at_us) in history.observations.iter().zip(END_US..) {
        let Observation::Shared { record, values } = observation else { continue };
        let read = Event { step: &Step::Read, found: values, began_us: at_us, ended_us: Some(at_us), wall_us: 0 };
        lives.entry(record).or_default().reads.push(read);
    }
    lives
}

impl<'a> RecordHistory<'a> {
    pub fn has_acknowledged(&self, is_wanted: impl Fn(&Step) -> bool) -> bool {
        self.changes.iter().any(|change| change.ended_us.is_some() && is_wanted(change.step))
    }

    pub fn may_be_deleted(&self) -> bool {
        self.changes.iter().any(|change| *change.step == Step::Delete)
    }

    pub fn final_read(&self) -> Option<&Event<'a>> {
        self.reads.last().filter(|read| read.is_final())
    }

    /// Finds a value that `read` returned although no change could have written it by then.
    pub fn unwritten(&self, read: &Event<'a>) -> Option<&'a String> {
        let is_written =
            |value| self.changes.iter().any(|change| change.step.value() == Some(value) && !read.precedes(change));
        read.found.iter().find(|value| !is_written(*value))
    }

    /// The first change that was acknowledged before the read began, but that the read does not reflect. `None` if the
    /// read returned a value that no change could have written, since that is a different anomaly.
    pub fn missed(&self, read: &Event<'a>) -> Option<&Event<'a>> {
        let missed = self.changes.iter().find(|change| change.precedes(read) && !self.reflects(read, change));
        missed.filter(|_| self.unwritten(read).is_none())
    }

    /// Returns whether `read` shows either `change` or the effect of another change that may have come later and undone
    /// it. An overwrite or append that is concurrent with a delete may create the record again, without its earlier
    /// values.
    fn reflects(&self, read: &Event<'a>, change: &Event<'a>) -> bool {
        let may_undo = |other: &Event<'a>| match other.step {
            Step::Delete => !self.changes.iter().any(|source| read.shows(source) && source.is_erased_by(other)),
            Step::Append { .. } | Step::Read => false,
            Step::Replace { .. } if *change.step == Step::Delete => false,
            Step::Create { .. } | Step::Overwrite { .. } | Step::Replace { .. } => read.shows(other),
        };
        let mut between = self.changes.iter().filter(|other| !other.precedes(change) && !read.precedes(other));
        read.shows(change) || between.any(may_undo)
    }

    /// Finds two conditional writes that both replaced the same value, although only one of them may succeed. If one of
    /// them was not acknowledged, the result also contains the read which proves that it took effect.
    pub fn rivals(&self) -> Option<Vec<Event<'a>>> {
        let mut proof_by_previous_value: BTreeMap<&String, Vec<Event<'a>>> = BTreeMap::new();
        for change in &self.changes {
            let Step::Replace { previous, .. } = change.step else { continue };
            let proof = match self.reads.iter().find(|read| read.shows(change)) {
                _ if change.ended_us.is_some() => vec![*change],
                Some(read) => vec![*change, *read],
                None => continue,
            };
            if let Some(other) = proof_by_previous_value.insert(previous, proof.clone()) {
                return Some([other, proof].concat());
            }
        }
        None
    }
}
