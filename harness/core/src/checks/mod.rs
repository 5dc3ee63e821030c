//! From what a run recorded to results. A [`CheckInput`] is data: a scenario makes it when its clients have ended and saves
//! it beside their histories, so that the same pure code can check it again later.
//!
//! - [`input`]: everything that results are made from; [`disruption`]: of these, what was done to the cluster
//! - [`load`]: what stores and pipelines owe their clients; the control
//! - [`recheck`]: a scenario checked again, against what it came to before

pub mod disruption;
pub mod input;
mod load;
pub mod recheck;

pub use input::{CheckInput, SavedInput};
pub use load::REFUSALS_NEEDED;

use crate::check::CheckResult;
use crate::history::History;
use crate::verdict::Control;

/// What an input comes to.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Checked {
    pub results: Vec<CheckResult>,
    /// Of the load without a fault.
    pub control: Option<Control>,
}

impl Checked {
    fn one(result: CheckResult) -> Self {
        Self { results: vec![result], control: None }
    }

    fn all(results: impl Into<Vec<CheckResult>>) -> Self {
        Self { results: results.into(), control: None }
    }
}

impl CheckInput {
    /// Checks it; `histories` has them by client.
    pub fn check<'h>(&self, histories: impl Fn(&str) -> Option<&'h History>) -> Checked {
        match self {
            Self::Writes(input) => Checked::all(input.check(histories(&input.client))),
            Self::Messages(input) => Checked::one(input.check(histories(&input.client))),
            Self::Consumer(input) => Checked::one(input.check(histories(&input.client))),
            Self::Jobs(input) => Checked::one(input.check(histories(&input.client))),
            Self::Unavailability(input) => Checked::one(input.check(histories(&input.client))),
            Self::Cuts(input) => Checked::one(input.check(histories(&input.client))),
            Self::Failures(input) => Checked::one(input.check(histories(&input.client))),
            Self::Latency(input) => Checked::one(input.check(histories(&input.client))),
            Self::Refusals(input) => Checked::one(input.check(histories(&input.client))),
            Self::NeedsQuorum(input) => Checked::one(input.check(histories(&input.client))),
            Self::Revisions(input) => Checked::one(input.check(histories(&input.client))),
            Self::Transactions(input) => Checked::all(input.check(histories(&input.client))),
            Self::Control(input) => Checked { results: vec![], control: Some(input.check(histories)) },
            Self::Matrix(input) => Checked::all(input.results()),
            Self::Dataset(input) => Checked::one(input.check()),
            Self::Evictions(input) => Checked::all(input.check()),
            Self::Quorum(input) => Checked::one(input.check()),
            Self::Drain(input) => Checked::one(input.check()),
            Self::SteadyState(input) => Checked::one(input.check()),
        }
    }
}

#[cfg(test)]
mod tests;
