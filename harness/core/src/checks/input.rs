//! Everything that results are made from. Times are in microseconds since 1970.

use super::disruption::{Drain, Evictions, Quorum, SteadyState};
use crate::check::{Check, CheckResult};
use crate::checkers::TimeWindow;
use crate::checkers::dns::PodAddress;
use crate::dataset::Compared;
use crate::finding::{DatasetComparison, Finding};
use crate::history::OperationGroup;
use crate::matrix::probes::MatrixProbes;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;

/// An input with the files of the histories that it is about: a line of a scenario's `check-inputs.jsonl.gz`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SavedInput {
    /// Names of files in the scenario's folder, by client.
    pub histories: BTreeMap<String, String>,
    pub input: CheckInput,
}

/// What can be checked: histories, or what a scenario saw and put into the input. The kind is the key of the object and no
/// field within it: serde cannot read numbers as keys of a map where it first has to look for such a field.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CheckInput {
    Writes(Writes),
    Messages(Messages),
    Consumer(Consumer),
    Jobs(Jobs),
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
}

impl CheckInput {
    /// The clients whose histories are checked.
    pub fn clients(&self) -> Vec<&str> {
        match self {
            Self::Writes(input) => vec![&input.client],
            Self::Messages(input) => vec![&input.client],
            Self::Consumer(input) => vec![&input.client],
            Self::Jobs(input) => vec![&input.client],
            Self::Unavailability(input) => vec![&input.client],
            Self::Failures(input) => vec![&input.client],
            Self::Cuts(input) => vec![&input.client],
            Self::Latency(input) => vec![&input.client],
            Self::Refusals(input) => vec![&input.client],
            Self::NeedsQuorum(input) => vec![&input.client],
            Self::Revisions(input) => vec![&input.client],
            Self::Transactions(input) => vec![&input.client],
            Self::Control(input) => input.clients.iter().map(|client| client.name.as_str()).collect(),
            Self::Matrix(_) | Self::Dataset(_) => vec![],
            Self::Evictions(_) | Self::Quorum(_) | Self::Drain(_) | Self::SteadyState(_) => vec![],
        }
    }
}

/// What may be lost.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Allowance {
    /// Of acknowledged writes.
    pub plain_percent: f64,
    /// Of writes that a replica acknowledged too.
    pub replicated: u64,
}

/// Are acknowledged writes to Redis there, and nothing else?
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Writes {
    pub check: Check,
    pub client: String,
    /// Acknowledgements of replicas must have been seen: without one, "none was lost" says nothing.
    pub has_replicas: bool,
    pub allowance: Allowance,
    /// What was acknowledged in these times may be lost besides.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub excused: Vec<TimeWindow>,
}

/// Are acknowledged messages there once and in order?
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Messages {
    pub check: Check,
    pub client: String,
    pub stream: String,
    /// What was acknowledged in these times may be lost.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub excused: Vec<TimeWindow>,
}

/// Did a durable consumer go on where it was?
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Consumer {
    pub check: Check,
    pub client: String,
    pub stream: String,
    pub consumer: String,
    /// What was confirmed in these times may have been undone.
    pub excused: Vec<TimeWindow>,
}

/// Did every accepted job end once, and run no more often than it had to?
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Jobs {
    pub check: Check,
    pub client: String,
    /// When faults may have cut off runs; absent where that is not known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub faults: Option<Vec<TimeWindow>>,
}

/// Was a client served within its budget?
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Unavailability {
    pub check: Check,
    pub client: String,
    /// The groups of operations that count, or all operations.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub groups: Option<Vec<OperationGroup>>,
    /// Times without success that begin within it count.
    pub window: TimeWindow,
    pub limit_us: u64,
    /// The metric that the longest of them is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metric: Option<String>,
    /// Where members were ready, to be compared with what DNS told the client.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub pods: Vec<PodAddress>,
}

/// Did servers cut few enough requests, whose outcome their client then does not know?
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Cuts {
    pub check: Check,
    pub client: String,
    /// Requests that begin within it count.
    pub window: TimeWindow,
    pub limit: u64,
}

/// Did few enough requests fail?
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Failures {
    pub check: Check,
    pub client: String,
    pub group: OperationGroup,
    /// Requests that begin within it count.
    pub window: TimeWindow,
    pub limit_percent: f64,
}

/// Did requests end in time? 99 of 100 have to.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Latency {
    pub check: Check,
    pub client: String,
    pub group: OperationGroup,
    /// Requests that begin within it count.
    pub window: TimeWindow,
    pub limit_us: u64,
}

/// Was no publish acknowledged where there was no quorum?
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Refusals {
    pub check: Check,
    pub client: String,
    pub stream: String,
    pub window: TimeWindow,
}

/// Did no request of this group succeed in a time without a quorum?
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct NeedsQuorum {
    pub check: Check,
    pub client: String,
    pub group: OperationGroup,
    pub window: TimeWindow,
}

/// Was everything read in the revision in which an etcd had acknowledged it?
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Revisions {
    pub check: Check,
    pub client: String,
}

/// Did a PostgreSQL show every transaction as a whole, and all that it had acknowledged?
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Transactions {
    pub check: Check,
    pub client: String,
    /// Acknowledged transactions may be lost with a primary: then only their wholeness is checked.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub may_lose: bool,
}

/// What a client uses.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Service {
    Redis,
    Postgres,
    Etcd,
    Nats,
    Jobs,
    /// Any Service: whoever answers is well.
    Any,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LoadClient {
    pub name: String,
    pub uses: Service,
    /// Replicas are promised, so they have to confirm some of what is written.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_replicas: bool,
}

/// In runs that were recorded before it could be set.
fn default_pause() -> u64 {
    1_000_000
}

/// Did the same clients without any fault see nothing that a fault could be blamed for?
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LoadControl {
    pub clients: Vec<LoadClient>,
    /// How long Services may leave their clients without an answer.
    #[serde(default = "default_pause")]
    pub pause_us: u64,
    pub stream: String,
    pub consumer: String,
}

/// Is everything back that was lost?
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Dataset {
    pub check: Check,
    pub read: Read,
}

/// What a store was seen to hold at last.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Read {
    /// Beside what it held before.
    Compared(Compared),
    /// It could not be read.
    Unreadable { message: String },
}

impl Read {
    /// How it differs from what was there before; an error where it could not be read.
    ///
    /// # Errors
    /// What the client said that could not read it.
    pub fn compare(&self) -> Result<DatasetComparison, &str> {
        match self {
            Self::Unreadable { message } => Err(message),
            Self::Compared(compared) => Ok(compared.compare()),
        }
    }
}

/// For progress: how what was read differs.
impl fmt::Display for Read {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.compare() {
            Ok(comparison) => comparison.fmt(f),
            Err(message) => f.write_str(message),
        }
    }
}

impl Dataset {
    pub fn check(&self) -> CheckResult {
        match self.read.compare() {
            // Whether that is the store's fault, what else is checked of it says.
            Err(message) => self.check.unknown(Finding::message(message)),
            Ok(comparison) if comparison.is_same() => self.check.held(Finding::Dataset(comparison)),
            Ok(comparison) => self.check.broken(Finding::Dataset(comparison)),
        }
    }
}
