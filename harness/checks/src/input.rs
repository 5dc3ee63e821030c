//! The inputs from which check results are computed. Times are in microseconds since 1970.

use gauntlet_findings::finding::Finding;
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_histories::checkers::dns::PodAddress;
use gauntlet_histories::history::OperationGroup;
use gauntlet_model::Situation;
use gauntlet_recording::check::{Check, CheckResult};
use gauntlet_recording::dataset::comparison::{DatasetCompared, DatasetComparison};
use gauntlet_recording::dataset::{Compared, Snapshot};
use serde::{Deserialize, Serialize};
use std::fmt;

/// The allowed loss of writes.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Allowance {
    /// The percentage of plain writes that may be lost. A plain write is an acknowledged write that no replica was
    /// asked to confirm.
    pub plain_percent: f64,
    /// The number of writes that may be lost although a replica also acknowledged them.
    pub replicated: u64,
}

impl Allowance {
    /// No acknowledged write may be lost.
    pub const NONE: Self = Self { plain_percent: 0.0, replicated: 0 };
    /// Any number of plain writes may be lost, but no write that a replica confirmed.
    pub const ONLY_UNCONFIRMED: Self = Self { plain_percent: 100.0, replicated: 0 };
}

/// Checks that acknowledged writes are present, and that the store holds no value that no client wrote.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Writes {
    pub check: Check,
    pub client: String,
    /// Whether the store has replicas. If so, the check is inconclusive unless replicas have confirmed some writes:
    /// without such writes, it would pass trivially.
    pub has_replicas: bool,
    pub allowance: Allowance,
    /// The allowance covers only writes that were acknowledged in these windows.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub allowance_windows: Vec<TimeWindow>,
    /// Writes acknowledged in these windows may be lost in addition to the allowance.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tolerated: Vec<TimeWindow>,
}

/// Checks that acknowledged messages are stored once and in order.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Messages {
    pub check: Check,
    pub client: String,
    pub stream: String,
    /// Messages acknowledged in these windows may be lost.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tolerated: Vec<TimeWindow>,
}

/// Checks that a durable consumer kept its position.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Consumer {
    pub check: Check,
    pub client: String,
    pub stream: String,
    pub consumer: String,
    /// The broker may forget the consumer's acknowledgements that it confirmed in these windows.
    pub tolerated: Vec<TimeWindow>,
}

/// Checks that no accepted job was lost, and separately that none completed twice or was rerun unnecessarily.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Jobs {
    pub check: Check,
    pub client: String,
    /// The windows in which faults may have interrupted running jobs, so that a rerun was needed. `None` if the windows
    /// are unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub faults: Option<Vec<TimeWindow>>,
}

/// Checks that no acknowledged record is lost, read with a stale or wrong value, or stored twice.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Records {
    pub check: Check,
    pub client: String,
    /// Whether the client can list all records. Duplicates can only be detected if it can.
    pub has_list: bool,
    /// Whether only the final read counts, because a fault may delay the visibility of records.
    pub only_final_state: bool,
    /// Whether the contract promises that the operations on each record are linearizable.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_linearizable: bool,
    /// The situations with their start times, in order. A failed result is reported with the situation in which its
    /// first anomaly occurred.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub situations: Vec<(u64, Situation)>,
}

/// Checks that a client's unavailability stayed within its limit.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Unavailability {
    pub check: Check,
    pub client: String,
    /// The Service of the proxy through which the client reaches its store. Findings name it in place of the store.
    #[serde(default)]
    pub proxy: Option<String>,
    /// The groups of operations to check; `None` for all operations.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub groups: Option<Vec<OperationGroup>>,
    /// Only periods of unavailability that begin in this window count.
    pub window: TimeWindow,
    /// Unavailability in these windows is tolerated.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tolerated: Vec<TimeWindow>,
    pub limit_us: u64,
    /// The name of the metric that records the longest period of unavailability.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metric: Option<String>,
    /// The addresses of the ready pods. They are compared with the client's DNS lookups to detect stale answers.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub pods: Vec<PodAddress>,
    /// The names of other clients whose DNS lookups count as if this client had made them. For example, if this client
    /// calls an API that uses Redis, the lookups of Gauntlet's Redis client show whether stale DNS kept the API from
    /// reaching Redis.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub depends_on: Vec<String>,
}

/// Checks the number of interrupted requests. A request is interrupted if the server closes the connection before it
/// responds, so that the client does not learn the outcome.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Interruptions {
    pub check: Check,
    pub client: String,
    /// Only requests that begin in this window count.
    pub window: TimeWindow,
    pub limit: u64,
}

