//! One line of a history.

use super::group::OperationGroup;
use super::step::Step;
use serde::{Deserialize, Serialize};

/// A point in time on two clocks, in microseconds. The monotonic time is comparable only within one client. The
/// wall-clock time counts from the Unix epoch, and is comparable between clients as far as their clocks agree.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Stamp {
    pub mono_us: u64,
    pub wall_us: u64,
}

/// An operation that a client invoked.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Operation {
    /// A value written to a key. With `wait`, the client then asks for that many replicas to confirm it.
    Write { key: String, value: String, wait: Option<u32> },
    /// A write of a version number to a register, which is one row. Each register has one writer, which writes
    /// increasing versions. A write that arrives late never lowers the version.
    SetRegister { register: String, version: u64 },
    /// A read of a register.
    ReadRegister { register: String },
    /// An amount moved between two accounts in one transaction.
    Transfer { from: u32, to: u32, amount: i64 },
    /// A read of all accounts at once, whose sum no transfer changes.
    Total { expected: i64 },
    /// A linearizable read of a key, from a different member than the one that accepted the write.
    Read { key: String },
    /// A JetStream publish with `Nats-Msg-Id: msg_id`.
    Publish { stream: String, subject: String, msg_id: String },
    /// A fetch of a durable consumer's next messages.
    Fetch { stream: String, consumer: String },
    /// The acknowledgement of a message delivered to the consumer for the `delivery`th time. It is recorded when the
    /// message arrives, so the invocation marks the delivery.
    Ack { stream: String, consumer: String, sequence: u64, delivery: u64 },
    /// A query for the consumer's ack floor.
    Floor { stream: String, consumer: String },
    /// A job submitted to the pipeline under a client-chosen name.
    JobSubmit { name: String },
    /// A record with a unique value, written through an HTTP API. `id` is the one that the client proposes.
    WriteRecord { id: String, value: String },
    /// A read of the acknowledged record with this value. The client first waits until the record has to be visible.
    ReadRecord { value: String },
    /// An operation on a shared record, which workers update and delete. `record` is the value with which the record
    /// was created, and serves as its name.
    Shared { record: String, step: Step },
    /// One HTTP request.
    HttpProbe { target: String },
    /// One gRPC health check.
    GrpcHealth { target: String },
    /// A ping over a WebSocket.
    WebSocket { target: String },
    /// A check that a stream of server-sent events is open.
    EventStream { target: String },
    /// A round trip: a value written to a store and read back, or a message published and received.
    WriteAndRead { target: String },
    /// A DNS query over TCP.
    DnsQuery { target: String },
    /// A TCP connection, and nothing sent over it.
    Connect { target: String },
}

impl Operation {
    /// Whether the operation stores or deletes a key, a message or a record.
    pub fn is_write(&self) -> bool {
        match self {
            Self::Write { .. } | Self::Publish { .. } | Self::WriteRecord { .. } => true,
            Self::Shared { step, .. } => *step != Step::Read,
            _ => false,
        }
    }
}

/// The system's response to an operation. A failed one has none, [`Self::Interrupted`] or [`Self::WrongAnswer`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Reply {
    /// `replicas` is the number of replicas that confirmed the write in time. It is `None` if the client did not ask
    /// for confirmation, or got no answer.
    Write {
        replicas: Option<u32>,
    },
    /// The transaction is committed.
    Committed,
    /// The register's version; `None` if the register does not exist.
    Register {
        version: Option<u64>,
    },
    /// The sum of all accounts.
    Total {
        total: i64,
    },
    /// The store's revision after the write.
    Revision {
        revision: u64,
    },
    /// The revision in which the key was last written; `None` if the key does not exist.
    Read {
        revision: Option<u64>,
    },
    Publish {
        sequence: u64,
        duplicate: bool,
    },
    /// The number of messages received.
    Fetch {
        messages: u32,
    },
    /// The server confirmed the acknowledgement.
    Ack,
    /// Everything up to `floor` is acknowledged, as the consumer's leader sees it.
    Floor {
        floor: u64,
    },
    /// The id under which the system accepted the job.
    JobSubmit {
        job: String,
    },
    /// The id under which the record is read.
    WriteRecord {
        id: String,
    },
    /// The record's value, or whatever was returned instead; `None` if the record is missing.
    ReadRecord {
        found: Option<String>,
    },
    /// The values of a shared record; none if it is missing.
    Values {
        values: Vec<String>,
    },
    /// The change of a shared record was refused because it conflicts with another change.
    Conflict,
    /// The server did not find the shared record that was to be changed. This is expected after a delete.
    Gone,
    /// The server closed the connection before responding.
    Interrupted,
    /// The server refused the request for what it is, or answered with something else than was asked for. No delay
    /// explains that, unlike a timeout or a 503.
    WrongAnswer,
    HttpProbe {
        status: u16,
    },
    /// The gRPC status code. A server that does not implement the health protocol also returns a status code.
    GrpcHealth {
        code: i32,
    },
    WebSocket,
    EventStream,
    /// A long-lived WebSocket or event stream had disconnected and was reopened.
    Reopened,
    WriteAndRead,
    DnsQuery,
    Connect,
}

