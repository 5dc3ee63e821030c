//! Checks whether the operations on one record are linearizable: whether they can have happened one after the other,
//! each between its start and its end.
//!
//! The search is exhaustive, but small. It tries different orders only for the changes, and a record has at most four.
//! Reads need no backtracking, because a read that matches the current state can always be ordered next.

use std::collections::BTreeSet;

use super::life::{Event, RecordHistory};
use crate::history::Step;

/// The values of a record.
type State<'a> = BTreeSet<&'a String>;

/// Returns `None` if the record's history is linearizable. Otherwise returns all changes of the record, and only the
/// reads that are needed to show the violation.
pub fn violation<'a>(record_history: &RecordHistory<'a>) -> Option<Vec<Event<'a>>> {
    let mut proof = [record_history.changes.as_slice(), &record_history.reads].concat();
    if has_order(&State::new(), proof.clone()) {
        return None;
    }
    // Shrink the proof: drop each read without which the violation remains.
    for index in (record_history.changes.len()..proof.len()).rev() {
        let read = proof.remove(index);
        if has_order(&State::new(), proof.clone()) {
            proof.insert(index, read);
        }
    }
    Some(proof)
}

/// Whether the `remaining` events can follow `state` in some order. Changes with an unknown outcome may be left out.
fn has_order<'a>(state: &State<'a>, mut remaining: Vec<Event<'a>>) -> bool {
    let is_matching_read = |event: &Event<'a>| *event.step == Step::Read && State::from_iter(event.found) == *state;
    while let Some(index) = remaining.iter().position(|event| may_be_next(event, &remaining) && is_matching_read(event))
    {
        remaining.remove(index);
    }
    let leads_to_order = |index| {
        let mut rest = remaining.clone();
        after(state, rest.remove(index).step).is_some_and(|state| has_order(&state, rest))
    };
    remaining.iter().all(|event| event.ended_us.is_none())
        || (0..remaining.len()).filter(|index| may_be_next(&remaining[*index], &remaining)).any(leads_to_order)
}

fn may_be_next(event: &Event<'_>, remaining: &[Event<'_>]) -> bool {
    !remaining.iter().any(|other| other.precedes(event))
}

/// The state after `step`; `None` unless the step is a change that can take effect in `state`.
fn after<'a>(state: &State<'a>, step: &'a Step) -> Option<State<'a>> {
    match step {
        Step::Create { value } | Step::Overwrite { value } => Some([value].into()),
        Step::Append { value } => Some(state.iter().copied().chain([value]).collect()),
        Step::Replace { previous, value } => state.contains(previous).then(|| [value].into()),
        Step::Delete => Some(State::new()),
        Step::Read => None,
    }
}
