//! Computes check results from what a run recorded. A [`CheckInput`] is data: a scenario creates it once its clients
//! have stopped and saves it next to their histories, so that the same pure code can recheck it later.
//!
//! - [`input`]: the check inputs; [`disruption`]: those that record disruptions of the cluster
//! - [`judge`]: the one judge of every history, which applies the checks of [`load`]
//! - [`load`]: checks of client histories, and the control
//! - [`status`]: checks of the members of a store; [`returned`]: of a primary that was replaced
//! - [`restarts`]: checks that containers keep running; [`recovery`]: that clients are served again
//! - [`answers`]: checks that Services answer without a fault; [`new_jobs`]: that jobs succeed after one
//! - [`recheck`]: rechecks a scenario and compares with its recorded results

pub mod answers;
pub mod disruption;
pub mod findings;
pub mod input;
pub mod judge;
pub mod kinds;
pub mod load;
pub mod new_jobs;
pub mod recheck;
pub mod recovery;
pub mod restarts;
pub mod returned;
pub mod status;

pub use load::REFUSALS_NEEDED;

use crate::check::CheckResult;
use crate::matrix::probes::MatrixProbes;
use crate::verdict::Control;
use disruption::{Drain, Evictions, Quorum, SteadyState};
use gauntlet_histories::history::History;
use input::{
    Consumer, Cuts, Dataset, Failures, Jobs, Latency, LoadControl, Messages, NeedsQuorum, Records, Refusals, Revisions,
    Transactions, Unavailability, Writes,
};
use judge::Judgement;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A check input with the history files that it refers to: one line of a scenario's `check-inputs.jsonl.gz`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SavedInput {
    /// Names of files in the scenario's folder, by client.
    pub histories: BTreeMap<String, String>,
    pub input: CheckInput,
}

/// The input of a check: a reference to histories, or a scenario's own observations. Externally tagged, because serde
/// cannot read numeric map keys inside an internally tagged enum.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CheckInput {
    Judgement(Judgement),
    Writes(Writes),
    Messages(Messages),
    Consumer(Consumer),
    Jobs(Jobs),
    Records(Records),
    Unavailability(Unavailability),
    Failures(Failures),
    Cuts(Cuts),
    Latency(Latency),
    Refusals(Refusals),
    NeedsQuorum(NeedsQuorum),
    Revisions(Revisions),
    Transactions(Transactions),
    Control(LoadControl),
    Matrix(MatrixProbes),
    Dataset(Dataset),
    Evictions(Evictions),
    Quorum(Quorum),
    Drain(Drain),
    SteadyState(SteadyState),
    Status(status::StatusCheck),
    Survivors(restarts::Survivors),
    Returned(returned::Returned),
    Recovery(recovery::Recovery),
    Answers(answers::Answers),
    NewJobs(new_jobs::NewJobs),
}

impl CheckInput {
    /// The clients whose histories are checked.
    pub fn clients(&self) -> Vec<&str> {
        match self {
            Self::Judgement(input) => input.clients(),
            Self::Writes(input) => vec![&input.client],
            Self::Messages(input) => vec![&input.client],
            Self::Consumer(input) => vec![&input.client],
            Self::Jobs(input) => vec![&input.client],
            Self::Records(input) => vec![&input.client],
            Self::Unavailability(input) => {
                std::iter::once(&input.client).chain(&input.depends_on).map(String::as_str).collect()
            }
            Self::Failures(input) => vec![&input.client],
            Self::Cuts(input) => vec![&input.client],
            Self::Latency(input) => vec![&input.client],
            Self::Refusals(input) => vec![&input.client],
            Self::NeedsQuorum(input) => vec![&input.client],
            Self::Revisions(input) => vec![&input.client],
            Self::Transactions(input) => vec![&input.client],
            Self::Control(input) => input.clients.iter().map(|client| client.name.as_str()).collect(),
            Self::Returned(input) => vec![&input.client],
            Self::Recovery(input) => vec![&input.client],
            Self::Answers(input) => vec![&input.client],
            Self::NewJobs(input) => vec![&input.client],
            Self::Matrix(_) | Self::Dataset(_) | Self::Status(_) | Self::Survivors(_) => vec![],
            Self::Evictions(_) | Self::Quorum(_) | Self::Drain(_) | Self::SteadyState(_) => vec![],
        }
    }
}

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
            Self::Judgement(input) => Checked::all(input.check(histories)),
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
            Self::Status(input) => Checked::all(input.decide().results),
            Self::Recovery(input) => Checked::all(input.check(histories(&input.client))),
            Self::Answers(input) => Checked::one(input.check(histories(&input.client))),
            Self::NewJobs(input) => Checked::one(input.check(histories(&input.client))),
            Self::Survivors(input) => Checked::one(input.check()),
            Self::Returned(input) => Checked::one(input.check(histories(&input.client))),
        }
    }
}

#[cfg(test)]
mod tests;
