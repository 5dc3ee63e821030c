//! Checks whether the operations on one record are linearizable: whether they can have happened one after the other,
//! each between its start and its end.
//!
//! The search is exact. It branches only on changes, of which a record has at most four: a read that fits can
//! always be taken at once.

use std::collections::BTreeSet;

use super::life::{Event, RecordHistory};
use crate::history::Step;

/// The values of a record.
type State<'a> = BTreeSet<&'a String>;

/// `None` if the record's history is linearizable. Otherwise returns its changes, and the reads that are needed to show
/// the violation.
pub fn violation<'a>(life: &RecordHistory<'a>) -> Option<Vec<Event<'a>>> {
    let mut proof = [life.changes.as_slice(), &life.reads].concat();
    if has_order(&State::new(), proof.clone()) {
        return None;
    }
    for place in (life.changes.len()..proof.len()).rev() {
        let read = proof.remove(place);
        if has_order(&State::new(), proof.clone()) {
            proof.insert(place, read);
        }
    }
    Some(proof)
}

fn has_order<'a>(state: &State<'a>, mut left: Vec<Event<'a>>) -> bool {
    let fits = |event: &Event<'a>| *event.step == Step::Read && State::from_iter(event.found) == *state;
    while let Some(place) = left.iter().position(|event| may_be_next(event, &left) && fits(event)) {
        left.remove(place);
    }
    let leads_on = |place| {
        let mut rest = left.clone();
        after(state, rest.remove(place).step).is_some_and(|state| has_order(&state, rest))
    };
    left.iter().all(|event| event.ended_us.is_none())
        || (0..left.len()).filter(|place| may_be_next(&left[*place], &left)).any(leads_on)
}

fn may_be_next(event: &Event<'_>, left: &[Event<'_>]) -> bool {
    !left.iter().any(|other| other.precedes(event))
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
