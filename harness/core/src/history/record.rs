//! One line of a history.

use super::group::OperationGroup;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// When something happened, in microseconds: on the client's monotonic clock (comparable within one client only) and
/// on the wall clock (Unix epoch; comparable between clients as far as their clocks agree).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Stamp {
    pub mono_us: u64,
    pub wall_us: u64,
}

/// What a client set out to do.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Operation {
    /// `SET key value`, followed by `WAIT replicas` where `wait` is given.
    RedisWrite { key: String, value: String, wait: Option<u32> },
    /// One row, inserted in a transaction of its own.
    PostgresInsert { key: String, value: String },
    /// A register set to a version. Each has one writer, whose versions rise; a late write never sets one back.
    PostgresWrite { register: String, version: u64 },
    /// A read of a register.
    PostgresRead { register: String },
    /// An amount moved between two accounts in one transaction.
    PostgresTransfer { from: u32, to: u32, amount: i64 },
    /// A read of all accounts at once, whose sum no transfer changes.
    PostgresTotal { expected: i64 },
    /// One key, written once.
    EtcdPut { key: String, value: String },
    /// A linearizable read of a key, asked of another member than the one that took it.
    EtcdRead { key: String },
    /// A JetStream publish with `Nats-Msg-Id: msg_id`.
    NatsPublish { stream: String, subject: String, msg_id: String },
    /// A durable consumer asked for its next messages.
    NatsFetch { stream: String, consumer: String },
    /// The acknowledgement of a message that the consumer was given for the `delivery`th time; it is written down when
    /// the message is there, so the invocation is the delivery.
    NatsAck { stream: String, consumer: String, sequence: u64, delivery: u64 },
    /// A question for where the consumer stands.
    NatsFloor { stream: String, consumer: String },
    /// A job handed to the pipeline under a name of the client's own.
    JobSubmit { name: String },
    /// One HTTP request.
    HttpProbe { target: String },
    /// One question of the gRPC health protocol.
    GrpcHealth { target: String },
    /// A ping over a WebSocket.
    WebSocket { target: String },
    /// A look whether a stream of server-sent events is open.
    EventStream { target: String },
    /// A value written to a store and read, or a message published and received.
    WriteAndRead { target: String },
    /// A TCP connection, and nothing sent over it.
    Connect { target: String },
}

/// What the system answered to an operation that succeeded.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Reply {
    /// `replicas` acknowledged within the time given to `WAIT`; absent where `WAIT` was not asked for or not answered.
    RedisWrite {
        replicas: Option<u32>,
    },
    /// The transaction is committed.
    PostgresInsert,
    PostgresWrite,
    /// The version that the register has; nothing where there is no such register.
    PostgresRead {
        version: Option<u64>,
    },
    PostgresTransfer,
    /// The sum of all accounts.
    PostgresTotal {
        total: i64,
    },
    /// The revision that the store has since.
    EtcdPut {
        revision: u64,
    },
    /// The revision in which the key was last written; nothing where there is no such key.
    EtcdRead {
        revision: Option<u64>,
    },
    NatsPublish {
        sequence: u64,
        duplicate: bool,
    },
    /// So many messages came.
    NatsFetch {
        messages: u32,
    },
    /// The server confirmed the acknowledgement.
    NatsAck,
    /// Everything up to `floor` is acknowledged, as the consumer's leader sees it.
    NatsFloor {
        floor: u64,
    },
    /// The id under which the system accepted the job.
    JobSubmit {
        job: String,
    },
    /// The server ended the connection before it had answered.
    Cut,
    HttpProbe {
        status: u16,
    },
    /// The gRPC status code; a server without the health protocol answers, too.
    GrpcHealth {
        code: i32,
    },
    WebSocket,
    EventStream,
    /// A WebSocket or a stream of events that was kept had broken off, and a new one is open.
    Reopened,
    WriteAndRead,
    Connect,
}

/// How an operation ended, as far as its client can know.
#[derive(Clone, Copy, Debug, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Outcome {
    /// The system said that it is done.
    Ok,
    /// Nobody accepted the connection, so that the request never left the client. Clients of Services tell it from other failures.
    Refused,
    /// The system said that it is not done, or the request provably never left the client.
    Failed,
    /// Timeout, broken connection, dead client: it may have happened, now or later, or not.
    Unknown,
}

impl Outcome {
    /// Whether it is certain that nothing was done.
    pub fn is_without_effect(self) -> bool {
        matches!(self, Self::Refused | Self::Failed)
    }
}

/// One run of a job, as whoever did it wrote it down: in microseconds since 1970. One that was cut off has only a beginning.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct JobRun {
    pub began_us: u64,
    /// The system confirmed the end of the job to this run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ended_us: Option<u64>,
    /// The run gave the job back, for another one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub given_back_us: Option<u64>,
}

/// Something read back after the fact.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Observation {
    /// The value of a key; `None` where the owner of its slot says that there is no such key.
    RedisValue { key: String, value: Option<String> },
    /// The row of a key; `None` where the table has none.
    PostgresRow { key: String, value: Option<String> },
    /// A key with the revision in which it was last written; `None` for both where there is no such key.
    EtcdValue { key: String, value: Option<String>, revision: Option<u64> },
    /// A message found in a stream.
    NatsMessage { stream: String, sequence: u64, msg_id: String },
    /// Where a durable consumer stood in the end: `undelivered` messages it never gave out, `unacknowledged` it waits for.
    NatsConsumer { stream: String, consumer: String, floor: u64, undelivered: u64, unacknowledged: u64 },
    /// A job's state as the system reports it; `None` where the system does not know the job. `ends` counts the
    /// transitions into a final state that were seen. `runs` are those that the system tells of; many tell of none.
    JobState {
        job: String,
        state: Option<String>,
        terminal: bool,
        ends: u32,
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        runs: Vec<JobRun>,
    },
    /// What DNS said of a name, when the client asked at that time; no addresses where it knew none.
    Lookup { name: String, addresses: Vec<String>, at_us: u64 },
    /// A dump was read to its end and holds `count` observations: what it does not show is not there.
    DumpComplete { dump: Dump, count: u64 },
    /// The client read what it could of a dump, and why it could not read the rest.
    DumpFailed { dump: Dump, error: String },
}

impl Observation {
    /// The dump that this is an item of; none for the lines that end a dump.
    pub fn dump(&self) -> Option<Dump> {
        match self {
            Self::RedisValue { .. } => Some(Dump::Redis),
            Self::PostgresRow { .. } => Some(Dump::Postgres),
            Self::EtcdValue { .. } => Some(Dump::Etcd),
            Self::NatsMessage { stream, .. } => Some(Dump::Nats { stream: stream.clone() }),
            Self::JobState { .. } => Some(Dump::Jobs),
            Self::NatsConsumer { .. } | Self::Lookup { .. } | Self::DumpComplete { .. } | Self::DumpFailed { .. } => {
                None
            }
        }
    }
}

/// Which part of the final state a dump covers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "of", rename_all = "snake_case")]
pub enum Dump {
    Redis,
    Postgres,
    Etcd,
    Nats { stream: String },
    Jobs,
}

/// One line. `client` names the recorder; `id` is unique within it; `process` numbers its sequential workers.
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