impl Reply {
    /// Returns the HTTP status if it is a 5xx status that means that the server is failing. 501 and 505 are excluded:
    /// like 404, they only say that the server does not support the request.
    pub fn server_failure(&self) -> Option<u16> {
        match self {
            Self::HttpProbe { status } if *status >= 500 && !matches!(*status, 501 | 505) => Some(*status),
            _ => None,
        }
    }
}

/// Whether an HTTP status that a client did not want is a [`Reply::WrongAnswer`], as 404, 401 or a redirect is. A slow
/// server causes the others.
pub fn is_wrong_status(status: u16) -> bool {
    !matches!(status, 408 | 425 | 429 | 499..)
}

/// How an operation ended, as far as its client can know.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Outcome {
    /// The system confirmed success.
    Ok,
    /// The connection was refused, so the request never left the client. Clients of Services distinguish this from
    /// other failures.
    Refused,
    /// The system reported failure, or the request provably never left the client.
    Failed,
    /// The operation may have taken effect, may still take effect, or may never do so. This is the outcome after a
    /// timeout, a broken connection or the death of the client.
    Unknown,
}

impl Outcome {
    /// Whether it is certain that nothing was done.
    pub fn is_without_effect(self) -> bool {
        matches!(self, Self::Refused | Self::Failed)
    }
}

/// One execution of a job, as its worker recorded it. Times are in microseconds since the Unix epoch. An execution that
/// was interrupted has only a start time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct JobRun {
    pub began_us: u64,
    /// The time at which the system confirmed to the worker that the job was complete.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ended_us: Option<u64>,
    /// The time at which the worker returned the job to the queue, so that the job could be executed again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub given_back_us: Option<u64>,
}

/// A result that is not part of an operation: state that a client read back, or a DNS lookup.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Observation {
    /// The value of a key, or `None` if it does not exist. `revision` is the revision of the key's last write, if the
    /// store has revisions.
    Value {
        key: String,
        value: Option<String>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        revision: Option<u64>,
    },
    /// The values of a shared record after all operations. The last such observation is its final state.
    Shared { record: String, values: Vec<String> },
    /// A record from an earlier client session. The record had `value` at `seen_us`, when the current session began.
    /// `found` is the result of reading it at the end.
    EarlierRecord { id: String, value: String, seen_us: u64, found: Option<String> },
    /// How many records with this value the API lists.
    Listed { value: String, times: u32 },
    /// A message found in a stream.
    Message { stream: String, sequence: u64, msg_id: String },
    /// A durable consumer's final state: its ack floor, and its counts of undelivered and unacknowledged messages.
    Consumer { stream: String, consumer: String, floor: u64, undelivered: u64, unacknowledged: u64 },
    /// A job's state as the system reports it; `None` if the system does not know the job. `ends` counts the
    /// transitions into a final state that were seen. `runs` lists the executions of the job, and is empty for the many
    /// systems that do not report them.
    JobState {
        job: String,
        state: Option<String>,
        terminal: bool,
        ends: u32,
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        runs: Vec<JobRun>,
    },
    /// The result of a DNS lookup at that time; no addresses if the name did not resolve.
    Lookup { name: String, addresses: Vec<String>, at_us: u64 },
    /// A dump was read to its end and holds `count` observations: anything not in it does not exist.
    DumpComplete { dump: Dump, count: u64 },
    /// The client could read only part of a dump, because of this error.
    DumpFailed { dump: Dump, error: String },
}

impl Observation {
    /// The dump that this observation belongs to. `None` for observations outside of dumps, and for the lines that end
    /// a dump.
    pub fn dump(&self) -> Option<Dump> {
        match self {
            Self::Value { .. } => Some(Dump::Values),
            Self::Message { stream, .. } => Some(Dump::Stream { stream: stream.clone() }),
            Self::JobState { .. } => Some(Dump::Jobs),
            Self::Listed { .. } => Some(Dump::List),
            Self::Shared { .. }
            | Self::EarlierRecord { .. }
            | Self::Consumer { .. }
            | Self::Lookup { .. }
            | Self::DumpComplete { .. }
            | Self::DumpFailed { .. } => None,
        }
    }
}

/// A dump is a client's complete read of one part of the final state. This type says which part.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "of", rename_all = "snake_case")]
pub enum Dump {
    Values,
    Stream {
        stream: String,
    },
    Jobs,
    /// The list of records.
    List,
}

/// One line of a history. `client` names the client that recorded the line, and `id` identifies an operation within
/// that client. `process` is the number of the client's worker, which performs one operation at a time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Entry {
    Invoke {
        client: String,
        process: u32,
        id: u64,
        at: Stamp,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        group: Option<OperationGroup>,
        op: Operation,
    },
    Complete {
        client: String,
        id: u64,
        at: Stamp,
        outcome: Outcome,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        reply: Option<Reply>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        error: Option<String>,
    },
    Observe {
        client: String,
        at: Stamp,
        seen: Observation,
    },
}

impl Entry {
    /// Serializes the entry as a history line, with the line break. The function is in this crate so that the
    /// serializer is optimised in every build profile.
    ///
    /// # Errors
    /// The entry cannot be serialized as JSON.
    pub fn line(&self) -> serde_json::Result<String> {
        Ok(serde_json::to_string(self)? + "\n")
    }
}