/// Checks the share of failed requests.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Failures {
    pub check: Check,
    pub client: String,
    /// The group of operations to check; `None` for all operations.
    pub group: Option<OperationGroup>,
    /// Only requests that begin in this window count.
    pub window: TimeWindow,
    /// Requests that are in flight during these windows are ignored.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tolerated: Vec<TimeWindow>,
    pub limit_percent: f64,
}

/// Checks the 99th percentile of request latency.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Latency {
    pub check: Check,
    pub client: String,
    /// The group of operations to check; `None` for all operations.
    pub group: Option<OperationGroup>,
    /// Only requests that begin in this window count.
    pub window: TimeWindow,
    /// Requests that are in flight during these windows are ignored.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tolerated: Vec<TimeWindow>,
    pub limit_us: u64,
}

/// Checks that a broker acknowledged no publish during `window`, in which it had no quorum.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Refusals {
    pub check: Check,
    pub client: String,
    pub stream: String,
    pub window: TimeWindow,
}

/// Checks that no request of `group` succeeded during `window`, in which the store had no quorum.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct NeedsQuorum {
    pub check: Check,
    pub client: String,
    pub group: OperationGroup,
    pub window: TimeWindow,
}

/// Checks that every key was read at the revision at which the store acknowledged it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Revisions {
    pub check: Check,
    pub client: String,
}

/// Checks that transactions were atomic, and visible once acknowledged.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Transactions {
    pub check: Check,
    pub client: String,
    /// Whether acknowledged transactions may be lost together with a primary. If so, only atomicity is checked.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub may_lose: bool,
}

/// The kind of operations in a client's history, which determines the checkers that are applied to it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Model {
    /// Writes of unique keys, which are read back at the end.
    Writes,
    /// As `Writes`, plus transactions that set and read registers, and that transfer amounts between accounts.
    Transactions,
    /// Writes to which the store assigns revisions, as etcd does. Each write is read back immediately.
    Revisions,
    /// Messages that are published to a stream, and may be consumed.
    Messages,
    /// Messages that are published on one server and awaited on another. Nothing is stored.
    Deliveries,
    Jobs,
    /// Records that are written through an HTTP API, and read back at once and at the end.
    Records,
    /// Requests to Services: every response counts as a success.
    Requests,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LoadClient {
    pub name: String,
    pub model: Model,
    /// Whether the store is promised to have replicas, which must then confirm some of the writes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_replicas: bool,
    /// The stream to which the client publishes, if it is a client of a message broker.
    #[serde(default)]
    pub stream: String,
}

/// Checks the *control*: the period in which the clients run without a fault. The clients must see no anomaly in the
/// control, since the same anomaly could later be blamed on a fault.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LoadControl {
    pub clients: Vec<LoadClient>,
    /// The longest time for which a Service may give no successful answer during the control.
    pub pause_us: u64,
    pub consumer: String,
}

/// Checks that the test dataset was fully restored.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Dataset {
    pub check: Check,
    pub read: Read,
}

/// The result of the last read of a store.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Read {
    /// The store's current contents, together with its contents from before the data was lost.
    Compared(Compared),
    /// The store could not be read.
    Unreadable { message: String },
}

impl Read {
    /// Pairs the snapshot `now` with the snapshot `before`. Returns `Unreadable` if `now` is an error, or if the two
    /// snapshots have different data models.
    pub fn new(before: &Snapshot, now: Result<Snapshot, String>) -> Self {
        let compared = now.and_then(|now| before.pair_with(now).ok_or_else(|| "it has another data model".to_owned()));
        compared.map_or_else(|message| Self::Unreadable { message }, Self::Compared)
    }

    /// Compares the store's current contents with its earlier contents.
    ///
    /// # Errors
    /// The client's error message, if the store could not be read.
    pub fn compare(&self) -> Result<DatasetComparison, &str> {
        match self {
            Self::Unreadable { message } => Err(message),
            Self::Compared(compared) => Ok(compared.compare()),
        }
    }
}

/// Formats the differences for progress output.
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
            // An unreadable store does not show that data is missing. Other checks decide whether the store itself is
            // broken.
            Err(message) => self.check.inconclusive(Finding::quote(message)),
            Ok(comparison) if comparison.is_same() => self.check.passed(DatasetCompared { comparison }),
            Ok(comparison) => self.check.failed(DatasetCompared { comparison }),
        }
    }
}
