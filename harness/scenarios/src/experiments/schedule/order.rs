//! Works out the order within a step: which faults must have begun or ended before another fault can begin or end.

use super::step::Step;
use super::timing::Condition;
use std::collections::BTreeSet;

/// The start or the end of a fault. The number is the fault's index in its step.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Moment {
    Began(usize),
    Ended(usize),
}

impl Step {
    /// The earliest moment at which the condition can hold. `None` unless the condition refers to a fault of the step.
    pub(super) fn moment(&self, condition: &Condition) -> Option<Moment> {
        match condition {
            Condition::Began(id) | Condition::Unready(id) | Condition::Stalled(id) => {
                self.position(id).map(Moment::Began)
            }
            Condition::Ended(id) => self.position(id).map(Moment::Ended),
            Condition::Ready(_) | Condition::NewPrimary(_) | Condition::Settled => None,
        }
    }

    /// The moment that a fault waits for before it begins. This is the moment named in its `after` condition, or by
    /// default the start of the previous fault.
    pub(super) fn trigger(&self, index: usize) -> Option<Moment> {
        let named = self.faults[index].timing.after.as_ref().and_then(|condition| self.moment(condition));
        named.or(index.checked_sub(1).map(Moment::Began))
    }

    /// Whether `later` cannot happen before `earlier`.
    pub(super) fn precedes(&self, earlier: Moment, later: Moment) -> bool {
        let mut visited = BTreeSet::new();
        let mut to_visit = vec![later];
        while let Some(moment) = to_visit.pop() {
            to_visit.extend(self.awaited_by(moment).into_iter().filter(|awaited| visited.insert(*awaited)));
        }
        visited.contains(&earlier)
    }

    fn awaited_by(&self, moment: Moment) -> Vec<Moment> {
        let ends_with_step = |index: usize| self.faults[index].fault.lasts() && !self.faults[index].has_own_end();
        let last_moment = |index| if ends_with_step(index) { Moment::Began(index) } else { Moment::Ended(index) };
        match moment {
            Moment::Began(index) => Vec::from_iter(self.trigger(index)),
            Moment::Ended(index) if ends_with_step(index) => (0..self.faults.len()).map(last_moment).collect(),
            Moment::Ended(index) => {
                let until = self.faults[index].timing.until.as_ref().and_then(|condition| self.moment(condition));
                until.into_iter().chain([Moment::Began(index)]).collect()
            }
        }
    }
}
