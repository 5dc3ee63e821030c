//! Computes check results from what a run recorded. A [`CheckInput`] is data: a scenario creates it once its clients
//! have stopped and saves it next to their histories, so that the same pure code can recheck it later.
//!
//! - [`input`]: the check inputs; [`disruption`]: those that record disruptions of the cluster
//! - [`load`]: checks of client histories, and the control
//! - [`recheck`]: rechecks a scenario and compares with its recorded results

pub mod disruption;
pub mod findings;
pub mod input;
pub mod kinds;
pub mod load;
pub mod recheck;

pub use input::{CheckInput, SavedInput};
pub use load::REFUSALS_NEEDED;

use crate::check::CheckResult;
use crate::verdict::Control;
use gauntlet_histories::history::History;

/// The results of checking one input.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Checked {
    pub results: Vec<CheckResult>,
    /// The result of the control: the load without a fault.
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
    /// Runs the check. `histories` looks up a client's history by name.
    pub fn check<'h>(&self, histories: impl Fn(&str) -> Option<&'h History>) -> Checked {
        match self {
            Self::Writes(input) => Checked::all(input.check(histories(&input.client))),
            Self::Messages(input) => Checked::one(input.check(histories(&input.client))),
            Self::Consumer(input) => Checked::one(input.check(histories(&input.client))),
            Self::Jobs(input) => Checked::all(input.check(histories(&input.client))),
            Self::Records(input) => Checked::all(input.check(histories(&input.client))),
            Self::Unavailability(input) => Checked::one(input.check(histories)),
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
